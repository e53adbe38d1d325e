/**
 * What the teacher shows and other pages cannot compute: recordings and lessons from files, which the server keeps for the class, and the
 * server's live cluster.
 */
import { untrack } from "svelte";
import { t } from "../../../i18n";
import { fileOf, lessonRoute, teachersRun } from "../../../model/navigation/route";
import { addFiles } from "../../../source/files/keptFiles";
import { learn } from "../lessons/learn.svelte";
import type { Excerpt } from "../../../source/live/liveCluster";
import type { PlaybackPosition } from "../../../source/playback/playback";
import { decodeRecording, encodeRecording } from "../../../source/recording/recording";
import { liveActivity } from "../../live/liveActivity";
import { liveConnection } from "../../live/connection/liveConnection.svelte";
import { openedRecording } from "../../session/openedRecording.svelte";
import { ownAddress, savedToken, websocketURL } from "../../live/connection/serverAddress";
import { router } from "../../session/navigation/router.svelte";
import { contributions } from "../../session/contributions.svelte";
import { extensions } from "../../session/extensions";
import { notices } from "../../session/notices.svelte";
import { onScreen } from "../../session/onScreen.svelte";
import { playback } from "../../session/playback";
import { classPlace } from "./classPlace";
import { classroom, clusterUrl, type Position, type Shown } from "./classroom.svelte";

/** The server's limit. */
const fileBytesMax = 32 << 20;
/** By status. The page sends no file that is too large for the server itself. */
function describeRefusal(status: number): string {
  if (status === 413) return t("Your class does not get this file: it is too large for the proxy in front of the server (in nginx, raise client_max_body_size).");
  if (status === 507) return t("Your class does not get this file: the server has no room for it at present.");
  return t("Your class does not get this file: the server or its proxy has refused it (status {status}).", { status });
}
/** How long a page waits for events of the instant that the teacher shows. */
const eventsMillisMax = 2000;
/** Pages that lack less than this of a live cluster do not fetch it. */
const missingMicrosMax = 3_000_000;
/** The name under which the teacher agrees to show a live cluster that has tokens. */
const clusterConsent = "live cluster";

/** The room's name for the recording or the lesson from a file that this page shows, or for what it shows of a live cluster's past. */
function openFile(): string {
  const { route } = router;
  if (route.kind === "live") return sharedFile.past?.id ?? "";
  return fileOf(route) + ((route.kind === "recording" && route.cluster) || "");
}

/** Names what this page shows if the class needs the teacher's consent to see it; otherwise "". */
function privateSource(): string {
  if (clusterToken()) return clusterConsent;
  const { route } = router;
  if (contributions.activity.isFromFile) return `run ${route.kind === "playground" ? route.run : ""}`;
  // A lesson in a link is made to be passed on.
  return route.kind === "learn" && route.link ? "" : fileOf(route);
}

async function readOpenFile(): Promise<Blob> {
  const { opened, isFromLogs, saved } = openedRecording;
  return learn.file ?? (!opened ? sharedFile.past!.file : isFromLogs ? encodeRecording(saved()) : opened.files[0]);
}

const fileUrl = (id: string) => `./api/classroom/file/${classroom.code}/${id}`;
const authorization = (token: string) => ({ Authorization: `Bearer ${token}` });

