/** Somebody who does a task as the page plays it, and thinks for a long time after every command. */
import { waitCommand, type Lesson } from "../../src/lesson/lesson";
import { LessonPlayer } from "../../src/lesson/lessonPlayer";
import { speeds, speedToProto } from "../../src/view/session/playbackSpeeds";
import type { WasmCluster } from "./wasmCluster";

const frameMicros = 100_000n;
const thinkingMicros = 30_000_000n;
const framesMax = 20_000;

export class SlowReader {
  readonly player: LessonPlayer;
  readonly #core: WasmCluster;

  constructor(lesson: Lesson, core: WasmCluster) {
    this.#core = core;
    const cluster = {
      get state() {
        return core.state;
      },
      send: core.send.bind(core),
      play: () => this.#play(),
    };
    this.player = new LessonPlayer(lesson, cluster, () => {}, { instantly: true });
    core.onWatchMet = (met) => this.player.watchMet(met);
  }

  /** Gives commands, each when time has stopped. Throws if one is refused. */
  async give(...commands: string[]): Promise<void> {
    for (const command of commands) {
      if (this.player.taskAttempt!.isOver) return;
      await (command === waitCommand ? this.#play() : this.#act(command));
      await this.#think();
    }
  }

  async waitUntil(isTrue: () => boolean, waitsMax = 8): Promise<void> {
    for (let waits = 0; waits < waitsMax && !isTrue(); waits++) await this.give(waitCommand);
  }

  async #act(command: string): Promise<void> {
    const { actions, mistake } = this.player.parse(command);
    if (mistake) throw new Error(mistake());
    for (const action of actions) {
      const send = () => this.#core.send({ case: "act", value: { action } });
      const refusal = this.player.admit(action)?.() || (await this.player.act(action, send))?.failure;
      if (refusal) throw new Error(refusal);
    }
  }

  /** At the highest speed, a stop is easiest to miss. */
  #play(): Promise<unknown> {
    return this.#core.send({ case: "play", value: speedToProto(speeds.at(-1)!) });
  }

  async #think(): Promise<void> {
    for (let frames = 0; this.#core.state.status!.playing; frames++) {
      if (frames === framesMax) throw new Error("time does not stop");
      this.#core.elapse(frameMicros);
    }
    await new Promise((resolve) => setImmediate(resolve));
    this.#core.elapse(thinkingMicros);
    if (this.#core.state.status!.playing) throw new Error("time runs again by itself");
  }
}
