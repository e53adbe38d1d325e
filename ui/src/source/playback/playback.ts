/**
 * Plays buffered events at a readable pace. It handles play, pause, step and seek itself. A live cluster is shown
 * with a short delay, so that a message's delivery time is known while it is in flight; when playback falls too far
 * behind, it skips ahead to the present. If the cluster is that busy, it also skips to each change of a role, and to each command
 * that was typed on a page.
 */
import { create } from "@bufbuild/protobuf";
import { t } from "../../i18n";
import type { Cluster } from "../../model/state/state";
import type { Event } from "../../pb/sessionpb/v1/event_pb";
import {
  Capability,
  FrameSchema,
  Pace,
  ReplySchema,
  StatusSchema,
  type Frame,
  type Hello,
  type LiveStatus,
  type Play,
  type Reply,
  type Step,
  type Work,
} from "../../pb/sessionpb/v1/session_pb";
import { EventBuffer } from "../events/eventBuffer";
import { millisPerUpdate, showUpdate, whenVisible } from "../pageUpdates";
import { Highlights } from "./highlights";
import { flightTimeShare, storyPlaybackRate, type Flight, type Rate } from "./playbackRate";
import type { CommandInit, Viewer } from "../source";
import { findStepEnd } from "../events/stepTarget";
import { Summarizer } from "../events/summarizer";

/** Wall time and animation frames. */
export interface Clock {
  millis(): number;
  /** Calls the function for the next update. Returns a function that cancels it. */
  schedule(call: () => void): () => void;
}

const pageClock: Clock = {
  millis: () => performance.now(),
  schedule: (call) => whenVisible(() => showUpdate(call), millisPerUpdate()),
};

/** What playback provides for any source. */
export const playbackCapabilities = [Capability.PLAY, Capability.STEP, Capability.GO_BACK];

/** Playback's delay behind the cluster, so that events of other stores and deliveries can arrive. */
export const delayMicros = 300_000;
/** Beyond this lag, playback skips ahead to the present. */
const lagMicrosMax = 3_000_000;
/** Playback falls this far behind at most to show a typed command to its end. */
const commandMicrosMax = 8_000_000;
/** For this long after playback has had to skip ahead, the cluster counts as busy. */
const busyMillis = 10_000;
/** Prevents a jump after the tab was in the background. */
const elapsedMillisMax = 400;
/** Without an update for this long, the tab has been in the background. */
const hiddenMillisMin = 2_000;
const flightMicrosDefault = 300_000;
/** How many times as long a message of a replay is shown. */
const replayFlightFactor = 3;
const eventsPerFrameMax = 400;
/** How many events the page gets with an instant that it jumps to. */
const eventsBefore = 400;

/** Playback's position relative to the cluster. */
export interface PlaybackPosition {
  readonly behindMicros: number;
  readonly paused: boolean;
  /** It stays behind because the user went back or paused. */
  readonly byHand: boolean;
  /** The cluster has more events than the page gets, or can show one by one. */
  readonly isBusy: boolean;
  /** How old the first change of a role is that playback has not reached; 0 if there is none. */
  readonly unshownMicros: number;
}

export const atPresent: PlaybackPosition = { behindMicros: 0, paused: false, byHand: false, isBusy: false, unshownMicros: 0 };

export interface PlaybackListener {
  positionChanged(standing: PlaybackPosition): void;
}

export class Playback {
  readonly buffer: EventBuffer;
  readonly #viewer: Viewer;
  readonly #listener: PlaybackListener;
  readonly #summarizer = new Summarizer(() => this.#viewer.update({}));
  readonly #clock: Clock;
  /** false for a recording, which has an end. */
  readonly #live: boolean;
  /** Cancels the next update; null if there is none. */
  #scheduled: (() => void) | null = null;
  #lastMillis = 0;
  /** The last event shown. */
  #seq = 0;
  #nowMicros = 0;
  #begun = false;
  #isInferred = false;
  /** A replay has only a few messages, and each of them matters. */
  isReplay = false;
  #playing = true;
  #byHand = false;
  #pace: { story: boolean; flightMicros: number; rate: number } = { story: true, flightMicros: flightMicrosDefault, rate: 1 };
  /** Playback pauses just after this event. */
  #untilSeq = Infinity;
  #rateNow: Rate = { rate: 1, fastForward: false };
  #flights = new Map<bigint, Flight>();
  /** The source's time at the last status, and the wall time then. */
  #receivedMicros = 0;
  #receivedMillis = 0;
  #connected = false;
  #status: LiveStatus | undefined;
  #work: Work | undefined;
  readonly #highlights = new Highlights();
  /** When playback last had to skip ahead. */
  #skippedMillis = -Infinity;

