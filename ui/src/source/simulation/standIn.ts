/**
 * Takes the place of a worker whose core has not arrived. It answers from a lesson's opening, and keeps a request that the opening cannot
 * answer. The core then repeats unseen what the page was told, and gets all messages from there on.
 */
import { create, fromBinary, toBinary } from "@bufbuild/protobuf";
import { msg } from "../../i18n";
import { RequestSchema, type Status } from "../../pb/sessionpb/v1/session_pb";
import { splitFrame } from "../events/encodedEvents";
import type { CommandInit } from "../source";
import { coreDownload } from "./coreDownload";
import { loadWasm } from "./loadWasm";
import { recordedId, type Opening } from "./opening";
import type { CoreWorker, FromWorker, ToWorker } from "./workerMessages";

const budgetMicros = 8000n;

export class StandIn implements CoreWorker {
  onmessage: CoreWorker["onmessage"] = null;
  readonly #worker: CoreWorker;
  /** undefined while it loads, and null if there is none. */
  #opening: Opening | null | undefined;
  /** The page's request that has no response yet. */
  #kept: Extract<ToWorker, { kind: "request" }> | null = null;
  #endNeed: (() => void) | null = null;
  #hasArrived = false;
  #hasHandedOver = false;
  #isTerminated = false;
  /** The hand-over waits for one of these. */
  #onResponse: (message: FromWorker) => void = () => {};
  #onRequest: () => void = () => {};

  /** It starts the worker by itself. */
  constructor(worker: CoreWorker, opening: Promise<Opening | null>) {
    this.#worker = worker;
    worker.onmessage = ({ data }) => this.#receive(data);
    this.#tell({ kind: "ready" });
    void opening.then((loaded) => {
      this.#opening = loaded;
      this.#answer();
    });
    void this.#handOver();
  }

  postMessage(message: ToWorker, transfer: Transferable[]): void {
    if (this.#hasHandedOver) this.#worker.postMessage(message, transfer);
    else if (message.kind === "save") this.#tell({ kind: "saved", dropped: [message.id] });
    else if (message.kind === "copy") this.#tell({ kind: "copied", snapshot: null });
    else if (message.kind === "request") {
      this.#kept = message;
      this.#answer();
    }
  }

  terminate(): void {
    this.#isTerminated = true;
    this.#endNeed?.();
    this.#worker.terminate();
  }

  #answer(): void {
    if (!this.#kept || this.#isTerminated) return;
    const bytes = this.#opening?.answer(fromBinary(RequestSchema, this.#kept.bytes));
    if (bytes) this.#kept = null;
    else if (this.#opening !== undefined) this.#endNeed ??= coreDownload.need();
    this.#tell(bytes ? { kind: "frame", bytes } : { kind: "waiting", hasArrived: this.#hasArrived });
    this.#onRequest();
  }

  async #handOver(): Promise<void> {
    const module = await loadWasm({ inAdvance: true });
    if (this.#isTerminated) return;
    this.#hasArrived = true;
    if (this.#kept) this.#tell({ kind: "waiting", hasArrived: true });
    await this.#exchange({ kind: "start", module });
    const opening = this.#opening;
    let status: Status | undefined;
    // The opening goes on meanwhile. Playback is handed over at its end, unless the user waits, so that it never halts.
    while (opening) {
      const commands = opening.nextToRepeat();
      if (commands) status = await this.#run(commands);
      else if (opening.isInPlayback && !this.#kept) await new Promise<void>((resolve) => (this.#onRequest = resolve));
      else break;
    }
    if (opening?.isInPlayback) for (const command of opening.wayIntoPlayback()) status = await this.#run([command]);
    if (status?.seq !== opening?.status?.seq || status?.nowMicros !== opening?.status?.nowMicros) {
      return this.#tell({ kind: "died", reason: msg("the lesson’s opening is from another version").text });
    }
    this.#hasHandedOver = true;
    if (this.#kept) this.#worker.postMessage(this.#kept, []);
    this.#kept = null;
  }

  /** Resolves with the core's status once it has carried out a command, or none. */
  async #run(commands: readonly CommandInit[]): Promise<Status | undefined> {
    let request = create(RequestSchema, { commands: commands.map((command) => ({ id: recordedId, command })), budgetMicros });
    for (;;) {
      const response = await this.#exchange({ kind: "request", bytes: toBinary(RequestSchema, request), snapshot: 0 });
      const { replies, status } = splitFrame((response as Extract<FromWorker, { kind: "frame" }>).bytes).frame;
      if (commands.length === 0 || replies.length > 0) return status;
      request = create(RequestSchema, { budgetMicros });
    }
  }

  #exchange(message: ToWorker): Promise<FromWorker> {
    this.#worker.postMessage(message, []);
    return new Promise((resolve) => (this.#onResponse = resolve));
  }

  #receive(message: FromWorker): void {
    if (!this.#hasHandedOver && message.kind !== "died") return this.#onResponse(message);
    this.onmessage?.({ data: message } as MessageEvent<FromWorker>);
    // Whoever has waited for this response acts on it first.
    if (this.#endNeed) setTimeout(this.#endNeed);
    this.#endNeed = null;
  }

  /** Like a worker, it never responds during the call. */
  #tell(data: FromWorker): void {
    queueMicrotask(() => this.#isTerminated || this.onmessage?.({ data } as MessageEvent<FromWorker>));
  }
}
