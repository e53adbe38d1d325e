<!-- The whole run in one strip: who led when, faults, requests and violations. Dragging goes to any instant. -->
<script lang="ts">
  import { untrack } from "svelte";
  import { t, tn } from "../../../../i18n";
  import { eventSentence } from "../../../../model/words/describe/events";
  import { formatSeconds, joinClauses, joinFacts } from "../../../../model/words/format";
  import { RunSummary } from "../../../../model/eventLog/runSummary";
  import { Capability } from "../../../../pb/sessionpb/v1/session_pb";
  import { millisPerUpdate } from "../../../../source/pageUpdates";
  import { panels } from "../../../session/panels.svelte";
  import { preferences } from "../../../session/preferences.svelte";
  import { contributions } from "../../../session/contributions.svelte";
  import { onScreen } from "../../../session/onScreen.svelte";
  import { playback } from "../../../session/playback";
  import { arrangement } from "../../../session/shell/arrangement.svelte";
  import { animateAlone } from "../../../widgets/animateAlone";
  import { keepTime, microsAt, type RunningTime } from "../../../pictures/stage/messages/messageMotion";
  import { canvasTheme } from "../../../widgets/canvasTheme.svelte";
  import ChartTooltip from "../chart/ChartTooltip.svelte";
  import { movePlayhead } from "../chart/movePlayhead";
  import { timeToX, xToTime, type ChartFrame } from "../chart/timeAxis";
  import { timelineWindow } from "../chart/timeWindow.svelte";
  import { storeName } from "../../../../model/words/describe";
  import { messagesView } from "../chart/messagesView.svelte";
  import { buildOverview, describeLeaderAt, describeOverview, slotPixels } from "./overviewScene";
  import { drawOverview, overviewHeight } from "./overviewPicture";

  /** While a run plays, the strip is painted this often. */
  const paintMillis = 250;

  const id = $props.id();
  let clientWidth = $state(0);
  let pointerX = $state<number | null>(null);
  let dragging = $state(false);

  $effect(() => canvasTheme.watch());
  const zoom = $derived(canvasTheme.zoom);
  const width = $derived(clientWidth || 1100);
  const frame = $derived<ChartFrame>({ width, height: overviewHeight * zoom, left: 0, right: 0, top: 0, bottom: 0 });

  const isSample = $derived(contributions.activity.traffic !== undefined);
  let run = $state.raw(onScreen.run);
  let paintedSeq = 0;
  let paintedMillis = 0;
  // The strip changes together with the rest of the page, which saves a frame. The timer is for the last change.
  $effect.pre(() => {
    const newest = onScreen.run;
    if (newest.events === untrack(() => run.events) && newest.events?.summary.lastSeq === paintedSeq) return;
    const show = () => ([run, paintedMillis] = [newest, performance.now()]);
    const waitMillis = paintedMillis + paintMillis - performance.now();
    if (waitMillis <= 0) return void show();
    const timer = setTimeout(show, waitMillis + (onScreen.playing ? 2 * millisPerUpdate() : 0));
    return () => clearTimeout(timer);
  });
  const scene = $derived.by(() => {
    const summary = run.events?.summary ?? new RunSummary({ seq: 0, timeMicros: 0 });
    paintedSeq = summary.lastSeq;
    return buildOverview(summary, onScreen.regionId, frame, isSample);
  });
  const picture = $derived(drawOverview(scene, frame, zoom, (text) => canvasTheme.widthOf(text)));

  // They rarely change, so the playhead keeps its animation.
  const { fromMicros: startMicros, toMicros: endMicros } = $derived(scene.window);
  const x = (micros: number) => Math.max(0, Math.min(width, timeToX(frame, { fromMicros: startMicros, toMicros: endMicros }, micros)));
  // While a run plays, the browser moves the playhead.
  let timeBefore: RunningTime | null = null;
  const time = $derived.by(() => {
    const passes = onScreen.playing && onScreen.speedPpm > 0 && !preferences.reducedMotion;
    return (timeBefore = passes ? keepTime(timeBefore, { nowMicros: onScreen.nowMicros, millis: performance.now(), speed: onScreen.speedPpm / 1000 }) : null);
  });
  function travel(element: HTMLElement): (() => void) | void {
    const at = (micros: number) => `translateX(${x(micros).toFixed(1)}px)`;
    if (!time) {
      element.style.transform = at(onScreen.nowMicros);
      return;
    }
    const now = microsAt(time, performance.now());
    const end = Math.max(now, endMicros);
    const animation = animateAlone(element, [{ transform: at(now) }, { transform: at(end) }], (end - now) / time.speed);
    return () => animation?.cancel();
  }

  /** The times that the charts show, unless they show everything. */
  const range = $derived.by(() => {
    const { fromMicros, toMicros } = timelineWindow.window;
    const hasTimeChart = panels.tab === "clients" || (panels.tab === "messages" && messagesView.isTimeline);
    return hasTimeChart && arrangement.showsPanel && timelineWindow.canZoomOut ? { left: x(fromMicros), width: Math.max(3, x(toMicros) - x(fromMicros)) } : null;
  });

  const leader = $derived(onScreen.region?.leader);
  const leadership = $derived(leader ? t("{store} leads term {term}", { store: storeName(leader.storeId), term: leader.term }) : t("no leader"));

  const tooltip = $derived.by(() => {
    if (pointerX === null || dragging) return null;
    const micros = xToTime(frame, scene.window, pointerX);
    const title = describeLeaderAt(scene, micros, onScreen.isSimulated);
    if (title === null) return null;
    const slot = scene.slots.get(Math.floor(pointerX / slotPixels)) ?? scene.slots.get(Math.floor(pointerX / slotPixels) - 1);
    const events = [...(slot?.violations ?? []), ...(slot?.faults ?? [])];
    const requests = slot?.requests ? joinFacts([tn(slot.requests, "{count} request", "{count} requests"), slot.failed > 0 && tn(slot.failed, "{count} failed", "{count} failed")]) : "";
    const more = events.length > 2 ? tn(events.length - 2, "and {count} more", "and {count} more") : "";
    return {
      micros,
      title,
      detail: joinClauses([...events.slice(0, 2).map((e) => eventSentence(e)), more, requests]),
    };
  });

  function seek(event: PointerEvent & { readonly currentTarget: Element }): void {
    const { summary } = onScreen.run.events ?? {};
    if (!summary) return;
    const micros = xToTime(frame, scene.window, event.clientX - event.currentTarget.getBoundingClientRect().left);
    playback.seekTime(Math.max(summary.startMicros, Math.min(micros, summary.endMicros)));
    timelineWindow.follow();
  }
