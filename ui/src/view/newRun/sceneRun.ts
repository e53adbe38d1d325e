/** Plays the lesson of a scene up to its moment, in a simulation of its own, so that the page's run continues until the scene is ready. */
import type { CatalogItem } from "../../lesson/catalog";
import { LessonPlayer } from "../../lesson/lessonPlayer";
import { parseLesson } from "../../lesson/parseLesson";
import { lessonUpTo } from "../../lesson/sceneLesson";
import { openedAt } from "../../lesson/stepFocus";
import { withUnseenSimulation } from "../../lesson/unseenSimulation";
import type { Run } from "../../pb/sessionpb/v1/run_pb";

export interface SceneRun {
  readonly run: Run;
  /** A command that is ready to be sent; empty: none. */
  readonly typed: string;
  /** The store whose inside the lesson shows; 0: none. */
  readonly opened: number;
}

/** Rejects if the simulation fails, or the signal ends it. */
export function playScene({ step }: CatalogItem, source: string, signal: AbortSignal): Promise<SceneRun> {
  return withUnseenSimulation(async (cluster) => {
    const player = new LessonPlayer(lessonUpTo(parseLesson(source), step), cluster, () => {}, { instantly: true });
    cluster.onWatchMet = (met) => player.watchMet(met);
    await player.start(step - 1);
    const reply = await cluster.send({ case: "exportRun", value: {} });
    if (reply?.result.case !== "run") throw new Error("The simulation stopped.");
    return { run: reply.result.value, typed: player.step.typed, opened: openedAt(player.lesson, step - 1) };
  }, signal);
}
