<!-- The count of a store's election timer, at the bottom of its ring. -->
<script lang="ts">
  import { t } from "../../../i18n";
  import type { Timer } from "../../../model/state/state";
  import { canvasTheme } from "../../widgets/canvasTheme.svelte";

  interface Props {
    timer: Timer;
    x: number;
    y: number;
  }
  const { timer, x, y }: Props = $props();

  const size = 12;
  const height = 16;
  // Translators: The ticks of an election timer that have passed, and after how many it fires.
  const text = $derived(t("{elapsed} of {timeout}", { elapsed: timer.elapsedTicks, timeout: timer.timeoutTicks }));
  const width = $derived(canvasTheme.measure(text, size) + 10);
</script>

<g transform="translate({x} {y})">
  <rect x={-width / 2} y={-height / 2} {width} {height} rx={height / 2} />
  <text y="4.2" font-size={size}>{text}</text>
</g>

<style>
  rect {
    fill: var(--raised);
    stroke: var(--line-strong);
  }

  text {
    text-anchor: middle;
  }
</style>
