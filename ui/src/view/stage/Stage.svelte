<!--
  The stage: stores on a ring, their logs, and the messages between them at one instant. It draws the cluster that it
  is given and keeps no state of it.
-->
<script lang="ts">
  import { tick } from "svelte";
  import type { Action } from "../../model/actions/builders";
  import type { HasCapability } from "../../model/actions/capabilities";
  import type { Named, Part } from "../../lesson/lesson";
  import type { MenuAction } from "../../model/actions/membershipActions";
  import type { History } from "../../model/history/history";
  import { resolveSelection } from "../../model/history/resolveSelection";
  import { changedLinks, findPartition } from "../../model/linkState";
  import { memberOn } from "../../model/members";
  import { messagesOfRegion, findPeer, type RegionView } from "../../model/regions";
  import { noSelection, isSameSelection, type Selection, type Trace } from "../../model/selection";
  import type { Cluster, Message, Store } from "../../model/state";
  import { Capability } from "../../pb/sessionpb/v1/session_pb";
  import LazyComponent from "../widgets/LazyComponent.svelte";
  import Menu, { whyItem } from "../widgets/Menu.svelte";
  import { canvasTheme } from "../widgets/canvasTheme.svelte";
  import LinkLayer from "./LinkLayer.svelte";
  import MessageLayer from "./MessageLayer.svelte";
  import PartitionOutline from "./PartitionOutline.svelte";
  import StoreCaptions from "./StoreCaptions.svelte";
  import StoreLayer from "./StoreLayer.svelte";
  import SvgDefs from "./SvgDefs.svelte";
  import Tooltip from "./Tooltip.svelte";
  import { pointOnCurve, layoutStage, type StorePlacement, type Point } from "./geometry";
  import { layoutHeldMessages } from "./heldMessageLayout";
  import { layoutLinks } from "./linkAppearance";
  import { linkMidpoint, LinkCurves } from "./linkCurves";
  import { menuActions } from "./menuActions";
  import { keepTime, type RunningTime } from "./messageMotion";
  import { LaneAssigner, messageProgress } from "./messageShape";
  import { StageMenu } from "./openMenu.svelte";
  import { describeKeys } from "./keyLines";
  import { stageFocus } from "./stageFocus";
  import { tooltipContent, type PointedCell } from "./tooltipContent";

  interface Props {
    cluster: Cluster;
    /** The region whose peers and messages are shown. */
    regionId: number;
    region: RegionView | undefined;
    /** Virtual time, which also advances between events. */
    nowMicros: number;
    selection: Selection;
    onselect: (selection: Selection) => void;
    hovered: Selection;
    onhover: (selection: Selection) => void;
    /** Stores that a violation names. */
    violatingStores?: readonly number[];
    reducedMotion?: boolean;
    can: HasCapability;
    onaction: (action: Action) => void;
    /** Does what the user has chosen in a menu. */
    onchoose: (action: MenuAction) => void;
    /** Whether the partition tool is active. */
    partitioning?: boolean;
    playing?: boolean;
    /** Virtual time in millionths of wall time, while the run plays. 0: only the page's updates move messages. */
    speedPpm?: number;
    /** Used to find the subject of a hovered event. */
    history?: History | null;
    /** The parts that a lesson is about; everything else is dimmed. Empty: nothing is dimmed. */
    pointsAt?: readonly Part[];
    /** What the lesson's text names. It is shown, and not dimmed. */
    named?: readonly Named[];
    /** What is written next to stores. */
    notes?: ReadonlyMap<number, string>;
    /** What an explanation is about; everything else is dimmed. */
    trace?: Trace | null;
    /** Each store's keys are below its log. */
    showsKeys?: boolean;
    /** The inspector can explain what is on this stage. */
    canExplain?: boolean;
  }
  let {
    cluster,
    regionId,
    region,
    nowMicros,
    selection,
    onselect,
    hovered: hoveredRaw,
    onhover,
    violatingStores = [],
    reducedMotion = false,
    can,
    onaction,
    onchoose,
    partitioning = $bindable(false),
    playing = false,
    speedPpm = 0,
    history = null,
    pointsAt = [],
    named = [],
    notes,
    trace = null,
    showsKeys = false,
    canExplain = true,
  }: Props = $props();

  const id = $props.id();
  const focus = $derived(stageFocus(pointsAt.length > 0 ? [...pointsAt, ...named.filter((n) => n.kind !== "value")] : [], trace));

  // Size and layout. Larger text enlarges the whole drawing.
  let element: HTMLDivElement | undefined = $state();
  let clientWidth = $state(0);
  let clientHeight = $state(0);
  // Later sizes come from the observer's entry. Measuring again while a style sheet loads makes WebKit report a ResizeObserver loop.
  $effect(() => {
    if (element) ({ clientWidth, clientHeight } = element);
  });
  $effect(() => canvasTheme.watch());
  const zoom = $derived(canvasTheme.zoom);
  const width = $derived((clientWidth || 852) / zoom);
  const height = $derived((clientHeight || 606) / zoom);
  const small = $derived(width < 700 || height < 420);

  // On a small stage the partition tool is below the stores, on a large one next to them.
  let toolHeight = $state(0);
  const bottomHeight = $derived(small && partitioning ? toolHeight + 4 : 0);

  const stores = $derived(cluster.stores);
  const config = $derived(cluster.config);
  const messages = $derived(messagesOfRegion(cluster, regionId));
  const idsOf = (some: readonly Store[]) => some.map((s) => s.id).join(" ");
  const toSet = (ids: string) => new Set(ids.split(" ").map(Number));
  const upIds = $derived(idsOf(stores.filter((s) => s.up)));
  const isUp = $derived(toSet(upIds));
  /** The members of the region; its links run only between them. */
  const memberIds = $derived(idsOf(stores.filter((s) => findPeer(s, regionId) || (region && memberOn(region.region, s.id)))));
  const isMember = $derived(toSet(memberIds));
  /** The longest term, as a cell of a log shows it: "t12". */
  const termLabelLength = $derived(1 + String(stores.reduce((most, s) => Math.max(most, findPeer(s, regionId)?.term ?? 0), 0)).length);
  const count = $derived(stores.length);
  const keyLines = $derived(showsKeys ? Math.max(1, ...stores.map((s) => describeKeys(findPeer(s, regionId)).length)) : 0);
  const layout = $derived(
    layoutStage(count, width, height, { bottom: bottomHeight / zoom + 12, top: 12, termLabelLength, keyLines }),
  );
  const scale = $derived(Math.min(1.5, Math.max(0.9, layout.radius / 56)));
  const ids = $derived(idsOf(stores));
  const positions = $derived.by(() => {
    const list = ids === "" ? [] : ids.split(" ").map(Number);
    return new Map<number, Point>(list.map((store, i) => [store, layout.placements[i]]));
  });

  // Links, and the curves and lanes of messages.
  const middle = $derived({ x: width / 2, y: height / 2 });
  const links = $derived(layoutLinks(positions, layout.edge + 14, middle));
  const curves = $derived(new LinkCurves(positions, links, layout.edge + 3, scale, middle));
  const lanes = new LaneAssigner();
  const curveOf = $derived.by(() => {
    lanes.assign(messages, (from, to) => curves.between(from, to).length);
    return (message: Message) => curves.between(message.from, message.to, lanes.lane(message.id));
  });

  const heldLayout = $derived(layoutHeldMessages(messages, (from, to) => curves.between(from, to).length));
  let timeBefore: RunningTime | null = null;
  const time = $derived.by(() => {
    const passes = playing && speedPpm > 0 && !reducedMotion;
    return (timeBefore = passes ? keepTime(timeBefore, { nowMicros, millis: performance.now(), speed: speedPpm / 1000 }) : null);
  });
  const positionOf = (m: Message) => pointOnCurve(curveOf(m), heldLayout.positions.get(m.id) ?? messageProgress(m, nowMicros));
  const partition = $derived(findPartition(changedLinks(config?.links ?? []), stores.map((s) => s.id)));
  const placements = $derived(new Map<number, StorePlacement>(stores.flatMap((s, i) => (layout.placements[i] ? [[s.id, layout.placements[i]] as const] : []))));

  // The hovered item and everything related to it is highlighted.
  const hovered = $derived(resolveSelection(hoveredRaw, history));
  const hoveredMessage = $derived.by(() => {
    if (hovered.kind !== "message") return null;
    const wanted = hovered.id;
    return messages.find((m) => m.id === wanted) ?? null;
  });

  function pointAt(what: Selection, inside: boolean): void {
    pointed = inside ? what : noSelection;
    onhover(inside ? what : noSelection);
  }

  // The tooltip is for what the stage's own pointer or focus is on, or else for a selected message.
  let pointed = $state.raw<Selection>(noSelection);
  let settled = $state(false);
  $effect(() => {
    settled = false;
    if (pointed.kind !== "store" && pointed.kind !== "link") return;
    const timer = setTimeout(() => (settled = true), 450);
    return () => clearTimeout(timer);
  });
  let pointedCell = $state.raw<PointedCell | null>(null);
  const tooltip = $derived.by(() => {
    if (menu.open) return null;
    const what = pointed.kind !== "none" ? pointed : selection.kind === "message" ? selection : noSelection;
    // The inspector already shows the details of a selected store or link.
    const quiet = (what.kind === "store" || what.kind === "link") && (!settled || isSameSelection(what, selection));
    return quiet ? null : tooltipContent(what, { cluster, regionId, nowMicros, messages, layout, links, positions, cell: pointedCell, positionOf });
  });

  const visibleBoxes = $derived(
    layout.placements.flatMap((p) => [p.circle, p.strip].map((b) => ({
      x: b.x * zoom,
      y: b.y * zoom,
      width: b.width * zoom,
      height: b.height * zoom,
    }))),
  );

  const menu = new StageMenu({
    element: () => element,
    actions: (of) => menuActions(of, cluster, regionId, can, nowMicros),
    linkMidpoint: (a, b) => {
      const at = linkMidpoint(links, positions, a, b, layout.edge + 3);
      const box = element?.getBoundingClientRect();
      return at && box ? { x: box.left + at.x * zoom, y: box.top + at.y * zoom } : null;
    },
    onselect: (of) => onselect(of),
    onchoose: (action) => onchoose(action),
    onclosed: () => (pointed = noSelection),
  });
  // A message that was delivered no longer has a menu.
  $effect(() => {
    const of = menu.open?.of;
    if (of?.kind === "message" && !messages.some((m) => m.id === of.id)) void menu.close(null);
  });

  // The partition tool opens with its button, its key, or by drawing a line with Shift.
  let lineStart = $state.raw<Point | null>(null);
  const canPartition = $derived(can(Capability.CHANGE_LINKS));
  $effect(() => {
    if (!partitioning) lineStart = null;
  });

  function onpointerdown(event: PointerEvent): void {
    if (!event.shiftKey || event.button !== 0 || !canPartition || partitioning || !element) return;
    const box = element.getBoundingClientRect();
    event.preventDefault();
    event.stopPropagation();
    lineStart = { x: (event.clientX - box.left) / zoom, y: (event.clientY - box.top) / zoom };
    partitioning = true;
  }

  async function closeTool(): Promise<void> {
    partitioning = false;
    await tick();
    element?.focus({ preventScroll: true });
  }
