/** Plays a lesson up to a task, and then a student's actions under the task's rules. */
import { t, tn, WordedError, type Wording } from "../../i18n";
import type { CommandLimits } from "../../model/command/limits";
import { limitsOf } from "../../model/command/limitsOf";
import { printAction } from "../../model/command/printAction";
import { needsMigration } from "../../model/runs/revision";
import { joinSentences } from "../../model/words/format";
import type { Action, Migration, Run } from "../../pb/sessionpb/v1/run_pb";
import type { CommandInit } from "../../source/source";
import {
  continuesLesson,
  handInCommandsMax,
  isSamePosition,
  readersActions,
  stepsThatLeadTo,
  type Attempt,
  type RunPosition,
} from "../attempt";
import type { UnseenCluster } from "../checkLesson";
import type { Failure, Lesson, Mistake, Step, Task } from "../lesson";
import { LessonPlayer } from "../lessonPlayer";
import { goTo, migrateAttempt } from "../migrateAttempt";
import { outcomeMicrosMax } from "../taskAttempt";
import { taskRefusal } from "../taskRules";
import type { SingleSolution } from "./solutionLink";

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

export type TaskWithAttempt = Pick<SingleSolution, "lesson" | "step" | "attempt">;

/** A lesson that has been played up to a task. ofLesson: the run with which that begins, unless the lesson fails before. */
type PlayedLesson = Pick<LessonPlayer, "lesson" | "stepIndex" | "mistakes"> & { readonly ofLesson: Run | undefined };

/** A grading judges hundreds of attempts at each task. */
const playedLessons = new WeakMap<Step, PlayedLesson>();

async function playUpTo(lesson: Lesson, stepIndex: number, cluster: UnseenCluster): Promise<PlayedLesson> {
  const player = new LessonPlayer(lesson, cluster, () => {}, { instantly: true });
  cluster.onWatchMet = (met) => player.watchMet(met);
  await player.start(stepIndex);
  const played = { lesson, stepIndex, mistakes: [...player.mistakes], ofLesson: player.taskStart };
  player.stop();
  return played;
}

/** Rejects if the simulation has failed to answer a command, which must not look like a flaw of the attempt. */
export async function judgeHandIn({ lesson, step, attempt }: TaskWithAttempt, cluster: UnseenCluster): Promise<Judgement> {
  let hasFailed = false;
  const observed: UnseenCluster = {
    get state() {
      return cluster.state;
    },
    send: (command) => cluster.send(command).then((reply) => ((hasFailed ||= !reply), reply)),
    play: () => cluster.play(),
    onWatchMet: () => {},
  };
  cluster.onWatchMet = (met) => observed.onWatchMet(met);
  const played = playedLessons.get(lesson.steps[step]) ?? (await playUpTo(lesson, step, observed));
  const judgement = await judgeInRevision(attempt, played, observed);
  if (hasFailed) throw new WordedError(() => t("The simulation is not running."));
  playedLessons.set(lesson.steps[step], played);
  return judgement;
}

async function judgeInRevision(attempt: Attempt, played: PlayedLesson, cluster: UnseenCluster): Promise<Judgement> {
  const { ofLesson, mistakes } = played;
  if (!ofLesson) return unplayable(isOtherRun);
  if (!needsMigration(attempt.run, cluster.state.hello)) return judgeAttempt(attempt, ofLesson, played, cluster);
  const migrated = await migrateAttempt(attempt, ofLesson, played, cluster);
  if (!migrated) return unplayable(isOtherRun);
  return { ...(await judgeAttempt(migrated.attempt, ofLesson, played, cluster)), migrated: { ...migrated, mistakes } };
}

