<!-- The loop of a store as one SVG. It only depends on its properties, so it can also be drawn for a picture. -->
<script lang="ts">
  import { t } from "../../i18n";
  import { describePart, type InsideModel } from "../../model/inside/insideModel";
  import { partDescriptions, type PartName } from "../../model/inside/parts";
  import { noSelection, type Selection } from "../../model/selection";
  import { lineHeight, padding, type InsideLayout } from "./insideLayout";
  import InsideSpan from "./InsideSpan.svelte";

  interface Props {
    model: InsideModel;
    layout: InsideLayout;
    zoom?: number;
    /** The parts that a lesson points at or the user has chosen. */
    marked?: readonly PartName[];
    hovered?: Selection;
    onhover?: (selection: Selection) => void;
    onpoint?: (part: PartName | null) => void;
    onchoose?: (part: PartName) => void;
    /** The id of the element that explains a part. */
    explainedBy?: (part: PartName) => string;
  }

  const { model, layout, zoom = 1, marked = [], hovered = noSelection, onhover, onpoint, onchoose, explainedBy }: Props = $props();
  const id = $props.id();
  /** Svelte's types for SVG lack this attribute. */
  const untranslated = { translate: "no" };

  function onkeydown(event: KeyboardEvent, part: PartName): void {
    if (event.key !== "Enter") return;
    event.preventDefault();
    onchoose?.(part);
  }
</script>

<svg
  width={layout.width * zoom}
  height={layout.height * zoom}
  viewBox="0 0 {layout.width} {layout.height}"
  role="group"
  aria-label={t("The parts of the loop")}
>
  <defs>
    <pattern id="{id}-hatch" width="5" height="5" patternUnits="userSpaceOnUse" patternTransform="rotate(45)">
      <path class="hatch" d="M0 0V5" />
    </pattern>
  </defs>
  {#each layout.arrows as arrow (`${arrow.from} ${arrow.to}`)}<path class="arrow" class:active={arrow.isActive} d={arrow.path} />{/each}
  {#each layout.parts as part (part.name)}
    {@const { title, here } = partDescriptions[part.name]}
    <g
      class="part"
      class:active={model.active.includes(part.name)}
      class:marked={marked.includes(part.name)}
      data-part={part.name}
      transform="translate({part.x} {part.y})"
      role="button"
      tabindex="0"
      aria-label={describePart(model, part.name)}
      aria-describedby={explainedBy?.(part.name)}
      onpointerenter={() => onpoint?.(part.name)}
      onpointerleave={() => onpoint?.(null)}
      onfocus={() => onchoose?.(part.name)}
      onclick={() => onchoose?.(part.name)}
      onkeydown={(event) => onkeydown(event, part.name)}
    >
      <rect class="box" width={part.width} height={part.height} rx="8" />
      <text class="title" x={padding} y="19">{title}</text>
      {#if layout.hasNames}<text class="name" {...untranslated} x={padding} y="36">
          {part.name === "inputs" ? "Tick, Step, Propose" : here[0]}
        </text>{/if}
      {#each part.rows as { row, spans, x, y, width, height }, at (at)}
        <g class={["row", row.tone, row.card, row.role && `role-${row.role}`]}>
          {#if row.card}<rect class="card" {x} {y} {width} {height} rx="5" />{/if}
          {#if row.role}<path class="role" d="M{x + 1} {y + 4}v{height - 8}" />{/if}
          {#each spans as placed, i (i)}<InsideSpan
              {placed}
              {lineHeight}
              storeId={model.storeId}
              hatch="{id}-hatch"
              {hovered}
              {onhover}
            />{/each}
        </g>
      {/each}
    </g>
  {/each}
</svg>

<style>
  svg {
    display: block;
    background: var(--bg);
    font-size: 12px;
    forced-color-adjust: none;
  }

  .arrow {
    fill: none;
    stroke: var(--edge);
    stroke-width: 1.25;
    stroke-linecap: round;
    stroke-linejoin: round;

    &.active {
      stroke: var(--focus);
      stroke-width: 2.5;
    }
  }

  .part {
    outline: none;
    cursor: help;
  }

  .box {
    fill: var(--bg);
    stroke: var(--line-strong);
  }

  .part.active .box {
    fill: var(--panel);
    stroke: var(--focus);
    stroke-width: 1.5;
  }

  .part.marked .box {
    stroke: var(--text);
    stroke-width: 3;
  }

  .part:focus-visible .box {
    stroke: var(--focus);
    stroke-width: 4;
  }

  .title {
    font-size: 13px;
    font-weight: 600;
  }

  .part.active .title {
    fill: var(--focus);
  }

  .name {
    fill: var(--muted);
    font-family: var(--mono);
  }

  .row {
    --ink: var(--text);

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

  .card {
    fill: var(--panel);
    stroke: var(--line);
  }

  .row.active .card {
    stroke: var(--focus);
    stroke-width: 1.5;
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
