/** Forward and Back in a lesson. A remote is enough: Forward also reveals a question's answer, and shows a task's solution. */
import type { Task } from "../../../lesson/lesson";
import { learn } from "../lessons/learn.svelte";
import { preferences } from "../../session/preferences.svelte";
import type { Deck } from "../../session/step/deck";

class LessonDeck implements Deck {
  /** The task whose solution is shown. If that does not solve it, Forward still goes on. */
  #shown = $state.raw<Task | null>(null);
  /** How many presses are still being carried out. */
  #moves = $state(0);

  readonly isMoving = $derived(this.#moves > 0 || !learn.player || learn.player.running || learn.starting || learn.player.isOnItsWay);
  /** The commands of the solution that is shown; otherwise "". */
  readonly solution = $derived.by(() => {
    const lines = this.#shown && this.#shown === learn.player?.step.task ? this.#shown.solution : [];
    return lines.flatMap(({ kind, text }) => (kind === "command" ? text : [])).join(" · ");
  });

  async forward(): Promise<void> {
    const { player } = learn;
    if (!player || learn.classVote?.follows || learn.starting || player.isOnItsWay) return;
    const { question, task } = player.step;
    if (player.running) return learn.next();
    if (question && !player.chosen && !player.lesson.isHomework) return player.choose(learn.marked);
    this.#shown = task?.solution.length && !player.solved && this.#shown !== task ? task : null;
    const shown = this.#shown ? player.showSolution() : player.atEnd ? learn.next() : player.next();
    this.#moves++;
    // As between moments, reduced motion leaves out the way there.
    if (preferences.reducedMotion && player.running) void player.next();
    await shown.finally(() => this.#moves--);
  }

  back(): Promise<void> {
    this.#shown = null;
    return learn.back();
  }
}

export const lessonDeck = new LessonDeck();
