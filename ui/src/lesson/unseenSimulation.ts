/** A simulation in a worker of its own, on which a lesson is played while the page's run continues. */
import { applyFrame, noSessionState } from "../model/history/sessionState";
import { Simulation } from "../source/simulation/simulation";
import type { UnseenCluster } from "./checkLesson";

/** Rejects if the simulation fails, or if the signal comes first. Either way, the worker has ended. */
export async function withUnseenSimulation<T>(work: (cluster: UnseenCluster) => Promise<T>, signal?: AbortSignal): Promise<T> {
  signal?.throwIfAborted();
  let state = noSessionState;
  let onStart = (): void => {};
  let fail: (error: unknown) => void = () => {};
  const started = new Promise<void>((resolve) => (onStart = resolve));
  const failed = new Promise<never>((_, reject) => (fail = reject));
  signal?.addEventListener("abort", () => fail(signal.reason), { once: true });
  const cluster: UnseenCluster = {
    get state() {
      return state;
    },
    send: (command) => simulation.send(command),
    play: () => Promise.resolve(),
    onWatchMet: () => {},
  };
  const simulation = new Simulation({
    frame: (frame, reset) => {
      state = applyFrame(state, frame, reset);
      for (const met of frame.watchesMet) cluster.onWatchMet(met);
      onStart();
      return state;
    },
    update: (known) => (state = { ...state, ...known }),
    condition: (condition) => condition.kind === "failed" && fail(new Error(condition.sentence)),
    replayed: () => {},
  });
  try {
    simulation.start();
    return await Promise.race([started.then(() => work(cluster)), failed]);
  } finally {
    simulation.stop();
  }
}
