/** The reader's own attempt at the open task. The tab keeps it for a reload, and it can be handed in. */
import { readAttempt, writeAttempt, type Attempt, type WrittenAttempt } from "../../lesson/attempt";
import { hashText } from "../../lesson/hashText";
import type { LessonPlayer } from "../../lesson/lessonPlayer";
import { tabStorage } from "../../source/storage";
import { runs } from "../session/runs";

const storageKey = "raftplay.attempt";

interface Stored extends WrittenAttempt {
  /** The hash of the lesson's text. */
  readonly lesson: string;
  readonly step: number;
  readonly hints: number;
}

/** One opened lesson's. */
export class KeptAttempt {
  /** The attempt as it was when it solved the task; null if the reader has not solved it. */
  solution = $state.raw<Attempt | null>(null);

  readonly #lesson: string;
  readonly #beforeReload: Partial<Stored>;
  /** Until the stored attempt is back, nothing may overwrite it. */
  #player: LessonPlayer | null = null;
  #ended: LessonPlayer["taskAttempt"] = null;

  /** source: the lesson's text. signal: the reader has left the lesson. */
  constructor(source: string, signal: AbortSignal) {
    this.#lesson = hashText(source);
    this.#beforeReload = tabStorage.json<Stored>(storageKey);
    // Time may have passed since the player's last change.
    addEventListener("pagehide", () => this.update(), { signal });
    signal.addEventListener("abort", () => {
      this.#player = null;
      tabStorage.set(storageKey, "");
    });
  }

  /** Continues the attempt from before a reload if it was at this step, and keeps all later ones. */
  async follow(player: LessonPlayer, isCurrent: () => boolean): Promise<void> {
    this.#player = null;
    const { lesson, step, hints = 0 } = this.#beforeReload;
    const isSameTask = lesson === this.#lesson && step === player.stepIndex && player.taskAttempt !== null;
    const attempt = isSameTask && !player.wandered ? readAttempt(this.#beforeReload) : null;
    if (attempt && isCurrent()) {
      player.hints = Math.min(Number(hints) || 0, player.step.task!.hints.length);
      await player.resume(attempt);
    }
    if (!isCurrent()) return;
    this.#player = player;
    this.update();
  }

  update(): void {
    if (!this.#player) return;
    const { taskAttempt, taskStart, wandered, isShown, stepIndex, hints } = this.#player;
    if (taskAttempt && taskAttempt === this.#ended) return;
    const run = runs.simulation?.knownPosition?.run;
    const attempt = run && taskStart && wandered && !isShown ? { run, start: taskStart } : null;
    this.solution = taskAttempt?.solved ? attempt : null;
    this.#ended = taskAttempt?.isOver ? taskAttempt : null;
    const stored: Stored | null = attempt && { lesson: this.#lesson, step: stepIndex, hints, ...writeAttempt(attempt) };
    tabStorage.set(storageKey, stored ? JSON.stringify(stored) : "");
  }
}
