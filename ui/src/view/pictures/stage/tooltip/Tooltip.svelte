<!-- A short text next to the hovered element, placed where it covers the least. It never receives pointer events. -->
<script lang="ts">
  import { untrack } from "svelte";
  import type { Box } from "../layout/geometry";
  import type { TooltipContent } from "./tooltipContent";
  import { chooseSide, tooltipBox, type Side } from "./tooltipPlacement";

  interface Props {
    content: TooltipContent;
    /** The stores and labels, which the tooltip should not cover. */
    avoid: readonly Box[];
    playing: boolean;
    /** The size of the drawing, and by how much it is enlarged. */
    width: number;
    height: number;
    zoom: number;
  }
  let { content, avoid, playing, width, height, zoom }: Props = $props();

  let ownWidth = $state(0);
  let ownHeight = $state(0);
  const anchor = $derived.by(() => {
    const { x, y, size, distance } = content;
    const zoomed = { x: x * zoom, y: y * zoom, size: size && { width: size.width * zoom, height: size.height * zoom }, distance: distance * zoom };
    return { ...zoomed, degrees: playing ? content.degrees : undefined, ownWidth, ownHeight, width: width * zoom, height: height * zoom };
  });
  const avoided = $derived(avoid.map((b) => ({ x: b.x * zoom, y: b.y * zoom, width: b.width * zoom, height: b.height * zoom })));
  // The side stays while the run plays, so that the tooltip of a moving message does not jump.
  let side = $state<Side | null>(null);
  $effect(() => {
    if (ownWidth > 0) side = chooseSide(anchor, avoided, playing ? untrack(() => side) : null);
  });
  const box = $derived(tooltipBox(anchor, side ?? "right"));
</script>

<div
  class={["tooltip", { placed: side !== null }]}
  role="tooltip"
  translate="no"
  bind:offsetWidth={ownWidth}
  bind:offsetHeight={ownHeight}
  style:transform="translate({box.x.toFixed(1)}px, {box.y.toFixed(1)}px)"
>
  <div class="title">{content.title}</div>
  {#each content.lines as line, i (i)}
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
    border: 1px solid var(--line-strong);
    border-radius: 9px;
    background: var(--raised);
    box-shadow: var(--shadow);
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
