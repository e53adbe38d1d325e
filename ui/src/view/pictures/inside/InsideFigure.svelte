<!-- The loop of a store as one SVG. It only depends on its properties, so it can also be drawn for a picture. -->
<script lang="ts">
  import { untrack } from "svelte";
  import { t } from "../../../i18n";
  import { describePart, type InsideModel } from "../../../model/inside/insideModel";
  import { partDescriptions, type PartName } from "../../../model/inside/parts";
  import type { Glyph } from "../../../model/inside/status";
  import { noSelection, type Selection } from "../../../model/navigation/selection";
  import InsideGlyph from "./InsideGlyph.svelte";
  import { glyphWidth, labelHeight, type InsideLayout } from "./insideLayout";
  import InsideSpan from "./InsideSpan.svelte";
  import { lengthOf, pointAt } from "./track";

  interface Props {
    model: InsideModel;
    layout: InsideLayout;
    zoom?: number;
    /** What the store carries travels along the loop, and does not jump. */
    moves?: boolean;
    /** The parts that a lesson points at. */
    marked?: readonly PartName[];
    hovered?: Selection;
    onhover?: (selection: Selection) => void;
    /** Without it, the parts are no buttons. */
    onpoint?: (part: PartName | null) => void;
    /** The id of the element that explains a part. */
    explainedBy?: (part: PartName) => string;
    /** The disk opens and closes the list of its batch. */
    isBatchOpen?: boolean;
    onpress?: (part: PartName) => void;
  }

  const {
    model,
    layout,
    zoom = 1,
    moves,
    marked = [],
    hovered = noSelection,
    onhover,
    onpoint,
    explainedBy,
    isBatchOpen,
    onpress,
  }: Props = $props();
  const id = $props.id();
  const hatch = `${id}-hatch`;
  const lapMillis = 1400;
  const { track, status, sentence } = $derived(layout);
  const { at, carried } = $derived(status);
  const isClosed = $derived(model.rows.held.some((row) => row.tone === "waiting"));

  /** Where what the store carries comes to rest. */
  const place = $derived.by(() => {
    const part = layout.parts.find((p) => p.name === at);
    return part && part.entrance - (carried?.kind === "entry" && layout.isFlat ? glyphWidth(carried) / 2 + 1 : 11) / lengthOf(track);
  });
  const translation = (to: number): string => {
    const { x, y } = pointAt(track, to);
    return `translate(${x}px, ${y}px)`;
  };

  /** It goes clockwise, and the other way only when time does. */
  function travel(element: SVGElement): void {
    let last: { at: PartName | null; place?: number; seq: number; storeId: number } | undefined;
    $effect(() => {
      const before = last;
      last = { at, place, seq: model.seq, storeId: model.storeId };
      if (!moves || place === undefined || before?.place === undefined || before.at === at || before.storeId !== model.storeId) return;
      const way = ((place - before.place + 1) % 1) - (model.seq < before.seq ? 1 : 0);
      const transform = untrack(() => Array.from({ length: 61 }, (_, i) => translation(place - way * (1 - i / 60))));
      for (const animation of element.getAnimations()) animation.cancel();
      element.animate({ transform }, { duration: lapMillis * Math.sqrt(Math.abs(way)), easing: "ease-in-out" });
    });
  }

  function asButton(part: PartName): object {
    if (!onpoint) return { role: "img" };
    const [show, hide] = [() => point(part), () => point(null)];
    return {
      role: "button",
      tabindex: 0,
      "aria-describedby": explainedBy?.(part),
      "aria-expanded": part === "disk" ? isBatchOpen : undefined,
      onmouseenter: show,
      onfocus: show,
      onmouseleave: hide,
      onblur: hide,
      // A finger cannot point, so its first tap only explains a part.
      onpointerdown: () => (isFirstTap = pointed !== part && part !== "disk"),
      onclick: () => (isFirstTap ? show() : onpress?.(part)),
      onkeydown(event: KeyboardEvent) {
        if (event.key !== "Enter" && event.key !== " ") return;
        event.preventDefault();
        onpress?.(part);
      },
    };
  }

  let pointed: PartName | null = null;
  let isFirstTap = false;

  function point(part: PartName | null): void {
    onpoint?.((pointed = part));
  }
</script>

