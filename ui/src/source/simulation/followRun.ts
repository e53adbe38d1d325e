/** Lets a simulation go on as another one of the same run did. */
import type { Run } from "../../pb/sessionpb/v1/run_pb";
import { Future, StepUnit } from "../../pb/sessionpb/v1/session_pb";
import { continues } from "./branchLists";
import type { Simulation } from "./simulation";

/**
 * Carries out the actions that a paused simulation lacks, and those only. Returns false if its run has another past, so that it has to be
 * replaced.
 */
export async function followRun(simulation: Simulation, run: Run): Promise<boolean> {
  // With its reply, the core is idle, and where the page is.
  const own = (await simulation.send({ case: "pause", value: {} })) && simulation.knownPosition?.run;
  if (!own || !continues(run, own)) return false;
  const next = run.actions[own.actions.length];
  if (!next) return true;
  const isPast = own.steps > next.afterStep || own.nowMicros > next.atMicros;
  const seq = isPast ? BigInt(simulation.events?.seqAt(Number(next.atMicros) - 1) ?? 0) : simulation.knownPosition!.seq;
  if (seq === 0n) return false;
  // What has happened after that without the actions does not count.
  await simulation.send({ case: "seek", value: { seq, nowMicros: isPast ? 0n : own.nowMicros, future: Future.DISCARD } });
  simulation.schedule(run);
  const done = await simulation.send({ case: "step", value: { unit: StepUnit.TIME, nowMicros: run.actions.at(-1)!.atMicros } });
  return done?.failure === "";
}
