<!-- A dashed arrow for each message in flight that has a label, and a strong one for the last step's. That of a lost message ends in a cross. -->
<script lang="ts">
  import { curvePath, pointOnCurve, type Curve } from "./layout/geometry";
  import type { StageFocus } from "./layout/stageFocus";
  import { subcurve } from "./links/linkAppearance";
  import type { Arrow } from "./stageLabels";

  const { arrows, focus }: { arrows: readonly Arrow[]; focus: StageFocus } = $props();

  /** The line ends within its head. */
  const headLength = 9;

  function placeOn(curve: Curve, t: number): string {
    const { x, y, degrees } = pointOnCurve(curve, t);
    return `translate(${x.toFixed(1)} ${y.toFixed(1)}) rotate(${degrees.toFixed(0)})`;
  }
</script>

{#each arrows as { message, curve, kind, colour, lostAt }, at (at)}
  {const hasArrived = $derived(kind === "last" && lostAt === undefined)}
  {const line = $derived(subcurve(curve, 0, 1 - headLength / Math.max(2 * headLength, curve.length)))}
  <g class={{ dimmed: focus.dimsMessage(message.id) }} style:--tint="var(--{colour})" aria-hidden="true">
    <path class={["line", { dashed: !hasArrived }]} data-arrow="{message.from}-{message.to}" d={curvePath(line)} />
    <path d={hasArrived ? "M-15 -7L0 0L-15 7Z" : "M-10 -4.5L0 0L-10 4.5Z"} transform={placeOn(curve, 1)} />
    {#if lostAt !== undefined}
      <path class="line" d={curvePath(subcurve(curve, 0, lostAt))} />
      <path class="line" d="M-7 -7L7 7M-7 7L7 -7" transform={placeOn(curve, lostAt)} />
    {/if}
  </g>
{/each}

<style>
  path {
    fill: var(--tint);
    pointer-events: none;
  }

  .line {
    fill: none;
    stroke: var(--tint);
    stroke-width: 3.5;
  }

  .dashed {
    stroke-width: 1.4;
    stroke-dasharray: 4 4;
  }
</style>
