/** Carries an attempt at a task over from another revision, in which the lesson itself may have gone differently. */
import { create, equals } from "@bufbuild/protobuf";
import { ActionSchema, MigratedActionSchema, MigrationSchema, type Action, type Migration, type Run } from "../pb/sessionpb/v1/run_pb";
import { StepUnit } from "../pb/sessionpb/v1/session_pb";
import { handInCommandsMax, stepsThatLeadTo, type Attempt, type RunPosition } from "./attempt";
import type { UnseenCluster } from "./checkLesson";
import type { LessonPlayer } from "./lessonPlayer";

/** A player that has played its lesson up to the task. */
type PlayedLesson = Pick<LessonPlayer, "lesson" | "stepIndex" | "mistakes">;

/**
 * How many of the stored actions are the lesson's, if the reader's follow them. Each action that the lesson has today is looked up in
 * order. One of the same kind will do, because `crash leader` may hit another store. A line that fails today, such as `drop 17`, may have
 * worked when the actions were stored, so the search looks one action further for each such line.
 */
function countLessonsActions(stored: readonly Action[], ofLesson: Run, failedLines: number): number {
  const bare = ({ action }: Action): Action => create(ActionSchema, { action });
  let count = 0;
  for (const [at, today] of ofLesson.actions.slice(0, ofLesson.actionsDone).entries()) {
    const next = stored.slice(count, at + 1 + failedLines);
    const same = next.findIndex((saved) => equals(ActionSchema, bare(saved), bare(today)));
    count += 1 + (same >= 0 ? same : next.findIndex(({ action }) => action.case === today.action.case));
  }
  return count;
}

/** Lets time pass up to a position, unless the cluster is past that. Resolves with false if the core refuses. */
export async function goTo(cluster: UnseenCluster, nowMicros: bigint, steps: bigint): Promise<boolean> {
  if (nowMicros < cluster.state.status!.nowMicros) return true;
  const stepped = await cluster.send({ case: "step", value: { unit: StepUnit.TIME, nowMicros, steps } });
  const reached = cluster.state.status!;
  // A violation can end a step early.
  return stepped?.failure === "" && (reached.nowMicros >= nowMicros || goTo(cluster, nowMicros, steps));
}

/**
 * Gives the reader's actions, at their times, to the run with which the task begins today. If that
 * begins later than it did, the first of them wait for it. The core finds their messages. Resolves
 * with null if the attempt cannot be played.
 */
export async function migrateAttempt(
  { run, start }: Attempt,
  ofLesson: Run,
  played: PlayedLesson,
  cluster: UnseenCluster,
): Promise<{ attempt: Attempt; migration: Migration } | null> {
  const done = run.actions.slice(0, run.actionsDone);
  const atStart = done.slice(0, start.actionsDone);
  let first =
    stepsThatLeadTo(played.lesson, played.stepIndex).length > 0
      ? countLessonsActions(atStart, ofLesson, played.mistakes.length)
      : atStart.length;
  // A scene that repeats another one has actions that are still to come. Only those go by time alone.
  while (done[first]?.byTime) first++;
  if (done.length - first > handInCommandsMax) return null;
  const reset = await cluster.send({ case: "reset", value: { run: ofLesson, restorePosition: true } });
  if (reset?.failure !== "") return null;

  const exportRun = async (): Promise<Run | null> => {
    const exported = await cluster.send({ case: "exportRun", value: {} });
    return exported?.result.case === "run" ? exported.result.value : null;
  };
  const migration = create(MigrationSchema, { fromRevision: run.config!.revision });
  const give = async (from: number, to: number, end: RunPosition): Promise<Run | null> => {
    for (const [at, saved] of done.slice(from, to).entries()) {
      const reply =
        (await goTo(cluster, saved.atMicros, saved.afterStep)) && (await cluster.send({ case: "act", value: { action: saved } }));
      if (!reply) return null;
      const { failure } = reply;
      const message = saved.message || failure ? undefined : (await exportRun())?.actions.at(-1)?.message;
      if (!failure && !message) continue;
      const action = { ...saved, message: saved.message ?? message };
      migration.actions.push(create(MigratedActionSchema, { number: from + at + 1, action, failure }));
    }
    return (await goTo(cluster, end.nowMicros, end.steps)) ? exportRun() : null;
  };
  const beforeTask = Math.max(first, start.actionsDone);
  const newStart = beforeTask > first ? await give(first, beforeTask, start) : ofLesson;
  // The attempt keeps the time that it had after its last action, even if that action had to wait.
  const waitedMicros = ofLesson.nowMicros > start.nowMicros ? ofLesson.nowMicros - start.nowMicros : 0n;
  const newRun = newStart && (await give(beforeTask, done.length, { ...run, nowMicros: run.nowMicros + waitedMicros }));
  return newRun && { attempt: { run: newRun, start: newStart }, migration };
}