class SharedFile {
  #failure = $state.raw({ of: "", sentence: "" });
  /** Why the class does not get the file that this page shows, in a sentence; "" if it does. */
  readonly failure = $derived(this.#failure.of && this.#failure.of === openFile() ? this.#failure.sentence : "");
  /** The file that this page shows, once the room has it; "" before. */
  readonly id = $derived(openFile() === classroom.file ? classroom.file : "");
  #sending = "";
  /** The teacher has yet to agree that the class sees this. */
  readonly needsConsent = $derived.by(() => {
    const name = privateSource();
    return name !== "" && !classroom.notes.consents.includes(name);
  });
  /** The class is about to get the file that this page shows. */
  readonly isOnItsWay = $derived(openFile() !== "" && !this.id && !this.needsConsent && !this.failure);

  /** Sends a file to the room once the teacher has agreed. Must be called while a component is created. */
  start(): void {
    $effect(() => (classroom.teaches ? extensions.use({ isWatched: true }) : undefined));
    $effect(() => {
      const file = openFile();
      if (classroom.teaches && classroom.connected && file && !this.id && !this.needsConsent) untrack(() => void this.#send(file));
    });
  }

  past = $state.raw<(Excerpt & { readonly id: string }) | null>(null);
  #recording = false;

  /** Keeps the events around an earlier instant of the live cluster for devices that join now; null: the class sees the present. */
  async keepPast(position: PlaybackPosition | null): Promise<void> {
    const { seq } = onScreen;
    const isKept = this.past !== null && seq >= this.past.fromSeq && seq <= this.past.throughSeq;
    if (!position) this.past = null;
    else if (!isKept && !this.#recording && (position.paused || position.behindMicros > missingMicrosMax)) {
      this.#recording = true;
      const excerpt = await liveConnection.excerpt();
      this.past = excerpt && { ...excerpt, id: Math.random().toString(36).slice(2) };
      this.#recording = false;
    }
  }

  consent(): void {
    classroom.note({ consents: [...new Set(classroom.notes.consents).add(privateSource())] });
  }

  async #send(id: string): Promise<void> {
    if (id === this.#sending) return;
    this.#sending = id;
    this.#failure = { of: "", sentence: "" };
    let sentence = "";
    try {
      const body = await readOpenFile();
      if (body.size > fileBytesMax) sentence = t("This file is too large for your class: it has more than {megabytes} MB.", { megabytes: fileBytesMax >> 20 });
      else {
        const response = await fetch(fileUrl(id), { method: "PUT", headers: authorization(classroom.secret), body });
        if (!response.ok) sentence = describeRefusal(response.status);
      }
    } catch {
      sentence = t("Your class does not get this file, because the server cannot be reached.");
    }
    this.#failure = { of: id, sentence };
    if (this.#sending === id) this.#sending = "";
  }
}

export const sharedFile = new SharedFile();

/** The live cluster that this page shows is that of its own server. */
export const showsOwnCluster = (): boolean => router.route.kind === "live" && liveConnection.url === websocketURL(ownAddress());

/** What the teacher's page shows, if it is a recording or the server's live cluster. */
export function shownSource(): Shown | null {
  if (router.route.kind === "recording") return sharedFile.id ? { file: sharedFile.id, name: contributions.activity.title } : null;
  const isConnected = showsOwnCluster() && onScreen.condition.kind === "running";
  return isConnected && !sharedFile.needsConsent ? { live: true } : null;
}

/** With this token, the server lets the teacher's class watch its live cluster. */
export const clusterToken = (): string | undefined => (showsOwnCluster() ? savedToken(ownAddress()) : undefined);

/** The name of what the teacher shows; "" for a simulated run. */
export function placeOf(shown: Shown): string {
  if ("live" in shown) return `live/${classroom.live?.id}`;
  return shown.file ?? shown.lesson ?? "";
}

/** Whether the server has told this page what it needs to open it. */
export function canOpen(shown: Shown): boolean {
  return "live" in shown ? classroom.live !== null : !shown.file || classroom.connected;
}

/** Whether this page shows the same as the teacher's, maybe at another instant. */
export function isShownHere(shown: Shown): boolean {
  const { route } = router;
  if ("live" in shown) return route.kind === "class" && classroom.live !== null && liveConnection.url === clusterUrl(classroom.live.id);
  if (shown.file) return fileOf(route) === shown.file;
  return shown.lesson === undefined ? route.kind === "playground" && route.link === teachersRun.link : learn.name === shown.lesson && !learn.file;
}

export async function openShown(shown: Shown): Promise<void> {
  if ("live" in shown) await watchLive();
  else if (shown.file) await openSharedFile(shown.file, shown.lesson === undefined ? shown.name : `${shown.lesson}.md`, shown.lesson !== undefined);
  else await router.navigate(shown.lesson === undefined ? teachersRun : lessonRoute(shown.lesson, shown.step), { led: true });
}

async function fetchFile(id: string): Promise<Blob | null> {
  const response = await fetch(fileUrl(id), { headers: authorization(classroom.device) }).catch(() => null);
  return response?.ok ? response.blob().catch(() => null) : null;
}

async function openSharedFile(id: string, name: string, isLesson: boolean): Promise<void> {
  const body = await fetchFile(id);
  if (!classroom.follows || classroom.shown?.file !== id) return;
  if (!body) {
    const again = () => void openSharedFile(id, name, isLesson);
    notices.error(() => t("What your teacher shows has not arrived."), { label: () => t("Try again"), run: again });
    return;
  }
  const file = addFiles([new File([body], name)], id);
  await router.navigate(isLesson ? { kind: "learn", name: "", step: 0, file } : { kind: "recording", file, cluster: 0 }, { led: true });
}

/** The file with the past of the live cluster that this page has opened. */
let openedPast = "";

/** Shows the server's live cluster, and the part of its past that the teacher shows. */
async function watchLive(): Promise<void> {
  const id = classroom.position?.past ?? "";
  const file = id ? await fetchFile(id) : null;
  const past = file && (await decodeRecording(file).catch(() => null));
  openedPast = file ? id : "";
  const { live, follows } = classroom;
  if (live && follows) await classPlace.show(() => liveActivity(clusterUrl(live.id), live.token, past));
}

/** The event at the last instant that the teacher has shown; 0 if this page cannot show it. */
let instantSeq = 0;

/** Whether this page shows another instant of the live cluster than its teacher has. */
export const isAtOtherInstant = (): boolean => onScreen.seq !== instantSeq && instantSeq > 0;

/** Goes to an instant of a live cluster, whose events have other numbers on each page. */
export async function goToInstant({ micros, past }: Position): Promise<void> {
  instantSeq = 0;
  if (past && past !== openedPast && liveConnection.missingMicros(micros) > missingMicrosMax) await watchLive();
  const { signal } = onScreen;
  const end = performance.now() + eventsMillisMax;
  const reaches = () => {
    const { knownEvents } = onScreen;
    return knownEvents !== null && knownEvents.seqAt(micros) < knownEvents.lastSeq;
  };
  while (!reaches() && performance.now() < end) await new Promise((resolve) => setTimeout(resolve, 100));
  if (signal.aborted || router.route.kind !== "class") return;
  instantSeq = onScreen.knownEvents?.seqAt(micros) ?? 0;
  if (instantSeq > 0) playback.seekTime(micros);
  else notices.inform(() => t("Your teacher shows an earlier moment, before this device joined."));
}
