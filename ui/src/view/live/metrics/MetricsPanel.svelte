<!-- The cluster's metrics over time: commands per second, latency and leader changes, as charts and as text. -->
<script lang="ts">
  import { t } from "../../../i18n";
  import { liveConnection } from "../connection/liveConnection.svelte";
  import { shownHistory } from "../history/shownHistory.svelte";
  import { openedRecording } from "../../session/openedRecording.svelte";
  import { buildCharts, describeMetrics } from "./metrics";
  import MetricsChart from "./MetricsChart.svelte";

  const recentMicros = 300_000_000n;

  let showsRecent = $state(false);
  const all = $derived(liveConnection.metrics);
  const recent = $derived(all.filter(({ timeMicros }) => timeMicros > all[all.length - 1].timeMicros - recentMicros));
  const points = $derived(showsRecent ? recent : all);
  const charts = $derived(buildCharts(points));
  const description = $derived(describeMetrics(points));
  const isPartial = $derived(points.some((point) => point.isPartial));
</script>

<div class="panel">
  <div class="metrics">
    {#if points.length < 2}
      <p class="muted">
        {openedRecording.shown ? t("The recording is too short for metrics.") : t("The first values will appear within two seconds.")}
      </p>
    {:else}
      {#each charts as chart (chart.title)}
        <MetricsChart {chart} zeroMicros={shownHistory.zeroMicros} />
      {/each}
      <p class="visually-hidden">{description}</p>
    {/if}
  </div>
  {#if recent.length < all.length || isPartial}
    <p class="foot">
      {#if recent.length < all.length}
        <button class="as-link" type="button" onclick={() => (showsRecent = !showsRecent)}>{showsRecent ? t("Show the last hour") : t("Show only the last 5 minutes")}</button>
      {/if}
      {#if isPartial}<span class="muted">{t("Some of these counts lack a store whose journal is missing.")}</span>{/if}
    </p>
  {/if}
</div>

<style>
  .panel {
    display: flex;
    flex: 1;
    flex-direction: column;
    min-width: 0;
  }

  .metrics .muted {
    margin-block: 1em;
  }

  .foot {
    display: flex;
    flex-wrap: wrap;
    gap: 0 0.8rem;
    font-size: 0.925rem;
  }

  .metrics {
    display: flex;
    flex: 1;
    gap: 0.8rem;
    min-width: 0;
    min-height: 14rem;
  }

  @container tab (max-width: 60rem) {
    .metrics {
      flex-direction: column;
    }
  }
</style>
