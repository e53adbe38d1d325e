/** Plays a lesson on the real core as the page would for a reader who only goes on, and keeps what was sent; see source/simulation/opening.ts. */
import { create, fromBinary, toBinary } from "@bufbuild/protobuf";
import { applyFrame, noSessionState, type SessionState } from "../../src/model/eventLog/sessionState";
import { CommandSchema, FrameSchema, RequestSchema, type Command, type Frame, type Reply } from "../../src/pb/sessionpb/v1/session_pb";
import { recordedId, sliceMicros, type Exchange } from "../../src/source/simulation/opening";
import type { CommandInit } from "../../src/source/source";
import type { Lesson } from "../../src/lesson/lesson";
import { LessonPlayer } from "../../src/lesson/lessonPlayer";
import type { LessonCluster } from "../../src/lesson/lessonRuns";
import { startCore, type Core } from "./wasmCluster";

/** An opening ends with the last step that fits. With brotli, it has about a sixth of the size. */
const openingBytesMax = 120_000;
/** The page changes other commands on their way to the core, such as those that go back. */
const recordable: readonly CommandInit["case"][] = ["reset", "act", "setWatches", "play", "exportRun"];

export class OpeningRecorder implements LessonCluster {
  state: SessionState = noSessionState;
  readonly #core: Core;
  readonly #play: CommandInit;
  readonly #hello: Exchange;
  #player: LessonPlayer | null = null;
  #exchanges: Exchange[] = [];
  #bytes = 0;
  #hasEnded = false;

  /** folder: the one with raftplay.wasm. play: the command with which the page plays. */
  static async start(folder: URL, play: CommandInit): Promise<OpeningRecorder> {
    return new OpeningRecorder(await startCore(folder, { stoppedClock: true }), play);
  }

  private constructor(core: Core, play: CommandInit) {
    this.#core = core;
    this.#play = play;
    const frames: Uint8Array[] = [];
    this.#request([], 0n, frames);
    this.#hello = { command: create(CommandSchema), frames };
  }

  /** Returns no exchanges if not even the first step can be recorded. */
  async record(lesson: Lesson): Promise<Exchange[]> {
    const player = (this.#player = new LessonPlayer(lesson, this, () => {}));
    this.#exchanges = [this.#hello];
    this.#bytes = 0;
    this.#hasEnded = false;
    let complete = 0;
    for (let step = 0; step < lesson.steps.length && !this.#hasEnded; step++) {
      await (step === 0 ? player.start() : player.goTo(step));
      if (!this.#hasEnded) complete = this.#exchanges.length;
    }
    return this.#exchanges.slice(0, complete);
  }

  async send(init: CommandInit): Promise<Reply | null> {
    if (this.#hasEnded || !recordable.includes(init.case)) return this.#end();
    const command = create(CommandSchema, { id: recordedId, command: init });
    const frames: Uint8Array[] = [];
    const { replies, keyframe } = this.#request([command], 0n, frames);
    if (keyframe || replies.length !== 1 || replies[0].failure) return this.#end();
    while (this.state.status!.playing && this.#bytes <= openingBytesMax) this.#request([], sliceMicros, frames);
    this.#exchanges.push({ command, frames });
    return this.#bytes > openingBytesMax ? this.#end() : replies[0];
  }

  play(): Promise<unknown> {
    return this.send(this.#play);
  }

  /** A second run needs the core. */
  async compare(): Promise<void> {
    this.#end();
  }

  #end(): null {
    this.#hasEnded = true;
    this.#player!.stop();
    return null;
  }

  #request(commands: Command[], elapsedMicros: bigint, frames: Uint8Array[]): Frame {
    const bytes = this.#core(toBinary(RequestSchema, create(RequestSchema, { commands, elapsedMicros, budgetMicros: 8000n })));
    const frame = fromBinary(FrameSchema, bytes);
    frames.push(bytes);
    this.#bytes += bytes.length;
    this.state = applyFrame(this.state, frame, commands[0]?.command.case === "reset");
    for (const met of frame.watchesMet) this.#player!.watchMet(met);
    return frame;
  }
}
