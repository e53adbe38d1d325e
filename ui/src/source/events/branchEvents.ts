/** The events of one branch of a simulated run, and the cluster's state at any of them. */
import { firstIndexWhere } from "../../model/collections/binarySearch";
import { RunSummary } from "../../model/eventLog/runSummary";
import type { Cluster } from "../../model/state/state";
import type { Event } from "../../pb/sessionpb/v1/event_pb";
import type { EncodedEvents } from "./encodedEvents";
import { SavedStates } from "./savedStates";
import type { KnownEvents } from "../source";

const chunkEvents = 256;
/** About a million events. Beyond it, the oldest events are dropped. */
const bytesMax = 48 << 20;

/** The chunks decoded last, of all logs. A jump needs five. The garbage collector has to copy them all, and the page waits meanwhile. */
const decoded = new Map<EncodedEvents, readonly Event[]>();
const decodedMax = 8;

function decode(chunk: EncodedEvents): readonly Event[] {
  const events = decoded.get(chunk) ?? chunk.decode();
  decoded.delete(chunk);
  decoded.set(chunk, events);
  if (decoded.size > decodedMax) decoded.delete(decoded.keys().next().value!);
  return events;
}

export class BranchEvents implements KnownEvents {
  /** It may lack the newest events; see Summarizer. */
  summary: RunSummary;
  #chunks: EncodedEvents[] = [];
  #states: SavedStates;
  #bytes = 0;
  /** The last event that takeUnsaved has returned, or whose parent has. */
  #savedSeq: number;
  /** The event before the first one. Its state is known. */
  #startSeq: number;

  constructor(start: Cluster, states = new SavedStates(start)) {
    this.summary = new RunSummary(start);
    this.#startSeq = this.#savedSeq = start.seq;
    this.#states = states;
  }

  get startSeq(): number {
    return this.#startSeq;
  }

  get lastSeq(): number {
    return this.#chunks.at(-1)?.lastSeq ?? this.#startSeq;
  }

  /** Whether the state after an event is known. */
  has(seq: number): boolean {
    return seq >= this.#startSeq && seq <= this.lastSeq;
  }

