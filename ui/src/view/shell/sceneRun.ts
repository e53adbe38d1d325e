/** Plays the lesson of a scene up to its moment, in a simulation of its own, so that the page's run continues until the scene is ready. */
import type { CatalogItem } from "../../lesson/catalog";
import { LessonPlayer } from "../../lesson/lessonPlayer";
import { parseLesson } from "../../lesson/parseLesson";
import { lessonUpTo } from "../../lesson/sceneLesson";
import type { Run } from "../../pb/sessionpb/v1/run_pb";
import { Simulation } from "../../source/simulation/simulation";
import { StateViewer } from "../../source/stateViewer";

export interface SceneRun {
  readonly run: Run;
  /** A command that is ready to be sent; empty: none. */
  readonly typed: string;
}

/** Rejects if the simulation fails, or the signal ends it. */
export async function playScene({ step }: CatalogItem, source: string, signal: AbortSignal): Promise<SceneRun> {
  let player: LessonPlayer | null = null;
  const viewer = new StateViewer();
  const simulation = new Simulation(viewer);
  const started = new Promise<void>((resolve, reject) => {
    viewer.changed = ({ frame }) => {
      for (const met of frame?.watchesMet ?? []) player?.watchMet(met);
      if (frame) resolve();
      else if (viewer.lastCondition.kind === "failed") reject(new Error(viewer.lastCondition.sentence));
    };
  });
  signal.throwIfAborted();
  signal.addEventListener("abort", () => simulation.stop());
  try {
    simulation.start();
    await started;
    const cluster = {
      get state() {
        return viewer.state;
      },
      send: simulation.send.bind(simulation),
      play: () => Promise.resolve(),
    };
    player = new LessonPlayer(lessonUpTo(parseLesson(source), step), cluster, () => {}, { instantly: true });
    await player.start(step - 1);
    const reply = await simulation.send({ case: "exportRun", value: {} });
    if (reply?.result.case !== "run") throw new Error("The simulation stopped.");
    return { run: reply.result.value, typed: player.step.typed };
  } finally {
    simulation.stop();
  }
}
