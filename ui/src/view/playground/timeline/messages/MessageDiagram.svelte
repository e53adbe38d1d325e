<!-- The space-time diagram: a lane per store, messages as slanted lines, and a playhead that can be dragged. A click goes to that moment. -->
<script lang="ts">
  import { untrack } from "svelte";
  import { catalog, t, tn } from "../../../../i18n";
  import { messageDetail, messageTitle, shortStoreName } from "../../../../model/words/describe";
  import { eventSentence } from "../../../../model/words/describe/events";
  import { formatDuration, formatSeconds, joinClauses } from "../../../../model/words/format";
  import { eventAt, LoggedEvent, type EventLog } from "../../../../model/eventLog/eventLog";
  import type { Flight } from "../../../../model/eventLog/messageFlights";
  import { summarize } from "../../../../model/eventLog/runSummary";
  import { resolveSelection } from "../../../../model/eventLog/resolveSelection";
  import { noSelection, type Selection } from "../../../../model/navigation/selection";
  import type { Cluster } from "../../../../model/state/state";
  import type { KnownEvents } from "../../../../source/source";
  import { violatingStores } from "../../checks/shownViolation.svelte";
  import { onScreen } from "../../../session/onScreen.svelte";
  import { playback } from "../../../session/playback";
  import { sharedSelection } from "../../../session/sharedSelection.svelte";
  import { canvasTheme } from "../../../widgets/canvasTheme.svelte";
  import ChartTooltip from "../chart/ChartTooltip.svelte";
  import ZoomControls from "../chart/ZoomControls.svelte";
  import { movePlayhead } from "../chart/movePlayhead";
  import { PanZoom, type Point } from "../chart/panZoom.svelte";
  import { xToTime, timeToX, type ChartFrame } from "../chart/timeAxis";
  import { timelineWindow } from "../chart/timeWindow.svelte";
  import { WindowEvents } from "../chart/windowEvents.svelte";
  import { buildScene } from "./diagramScene";
  import { hitTest, describeScene } from "./hitTest";
  import { describeSlot } from "./messageDensity";
  import { paintDiagram, type Highlight } from "./paintDiagram";

  interface Props {
    /** The events around the shown instant. */
    eventLog: EventLog;
    /** All events. */
    run: { readonly events: KnownEvents | null };
    cluster: Cluster;
    nowMicros: number;
  }

  const { eventLog, run, cluster, nowMicros }: Props = $props();
  const { selected: selection, hovered, trace } = $derived(sharedSelection);

  const id = $props.id();
  let canvas: HTMLCanvasElement | undefined = $state();
  let clientWidth = $state(0);
  let clientHeight = $state(0);

  $effect(() => canvasTheme.watch());
  const zoom = $derived(canvasTheme.zoom);

  const width = $derived(clientWidth || 1104);
  const height = $derived(clientHeight || 203);
  const frame = $derived<ChartFrame>({
    width,
    height,
    left: (28 + 8 * Math.max(...cluster.stores.map((s) => shortStoreName(s.id).length), 2)) * zoom,
    right: 14,
    top: 22 * zoom,
    bottom: 20 * zoom,
  });

  const window = $derived(timelineWindow.window);
  const storeIds = $derived(cluster.stores.map((s) => s.id));
  const windowEvents = new WindowEvents();
  /** The first events are not in the summary yet. */
  const summary = $derived.by(() => ({ of: run.events?.summary ?? summarize(eventLog) }));
  /** The events in the window, if they are known. */
  const events = $derived(windowEvents.find(eventLog, summary.of, window));
  const scene = $derived(buildScene(summary.of, (events ?? eventLog).flights, storeIds, onScreen.regionId, window, nowMicros, frame, (text) => canvasTheme.widthOf(text)));

  // Single messages can be pointed at once their events are loaded.
  const missing = $derived(events || scene.density ? null : window);
  $effect(() => {
    const wanted = missing;
    return wanted ? untrack(() => run.events && windowEvents.load(run.events, wanted)) ?? undefined : undefined;
  });

  // What is hovered, here or in another view.
  const panZoom = new PanZoom({ frame: () => frame, click: seekTo, now: () => nowMicros });
  const { pointer } = $derived(panZoom);
  const hit = $derived(pointer && hitTest(scene, events, pointer.x, pointer.y));
  function messagesOf(what: Selection): Set<number> {
    const ids = new Set<number>(trace?.messageIds);
    if (what.kind === "message") ids.add(what.id);
    else if (what.kind === "entry") {
      for (const { flight } of scene.lines) {
        if (!flight) continue;
        const m = flight.message;
        if (m.regionId === what.regionId && m.index < what.index && what.index <= m.index + m.entryTerms.length) {
          ids.add(m.id);
        }
      }
    }
    return ids;
  }
  const hoveredSubject = $derived(resolveSelection(hovered, eventLog));
  const selectedSubject = $derived(resolveSelection(selection, eventLog));
  /** The position of an event: its time and its store's lane. */
  function pointOf(what: Selection): { x: number; y: number } | null {
    const event = what.kind === "event" ? eventAt(eventLog, what.seq) : undefined;
    const lane = event && scene.lanes.find((l) => l.storeId === event.storeId);
    return event && lane ? { x: timeToX(frame, window, event.timeMicros), y: lane.y } : null;
  }
  const highlight = $derived<Highlight>({
    messages: messagesOf(hovered.kind === "none" && selection.kind === "entry" ? selection : hoveredSubject),
    selectedMessage: selectedSubject.kind === "message" ? selectedSubject.id : 0,
    storeId: hoveredSubject.kind === "store" ? hoveredSubject.id : selectedSubject.kind === "store" ? selectedSubject.id : 0,
    events: [hovered.kind === "event" ? hovered : selection, ...(trace?.seqs ?? []).map((seq) => ({ kind: "event", seq }) as const)].flatMap((e) => pointOf(e) ?? []),
    pointerX: pointer?.x ?? null,
    violatingStores: violatingStores(),
  });

  $effect(() => {
    const of = hit;
    const what: Selection =
      of === null || "counts" in of ? noSelection : "seq" in of ? { kind: "event", seq: of.seq } : { kind: "message", id: of.id };
    untrack(() => sharedSelection.hover(what));
  });

  const tooltip = $derived.by(() => {
    if (!pointer) return null;
    const time = xToTime(frame, window, pointer.x);
    if (pointer.x < frame.left || time < 0) return null;
    if (hit === null) return { time, title: "", detail: "" };
    if ("counts" in hit) return { time: hit.fromMicros, ...describeSlot(hit) };
    if ("more" in hit) return { time: hit.event.timeMicros, title: eventSentence(hit.event), detail: hit.more > 0 ? tn(hit.more, "and {count} more: zoom in to see it", "and {count} more: zoom in to see them") : "" };
    if (hit instanceof LoggedEvent) return { time: hit.timeMicros, title: eventSentence(hit), detail: "" };
    const { flight } = hit;
    if (!flight) return { time, title: "", detail: "" };
    return { time, title: messageTitle(flight.message), detail: joinClauses([messageDetail(flight.message), describeEnd(flight)]) };
  });

  function describeEnd({ outcome, isReplaced, sentMicros, endMicros }: Flight): string {
    if (outcome === "flying") return t("arriving in {duration}", { duration: formatDuration(Math.max(0, endMicros - nowMicros)) });
    const duration = formatDuration(endMicros - sentMicros);
    if (isReplaced) return t("reversed after {duration}", { duration });
    return outcome === "lost" ? t("lost after {duration}", { duration }) : t("arrived after {duration}", { duration });
  }

  // Paints once for all changes.
  $effect(() => {
    const { palette } = canvasTheme;
    const ctx = canvas && palette && canvasTheme.prepare(canvas, width, height);
    if (!ctx) return;
    paintDiagram(ctx, scene, highlight, { palette, zoom, toolsWidth: timelineWindow.toolsWidth * zoom });
  });

  // The text description is updated only once a second, so that it can be read.
  let description = $state("");
  $effect(() => {
    catalog(); // Another language is shown at once.
    const read = () => {
      const next = describeScene(scene, nowMicros);
      if (next !== description) description = next;
    };
    untrack(read);
    const timer = setInterval(() => untrack(read), 1000);
    return () => clearInterval(timer);
  });

  function seekTo(at: Point): void {
    const target = hitTest(scene, events, at.x, at.y);
    if (target && "seq" in target) {
      sharedSelection.select({ kind: "event", seq: target.seq });
      void playback.seek(target.seq);
      return;
    }
    if (target && "flight" in target) sharedSelection.select({ kind: "message", id: target.id });
    playback.seekTime(xToTime(frame, window, at.x));
  }
</script>

<div class="time-chart" bind:clientWidth bind:clientHeight>
  <div
    class={["track", { dragging: panZoom.dragging, grabs: panZoom.grabs }]}
    role="slider"
    tabindex="0"
    aria-label={t("Playhead")}
    aria-orientation="horizontal"
    aria-valuemin={0}
    aria-valuemax={Math.round(Math.max(summary.of.endMicros, nowMicros) / 1000)}
    aria-valuenow={Math.round(nowMicros / 1000)}
    aria-valuetext={t("{time}, event {number}", { time: formatSeconds(nowMicros), number: cluster.seq })}
    aria-describedby="{id}-description"
    onkeydown={(event) => timelineWindow.zoomByKey(event) || movePlayhead(event)}
    {@attach panZoom.listen}
  >
    <canvas bind:this={canvas} aria-hidden="true"></canvas>
  </div>
  <p class="visually-hidden" id="{id}-description">{description}</p>

  {#if tooltip && pointer}
    <ChartTooltip at={pointer} {frame} micros={tooltip.time} title={tooltip.title} detail={tooltip.detail} />
  {/if}
  <ZoomControls />
</div>

<style>
  canvas {
    display: block;
    width: 100%;
    height: 100%;
  }
</style>
