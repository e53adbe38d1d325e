<!--
  The stage: stores with their values, the client, and the messages between them at one instant. It draws the cluster that it
  is given and keeps no state of it.
-->
<script lang="ts">
  import { tick, type Component } from "svelte";
  import { t } from "../../../i18n";
  import type { Action } from "../../../model/actions/builders";
  import type { HasCapability } from "../../../model/actions/capabilities";
  import type { Named, Part } from "../../../lesson/lesson";
  import type { MenuAction } from "../../../model/actions/membershipActions";
  import { findEffect } from "../../../model/eventLog/reaction";
  import { describeClient } from "../../../model/words/describe/client";
  import { changedRulesLabel } from "../../../model/words/describe/plantedBugs";
  import type { EventLog } from "../../../model/eventLog/eventLog";
  import { entryOf, resolveSelection } from "../../../model/eventLog/resolveSelection";
  import { changedLinks, findSides } from "../../../model/state/linkState";
  import { memberOn } from "../../../model/state/members";
  import type { Traffic } from "../../../model/state/metricsPoints";
  import { findPeer, findPeerOn, messagesOfRegion, type RegionView } from "../../../model/state/regions";
  import { noSelection, type Selection, type Trace } from "../../../model/navigation/selection";
  import { chooseKeys } from "../../../model/state/shownKeys";
  import type { Cluster, Message, Operation, Store } from "../../../model/state/state";
  import { findVoterSets } from "../../../model/decisions/voterSets";
  import { Capability } from "../../../pb/sessionpb/v1/session_pb";
  import LazyComponent from "../../widgets/LazyComponent.svelte";
  import type { MenuItem } from "../../widgets/menuItem";
  import { canvasTheme } from "../../widgets/canvasTheme.svelte";
  import ClientFigure from "./client/ClientFigure.svelte";
  import LinkLayer from "./links/LinkLayer.svelte";
  import { Labeller, type Labelling } from "./labeller";
  import type { TypesetLabel } from "./labels/typeset";
  import LabelLayer from "./LabelLayer.svelte";
  import MessageArrows from "./MessageArrows.svelte";
  import { listBoxes, placeMessage } from "./stageLabels";
  import MessageLayer from "./messages/MessageLayer.svelte";
  import PartitionBoundary from "./partition/PartitionBoundary.svelte";
  import StageMenu from "./StageMenu.svelte";
  import StoreCaptions from "./stores/StoreCaptions.svelte";
  import StoreLayer from "./stores/StoreLayer.svelte";
  import SvgDefs from "./SvgDefs.svelte";
  import StageTooltip from "./tooltip/StageTooltip.svelte";
  import VoterSets, { voterRowHeight } from "./stores/VoterSets.svelte";
  import { slide } from "../../widgets/animateAlone";
  import type { Point } from "./layout/geometry";
  import { layoutHeldMessages } from "./messages/heldMessageLayout";
  import { keepTime, type RunningTime } from "./messages/messageMotion";
  import { LaneAssigner, shownProgress } from "./messages/messageShape";
  import { pointOnWay } from "./messages/travellingLabels";
  import { stageFocus } from "./layout/stageFocus";
  import { stageGeometry, type StageNeeds } from "./stageGeometry";
  import type { LinkCurves } from "./links/linkCurves";

  interface Props {
    cluster: Cluster;
    /** The region whose peers and messages are shown. */
    regionId: number;
    region: RegionView | undefined;
    /** Virtual time, which also advances between events. */
    nowMicros: number;
    selection: Selection;
    onselect: (selection: Selection) => void;
    /** The menu of something opens. Without this, that calls onselect. */
    onmenu?: (of: Selection) => void;
    /** A click on a store or a message offers its common actions. Otherwise it calls onselect. */
    offersActions?: boolean;
    /** Reports whether it has taken a click on a store, as the answer to a question. */
    pick?: (storeId: number) => boolean;
    hovered: Selection;
    onhover: (selection: Selection) => void;
    /** Stores that a violation names. */
    violatingStores?: readonly number[];
    reducedMotion?: boolean;
    can: HasCapability;
    /** beganOnStage: a line drawn on this stage has opened the partition tool. */
    onaction: (action: Action, beganOnStage: boolean) => void;
    /** Does what the user has chosen in a menu. */
    onchoose: (action: MenuAction) => void;
    /** Whether the partition tool is active. */
    partitioning?: boolean;
    playing?: boolean;
    /** Virtual time in millionths of wall time, while the run plays. 0: only the page's updates move messages. */
    speedPpm?: number;
    /** The events that lead to this instant. Without them, the last step is not known. */
    eventLog?: EventLog | null;
    /** The parts that a lesson is about; everything else is dimmed. Empty: nothing is dimmed. */
    pointsAt?: readonly Part[];
    /** What the lesson's text names. It is shown, and not dimmed. */
    named?: readonly Named[];
    /** What stores have committed would answer an open question, so they have no tooltips. */
    hidesCommits?: boolean;
    /** A question is open, so the stage does not say what stores have decided or counted. */
    isAsking?: boolean;
    /** A lesson says what the picture is about. */
    isGuided?: boolean;
    /** While it plays, entries come and go too quickly to be read. */
    isFast?: boolean;
    /** What is written next to stores. */
    notes?: ReadonlyMap<number, string>;
    /** What an explanation is about; everything else is dimmed. */
    trace?: Trace | null;
    /** Even a small stage has room for two keys of each store. */
    showsKeys?: boolean;
    /** The user's commands, if the cluster's list does not say which those are. */
    ownOperations?: readonly Operation[];
    /** What real stores have counted of all clients; null if that is not known for this time. */
    traffic?: Traffic | null;
    /** The picture may be out of date, for the reason in this sentence. */
    stale?: string;
    /** It shows only some of the messages and entries. */
    isSampled?: boolean;
    /** Whose device runs each store, and the stores that only their devices can start again. */
    owners?: ReadonlyMap<number, string>;
    awaitDevices?: readonly number[];
    /** There is a command line, so the client has its place before the first command. */
    showsCommands?: boolean;
    /** There is a place for details, so the client leads to its command. */
    showsDetails?: boolean;
    /** The timers show their ticks as numbers. */
    countsTicks?: boolean;
    /** What a click on the client does instead: it lets the user send a command. */
    onclient?: () => void;
    /** Without these, the menus offer neither "Look inside" nor "Why?". */
    onopen?: (storeId: number) => void;
    onwhy?: (about: Selection) => void;
    ondetails?: (of: Selection) => void;
    /** A caption and the logs say what the client and the values would, so these are left out, unless the logs are compacted. */
    isBare?: boolean;
    /** A title above the stage names the changed rules already. */
    hasChangesInTitle?: boolean;
    /** Draws on top of stores and messages. */
    overlay?: Component<{ curves: LinkCurves; placements: ReadonlyMap<number, Point>; edge: number }>;
    /** On a slide, figures are closer together, and only stores are controls. A click opens this menu. */
    onSlide?: { menuOf(storeId: number): readonly MenuItem[] };
    /** In the introduction, there are no menus or tooltips, and messages have no labels. */
    onlyPicks?: boolean;
  }
  let {
    cluster,
    regionId,
    region,
    nowMicros,
    selection,
    onselect,
    onmenu = onselect,
    offersActions = false,
    pick,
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
    eventLog = null,
    pointsAt = [],
    named = [],
    hidesCommits = false,
    isAsking = false,
    isGuided = false,
    isFast = false,
    notes,
    trace = null,
    showsKeys = false,
    ownOperations,
    traffic,
    stale = "",
    isSampled = false,
    owners,
    awaitDevices,
    showsCommands = true,
    showsDetails = true,
    countsTicks = false,
    onclient,
    onopen,
    onwhy,
    ondetails,
    isBare = false,
    hasChangesInTitle = false,
    overlay: Overlay,
    onSlide,
    onlyPicks = false,
  }: Props = $props();

  const id = $props.id();
  /** Only stores are controls. */
  const isPassive = $derived(onlyPicks || onSlide !== undefined);
  const focus = $derived(stageFocus(pointsAt, named, trace));

  // Size and layout. Larger text enlarges the whole drawing.
  let element: HTMLDivElement | undefined = $state();
  let clientWidth = $state(0);
  let clientHeight = $state(0);
  // Later sizes come from the observer's entry. Measuring again while a style sheet loads makes WebKit report a ResizeObserver loop.
  $effect(() => {
    if (element) ({ clientWidth, clientHeight } = element);
  });
  $effect(() => canvasTheme.watch());
  const sizeAt = (zoom: number) => [Math.max(100, clientWidth || 852) / zoom, Math.max(100, clientHeight || 606) / zoom] as const;
  const [roomWidth, roomHeight] = $derived(sizeAt(canvasTheme.zoom));
  const small = $derived(roomWidth < 700 || roomHeight < 420);

  // On a small stage the partition tool is below the stores, on a large one next to them.
  let toolHeight = $state(0);
  const bottomHeight = $derived(small && partitioning && !onSlide ? toolHeight + 4 : 0);

  const stores = $derived(cluster.stores);
  const config = $derived(cluster.config);
  const changedRules = $derived(hasChangesInTitle ? "" : changedRulesLabel(config?.bugs ?? []));
  const changedRulesHeight = $derived(changedRules ? 16 : 0);
  const messages = $derived(messagesOfRegion(cluster, regionId));
  const idsOf = (some: readonly Store[]) => some.map((s) => s.id).join(" ");
  const toSet = (ids: string) => new Set(ids.split(" ").map(Number));
  const upIds = $derived(idsOf(stores.filter((s) => s.up)));
  const isUp = $derived(toSet(upIds));
  /** The members of the region; its links run only between them. */
  const memberIds = $derived(idsOf(stores.filter((s) => findPeer(s, regionId) || (region && memberOn(region.region, s.id)))));
  const isMember = $derived(toSet(memberIds));

  const own = $derived(can(Capability.READ) ? ownOperations : undefined);
  const client = $derived(describeClient(cluster, own, nowMicros, traffic));

  // Everything on the stage depends on its geometry, so only this one value leads from the cluster to it; see stageGeometry.ts.
  const contents = $derived.by(() => {
    const { stores, operations, config } = cluster;
    const storeIds = stores.map((s) => s.id);
    const peers = stores.flatMap((s) => findPeer(s, regionId) ?? []);
    const values = named.flatMap((n) => (n.kind === "value" ? [n.text] : []));
    const keys = isBare && peers.every((p) => p.firstIndex <= 1) ? [] : chooseKeys(peers, own ?? operations.filter((o) => o.workloadClient === 0), values, showsKeys || roomHeight > Math.max(400, 65 * stores.length) ? 2 : 1);
    const hasClient = !isBare && bottomHeight === 0 && stores.length > 0 && (operations.length > 0 || (can(Capability.READ) && showsCommands));
    const partition = findSides(changedLinks(config?.links ?? []), storeIds);
    const voterSets = findVoterSets(cluster, regionId, partition?.sides ?? []);
    const needs: StageNeeds = { storeIds, partition, topHeight: changedRulesHeight + voterSets.length * (voterRowHeight + 1), valueLines: Math.max(onSlide || isBare ? 0 : 1, keys.length), hasClient, isTight: onSlide !== undefined };
    return { keys, voterSets, needs: JSON.stringify(needs) };
  });
  const { keys, voterSets, needs } = $derived(contents);
  const geometry = $derived(stageGeometry(JSON.parse(needs) as StageNeeds, { sizeAt, zoomMax: canvasTheme.zoom, small, bottomHeight }));
  const { storeIds, partition, zoom, width, height, layout, scale, placements, links, curves } = $derived(geometry);
  /** The side of a store; -1 while the stage shows no sides. */
  const sideOf = (store: number) => (layout.cells.length > 0 ? (partition?.sides.findIndex((side) => side.includes(store)) ?? -1) : -1);
  const isAcross = (a: number, b: number) => sideOf(a) !== sideOf(b);

  // Stores slide to their new places, unless the stage itself has changed its size.
  let resizedMillis = 0;
  $effect.pre(() => void (width + height && (resizedMillis = performance.now())));
  const slideTo = slide(() => performance.now() - resizedMillis > 100);

  // The curves and lanes of messages.
  const lanes = new LaneAssigner();
  const curveOf = $derived.by(() => {
    lanes.assign(messages, (from, to) => curves.between(from, to).length);
    return (message: Message) => {
      const { id, from, to, willBeLost } = message;
      const curve = curves.between(from, to, lanes.lane(id));
      return willBeLost && isAcross(from, to) ? curves.toBoundary(message, curve, layout.cells[sideOf(from)]) : curve;
    };
  });

  const heldLayout = $derived(layoutHeldMessages(messages, (from, to) => curves.between(from, to).length));
  let timeBefore: RunningTime | null = null;
  const time = $derived.by(() => {
    const passes = playing && speedPpm > 0 && !reducedMotion;
    return (timeBefore = passes ? keepTime(timeBefore, { nowMicros, millis: performance.now(), speed: speedPpm / 1000 }) : null);
  });
  const shareOf = (m: Message): number => heldLayout.positions.get(m.id) ?? shownProgress(m, nowMicros, reducedMotion);

  const labeller = new Labeller();
  const { labels, travelling, steps, lastStep, storeFacts, messageFacts } = $derived(
    labeller.label({
      ...{ cluster, regionId, nowMicros, eventLog, geometry, voterSets, notes, owners, countsTicks, violatingStores },
      ...{ playing, speedPpm, isFast, reducedMotion, isSampled, isAsking, isGuided },
      messages: onlyPicks ? [] : messages.filter((m) => !heldLayout.hidden.has(m.id)),
      shareOf,
      queues: heldLayout.more,
      isAboutMessages: pointsAt.some(({ kind }) => kind === "messages"),
      hasValues: keys.length > 0,
      clientStores: [client.storeId, client.redirectedTo, ...client.busyStores],
    }),
  );
  const step = $derived(steps.at(0));
  const labelOf = ({ id }: Message): TypesetLabel | undefined => labels.ofMessages.get(id)?.set ?? travelling.get(id);
  /** A message that moves does not make way for labels. */
  const placeOf = (m: Message): Point | undefined => (playing && !reducedMotion && !heldLayout.positions.has(m.id) ? undefined : placeMessage(labels, m.id, curveOf(m), () => shareOf(m)));
  const positionOf = (m: Message): Point => placeOf(m) ?? pointOnWay(curveOf(m), shareOf(m), labelOf(m));

  /** What the labels tell, for an exported picture, whose description and log table must agree with them. */
  export function told(): Pick<Labelling, "steps" | "lastStep" | "storeFacts"> {
    return { steps, lastStep, storeFacts };
  }

  // The hovered item and everything related to it is highlighted.
  const hovered = $derived(resolveSelection(hoveredRaw, eventLog));
  const hoveredMessage = $derived.by(() => {
    if (hovered.kind !== "message") return null;
    const wanted = hovered.id;
    return [...messages, step?.message].find((m) => m?.id === wanted) ?? null;
  });

  function pointAt(what: Selection, inside: boolean): void {
    pointed = inside ? what : noSelection;
    onhover(inside ? what : noSelection);
  }

  /** What the stage's own pointer or focus is on. */
  let pointed = $state.raw<Selection>(noSelection);

  let menu: ReturnType<typeof StageMenu> | undefined = $state();
  const openMenu = (of: Selection, title: string, x: number, y: number): void => {
    if (onlyPicks) return onclickFigure(of, title);
    onmenu(of);
    // Nothing can be done to another program, and nothing more be asked about it.
    if (!stores[0]?.inferred) menu?.open(of, title, { x, y });
  };
  function onclickFigure(of: Selection, title: string): void {
    if (of.kind === "store" && pick?.(of.id)) return;
    if (onSlide) return openMenu(of, title, -1, -1);
    if (!offersActions) return onselect(of);
    onmenu(of);
    menu?.openBrief(of, title);
  }
  const allowsTooltip = $derived(!menu?.isOpen() && !isPassive && !(hidesCommits && pointed.kind === "store"));

  const followCommand = () => client.operation && onselect({ kind: "operation", id: client.operation.id });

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
  class={["stage", { still: reducedMotion, playing, stale }]}
  role="group"
  aria-label={t("Cluster")}
  tabindex="-1"
  bind:this={element}
  bind:contentRect={null, (box: DOMRectReadOnly) => ([clientWidth, clientHeight] = [Math.round(box.width), Math.round(box.height)])}
  onpointerdowncapture={onpointerdown}
