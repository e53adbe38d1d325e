/**
 * What the overview and the charts show of a whole run. It is much smaller than the events, and grows as they arrive. Unlike a
 * EventLog, it never drops anything that its source still has.
 */
import type { Event } from "../../pb/sessionpb/v1/event_pb";
import { findById, firstIndexWhere } from "../collections/binarySearch";
import type { Message } from "../state/state";
import { firstSeq, lastSeq, type EventLog, type LoggedEvent } from "./eventLog";
import { operationsAt, type OperationSpan } from "./operationSpans";
import { roleSpansAfter, roleSpansAt, type RoleSpan, type RoleSpans } from "./roleSpans";

/** Messages in the order in which they were sent, one array for each property: a busy run has hundreds of thousands. */
export class SentMessages {
  readonly id: number[] = [];
  readonly sentSeq: number[] = [];
  readonly sentMicros: number[] = [];
  readonly from: number[] = [];
  readonly to: number[] = [];
  readonly regionId: number[] = [];
  readonly type: number[] = [];
  /** Infinity while the message is in flight. */
  readonly endMicros: number[] = [];
  /** 0 while the message is in flight. */
  readonly endSeq: number[] = [];
  /** 1 if the message was lost. */
  readonly lost: number[] = [];

  get length(): number {
    return this.id.length;
  }

  add(m: Pick<Message, "id" | "sentMicros" | "from" | "to" | "regionId" | "type">, seq: number): void {
    this.id.push(m.id);
    this.sentSeq.push(seq);
    this.sentMicros.push(m.sentMicros);
    this.from.push(m.from);
    this.to.push(m.to);
    this.regionId.push(m.regionId);
    this.type.push(m.type);
    this.endMicros.push(Infinity);
    this.endSeq.push(0);
    this.lost.push(0);
  }

  end(id: number, micros: number, seq: number, lost: boolean): void {
    const at = firstIndexWhere(this.id, (other) => other >= id);
    if (this.id[at] !== id) return;
    this.endMicros[at] = micros;
    this.endSeq[at] = seq;
    this.lost[at] = lost ? 1 : 0;
  }

  /** Ends the messages to a store that were in flight, because the events that would say so were left out. */
  endAllTo(storeId: number, micros: number, seq: number): void {
    this.to.forEach((to, i) => {
      if (to !== storeId || this.endSeq[i] > 0) return;
      this.endMicros[i] = micros;
      this.endSeq[i] = seq;
    });
  }

  /** The messages sent after an event and up to another, as they were known at the latter. */
  between(after: number, through: number): SentMessages {
    const part = new SentMessages();
    const [from, to] = [after, through].map((seq) => firstIndexWhere(this.sentSeq, (sent) => sent > seq));
    for (const name of Object.keys(part) as (keyof SentMessages)[]) {
      const column = part[name] as number[];
      for (let i = from; i < to; i++) column.push((this[name] as number[])[i]);
    }
    part.endSeq.forEach((seq, i) => {
      if (seq <= through) return;
      part.endMicros[i] = Infinity;
      part.endSeq[i] = part.lost[i] = 0;
    });
    return part;
  }
}

/** An entry that was committed, on the store that knew it first. */
export interface CommitMark {
  readonly seq: number;
  readonly timeMicros: number;
  readonly storeId: number;
  readonly regionId: number;
  readonly index: number;
}

/** Just after an event. */
interface Moment {
  readonly seq: number;
  readonly timeMicros: number;
}

export class RunSummary {
  /** The event before the first one. */
  readonly startSeq: number;
  readonly startMicros: number;
  lastSeq: number;
  endMicros: number;
  messages = new SentMessages();
  /** See EventLog for these. */
  operations: readonly OperationSpan[] = [];
  marks: readonly LoggedEvent[] = [];
  elections: readonly LoggedEvent[] = [];
  roleSpans: RoleSpans = new Map();
  commits: readonly CommitMark[] = [];
  /** The last committed index of each region. */
  #committed = new Map<number, number>();

  constructor({ seq, timeMicros }: Moment) {
    this.startSeq = this.lastSeq = seq;
    this.startMicros = this.endMicros = timeMicros;
  }

  get start(): Moment {
    return { seq: this.startSeq, timeMicros: this.startMicros };
  }

  get end(): Moment {
    return { seq: this.lastSeq, timeMicros: this.endMicros };
  }

