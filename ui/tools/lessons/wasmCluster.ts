/** A simulated cluster that runs in this process, for programs without a page. */
import { readFile } from "node:fs/promises";
import { create, fromBinary, toBinary } from "@bufbuild/protobuf";
import { applyFrame, noSessionState, type SessionState } from "../../src/model/eventLog/sessionState";
import type { Event } from "../../src/pb/sessionpb/v1/event_pb";
import { CommandSchema, FrameSchema, Pace, RequestSchema, type Command, type Reply, type WatchMet } from "../../src/pb/sessionpb/v1/session_pb";
import type { CommandInit } from "../../src/source/source";
import type { LessonCluster } from "../../src/lesson/lessonRuns";
import { useAnalyzerIn } from "./wasmAnalyzer";

declare const globalThis: {
  Go: new () => { importObject: WebAssembly.Imports; mem: DataView; run(instance: WebAssembly.Instance): Promise<void> };
  raftplayHandle: Core;
};

/** Takes an encoded Request, and returns an encoded Frame. */
export type Core = (request: Uint8Array) => Uint8Array;

/**
 * folder: the one with raftplay.wasm and wasm_exec.js. stoppedClock: no request uses up its budget, so the frames are the same on any
 * machine.
 */
export async function startCore(folder: URL, { stoppedClock = false } = {}): Promise<Core> {
  useAnalyzerIn(folder);
  await import(/* @vite-ignore */ new URL("wasm_exec.js", folder).href);
  const go = new globalThis.Go();
  // Go's runtime needs a clock that advances, but a nanosecond for each look at it is enough.
  let nanos = 0n;
  if (stoppedClock) go.importObject.gojs["runtime.nanotime1"] = (stack: number) => go.mem.setBigInt64((stack >>> 0) + 8, ++nanos, true);
  const { instance } = await WebAssembly.instantiate(await readFile(new URL("raftplay.wasm", folder)), go.importObject);
  void go.run(instance);
  return globalThis.raftplayHandle;
}

/** No request may take longer; the next one continues the work. */
const budgetMicros = 8000n;

export class WasmCluster implements LessonCluster {
  state: SessionState = noSessionState;
  onWatchMet: (met: WatchMet) => void = () => {};
  onEvents: (events: readonly Event[]) => void = () => {};
  /** After this time, by performance.now(), commands get no reply. */
  deadlineMillis = Infinity;
  #commandId = 0n;
  readonly #core: Core;

  private constructor(core: Core) {
    this.#core = core;
  }

  /** folder: see startCore. */
  static async start(folder: URL): Promise<WasmCluster> {
    const cluster = new WasmCluster(await startCore(folder));
    cluster.#request([], false);
    return cluster;
  }

  async send(command: CommandInit): Promise<Reply | null> {
    const id = ++this.#commandId;
    const isReset = command.case === "reset";
    const runsBefore = this.state.runs;
    let replies = this.#request([create(CommandSchema, { id, command })], isReset);
    for (;;) {
      const reply = replies.find((r) => r.commandId === id);
      if (reply && !this.state.status?.work) return reply;
      if (performance.now() > this.deadlineMillis) return null;
      replies = [...replies, ...this.#request([], isReset && (this.state.cluster.seq === 0 || this.state.runs === runsBefore))];
    }
  }

  async play(): Promise<void> {
    await this.send({ case: "play", value: { pace: Pace.INSTANT } });
  }

  /** Tells the core that real time has passed, as the page does with every frame. */
  elapse(micros: bigint): void {
    this.#request([], false, micros);
  }

  #request(commands: Command[], reset: boolean, elapsedMicros = 0n): readonly Reply[] {
    const request = create(RequestSchema, { commands, elapsedMicros, budgetMicros });
    const frame = fromBinary(FrameSchema, this.#core(toBinary(RequestSchema, request)));
    this.state = applyFrame(this.state, frame, reset);
    this.onEvents(frame.events);
    for (const met of frame.watchesMet) this.onWatchMet(met);
    return frame.replies;
  }
}
