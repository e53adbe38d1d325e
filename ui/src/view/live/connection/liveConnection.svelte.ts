/** The state of the connection to a live cluster, beside the cluster itself. */
import { fromCore, t, locale, type Wording } from "../../../i18n";
import { formatAge, formatCount, toSentence } from "../../../model/words/format";
import type { Cluster } from "../../../model/state/state";
import { Capability, type Hello, type LiveStatus, type MetricsPoint, type Recording } from "../../../pb/sessionpb/v1/session_pb";
import { LiveCluster, type Excerpt, type RecordingStart } from "../../../source/live/liveCluster";
import { atPresent, type PlaybackPosition } from "../../../source/playback/playback";
import type { ConnectionState } from "../../../source/live/serverConnection";
import type { Viewer } from "../../../source/source";
import { router } from "../../session/navigation/router.svelte";
import { shownHistory } from "../history/shownHistory.svelte";
import { announcer } from "../../session/announcer.svelte";
import { notices } from "../../session/notices.svelte";
import { onScreen } from "../../session/onScreen.svelte";
import { runs } from "../../session/runs";
import { showRegion } from "../../session/showRegion";
import { download } from "../../widgets/download";
import { showEverything, filterToProto, describeRefusal, describeLiveFilter, type LiveEventFilter } from "./liveEventFilter";
import { saveAddress } from "./serverAddress";

const noticeMillis = 8000;
/** A server sends something each second. After this long without a frame, the page is no longer current. */
const silenceMillisMin = 2500;
/** How often the age of the picture is updated, and the newest state is computed if the page has to judge its health. */
const refreshMillis = 500;

