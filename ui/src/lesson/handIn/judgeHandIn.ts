/** Plays a lesson up to a task, and then a student's actions under the task's rules. */
import { t, tn, type Wording } from "../../i18n";
import type { CommandLimits } from "../../model/command/limits";
import { limitsOf } from "../../model/command/limitsOf";
import { printAction } from "../../model/command/printAction";
import { needsMigration } from "../../model/runs/revision";
import { joinSentences } from "../../model/words/format";
import type { Action, Migration, Run } from "../../pb/sessionpb/v1/run_pb";
import {
  continuesLesson,
  handInCommandsMax,
  isSamePosition,
  positionBefore,
  readersActions,
  stepsThatLeadTo,
  type Attempt,
} from "../attempt";
import type { UnseenCluster } from "../checkLesson";
import type { Mistake, Step, Task } from "../lesson";
import { LessonPlayer } from "../lessonPlayer";
import { migrateAttempt } from "../migrateAttempt";
import { outcomeMicrosMax } from "../taskAttempt";
import { taskRefusal } from "../taskRules";
import type { HandIn } from "./handInLink";

interface GivenCommand {
  readonly micros: number;
  /** "" if no line gives this action. */
  readonly text: string;
  /** It was given in an earlier step, so the task's rules did not apply. */
  readonly isBeforeTask: boolean;
}

export interface Judgement {
  /** Why the attempt is no solution; null if it is one. */
  readonly flaw: Wording | null;
  readonly commands: readonly GivenCommand[];
  /** The task did not begin where the lesson alone leaves the cluster. */
  readonly hasOwnStart: boolean;
  /** The last event of the attempt; 0 if it cannot be played. */
  readonly endSeq: number;
  /** Set if the attempt was made in another revision: the attempt that was judged in its place, and the lesson's lines that fail today. */
  readonly migrated?: { readonly attempt: Attempt; readonly migration: Migration; readonly mistakes: readonly Mistake[] };
}

interface Given {
  readonly action: Action;
  /** With the cluster just before the action. */
  readonly limits: CommandLimits;
  readonly isBeforeTask: boolean;
}

const unplayable = (flaw: Wording): Judgement => ({ flaw, commands: [], hasOwnStart: false, endSeq: 0 });

const isOtherRun: Wording = () => t("The student’s run does not continue the one that the lesson begins.");

export type TaskWithAttempt = Pick<HandIn, "lesson" | "step" | "attempt">;

export async function judgeHandIn({ lesson, step, attempt }: TaskWithAttempt, cluster: UnseenCluster): Promise<Judgement> {
  const player = new LessonPlayer(lesson, cluster, () => {}, { instantly: true });
  cluster.onWatchMet = (met) => player.watchMet(met);
  await cluster.send({ case: "setWatches", value: {} });
  await player.start(step);
  const ofLesson = player.taskStart;
  if (!ofLesson) return unplayable(isOtherRun);
  player.stop();
  await cluster.send({ case: "setWatches", value: {} });
  if (!needsMigration(attempt.run, cluster.state.hello)) return judgeAttempt(attempt, ofLesson, player, cluster);
  const mistakes = [...player.mistakes];
  const migrated = await migrateAttempt(attempt, ofLesson, player, cluster);
  if (!migrated) return unplayable(isOtherRun);
  return { ...(await judgeAttempt(migrated.attempt, ofLesson, player, cluster)), migrated: { ...migrated, mistakes } };
}

