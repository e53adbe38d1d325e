/** Keeps what has happened in a second simulation as a branch of the run that it was forked from. */
import type { BranchEvents } from "../../../source/events/branchEvents";
import { isSameRun } from "../../../source/simulation/branchLists";
import type { Simulation } from "../../../source/simulation/simulation";

/** The events of the branch that a simulation is on. */
export function logOf(simulation: Simulation | null): BranchEvents | undefined {
  const { run, state } = simulation?.known ?? {};
  return run?.branch(state?.status?.branchId ?? 0)?.log;
}

/** Two calls at once would keep each other from finding the simulations idle. */
let last = Promise.resolve(0);

/** Returns the branch, which may have been there already; 0 if that is not possible now. keptId: the branch that an earlier call has added. */
export function keepAsBranch(main: Simulation, other: Simulation, keptId: number): Promise<number> {
  const runsBefore = main.known?.state.runs;
  const next = (): Promise<number> => keepWhenIdle(main, other, keptId, runsBefore);
  return (last = last.then(next, next));
}

async function keepWhenIdle(main: Simulation, other: Simulation, keptId: number, runsBefore: number | undefined): Promise<number> {
  let attempts = 5;
  // Once both have replied, they are idle, unless the user has asked for something else meanwhile.
  const replies = async (simulation: Simulation): Promise<boolean> => (await simulation.send({ case: "exportRun", value: {} })) !== null;
  do {
    if (!(await replies(main)) || !(await replies(other)) || main.known?.state.status?.playing) return 0;
  } while (!(main.isIdle && other.isIdle) && --attempts > 0);
  // A run that has begun meanwhile has nothing to do with the other simulation.
  if (attempts === 0 || main.known?.state.runs !== runsBefore) return 0;
  const there = logOf(other)!;
  const run = other.known!.run.run(other.known!.state.status!.branchId)!;
  const isDeleted = (id: number): boolean => main.known!.run.labels.get(id)?.deleted === true;
  const same = main.known!.run.known.find((b) => {
    if (isDeleted(b.id)) return false;
    const common = b.log.lastCommonSeq(there, there.startSeq);
    // One of them may have gone on for longer, but only without other actions.
    return b.id !== keptId && (common >= there.lastSeq || isSameRun(main.known!.run.run(b.id)!, run));
  });
  return same?.id ?? main.adopt(other, isDeleted(keptId) ? 0 : keptId);
}
