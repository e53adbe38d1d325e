/**
 * What the teacher shows and other pages cannot compute: recordings and lessons from files, which the server keeps for the class, and the
 * server's live cluster.
 */
import { untrack } from "svelte";
import { learn } from "../learn/learn.svelte";
import type { Excerpt } from "../../source/live/liveCluster";
import type { PlaybackPosition } from "../../source/playback/playback";
import { ownAddress, savedToken, websocketURL } from "../live/serverAddress";
import { sourceSwitcher } from "../live/sourceSwitcher.svelte";
import { session } from "../session/session.svelte";
import { classroom, clusterUrl, type Position, type Shown } from "./classroom.svelte";

/** The server's limit. */
const fileBytesMax = 32 << 20;
/** By status. The page sends no file that is too large for the server itself. */
const refusals: Readonly<Record<number, string>> = { 413: "it is too large for the proxy in front of the server (in nginx, raise client_max_body_size)", 507: "the server has no room for it at present" };
/** How long a page waits for events of the instant that the teacher shows. */
const eventsMillisMax = 2000;
/** Pages that lack less than this of a live cluster do not fetch it. */
const missingMicrosMax = 3_000_000;

/** The ids of recordings and of lessons' files in the room. */
const ids = new WeakMap<object, string>();

/** The recording or the lesson from a file that this page shows, or what it shows of a live cluster's past. */
function openFile(): object | null {
  if (session.mode === "learn") return learn.file;
  if (session.mode === "live") return sharedFile.past?.file ?? null;
  const { connection } = sourceSwitcher;
  return session.mode === "recording" && connection ? (connection.file ?? connection.shown) : null;
}

const fileUrl = (id: string) => `./api/classroom/file/${classroom.code}/${id}`;
const authorization = (token: string) => ({ Authorization: `Bearer ${token}` });

