<!-- The tooltip of both charts, placed next to the pointer and inside the chart. -->
<script lang="ts">
  import { formatSeconds } from "../../../../model/words/format";
  import type { Point } from "./panZoom.svelte";
  import type { ChartFrame } from "./timeAxis";
  import { timelineWindow } from "./timeWindow.svelte";

  interface Props {
    at: Point;
    frame: ChartFrame;
    micros: number;
    title: string;
    detail: string;
    /** Above the chart, which is too low for it. */
    outside?: boolean;
  }

  const { at, frame, micros, title, detail, outside = false }: Props = $props();
  const decimals = $derived(!outside && timelineWindow.span < 100_000 ? 6 : 3);
  let tipWidth = $state(0);
  let tipHeight = $state(0);
  const left = $derived(Math.max(8, Math.min(at.x + 14, frame.width - tipWidth - 8)));
  const top = $derived.by(() => {
    if (outside) return -tipHeight - 4;
    if (!title) return frame.height - frame.bottom;
    const above = at.y - tipHeight - 14;
    return above >= 4 ? above : Math.max(4, Math.min(at.y + 18, frame.height - tipHeight - 4));
  });
</script>

<div
  class={["tip", { bare: !title }]}
  role="tooltip"
  bind:offsetWidth={tipWidth}
  bind:offsetHeight={tipHeight}
  style:transform="translate({left}px, {top}px)"
>
  {#if title}
    <div class="title">{title}</div>
    {#if detail}<div class="detail">{detail}</div>{/if}
  {/if}
  <div class="time">{formatSeconds(micros, decimals)}</div>
</div>

<style>
  .tip {
    position: absolute;
    z-index: 5;
    top: 0;
    left: 0;
    width: max-content;
    max-width: min(26rem, calc(100% - 16px));
    padding: 0.35rem 0.65rem;
    border: 1px solid var(--line-strong);
    border-radius: 8px;
    background: var(--raised);
    pointer-events: none;
    font-size: max(12px, 0.93rem);
    overflow-wrap: anywhere;
  }

  .tip.bare {
    padding: 0 0.35rem;
    border-color: transparent;
    border-radius: 5px;
  }

  .title {
    font-weight: 600;
  }

  .detail,
  .time {
    color: var(--muted);
    font-variant-numeric: tabular-nums;
  }
</style>