  constructor(viewer: Viewer, listener: PlaybackListener, live: boolean, buffer = new EventBuffer(), clock: Clock = pageClock) {
    this.#viewer = viewer;
    this.#listener = listener;
    this.#live = live;
    this.buffer = buffer;
    this.#clock = clock;
  }

  /** The cluster's current time, as far as it is known. */
  get liveMicros(): number {
    if (!this.#live) return this.buffer.lastMicros;
    const since = this.#connected ? Math.max(0, this.#clock.millis() - this.#receivedMillis) * 1000 : 0;
    return Math.max(this.buffer.lastMicros, this.#receivedMicros + Math.min(since, 1_000_000));
  }

  get #behindMicros(): number {
    return Math.max(0, this.liveMicros - this.#nowMicros);
  }

  get #isBusy(): boolean {
    return this.#status?.isSampled === true || this.#clock.millis() - this.#skippedMillis < busyMillis;
  }

  /** Receives a frame from the connection. */
  receive(frame: Frame): void {
    const { empty: fresh, lastSeq } = this.buffer;
    if (frame.keyframe) this.buffer.addKeyframe(frame.keyframe, frame.gap ?? null);
    this.buffer.addEvents(frame.events);
    if (fresh) this.#highlights.begin(frame.keyframe?.stores ?? []);
    this.#highlights.add(this.buffer.eventsBetween(lastSeq, this.buffer.lastSeq));
    // While the tab is hidden or playback is paused, they are not shown, but the buffer drops them.
    this.#highlights.forget(this.buffer.startSeq, this.buffer.lastMicros - commandMicrosMax);
    if (frame.overview) this.buffer.addOverview(frame.overview, fresh);
    if (frame.status) {
      this.#status = frame.status.live;
      this.#work = frame.status.work;
      this.#receivedMicros = this.buffer.toPageMicros(frame.status.nowMicros);
      this.#receivedMillis = this.#clock.millis();
      this.#connected = true;
    }
    if (fresh && !this.buffer.empty) this.begin();
    else this.#schedule();
  }

  /** The connection is lost, so the cluster's time is no longer known. */
  disconnected(): void {
    this.#connected = false;
    this.buffer.beginConnection();
  }

  /** Starts to play at the buffer's first event. */
  begin(): void {
    this.#begun = true;
    this.#seq = this.buffer.firstSeq - 1;
    const at = this.buffer.clusterAt(this.#seq);
    this.#nowMicros = at.timeMicros;
    this.#isInferred = at.stores.some((store) => store.inferred);
    this.#lastMillis = this.#clock.millis();
    this.#show([], {}, at, true);
    this.#schedule();
  }

  hello(hello: Hello): void {
    this.#show([], { hello });
  }

  stop(): void {
    this.#scheduled?.();
    this.#scheduled = null;
    this.#playing = false;
  }

  /** Handles commands that need no cluster; returns null for others. */
  handleCommand(command: CommandInit): Reply | null {
    switch (command.case) {
      case "play":
        this.#play(command.value as Play);
        return reply();
      case "pause":
        this.#playing = false;
        this.#byHand = true;
        this.#show([]);
        return reply();
      case "seek":
        this.#seek(Number(command.value.seq ?? 0n), Number(command.value.nowMicros ?? 0n));
        return reply();
      case "step":
        return this.#step(command.value as Step);
      default:
        return null;
    }
  }

  /** Goes to the cluster's present and continues from there. */
  skipToPresent(): void {
    this.#untilSeq = Infinity;
    this.#byHand = false;
    if (!this.#playing) this.#lastMillis = this.#clock.millis();
    this.#playing = true;
    this.#skipAhead();
    this.#schedule();
  }

  /** Goes to the state before the first event. */
  rewind(): void {
    this.#jump(this.buffer.clusterAt(this.buffer.startSeq));
  }

  // Time.

  #play(play: Play): void {
    this.#untilSeq = Number(play.untilSeq) || Infinity;
    if (play.untilSeq && (play.pace === Pace.INSTANT || this.#seq >= this.#untilSeq)) {
      this.#playing = false;
      return this.#seek(Math.max(this.#seq, this.#untilSeq));
    }
    const story = play.pace !== Pace.FIXED;
    const flightMicros = Number(play.flightMicros ?? 0n) || flightMicrosDefault;
    this.#pace = { story, flightMicros, rate: Number(play.speedPpm ?? 1_000_000n) / 1e6 };
    if (!this.#live && this.#seq >= this.buffer.lastSeq && !this.buffer.empty) this.#seek(this.buffer.firstSeq);
    if (!this.#playing) this.#lastMillis = this.#clock.millis();
    this.#playing = true;
    this.#byHand = this.#live && (this.#untilSeq < Infinity || this.#behindMicros > lagMicrosMax / 2);
    this.#show([]);
    this.#schedule();
  }

  #schedule(): void {
    if (this.#scheduled || !this.#begun || !(this.#playing || this.#live)) return;
    this.#scheduled = this.#clock.schedule(() => {
      this.#scheduled = null;
      this.#tick();
      if (this.#playing) this.#schedule();
    });
  }

  #tick(): void {
    const millis = this.#clock.millis();
    const elapsed = Math.min(millis - this.#lastMillis, elapsedMillisMax) * 1000;
    const wasHidden = millis - this.#lastMillis > hiddenMillisMin;
    this.#lastMillis = millis;
    if (!this.#playing) {
      this.#show([]);
      return;
    }
    this.#skipDroppedEvents();
    if (this.#live && !this.#byHand && this.#catchUp(wasHidden)) return;
    const events = this.#advance(elapsed);
    if (this.#untilSeq === Infinity && this.#behindMicros < 2 * delayMicros) this.#byHand = false;
    if (this.#seq >= this.#untilSeq || (!this.#live && this.#seq >= this.buffer.lastSeq)) this.#playing = false;
    this.#show(events);
  }

  /** Skips what would keep the picture from being current, and reports whether it has. */
  #catchUp(wasHidden: boolean): boolean {
    const command = this.#highlights.commands.at(0);
    const change = this.#highlights.changes.at(-1);
    if (command && this.#isBusy) {
      if (this.#seq >= command.seq - 1) return false;
      this.#skipThrough(command.seq - 1, command.micros);
    } else if (this.#behindMicros - delayMicros > lagMicrosMax) {
      // A tab that was hidden is behind an idle cluster, too.
      if (this.buffer.lastSeq - this.#seq > eventsPerFrameMax && !wasHidden) this.#skippedMillis = this.#clock.millis();
      this.#skipAhead();
    } else if (change && this.#isBusy) {
      this.#skipThrough(change.seq, change.micros);
    } else {
      return false;
    }
    return true;
  }

  /** The latest time that may be shown: slightly behind a cluster, or the end of a recording. */
  get #nowMicrosMax(): number {
    return this.#live ? this.liveMicros - delayMicros : this.buffer.lastMicros;
  }

  /** The events that happen while this much wall time passes. */
  #advance(wallMicros: number): Event[] {
    const events: Event[] = [];
    const edge = this.#nowMicrosMax;
    for (let left = wallMicros; left > 0 && events.length < eventsPerFrameMax && this.#seq < this.#untilSeq; ) {
      this.#rateNow = this.#chooseRate(edge);
      const next = this.buffer.eventAt(this.#seq + 1);
      const nextMicros = next ? Number(next.timeMicros) : Infinity;
      const reach = Math.max(this.#nowMicros, Math.min(this.#nowMicros + left * this.#rateNow.rate, edge));
      if (!next || nextMicros > reach) {
        this.#nowMicros = reach;
        break;
      }
      left -= Math.max(0, nextMicros - this.#nowMicros) / this.#rateNow.rate;
      this.#nowMicros = Math.max(this.#nowMicros, nextMicros);
      this.#recordShown(next);
      events.push(next);
    }
    return events;
  }

  #chooseRate(edge: number): Rate {
    if (!this.#pace.story) return { rate: this.#pace.rate, fastForward: false };
    const known = [...this.#flights.values()].filter((f) => f.dueMicros > this.#nowMicros);
    return storyPlaybackRate({
      flights: known,
      showsAll: this.#isInferred || this.isReplay,
      flightMicros: this.#pace.flightMicros * (this.isReplay ? replayFlightFactor : 1),
      lagMicros: this.#live && !this.#byHand ? edge - this.#nowMicros : null,
      untilNext: known.length > 0 ? 0 : this.#untilNext(),
    });
  }

  #untilNext(): number {
    for (let seq = this.#seq + 1; seq <= Math.min(this.buffer.lastSeq, this.#seq + 64); seq++) {
      const event = this.buffer.eventAt(seq)!;
      if (event.body.case !== "ticked") return Number(event.timeMicros) - this.#nowMicros;
    }
    return 1_000_000;
  }

  /** Goes forward to an event, and returns those on the way. */
  #passThrough(seq: number): Event[] {
    const events = this.buffer.eventsBetween(this.#seq, seq);
    for (const event of events) this.#recordShown(event);
    return events;
  }

  #recordShown(event: Event): void {
    this.#seq = Number(event.seq);
    const body = event.body;
    if (body.case === "messageSent" && body.value.message) {
      const { id, sentMicros, dueMicros } = body.value.message;
      // A message whose delivery is unknown must not slow playback down.
      if (dueMicros - sentMicros < 1_000_000n) {
        const share = flightTimeShare(body.value.message);
        this.#flights.set(id, { sentMicros: Number(sentMicros), dueMicros: Number(dueMicros), share });
      }
    } else if (body.case === "messageDelivered" || body.case === "messageLost") {
      this.#flights.delete(body.value.id);
    }
  }

  /** Events that the buffer has dropped cannot be played. */
  #skipDroppedEvents(): void {
    if (this.#seq < this.buffer.firstSeq - 1) this.#jump(this.buffer.clusterAt(this.buffer.firstSeq - 1));
  }

  #skipAhead(): void {
    this.#skipDroppedEvents();
    const edge = this.#nowMicrosMax;
    this.#skipThrough(this.buffer.seqAt(edge), edge);
  }

  #skipThrough(seq: number, micros: number): void {
    const events = this.#passThrough(seq);
    this.#nowMicros = Math.max(this.#nowMicros, micros);
    this.#show(events);
  }

  /** Goes to an event, or to a time between it and the next one. Without either, it goes to the newest event. */
  #seek(seq: number, micros = 0): void {
    if (seq === 0 && micros === 0) {
      this.#playing = false;
      this.#byHand = true;
      this.#skipDroppedEvents();
      const rest = this.#passThrough(this.buffer.lastSeq);
      this.#nowMicros = Math.max(this.buffer.lastMicros, this.#live ? this.#nowMicrosMax : 0);
      this.#show(rest);
      return;
    }
    this.#byHand = true;
    this.#jump(this.buffer.clusterAt(Math.max(seq, this.buffer.firstSeq - 1)), micros);
  }

  #jump(at: Cluster, micros = 0): void {
    this.#seq = at.seq;
    const nextMicros = Number(this.buffer.eventAt(at.seq + 1)?.timeMicros ?? at.timeMicros);
    this.#nowMicros = Math.max(at.timeMicros, Math.min(micros, nextMicros));
    this.#flights.clear();
    for (const message of at.messages) {
      if (message.dueMicros - message.sentMicros < 1_000_000) this.#flights.set(BigInt(message.id), { ...message, share: 1 });
    }
    // The list of events has some of those before.
    const from = Math.max(this.buffer.firstSeq - 1, at.seq - eventsBefore);
    this.#show(this.buffer.eventsBetween(from, at.seq), {}, this.buffer.clusterAt(from));
  }

  #step(step: Step): Reply {
    this.#playing = false;
    this.#byHand = true;
    this.#skipDroppedEvents();
    const through = findStepEnd(this.buffer, this.#seq, step);
    if (through === 0) {
      const reason = this.#live ? t("The cluster has not sent such an event yet") : t("The recording has no more events of this type");
      return reply(reason);
    }
    const events = this.#passThrough(through);
    this.#nowMicros = Math.max(this.#nowMicros, Number(events.at(-1)!.timeMicros));
    this.#show(events);
    return reply();
  }

  // Output.

  #show(events: Event[], more: { hello?: Hello } = {}, at?: Cluster, reset = false): void {
    const status = create(StatusSchema, {
      nowMicros: BigInt(Math.round(this.#nowMicros)),
      seq: BigInt(this.#seq),
      headSeq: BigInt(this.buffer.lastSeq),
      steps: BigInt(this.#seq),
      playing: this.#playing,
      fastForward: this.#playing && this.#rateNow.fastForward,
      speedPpm: BigInt(Math.round(this.#rateNow.rate * 1e6)),
      messagesInFlight: this.#flights.size,
      live: this.#status,
      // Once the buffer has events, they are shown instead.
      work: this.buffer.empty ? this.#work : undefined,
    });
    const { eventLog } = this.#viewer.frame(create(FrameSchema, { ...more, events, status }), reset, at);
    if (!this.buffer.empty) this.#summarizer.update(this.buffer, eventLog, this.#playing && this.#live);
    this.#highlights.forget(this.#seq, this.liveMicros - commandMicrosMax);
    const unshown = this.#highlights.changes.at(0);
    this.#listener.positionChanged({
      behindMicros: this.#behindMicros,
      paused: !this.#playing,
      byHand: this.#byHand,
      isBusy: this.#isBusy,
      unshownMicros: unshown ? this.liveMicros - unshown.micros : 0,
    });
  }
}

function reply(failure = ""): Reply {
  return create(ReplySchema, { failure });
}
