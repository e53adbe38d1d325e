<!--
  The partition tool. A line drawn across the stage separates the stores; checkboxes do the same by keyboard. Nothing
  is cut until the user confirms.
-->
<script lang="ts">
  import { onMount } from "svelte";
  import { t, tc } from "../../../../i18n";
  import { partition, type Action } from "../../../../model/actions/builders";
  import { storeName, storeNames } from "../../../../model/words/describe";
  import { PartitionKind } from "../../../../pb/sessionpb/v1/fault_pb";
  import type { Point } from "../layout/geometry";
  import type { Layout } from "../layout/stageLayout";
  import { splitByLine } from "./partitionSides";

  interface Props {
    /** In the order of the placements. */
    storeIds: readonly number[];
    layout: Layout;
    width: number;
    height: number;
    zoom: number;
    small: boolean;
    isReal: boolean;
    /** Where a line was started before the tool opened; null if none was. */
    lineStart: Point | null;
    onaction: (action: Action) => void;
    onclose: () => void;
    /** The height of the tool's panel in pixels. */
    panelHeight?: number;
  }
  let { storeIds, layout, width, height, zoom, small, isReal, lineStart, onaction, onclose, panelHeight = $bindable(0) }: Props = $props();
  const { placements, radius } = $derived(layout);

  type CutKind = "both" | "a" | "b" | "ring";
  const cutKinds: readonly { readonly kind: CutKind; readonly label: string }[] = $derived([
    { kind: "both", label: t("cut both directions") },
    { kind: "a", label: t("side A cannot send") },
    { kind: "b", label: t("side B cannot send") },
    { kind: "ring", label: t("ring: connect only neighbours") },
  ]);

  const id = $props.id();
  let surface: SVGSVGElement | undefined = $state();
  let panel: HTMLDivElement | undefined = $state();
  let line = $state.raw<readonly Point[]>([]);
  let drawing = $state(false);
  let sideB = $state.raw<ReadonlySet<number>>(new Set());
  let cutKind = $state<CutKind>("both");
  const ring = $derived(cutKind === "ring");
  const a = $derived(storeIds.filter((s) => !sideB.has(s)));
  const b = $derived(storeIds.filter((s) => sideB.has(s)));
  const refusal = $derived.by(() => {
    if (ring) return storeIds.length < 4 ? t("A ring needs at least four stores.") : "";
    if (b.length === 0) return t("Draw a line, or select stores for side B.");
    return a.length === 0 ? t("Leave at least one store on side A.") : "";
  });

  onMount(() => {
    if (lineStart) begin(lineStart);
    // Its key may be the first letter of a text that was meant for a field. A space and Enter must not go on to cut a real cluster.
    else panel?.querySelector<HTMLElement>(isReal ? "button" : "input")?.focus();
  });

  function pointOf(event: PointerEvent): Point {
    const box = surface!.getBoundingClientRect();
    return { x: (event.clientX - box.left) / zoom, y: (event.clientY - box.top) / zoom };
  }

  /** Side B when the pointer went down. */
  let sideBefore: typeof sideB;

  function begin(at: Point): void {
    sideBefore = sideB;
    line = [at];
    drawing = true;
    if (ring) cutKind = "both";
  }

  function move(event: PointerEvent): void {
    if (!drawing) return;
    const at = pointOf(event);
    const last = line[line.length - 1];
    if (Math.hypot(at.x - last.x, at.y - last.y) < 3) return;
    line = [...line, at];
    const sides = splitByLine(line, placements);
    sideB = new Set(sides ? sides[1].map((i) => storeIds[i]) : []);
  }

  function end(): void {
    if (!drawing) return;
    drawing = false;
    // A click on a store is not a line.
    const isWithin = ({ x, y }: Point): boolean => line.every((p) => Math.hypot(p.x - x, p.y - y) <= radius);
    const clicked = placements.findIndex(isWithin);
    if (clicked >= 0) {
      sideB = sideBefore;
      toggleStore(storeIds[clicked]);
    } else if (sideB.size === 0) line = [];
    else panel?.querySelector<HTMLElement>("button[type=submit]")?.focus();
  }

  function toggleStore(store: number): void {
    const next = new Set(sideB);
    if (!next.delete(store)) next.add(store);
    sideB = next;
    line = [];
  }

  function cut(event: SubmitEvent): void {
    event.preventDefault();
    if (refusal) return;
    if (ring) onaction(partition(PartitionKind.RING, [storeIds]));
    else if (cutKind === "both") onaction(partition(PartitionKind.SYMMETRIC, [a, b]));
    else onaction(partition(PartitionKind.ONE_WAY, cutKind === "a" ? [a, b] : [b, a]));
    onclose();
  }

  function onkeydown(event: KeyboardEvent): void {
    if (event.key !== "Escape") return;
    event.preventDefault();
    event.stopPropagation();
    onclose();
  }
</script>

<svelte:window onpointermove={move} onpointerup={end} onpointercancel={end} />

