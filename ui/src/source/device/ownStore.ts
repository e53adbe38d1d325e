/** The store that runs on this device, as a source: the page sees what the store itself sees, and no more. */
import { create, fromBinary } from "@bufbuild/protobuf";
import { t } from "../../i18n";
import { FrameSchema, HelloSchema, ReplySchema, SourceKind, type Reply } from "../../pb/sessionpb/v1/session_pb";
import wasmUrl from "../../../build/store.wasm?url";
import { watchForProblem } from "../live/connectionProblem";
import { compileModule } from "../simulation/loadWasm";
import type { Source, Viewer } from "../source";
import { storeDeviceKey } from "../tabs";

export interface StoreStatus {
  readonly connected: boolean;
  /** 0 while the device has no store. */
  readonly storeId: number;
  readonly paused: boolean;
  /** Why the store has stopped, or "". */
  readonly failure: string;
  /** Why the server does not want the device any more, or "". */
  readonly ended: string;
  /** Why the store is not connected, if more is known than that the server cannot be reached. */
  readonly problem?: string;
}

export const noStore: StoreStatus = { connected: false, storeId: 0, paused: false, failure: "", ended: "" };

export type ToStoreWorker =
  /** device: what this tab was before a reload, or ""; null: it must be a new one. url: of the websocket for stores. */
  | { readonly kind: "start"; readonly module: WebAssembly.Module; readonly room: string; readonly device: string | null; readonly url: string }
  | { readonly kind: "pause" | "resume" | "sleep" | "wake" };

export type FromStoreWorker =
  | { readonly kind: "device"; readonly device: string; readonly database: string }
  | { readonly kind: "status"; readonly status: StoreStatus }
  /** A sessionpb.Frame. */
  | { readonly kind: "frame"; readonly bytes: Uint8Array }
  /** Another tab has become this device. */
  | { readonly kind: "replaced" }
  | { readonly kind: "failed"; readonly reason: string };

export class OwnStore implements Source {
  readonly #viewer: Viewer;
  readonly #room: string;
  readonly #student: string;
  readonly #statusChanged: (status: Partial<StoreStatus>) => void;
  #worker: Worker | null = null;
  #database = "";
  #stopped = false;
  #url = "";
  /** null unless the store tries to connect. */
  #stopWatching: (() => void) | null = null;
  readonly knownPosition = null;
  readonly events = null;

  /** student: what the room calls this tab. */
  constructor(viewer: Viewer, room: string, student: string, statusChanged: (status: Partial<StoreStatus>) => void) {
    this.#viewer = viewer;
    this.#room = room;
    this.#student = student;
    this.#statusChanged = statusChanged;
  }

  /** Phones and tablets stop hidden pages. Browsers can keep the screen on only over https. */
  readonly #visibilityChanged = (): void => {
    if (matchMedia("(pointer: coarse)").matches) this.#send({ kind: document.hidden ? "sleep" : "wake" });
    if (!document.hidden) void this.#keepScreenOn();
  };
  #screenLock: WakeLockSentinel | null = null;

  async #keepScreenOn(): Promise<void> {
    const lock = (await navigator.wakeLock?.request("screen").catch(() => null)) ?? null;
    if (this.#stopped) void lock?.release();
    else this.#screenLock = lock;
  }

  start(): void {
    document.addEventListener("visibilitychange", this.#visibilityChanged);
    void this.#keepScreenOn();
    const hello = create(HelloSchema, { sourceKind: SourceKind.LIVE });
    this.#viewer.frame(create(FrameSchema, { hello }), false);
    this.#begin(sessionStorage.getItem(storeDeviceKey) ?? "");
  }

  #begin(device: string | null): void {
    void this.#start(device).catch((error: Error) => this.#statusChanged({ failure: error.message }));
  }

  async #start(device: string | null): Promise<void> {
    const module = await compileModule(wasmUrl);
    if (this.#stopped) return;
    const url = new URL("./api/classroom/store", document.baseURI);
    url.protocol = url.protocol.replace("http", "ws");
    url.searchParams.set("device", this.#student);
    this.#url = url.href;
    this.#setConnecting(true);
    this.#worker = new Worker(new URL("./storeWorker.ts", import.meta.url), { type: "module", name: "raftplay store" });
    this.#worker.onmessage = ({ data }: MessageEvent<FromStoreWorker>) => this.#receive(data);
    this.#worker.onerror = (event) => this.#statusChanged({ failure: event.message });
    this.#send({ kind: "start", module, room: this.#room, device, url: url.href });
  }

  #setConnecting(connecting: boolean): void {
    if (connecting) this.#stopWatching ??= watchForProblem(this.#url, (problem) => this.#statusChanged({ problem }));
    else {
      this.#stopWatching?.();
      this.#stopWatching = null;
    }
  }

  #send(message: ToStoreWorker): void {
    this.#worker?.postMessage(message);
  }

  #receive(message: FromStoreWorker): void {
    switch (message.kind) {
      case "device":
        sessionStorage.setItem(storeDeviceKey, message.device);
        this.#database = message.database;
        break;
      case "status":
        this.#statusChanged(message.status);
        this.#setConnecting(!message.status.connected && !message.status.ended && !message.status.failure);
        break;
      case "frame":
        this.#viewer.frame(fromBinary(FrameSchema, message.bytes), false);
        this.#viewer.condition({ kind: "running" });
        break;
      case "replaced":
        this.#worker?.terminate();
        this.#statusChanged(noStore);
        this.#begin(null);
        break;
      case "failed":
        this.#statusChanged({ failure: message.reason });
        this.#setConnecting(false);
    }
  }

  setPaused(paused: boolean): void {
    this.#send({ kind: paused ? "pause" : "resume" });
  }

  send(): Promise<Reply | null> {
    return Promise.resolve(create(ReplySchema, { failure: t("This page only shows the store.") }));
  }

  restart(): void {}

  /** Ends the store as a crash does. */
  stop(): void {
    this.#stopped = true;
    this.#setConnecting(false);
    document.removeEventListener("visibilitychange", this.#visibilityChanged);
    void this.#screenLock?.release();
    this.#worker?.terminate();
  }
  /** Deletes the store with its disk. */
  delete(): void {
    this.stop();
    if (this.#database) indexedDB.deleteDatabase(this.#database);
  }
}
