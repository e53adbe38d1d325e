<!-- The cluster's metrics over time: commands per second, latency and leader changes, as charts and as text. -->
<script lang="ts">
  import { t } from "../../i18n";
  import MetricsChart from "./MetricsChart.svelte";
  import { liveConnection } from "../live/liveConnection.svelte";
  import { buildCharts, describeMetrics, pointsMax } from "./metrics";
  import { openedRecording } from "../recording/openedRecording.svelte";

  const points = $derived(liveConnection.metrics.slice(-pointsMax));
  const charts = $derived(buildCharts(points));
  const description = $derived(describeMetrics(points));
</script>

<div class="metrics">
  {#if points.length < 2}
    <p class="muted">
      {openedRecording.shown ? t("The recording is too short for metrics.") : t("The first values will appear within two seconds.")}
    </p>
  {:else}
    {#each charts as chart (chart.title)}
      <MetricsChart {chart} />
    {/each}
    <p class="visually-hidden">{description}</p>
  {/if}
</div>

<style>
  .muted {
    margin-block: 1em;
  }

  .metrics {
    display: flex;
    flex: 1;
    gap: 0.8rem;
    min-width: 0;
    padding: 0.5rem 1rem;
  }

  @media (max-width: 860px) {
    .metrics {
      flex-direction: column;
      padding-inline: 0.7rem;
    }
  }
</style>