<svg
  class="surface"
  viewBox="0 0 {width} {height}"
  aria-hidden="true"
  bind:this={surface}
  onpointerdown={(event) => {
    if (event.button !== 0) return;
    event.preventDefault();
    begin(pointOf(event));
  }}
>
  <path class="line" d={line.map((p, i) => `${i === 0 ? "M" : "L"}${p.x.toFixed(1)} ${p.y.toFixed(1)}`).join("")} />
  {#if b.length > 0 && !ring}
    {#each storeIds as store, i (store)}
      {const place = $derived(placements[i])}
      {#if place}
        <circle class={["side", { b: sideB.has(store) }]} cx={place.x} cy={place.y} r={radius + 9} />
        <g transform="translate({place.x + radius * 0.78} {place.y + radius * 0.78})">
          <circle class="plate" r="9.5" />
          <text y="4.4" font-size="12">{sideB.has(store) ? "B" : "A"}</text>
        </g>
      {/if}
    {/each}
  {/if}
</svg>

<div class={["panel", { small }]} role="dialog" aria-label={tc("the tool", "Partition")} tabindex="-1" bind:this={panel} bind:offsetHeight={panelHeight} {onkeydown}>
  <form onsubmit={cut}>
    <fieldset disabled={ring}>
      <legend class="visually-hidden">{t("Stores on side B")}</legend>
      <span class="muted" aria-hidden="true">{t("Side B")}</span>
      {#each storeIds as store (store)}
        <label><input type="checkbox" checked={sideB.has(store)} onchange={() => toggleStore(store)} />{storeName(store)}</label>
      {/each}
    </fieldset>
    <label class="visually-hidden" for="{id}-way">{t("What to cut")}</label>
    <select id="{id}-way" bind:value={cutKind}>
      {#each cutKinds as option (option.kind)}<option value={option.kind}>{option.label}</option>{/each}
    </select>
    <div class="row">
      <p class="muted" role="status">{refusal || (ring ? t("Every store keeps two neighbours.") : t("Side A: {stores}", { stores: storeNames(a) }))}</p>
      <button class="btn" type="button" onclick={onclose}>{t("Cancel")}</button>
      <button class="btn primary" type="submit" aria-disabled={refusal !== ""}>{tc("verb", "Cut")}</button>
    </div>
  </form>
</div>

<style>
  .surface {
    position: absolute;
    inset: 0;
    z-index: 4;
    width: 100%;
    height: 100%;
    cursor: crosshair;
    touch-action: none;
  }
  .line {
    fill: none;
    stroke: var(--bad);
    stroke-width: 2.5;
    stroke-dasharray: 8 6;
    stroke-linecap: round;
  }
  .side {
    fill: none;
    stroke: var(--text);
    stroke-width: 2;
    opacity: 0.55;
  }
  .side.b {
    stroke: var(--bad);
    stroke-dasharray: 6 4;
    opacity: 1;
  }
  .plate {
    fill: var(--panel);
    stroke: var(--text);
    stroke-width: 1.5;
  }
  text {
    text-anchor: middle;
    font-weight: 650;
  }
  form {
    display: flex;
    flex-direction: column;
    gap: 0.4rem;
  }
  .panel {
    position: absolute;
    z-index: 5;
    top: 10px;
    left: 10px;
    width: min(23rem, calc(100% - 20px));
    padding: 0.5rem 0.8rem 0.65rem;
    border: 1px solid var(--line-strong);
    border-radius: 10px;
    background: var(--raised);
    box-shadow: var(--shadow);
  }
  /* As flat as it can be, because the stores have only the room above it. */
  .panel.small {
    inset: auto 0 0;
    width: auto;
    padding: 0.2rem 0.4rem;
    border-radius: 0;

    form {
      flex-flow: row wrap;
      align-items: center;
      gap: 0 0.4rem;
    }

    fieldset {
      flex: 1 1 24rem;
    }

    select {
      flex: 1 1 9rem;
      min-width: 0;
    }

    .row {
      display: contents;
    }

    p {
      flex-basis: 100%;
      order: -1;
    }
  }

  p {
    flex: 1;
    line-height: 1.3;
  }
  fieldset {
    display: flex;
    flex-wrap: wrap;
    align-items: center;
    gap: 0 0.6rem;
    min-width: 0;
  }
  fieldset label {
    display: inline-flex;
    align-items: center;
    gap: 0.3rem;
    min-height: 1.8rem;
  }
  input {
    width: 1.05rem;
    height: 1.05rem;
    margin: 0;
    accent-color: var(--focus);
  }
  select {
    width: 100%;
    min-height: 2.2rem;
    padding: 0.25rem 0.4rem;
    border: 1px solid var(--edge);
    border-radius: 0.5rem;
    background: var(--bg);
    color: var(--text);
  }
  .row {
    display: flex;
    align-items: center;
    gap: 0.5rem;
  }
  [aria-disabled="true"] {
    opacity: 0.5;
    cursor: default;
  }
</style>
