<!-- One chart, drawn by uPlot in the theme's colours. -->
<script lang="ts">
  import { untrack } from "svelte";
  import uPlot from "uplot";
  import "uplot/dist/uPlot.min.css";
  import { preferences } from "../../session/preferences.svelte";
  import { isolatedPoints, type Chart } from "./metrics";
  import { formatMoment, joinFacts } from "../../../model/words/format";

  interface Props {
    chart: Chart;
    /** The time of day at the chart's time 0; 0 if the axis counts seconds. */
    zeroMicros: number;
  }

  const { chart, zeroMicros }: Props = $props();
  let box: HTMLDivElement;
  let width = $state(0);
  let height = $state(0);
  let plot: uPlot | null = null;

  const data = $derived<uPlot.AlignedData>([chart.seconds.map((second) => second + zeroMicros / 1e6), ...chart.series.map((s) => [...s.values])]);

  const resize = (room: DOMRectReadOnly) => ([width, height] = [Math.floor(room.width), Math.floor(room.height)]);

  // Redraw when the theme changes, because the chart uses its colours.
  $effect(() => {
    void preferences.theme;
    void preferences.textSize;
    const size = { width, height };
    if (width < 40 || height < 40) return;
    plot = untrack(() => new uPlot({ ...chartOptions(chart), ...size }, data, box));
    return () => {
      plot?.destroy();
      plot = null;
    };
  });

  $effect(() => {
    const now = data;
    plot?.setData(now);
  });

  /** Distances between the labels of the value axis. */
  const steps = [0.1, 0.2, 0.5, 1, 2, 5, 10, 20, 50, 100, 200, 500, 1000, 2000, 5000, 10_000, 20_000, 50_000, 100_000];

  const secondSteps = [1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 900, 1800, 3600];

  function describeTick(second: number, _: number, all: readonly number[]): string {
    if (zeroMicros === 0) return `${second} s`;
    const time = formatMoment(second * 1e6, second * 1e6);
    return all.every((tick) => tick % 60 === 0) ? time.slice(0, -":00".length) : time;
  }

  /** The room for the labels of the values, and for one of their digits. */
  const labelEmsMin = 3.2;
  const digitEms = 0.62;

  function chartOptions({ series, whole }: Chart): Omit<uPlot.Options, "width" | "height"> {
    const style = getComputedStyle(box);
    const tint = (name: string) => style.getPropertyValue(name).trim();
    const px = Math.max(12, Math.round(parseFloat(style.fontSize) * 0.92));
    const font = `${px}px ${tint("--font")}`;
    const line = { stroke: tint("--line"), width: 1 };
    const axis: uPlot.Axis = { stroke: tint("--muted"), font, grid: line, ticks: { show: false }, border: { show: false } };
    return {
      scales: { x: { time: false }, y: { range: (_, __, max) => [0, niceMax(max)] } },
      legend: { show: false },
      cursor: { show: false },
      // Half a label is above the highest line.
      padding: [Math.ceil(px * 0.75), px * 2.2, 0, 0],
      axes: [
        { ...axis, size: px + 12, gap: 6, space: 80, incrs: secondSteps, values: (_, ticks) => ticks.map(describeTick) },
        { ...axis, size: (_, labels) => px * Math.max(labelEmsMin, ...(labels ?? []).map((label) => 1 + label.length * digitEms)), gap: 4, space: 26, incrs: whole ? steps.filter((step) => step >= 1) : steps },
      ],
      series: [
        {},
        ...series.map((s): uPlot.Series => ({
          label: s.name,
          stroke: tint(s.tint),
          width: 1.75,
          dash: s.dashed ? [5, 4] : undefined,
          fill: s.bars ? tint(s.tint) : undefined,
          paths: s.bars ? uPlot.paths.bars!({ size: [0.7, 14, 2] }) : undefined,
          points: { show: !s.bars, size: 6, width: 0, fill: tint(s.tint), filter: (plot, at) => isolatedPoints([...plot.data[at]]) },
          spanGaps: s.sparse,
        })),
      ],
    };
  }

  /** An empty chart also needs a range. */
  function niceMax(max: number | null): number {
    return !max || max < 1 ? 1 : max * 1.1;
  }
</script>

<figure aria-label={joinFacts([chart.title, chart.unit])}>
  <figcaption>
    <b>{chart.title}</b> <span class="muted">{chart.unit}</span>
    <span class="now mono">{chart.now}</span>
    <span class="keys" aria-hidden="true">
      {#each chart.series as s (s.name)}<span class={["key", { dashed: s.dashed }]} style:--tint="var({s.tint})">{s.name}</span>{/each}
    </span>
  </figcaption>
  <div class="plot" bind:this={box} bind:contentRect={null, resize} aria-hidden="true"></div>
</figure>

<style>
  figure {
    display: flex;
    flex: 1;
    flex-direction: column;
    min-width: 0;
    margin: 0;
  }

  figcaption {
    display: flex;
    flex-wrap: wrap;
    gap: 0 0.5rem;
    line-height: 1.4;
  }

  b {
    font-weight: 600;
  }

  .now {
    margin-left: auto;
    font-variant-numeric: tabular-nums;
  }

  .keys {
    display: flex;
    flex-basis: 100%;
    flex-wrap: wrap;
    gap: 0 0.6rem;
    color: var(--muted);
  }

  .key {
    white-space: nowrap;
  }

  .key::before {
    content: "";
    display: inline-block;
    width: 1.1rem;
    margin-right: 0.3rem;
    border-top: 2px solid var(--tint);
    vertical-align: middle;
  }

  .key.dashed::before {
    border-top-style: dashed;
  }

  .plot {
    flex: 1;
    min-height: 0;
    overflow: hidden;
  }

  @container tab (max-width: 60rem) {
    figure {
      flex: none;
      height: 9.5rem;
    }
  }
</style>
