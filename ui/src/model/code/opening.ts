/** Where the tab Code opens for an event, a function or a line. */
import { t } from "../../i18n";
import { eventAt, type EventLog } from "../eventLog/eventLog";
import type { EventKind, LoggedEvent } from "../eventLog/loggedEvent";
import { announcesInput, keyLinesFor, offeredKeyLines, spotsOf, type KeyLine } from "./keyLines";
import type { Probe, Sources } from "./sources";
import { enterWord, type Call, type MeasuredEvent, type Spot, type Trace } from "./trace";

/** What one store has run in one turn, and the line to show first. */
export interface Opening {
  readonly trace: Trace;
  readonly turn: number;
  readonly storeId: number;
  /** null: no line has run for the event. */
  readonly spot: Spot | null;
  /** The key line that the spot is, if any. */
  readonly key?: KeyLine;
}

/** The traces of one run. */
export interface Traces {
  of(step: number): Promise<Trace>;
  /** The last of some steps that has one of some words, on a store or, for 0, on any. */
  findLast(words: readonly number[], storeId: number, fromStep: number, throughStep: number): Promise<number | null>;
}

const openingAt = (trace: Trace, spot: Spot, key?: KeyLine): Opening => ({
  trace,
  turn: spot.call.turn,
  storeId: spot.call.storeId,
  spot,
  key,
});

const contains = ({ start, end }: Call, position: number): boolean => start < position && position <= end;

/** The last event up to one that a store has had; for storeId 0, any store. */
export function latestEventOf(eventLog: EventLog, seq: number, storeId: number): LoggedEvent | undefined {
  for (let event = eventAt(eventLog, seq); event; event = eventAt(eventLog, event.seq - 1)) {
    if (event.storeId > 0 && event.kind !== "violation" && [0, event.storeId].includes(storeId)) return event;
  }
  return undefined;
}

/** How many events of the same kind its store has had before it in its step. The tracer does not know the numbers of events. */
export function countAlikeBefore(eventLog: EventLog, { seq, step, kind, storeId }: LoggedEvent): number {
  let count = 0;
  for (let other = eventAt(eventLog, seq - 1); other?.step === step; other = eventAt(eventLog, other.seq - 1)) {
    if (other.kind === kind && other.storeId === storeId) count++;
  }
  return count;
}

/** A caption may tell the effect of a decision. These are the events that decide, and whether they come before or after it in the step. */
const decidedBy: Partial<Record<EventKind, readonly [kind: EventKind, direction: number]>> = {
  writeStarted: ["operationStarted", -1],
  applied: ["committed", -1],
  // The reply that the sync lets go was made when its request arrived.
  synced: ["messageSent", 1],
};

export function decidingEvent(eventLog: EventLog, told: LoggedEvent): LoggedEvent {
  const wanted = decidedBy[told.kind];
  return wanted ? findNear(eventLog, told, ...wanted) : told;
}

/** The command that an event follows from, if it is among the last that a command causes at once; otherwise the event itself. */
export function commandOf(eventLog: EventLog, event: LoggedEvent): LoggedEvent {
  const follows = ["operationSent", "messageSent", "writeStarted", "progressChanged"].includes(event.kind);
  return follows ? findNear(eventLog, event, "operationStarted", -1) : event;
}

function findNear(eventLog: EventLog, event: LoggedEvent, kind: EventKind, direction: number): LoggedEvent {
  let other = eventAt(eventLog, event.seq);
  for (; other?.step === event.step && other.timeMicros === event.timeMicros; other = eventAt(eventLog, other.seq + direction)) {
    if (other.kind === kind && other.storeId === event.storeId) return other;
  }
  return event;
}

/** Where the page is. */
export interface Instant {
  readonly step: number;
  readonly micros: number;
  /** The last event, unless it is of an earlier step. */
  readonly last?: { readonly event: LoggedEvent; readonly alikeBefore: number };
}

const measuredEvent = ({ measured }: Trace, { kind, storeId }: LoggedEvent, alikeBefore: number): MeasuredEvent | undefined =>
  measured.events.filter((each) => each.kind === kind && each.storeId === storeId).at(alikeBefore);

/** The last turn that has begun at an instant, in the trace of its step. Actions may follow in the same step, even at the same time. */
export function currentTurn(trace: Trace, { micros, last }: Instant): number {
  const shown = last && measuredEvent(trace, last.event, last.alikeBefore);
  return Math.max(
    shown?.turn ?? 0,
    trace.measured.turns.findLastIndex((turn) => turn.micros < micros),
  );
}

/** A message opens in the step that has made it, which is an earlier one if it had to wait for the disk. */
export async function openEvent(event: LoggedEvent, alikeBefore: number, traces: Traces): Promise<Opening> {
  const { storeId } = event;
  let trace = await traces.of(event.step);
  const measured = measuredEvent(trace, event, alikeBefore);
  if (!measured) return { trace, turn: 0, storeId, spot: null };
  let { position } = measured;
  if (measured.origin) {
    trace = await traces.of(measured.origin.step);
    position = trace.measured.made[measured.origin.number];
  }
  const turn = measured.origin ? trace.turnAt(position) : measured.turn;
  const own = trace.spotAt(position);
  const calls = trace.callsIn(turn, storeId);
  const keys = keyLinesFor(event);
  const found = announcesInput(event) ? findAfter(position, keys, calls) : findBefore(position, keys, calls, own?.call.input ?? null);
  if (found) return openingAt(trace, found.spot, found.key);
  // The driver emits the events that announce an input, also for a paused store.
  const spot = own && !announcesInput(event) && own.call.storeId === storeId ? own : null;
  return { trace, turn, storeId, spot, key: measured.origin && { label: () => t("Makes the message") } };
}

