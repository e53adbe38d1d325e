/** Carries an attempt at a task over from another revision, in which the lesson itself may have gone differently. */
import { create, equals } from "@bufbuild/protobuf";
import { ActionSchema, MigratedActionSchema, MigrationSchema, type Action, type Migration, type Run } from "../pb/sessionpb/v1/run_pb";
import { StepUnit } from "../pb/sessionpb/v1/session_pb";
import { handInCommandsMax, type Attempt, type RunPosition } from "./attempt";
import type { UnseenCluster } from "./checkLesson";
import type { Step } from "./lesson";

/**
 * How many of the stored actions before a task are the lesson's. It may have fewer today, because a line such as `drop 17` fails now.
 * If the reader could act in an earlier step, the lesson's end with the one that is its last today.
 */
function countLessonsActions(beforeTask: readonly Action[], ofLesson: Run, earlierSteps: readonly Step[]): number {
  if (!earlierSteps.some(({ task, typed }) => task || typed)) return beforeTask.length;
  const count = Math.min(ofLesson.actionsDone, beforeTask.length);
  const bare = (saved?: Action): Action => create(ActionSchema, { action: saved?.action });
  const last = bare(ofLesson.actions[ofLesson.actionsDone - 1]);
  const storedLast = beforeTask.findIndex((saved, at) => at >= count - 1 && equals(ActionSchema, bare(saved), last));
  return storedLast < 0 ? count : storedLast + 1;
}

/**
 * Gives the reader's actions, at their times, to the run with which the task begins today. If that
 * begins later than it did, the first of them wait for it. The core finds their messages. Resolves
 * with null if the attempt cannot be played. earlierSteps: those of the lesson before the task.
 */
export async function migrateAttempt(
  { run, start }: Attempt,
  ofLesson: Run,
  earlierSteps: readonly Step[],
  cluster: UnseenCluster,
): Promise<{ attempt: Attempt; migration: Migration } | null> {
  const done = run.actions.slice(0, run.actionsDone);
  let first = countLessonsActions(done.slice(0, start.actionsDone), ofLesson, earlierSteps);
  // A scene that repeats another one has actions that are still to come. Only those go by time alone.
  while (done[first]?.byTime) first++;
  if (done.length - first > handInCommandsMax) return null;
  const reset = await cluster.send({ case: "reset", value: { run: ofLesson, restorePosition: true } });
  if (reset?.failure !== "") return null;

  const goTo = async (nowMicros: bigint, steps: bigint): Promise<boolean> => {
    if (nowMicros < cluster.state.status!.nowMicros) return true;
    const stepped = await cluster.send({ case: "step", value: { unit: StepUnit.TIME, nowMicros, steps } });
    // A violation can end a step early.
    return stepped?.failure === "" && (cluster.state.status!.nowMicros >= nowMicros || goTo(nowMicros, steps));
  };
  const exportRun = async (): Promise<Run | null> => {
    const exported = await cluster.send({ case: "exportRun", value: {} });
    return exported?.result.case === "run" ? exported.result.value : null;
  };
  const migration = create(MigrationSchema, { fromRevision: run.config!.revision });
  const give = async (from: number, to: number, end: RunPosition): Promise<Run | null> => {
    for (const [at, saved] of done.slice(from, to).entries()) {
      const reply = (await goTo(saved.atMicros, saved.afterStep)) && (await cluster.send({ case: "act", value: { action: saved } }));
      if (!reply) return null;
      const { failure } = reply;
      const message = saved.message || failure ? undefined : (await exportRun())?.actions.at(-1)?.message;
      if (!failure && !message) continue;
      const action = { ...saved, message: saved.message ?? message };
      migration.actions.push(create(MigratedActionSchema, { number: from + at + 1, action, failure }));
    }
    return (await goTo(end.nowMicros, end.steps)) ? exportRun() : null;
  };
  const beforeTask = Math.max(first, start.actionsDone);
  const newStart = beforeTask > first ? await give(first, beforeTask, start) : ofLesson;
  // The attempt keeps the time that it had after its last action, even if that action had to wait.
  const waitedMicros = ofLesson.nowMicros > start.nowMicros ? ofLesson.nowMicros - start.nowMicros : 0n;
  const newRun = newStart && (await give(beforeTask, done.length, { ...run, nowMicros: run.nowMicros + waitedMicros }));
  return newRun && { attempt: { run: newRun, start: newStart }, migration };
}
