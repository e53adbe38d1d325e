<!-- A partition: a ground under the stores of each side, and the boundary between the sides. -->
<script lang="ts">
  import { t } from "../../../../i18n";
  import { anyOf, han } from "../../../../i18n/scripts";
  import { storeNames } from "../../../../model/words/describe";
  import type { Sides } from "../../../../model/state/linkState";
  import { canvasTheme } from "../../../widgets/canvasTheme.svelte";
  import { squeeze } from "../../../widgets/fitText";
  import { centreOf } from "../layout/space";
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
  const pad = $derived(layout.isTight ? 2 : 6);

  /** The outline through the centres of a side's stores. It is drawn with a pen as wide as a store. */
  function groundOf(side: readonly number[]): string {
    const stores = side.flatMap((id) => placements.get(id) ?? []);
    const mean = (axis: "x" | "y"): number => stores.reduce((sum, store) => sum + store[axis], 0) / stores.length;
    const angleOf = ({ x, y }: StorePlacement): number => Math.atan2(y - mean("y"), x - mean("x"));
    const corners = stores.toSorted((a, b) => angleOf(a) - angleOf(b)).map(({ x, y }) => `${x} ${y}`);
    return `M${corners.join("L")}l0 0.1Z`;
  }

  const room = $derived(hasWords ? layout.boundaryLabel : null);
  /** The label reads upwards on a vertical boundary. */
  const isVertical = $derived(room !== null && room.height > room.width);
  /** Points the way that messages still pass, as seen from the label. */
  const arrow = $derived(layout.cells[0].x + layout.cells[0].y < layout.cells[1].x + layout.cells[1].y ? "↑" : "↓");
  const words = $derived(oneWay ? t("{arrow} one way only", { arrow }) : t("network partition"));
  /** Chinese is not turned. Its characters stand below each other. */
  const upright = $derived(
    isVertical && anyOf(han).test(words) ? [...words.replace("↑", "←").replace("↓", "→").replaceAll(" ", "")] : null,
  );
  const label = $derived(
    oneWay
      ? t("Network partition: no message from {stores} reaches the others", { stores: storeNames(sides[0]) })
      : t("Network partition: {sides}", { sides: sides.map((side) => storeNames(side)).join(" | ") }),
  );
</script>

<g role="img" aria-label={label}>
  {#each sides as side (side[0])}<path class="ground" d={groundOf(side)} stroke-width={2 * (layout.edge + pad)} />{/each}
  {#each layout.boundaries as { x, y, width, height }, at (at)}<path class="boundary" d="M{x} {y}l{width} {height}" />{/each}
  {#if upright && room}
    {#each upright as character, at (at)}<text class="upright" x={centreOf(room).x} y={room.y + 13 + 14 * at}>{character}</text>{/each}
  {:else if room}
    {const { x, y } = $derived(centreOf(room))}
    <text
      transform="translate({x} {y}) rotate({isVertical ? -90 : 0})"
      y="4"
      {...squeeze(canvasTheme.measure(words, 12, "bold"), Math.max(room.width, room.height))}
    >
      {words}
    </text>
  {/if}
</g>

<style>
  g {
    pointer-events: none;
  }
  .ground {
    fill: var(--line);
    stroke: var(--line);
    stroke-linecap: round;
    stroke-linejoin: round;
    opacity: 0.4;
  }
  .boundary {
    stroke: var(--bad);
    stroke-width: 2;
    stroke-dasharray: 8 7;
  }
  text {
    fill: var(--bad);
    font-size: 12px;
    font-weight: 600;
    text-anchor: middle;
    paint-order: stroke;
    stroke: var(--bg);
    stroke-width: 9px;
    stroke-linejoin: round;
  }

  .upright {
    stroke-width: 4px;
  }
</style>
