<!-- What can be done to the whole cluster. Faults come last, so that nothing moves when one appears. -->
<script lang="ts">
  import { t } from "../../i18n";
  import { listActiveFaults } from "../../model/actions/activeFaults";
  import { partition, setWorkloads } from "../../model/actions/builders";
  import { refusalReason } from "../../model/actions/capabilities";
  import { countAllClients, workloadsDefault } from "../../model/actions/workloadSettings";
  import { formatDuration } from "../../model/words/format";
  import { PartitionKind, type Workload } from "../../pb/sessionpb/v1/fault_pb";
  import { Capability } from "../../pb/sessionpb/v1/session_pb";
  import { chosenRun } from "../session/chosenRun.svelte";
  import { commands } from "../session/commands";
  import { contributions } from "../session/contributions.svelte";
  import { dialogs } from "../session/dialogs.svelte";
  import { onScreen } from "../session/onScreen.svelte";
  import Panel from "../shell/Panel.svelte";
  import LazyComponent from "../widgets/LazyComponent.svelte";

  const clients = $derived(countAllClients(chosenRun.config?.workloads ?? []));
  const latency = $derived(chosenRun.config?.network?.latencyMicros);
  const faults = $derived(listActiveFaults(chosenRun.cluster, onScreen.nowMicros, onScreen.hello?.live !== undefined).length);
  const partitionRefusal = $derived(refusalReason(partition(PartitionKind.SYMMETRIC, []), onScreen.can));

  /** The load that each run had last, which starts again. */
  const lastLoad: { own?: readonly Workload[]; other?: readonly Workload[] } = {};
  const isComparing = $derived(contributions.of("compared") !== undefined);
  // The other run begins as a copy of this one.
  $effect(() => {
    if (isComparing) lastLoad.other = lastLoad.own;
  });

  function toggleLoad(): void {
    const stops = clients > 0;
    void commands.act(({ config }, isOther) => {
      const run = isOther ? "other" : "own";
      if (config && countAllClients(config.workloads) > 0) lastLoad[run] = config.workloads;
      return setWorkloads(stops ? [] : (lastLoad[run] ?? workloadsDefault()));
    });
  }
</script>

{#if !onScreen.lacks(Capability.WORKLOADS) || (clients > 0 && onScreen.hello?.live)}
  <Panel name="workloads" title={t("Workloads")} summary="" load={() => import("../clients/WorkloadPanel.svelte")}>
    {#snippet action()}
      {#if !onScreen.lacks(Capability.WORKLOADS)}
        <button class="btn" type="button" disabled={!onScreen.can(Capability.WORKLOADS)} onclick={toggleLoad}>{clients > 0 ? t("Stop load") : t("Start load")}</button>
      {/if}
    {/snippet}
  </Panel>
  <LazyComponent wanted={clients > 0} load={() => import("../clients/WorkloadRate.svelte")} />
{/if}
{#if !onScreen.lacks(Capability.SLOW_LINKS)}
  <Panel name="network" title={t("Network and disks")} summary={!latency ? "" : formatDuration(Number(latency))} load={() => import("./NetworkPanel.svelte")} />
{/if}
{#if !onScreen.lacks(Capability.CHANGE_LINKS) || !onScreen.lacks(Capability.CRASH_STORES)}
  <Panel name="faults" title={faults > 0 ? `${t("Faults")} · ${faults}` : t("Faults")} summary="" inUse={faults > 0} load={() => import("./FaultsPanel.svelte")}>
    {#snippet action()}
      <button
        class="as-link"
        type="button"
        aria-pressed={dialogs.partition}
        disabled={partitionRefusal !== ""}
        title={partitionRefusal || t("Draw a line between the stores (P, or Shift and drag)")}
        onclick={() => (dialogs.partition = !dialogs.partition)}>{t("Partition…")}</button
      >
    {/snippet}
  </Panel>
{/if}
