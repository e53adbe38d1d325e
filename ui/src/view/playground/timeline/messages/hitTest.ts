/** Finds what is under the pointer, and describes the diagram for screen readers. */
import { t, tn } from "../../../../i18n";
import { firstIndexWhere } from "../../../../model/collections/binarySearch";
import { formatSeconds, joinFacts, joinSentences, toSentence } from "../../../../model/words/format";
import type { EventLog, LoggedEvent } from "../../../../model/eventLog/eventLog";
import { xToTime, timeToX } from "../chart/timeAxis";
import type { Line, DiagramScene, Stroke } from "./diagramScene";
import type { Mark } from "./markLayout";
import type { DensitySlot, MessageDensity } from "./messageDensity";
import { shownIndex } from "../../../../model/words/describe/names";

/**
 * What is under the pointer: a message first, then a mark, then the nearest notable event. eventLog: the events in the window, if they are
 * known. Where messages are only counted, it is a mark close to the pointer, or else the count.
 */
export function hitTest(scene: DiagramScene, eventLog: EventLog | null, x: number, y: number): Line | Mark | LoggedEvent | DensitySlot | null {
  const line = nearestLine(scene.lines, x, y, 6);
  if (line) return line;
  let mark: Mark | null = null;
  for (const one of scene.marks) if (Math.abs(one.x - x) < 5 && (!mark || Math.abs(one.x - x) < Math.abs(mark.x - x))) mark = one;
  if (scene.density) return mark && (y < scene.frame.top || Math.abs((mark.y ?? -Infinity) - y) < 8) ? mark : slotAt(scene, scene.density, x, y);
  return mark ?? (eventLog && nearestEvent(scene, eventLog, x, y));
}

/** The line that is closest to a point, unless all are further than `reach` from it. */
export function nearestLine<L extends Stroke>(lines: readonly L[], x: number, y: number, reach: number): L | null {
  let best: L | null = null;
  let least = reach;
  for (const line of lines) {
    const d = distance(line, x, y) + (line.thin ? 2 : 0);
    if (d < least) {
      least = d;
      best = line;
    }
  }
  return best;
}

/** The bars are above their lanes. */
function slotAt({ frame, window, lanes }: DiagramScene, { lanes: counted }: MessageDensity, x: number, y: number): DensitySlot | null {
  const lane = lanes.findIndex((l) => l.y + 4 >= y);
  const micros = xToTime(frame, window, x);
  return counted[lane]?.find((slot) => slot && slot.fromMicros <= micros && micros < slot.toMicros) ?? null;
}

function nearestEvent(scene: DiagramScene, eventLog: EventLog, x: number, y: number): LoggedEvent | null {
  const { events } = eventLog;
  const from = xToTime(scene.frame, scene.window, x - 8);
  const to = xToTime(scene.frame, scene.window, x + 8);
  const spacing = scene.lanes.length > 1 ? scene.lanes[1].y - scene.lanes[0].y : 40;
  const laneY = new Map(scene.lanes.map((l) => [l.storeId, l.y]));
  let best: LoggedEvent | null = null;
  let least = Infinity;
  const first = firstIndexWhere(events, (e) => e.timeMicros >= from);
  for (let i = first; i < events.length && i < first + 2000 && events[i].timeMicros <= to; i++) {
    const event = events[i];
    if (event.kind === "ticked" || event.kind === "progressChanged") continue;
    const lane = laneY.get(event.storeId);
    const dy = lane === undefined ? spacing / 2 : Math.abs(lane - y);
    if (dy > spacing * 0.6) continue;
    const d = Math.abs(timeToX(scene.frame, scene.window, event.timeMicros) - x) + dy;
    if (d < least) {
      least = d;
      best = event;
    }
  }
  return best;
}

function distance(line: Stroke, x: number, y: number): number {
  const points = [{ x: line.x0, y: line.y0 }, ...line.via, { x: line.x1, y: line.y1 }];
  let least = Infinity;
  for (let i = 1; i < points.length; i++) least = Math.min(least, distanceToSegment(points[i - 1], points[i], x, y));
  return least;
}

function distanceToSegment(a: { x: number; y: number }, b: { x: number; y: number }, x: number, y: number): number {
  const dx = b.x - a.x;
  const dy = b.y - a.y;
  const length = dx * dx + dy * dy;
  const t = length > 0 ? Math.max(0, Math.min(1, ((x - a.x) * dx + (y - a.y) * dy) / length)) : 0;
  return Math.hypot(x - a.x - t * dx, y - a.y - t * dy);
}

/** Describes the window for screen readers. */
export function describeScene(scene: DiagramScene, nowMicros: number): string {
  const decimals = Math.max(2, 1 - Math.floor(Math.log10((scene.window.toMicros - scene.window.fromMicros) / 1e6)));
  const s = (micros: number) => formatSeconds(Math.max(0, micros), decimals);
  const slots = scene.density?.lanes.flat().filter((slot) => slot && slot.fromMicros <= nowMicros) ?? [];
  const sum = (count: (slot: DensitySlot) => number) => slots.reduce((total, slot) => total + count(slot!), 0);
  const lines = scene.lines.filter((l) => l.sentMicros <= nowMicros);
  const sent = lines.length + sum((slot) => slot.total);
  const lost = lines.filter((l) => l.end === "lost").length + sum((slot) => slot.lost);
  const commits = scene.commits.filter((c) => c.x <= scene.playheadX);
  const last = commits[commits.length - 1];
  const parts = [
    t("From {start} to {end}, now at {now}.", { start: s(scene.window.fromMicros), end: s(scene.window.toMicros), now: s(nowMicros) }),
    toSentence(joinFacts([tn(sent, "{count} message", "{count} messages", { count: sent }), lost > 0 && tn(lost, "{count} lost", "{count} lost", { count: lost })])),
  ];
  for (const mark of scene.marks.slice(-8)) {
    if (mark.x <= scene.playheadX) parts.push(t("{event} at {time}.", { event: mark.label, time: s(mark.event.timeMicros) }));
  }
  if (last) parts.push(t("Committed up to entry {index}.", { index: shownIndex(last.index) }));
  return joinSentences(parts);
}
