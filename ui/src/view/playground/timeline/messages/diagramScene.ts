/**
 * The space-time diagram as a list of things to draw: a pure function of what is known of the run, a time window and a size. It
 * knows nothing of canvases or colours.
 */
import { firstIndexWhere } from "../../../../model/collections/binarySearch";
import { roleSpanKey, type Flight, type RoleSpan } from "../../../../model/eventLog/eventLog";
import type { RunSummary, SentMessages } from "../../../../model/eventLog/runSummary";
import { isHeartbeat } from "../../../../model/state/messageFate";
import { withSegment } from "../../../../model/state/messagePosition";
import { HoldReason, Role } from "../../../../pb/sessionpb/v1/event_pb";
import type { MessageType } from "../../../../pb/sessionpb/v1/fault_pb";
import { messageShape, messageProgress, pathFraction, type MessageColour } from "../../../pictures/stage/messages/messageShape";
import { axisTicks, timeSlots, timeToX, type ChartFrame, type AxisTick, type TimeWindow } from "../chart/timeAxis";
import { layoutCommits, layoutMarks, type Commit, type Mark } from "./markLayout";
import { countMessages, type MessageDensity } from "./messageDensity";

export type LaneTone = "follower" | "learner" | "waiting" | "pre-candidate" | "candidate" | "leader" | "paused" | "down";

export interface Lane {
  readonly storeId: number;
  readonly y: number;
  readonly segments: readonly Segment[];
}

interface Segment {
  readonly x0: number;
  readonly x1: number;
  readonly tone: LaneTone;
  readonly term: number;
  /** The role is assumed, because the log of the store is missing. */
  readonly thin: boolean;
}

/** The line of a message, in the timeline and in the diagram of one exchange. */
export interface Stroke {
  readonly id: number;
  readonly x0: number;
  readonly y0: number;
  readonly x1: number;
  readonly y1: number;
  /** Points where its path changed: it was held, released or delayed. */
  readonly via: readonly { readonly x: number; readonly y: number }[];
  readonly colour: MessageColour | "client";
  /** Heartbeats are thinner and fainter. */
  readonly thin: boolean;
  /** Pre-votes, which are hollow on the stage. */
  readonly dashed: boolean;
  readonly end: "flying" | "arrived" | "lost";
}

export interface Line extends Stroke {
  readonly sentMicros: number;
  /** null until the events of this time are loaded. */
  readonly flight: Flight | null;
}

export interface DiagramScene {
  readonly frame: ChartFrame;
  readonly window: TimeWindow;
  readonly lanes: readonly Lane[];
  readonly lines: readonly Line[];
  /** Replaces the lines if there are too many. */
  readonly density: MessageDensity | null;
  readonly marks: readonly Mark[];
  readonly commits: readonly Commit[];
  readonly ticks: readonly AxisTick[];
  readonly playheadX: number;
  /** The end of the known event log. */
  readonly knownX: number;
}

export const linesMax = 2000;
/** Messages sent up to this long before the window may still be visible in it. */
const flightMicrosMax = 3_000_000;

/** flights: messages of which more is known than in the summary of the run. */
export function buildScene(
  run: RunSummary,
  flights: readonly Flight[],
  storeIds: readonly number[],
  regionId: number,
  window: TimeWindow,
  nowMicros: number,
  frame: ChartFrame,
  widthOf: (text: string) => number = (text) => text.length * 7.2,
): DiagramScene {
  const x = (micros: number) => timeToX(frame, window, micros);
  const inside = frame.height - frame.top - frame.bottom;
  const y = new Map(storeIds.map((id, i) => [id, frame.top + (inside * (i + 0.5)) / Math.max(1, storeIds.length)]));
  const known = Math.max(run.endMicros, nowMicros);

  const lanes = storeIds.map((id): Lane => ({
    storeId: id,
    y: y.get(id) ?? 0,
    segments: laneSegments(run.roleSpans.get(roleSpanKey(id, regionId)) ?? [], window, known, x),
  }));
  const { lines, density } = layoutMessages(run, flights, regionId, window, nowMicros, x, y, frame);
  return {
    frame,
    window,
    lanes,
    lines,
    density,
    marks: layoutMarks(run, regionId, window, x, y, frame, widthOf),
    commits: layoutCommits(run.commits, regionId, window, x, y, widthOf),
    ticks: axisTicks(window, frame),
    playheadX: x(nowMicros),
    knownX: x(known),
  };
}

function laneSegments(
  spans: readonly RoleSpan[],
  window: TimeWindow,
  known: number,
  x: (micros: number) => number,
): readonly Segment[] {
  const segments: Segment[] = [];
  const first = firstIndexWhere(spans, (s) => (s.toMicros ?? Infinity) >= window.fromMicros);
  for (let i = first; i < spans.length; i++) {
    const span = spans[i];
    if (span.fromMicros > window.toMicros) break;
    const from = Math.max(span.fromMicros, window.fromMicros);
    const to = Math.min(span.toMicros ?? known, window.toMicros);
    if (to < from) continue;
    const tone = laneTone(span);
    const thin = span.logMissing || span.role === Role.UNSPECIFIED;
    const last = segments[segments.length - 1];
    // Join segments of one colour, so that a change of term alone is invisible.
    if (last && last.tone === tone && last.thin === thin && last.x1 >= x(from) - 0.01) {
      segments[segments.length - 1] = { ...last, x1: x(to), term: span.term };
    } else {
      segments.push({ x0: x(from), x1: x(to), tone, term: span.term, thin });
    }
  }
  return segments;
}

