<!-- A label, with its top left corner at the origin. Its colour is --tint. Screen readers get its words from what it belongs to. -->
<script lang="ts">
  import type { Selection } from "../../../../model/navigation/selection";
  import { isChip, type EntryChip } from "../../../../model/words/labels/label";
  import { termColour } from "../../../widgets/termColour";
  import { alignedX, type Align } from "../layout/space";
  import { chipFontSize, chipHeight, dotSpacing, type TypesetLabel } from "./typeset";

  interface Props {
    set: TypesetLabel;
    align?: Align;
    /** The direction of a message. */
    degrees?: number;
    hovered?: Selection;
  }
  const { set, align = "middle", degrees, hovered }: Props = $props();

  const { look, width, height, fontSize } = $derived(set);
  const isPointedAt = ({ first, last }: EntryChip): boolean => hovered?.kind === "entry" && first <= hovered.index && hovered.index <= last;
</script>

<g class="look-{look}" font-size={fontSize}>
  {#if look === "effect"}
    <rect class="body" {width} {height} rx="3" />
    <rect class="wash" {width} {height} rx="3" />
  {:else if degrees !== undefined}
    <rect class="body" {width} {height} rx="11" />
    <path class="direction" d="M-5.5 0H5M1.5 -3.5L5 0L1.5 3.5" transform="translate(10 {height / 2}) rotate({degrees.toFixed(0)})" />
  {/if}
  {#each set.lines as line, row (row)}
    {const start = $derived(alignedX(set.inner, line.width, align))}
    {const y = $derived(line.y + line.height / 2)}
    {#each line.pieces as { piece, x, width }, at (at)}
      {#if typeof piece === "string"}
        <text class="words" data-fitted x={start + x} y={y + fontSize * 0.35}>{piece}</text>
      {:else if isChip(piece)}
        <g class={["chip", { committed: piece.isCommitted, pointed: isPointedAt(piece) }]} style:--term={termColour(piece.term)}>
          <rect x={start + x} y={y - chipHeight / 2} {width} height={chipHeight} rx="4" />
          <text x={start + x + width / 2} y={y + chipFontSize * 0.35} font-size={chipFontSize}>{piece.text}</text>
        </g>
      {:else}
        {#each piece.stores as storeId, dot (storeId)}
          <circle class={{ got: dot < piece.got.length }} cx={start + x + (dot + 0.5) * dotSpacing} cy={y} r="4.2" />
        {/each}
      {/if}
    {/each}
  {/each}
</g>

<style>
  .body {
    fill: var(--panel);
    stroke: var(--tint);
    stroke-width: 1.3;
  }

  .words,
  .wash,
  .look-step .body {
    fill: var(--tint);
  }

  .wash {
    opacity: 0.16;
  }

  .direction {
    fill: none;
    stroke: var(--tint);
    stroke-width: 1.6;
    stroke-linecap: round;
    stroke-linejoin: round;
  }

  .look-step .direction {
    stroke: var(--on-term);
  }

  .look-step .words {
    fill: var(--on-term);
    font-weight: 650;
  }

  .look-effect .words {
    fill: var(--text);
    font-weight: 650;
  }

  :is(.look-count, .look-plain) .words {
    paint-order: stroke;
    stroke: var(--bg);
    stroke-width: 3px;
    stroke-linejoin: round;
  }

  circle {
    fill: var(--bg);
    stroke: var(--tint);
    stroke-width: 1.5;
  }

  .got {
    fill: var(--tint);
  }

  .chip rect {
    fill: var(--panel);
    stroke: var(--term);
    stroke-width: 1.5;
  }

  .chip text {
    fill: var(--text);
    font-family: var(--mono);
    text-anchor: middle;
  }

  .committed rect {
    fill: var(--term);
  }

  .committed text {
    fill: var(--on-term);
  }

  .pointed rect {
    stroke: var(--focus);
    stroke-width: 3.5;
  }
</style>
