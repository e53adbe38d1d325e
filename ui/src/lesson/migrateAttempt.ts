/** Carries an attempt at a task over from another revision, in which the lesson itself may have gone differently. */
import { create } from "@bufbuild/protobuf";
import { MigratedActionSchema, MigrationSchema, type Migration, type Run } from "../pb/sessionpb/v1/run_pb";
import { StepUnit } from "../pb/sessionpb/v1/session_pb";
import { handInCommandsMax, type Attempt } from "./attempt";
import type { UnseenCluster } from "./checkLesson";

/**
 * Gives the reader's actions, at their times, to the run with which the task begins today. If that
 * begins later than it did, the first of them wait for it. The core finds their messages. Resolves
 * with null if the attempt cannot be played.
 */
export async function migrateAttempt(
  { run, start }: Attempt,
  ofLesson: Run,
  cluster: UnseenCluster,
): Promise<{ attempt: Attempt; migration: Migration } | null> {
  const done = run.actions.slice(0, run.actionsDone);
  let first = Math.min(ofLesson.actionsDone, start.actionsDone);
  // A scene that repeats another one has actions that are still to come. Only those go by time alone.
  while (first < ofLesson.actions.length && done[first]?.byTime) first++;
  if (done.length - first > handInCommandsMax) return null;
  const reset = await cluster.send({ case: "reset", value: { run: ofLesson, restorePosition: true } });
  if (reset?.failure !== "") return null;

  const runAt = async (nowMicros: bigint): Promise<Run | null> => {
    // A violation can end a step early.
    while (nowMicros > cluster.state.status!.nowMicros) {
      const stepped = await cluster.send({ case: "step", value: { unit: StepUnit.TIME, nowMicros } });
      if (stepped?.failure !== "") return null;
    }
    const exported = await cluster.send({ case: "exportRun", value: {} });
    return exported?.result.case === "run" ? exported.result.value : null;
  };
  const migration = create(MigrationSchema, { fromRevision: run.config!.revision });
  const give = async (from: number, to: number, endMicros: bigint): Promise<Run | null> => {
    for (const [at, saved] of done.slice(from, to).entries()) {
      const reply = (await runAt(saved.atMicros)) && (await cluster.send({ case: "act", value: { action: saved } }));
      if (!reply) return null;
      const { failure } = reply;
      const message = saved.message || failure ? undefined : (await runAt(0n))?.actions.at(-1)?.message;
      if (!failure && !message) continue;
      const action = { ...saved, message: saved.message ?? message };
      migration.actions.push(create(MigratedActionSchema, { number: from + at + 1, action, failure }));
    }
    return runAt(endMicros);
  };
  const beforeTask = Math.max(first, start.actionsDone);
  const newStart = beforeTask > first ? await give(first, beforeTask, start.nowMicros) : ofLesson;
  // The attempt keeps the time that it had after its last action, even if that action had to wait.
  const waitedMicros = ofLesson.nowMicros > start.nowMicros ? ofLesson.nowMicros - start.nowMicros : 0n;
  const newRun = newStart && (await give(beforeTask, done.length, run.nowMicros + waitedMicros));
  return newRun && { attempt: { run: newRun, start: newStart }, migration };
}
