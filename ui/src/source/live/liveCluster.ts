/** A live cluster as a source: events come over a websocket, a playback shows them at a readable pace, and actions go to the server. */
import { clone, create } from "@bufbuild/protobuf";
import { msg, t } from "../../i18n";
import {
  CommandSchema,
  GapSchema,
  HelloSchema,
  ReplySchema,
  type Frame,
  type Hello,
  type MetricsPoint,
  type Recording,
  type Reply,
} from "../../pb/sessionpb/v1/session_pb";
import { Playback, playbackCapabilities, type PlaybackPosition } from "../playback/playback";
import { encodeRecording } from "../recording/recording";
import { ServerConnection, type EventFilterInit, type ConnectionState } from "./serverConnection";
import type { CommandInit, KnownEvents, Source, Viewer } from "../source";

export const metricsMax = 900;
/** Requests a keyframe after this many events, because the buffer can only drop events up to a keyframe. */
const keyframeEvents = 10_000;
/** The same for the bytes of overviews. */
const keyframeOverviewBytes = 200_000;

/** The reason given for the gap when the event filter changes. */
const filterChangedReason = msg("the event filter was changed").text;

/** A moment from which a recording can start. */
export interface RecordingStart {
  readonly seq: number;
  /** The newest metrics at that moment. */
  readonly point: MetricsPoint | undefined;
}

/** The events around an instant, for pages that have not received them. */
export interface Excerpt {
  readonly fromSeq: number;
  readonly throughSeq: number;
  readonly file: Blob;
}

export interface LiveClusterListener {
  connectionChanged(link: ConnectionState): void;
  positionChanged(standing: PlaybackPosition): void;
  eventsSkipped(events: number): void;
  metricsReceived(points: readonly MetricsPoint[]): void;
  /** The connection was restored after a loss. gapEvents: how many events were missed. */
  reconnected(gapEvents: number | null): void;
}

export class LiveCluster implements Source {
  readonly #viewer: Viewer;
  readonly #listener: LiveClusterListener;
  readonly #past: Recording | null;
  readonly #socket: ServerConnection;
  readonly playback: Playback;
  #waiting = new Map<bigint, (reply: Reply | null) => void>();
  #commandId = 0n;
  #hello: Hello | null = null;
  #metrics: MetricsPoint[] = [];
  #awaitsKeyframe = false;
  /** Commands that change the event filter. The keyframe that comes with the reply replaces the buffer's state. */
  #filterCommands = new Set<bigint>();
  #connections = 0;
  /** Since the last keyframe. */
  #overviewBytes = 0;
  readonly knownPosition = null;

