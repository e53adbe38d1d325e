<!-- The operations of all clients, their check, and the settings of the load. -->
<script lang="ts">
  import { t } from "../../../i18n";
  import { countAllClients } from "../../../model/actions/workloadSettings";
  import { mergeOperations } from "../../../model/eventLog/knownOperations";
  import { Capability } from "../../../pb/sessionpb/v1/session_pb";
  import { historyCheck } from "../checks/historyCheck.svelte";
  import RecoveryButton from "../checks/RecoveryButton.svelte";
  import VerdictPanel from "../checks/VerdictPanel.svelte";
  import { chosenRun } from "../../session/chosenRun.svelte";
  import { contributions } from "../../session/contributions.svelte";
  import { onScreen } from "../../session/onScreen.svelte";
  import { chartContent } from "../timeline/chartContent.svelte";
  import OperationsChart from "../timeline/operations/OperationsChart.svelte";
  import OperationsLegend from "../timeline/operations/OperationsLegend.svelte";
  import SelectionLink from "../timeline/SelectionLink.svelte";
  import WorkloadPanel from "./WorkloadPanel.svelte";
  import WorkloadRate from "./WorkloadRate.svelte";

  const content = chartContent(() => true);
  const { nowMicros, run, eventLog } = $derived(content());
  const operations = $derived(mergeOperations(run.events?.summary.operations ?? eventLog.operations, historyCheck.operations));
  const knownMicros = $derived(Math.max(run.events?.summary.endMicros ?? 0, nowMicros));
  const clients = $derived(countAllClients(onScreen.config?.workloads ?? []));
  const violating = $derived(historyCheck.violatingOperations);

  const hasLoad = $derived(countAllClients(chosenRun.config?.workloads ?? []) > 0);
  const watchesLoad = $derived(hasLoad && onScreen.hello?.live !== undefined);
  const showsLoad = $derived(!contributions.activity.card && (!onScreen.lacks(Capability.WORKLOADS) || watchesLoad));
  const canCheck = $derived(onScreen.can(Capability.GET_HISTORY) && historyCheck.state.kind !== "working");
</script>

<div class="button-row">
  {#if !onScreen.lacks(Capability.GET_HISTORY)}
    <button
      class="quiet"
      type="button"
      aria-disabled={!canCheck}
      title={t("Checks whether the client operations are linearizable")}
      onclick={() => canCheck && historyCheck.run()}
    >
      {t("Check linearizability")}
    </button>
  {/if}
  <!-- A lesson has no tab for faults. -->
  {#if contributions.activity.guided}<RecoveryButton />{/if}
  <SelectionLink />
</div>
{#if historyCheck.state.kind !== "none"}<VerdictPanel />{/if}
<div class="chart"><OperationsChart {operations} {clients} {nowMicros} {knownMicros} /></div>
<OperationsLegend hasViolations={violating.size > 0} />
{#if showsLoad}
  <section class="column" aria-label={t("Workloads")}>
    <h2>{t("Workloads")}</h2>
    <div><WorkloadPanel /></div>
    {#if hasLoad}<WorkloadRate />{/if}
  </section>
{/if}

<style>
  .button-row {
    min-height: 2rem;
    margin: -0.5rem -0.5rem 0;
  }

  .chart {
    height: max(13rem, 50cqh);
    margin-inline: -1rem;
  }

  h2 {
    margin: 0.6rem 0 0;
  }
</style>
