<!-- A dashed arrow for each message in flight that has a label, and a strong one for the last step's. That of a lost message ends in a cross. -->
<script lang="ts">
  import { curvePath, pointOnCurve } from "./layout/geometry";
  import type { StageFocus } from "./layout/stageFocus";
  import { subcurve } from "./links/linkAppearance";
  import type { Arrow } from "./stageLabels";

  const { arrows, focus }: { arrows: readonly Arrow[]; focus: StageFocus } = $props();

  /** The line ends within its head. */
  const headLength = 9;
</script>

{#each arrows as { message, curve, kind, colour, isLost }, at (at)}
  {@const { x, y, degrees } = pointOnCurve(curve, 1)}
  {@const end = `translate(${x.toFixed(1)} ${y.toFixed(1)}) rotate(${degrees.toFixed(0)})`}
  <g class={kind} class:dimmed={focus.dimsMessage(message.id)} style:--tint="var(--{colour})" aria-hidden="true">
    <path
      class="line"
      data-arrow="{message.from}-{message.to}"
      d={curvePath(subcurve(curve, 0, 1 - headLength / Math.max(16, curve.length)))}
    />
    {#if isLost}
      <path class="line" d="M-15 -6L-3 6M-15 6L-3 -6" transform={end} />
    {:else}
      <path d={kind === "last" ? "M-15 -7L0 0L-15 7Z" : "M-10 -4.5L0 0L-10 4.5Z"} transform={end} />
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

  .flying .line {
    stroke-width: 1.4;
    stroke-dasharray: 4 4;
  }
</style>
