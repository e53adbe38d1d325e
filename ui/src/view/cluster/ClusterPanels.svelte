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
  import { dialogs } from "../session/dialogs.svelte";
  import { onScreen } from "../session/onScreen.svelte";
  import Panel from "../shell/Panel.svelte";
  import LazyComponent from "../widgets/LazyComponent.svelte";

  const clients = $derived(countAllClients(chosenRun.config?.workloads ?? []));
  const latency = $derived(chosenRun.config?.network?.latencyMicros);
  const faults = $derived(listActiveFaults(chosenRun.cluster, onScreen.nowMicros, onScreen.hello?.live !== undefined).length);
  const partitionRefusal = $derived(refusalReason(partition(PartitionKind.SYMMETRIC, []), onScreen.can));

  /** The load that was stopped last, which starts again. */
  let stopped: readonly Workload[] | null = null;

  function toggleLoad(): void {
    if (clients > 0) stopped = chosenRun.config?.workloads ?? null;
    void commands.act(setWorkloads(clients > 0 ? [] : (stopped ?? workloadsDefault())));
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