async function judgeAttempt(claimed: Attempt, ofLesson: Run, player: LessonPlayer, cluster: UnseenCluster): Promise<Judgement> {
  // The lesson decides whether a task can begin anywhere else.
  const earlier = stepsThatLeadTo(player.lesson, player.stepIndex);
  const attempt = earlier.length > 0 ? claimed : { ...claimed, start: ofLesson };
  const { run, start } = attempt;
  if (!continuesLesson(ofLesson, attempt)) return unplayable(isOtherRun);
  if (isSamePosition(ofLesson, run)) return unplayable(() => t("Nothing happens in this attempt."));
  const added = readersActions(ofLesson, run);
  if (added.length > handInCommandsMax) {
    return unplayable(() => t("The attempt has more than the limit of {count} commands.", { count: handInCommandsMax }));
  }

  const given: Given[] = [];
  for (const index of added) {
    const limits = await limitsBefore(run, index, cluster);
    if (!limits) return unplayable(isOtherRun);
    given.push({ action: run.actions[index], limits, isBeforeTask: index < start.actionsDone });
  }
  if (!(await player.resume(attempt))) return unplayable(isOtherRun);
  player.stop();

  const inTask = given.filter(({ isBeforeTask }) => !isBeforeTask);
  return {
    flaw:
      brokenEarlierRule(earlier, given.slice(0, given.length - inTask.length), player) ??
      brokenRule(player.step.task!, inTask, run) ??
      whyUnsolved(player),
    commands: given.map(({ action, limits, isBeforeTask }) => ({
      micros: Number(action.atMicros),
      text: printAction(action, limits),
      isBeforeTask,
    })),
    hasOwnStart: !isSamePosition(ofLesson, start),
    endSeq: cluster.state.cluster.seq,
  };
}

/** Resolves with null if the run never has that position. */
async function limitsBefore(run: Run, index: number, cluster: UnseenCluster): Promise<CommandLimits | null> {
  const before = { ...run, ...positionBefore(run, index) };
  const reply = await cluster.send({ case: "reset", value: { run: before, restorePosition: true } });
  return reply && !reply.failure ? limitsOf(cluster.state.cluster, cluster.state.hello) : null;
}

/** It is not known in which of the earlier tasks a command was given, so one of them has to allow it. */
function brokenEarlierRule(earlier: readonly Step[], given: readonly Given[], { lesson, stepIndex }: LessonPlayer): Wording | null {
  const scripts = lesson.steps.slice(lesson.steps.indexOf(earlier[0]) + 1, stepIndex + 1).flatMap(({ script }) => script);
  // Any command can be given in a step without a task, and the lesson's own would be among them.
  if (earlier.some(({ task }) => !task) || scripts.some(({ kind }) => kind === "command")) return null;
  const rules = earlier.map(({ task }) => task!.rules);
  const isAllowed = ({ action, limits }: Given): boolean => rules.some((rule) => !taskRefusal(rule, [action], 0, limits));
  const isFair = given.every(isAllowed) && given.length <= rules.reduce((sum, { commandsMax }) => sum + (commandsMax || Infinity), 0);
  return isFair ? null : () => t("The commands before this task break the rules of the earlier tasks.");
}

function brokenRule(task: Task, given: readonly Given[], run: Run): Wording | null {
  const { commandsMax } = task.rules;
  if (commandsMax > 0 && given.length > commandsMax) {
    return () => tn(commandsMax, "The task allows only one command.", "The task allows only {count} commands.");
  }
  const refusals = given.map(
    ({ action, limits }, done) =>
      () =>
        taskRefusal(task.rules, [action], done, limits),
  );
  const refusal = refusals.find((wording) => wording() !== "");
  if (refusal) return refusal;
  const isSpent = commandsMax > 0 && given.length === commandsMax;
  const isLate = isSpent && run.nowMicros - given.at(-1)!.action.atMicros > outcomeMicrosMax(task);
  return isLate ? () => t("After its last command, the attempt waits longer than the task allows.") : null;
}

function whyUnsolved({ solved, taskAttempt, step }: LessonPlayer): Wording | null {
  if (solved) return null;
  const failure = taskAttempt?.isLost ? step.task!.failures[taskAttempt.failure] : undefined;
  if (failure) return () => joinSentences([t("This attempt is lost."), failure.reason]);
  return () => t("The task’s condition does not become true in this run.");
}
