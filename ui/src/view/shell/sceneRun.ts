/** Plays the lesson of a scene up to its moment, in a simulation of its own, so that the page's run continues until the scene is ready. */
import type { CatalogItem } from "../../lesson/catalog";
import { LessonPlayer } from "../../lesson/lessonPlayer";
import { parseLesson } from "../../lesson/parseLesson";
import { lessonUpTo } from "../../lesson/sceneLesson";
import { applyFrame, noSessionState } from "../../model/history/sessionState";
import type { Run } from "../../pb/sessionpb/v1/run_pb";
import { Simulation } from "../../source/simulation/simulation";

export interface SceneRun {
  readonly run: Run;
  /** A command that is ready to be sent; empty: none. */
  readonly typed: string;
}

/** Rejects if the simulation fails. */
export async function playScene({ step }: CatalogItem, source: string): Promise<SceneRun> {
  let state = noSessionState;
  let player: LessonPlayer | null = null;
  let onStart = () => {};
  let onFailure = (_: Error) => {};
  const started = new Promise<void>((resolve, reject) => ([onStart, onFailure] = [resolve, reject]));
  const simulation = new Simulation({
    frame: (frame, reset) => {
      state = applyFrame(state, frame, reset);
      for (const met of frame.watchesMet) player?.watchMet(met);
      onStart();
      return state;
    },
    update: (known) => (state = { ...state, ...known }),
    condition: (condition) => condition.kind === "failed" && onFailure(new Error(condition.sentence)),
    replayed: () => {},
  });
  try {
    simulation.start();
    await started;
    const cluster = {
      get state() {
        return state;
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
