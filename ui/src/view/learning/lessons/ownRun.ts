/** Saves a lesson's cluster as one of the reader's runs. Attempts only keep the commands of a task, and the lesson drops all others. */
import type { LessonPlayer } from "../../../lesson/lessonPlayer";
import { continues } from "../../../source/simulation/branchLists";
import { KeptRun } from "../../../source/work/keptRun";
import type { About } from "../../../source/work/runRecord";
import { runs } from "../../session/runs";

/** It lasts from the reader's first command until the lesson takes over again. */
let own: KeptRun | null = null;
/** How many actions the lesson's player had counted before. */
let actionsBefore = 0;

/** Returns the run on the stage, which is not saved yet as it is now. */
export function ownRunOf(about: Partial<About>): KeptRun | null {
  const run = runs.simulation?.knownPosition?.run;
  if (!run) return null;
  const whole = { run, seq: 0n, playing: false };
  // A command in the past must not replace those that came after it.
  if (!own || !continues(run, own.whole.run)) own = new KeptRun(whole, { givenActions: own?.about.givenActions, ...about });
  [own.whole, own.other] = [whole, runs.other];
  return own;
}

/** Is called after each change of a lesson's player. hasAttemptEnded: the attempt at the step's task takes no more commands. */
export function keepOwnCommands(player: LessonPlayer, hasAttemptEnded: boolean, about: Partial<About>): void {
  const { wandered, step, actions, isActing, isShown, running } = player;
  const isInTask = step.task && (isShown ? running : !hasAttemptEnded);
  if (!wandered || isInTask) return forgetOwnRun();
  if (!own) actionsBefore = actions - Number(isActing);
  const kept = ownRunOf(about);
  if (actions > actionsBefore && !isActing) void kept?.save(true);
}

export const forgetOwnRun = (): void => void (own = null);