  /**
   * Adds events. Those known already are skipped. If one differs, the known ones are dropped from there on, and the result is false.
   * Events that do not follow the known ones are ignored.
   */
  add(events: EncodedEvents): boolean {
    const overlapping = events.count > 0 ? this.#chunks.slice(this.#chunkOf(events.seq)).filter((c) => c.seq <= events.lastSeq) : [];
    const other = overlapping.find((c) => c.lastCommonSeq(events) < Math.min(c.lastSeq, events.lastSeq));
    if (other) this.truncate(other.lastCommonSeq(events));
    let fresh = events.between(this.lastSeq, events.lastSeq);
    while (fresh.count > 0 && fresh.seq === this.lastSeq + 1) {
      const open = this.#chunks.at(-1);
      const next = fresh.between(0, fresh.seq + chunkEvents - 1);
      if (open && open.count < chunkEvents) this.#chunks[this.#chunks.length - 1] = open.concat(next);
      else this.#chunks.push(next.copy());
      this.#bytes += next.bytes.length;
      fresh = fresh.between(next.lastSeq, fresh.lastSeq);
    }
    if (this.#bytes > bytesMax) this.#dropOldest();
    return !other;
  }

  /** Saves a state that is known anyway. */
  save(state: Cluster): void {
    if (this.has(state.seq)) this.#states.add(state);
  }

  /** The events since the last call, and since a change before it. */
  takeUnsaved(): EncodedEvents[] {
    const after = this.#savedSeq;
    this.#savedSeq = this.lastSeq;
    return this.encodedAfter(after);
  }

  encodedAfter(seq: number): EncodedEvents[] {
    return this.#chunks.slice(this.#chunkOf(seq + 1)).map((c) => c.between(seq, c.lastSeq));
  }

  /** Forgets what follows an event. */
  truncate(seq: number): void {
    if (seq >= this.lastSeq) return;
    const at = this.#chunkOf(seq);
    this.#chunks = [...this.#chunks.slice(0, at), ...this.#chunks.slice(at, at + 1).map((c) => c.between(0, seq))].filter((c) => c.count > 0);
    this.#states = this.#states.upTo(seq);
    if (seq < this.summary.lastSeq) this.summary = this.#summaryUpTo(seq);
    this.#savedSeq = Math.min(this.#savedSeq, seq);
  }

  /** The log of a branch that begins after an event. Both share what happened before. */
  fork(seq: number): BranchEvents {
    const fork = new BranchEvents(this.clusterAt(this.#startSeq), this.#states.upTo(seq));
    fork.#chunks = [...this.#chunks];
    fork.#bytes = this.#bytes;
    fork.summary = this.#summaryUpTo(seq);
    fork.truncate(seq);
    fork.#savedSeq = fork.lastSeq;
    return fork;
  }

  /** The last event up to which both logs are the same. They are known to be the same up to `after`. */
  lastCommonSeq(other: BranchEvents, after: number): number {
    const last = Math.min(this.lastSeq, other.lastSeq);
    for (let common = after; common < last; ) {
      const [a, b] = [this, other].map((log) => log.#chunks[log.#chunkOf(common + 1)]);
      const through = Math.min(a.lastSeq, b.lastSeq);
      const same = a === b ? through : a.between(common, through).lastCommonSeq(b.between(common, through));
      if (same < through) return same;
      common = through;
    }
    return Math.max(after, last);
  }

  /** The events after one and up to another. */
  eventsBetween(after: number, through: number): Event[] {
    const events: Event[] = [];
    for (let at = this.#chunkOf(after + 1); at < this.#chunks.length && this.#chunks[at].seq <= through; at++) {
      const chunk = this.#chunks[at];
      events.push(...decode(chunk).slice(Math.max(0, after + 1 - chunk.seq), through + 1 - chunk.seq));
    }
    return events;
  }

  encodeThrough(seq: number): Uint8Array[] | null {
    if (this.#startSeq > 0) return null;
    return this.#chunks.slice(0, this.#chunkOf(seq) + 1).map((c) => c.between(0, seq).bytes);
  }

  /** The state just after an event. */
  clusterAt(seq: number): Cluster {
    return this.#states.at(seq, (after, through) => this.eventsBetween(after, through));
  }

  /** The last event up to a time; 0 if the log does not reach back that far. */
  seqAt(micros: number): number {
    const at = firstIndexWhere(this.#chunks, (c) => Number(c.between(0, c.seq).decode()[0].timeMicros) > micros) - 1;
    if (at < 0) return 0;
    const chunk = this.#chunks[at];
    return chunk.seq - 1 + firstIndexWhere(decode(chunk), (e) => Number(e.timeMicros) > micros);
  }

  #summaryUpTo(seq: number): RunSummary {
    const { start, end } = this.summary;
    const timeMicros = Number(this.eventsBetween(seq - 1, seq)[0]?.timeMicros ?? start.timeMicros);
    return this.summary.between(start, seq < end.seq ? { seq, timeMicros } : end);
  }

  /** The index of the chunk with an event, or of the next one. */
  #chunkOf(seq: number): number {
    return firstIndexWhere(this.#chunks, (c) => c.lastSeq >= seq);
  }

  #dropOldest(): void {
    const start = this.clusterAt(this.#chunks[this.#chunks.length >> 2].lastSeq);
    this.#chunks = this.#chunks.slice((this.#chunks.length >> 2) + 1);
    this.#bytes = this.#chunks.reduce((sum, c) => sum + c.bytes.length, 0);
    this.#states.startAt(start);
    this.summary = this.summary.lastSeq > start.seq ? this.summary.between(start, this.summary.end) : new RunSummary(start);
    this.#startSeq = start.seq;
  }
}