export function laneTone(span: RoleSpan): LaneTone {
  if (!span.up) return "down";
  if (span.paused) return "paused";
  if (span.waiting) return "waiting";
  switch (span.role) {
    case Role.LEADER:
      return "leader";
    case Role.CANDIDATE:
      return "candidate";
    case Role.PRE_CANDIDATE:
      return "pre-candidate";
    default:
      return span.learner ? "learner" : "follower";
  }
}

/** Draws the messages in the window one by one, or counts them if there are too many. */
function layoutMessages(
  run: RunSummary,
  flights: readonly Flight[],
  regionId: number,
  window: TimeWindow,
  nowMicros: number,
  x: (micros: number) => number,
  y: ReadonlyMap<number, number>,
  frame: ChartFrame,
): { lines: readonly Line[]; density: MessageDensity | null } {
  const { messages } = run;
  const first = firstIndexWhere(messages.sentMicros, (t) => t >= window.fromMicros);
  const end = firstIndexWhere(messages.sentMicros, (t) => t > window.toMicros);
  const isShown = (i: number) => (messages.regionId[i] === regionId || messages.regionId[i] === 0) && y.has(messages.from[i]) && y.has(messages.to[i]);
  let count = 0;
  for (let i = first; i < end && count <= linesMax; i++) if (isShown(i)) count++;
  if (count > linesMax) return { lines: [], density: countMessages(run, regionId, [...y.keys()], timeSlots(frame, window)) };
  const lines: Line[] = [];
  for (let i = firstIndexWhere(messages.sentMicros, (t) => t >= window.fromMicros - flightMicrosMax); i < end; i++) {
    if (messages.endMicros[i] < window.fromMicros || !isShown(i)) continue;
    const id = messages.id[i];
    const flight = flights[firstIndexWhere(flights, (f) => f.id >= id)];
    lines.push(flight?.id === id ? layoutLine(flight, nowMicros, x, y) : layoutPlainLine(messages, i, nowMicros, x, y));
  }
  return { lines, density: null };
}

function layoutLine(
  flight: Flight,
  nowMicros: number,
  x: (micros: number) => number,
  y: ReadonlyMap<number, number>,
): Line {
  const y0 = y.get(flight.from) ?? 0;
  const y1 = y.get(flight.to) ?? 0;
  const flying = flight.outcome === "flying";
  const last = flight.pathSegments.at(-1);
  const waits = flying && last !== undefined && last.holdReason !== HoldReason.UNSPECIFIED;
  const endMicros = waits ? nowMicros : flying ? Math.min(nowMicros, flight.endMicros) : flight.endMicros;
  const pathSegments = flight.pathSegments.filter((segment) => segment.startMicros <= endMicros);
  const share = pathFraction(flight.message);
  return {
    ...lineStyle(flight.type),
    id: flight.id,
    sentMicros: flight.sentMicros,
    x0: x(flight.sentMicros),
    y0,
    x1: x(Math.max(endMicros, flight.sentMicros)),
    y1: y0 + (y1 - y0) * endPosition(flight, endMicros),
    via: pathSegments.map((segment) => ({ x: x(segment.startMicros), y: y0 + (y1 - y0) * segment.startPosition * share })),
    end: flying ? "flying" : flight.outcome === "lost" ? "lost" : "arrived",
    flight,
  };
}

/** A message of which only the summary is known. */
function layoutPlainLine({ id, type, from, to, sentMicros, endMicros, lost }: SentMessages, i: number, nowMicros: number, x: (micros: number) => number, y: ReadonlyMap<number, number>): Line {
  const [y0, y1] = [y.get(from[i]) ?? 0, y.get(to[i]) ?? 0];
  return {
    ...lineStyle(type[i]),
    id: id[i],
    sentMicros: sentMicros[i],
    x0: x(sentMicros[i]),
    y0,
    x1: x(Math.min(endMicros[i], Math.max(nowMicros, sentMicros[i]))),
    y1: y0 + (y1 - y0) * pathFraction({ id: id[i], willBeLost: lost[i] === 1 }),
    via: [],
    end: lost[i] ? "lost" : endMicros[i] === Infinity ? "flying" : "arrived",
    flight: null,
  };
}

export function lineStyle(type: MessageType): Pick<Line, "colour" | "thin" | "dashed"> {
  const { colour, hollow } = messageShape(type);
  return { colour, thin: isHeartbeat(type), dashed: hollow };
}

/** Where the message ended, at the same position as on the stage. */
function endPosition(flight: Flight, endMicros: number): number {
  if (flight.outcome === "delivered") return 1;
  const segment = flight.pathSegments.findLast((l) => l.startMicros <= endMicros);
  const message = segment ? withSegment(flight.message, segment) : flight.message;
  if (flight.outcome === "lost" && endMicros >= message.dueMicros) return pathFraction(message);
  return messageProgress(message, endMicros);
}
