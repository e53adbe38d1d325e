<!-- A partition: a ground under the stores of each side, and the boundary between the sides. -->
<script lang="ts">
  import { t } from "../../../i18n";
  import { anyOf, han } from "../../../i18n/scripts";
  import { storeNames } from "../../../model/words/describe";
  import type { Sides } from "../../../model/state/linkState";
  import { canvasTheme } from "../../widgets/canvasTheme.svelte";
  import { squeeze } from "../../widgets/fitText";
  import type { Box } from "../layout/geometry";
  import type { Layout, StorePlacement } from "../layout/stageLayout";

  interface Props {
    partition: Sides;
    /** By store id. */
    placements: ReadonlyMap<number, StorePlacement>;
    layout: Layout;
    /** There is room for words on the boundary. */
    hasWords: boolean;
  }
  const { partition, placements, layout, hasWords }: Props = $props();

  const { sides, oneWay } = $derived(partition);
  const pad = $derived(layout.isTight ? 1 : 6);

  function groundOf(side: readonly number[]): Box {
    const blocks = side.flatMap((id) => placements.get(id)?.block ?? []);
    const [x, y] = [Math.min(...blocks.map((b) => b.x)) - pad, Math.min(...blocks.map((b) => b.y)) - pad - 2];
    return {
      x,
      y,
      width: Math.max(...blocks.map((b) => b.x + b.width)) + pad - x,
      height: Math.max(...blocks.map((b) => b.y + b.height)) + pad + 2 - y,
    };
  }

  const first = $derived(layout.boundaries[0]);
  /** The label reads upwards on a vertical boundary. */
  const labelAt = $derived(
    first.width === 0 ? `translate(${first.x} ${first.y + 6}) rotate(-90)` : `translate(${first.x + first.width - 6} ${first.y})`,
  );
  /** Points the way that messages still pass, as seen from the label. */
  const arrow = $derived(layout.cells[0].x + layout.cells[0].y < layout.cells[1].x + layout.cells[1].y ? "↑" : "↓");
  const words = $derived(oneWay ? t("{arrow} one way only", { arrow }) : t("network partition"));
  /** Chinese is not turned. Its characters stand below each other. */
  const upright = $derived(
    first.width === 0 && anyOf(han).test(words) ? [...words.replace("↑", "←").replace("↓", "→").replaceAll(" ", "")] : null,
  );
  const label = $derived(
    oneWay
      ? t("Network partition: no message from {stores} reaches the others", { stores: storeNames(sides[0]) })
      : t("Network partition: {sides}", { sides: sides.map((side) => storeNames(side)).join(" | ") }),
  );
</script>

<g role="img" aria-label={label}>
  {#each sides as side (side[0])}<rect {...groundOf(side)} rx={layout.mode === "small" ? 12 : 26} />{/each}
  {#each layout.boundaries as { x, y, width, height }, at (at)}<path d="M{x} {y}l{width} {height}" />{/each}
  {#if upright && hasWords}
    {#each upright as character, at (at)}<text class="upright" x={first.x} y={first.y + 17 + 14 * at}>{character}</text>{/each}
  {:else if hasWords}
    <text transform={labelAt} y="4" {...squeeze(canvasTheme.measure(words, 12, "bold"), first.width + first.height - 6)}>{words}</text>
  {/if}
</g>

<style>
  g {
    pointer-events: none;
  }
  rect {
    fill: var(--line);
    opacity: 0.4;
  }
  path {
    stroke: var(--bad);
    stroke-width: 2;
    stroke-dasharray: 8 7;
  }
  text {
    fill: var(--bad);
    font-size: 12px;
    font-weight: 600;
    text-anchor: end;
    paint-order: stroke;
    stroke: var(--bg);
    stroke-width: 9px;
    stroke-linejoin: round;
  }

  .upright {
    text-anchor: middle;
    stroke-width: 4px;
  }
</style>
