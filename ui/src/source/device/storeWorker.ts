/** The worker's side of ownStore.ts: runs a store, its disk and its connection to the server. The store itself is server/internal/classroom/device/wasm. */
import "../../../build/wasm_exec.js";
import { deleteDB } from "idb";
import { msg } from "../../i18n";
import { WatchedSocket } from "../live/watchedSocket";
import type { FromStoreWorker, StoreStatus, ToStoreWorker } from "./ownStore";
import { StoreDisk, type StoredPairs } from "./storeDisk";
import { TabClaims } from "../tabs";

interface StoreOptions {
  readonly room: string;
  readonly device: string;
  readonly disk: StoreDisk;
  readonly pairs: StoredPairs;
  status(status: StoreStatus): void;
  /** Takes an encoded sessionpb.Frame. */
  changed(frame: Uint8Array): void;
}

/** Each function returns an error, or "". */
interface StoreProgram {
  /** send returns how many bytes are queued, or -1 if the connection has ended. Without a frame, it sends nothing. */
  connect(send: (frame?: Uint8Array<ArrayBuffer>) => number): string;
  receive(frame: Uint8Array): string;
  disconnect(): string;
  pause(): string;
  resume(): string;
  sleep(): string;
  wake(): string;
}

/** Globals set by Go's wasm_exec.js and server/internal/classroom/device/wasm/main_js.go. */
declare const globalThis: {
  Go: new () => { importObject: WebAssembly.Imports; run(instance: WebAssembly.Instance): Promise<void> };
  raftplayOpenStore: (options: StoreOptions) => StoreProgram | string;
};

const scope = self as unknown as {
  postMessage(message: FromStoreWorker, transfer?: Transferable[]): void;
  onmessage: (event: MessageEvent<ToStoreWorker>) => void;
  onoffline: () => void;
};
const retryMillis = 1000;
const answerMillisMax = 300;
/** A busy tab takes longer. */
const lateAnswerMillisMax = 1500;
const busyMillisMax = 10_000;
/** How long the store of another class is kept if no tab runs it: the class may go on after a break. */
const keptMillis = 24 * 60 * 60 * 1000;
const databasePrefix = "raftplay store";
const databaseName = (room: string, device: string) => `${databasePrefix} ${room} ${device}`;

/** A tab that is a device has rank 0. */
const claims = new TabClaims(databasePrefix);
const isFree = (device: string, rank: number, waitMillis = answerMillisMax) => claims.isFree(device, rank, waitMillis);

async function isOld(database: string): Promise<boolean> {
  const disk = await StoreDisk.open(database);
  const started = await disk.startedMillis();
  disk.close();
  return Date.now() - started > keptMillis;
}

/**
 * Finds out which device this tab is: the same as before a reload, or one whose tab was closed, or a new one. If that tab was only frozen, its
 * store cannot write any more once this one has started.
 */
async function chooseDevice(room: string, before: string | null): Promise<string> {
  const names = (await indexedDB.databases()).map(({ name = "" }) => name).filter((name) => name.startsWith(databasePrefix));
  const deviceOf = (name: string) => name.split(" ").at(-1)!;
  const [known, others] = [true, false].map((here) => names.filter((name) => name.startsWith(databaseName(room, "")) === here));
  for (const name of others) if ((await isOld(name)) && (await isFree(deviceOf(name), 3))) void deleteDB(name);
  // Without its data, it is still the same device: the server then replaces its store.
  if (before && (await isFree(before, 1))) return before;
  for (const name of before === null ? [] : known) if (deviceOf(name) !== before && (await isFree(deviceOf(name), 2, lateAnswerMillisMax))) return deviceOf(name);
  return Array.from(crypto.getRandomValues(new Uint8Array(16)), (byte) => byte.toString(16).padStart(2, "0")).join("");
}

let program: StoreProgram | undefined;
let ended = false;

async function start({ module, room, device, url }: Extract<ToStoreWorker, { kind: "start" }>): Promise<void> {
  const own = await chooseDevice(room, device);
  const database = databaseName(room, own);
  claims.claim(own, 0);
  scope.postMessage({ kind: "device", device: own, database });
  const disk = await StoreDisk.open(database);
  const pairs = await disk.read();
  const go = new globalThis.Go();
  go.run(await WebAssembly.instantiate(module, go.importObject)).then(() => fail(msg("the store's program has ended").text), fail);
  const opened = globalThis.raftplayOpenStore({
    room,
    device: own,
    disk,
    pairs,
    status: (status) => {
      const stopped = status.ended !== "" || status.failure !== "";
      if (stopped && !ended) void giveUp(own);
      ended = stopped;
      scope.postMessage({ kind: "status", status });
    },
    changed: (bytes) => scope.postMessage({ kind: "frame", bytes }, [bytes.buffer]),
  });
  if (typeof opened === "string") throw new Error(opened);
  program = opened;
  connect(url, opened);
}

/** If another tab has become this device, because this one was frozen or too busy to answer it, this tab can be another one. */
async function giveUp(device: string): Promise<void> {
  const isFreeNow = await isFree(device, 1, busyMillisMax);
  claims.release();
  if (!isFreeNow) scope.postMessage({ kind: "replaced" });
}

function connect(url: string, store: StoreProgram): void {
  const socket: WatchedSocket<ArrayBuffer> = new WatchedSocket(url, {
    opened: () => {
      const failure = store.connect((frame) => {
        if (!socket.isOpen) return -1;
        if (frame) socket.send(frame);
        return socket.queuedBytes;
      });
      if (failure) fail(failure);
    },
    received: (data) => store.receive(new Uint8Array(data)),
    closed: () => {
      store.disconnect();
      if (!ended) setTimeout(connect, retryMillis * (1 + Math.random()), url, store);
    },
  });
  scope.onoffline = () => socket.drop();
}

function fail(error: unknown): void {
  claims.release();
  scope.postMessage({ kind: "failed", reason: error instanceof Error ? error.message : String(error) });
}

scope.onmessage = ({ data }) => {
  if (data.kind === "start") void start(data).catch(fail);
  else program?.[data.kind]();
};