/** Gives the student's actions to the lesson's own run, one after the other, while the task's conditions are watched. */
async function judgeAttempt(claimed: Attempt, ofLesson: Run, played: PlayedLesson, cluster: UnseenCluster): Promise<Judgement> {
  const task = played.lesson.steps[played.stepIndex].task!;
  // The lesson decides whether a task can begin anywhere else.
  const earlier = stepsThatLeadTo(played.lesson, played.stepIndex);
  const attempt = earlier.length > 0 ? claimed : { ...claimed, start: ofLesson };
  const { run, start } = attempt;
  if (!continuesLesson(ofLesson, attempt)) return unplayable(isOtherRun);
  if (isSamePosition(ofLesson, run)) return unplayable(() => t("Nothing happens in this attempt."));
  const added = readersActions(ofLesson, run);
  if (added.length > handInCommandsMax) {
    return unplayable(() => t("The attempt has more than the limit of {count} commands.", { count: handInCommandsMax }));
  }

  const succeeds = async (command: CommandInit): Promise<boolean> => (await cluster.send(command))?.failure === "";
  const given: Given[] = [];
  const give = async (isBeforeTask: boolean, end: RunPosition): Promise<boolean> => {
    for (const action of added.filter((index) => index < start.actionsDone === isBeforeTask).map((index) => run.actions[index])) {
      if (!(await goTo(cluster, action.atMicros, action.afterStep))) return false;
      const { state } = cluster;
      given.push({ action: { ...action, atMicros: state.status!.nowMicros }, limits: limitsOf(state.cluster, state.hello), isBeforeTask });
      if (!(await succeeds({ case: "act", value: { action } }))) return false;
    }
    return goTo(cluster, end.nowMicros, end.steps);
  };
  const losses = task.failures.filter(({ isFinal }) => isFinal);
  const watches = [task.check.text, ...losses.map(({ condition }) => condition)].map((condition, at) => ({ id: at + 1, condition }));
  const met: number[] = [];
  cluster.onWatchMet = ({ id }) => met.push(id);
  const isPlayed =
    (await succeeds({ case: "reset", value: { run: ofLesson, restorePosition: true } })) &&
    (await give(true, start)) &&
    (await succeeds({ case: "setWatches", value: { watches } })) &&
    (await give(false, run));
  if (!isPlayed) return unplayable(isOtherRun);

  const inTask = given.filter(({ isBeforeTask }) => !isBeforeTask);
  return {
    flaw:
      brokenEarlierRule(earlier, given.slice(0, given.length - inTask.length), played) ??
      brokenRule(task, inTask, cluster.state.status!.nowMicros) ??
      (met[0] === watches[0].id ? null : whyUnsolved(losses[met[0] - 2])),
    commands: given.map(({ action, limits, isBeforeTask }) => ({
      micros: Number(action.atMicros),
      text: printAction(action, limits),
      isBeforeTask,
    })),
    hasOwnStart: !isSamePosition(ofLesson, start),
    endSeq: cluster.state.cluster.seq,
  };
}

/** It is not known in which of the earlier tasks a command was given, so one of them has to allow it. */
function brokenEarlierRule(earlier: readonly Step[], given: readonly Given[], { lesson, stepIndex }: PlayedLesson): Wording | null {
  const scripts = lesson.steps.slice(lesson.steps.indexOf(earlier[0]) + 1, stepIndex + 1).flatMap(({ script }) => script);
  // Any command can be given in a step without a task, and the lesson's own would be among them.
  if (earlier.some(({ task }) => !task) || scripts.some(({ kind }) => kind === "command")) return null;
  const rules = earlier.map(({ task }) => task!.rules);
  const isAllowed = ({ action, limits }: Given): boolean => rules.some((rule) => !taskRefusal(rule, [action], 0, limits));
  const isFair = given.every(isAllowed) && given.length <= rules.reduce((sum, { commandsMax }) => sum + (commandsMax || Infinity), 0);
  return isFair ? null : () => t("The commands before this task break the rules of the earlier tasks.");
}

function brokenRule(task: Task, given: readonly Given[], endMicros: bigint): Wording | null {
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
  const isLate = isSpent && endMicros - given.at(-1)!.action.atMicros > outcomeMicrosMax(task);
  return isLate ? () => t("After its last command, the attempt waits longer than the task allows.") : null;
}

function whyUnsolved(failure: Failure | undefined): Wording {
  if (failure) return () => joinSentences([t("This attempt is lost."), failure.reason]);
  return () => t("The task’s condition does not become true in this run.");
}
