/** A simulation in a worker of its own, on which a lesson is played while the page's run continues. */
import { Simulation } from "../source/simulation/simulation";
import { StateViewer } from "../source/stateViewer";
import type { UnseenCluster } from "./checkLesson";

/** Rejects if the simulation fails, or if the signal comes first. Either way, the worker has ended. options: see Simulation. */
export async function withUnseenSimulation<T>(
  work: (cluster: UnseenCluster) => Promise<T>,
  signal: AbortSignal,
  options?: { readonly isHurried: boolean },
): Promise<T> {
  signal.throwIfAborted();
  const viewer = new StateViewer();
  const simulation = new Simulation(viewer, options);
  const cluster: UnseenCluster & Pick<Simulation, "events"> = {
    get state() {
      return viewer.state;
    },
    get events() {
      return simulation.events;
    },
    send: (command) => simulation.send(command),
    play: () => Promise.resolve(),
    onWatchMet: () => {},
  };
  let working: Promise<void> | undefined;
  const done = new Promise<T>((resolve, reject) => {
    signal.addEventListener("abort", () => reject(signal.reason));
    viewer.changed = ({ frame }) => {
      for (const met of frame?.watchesMet ?? []) cluster.onWatchMet(met);
      if (viewer.lastCondition.kind === "failed") reject(new Error(viewer.lastCondition.sentence));
      else if (frame) working ??= Promise.resolve(cluster).then(work).then(resolve, reject);
    };
  });
  try {
    simulation.start();
    return await done;
  } finally {
    simulation.stop();
  }
}
