/** The reader's own attempts at tasks. The tab keeps the open one for a reload, and solutions to be handed in. */
import { readAttempt, writeAttempt, type Attempt, type WrittenAttempt } from "../../../lesson/attempt";
import { hashText } from "../../../lesson/hashText";
import type { LessonPlayer } from "../../../lesson/lessonPlayer";
import { migrateAttempt } from "../../../lesson/migrateAttempt";
import { withUnseenSimulation } from "../../../lesson/unseenSimulation";
import { needsMigration } from "../../../model/runs/revision";
import { tabStorage } from "../../../source/storage";
import { showMigration } from "../../session/migrationNotice.svelte";
import { onScreen } from "../../session/onScreen.svelte";
import { runs } from "../../session/runs";

const attemptKey = "raftplay.attempt";
/** The rest of a key is the hash of the lesson's text, and the step. */
const solutionKeyPrefix = "raftplay.solution.";

interface Stored extends WrittenAttempt {
  /** The hash of the lesson's text. */
  readonly lesson: string;
  readonly step: number;
  readonly hints: number;
}

/** The attempts at the tasks of the open lesson. */
export class KeptAttempt {
  /** The open attempt as it was when it solved the task; null if it has not. */
  solution = $state.raw<Attempt | null>(null);
  /** The last one that has solved this task, even if the reader has been elsewhere since. */
  lastSolution = $state.raw<Attempt | null>(null);

  readonly #lesson: string;
  #beforeReload: Partial<Stored>;
  /** Until the stored attempt is back, nothing may overwrite it. */
  #player: LessonPlayer | null = null;
  #ended: LessonPlayer["taskAttempt"] = null;

  /** source: the lesson's text. signal: the reader has left the lesson. */
  constructor(source: string, signal: AbortSignal) {
    this.#lesson = hashText(source);
    this.#beforeReload = tabStorage.json<Stored>(attemptKey);
    // Time may have passed since the player's last change.
    addEventListener("pagehide", () => this.update(), { signal });
    signal.addEventListener("abort", () => {
      this.#player = null;
      tabStorage.set(attemptKey, "");
    });
  }

  /** Continues the attempt from before a reload if it was at this step, and keeps all later ones. */
  async follow(player: LessonPlayer, isCurrent: () => boolean): Promise<void> {
    if (!isCurrent()) return;
    this.#player = null;
    const { lesson, step, hints = 0 } = this.#beforeReload;
    const isSameTask = lesson === this.#lesson && step === player.stepIndex && player.taskAttempt !== null;
    const stored = isSameTask && !player.wandered ? readAttempt(this.#beforeReload) : null;
    const attempt = stored && needsMigration(stored.run, onScreen.hello) ? await migrate(stored, player) : stored;
    if (attempt && isCurrent() && step === player.stepIndex && !player.wandered) {
      player.hints = Math.min(Number(hints) || 0, player.step.task!.hints.length);
      if (await player.resume(attempt)) this.#beforeReload = {};
    }
    if (!isCurrent()) return;
    this.#player = player;
    this.update();
  }

  update(): void {
    if (!this.#player) return;
    const { taskAttempt, taskStart, wandered, isShown, stepIndex, hints } = this.#player;
    if (taskAttempt && taskAttempt === this.#ended) return;
    this.#ended = taskAttempt?.isOver ? taskAttempt : null;
    // An attempt without a command matters too: it may begin with the solution of an earlier task.
    const run = wandered ? runs.simulation?.knownPosition?.run : taskStart;
    const attempt = run && taskStart && !isShown ? { run, start: taskStart } : null;
    const stored: Stored | null = attempt && { lesson: this.#lesson, step: stepIndex, hints, ...writeAttempt(attempt) };
    tabStorage.set(attemptKey, stored ? JSON.stringify(stored) : "");

    const solutionKey = `${solutionKeyPrefix}${this.#lesson}.${stepIndex}`;
    this.solution = taskAttempt?.solved && wandered ? attempt : null;
    if (this.solution) tabStorage.set(solutionKey, JSON.stringify(stored));
    this.lastSolution = this.solution ?? readAttempt(tabStorage.json(solutionKey));
  }
}

async function migrate(attempt: Attempt, { taskStart, lesson, stepIndex, mistakes }: LessonPlayer): Promise<Attempt | null> {
  const migrated = await withUnseenSimulation(
    (cluster) => migrateAttempt(attempt, taskStart!, { lesson, stepIndex, mistakes }, cluster),
    onScreen.signal,
  ).catch(() => null);
  if (migrated) showMigration(migrated.migration);
  return migrated?.attempt ?? null;
}
