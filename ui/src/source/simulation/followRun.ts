/** Lets a simulation go on as another one of the same run did. */
import { equals } from "@bufbuild/protobuf";
import { ActionSchema, ConfigSchema, type Run } from "../../pb/sessionpb/v1/run_pb";
import { Future, StepUnit } from "../../pb/sessionpb/v1/session_pb";
import type { Simulation } from "./simulation";

/** Reports whether a run has begun like another one, and has more actions or the same. */
export function continues(run: Run, before: Run): boolean {
  const isSame = run.version === before.version && equals(ConfigSchema, run.config!, before.config!);
  return isSame && before.actions.every((a, i) => run.actions[i] && equals(ActionSchema, a, run.actions[i]));
}

/**
 * Carries out the actions that a paused simulation lacks, and those only. Returns false if its run has another past, so that it has to be
 * replaced.
 */
export async function followRun(simulation: Simulation, run: Run): Promise<boolean> {
  const reply = await simulation.send({ case: "exportRun", value: {} });
  const own = reply?.result.case === "run" ? reply.result.value : null;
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
