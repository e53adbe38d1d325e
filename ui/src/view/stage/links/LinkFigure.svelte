<!--
  The link between two stores: one faint line, or one per direction when something is wrong. A cut direction has a gap
  with a cross, a clogged one a bar before its receiver, and one with its own settings a wave.
-->
<script lang="ts">
  import type { LinkState } from "../../../model/linkState";
  import { pointOnCurve, curvePath, type Box, type Curve } from "../layout/geometry";
  import { findMarkPosition, subcurve, type LinkAppearance } from "./linkAppearance";
  import { figureEvents, type FigureHandlers } from "../layout/figureEvents";

  interface Props extends FigureHandlers {
    appearance: LinkAppearance;
    middle: Curve;
    forward: Curve;
    backward: Curve;
    scale: number;
    /** Where marks must not be placed. */
    avoid: readonly Box[];
    /** One of its stores is down or not a member of the region. */
    idle: boolean;
    outside: boolean;
    /** It crosses the boundary of a partition, and only appears when it is selected or has the focus. */
    across: boolean;
    selected: boolean;
    tabbable: boolean;
  }
  let {
    appearance,
    middle,
    forward,
    backward,
    scale,
    avoid,
    idle,
    outside,
    across,
    selected,
    tabbable,
    ...handlers
  }: Props = $props();

  const gapAt = (curve: Curve) => findMarkPosition(curve, avoid, 9 * scale);

  function gap(curve: Curve): number {
    return Math.min(0.2, (11 * scale) / Math.max(40, curve.length));
  }

  function transformAt(curve: Curve, t: number): string {
    const { x, y, degrees } = pointOnCurve(curve, t);
    return `translate(${x.toFixed(1)} ${y.toFixed(1)}) rotate(${degrees.toFixed(1)}) scale(${scale.toFixed(2)})`;
  }
</script>

{#snippet way(curve: Curve, link: LinkState, t: number)}
  {#if link.cut}
    {@const half = gap(curve)}
    <path class="line cut" d={curvePath(subcurve(curve, 0, t - half))} />
    <path class="line cut" d={curvePath(subcurve(curve, t + half, 1))} />
    <g transform={transformAt(curve, t)}>
      <path class="end" d="M-9 -5V5M9 -5V5" />
      <path class="cross" d="M-4 -4L4 4M-4 4L4 -4" />
    </g>
  {:else}
    <path class="line open" d={curvePath(curve)} />
  {/if}
  {#if !appearance.cutBothWays}
    <path class="head" class:cut={link.cut} d="M-9 -4L0 0L-9 4" transform={transformAt(curve, 1)} />
  {/if}
  {#if link.clogged}
    <g transform={transformAt(curve, 0.985)}>
      <path class="bar back" d="M0 -9V9" />
      <path class="bar" d="M0 -9V9" />
    </g>
  {/if}
  {#if link.network}
    <g transform={transformAt(curve, link.cut ? Math.max(0.12, t - 0.2) : t)}>
      <path class="wave back" d="M-9 0q4.5 -8 9 0t9 0" />
      <path class="wave" d="M-9 0q4.5 -8 9 0t9 0" />
    </g>
  {/if}
{/snippet}

<g
  class="link"
  class:idle
  class:outside
  class:across
  class:selected
  role="button"
  tabindex={tabbable ? 0 : -1}
  aria-label={appearance.label}
  aria-pressed={selected}
  aria-haspopup="menu"
  data-link="{appearance.forward.from}-{appearance.forward.to}"
  onclick={(event) => {
    handlers.onselect();
    handlers.onmenu(event.clientX, event.clientY);
  }}
  onkeydown={handlers.onkey}
  {@attach figureEvents(handlers)}
>
  <path class="hit" d={curvePath(subcurve(middle, 0.04, 0.96))} />
  <path class="pointed" d={curvePath(middle)} />
  {#if appearance.healthy}
    <path class="line" d={curvePath(middle)} />
  {:else if appearance.cutBothWays}
    {@render way(middle, appearance.forward, gapAt(middle))}
    {#if appearance.backward.clogged}
      <path class="bar" d="M0 -9V9" transform={transformAt(middle, 0.02)} />
    {/if}
  {:else}
    {@render way(forward, appearance.forward, gapAt(forward))}
    {@render way(backward, appearance.backward, gapAt(backward))}
  {/if}
</g>

<style>
  .link {
    cursor: pointer;
    outline: none;
    touch-action: manipulation;
    -webkit-touch-callout: none;
  }
  .across:not(.selected, :focus-visible) {
    opacity: 0;
  }
  .across .hit {
    pointer-events: none;
  }
  path {
    fill: none;
    pointer-events: none;
  }
  .hit {
    stroke: transparent;
    stroke-width: 15;
    pointer-events: stroke;
  }
  .line {
    stroke: var(--line);
    stroke-width: 1.5;
  }
  .open {
    stroke: var(--line-strong);
  }
  .idle .line {
    stroke-dasharray: 2 7;
    stroke-linecap: round;
  }
  .outside .line {
    opacity: 0.3;
    stroke-dasharray: 1 6;
  }
  .line.cut {
    stroke: var(--bad);
    stroke-width: 1.5;
    stroke-dasharray: 1.5 6;
    stroke-linecap: round;
    opacity: 0.9;
  }
  .end,
  .cross,
  .head.cut {
    stroke: var(--bad);
    stroke-width: 2;
    stroke-linecap: round;
  }
  .end {
    opacity: 0.9;
  }
  .head {
    stroke: var(--edge);
    stroke-width: 1.6;
    stroke-linecap: round;
    stroke-linejoin: round;
  }
  .bar {
    stroke: var(--leader);
    stroke-width: 4;
    stroke-linecap: round;
  }
  .wave {
    stroke: var(--text);
    stroke-width: 1.8;
    stroke-linecap: round;
  }
  .back {
    stroke: var(--bg);
    stroke-width: 8;
  }
  .wave.back {
    stroke-width: 7;
  }
  .pointed {
    stroke: var(--text);
    stroke-width: 5;
    stroke-linecap: round;
    opacity: 0;
    transition: opacity 120ms;
  }
  .link:hover .pointed {
    opacity: 0.14;
  }
  .selected .pointed {
    opacity: 0.2;
  }
  .link:focus-visible .pointed {
    stroke: var(--focus);
    opacity: 0.55;
  }
</style>
