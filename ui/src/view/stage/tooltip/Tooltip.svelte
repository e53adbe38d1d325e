<!-- A short text next to the hovered element, placed where it covers the least. It never receives pointer events. -->
<script lang="ts">
  import { untrack } from "svelte";
  import type { Box } from "../layout/geometry";
  import { chooseSide, tooltipBox, type Side } from "./tooltipPlacement";

  interface Props {
    title: string;
    lines: readonly string[];
    /** The anchor's position and the distance to keep from it, in pixels of the stage. */
    x: number;
    y: number;
    distance: number;
    width: number;
    height: number;
    /** What the tooltip should not cover. */
    avoid: readonly Box[];
  }
  let { title, lines, x, y, distance, width, height, avoid }: Props = $props();

  let ownWidth = $state(0);
  let ownHeight = $state(0);
  // Chosen once, so that the tooltip of a moving message does not jump.
  let side = $state<Side | null>(null);
  $effect(() => {
    if (ownWidth === 0 || side !== null) return;
    untrack(() => (side = chooseSide({ x, y, distance, ownWidth, ownHeight, width, height }, avoid)));
  });
  const box = $derived(tooltipBox({ x, y, distance, ownWidth, ownHeight, width, height }, side ?? "right"));
</script>

<div
  class="tooltip"
  class:placed={side !== null}
  role="tooltip"
  translate="no"
  bind:offsetWidth={ownWidth}
  bind:offsetHeight={ownHeight}
  style:transform="translate({box.x.toFixed(1)}px, {box.y.toFixed(1)}px)"
>
  <div class="title">{title}</div>
  {#each lines as line, i (i)}
    <div class="line">{line}</div>
  {/each}
</div>

<style>
  .tooltip {
    position: absolute;
    z-index: 5;
    top: 0;
    left: 0;
    width: max-content;
    max-width: min(19rem, calc(100% - 16px));
    padding: 0.5rem 0.75rem;
    border: 1px solid var(--line-strong, var(--line));
    border-radius: 9px;
    background: var(--raised);
    box-shadow: var(--shadow, 0 4px 16px rgb(0 0 0 / 30%));
    pointer-events: none;
    visibility: hidden;
  }
  .placed {
    visibility: visible;
    animation: appear 120ms ease-out;
  }
  .title {
    font-weight: 620;
  }
  .line {
    color: var(--muted);
    font-size: max(12px, 0.93rem);
    font-variant-numeric: tabular-nums;
  }
  @keyframes appear {
    from {
      opacity: 0;
    }
  }
</style>