/** Moves an opening to the first of some key lines that ran in its turn, if any did. */
export function preferring(keys: readonly KeyLine[], opening: Opening): Opening {
  const { trace, turn, storeId } = opening;
  const found = allFound(keys, trace.callsIn(turn, storeId), (spots) => spots).at(0);
  return found ? openingAt(trace, found.spot, found.key) : opening;
}

const timeOf = ({ position, call }: Spot): number => position ?? call.start;

interface Found {
  readonly key: KeyLine;
  readonly spot: Spot;
}

const allFound = (keys: readonly KeyLine[], calls: readonly Call[], order: (spots: Spot[]) => Spot[]): Found[] =>
  keys.flatMap((key) => order(spotsOf(key, calls)).map((spot) => ({ key, spot })));

function findAfter(position: number, keys: readonly KeyLine[], calls: readonly Call[]): Found | undefined {
  // The outbox only takes note of an input.
  const input = calls.find((call) => call.start >= position && call.input === call && !call.name.startsWith("Outbox."));
  const inInput = calls.filter((call) => call.input === input);
  return allFound(keys, inInput, (spots) => spots).at(0);
}

/** input: the one in which the event has happened, if any. A call that is still running is certain to be about this event. */
function findBefore(position: number, keys: readonly KeyLine[], calls: readonly Call[], input: Call | null): Found | undefined {
  const begun = calls.filter((call) => call.start < position && (!input || call.input === input));
  const found = allFound(keys, begun, (spots) => spots.reverse());
  const [best] = found;
  if (!best) return undefined;
  return found.find(({ spot }) => spot.call.name === best.spot.call.name && contains(spot.call, position)) ?? best;
}

/** How far back the last run of a key line is looked for. Most are found in the first few steps. */
const stepsBack = [30, 300, 3_000];

/** The last time up to an instant that one of some key lines has run, on a store or, for 0, on any. */
export async function openLatest(
  keys: readonly KeyLine[],
  storeId: number,
  instant: Instant,
  traces: Traces,
  sources: Sources,
): Promise<Opening | null> {
  const { step } = instant;
  const words = keys.flatMap((key) => sources.functionsNamed(key.calls ?? key.in ?? "")).map(enterWord);
  for (let at: number | null = step; at !== null;) {
    const trace = await traces.of(at);
    const lastTurn = at === step ? currentTurn(trace, instant) : Infinity;
    const calls = trace.calls.filter((call) => call.storeId > 0 && [0, call.storeId].includes(storeId) && call.turn <= lastTurn);
    const found = allFound(keys, calls, (spots) => spots)
      .sort((a, b) => timeOf(a.spot) - timeOf(b.spot))
      .at(-1);
    if (found) return openingAt(trace, found.spot, found.key);
    const throughStep: number = at - 1;
    at = null;
    for (const back of stepsBack) {
      if (step - back <= throughStep && throughStep >= 0)
        at ??= await traces.findLast(words, storeId, Math.max(0, step - back), throughStep);
    }
  }
  return null;
}

/** The first time in a step, from one of its turns on, that a statement runs, or without one, that its function begins. */
export function openLine(trace: Trace, { goFunction, statement }: Probe, storeId: number, firstTurn: number): Opening | null {
  const call = trace.calls.find(
    (each) =>
      each.goFunction === goFunction &&
      each.turn >= firstTurn &&
      each.storeId > 0 &&
      [0, each.storeId].includes(storeId) &&
      (statement === undefined || each.statements.includes(statement)),
  );
  return call ? openingAt(trace, { call, statement }) : null;
}

export interface OfferedLine {
  readonly label: () => string;
  readonly spot: Spot;
}

/** More would take the room of the source. */
const offeredMax = 6;

/** The key lines that ran in the turn around the one at which it opens, in their order. */
export function offeredLines({ trace, turn, storeId, spot, key }: Opening): OfferedLine[] {
  const calls = trace.callsIn(turn, storeId);
  const isOpened = (other: Spot): boolean => other.call === spot?.call && other.statement === spot.statement;
  const lines = offeredKeyLines.flatMap((each): OfferedLine[] => {
    const spots = spotsOf(each, calls);
    // With several regions or entries, it is the one of the same input.
    const best = spots.find(isOpened) ?? spots.find(({ call }) => call.input === spot?.call.input) ?? spots.at(0);
    return best && each.label ? [{ label: each.label, spot: best }] : [];
  });
  const bug = trace.bugs.find(({ call }) => call.turn === turn && call.storeId === storeId && !call.isForViewers);
  if (bug) lines.push({ label: () => t("Planted bug or changed rule"), spot: bug });
  if (spot && !lines.some((line) => isOpened(line.spot))) lines.push({ label: key?.label ?? (() => spot.call.name), spot });
  lines.sort((a, b) => timeOf(a.spot) - timeOf(b.spot));
  const opened = lines.findIndex((line) => isOpened(line.spot));
  const first = Math.max(0, Math.min(opened - 2, lines.length - offeredMax));
  return lines.filter((line, at) => line.spot === bug || (at >= first && at < first + offeredMax));
}
