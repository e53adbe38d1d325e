<!-- A pictogram, a message, an entry or a voter, around (0, 0) and at most 22 high. -->
<script lang="ts" module>
  import type { Glyph, IconName } from "../../../model/inside/status";

  const icons: Readonly<Record<IconName, string>> = {
    inputs: "M-9 2v7h18v-7h-5l-1.5 3h-5l-1.5-3zM0-9v9m-4-4l4 4 4-4",
    peers: "M-6-6h12v12h-12zM-2-2h4v4h-4zM-3-9v3m6-3v3M-3 9v-3m6 3v-3M-9-3h3m-3 6h3M9-3h-3m3 6h-3",
    ready: "M-7-9h14v18h-14zM-3-4h6M-3 0h6M-3 4h4",
    apply: "M-9 4a4.5 4.5 0 1 0 9 0a4.5 4.5 0 1 0-9 0M-1 1l9-9m-2 2l3 3m-6 0l2 2",
    network: "M9-9l-18 7 8 3 3 8zl-10 10",
    disk: "M-8-6a8 3 0 1 0 16 0a8 3 0 1 0-16 0v12a8 3 0 0 0 16 0v-12M-8 0a8 3 0 0 0 16 0",
    held: "M9-9l-18 7 8 3 3 8zl-10 10",
    closed: "M-9-6h18v7h-18zM-6 1v8M6 1v8M-7 1l5-7M0 1l5-7",
    advance: "M8-3a8.2 8.2 0 1 0-.5 7M8.5-9v6h-6",
    callbacks: "M-3-8l-6 5 6 5M-9-3h11a5.5 5.5 0 0 1 0 11h-4",
    hourglass: "M-6-8h12M-6 8h12M-4.5-8v3l9 10v3M4.5-8v3l-9 10v3M-2 6h4",
    arrow: "M-6 0h12m-4-4l4 4-4 4",
    tick: "M-8 0a8 8 0 1 0 16 0a8 8 0 1 0-16 0M0-4v4l3 2",
    client: "M-4-4a4 4 0 1 0 8 0a4 4 0 1 0-8 0M-7 9a7 6 0 0 1 14 0",
    answer: "M-9-7h18v12h-10l-5 4v-4h-3zM-4-1h.1M0-1h.1M4-1h.1",
    done: "M-7 0l5 5 9-10",
    failed: "M-6-6l12 12M6-6l-12 12",
    paused: "M-6-8h4v16h-4zM2-8h4v16h-4z",
  };
</script>

<script lang="ts">
  import { storeName } from "../../../model/words/describe";
  import { noSelection } from "../../../model/navigation/selection";
  import { messageShape, shapePath } from "../stage/messages/messageShape";
  import { glyphWidth } from "./insideLayout";
  import InsideSpan from "./InsideSpan.svelte";
  import { lineHeight } from "./rowLayout";

  /** hatch: the id of the pattern for what is not synced. */
  const { glyph, storeId, hatch }: { glyph: Glyph; storeId: number; hatch: string } = $props();
</script>

{#if glyph.kind === "icon"}
  <path class="icon {glyph.name}" d={icons[glyph.name]} />
{:else if glyph.kind === "message"}
  {const { shape, size, colour, hollow } = $derived(messageShape(glyph.type))}
  <path class={["message", `tint-${colour}`, { hollow }]} d={shapePath(shape, Math.min(size, 7))} />
{:else if glyph.kind === "entry"}
  {const width = $derived(glyphWidth(glyph))}
  <InsideSpan
    placed={{ span: glyph, text: String(glyph.index), x: -width / 2, y: -lineHeight / 2, width }}
    {storeId}
    {hatch}
    hovered={noSelection}
  />
{:else}
  <g class={["voter", { agrees: glyph.agrees }]} transform="scale(0.5)">
    <circle cy="-7" r="14" />
    <path class="icon" transform="translate(0 -7) scale(0.85)" d={glyph.agrees ? icons.done : icons.answer} />
    <text y="21">{storeName(glyph.storeId)}</text>
  </g>
{/if}

<style>
  .icon {
    fill: none;
    stroke: var(--ink);
    stroke-width: 1.8;
    stroke-linecap: round;
    stroke-linejoin: round;
  }

  .hourglass {
    stroke: var(--leader);
  }

  .arrow {
    stroke: var(--muted);
  }

  .done {
    stroke: var(--good);
  }

  .closed,
  .failed {
    stroke: var(--bad);
  }

  .message {
    fill: var(--tint);
    stroke: var(--tint);
  }

  .hollow {
    fill: var(--bg);
  }

  circle {
    fill: var(--bg);
    stroke: var(--ink);
    stroke-width: 2;
    stroke-dasharray: 5 3;
  }

  .agrees {
    --ink: var(--bg);

    circle {
      fill: var(--good);
      stroke: var(--good);
      stroke-dasharray: none;
    }
  }

  text {
    text-anchor: middle;
  }
</style>