class SharedFile {
  #failure = $state.raw({ of: null as object | null, sentence: "" });
  /** Why the class does not get the file that this page shows, in a sentence; "" if it does. */
  readonly failure = $derived(this.#failure.of && this.#failure.of === openFile() ? this.#failure.sentence : "");
  /** The file that this page shows, once the room has it; "" before. */
  readonly id = $derived.by(() => {
    const file = openFile();
    return file && ids.get(file) === classroom.file ? classroom.file : "";
  });
  #sending: object | null = null;
  /** What was opened before the class. */
  #openedBefore = $state.raw<readonly unknown[]>([]);
  /** Whether the teacher has to agree before the class gets the file that this page shows. */
  readonly needsConsent = $derived(session.mode !== "live" && openFile() !== null && this.#openedBefore.includes(session.mode === "learn" ? learn.file : sourceSwitcher.connection?.clusters));

  /** Sends each file that the teacher opens to the room. Must be called while a component is created. */
  start(): void {
    // This comes first, so that it runs before the page knows that it teaches.
    $effect(() => {
      if (sourceSwitcher.inClass !== "teaches") this.#openedBefore = [learn.file, sourceSwitcher.connection?.clusters];
    });
    $effect(() => {
      sourceSwitcher.inClass = classroom.teaches ? "teaches" : classroom.follows ? "follows" : "";
    });
    $effect(() => {
      const file = openFile();
      if (classroom.teaches && classroom.connected && file && !this.id && !this.needsConsent) untrack(() => void this.#send(file));
    });
  }

  past = $state.raw<Excerpt | null>(null);
  #recording = false;

  /** Keeps the events around an earlier instant of the live cluster for devices that join now; null: the class sees the present. */
  async keepPast(position: PlaybackPosition | null): Promise<void> {
    const { seq } = session;
    const isKept = this.past !== null && seq >= this.past.fromSeq && seq <= this.past.throughSeq;
    if (!position) this.past = null;
    else if (!isKept && !this.#recording && (position.paused || position.behindMicros > missingMicrosMax)) {
      this.#recording = true;
      this.past = (await sourceSwitcher.connection?.excerpt()) ?? null;
      this.#recording = false;
    }
  }

  consent(): void {
    this.#openedBefore = [];
  }

  async #send(opened: object): Promise<void> {
    if (opened === this.#sending) return;
    this.#sending = opened;
    const id = ids.get(opened) ?? Math.random().toString(36).slice(2);
    ids.set(opened, id);
    let sentence = "";
    try {
      const body = opened instanceof Blob ? opened : await sourceSwitcher.connection!.recordingFile();
      if (body.size > fileBytesMax) sentence = `This file is too large for your class: it has more than ${fileBytesMax >> 20} MB.`;
      else {
        const response = await fetch(fileUrl(id), { method: "PUT", headers: authorization(classroom.secret), body });
        if (!response.ok) sentence = `Your class does not get this file: ${refusals[response.status] ?? `the server or its proxy has refused it (status ${response.status})`}.`;
      }
    } catch {
      sentence = "Your class does not get this file, because the server cannot be reached.";
    }
    this.#failure = { of: opened, sentence };
    if (this.#sending === opened) this.#sending = null;
  }
}

export const sharedFile = new SharedFile();

/** The live cluster that this page shows is that of its own server. */
export const showsOwnCluster = (): boolean => session.mode === "live" && sourceSwitcher.connection?.url === websocketURL(ownAddress());

/** What the teacher's page shows, if it is a recording or the server's live cluster. */
export function shownSource(): Shown | null {
  if (session.mode === "recording") return sharedFile.id ? { file: sharedFile.id, name: sourceSwitcher.connection?.recording?.fileName ?? "" } : null;
  return showsOwnCluster() && session.condition.kind === "running" ? { live: true } : null;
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
  if ("live" in shown) return session.mode === "live" && classroom.live !== null && sourceSwitcher.connection?.url === clusterUrl(classroom.live.id);
  if (shown.file) {
    const file = openFile();
    return file !== null && ids.get(file) === shown.file;
  }
  return shown.lesson === undefined ? session.mode === "simulation" : session.mode === "learn" && learn.name === shown.lesson && !learn.file;
}

export async function openShown(shown: Shown): Promise<void> {
  if ("live" in shown) await watchLive();
  else if (shown.file) await openSharedFile(shown.file, shown.lesson === undefined ? shown.name : `${shown.lesson}.md`, shown.lesson !== undefined);
  else if (shown.lesson === undefined) await sourceSwitcher.switchTo("simulation");
  else await sourceSwitcher.openLesson(`#learn/${shown.lesson}/${shown.step + 1}`);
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
    session.notice = { tone: "bad", sentence: "What your teacher shows has not arrived.", action: { label: "Try again", run: again } };
    return;
  }
  const file = new File([body], name);
  ids.set(file, id);
  await (isLesson ? sourceSwitcher.openLesson(file) : sourceSwitcher.openFiles([file]));
}

/** The file with the past of the live cluster that this page has opened. */
let openedPast = "";

/** Shows the server's live cluster, and the part of its past that the teacher shows. */
async function watchLive(): Promise<void> {
  const id = classroom.position?.past ?? "";
  const past = id ? await fetchFile(id) : null;
  openedPast = past ? id : "";
  if (classroom.live && classroom.follows) await sourceSwitcher.watchClass(clusterUrl(classroom.live.id), classroom.live.token, past);
}

/** The event at the last instant that the teacher has shown; 0 if this page cannot show it. */
let instantSeq = 0;

/** Whether this page shows another instant of the live cluster than its teacher has. */
export const isAtOtherInstant = (): boolean => session.seq !== instantSeq && instantSeq > 0;

/** Goes to an instant of a live cluster, whose events have other numbers on each page. */
export async function goToInstant({ micros, past }: Position): Promise<void> {
  instantSeq = 0;
  if (past && past !== openedPast && sourceSwitcher.connection!.missingMicros(micros) > missingMicrosMax) await watchLive();
  const end = performance.now() + eventsMillisMax;
  const reaches = () => {
    const { knownEvents } = session;
    return knownEvents !== null && knownEvents.seqAt(micros) < knownEvents.lastSeq;
  };
  while (!reaches() && performance.now() < end) await new Promise((resolve) => setTimeout(resolve, 100));
  instantSeq = session.knownEvents?.seqAt(micros) ?? 0;
  if (instantSeq > 0) session.seekTime(micros);
  else session.notice = { tone: "info", sentence: "Your teacher shows an earlier moment, before this device joined." };
}
