/** A live cluster as a source: events come over a websocket, a playback shows them at a readable pace, and actions go to the server. */
import { clone, create, fromBinary, toBinary } from "@bufbuild/protobuf";
import { msg, t } from "../../i18n";
import { formatSize } from "../../model/words/format";
import { applyHistory, type KnownHistory } from "../../model/history/knownHistory";
import { mergePoints } from "../../model/state/metricsPoints";
import { PastSchema, type Past } from "../../pb/journalpb/v1/past_pb";
import {
  CommandSchema,
  GapSchema,
  HelloSchema,
  ReplySchema,
  type Frame,
  type Hello,
  type LiveStatus,
  type MetricsPoint,
  type Recording,
  type Reply,
  type Status,
} from "../../pb/sessionpb/v1/session_pb";
import { Playback, playbackCapabilities, type PlaybackPosition } from "../playback/playback";
import { encodeRecording } from "../recording/recording";
import { ClusterIdentity } from "./clusterIdentity";
import { ServerConnection, type EventFilterInit, type ConnectionState } from "./serverConnection";
import type { CommandInit, KnownEvents, Source, Viewer } from "../source";

/** The axis of time moves only if the server's time of day has jumped by more than this. */
const clockJumpMicrosMin = 500_000;
/** Requests a keyframe after this many events, because the buffer can only drop events up to a keyframe. */
const keyframeEvents = 10_000;
/** A server ends the connection after a request of more than 64 KiB. */
const commandBytesMax = 63 * 1024;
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
  /** It is called for each frame, also while playback is paused or the tab is hidden. */
  statusReceived(status: LiveStatus): void;
  /** In the page's time. */
  metricsReceived(points: readonly MetricsPoint[]): void;
  historyReceived(history: KnownHistory): void;
  /** The connection was restored after a loss. */
  reconnected(): void;
  /** The server shows another cluster than before. All that was known of the earlier one is gone. */
  clusterReplaced(): void;
}

export class LiveCluster implements Source {
  readonly #viewer: Viewer;
  readonly #listener: LiveClusterListener;
  readonly #excerpt: Recording | null;
  readonly #socket: ServerConnection;
  #playback: Playback;
  readonly #identity = new ClusterIdentity();
  #waiting = new Map<bigint, (reply: Reply | null) => void>();
  #commandId = 0n;
  #hello: Hello | null = null;
  /** The points of this connection, and those that only earlier ones have had. */
  #points: readonly MetricsPoint[] = [];
  #earlierPoints: readonly MetricsPoint[] = [];
  #knownHistory: KnownHistory | null = null;
  #zeroMicros = 0;
  #awaitsKeyframe = false;
  /** Commands that change the event filter. The keyframe that comes with the reply replaces the buffer's state. */
  #filterCommands = new Set<bigint>();
  #connections = 0;
  /** Since the last keyframe. */
  #overviewBytes = 0;
  readonly knownPosition = null;

