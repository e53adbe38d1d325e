<!-- Badges for a paused store (two bars) and for a clock that is not accurate (a dial). -->
<script lang="ts">
  interface Props {
    paused: boolean;
    /** Its rate or its time is wrong. */
    clockWrong: boolean;
    /** 1 if ahead or faster, -1 if behind or slower. */
    clockDirection: number;
    radius: number;
    scale: number;
  }
  let { paused, clockWrong, clockDirection, radius, scale }: Props = $props();
</script>

{#if paused}
  <g class="badge paused" transform="translate({-radius * 0.72} {-radius * 0.72}) scale({scale})" aria-hidden="true">
    <circle r="11" />
    <path d="M-3 -4.5V4.5M3 -4.5V4.5" />
  </g>
{/if}
{#if clockWrong}
  <g class="badge clock" transform="translate({-radius * 0.72} {radius * 0.72}) scale({scale})" aria-hidden="true">
    <circle r="11" />
    <circle class="dial" r="6.5" />
    <path class="hand" d="M0 0V-4.5M0 0L3 1.8" transform="rotate({clockDirection * 50})" />
  </g>
{/if}

<style>
  .badge {
    pointer-events: none;
  }
  circle {
    fill: var(--panel);
    stroke: var(--bg);
    stroke-width: 4;
    paint-order: stroke;
  }
  .paused circle {
    fill: var(--text);
  }
  .paused path {
    fill: none;
    stroke: var(--bg);
    stroke-width: 3;
    stroke-linecap: round;
  }
  .clock circle:first-child {
    stroke: var(--leader);
    stroke-width: 2;
  }
  .dial {
    fill: none;
    stroke: var(--text);
    stroke-width: 1.3;
  }
  .hand {
    fill: none;
    stroke: var(--text);
    stroke-width: 1.4;
    stroke-linecap: round;
  }
</style>