  /** Adds what an event log of the same run knows beyond the last event. Returns false if there are events in between. */
  extend(eventLog: EventLog): boolean {
    const after = this.lastSeq;
    if (lastSeq(eventLog) <= after) return firstSeq(eventLog) - 1 <= after;
    if (firstSeq(eventLog) - 1 > after) return false;
    if (after === this.startSeq && firstSeq(eventLog) - 1 === after) {
      for (const message of eventLog.states[0].messages) this.messages.add(message, after);
      this.operations = eventLog.states[0].operations.flatMap((o) => findById(eventLog.operations, o.id) ?? []);
    }
    const operations = new Map<number, OperationSpan>();
    const commits: CommitMark[] = [];
    for (let at = after + 1 - firstSeq(eventLog); at < eventLog.events.length; at++) {
      const event = eventLog.events[at];
      this.#addMessageEvent(event);
      const id = operationId(event.event);
      const span = id > 0 ? findById(eventLog.operations, id) : undefined;
      if (span) operations.set(id, span);
      const commit = this.#commitOf(event);
      if (commit) commits.push(commit);
    }
    const newer = (list: readonly LoggedEvent[]) => list.slice(firstIndexWhere(list, (e) => e.seq > after));
    this.marks = join(this.marks, newer(eventLog.marks));
    this.elections = join(this.elections, newer(eventLog.elections));
    this.commits = join(this.commits, commits);
    this.#addOperations(operations);
    this.#addRoles(eventLog.roleSpans, after);
    this.lastSeq = lastSeq(eventLog);
    this.endMicros = eventLog.end.timeMicros;
    return true;
  }

  /** A copy for the events after one and up to another. */
  between(after: Moment, last: Moment): RunSummary {
    const part = new RunSummary(after);
    const through = last.seq;
    const isIn = ({ seq }: { readonly seq: number }) => seq > after.seq && seq <= through;
    part.lastSeq = through;
    part.endMicros = last.timeMicros;
    part.messages = this.messages.between(after.seq === this.startSeq ? -1 : after.seq, through);
    part.operations = operationsAt(this.operations, through).filter((o) => o.endedSeq === 0 || o.endedSeq > after.seq);
    part.marks = this.marks.filter(isIn);
    part.elections = this.elections.filter(isIn);
    part.commits = this.commits.filter(isIn);
    part.roleSpans = roleSpansAfter(roleSpansAt(this.roleSpans, through), after.seq);
    for (const { regionId, index } of part.commits) part.#committed.set(regionId, index);
    return part;
  }

  #addMessageEvent({ event: { body }, message, seq, timeMicros, storeId }: LoggedEvent): void {
    if (body.case === "messageSent" && message) this.messages.add(message, seq);
    else if (body.case === "messageDelivered" || body.case === "messageLost") this.messages.end(Number(body.value.id), timeMicros, seq, body.case === "messageLost");
    else if (body.case === "storeStateReported" && body.value.eventsLeftOut > 0n) this.messages.endAllTo(storeId, timeMicros, seq);
  }

  /** The leader is the first to know of a commit; the others learn of it with the next message. */
  #commitOf({ event: { body }, seq, timeMicros, storeId, regionId }: LoggedEvent): CommitMark | null {
    if (body.case !== "committed") return null;
    const index = Number(body.value.index);
    if (index <= (this.#committed.get(regionId) ?? 0)) return null;
    this.#committed.set(regionId, index);
    return { seq, timeMicros, storeId, regionId, index };
  }

  #addOperations(changed: ReadonlyMap<number, OperationSpan>): void {
    if (changed.size === 0) return;
    const operations = this.operations.slice();
    for (const [id, span] of [...changed].sort(([a], [b]) => a - b)) {
      const at = firstIndexWhere(operations, (o) => o.id >= id);
      // An event log that begins later does not know when the operation started.
      if (operations[at]?.id === id) operations[at] = { ...span, startedSeq: operations[at].startedSeq };
      else operations.splice(at, 0, span);
    }
    this.operations = operations;
  }

  #addRoles(spans: RoleSpans, after: number): void {
    let roleSpans: Map<string, readonly RoleSpan[]> | null = null;
    for (const [key, list] of spans) {
      const known = this.roleSpans.get(key) ?? [];
      const first = firstIndexWhere(list, (s) => (s.toSeq ?? Infinity) > after);
      const open = known.at(-1);
      // Nothing has changed if the open span is still the last one.
      if (first === list.length || (open && first === list.length - 1 && list[first].fromSeq <= after && list[first].toSeq === null)) continue;
      const next = known.slice();
      for (const span of list.slice(first)) {
        // The span that was open before may have begun earlier than the event log.
        if (span.fromSeq <= after && open) next[next.length - 1] = { ...open, toMicros: span.toMicros, toSeq: span.toSeq };
        else next.push(span);
      }
      roleSpans ??= new Map(this.roleSpans);
      roleSpans.set(key, next);
    }
    if (roleSpans) this.roleSpans = roleSpans;
  }
}

/** The summary of an event log alone. */
export function summarize(eventLog: EventLog): RunSummary {
  const summary = new RunSummary(eventLog.states[0]);
  summary.extend(eventLog);
  return summary;
}

function join<T>(list: readonly T[], more: readonly T[]): readonly T[] {
  return more.length > 0 ? [...list, ...more] : list;
}

function operationId({ body }: Event): number {
  switch (body.case) {
    case "operationStarted":
      return Number(body.value.operation?.id ?? 0n);
    case "operationSent":
    case "operationEnded":
      return Number(body.value.id);
    default:
      return 0;
  }
}