>
  <svg viewBox="0 0 {width} {height}" role="group" aria-label={t("Stores and links")}>
    <SvgDefs {id} />

    {#if partition && layout.cells.length > 0}<PartitionBoundary {partition} {placements} {layout} hasWords={!onSlide || voterSets.length === 0} />{/if}
    <g class={{ dimmed: focus.dimsLinks }}>
      <LinkLayer
        {links}
        {config}
        {layout}
        {scale}
        {isUp}
        {isMember}
        {isAcross}
        passive={isPassive}
        {curves}
        {selection}
        highlighted={hoveredMessage ? curveOf(hoveredMessage) : null}
        onpoint={pointAt}
        onmenu={openMenu}
      />
    </g>
    <MessageArrows arrows={labels.arrows} {focus} />

    <StoreLayer
      {focus}
      {cluster}
      {regionId}
      {layout}
      {slideTo}
      {keys}
      {nowMicros}
      {selection}
      {hovered}
      {hoveredMessage}
      {violatingStores}
      facts={storeFacts}
      changed={step?.effects.length ? step.storeId : 0}
      {owners}
      {id}
      stage={element}
      onclick={onclickFigure}
      onpoint={pointAt}
      {onhover}
      {onopen}
      onmenu={openMenu}
    />

    {#if layout.client}
      <ClientFigure
        {client}
        room={layout.client}
        curveTo={geometry.clientCurve}
        isLastStep={step?.storeId === client.storeId && (step.input === "command" || findEffect(step, "answers") !== undefined)}
        recedes={labels.arrows.length > 0}
        term={findPeerOn(cluster, client.storeId, regionId)?.term ?? 0}
        pointedAt={pointsAt.some((p) => p.kind === "answer")}
        {hovered}
        onselect={onclient ?? (client.operation && !own && showsDetails ? followCommand : undefined)}
        onpoint={pointAt}
      />
    {/if}
  </svg>
  <div class="messages" inert={isPassive} style:transform={zoom === 1 ? null : `scale(${zoom})`}>
    <MessageLayer
      {focus}
      {cluster}
      {regionId}
      {messages}
      {heldLayout}
      {curveOf}
      {labelOf}
      {placeOf}
      facts={messageFacts}
      {nowMicros}
      {time}
      {scale}
      {reducedMotion}
      {playing}
      passive={isPassive}
      {selection}
      {hovered}
      stage={element}
      onclick={onclickFigure}
      onpoint={pointAt}
      onmenu={openMenu}
    />
  </div>
  <svg viewBox="0 0 {width} {height}" class="captions">
    <Overlay {curves} {placements} edge={layout.edge} />
    <StoreCaptions {focus} {cluster} {regionId} {layout} {slideTo} {keys} {hovered} onpoint={pointAt} />
    <LabelLayer {labels} description={lastStep} {regionId} {focus} hovered={entryOf(hoveredMessage) ?? hovered} onpoint={pointAt} onselect={showsDetails && !onSlide ? onselect : undefined} />
    <VoterSets sets={voterSets} {width} top={changedRulesHeight} />
    {#if changedRules}<text class="changed-rules" x={width / 2} y="15">{changedRules}</text>{/if}
  </svg>

  {#if allowsTooltip}
    <StageTooltip
      {pointed}
      {selection}
      context={{ cluster, regionId, nowMicros, messages, layout, links, positionOf, labelOf, curveOf }}
      avoid={listBoxes(layout, labels)}
      {playing}
      {width}
      {height}
      {zoom}
    />
  {/if}
  <LazyComponent wanted={partitioning && canPartition} load={() => import("./partition/PartitionTool.svelte")}>
    {#snippet children(PartitionTool)}
      <PartitionTool
        {storeIds}
        {layout}
        {width}
        {height}
        {zoom}
        {small}
        isReal={!can(Capability.EXPORT_RUN)}
        {lineStart}
        bind:panelHeight={toolHeight}
        onaction={(action) => onaction(action, lineStart !== null)}
        onclose={() => void closeTool()}
      />
    {/snippet}
  </LazyComponent>
  <StageMenu
    bind:this={menu}
    stage={element}
    {links}
    {zoom}
    {cluster}
    {regionId}
    {nowMicros}
    {messages}
    {can}
    {awaitDevices}
    itemsOfStore={onSlide?.menuOf}
    {onopen}
    {onwhy}
    {ondetails}
    onclose={() => (pointed = noSelection)}
    {onchoose}
  />
  {#if stale}
    <p class="corner age">{stale}</p>
  {:else if isSampled}
    <p class="corner muted" title={t("The cluster is busy, so only some of its messages and entries are shown. The counts of commands are exact")}>{t("Messages are sampled")}</p>
  {/if}
</div>

<style>
  .stage {
    position: relative;
    width: 100%;
    height: 100%;
    min-width: 0;
    min-height: 0;
    /* With "hidden", a store that gets the focus could scroll the drawing out of its place. */
    overflow: clip;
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
  svg :global(.dimmed) {
    opacity: 0.4;
  }
  svg :global(g) {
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
  .stale > :is(svg, .messages) {
    filter: grayscale(1);
    opacity: 0.5;
  }
  .stale :global(.crown) {
    display: none;
  }
  .changed-rules {
    fill: var(--bad);
    font-size: 13px;
    font-weight: 600;
    text-anchor: middle;
  }
  .corner {
    position: absolute;
    top: 0.5rem;
    right: 0.9rem;
    max-width: calc(100% - 1.8rem);
  }
  .age {
    padding: 0.3rem 0.8rem;
    border: 1px solid var(--leader);
    border-radius: 0.5rem;
    background: var(--panel);
    font-variant-numeric: tabular-nums;
  }
  /* A phone's stage has no free corner, and its client matters less than a store. */
  @media (max-width: 480px) {
    .age {
      top: auto;
      bottom: 0.5rem;
      font-size: 13px;
    }
  }
  .still :global(*) {
    animation-duration: 0s !important;
    transition-duration: 0s !important;
  }
</style>