</script>

<div class="overview" bind:clientWidth style:height="{frame.height}px">
  <div
    class="track"
    role="slider"
    tabindex="0"
    aria-label={t("Position in the run")}
    aria-orientation="horizontal"
    aria-valuemin={0}
    aria-valuemax={onScreen.headSeq}
    aria-valuenow={onScreen.seq}
    aria-valuetext={joinFacts([t("{time}, event {number}", { time: formatSeconds(onScreen.nowMicros), number: onScreen.seq }), leadership])}
    aria-describedby="{id}-description"
    aria-disabled={!onScreen.can(Capability.GO_BACK)}
    onkeydown={movePlayhead}
    onpointerdown={(event) => {
      if (event.button !== 0 || !onScreen.can(Capability.GO_BACK)) return;
      event.currentTarget.setPointerCapture(event.pointerId);
      dragging = true;
      seek(event);
    }}
    onpointermove={(event) => {
      if (dragging) seek(event);
      if (event.pointerType === "mouse") pointerX = event.clientX - event.currentTarget.getBoundingClientRect().left;
    }}
    onpointerup={() => (dragging = false)}
    onpointercancel={() => (dragging = false)}
    onpointerleave={() => (pointerX = null)}
  >
    <svg aria-hidden="true" font-size={12 * zoom}>
      {#each picture.paths as { d, colour, opacity }, at (at)}<path {d} style:fill="var(--{colour})" fill-opacity={opacity} />{/each}
      {#each picture.labels as { text, x, y }, at (at)}<text {x} {y}>{text}</text>{/each}
    </svg>
    {#if range}<div class="range" style:transform="translateX({range.left}px)" style:width="{range.width}px"></div>{/if}
    <div class="playhead" {@attach travel}></div>
  </div>
  <p class="visually-hidden" id="{id}-description">{describeOverview(scene, isSample)}</p>
  {#if tooltip && pointerX !== null}
    <ChartTooltip at={{ x: pointerX, y: 0 }} {frame} micros={tooltip.micros} title={tooltip.title} detail={tooltip.detail} outside />
  {/if}
</div>

<style>
  .overview {
    position: relative;
  }

  .track {
    position: relative;
    height: 100%;
    cursor: ew-resize;
    touch-action: none;
    -webkit-user-select: none;
    user-select: none;
    overflow: hidden;
  }

  .track:focus-visible {
    outline-offset: 1px;
  }

  svg {
    display: block;
    width: 100%;
    height: 100%;
    pointer-events: none;
    contain: strict;
  }

  text {
    dominant-baseline: central;
  }

  .playhead,
  .range {
    position: absolute;
    top: 0;
    bottom: 0;
    left: 0;
    pointer-events: none;
  }

  .playhead {
    width: 3px;
    margin-left: -1.5px;
    border-radius: 2px;
    background: var(--text);
    will-change: transform;
  }

  .range {
    border: 1px solid var(--edge);
    border-radius: 3px;
  }
</style>
