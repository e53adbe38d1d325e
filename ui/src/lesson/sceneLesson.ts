/** Turns some steps of a lesson into a scene: a run that is paused just before something happens, with the actions that bring it about. */
import { eventsOfEventLog, momentMicrosMax, MomentReader } from "../model/words/moments/moments";
import type { Run } from "../pb/sessionpb/v1/run_pb";
import { StepUnit } from "../pb/sessionpb/v1/session_pb";
import type { KnownEvents } from "../source/source";
import type { CatalogItem } from "./catalog";
import type { UnseenCluster } from "./checkLesson";
import type { Lesson, Mistake } from "./lesson";
import { LessonPlayer } from "./lessonPlayer";
import { isClientRequest } from "./script";
import { openedAt } from "./stepFocus";

export interface SceneRun {
  /** Its position is where the scene opens. */
  readonly run: Run;
  /** The last event of its last moment that matters. */
  readonly keySeq: number;
  /** The store whose inside the lesson shows; 0: none. */
  readonly opened: number;
  readonly mistakes: readonly Mistake[];
}

/** Rejects if the simulation fails. */
export async function playScene(
  lesson: Lesson,
  { step, lastStep = step }: CatalogItem,
  cluster: UnseenCluster & { readonly events?: KnownEvents | null },
): Promise<SceneRun> {
  const steps = lesson.steps.slice(0, Math.max(step, lastStep)).map((each) => ({ ...each, question: null, task: null }));
  const [first, ...later] = steps.splice(step - 1);
  // It opens after the commands with which its step begins, except for a request of the client.
  const waits = [...first.script, null].findIndex(
    (line) => !line || line.kind === "until" || line.kind === "wait" || isClientRequest(line),
  );
  // A step that starts another cluster, or goes back, is no part of it.
  const leaves = [...later, null].findIndex((each) => !each || each.scene || each.script.some(({ kind }) => kind === "back"));
  const rest = [...first.script.slice(waits), ...later.slice(0, leaves).flatMap(({ script }) => script)];
  steps.push({ ...first, script: first.script.slice(0, waits) }, { ...first, scene: null, script: rest });

  const player = new LessonPlayer({ ...lesson, steps }, cluster, () => {}, { instantly: true });
  cluster.onWatchMet = (met) => player.watchMet(met);
  await player.start(step - 1);
  const [opening, { seq }] = [await exportRun(cluster), cluster.state.cluster];
  await player.next();
  const { actions, nowMicros } = await exportRun(cluster);
  const endSeq = cluster.state.cluster.seq;
  // The steps may end in the middle of a moment.
  await cluster.send({ case: "step", value: { unit: StepUnit.TIME, nowMicros: nowMicros + BigInt(momentMicrosMax) } });

  const opened = openedAt(lesson, step - 1);
  const events = cluster.events ?? eventsOfEventLog(cluster.state.eventLog);
  const key = new MomentReader(events, seq, { regionId: 1, opened })
    .readThrough(events, events.lastSeq)
    .moments.findLast(({ firstSeq }) => firstSeq <= endSeq);
  return { run: { ...opening, actions }, keySeq: key && key.seq > seq ? key.seq : endSeq, opened, mistakes: player.mistakes };
}

async function exportRun(cluster: UnseenCluster): Promise<Run> {
  const reply = await cluster.send({ case: "exportRun", value: {} });
  if (reply?.result.case !== "run") throw new Error("The simulation stopped.");
  return reply.result.value;
}
