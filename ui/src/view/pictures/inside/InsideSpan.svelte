<!-- Some words, an entry, a value or the symbol of a message, as they look everywhere else. -->
<script lang="ts">
  import { noSelection, type Selection } from "../../../model/navigation/selection";
  import { messageShape, shapePath } from "../stage/messages/messageShape";
  import { pointing } from "../../widgets/pointing";
  import { termColour } from "../../widgets/termColour";
  import { lineHeight, type PlacedSpan } from "./rowLayout";

  interface Props {
    placed: PlacedSpan;
    storeId: number;
    /** The id of the pattern for what is not synced. */
    hatch: string;
    hovered: Selection;
    onhover?: (selection: Selection) => void;
  }

  const { placed, storeId, hatch, hovered, onhover }: Props = $props();
  const { span, text, x, y, width } = $derived(placed);
  const baseline = $derived(y + lineHeight / 2 + 4.2);
  const cell = $derived({ x, y: y + 1, width, height: lineHeight - 2 });
  const symbolSizeMax = 5.5;
</script>

{#if span.kind === "entry"}
  {const { regionId, index } = $derived(span)}
  <g
    class={[
      "entry",
      {
        committed: span.isCommitted,
        unsynced: !span.isSynced,
        hovered:
          hovered.kind === "entry" && hovered.index === index && hovered.regionId === regionId && [0, storeId].includes(hovered.storeId),
      },
    ]}
    style:--tint={span.term > 0 ? termColour(span.term) : "var(--muted)"}
    data-entry-index={index}
    data-entry-store={storeId}
    {@attach pointing((inside) => onhover?.(inside ? { kind: "entry", storeId, regionId, index } : noSelection))}
  >
    <rect class="cell" {...cell} rx="4" />
    {#if !span.isSynced}<rect {...cell} rx="4" fill="url(#{hatch})" opacity={span.isCommitted ? 0.45 : 1} />{/if}
    <text x={x + width / 2} y={baseline}>{text}</text>
    {#if span.isApplied}<path class="applied" d="M{x + 3} {y + lineHeight + 0.5}h{width - 6}" />{/if}
  </g>
{:else if span.kind === "value"}
  {const { value } = $derived(span)}
  <g
    class={["value", { hovered: hovered.kind === "value" && hovered.text === value }]}
    data-value={value}
    {@attach pointing((inside) => onhover?.(inside ? { kind: "value", text: value } : noSelection))}
  >
    <rect class="cell" {...cell} rx="8" />
    <text x={x + width / 2} y={baseline}>{text}</text>
  </g>
{:else if span.kind === "message"}
  {const { shape, size, colour, hollow } = $derived(messageShape(span.type))}
  <path
    class={["symbol", `tint-${colour}`, { hollow }]}
    d={shapePath(shape, Math.min(size, symbolSizeMax))}
    transform="translate({x + width / 2} {y + lineHeight / 2})"
  />
{:else}
  <text class={span.kind} {x} y={baseline}>{text}</text>
{/if}

<style>
  .words,
  .code {
    fill: var(--ink);
  }

  .code,
  .value text {
    font-family: var(--mono);
  }

  g text {
    text-anchor: middle;
  }

  .value .cell {
    fill: var(--raised);
    stroke: var(--line-strong);
  }

  .entry {
    --fill: var(--bg);

    &.committed {
      --fill: var(--tint);

      text {
        fill: var(--on-term);
      }
    }

    .cell {
      fill: var(--fill);
      stroke: var(--tint);
      stroke-width: 1.5;
    }

    &.unsynced text {
      paint-order: stroke;
      stroke: var(--fill);
      stroke-width: 3px;
      stroke-linejoin: round;
    }
  }

  g.hovered .cell {
    stroke: var(--focus);
    stroke-width: 2;
  }

  .applied {
    stroke: var(--good);
    stroke-width: 1.5;
    stroke-linecap: round;
  }

  .symbol {
    fill: var(--tint);
    stroke: var(--tint);

    &.hollow {
      fill: none;
    }
  }
</style>