  /** excerpt: what happened before this page was connected. */
  constructor(url: string, token: string, viewer: Viewer, listener: LiveClusterListener, eventFilter: EventFilterInit = {}, excerpt: Recording | null = null) {
    this.#viewer = viewer;
    this.#listener = listener;
    this.#excerpt = excerpt;
    this.#playback = new Playback(viewer, listener, true);
    this.#socket = new ServerConnection(url, token, {
      frameReceived: (frame, first) => this.#receive(frame, first),
      stateChanged: (link) => this.#onConnectionChange(link),
    }, eventFilter);
  }

  get playback(): Playback {
    return this.#playback;
  }

  get hello(): Hello | null {
    return this.#hello;
  }

  /** The server's time of day at the page's time 0, in microseconds since 1970; 0 if the server does not say. */
  get zeroMicros(): number {
    return this.#zeroMicros;
  }

  get #metrics(): readonly MetricsPoint[] {
    return this.#earlierPoints.length > 0 ? mergePoints(this.#earlierPoints, this.#points) : this.#points;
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

  /** The events since a moment as a file, or all events if that moment has been dropped. It includes the cluster's history. */
  async saveRecording(from: RecordingStart | null = null): Promise<Blob> {
    const segments = this.playback.buffer.recordFrom(from?.seq);
    const metrics = this.#metrics.filter(({ timeMicros }) => !from?.point || timeMicros > from.point.timeMicros);
    const wallMicros = BigInt(Math.round(this.#zeroMicros || Date.now() * 1000 - this.playback.liveMicros));
    const hello = this.#hello!;
    return encodeRecording({ version: hello.version, hello, wallMicros, segments, metrics, past: await this.#recordHistory() });
  }

  /** Without a connection, it lacks the replays. */
  async #recordHistory(): Promise<Uint8Array | undefined> {
    const known = this.#knownHistory;
    if (!known) return undefined;
    const reply = await this.send({ case: "getPast", value: {} });
    if (reply?.past.length) return reply.past;
    const { entries, notes, leaderships } = known;
    const entryIds = entries.map(({ id }) => id);
    return toBinary(PastSchema, create(PastSchema, { entryIds, entries: [...entries], notes: [...notes], leaderships: [...leaderships] }));
  }

  async excerptAround(seq: number): Promise<Excerpt> {
    const { buffer } = this.playback;
    const fromSeq = Number(buffer.segmentsFrom(seq - 1)[0]?.keyframe.seq ?? seq);
    const throughSeq = buffer.lastSeq;
    return { fromSeq, throughSeq, file: await this.saveRecording({ seq: seq - 1, point: this.#metrics.at(-1) }) };
  }

  #sendCommand(command: CommandInit): Promise<Reply | null> {
    const id = ++this.#commandId;
    const whole = create(CommandSchema, { id, command });
    if (toBinary(CommandSchema, whole).length > commandBytesMax) {
      const failure = t("Nothing was sent: the page can send at most {limit} at once. For a larger value, use raftplay ctl put.", { limit: formatSize(commandBytesMax) });
      return Promise.resolve(create(ReplySchema, { failure }));
    }
    this.#socket.send(whole);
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
    if (resumed) this.#resume(frame.status);
    if (frame.hello) {
      if (frame.hello.live && this.#identity.update(frame.hello.live)) this.#replaceCluster(frame);
      this.#hello = clone(HelloSchema, frame.hello);
      const hello = clone(HelloSchema, frame.hello);
      hello.capabilities.push(...playbackCapabilities);
      this.playback.hello(hello);
      if (this.#connections === 1) this.#viewer.condition({ kind: "running" });
    }
    if (this.#excerpt && this.playback.buffer.empty) {
      this.playback.buffer.addSegments(this.#excerpt.segments);
      this.playback.begin();
      this.playback.disconnected();
    }
    const filterChanged = frame.replies.some((r) => this.#filterCommands.has(r.commandId) && !r.failure);
    // No events were left out, but the earlier state was based on another filter.
    if (filterChanged) frame.gap ??= create(GapSchema, { reason: filterChangedReason });
    this.#measureClock(frame.status);
    this.playback.receive(frame);
    if (frame.status?.live) this.#listener.statusReceived(frame.status.live);
    if (frame.past.length > 0) this.#receiveHistory(fromBinary(PastSchema, frame.past));
    this.#receivePoints(frame.metrics);
    for (const reply of frame.replies) this.#onReply(reply);
    this.#overviewBytes = frame.keyframe ? 0 : this.#overviewBytes + (frame.overview?.table.length ?? 0);
    const isDue = this.playback.buffer.eventsSinceKeyframe > keyframeEvents || this.#overviewBytes > keyframeOverviewBytes;
    if (isDue && !this.#awaitsKeyframe) void this.#requestKeyframe();
  }

  /** A server that was restarted counts its time from 0 again. Its time of day keeps both connections on one axis. */
  #resume(status: Status | undefined): void {
    this.#earlierPoints = this.#metrics;
    this.#points = [];
    const { buffer } = this.playback;
    const sessionZero = zeroOf(status);
    const offset = sessionZero - this.#zeroMicros;
    if (sessionZero !== 0 && this.#zeroMicros !== 0 && Math.abs(offset - buffer.offsetMicros) > clockJumpMicrosMin) buffer.offsetMicros = offset;
    this.#listener.reconnected();
  }

  #measureClock(status: Status | undefined): void {
    const sessionZero = zeroOf(status);
    const zero = sessionZero - this.playback.buffer.offsetMicros;
    if (sessionZero !== 0 && Math.abs(zero - this.#zeroMicros) > clockJumpMicrosMin) this.#zeroMicros = zero;
  }

  #replaceCluster(frame: Frame): void {
    const { offsetMicros } = this.playback.buffer;
    this.playback.stop();
    this.#playback = new Playback(this.#viewer, this.#listener, true);
    this.playback.buffer.offsetMicros = offsetMicros;
    this.#earlierPoints = [];
    this.#listener.metricsReceived(this.#points);
    this.#listener.clusterReplaced();
    if (!frame.keyframe) void this.#requestKeyframe();
  }

  #receiveHistory(received: Past): void {
    this.#knownHistory = applyHistory(this.#knownHistory, received);
    this.#listener.historyReceived(this.#knownHistory);
    this.#receivePoints(received.metrics);
  }

  #receivePoints(received: readonly MetricsPoint[]): void {
    if (received.length === 0) return;
    const offset = BigInt(this.playback.buffer.offsetMicros);
    for (const point of received) point.timeMicros += offset;
    this.#points = mergePoints(this.#points, received);
    this.#listener.metricsReceived(this.#metrics);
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

/** The time of day at which the server's own time is 0; 0 if it does not say. */
function zeroOf(status: Status | undefined): number {
  return status?.live?.wallMicros ? Number(status.live.wallMicros - status.nowMicros) : 0;
}
