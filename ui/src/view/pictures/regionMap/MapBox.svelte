<!-- One box of the map or of its legend. -->
<script lang="ts">
  import type { Look } from "./mapLayout";

  const { look, led = 0, text = "" }: { look: Look; led?: number; text?: string } = $props();
</script>

<span
  class={["map-box", { solid: look.fill === 1, mixed: led > 0 }]}
  style:--tint="var({look.colour})"
  style:--fill="{look.fill * 100}%"
  style:--led="{Math.round(led * 100)}%"
  aria-hidden="true"
>
  {#if text}{text}{:else if look.symbol}<svg viewBox="0 0 12 12"><path d={look.symbol} /></svg>{/if}
</span>

<style>
  .map-box {
    display: flex;
    align-items: center;
    justify-content: center;
    height: calc((var(--row-height) - 2) * var(--px));
    border-radius: 2px;
    background-color: color-mix(in srgb, var(--tint) var(--fill), transparent);
    color: var(--tint);
    forced-color-adjust: none;
  }

  .mixed {
    background-image: linear-gradient(to top, var(--leader) var(--led), transparent 0);
  }

  .solid {
    color: var(--panel);
  }

  svg {
    width: min(100%, 13 * var(--px));
    height: 100%;
    fill: none;
    stroke: currentcolor;
    stroke-linecap: round;
    stroke-linejoin: round;
    stroke-width: 1.6;
  }
</style>
