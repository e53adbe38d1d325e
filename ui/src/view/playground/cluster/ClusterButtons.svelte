<!-- What can be done to the whole cluster. Each button keeps its place, whether it applies or not. -->
<script lang="ts">
  import { t } from "../../../i18n";
  import { addStore, heal, partition, setWorkloads } from "../../../model/actions/builders";
  import { refusalReason } from "../../../model/actions/capabilities";
  import { joinableStores } from "../../../model/actions/joinCommand";
  import { countAllClients, workloadsDefault } from "../../../model/actions/workloadSettings";
  import { PartitionKind, type Workload } from "../../../pb/sessionpb/v1/fault_pb";
  import { Capability } from "../../../pb/sessionpb/v1/session_pb";
  import { chosenRun } from "../../session/chosenRun.svelte";
  import { commands } from "../../session/commands";
  import { contributions } from "../../session/contributions.svelte";
  import { dialogs } from "../../session/dialogs.svelte";
  import { onScreen } from "../../session/onScreen.svelte";
  import { panels } from "../../session/panels.svelte";
  import LazyComponent from "../../widgets/LazyComponent.svelte";
  import { activeFaults, canRepair, healAll } from "./faults.svelte";

  const hasLoad = $derived(countAllClients(chosenRun.config?.workloads ?? []) > 0);
  const needsHealing = $derived(activeFaults.list.some(canRepair));
  /** Only students can start the stores that are down. */
  const isBeyondRepair = $derived(activeFaults.list.length > 0 && !needsHealing);
  const healRefusal = $derived(refusalReason(heal(), onScreen.can));
  const partitionRefusal = $derived(refusalReason(partition(PartitionKind.SYMMETRIC, []), onScreen.can));
  const canAdd = $derived(onScreen.can(Capability.ADD_STORES) && chosenRun.cluster.stores.length < onScreen.storesMax);
  const isOfClass = $derived(contributions.of("owners") !== undefined);
  const joinable = $derived(joinableStores(onScreen.hello, isOfClass));
  let showsJoin = $state(false);

  /** The load that each run had last, which starts again. */
  const lastLoad: { own?: readonly Workload[]; other?: readonly Workload[] } = {};
  const isComparing = $derived(contributions.of("compared") !== undefined);
  // The other run begins as a copy of this one.
  $effect(() => {
    if (isComparing) lastLoad.other = lastLoad.own;
  });

  function toggleLoad(): void {
    const stops = hasLoad;
    void commands.act(({ config }, isOther) => {
      const run = isOther ? "other" : "own";
      if (config && countAllClients(config.workloads) > 0) lastLoad[run] = config.workloads;
      return setWorkloads(stops ? [] : (lastLoad[run] ?? workloadsDefault()));
    });
  }
</script>

{#if panels.tabs.includes("faults")}
  <button
    class="btn"
    type="button"
    aria-pressed={dialogs.partition}
    disabled={partitionRefusal !== ""}
    title={partitionRefusal || t("Draw a line between the stores (P, or Shift and drag)")}
    onclick={() => (dialogs.partition = !dialogs.partition)}
  >
    {t("Partition…")}
  </button>
  <button
    class={["btn", { needed: needsHealing }]}
    type="button"
    disabled={healRefusal !== "" || isBeyondRepair}
    title={healRefusal || undefined}
    onclick={() => void healAll()}
  >
    {t("Heal all")}
  </button>
{/if}
{#if joinable}
  <button class="btn" type="button" aria-haspopup="dialog" onclick={() => (showsJoin = true)}>
    {t("Add store")}
  </button>
  <LazyComponent stays wanted={showsJoin} load={() => import("./JoinStoreDialog.svelte")}>
    {#snippet children(Dialog)}<Dialog bind:open={showsJoin} stores={joinable} />{/snippet}
  </LazyComponent>
{:else if !onScreen.lacks(Capability.ADD_STORES)}
  <button class="btn" type="button" disabled={!canAdd} onclick={() => commands.act(addStore())}>
    {t("Add store")}
  </button>
{/if}
{#if !onScreen.lacks(Capability.WORKLOADS)}
  <button class="btn load" type="button" disabled={!onScreen.can(Capability.WORKLOADS)} onclick={toggleLoad}>
    {hasLoad ? t("Stop load") : t("Start load")}
  </button>
{/if}

<style>
  .needed {
    border-color: var(--bad);
    color: var(--bad);
  }

  /* Both of its labels fit. */
  .load {
    width: 6.2em;
  }
</style>