</script>

<div
  class="stage"
  class:still={reducedMotion}
  class:playing
  role="group"
  aria-label="Cluster"
  tabindex="-1"
  bind:this={element}
  bind:contentRect={null, (box: DOMRectReadOnly) => ([clientWidth, clientHeight] = [Math.round(box.width), Math.round(box.height)])}
  onpointerdowncapture={onpointerdown}
>
  <svg viewBox="0 0 {width} {height}" role="group" aria-label="Stores and links">
    <SvgDefs {id} />

    {#if partition}
      <PartitionOutline {partition} {placements} radius={layout.radius} outlines />
    {/if}
    <g class:dimmed={focus.dims("links")}>
      <LinkLayer
        {links}
        {config}
        {positions}
        {layout}
        {scale}
        {isUp}
        {isMember}
        curveBetween={(from, to) => curves.between(from, to)}
        {selection}
        highlighted={hoveredMessage ? curveOf(hoveredMessage) : null}
        {onselect}
        onpoint={pointAt}
        onmenu={menu.show}
      />
    </g>

    <StoreLayer
      {focus}
      {cluster}
      {regionId}
      {region}
      {layout}
      {nowMicros}
      {selection}
      {hovered}
      {hoveredMessage}
      {violatingStores}
      {id}
      stage={element}
      {onselect}
      onpoint={pointAt}
      onpointcell={(cell) => (pointedCell = cell)}
      onmenu={menu.show}
    />

    {#if partition}
      <PartitionOutline {partition} {placements} radius={layout.radius} />
    {/if}
  </svg>
  <div class="messages" class:dimmed={focus.dims("messages")} style:transform={zoom === 1 ? null : `scale(${zoom})`}>
    <MessageLayer
      {focus}
      {cluster}
      {regionId}
      {messages}
      {heldLayout}
      {curveOf}
      {nowMicros}
      {time}
      {scale}
      {reducedMotion}
      {playing}
      {selection}
      {hovered}
      stage={element}
      {onselect}
      onpoint={pointAt}
      onmenu={menu.show}
    />
  </div>
  <svg viewBox="0 0 {width} {height}" class="captions">
    <StoreCaptions {focus} {cluster} {regionId} {region} {layout} {nowMicros} {notes} />
  </svg>

  {#if tooltip}
    {#key tooltip.key}
      <Tooltip
        title={tooltip.title}
        lines={tooltip.lines}
        x={tooltip.x * zoom}
        y={tooltip.y * zoom}
        distance={tooltip.distance * zoom}
        width={width * zoom}
        height={height * zoom}
        avoid={visibleBoxes}
      />
    {/key}
  {/if}
  <LazyComponent wanted={partitioning && canPartition} load={() => import("./PartitionTool.svelte")}>
    {#snippet children(PartitionTool)}
      {#if partitioning && canPartition}
        <PartitionTool
          storeIds={stores.map((s) => s.id)}
          placements={layout.placements}
          radius={layout.radius}
          {width}
          {height}
          {zoom}
          {small}
          {lineStart}
          bind:panelHeight={toolHeight}
          {onaction}
          onclose={() => void closeTool()}
        />
      {/if}
    {/snippet}
  </LazyComponent>
  {#if menu.open}
    <Menu title={menu.open.title} items={menu.open.of.kind === "link" || !canExplain ? menu.actions : [...menu.actions, whyItem(menu.open.of)]} anchor={menu.open.anchor} onclose={(chosen) => void menu.close(chosen)} />
  {/if}
</div>

<style>
  .stage {
    position: relative;
    width: 100%;
    height: 100%;
    min-height: 0;
    overflow: hidden;
    background: var(--bg);
    outline: none;
    /* A layer of its own: when something changes here, the rest of the page is not painted again. */
    will-change: opacity;
  }
  svg {
    position: absolute;
    inset: 0;
    display: block;
    width: 100%;
    height: 100%;
  }
  svg :global(.dimmed),
  .messages.dimmed {
    opacity: 0.4;
  }
  svg :global(g),
  .messages {
    transition: opacity 250ms;
  }
  .messages {
    position: absolute;
    inset: 0;
    transform-origin: 0 0;
  }
  .messages,
  .captions {
    pointer-events: none;
  }
  .still :global(*) {
    animation-duration: 0s !important;
    transition-duration: 0s !important;
  }
</style>
