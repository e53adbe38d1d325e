/** The state of the connection to a live cluster, or of an open recording, beside the cluster itself. */
import { formatCount, formatList, showClockTimes } from "../../model/format";
import type { MetricsPoint, Recording } from "../../pb/sessionpb/v1/session_pb";
import { LiveCluster, type Excerpt, type RecordingStart } from "../../source/live/liveCluster";
import type { PlaybackPosition } from "../../source/playback/playback";
import { withoutNames } from "../../source/recording/anonymousRecording";
import { readLogs, type ReadLogs } from "../../source/logs/readLogs";
import { RecordingError, RecordingSource, decodeRecording, encodeRecording, parseRecording } from "../../source/recording/recording";
import { readSavedFile } from "../../source/files/savedFile";
import { binaryProblem } from "../../source/files/savedText";
import type { ConnectionState } from "../../source/live/serverConnection";
import { announcer } from "../session/announcer.svelte";
import { session } from "../session/session.svelte";
import { showEverything, filterToProto, describeRefusal, describeLiveFilter, type LiveEventFilter } from "./liveEventFilter";
import { openRun } from "./openRun";
import { savedAddress, saveAddress, savedToken, websocketURL } from "./serverAddress";
import { sourceSwitcher } from "./sourceSwitcher.svelte";
import { formatDelay } from "./statusText";

interface RecordingInfo {
  readonly fileName: string;
  /** In the user's time zone. */
  readonly when: string;
  readonly micros: number;
  readonly gapEvents: number;
}

const noticeMillis = 8000;

class LiveConnection {
  connection = $state.raw<ConnectionState>({ kind: "connecting" });
  position = $state.raw<PlaybackPosition>({ behindMicros: 0, paused: false, byHand: false });
  metrics = $state.raw<readonly MetricsPoint[]>([]);
  /** The last time that playback skipped events. */
  eventsSkipped = $state.raw<{ readonly events: number; readonly millis: number } | null>(null);
  address = $state("");
  /** That of the websocket. */
  url = $state("");
  connectDialogOpen = $state(false);
  recordingDialogOpen = $state(false);
  /** The event filter of this and later connections to the same server. */
  eventFilter = $state.raw<LiveEventFilter>(showEverything);
  filterDialogOpen = $state(false);
  recording = $state.raw<RecordingInfo | null>(null);
  /** How much of the logs has been read, up to 1; null: none are being read. */
  reading = $state<number | null>(null);
  /** The recordings that were made from logs, one for each cluster, and the logs by name. */
  clusters = $state.raw<readonly Recording[]>([]);
  logs = $state.raw<ReadonlyMap<string, File>>(new Map());
  /** The one of them that the page shows, or the recording that was opened. */
  shown = $state.raw<Recording | null>(null);
  /** Its file; null if it was made from logs. */
  file = $state.raw<File | null>(null);
  #stopReading: AbortController | null = null;
  #shown: RecordingSource | null = null;
  /** Where the recording that the user started begins. */
  recordingStart = $state.raw<{ readonly moment: RecordingStart; readonly when: string } | null>(null);
  #live: LiveCluster | null = null;
  #lostMillis = 0;

  connect(address = savedAddress(), token = savedToken(address)): void {
    const url = websocketURL(address);
    // Another server's cluster has other regions and stores.
    if (address !== this.address) this.eventFilter = showEverything;
    this.address = address;
    if (!url) {
      this.connectDialogOpen = true;
      return;
    }
    saveAddress(address, token);
    this.attach(url, token);
  }

  /** Shows the cluster that is served at the URL of a websocket, and before that the events of a recording. */
  async watch(url: string, token: string, past: Blob | null): Promise<void> {
    this.attach(url, token, past && (await decodeRecording(past).catch(() => null)));
  }