class LiveConnection {
  connection = $state.raw<ConnectionState>({ kind: "connecting" });
  position = $state.raw<PlaybackPosition>(atPresent);
  metrics = $state.raw<readonly MetricsPoint[]>([]);
  /** The newest hello and status from the server, whatever the stage shows. */
  hello = $state.raw<Hello | null>(null);
  status = $state.raw<LiveStatus | null>(null);
  /** The same for the cluster, but only if the server does not judge its health. */
  cluster = $state.raw<Cluster | null>(null);
  /** Those of the moment of `cluster`. It is not reactive, so that replicas are not counted again for each frame. */
  lostReplicas: LiveStatus["lostReplicas"] = [];
  #silentMillis = $state(0);
  /** How much later than usual the page's newest state is; 0 if it is current. */
  readonly lateMicros = $derived.by(() => Number(this.status?.lateMicros ?? 0n) + (this.isSilent ? this.#silentMillis * 1000 : 0));
  /** The server is not sending. */
  readonly isSilent = $derived(this.connection.kind !== "attached" || this.#silentMillis > silenceMillisMin);
  /** The server that the user has named. */
  chosen: { readonly address: string; readonly token: string } | null = null;
  /** That of the websocket. */
  url = $state("");
  connectDialogOpen = $state(false);
  /** The page explains the changes of leader. */
  explained = $state(false);
  /** The event filter of this and later connections to the same server. */
  eventFilter = $state.raw<LiveEventFilter>(showEverything);
  filterDialogOpen = $state(false);
  /** Where the recording that the user started begins. */
  recordingStart = $state.raw<{ readonly moment: RecordingStart; readonly when: string } | null>(null);
  #live: LiveCluster | null = null;
  #lostMillis = 0;
  #heardMillis = 0;
  #judgedMillis = 0;

  connect(address: string, token: string): void {
    this.chosen = { address, token };
    saveAddress(address, token);
    void router.navigate({ kind: "live" });
  }

  createSource(url: string, token: string, viewer: Viewer, excerpt: Recording | null): LiveCluster {
    // Another server's cluster has other regions and stores.
    if (url !== this.url) this.eventFilter = showEverything;
    return new LiveCluster(url, token, viewer, {
      connectionChanged: (link) => this.#onConnectionChange(link),
      positionChanged: (position) => (this.position = position),
      statusReceived: (status) => this.#onStatus(status),
      metricsReceived: (points) => (this.metrics = points),
      historyReceived: (history) => (shownHistory.known = history),
      reconnected: () => this.#onReconnect(),
      clusterReplaced: () => this.#onNewCluster(),
    }, filterToProto(this.eventFilter), excerpt);
  }

  enter(live: LiveCluster, url: string, signal: AbortSignal): void {
    this.#live = live;
    this.url = url;
    const stopFollowing = $effect.root(() => {
      $effect(() => live.showRegion(onScreen.regionId));
    });
    const ageing = setInterval(() => (this.#silentMillis = this.status ? Date.now() - this.#heardMillis : 0), refreshMillis);
    signal.addEventListener("abort", () => {
      clearInterval(ageing);
      stopFollowing();
      live.stop();
      this.#live = this.recordingStart = null;
      this.hello = this.status = this.cluster = null;
      this.position = atPresent;
      this.explained = this.connectDialogOpen = this.filterDialogOpen = false;
      this.metrics = [];
      this.connection = { kind: "connecting" };
    });
    document.addEventListener("securitypolicyviolation", reportViolation, { signal });
    if (url) live.start();
    else this.connectDialogOpen = true;
  }

  /** Gives up a cluster that has ended. The page shows it until the next place has loaded, and must not connect again meanwhile. */
  end(): void {
    if (!this.#live) return;
    this.#live.stop();
    this.connection = { kind: "closed", sentence: "", token: false };
  }

  retryNow(): void {
    this.#live?.restart();
  }

  /** Changes the event filter. Returns an error sentence if the server refuses; the filter then stays as it is. */
  async setEventFilter(eventFilter: LiveEventFilter): Promise<Wording | null> {
    const live = this.#live;
    if (!live) return () => t("This page shows no live cluster.");
    const refusal = await live.setEventFilter(filterToProto(eventFilter));
    if (refusal) return () => describeRefusal(refusal);
    if (live !== this.#live) return null;
    this.eventFilter = eventFilter;
    // Show a region that the filter includes; others would not change any more.
    if (eventFilter.regions && !eventFilter.regions.includes(onScreen.regionId)) showRegion(eventFilter.regions[0]);
    announcer.announce(t("Showing {events}.", { events: describeLiveFilter(eventFilter) }));
    return null;
  }

  /** Removes the filter, and reports an error as a notice. */
  async showEverything(): Promise<void> {
    const error = await this.setEventFilter(showEverything);
    if (error) notices.error(error);
  }

  /** Has the server replace its cluster by an empty one. It then closes the connection, and the page connects again. */
  async startAfresh(): Promise<void> {
    const reply = await this.#live?.send({ case: "startAfresh", value: {} });
    if (reply?.failure) notices.error(() => toSentence(fromCore(reply.failure)));
  }

  /** The events around the instant that the page shows; null if that is no live cluster. */
  async excerpt(): Promise<Excerpt | null> {
    return this.#live?.excerptAround(onScreen.seq) ?? null;
  }

  /** How long after an instant of the live cluster this page has no events. */
  missingMicros(micros: number): number {
    return this.#live?.playback.buffer.missingMicros(micros) ?? 0;
  }

  /** Also ends a replay. */
  skipToPresent(): void {
    this.#live?.skipToPresent();
    shownHistory.endReplay();
  }

  /** Starts a recording at the current moment. */
  async startRecording(): Promise<void> {
    const live = this.#live;
    const moment = await live?.startRecording();
    if (live !== this.#live) return;
    if (!moment) {
      notices.error(() => t("The cluster did not send its current state, so the recording was not started. Try again."));
      return;
    }
    this.recordingStart = { moment, when: new Date().toLocaleTimeString(locale()) };
    announcer.announce(t("Recording started."));
  }

  /** Saves all buffered events, or those since the recording was started, which ends it. */
  async save(from: RecordingStart | null = null): Promise<void> {
    if (!this.#live) return;
    const blob = await this.#live.saveRecording(from);
    if (from) this.recordingStart = null;
    downloadRecording(blob);
  }

  #onStatus(status: LiveStatus): void {
    const live = this.#live;
    if (!live) return;
    this.status = status;
    this.hello = live.hello;
    this.#heardMillis = Date.now();
    this.#silentMillis = 0;
    if (live.hello?.capabilities.includes(Capability.GET_PAST)) shownHistory.setZero(live.zeroMicros);
    if (status.health || performance.now() - this.#judgedMillis < refreshMillis) return;
    this.#judgedMillis = performance.now();
    const { buffer } = live.playback;
    this.lostReplicas = status.lostReplicas;
    this.cluster = buffer.empty ? null : { ...buffer.withOverview(buffer.clusterAt(buffer.lastSeq), buffer.lastMicros, onScreen.regionId) };
  }

  #onNewCluster(): void {
    shownHistory.endReplay();
    this.recordingStart = null;
    runs.forgetRun();
    const notice = notices.inform(() => t("This is a new cluster. The events and charts of the one before are no longer shown."));
    announcer.announce(notice.sentence, 3);
  }

  #onReconnect(): void {
    const lostMicros = (performance.now() - this.#lostMillis) * 1000;
    const hasHistory = Boolean(shownHistory.known);
    const notice = notices.inform(() => {
        const duration = formatAge(lostMicros);
        return hasHistory
          ? t("Connected again after {duration}.", { duration })
          : t("Connected again. Events from the {duration} in between are missing.", { duration });
      });
    announcer.announce(notice.sentence);
    setTimeout(() => notices.dismiss(notice), noticeMillis);
  }

  #onConnectionChange(link: ConnectionState): void {
    if (this.connection.kind === "attached") this.#lostMillis = performance.now();
    this.connection = link;
    if (link.kind === "waiting" || link.kind === "closed") announcer.announce(link.sentence, 3);
    else if (link.kind === "attached") announcer.announce(t("Connected to the live cluster."));
    if (link.kind === "closed" && link.token) this.connectDialogOpen = true;
  }
}

/** A connection that the page's policy forbids neither opens nor closes; only this event gives the reason. */
function reportViolation(event: SecurityPolicyViolationEvent): void {
  if (event.effectiveDirective !== "connect-src") return;
  const { origin, host } = new URL(event.blockedURI);
  const sentence = () => t("This page is not allowed to connect to {host}. To allow it, start this page's server with --allow-connect {origin}.", { host, origin });
  if (notices.all.some((notice) => notice.sentence === sentence())) return;
  notices.error(sentence);
  announcer.announce(sentence(), 3);
}

export function downloadRecording(blob: Blob): void {
  const name = `raftplay-${new Date().toISOString().slice(0, 19).replace(/[:T]/g, "-")}.raftplay`;
  download(blob, blob.type, name);
  announcer.announce(t("Saved as {file}, {kilobytes} kB.", { file: name, kilobytes: formatCount(Math.ceil(blob.size / 1000)) }));
}

export const liveConnection = new LiveConnection();
