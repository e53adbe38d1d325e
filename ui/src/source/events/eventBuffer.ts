/**
 * The events received from a live cluster or a file, and the keyframes between them, renumbered without gaps. A
 * keyframe after a gap is turned into events that report each store's state. Beyond eventsMax or keyframesMax, the
 * oldest events are dropped.
 */
import { clone, create, toBinary } from "@bufbuild/protobuf";
import { firstIndexWhere } from "../../model/collections/binarySearch";
import { withoutAbandoned } from "../../model/eventLog/operationSpans";
import { RunSummary } from "../../model/eventLog/runSummary";
import { clusterFromKeyframe } from "../../model/state/reducer/clusterReducer";
import { noCluster, type Cluster } from "../../model/state/state";
import { KeyframeSchema, LossReason, type Event, type Keyframe, type Message } from "../../pb/sessionpb/v1/event_pb";
import { FrameSchema, type Gap, type RecordingSegment, type RegionOverview } from "../../pb/sessionpb/v1/session_pb";
import { createGapEvents } from "./gapEvents";
import { Overviews } from "./overviews";
import { SavedStates } from "./savedStates";
import type { KnownEvents } from "../source";

const eventsMax = 60_000;
/** A keyframe has the logs and keys of all stores. A busy cluster sends one each second, however few of its events the page asks for. */
export const keyframesMax = 120;
/** The shortest time in flight. Real messages can be faster than the clock's resolution. */
const flightMicrosMin = 60;
/** A message whose delivery is not reported within this time counts as lost. */
export const undeliveredMicrosMax = 3_000_000;
/** Messages in a keyframe are shown only if they were sent this recently. */
const recentMicros = 300_000;

/** A keyframe's position: after event seq. */
interface KeyframeMark {
  readonly seq: number;
  /** null if the state was computed from events; a recording cannot start there. */
  readonly keyframe: Keyframe | null;
  readonly gap: Gap | null;
  /** How many events before seq were created for the gap rather than received. */
  readonly gapEvents: number;
}

/** The differences between a connection's numbers and the page's. */
interface IdOffsets {
  seq: number;
  micros: number;
  message: bigint;
  operation: bigint;
}

export class EventBuffer implements KnownEvents {
  summary = new RunSummary(noCluster);
  readonly #eventsMax: number;
  readonly #keyframesMax: number;
  #events: Event[] = [];
  #keyframes: KeyframeMark[] = [];
  #states = new SavedStates(noCluster);
  readonly #overviews = new Overviews();
  #inFlight = new Map<bigint, Message>();
  #offsets: IdOffsets = { seq: 0, micros: 0, message: 0n, operation: 0n };
  /** The next keyframe starts a connection, whose numbers may start again. */
  #newConnection = true;
  #lastMicros = 0;
  #messageMax = 0n;
  #operationMax = 0n;

  constructor(max = eventsMax, maxKeyframes = keyframesMax) {
    this.#eventsMax = max;
    this.#keyframesMax = maxKeyframes;
  }

  /** 0 while the buffer is empty. */
  get firstSeq(): number {
    return this.#keyframes.length > 0 ? this.#keyframes[0].seq + 1 : 0;
  }

  get startSeq(): number {
    return Math.max(0, this.firstSeq - 1);
  }

  get lastSeq(): number {
    return this.#keyframes.length > 0 ? this.#keyframes[0].seq + this.#events.length : 0;
  }

  get lastMicros(): number {
    return this.#lastMicros;
  }

  get empty(): boolean {
    return this.#keyframes.length === 0;
  }

  get eventsSinceKeyframe(): number {
    return this.lastSeq - this.keyframeSeq;
  }

  /** The event just before the last keyframe. */
  get keyframeSeq(): number {
    return this.#keyframes.at(-1)?.seq ?? 0;
  }

  eventAt(seq: number): Event | undefined {
    return this.#events[seq - this.firstSeq];
  }