{#snippet draw(glyph: Glyph, x: number, y: number, scale: number)}
  <g transform="translate({x} {y}) scale({scale})"><InsideGlyph {glyph} storeId={model.storeId} {hatch} /></g>
{/snippet}

<svg
  width={layout.width * zoom}
  height={layout.height * zoom}
  viewBox="0 0 {layout.width} {layout.height}"
  class={{ flat: layout.isFlat }}
  role="group"
  aria-label={t("The parts of the loop")}
>
  <defs>
    <pattern id={hatch} width="5" height="5" patternUnits="userSpaceOnUse" patternTransform="rotate(45)">
      <path class="hatch" d="M0 0V5" />
    </pattern>
  </defs>
  <rect class={["track", { stopped: !at }]} x={track.x} y={track.y} width={track.width} height={track.height} rx={track.radius} />
  <g class="status" role="img" aria-label={status.sentence}>
    {#each layout.picture as { glyph, x, y, scale }, i (i)}{@render draw(glyph, x, y, scale)}{/each}
    <g transform="translate({sentence.x} {sentence.y}) scale({sentence.scale})">
      {#each sentence.lines as { text, y } (y)}<text class="sentence" y={y + 13}>{text}</text>{/each}
    </g>
  </g>
  {#each layout.parts as { name, label, title, contents, rows, entrance } (name)}
    {const tip = $derived(pointAt(track, entrance - 6 / lengthOf(track)))}
    <path class="arrow" d="M5 0l-10 -5.5v11z" transform="translate({tip.x} {tip.y}) rotate({tip.degrees})" />
    <g
      class={["part", { marked: marked.includes(name) }]}
      data-part={name}
      aria-current={name === at ? "step" : undefined}
      aria-label={describePart(model, name)}
      {...asButton(name)}
    >
      {#if rows.length > 0}<rect
          class="contents"
          x={contents.x - 4}
          y={contents.y - 1}
          width={contents.width + 8}
          height={contents.height + 3}
          rx="5"
        />{/if}
      <g class={["label", { current: name === at }]}>
        <rect {...label} rx={labelHeight / 2} />
        {@render draw(
          { kind: "icon", name: name === "held" && isClosed ? "closed" : name },
          label.x + (layout.isFlat ? 14 : 12),
          title.y,
          0.75,
        )}
        <text x={title.x} y={title.y + 4.2}>{partDescriptions[name].title}</text>
      </g>
      {#each rows as { row, spans, y, height }, i (i)}
        <g class={["row", row.tone, row.role && `role-${row.role}`]} transform="translate({contents.x} {contents.y + y})">
          {#if row.role}<path class="role" d="M1 4v{height - 8}" />{/if}
          {#each spans as placed, j (j)}<InsideSpan {placed} storeId={model.storeId} {hatch} {hovered} {onhover} />{/each}
        </g>
      {/each}
    </g>
  {/each}
  <g class="carried" aria-hidden="true" style:transform={translation(place ?? 0)} {@attach travel}>
    {#if at}
      {#if carried?.kind !== "entry"}<circle r={carried ? 10 : 7} />{/if}
      {#if carried}{@render draw(carried, 0, 0, carried.kind === "icon" ? 0.65 : 1)}{/if}
    {/if}
  </g>
</svg>

<style>
  svg {
    display: block;
    background: var(--bg);
    font-size: 12px;
    text-rendering: geometricPrecision;
    forced-color-adjust: none;
    --ink: var(--text);
  }

  .track {
    fill: var(--panel);
    stroke: var(--edge);
    stroke-width: 3;
  }

  .stopped {
    fill: none;
    stroke-dasharray: 6 6;
  }

  .arrow {
    fill: var(--edge);
  }

  .status,
  .carried {
    --ink: var(--focus);
  }

  .sentence {
    font-weight: 600;
    text-anchor: middle;
  }

  .carried circle {
    fill: var(--panel);
    stroke: var(--focus);
    stroke-width: 2.5;
  }

  .part[tabindex] {
    outline: none;
    cursor: pointer;
  }

  .contents {
    fill: var(--panel);
    stroke: var(--line);
  }

  .marked .contents,
  .marked[data-part="advance"] .label rect {
    stroke: var(--text);
    stroke-width: 2;
  }

  .part:focus-visible .label rect {
    stroke: var(--text);
    stroke-width: 4;
  }

  .label rect {
    fill: var(--raised);
    stroke: var(--edge);
  }

  .current {
    --ink: var(--on-focus);

    rect {
      fill: var(--focus);
      stroke: var(--focus);
      stroke-width: 3;
    }
  }

  .label text {
    font-weight: 600;
  }

  .flat .label text {
    fill: var(--ink);
    font-weight: 400;
  }

  .row {
    &.muted {
      --ink: var(--muted);
    }

    &.waiting {
      --ink: var(--leader);
    }

    &.good {
      --ink: var(--good);
    }

    &.bad {
      --ink: var(--bad);
    }
  }

  .role {
    stroke: var(--role);
    stroke-width: 3;
    stroke-linecap: round;
  }

  .hatch {
    stroke: var(--line-strong);
    stroke-width: 2;
  }
</style>