  /** past: what happened before this page was connected. */
  constructor(url: string, token: string, viewer: Viewer, listener: LiveClusterListener, eventFilter: EventFilterInit = {}, past: Recording | null = null) {
    this.#viewer = viewer;
    this.#listener = listener;
    this.#past = past;
    this.playback = new Playback(viewer, listener, true);
    this.#socket = new ServerConnection(url, token, {
      frameReceived: (frame, first) => this.#receive(frame, first),
      stateChanged: (link) => this.#onConnectionChange(link),
    }, eventFilter);
  }

  start(): void {
    this.#viewer.condition({ kind: "loading" });
    this.#socket.open();
  }

  restart(): void {
    this.#socket.retryNow();
  }

  get events(): KnownEvents | null {
    return this.playback.buffer.empty ? null : this.playback.buffer;
  }

  stop(): void {
    this.#socket.close();
    this.playback.stop();
    this.#abandonCommands();
  }

  send(command: CommandInit): Promise<Reply | null> {
    const reply = this.playback.handleCommand(command);
    if (reply) return Promise.resolve(reply);
    if (!this.#socket.attached) {
      return Promise.resolve(create(ReplySchema, { failure: t("The cluster is not connected, so nothing was sent.") }));
    }
    return this.#sendCommand(command);
  }

  /**
   * Changes the event filter of this and later connections. Returns the server's reason if it refuses, in which case
   * the previous filter stays; otherwise an empty string.
   */
  async setEventFilter(eventFilter: EventFilterInit): Promise<string> {
    const before = this.#socket.eventFilter;
    this.#socket.eventFilter = eventFilter;
    if (!this.#socket.attached) return "";
    const reply = await this.#sendEventFilter();
    if (!reply?.failure) return "";
    // The filter may have been changed again meanwhile.
    if (this.#socket.eventFilter === eventFilter) this.#socket.eventFilter = before;
    return reply.failure;
  }

  /** In a cluster of many regions, the server then sends the details of this one. */
  showRegion(regionId: number): void {
    this.#socket.shownRegionId = BigInt(regionId);
  }

  skipToPresent(): void {
    this.playback.skipToPresent();
  }

  /**
   * The current moment as the start of a recording, which has to begin with a keyframe; null if the server did not send
   * one.
   */
  async startRecording(): Promise<RecordingStart | null> {
    if (!this.#socket.attached) return null;
    const reply = await this.#sendCommand({ case: "getKeyframe", value: {} });
    if (!reply || reply.failure) return null;
    return { seq: this.playback.buffer.keyframeSeq, point: this.#metrics.at(-1) };
  }

  /** The events since a moment as a file, or all events if that moment has been dropped. */
  saveRecording(from: RecordingStart | null = null): Promise<Blob> {
    const segments = this.playback.buffer.recordFrom(from?.seq);
    const metrics = from?.point ? this.#metrics.slice(this.#metrics.indexOf(from.point) + 1) : this.#metrics;
    const wallMicros = BigInt(Math.round(Date.now() * 1000 - this.playback.liveMicros));
    return encodeRecording({ version: this.#hello?.version ?? "", hello: this.#hello!, wallMicros, segments, metrics });
  }

  async excerptAround(seq: number): Promise<Excerpt> {
    const { buffer } = this.playback;
    const fromSeq = Number(buffer.segmentsFrom(seq - 1)[0]?.keyframe.seq ?? seq);
    const throughSeq = buffer.lastSeq;
    return { fromSeq, throughSeq, file: await this.saveRecording({ seq: seq - 1, point: this.#metrics.at(-1) }) };
  }

  #sendCommand(command: CommandInit): Promise<Reply | null> {
    const id = ++this.#commandId;
    this.#socket.send(create(CommandSchema, { id, command }));
    return new Promise((resolve) => this.#waiting.set(id, resolve));
  }

  #sendEventFilter(): Promise<Reply | null> {
    const reply = this.#sendCommand({ case: "setEventFilter", value: this.#socket.eventFilter });
    this.#filterCommands.add(this.#commandId);
    return reply;
  }

  #onConnectionChange(link: ConnectionState): void {
    if (link.kind === "waiting" || link.kind === "closed") {
      this.playback.disconnected();
      this.#awaitsKeyframe = false;
      this.#abandonCommands();
    }
    this.#listener.connectionChanged(link);
  }

  #receive(frame: Frame, first: boolean): void {
    const resumed = first && this.#connections > 0;
    if (first) this.#connections++;
    // The filter was changed between the first request and its response.
    if (first && this.#socket.filterOutdated) void this.#sendEventFilter();
    if (resumed) this.#listener.reconnected(frame.gap ? Number(frame.gap.events) : null);
    if (frame.hello) {
      this.#hello = clone(HelloSchema, frame.hello);
      const hello = clone(HelloSchema, frame.hello);
      hello.capabilities.push(...playbackCapabilities);
      this.playback.hello(hello);
      if (this.#connections === 1) this.#viewer.condition({ kind: "running" });
    }
    if (this.#past && this.playback.buffer.empty) {
      this.playback.buffer.addSegments(this.#past.segments);
      this.playback.begin();
      this.playback.disconnected();
    }
    const filterChanged = frame.replies.some((r) => this.#filterCommands.has(r.commandId) && !r.failure);
    // No events were left out, but the earlier state was based on another filter.
    if (filterChanged) frame.gap ??= create(GapSchema, { reason: filterChangedReason });
    this.playback.receive(frame);
    if (frame.metrics.length > 0) {
      this.#metrics = [...this.#metrics, ...frame.metrics].slice(-metricsMax);
      this.#listener.metricsReceived(this.#metrics);
    }
    for (const reply of frame.replies) this.#onReply(reply);
    this.#overviewBytes = frame.keyframe ? 0 : this.#overviewBytes + (frame.overview?.table.length ?? 0);
    const isDue = this.playback.buffer.eventsSinceKeyframe > keyframeEvents || this.#overviewBytes > keyframeOverviewBytes;
    if (isDue && !this.#awaitsKeyframe) void this.#requestKeyframe();
  }

  async #requestKeyframe(): Promise<void> {
    this.#awaitsKeyframe = true;
    await this.#sendCommand({ case: "getKeyframe", value: {} });
    this.#awaitsKeyframe = false;
  }

  #onReply(reply: Reply): void {
    if (reply.result.case === "act") reply.result.value.operationId = this.playback.buffer.toPageOperationId(reply.result.value.operationId);
    this.#waiting.get(reply.commandId)?.(reply);
    this.#waiting.delete(reply.commandId);
    this.#filterCommands.delete(reply.commandId);
  }

  #abandonCommands(): void {
    for (const resolve of this.#waiting.values()) resolve(null);
    this.#waiting.clear();
    this.#filterCommands.clear();
  }
}