  /** The last event up to a time; 0 if the buffer does not reach back that far. */
  seqAt(micros: number): number {
    const at = firstIndexWhere(this.#events, (event) => Number(event.timeMicros) > micros);
    return at === 0 ? 0 : Number(this.#events[at - 1].seq);
  }

  /** How long after an instant the next known event is, if those in between were not received; 0 if they were. */
  missingMicros(micros: number): number {
    const seq = this.seqAt(micros);
    if (seq === 0) return Infinity;
    const isGap = this.#keyframes.some((mark) => mark.gapEvents > 0 && mark.seq - mark.gapEvents === seq);
    return isGap ? Number(this.eventAt(seq + 1)!.timeMicros) - micros : 0;
  }

  eventsBetween(after: number, through: number): Event[] {
    return this.#events.slice(Math.max(0, after + 1 - this.firstSeq), Math.max(0, through + 1 - this.firstSeq));
  }

  /** Converts the source's time to the page's, which never goes back. */
  toPageMicros(sourceMicros: bigint): number {
    return Math.max(this.#lastMicros, Number(sourceMicros) + this.#offsets.micros);
  }

  /** What is added to the times of the source. A connection may set it before its first keyframe, which raises it if time would go back. */
  get offsetMicros(): number {
    return this.#offsets.micros;
  }

  set offsetMicros(micros: number) {
    this.#offsets.micros = micros;
  }

  toPageOperationId(id: bigint): bigint {
    return id === 0n ? 0n : id + this.#offsets.operation;
  }

  /** The next keyframe starts a new connection. */
  beginConnection(): void {
    this.#newConnection = true;
  }

  addKeyframe(received: Keyframe, gap: Gap | null): void {
    const first = this.#keyframes.length === 0;
    const follows = !first && !this.#newConnection && !gap && Number(received.seq) + this.#offsets.seq === this.lastSeq;
    if (this.#newConnection) this.#updateOffsets(received);
    this.#newConnection = false;
    const keyframe = clone(KeyframeSchema, received);
    this.#renumberKeyframe(keyframe, received);
    if (first) {
      const seq = Number(received.seq);
      this.#keyframes = [{ seq, keyframe, gap, gapEvents: 0 }];
      this.#lastMicros = Number(keyframe.timeMicros);
      const start = clusterFromKeyframe(keyframe);
      this.#states = new SavedStates(start);
      this.summary = new RunSummary(start);
    } else if (follows) {
      this.#keyframes.push({ seq: this.lastSeq, keyframe, gap: null, gapEvents: 0 });
    } else {
      const events = createGapEvents(this.clusterAt(this.lastSeq), keyframe, gap);
      for (const event of events) this.#push(event);
      this.#keyframes.push({ seq: this.lastSeq, keyframe, gap, gapEvents: events.length });
      this.#offsets.seq = this.lastSeq - Number(received.seq);
      // Messages from before the gap ended in it.
      this.#inFlight.clear();
    }
    keyframe.seq = BigInt(this.lastSeq);
    for (const message of keyframe.messages) this.#inFlight.set(message.id, message);
    this.#dropOldest();
  }

  /** Adds events that follow the last one. The buffer owns them from now on. */
  addEvents(received: readonly Event[]): void {
    if (this.#keyframes.length === 0) return;
    for (const event of received) {
      if (this.#renumberEvent(event)) this.#push(event);
      // The next event takes its number.
      else this.#offsets.seq--;
    }
    this.#dropOldest();
  }

  addOverview(received: RegionOverview, isFirst = false): void {
    const micros = Number(received.timeMicros) + this.#offsets.micros;
    // One that comes with the first state holds from the start.
    this.#overviews.add(received, isFirst ? 0 : micros);
  }

  withOverview(cluster: Cluster, micros: number, regionId: number): Cluster {
    return this.#overviews.at(micros)?.addTo(cluster, regionId) ?? cluster;
  }

  /** The state just after an event in the buffer, or before the first one. */
  clusterAt(seq: number): Cluster {
    if (this.#keyframes.length === 0) return noCluster;
    const target = Math.min(Math.max(seq, this.firstSeq - 1), this.lastSeq);
    return this.#states.at(target, (after, through) => this.eventsBetween(after, through));
  }

  save(state: Cluster): void {
    this.#states.add(state);
  }

  /**
   * The buffer's contents for a recording: each keyframe, from the last one before event fromSeq on, with the events
   * after it.
   */
  segmentsFrom(fromSeq = -1): { keyframe: Keyframe; events: Event[]; gap: Gap | undefined; overviews?: RegionOverview[] }[] {
    const from = Math.max(0, this.#keyframes.findLastIndex((mark) => mark.seq <= fromSeq));
    return this.#keyframes.slice(from).flatMap((mark, i) => {
      const next = this.#keyframes[from + i + 1];
      if (!mark.keyframe) return [];
      const through = next ? next.seq - next.gapEvents : this.lastSeq;
      return [{ keyframe: mark.keyframe, events: this.eventsBetween(mark.seq, through), gap: mark.gap ?? undefined }];
    });
  }

  /** The same with the overviews, which are all in the first segment. */
  recordFrom(fromSeq?: number): ReturnType<EventBuffer["segmentsFrom"]> {
    return this.segmentsFrom(fromSeq).map((s, i) => (i > 0 ? s : { ...s, overviews: this.#overviews.encodeFrom(Number(s.keyframe.timeMicros)) }));
  }

  encodeThrough(seq: number): Uint8Array[] | null {
    const frames = this.segmentsFrom().filter((s) => Number(s.keyframe.seq) <= seq);
    if (frames.length === 0) return null;
    return frames.map((f) => toBinary(FrameSchema, create(FrameSchema, { ...f, events: f.events.filter((e) => Number(e.seq) <= seq) })));
  }

  /** Adds the contents of a recording. */
  addSegments(segments: readonly RecordingSegment[]): void {
    let last = -1n;
    for (const { keyframe, events, gap, overviews } of segments) {
      if (!keyframe) continue;
      // A keyframe that directly follows the last event only serves as a starting point.
      if (gap || keyframe.seq !== last) this.beginConnection();
      this.addKeyframe(keyframe, gap ?? null);
      this.addEvents(events);
      for (const overview of overviews) this.addOverview(overview);
      last = events.at(-1)?.seq ?? keyframe.seq;
    }
  }

  // Private parts.

  #updateOffsets(received: Keyframe): void {
    const behind = Number(received.timeMicros) + this.#offsets.micros < this.#lastMicros;
    // A restarted source has a new clock and numbers events from 1.
    if (behind) this.#offsets.micros = this.#lastMicros - Number(received.timeMicros);
    this.#offsets.message = this.#messageMax;
    this.#offsets.operation = this.#operationMax;
  }

  #renumberKeyframe(keyframe: Keyframe, received: Keyframe): void {
    keyframe.timeMicros = BigInt(this.toPageMicros(keyframe.timeMicros));
    // Older messages have most likely been delivered in events that were left out.
    const since = received.timeMicros - BigInt(recentMicros);
    keyframe.messages = keyframe.messages.filter((m) => m.sentMicros >= since);
    for (const message of keyframe.messages) this.#renumberMessage(message, Number(message.sentMicros) + this.#offsets.micros);
    for (const operation of keyframe.operations) {
      operation.id = this.#renumberOperation(operation.id);
      operation.startedMicros += BigInt(this.#offsets.micros);
      if (operation.endedMicros > 0n) operation.endedMicros += BigInt(this.#offsets.micros);
    }
  }

  #renumberMessage(message: Message, sentMicros: number): void {
    message.id += this.#offsets.message;
    if (message.id > this.#messageMax) this.#messageMax = message.id;
    message.sentMicros = BigInt(sentMicros);
    // Until its delivery is reported.
    message.dueMicros = BigInt(sentMicros + undeliveredMicrosMax);
  }

  #renumberOperation(id: bigint): bigint {
    const own = id + this.#offsets.operation;
    if (own > this.#operationMax) this.#operationMax = own;
    return own;
  }

  /**
   * Converts an event to the page's numbers and time. Returns false for the end of a message whose start was not
   * received; such an event is dropped.
   */
  #renumberEvent(event: Event): boolean {
    let micros = this.toPageMicros(event.timeMicros);
    const body = event.body;
    switch (body.case) {
      case "messageSent":
        if (body.value.message) {
          this.#renumberMessage(body.value.message, micros);
          this.#inFlight.set(body.value.message.id, body.value.message);
        }
        break;
      case "messageDelivered":
      case "messageLost": {
        body.value.id += this.#offsets.message;
        const message = this.#inFlight.get(body.value.id);
        this.#inFlight.delete(body.value.id);
        if (!message) return false;
        micros = Math.max(micros, Number(message.sentMicros) + flightMicrosMin);
        // Playback is slightly behind, so the stage knows when a message in flight will arrive.
        message.dueMicros = BigInt(micros);
        message.willBeLost = body.case === "messageLost" && !isLostAtReceiver(body.value.reason);
        break;
      }
      case "messageHeld": {
        body.value.id += this.#offsets.message;
        const message = this.#inFlight.get(body.value.id);
        if (!message) return false;
        // It has arrived and waits. Its delivery changes a copy.
        message.dueMicros = BigInt(micros);
        this.#inFlight.set(body.value.id, { ...message });
        break;
      }
      case "operationStarted":
        if (body.value.operation) {
          body.value.operation.id = this.#renumberOperation(body.value.operation.id);
          body.value.operation.startedMicros = BigInt(micros);
        }
        break;
      case "storeStateReported":
        if (body.value.eventsLeftOut > 0n) this.#endFlightsTo(event.storeId);
        break;
      case "operationEnded":
        body.value.id = this.#renumberOperation(body.value.id);
        break;
    }
    event.timeMicros = BigInt(micros);
    return true;
  }

  /** applyEvent ends these messages, too. */
  #endFlightsTo(storeId: bigint): void {
    for (const [id, message] of this.#inFlight) if (message.toStore === storeId && !message.isWatched) this.#inFlight.delete(id);
  }

  #push(event: Event): void {
    event.seq = BigInt(this.lastSeq + 1);
    // Each event counts as one step.
    event.step = event.seq;
    this.#lastMicros = Math.max(this.#lastMicros, Number(event.timeMicros));
    event.timeMicros = BigInt(this.#lastMicros);
    this.#events.push(event);
  }

  #dropOldest(): void {
    while (this.#events.length > this.#eventsMax || this.#keyframes.length > this.#keyframesMax) {
      const next = this.#keyframes[1];
      if (next) {
        this.#dropThrough(next.seq, this.#keyframes.slice(1));
        continue;
      }
      // Without another keyframe, the buffer will start with a computed state.
      if (this.#events.length <= this.#eventsMax * 1.5) return;
      const seq = this.lastSeq - Math.floor(this.#eventsMax / 2);
      this.#dropThrough(seq, [{ seq, keyframe: null, gap: null, gapEvents: 0 }]);
    }
  }

  #dropThrough(seq: number, marks: KeyframeMark[]): void {
    const cluster = this.clusterAt(seq);
    this.#events = this.#events.slice(seq + 1 - this.firstSeq);
    this.#states.startAt(cluster);
    this.#overviews.startAt(cluster.timeMicros);
    this.summary = this.summary.lastSeq > seq ? this.summary.between(cluster, this.summary.end) : new RunSummary(cluster);
    this.summary.operations = withoutAbandoned(this.summary.operations, cluster);
    this.#keyframes = marks;
  }
}

function isLostAtReceiver(reason: LossReason): boolean {
  return reason === LossReason.STORE_DOWN || reason === LossReason.REFUSED;
}
