<!-- What can be done to the whole cluster. Faults come last, so that nothing moves when one appears. -->
<script lang="ts">
  import { t, tc, tn } from "../../i18n";
  import { listActiveFaults } from "../../model/actions/activeFaults";
  import { partition } from "../../model/actions/builders";
  import { refusalReason } from "../../model/actions/capabilities";
  import { countAllClients } from "../../model/actions/workloadSettings";
  import { formatDuration } from "../../model/format";
  import { PartitionKind } from "../../pb/sessionpb/v1/fault_pb";
  import { Capability } from "../../pb/sessionpb/v1/session_pb";
  import { dialogs } from "../session/dialogs.svelte";
  import { onScreen } from "../session/onScreen.svelte";
  import Panel from "../shell/Panel.svelte";

  const clients = $derived(countAllClients(onScreen.config?.workloads ?? []));
  const latency = $derived(onScreen.config?.network?.latencyMicros);
  const faults = $derived(listActiveFaults(onScreen.cluster, onScreen.nowMicros).length);
  const partitionRefusal = $derived(refusalReason(partition(PartitionKind.SYMMETRIC, []), onScreen.can));
</script>

{#if !onScreen.lacks(Capability.WORKLOADS)}
  <Panel name="workloads" title={t("Workloads")} summary={clients === 0 ? tc("no workloads", "none") : tn(clients, "{count} running", "{count} running")} load={() => import("../clients/WorkloadPanel.svelte")} />
{/if}
{#if !onScreen.lacks(Capability.CHANGE_NETWORK)}
  <Panel name="network" title={t("Network and disks")} summary={latency === undefined ? "" : formatDuration(Number(latency))} load={() => import("./NetworkPanel.svelte")} />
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
