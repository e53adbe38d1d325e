/** A simulated cluster that runs in this process, for programs without a page. */
import { readFile } from "node:fs/promises";
import { create, fromBinary, toBinary } from "@bufbuild/protobuf";
import { applyFrame, noSessionState, type SessionState } from "../model/history/sessionState";
import type { Event } from "../pb/sessionpb/v1/event_pb";
import { CommandSchema, FrameSchema, Pace, RequestSchema, type Command, type Reply, type WatchMet } from "../pb/sessionpb/v1/session_pb";
import type { CommandInit } from "../source/source";
import type { LessonCluster } from "./lessonPlayer";

declare const globalThis: {
  Go: new () => { importObject: WebAssembly.Imports; run(instance: WebAssembly.Instance): Promise<void> };
  raftplayHandle: (request: Uint8Array) => Uint8Array;
};

/** No request may take longer; the next one continues the work. */
const budgetMicros = 8000n;

export class WasmCluster implements LessonCluster {
  state: SessionState = noSessionState;
  onWatchMet: (met: WatchMet) => void = () => {};
  onEvents: (events: readonly Event[]) => void = () => {};
  /** After this time, by performance.now(), commands get no reply. */
  deadlineMillis = Infinity;
  #commandId = 0n;

  /** folder: the one with raftplay.wasm and wasm_exec.js. There can be one cluster in a process. */
  static async start(folder: URL): Promise<WasmCluster> {
    await import(/* @vite-ignore */ new URL("wasm_exec.js", folder).href);
    const go = new globalThis.Go();
    const { instance } = await WebAssembly.instantiate(await readFile(new URL("raftplay.wasm", folder)), go.importObject);
    void go.run(instance);
    const cluster = new WasmCluster();
    cluster.#request([], false);
    return cluster;
  }

  async send(command: CommandInit): Promise<Reply | null> {
    const id = ++this.#commandId;
    const isReset = command.case === "reset";
    let replies = this.#request([create(CommandSchema, { id, command })], isReset);
    for (;;) {
      const reply = replies.find((r) => r.commandId === id);
      if (reply && !this.state.status?.work) return reply;
      if (performance.now() > this.deadlineMillis) return null;
      replies = [...replies, ...this.#request([], isReset && this.state.cluster.seq === 0)];
    }
  }

  async play(): Promise<void> {
    await this.send({ case: "play", value: { pace: Pace.INSTANT } });
  }

  #request(commands: Command[], reset: boolean): readonly Reply[] {
    const request = create(RequestSchema, { commands, budgetMicros });
    const frame = fromBinary(FrameSchema, globalThis.raftplayHandle(toBinary(RequestSchema, request)));
    this.state = applyFrame(this.state, frame, reset);
    this.onEvents(frame.events);
    for (const met of frame.watchesMet) this.onWatchMet(met);
    return frame.replies;
  }
}