  attach(url: string, token: string, past: Recording | null = null): void {
    this.#clear();
    this.url = url;
    session.show("live", (viewer) => (this.#live = new LiveCluster(url, token, viewer, {
      connectionChanged: (link) => this.#onConnectionChange(link),
      positionChanged: (position) => (this.position = position),
      eventsSkipped: (events) => (this.eventsSkipped = { events, millis: performance.now() }),
      metricsReceived: (points) => (this.metrics = points),
      reconnected: () => this.#onReconnect(),
    }, filterToProto(this.eventFilter), past)));
  }

  /** Opens a recording, a run, or logs of etcd. Returns an error sentence if the files are none of them; the page then stays as it is. */
  async open(files: readonly File[]): Promise<string> {
    if (files.length !== 1) return this.#openLogs(files);
    const mayBeLog = !files[0].name.endsWith(".raftplay");
    const saved = await readSavedFile(files[0], mayBeLog ? ["run", "recording"] : ["run", "recording", "unknown"]);
    // Logs are read as far as possible, so the problem counts only if they are none.
    if (saved.kind === "unknown" && mayBeLog) return this.#openLogs(files, saved.problem === binaryProblem ? "" : saved.problem);
    if (saved.kind === "run" || saved.kind === "backup") {
      const error = await openRun(files[0].name, saved);
      if (!error) this.recordingDialogOpen = false;
      return error;
    }
    let recording: Recording;
    try {
      recording = parseRecording(files[0].name, saved);
    } catch (error) {
      if (error instanceof RecordingError) return error.message;
      throw error;
    }
    this.clusters = [recording];
    this.logs = new Map();
    this.show(recording, files[0].name, files[0]);
    return "";
  }

  async #openLogs(files: readonly File[], problem = ""): Promise<string> {
    this.#stopReading?.abort();
    const stop = (this.#stopReading = new AbortController());
    this.reading = 0;
    // The dialog shows the progress of files that were dropped on the page, unless they are read at once.
    const wasOpen = this.recordingDialogOpen;
    const slow = setTimeout(() => (this.recordingDialogOpen = true), 400);
    let result: ReadLogs;
    try {
      result = await readLogs(files, (share) => (this.reading = share), stop.signal);
    } catch (error) {
      if (problem && !stop.signal.aborted) return `${files[0].name} ${problem}.`;
      if (error instanceof RangeError) return `${error.message}.`;
      return stop.signal.aborted ? "" : `The logs could not be read (${error instanceof Error ? error.message : String(error)}). Try again.`;
    } finally {
      clearTimeout(slow);
      if (this.#stopReading === stop) {
        this.reading = this.#stopReading = null;
        this.recordingDialogOpen = wasOpen;
      }
    }
    const { recordings, unrecognized, damaged } = result;
    if (recordings.length === 0) {
      if (unrecognized.length < files.length) return "These logs have lines of etcd, but none that shows a member or a leader. Add logs from before the change.";
      if (problem) return `${files[0].name} ${problem}.`;
      return `${formatList(unrecognized)} ${unrecognized.length === 1 ? "is neither a recording nor a log" : "are neither recordings nor logs"} of etcd.`;
    }
    this.clusters = recordings;
    this.logs = new Map(files.map((file) => [file.name, file]));
    this.show(recordings[0], formatList(files.map((f) => f.name)));
    const problems = [
      ...(unrecognized.length > 0 ? [`There are no lines of etcd in ${formatList(unrecognized)}.`] : []),
      ...(damaged.length > 0 ? [`${formatList(damaged)} could only be read in part.`] : []),
    ];
    if (problems.length > 0) session.notice = { tone: "info", sentence: problems.join(" ") };
    return "";
  }

  stopReading(): void {
    this.#stopReading?.abort();
  }

  /** Shows a recording. One that was made from logs begins with the newest change of leader. */
  show(recording: Recording, fileName: string, file: File | null = null): void {
    sourceSwitcher.learn?.close();
    this.#clear();
    this.file = file;
    this.recording = recordingInfo(fileName, recording);
    this.shown = recording;
    this.metrics = recording.metrics;
    session.show("recording", (viewer) => (this.#shown = new RecordingSource(recording, viewer, {
      positionChanged: (position) => (this.position = position),
      eventsSkipped: () => {},
    })));
    this.recordingDialogOpen = false;
    sourceSwitcher.explained = recording.notes.length > 0;
    if (recording.notes.length === 0) return;
    showClockTimes(Number(recording.wallMicros));
    const events = this.#shown!.events!;
    const { lastSeq, startSeq } = events;
    const last = events.eventsBetween(startSeq, lastSeq).findLast((e) => e.body.case === "foundInLog" && e.body.value.leaderChange.length > 0);
    session.pause();
    void session.seek(last ? Number(last.seq) : lastSeq);
  }

  retryNow(): void {
    this.#live?.restart();
  }

  /** Changes the event filter. Returns an error sentence if the server refuses; the filter then stays as it is. */
  async setEventFilter(eventFilter: LiveEventFilter): Promise<string> {
    const live = this.#live;
    if (!live) return "This page shows no live cluster.";
    const refusal = await live.setEventFilter(filterToProto(eventFilter));
    if (refusal) return describeRefusal(refusal);
    if (live !== this.#live) return "";
    this.eventFilter = eventFilter;
    // Show a region that the filter includes; others would not change any more.
    if (eventFilter.regions && !eventFilter.regions.includes(session.regionId)) session.showRegion(eventFilter.regions[0]);
    announcer.announce(`Showing ${describeLiveFilter(eventFilter)}.`);
    return "";
  }

  /** Removes the filter, and reports an error as a notice. */
  async showEverything(): Promise<void> {
    const error = await this.setEventFilter(showEverything);
    if (error) session.notice = { tone: "bad", sentence: error };
  }

  /** The events around the instant that the page shows; null if that is no live cluster. */
  async excerpt(): Promise<Excerpt | null> {
    return this.#live?.excerptAround(session.seq) ?? null;
  }

  /** How long after an instant of the live cluster this page has no events. */
  missingMicros(micros: number): number {
    return this.#live?.playback.buffer.missingMicros(micros) ?? 0;
  }

  skipToPresent(): void {
    this.#live?.skipToPresent();
  }

  /** Starts a recording at the current moment. */
  async startRecording(): Promise<void> {
    const live = this.#live;
    const moment = await live?.startRecording();
    if (live !== this.#live) return;
    if (!moment) {
      session.notice = { tone: "bad", sentence: "The cluster did not send its current state, so the recording was not started. Try again." };
      return;
    }
    this.recordingStart = { moment, when: new Date().toLocaleTimeString() };
    announcer.announce("Recording started.");
  }

  /** Saves all buffered events, or those since the recording was started, which ends it. */
  async save(from: RecordingStart | null = null): Promise<void> {
    if (!this.#live) return;
    const blob = await this.#live.saveRecording(from);
    if (from) this.recordingStart = null;
    this.#download(blob);
  }

  /** Saves the recording that is shown. anonymous: without names and addresses. */
  async saveShown(anonymous: boolean): Promise<void> {
    const recording = this.#shown?.saved;
    if (recording) this.#download(await encodeRecording(anonymous ? withoutNames(recording) : recording));
  }

  /** The recording that is shown, as a file. */
  async recordingFile(): Promise<Blob> {
    return this.file ?? encodeRecording(this.#shown!.saved);
  }

  #download(blob: Blob): void {
    const link = document.createElement("a");
    link.href = URL.createObjectURL(blob);
    link.download = `raftplay-${new Date().toISOString().slice(0, 19).replace(/[:T]/g, "-")}.raftplay`;
    link.click();
    setTimeout(() => URL.revokeObjectURL(link.href), 10_000);
    announcer.announce(`Saved as ${link.download}, ${formatCount(Math.ceil(blob.size / 1000))} kB.`);
  }

  #clear(): void {
    this.#live = this.#shown = null;
    sourceSwitcher.explained = false;
    this.metrics = [];
    this.eventsSkipped = null;
    this.recordingStart = null;
    this.connection = { kind: "connecting" };
  }

  #onReconnect(): void {
    const awayMillis = performance.now() - this.#lostMillis;
    const sentence = `Connected again. Events from the ${formatDelay(awayMillis * 1000)} in between are missing.`;
    const notice = { tone: "info", sentence } as const;
    session.notice = notice;
    announcer.announce(sentence);
    setTimeout(() => {
      if (session.notice === notice) session.notice = null;
    }, noticeMillis);
  }

  #onConnectionChange(link: ConnectionState): void {
    if (this.connection.kind === "attached") this.#lostMillis = performance.now();
    this.connection = link;
    if (link.kind === "waiting" || link.kind === "closed") announcer.announce(link.sentence, 3);
    else if (link.kind === "attached") announcer.announce("Connected to the live cluster.");
    if (link.kind === "closed" && link.token) this.connectDialogOpen = true;
  }
}

function recordingInfo(fileName: string, { segments, wallMicros, notes }: Recording): RecordingInfo {
  const first = segments[0].keyframe!.timeMicros;
  const last = segments[segments.length - 1];
  const end = last.events.at(-1)?.timeMicros ?? last.keyframe!.timeMicros;
  const gapEvents = segments.reduce((sum, s) => sum + Number(s.gap?.events ?? 0n), 0);
  const began = new Date(Number((wallMicros + first) / 1000n));
  // Other times are as in the logs.
  const when = notes.length > 0 ? began.toISOString().slice(0, 10) : wallMicros > 0n ? began.toLocaleString() : "unknown date";
  return { fileName, when, micros: Number(end - first), gapEvents };
}

export const liveConnection = new LiveConnection();
