/**
 * The violations that the checks have found in a run, and the assumptions of Raft that the run has violated. Both are
 * kept apart from the cluster's state, because they stay known after going back in time to look at the evidence.
 */
import type { Frame } from "../../pb/sessionpb/v1/session_pb";
import { violationFromProto } from "../state/reducer/fromProto";
import type { Violation } from "../state/state";

export interface AssumptionViolated {
  /** The event that reported it, or, if a keyframe did, a time by which it had happened. */
  readonly seq: number;
  readonly timeMicros: number;
  readonly reason: string;
}

export interface CheckResults {
  /** In ascending order. Only the first violations of a run are kept, because later ones may be consequences. */
  readonly violations: readonly Violation[];
  readonly assumptionsViolated: readonly AssumptionViolated[];
}

export const noCheckResults: CheckResults = { violations: [], assumptionsViolated: [] };

const checkResultsMax = 100;

/** sharedSeq: results up to this event also apply to the current branch. */
export function updateCheckResults(results: CheckResults, frame: Frame, sharedSeq = Infinity): CheckResults {
  let { violations, assumptionsViolated } = results;
  if (sharedSeq !== Infinity) {
    violations = violations.filter((v) => v.seq <= sharedSeq);
    assumptionsViolated = assumptionsViolated.filter((m) => m.seq <= sharedSeq);
  }
  for (const reason of frame.keyframe?.violatedAssumptions ?? []) {
    const { seq, timeMicros } = frame.keyframe!;
    assumptionsViolated = withAssumptionViolated(assumptionsViolated, { seq: Number(seq), timeMicros: Number(timeMicros), reason });
  }
  for (const event of frame.events) {
    const body = event.body;
    if (body.case === "violation") violations = withViolation(violations, violationFromProto(event, body.value));
    else if (body.case === "assumptionViolated") {
      const { seq, timeMicros } = event;
      assumptionsViolated = withAssumptionViolated(assumptionsViolated, { seq: Number(seq), timeMicros: Number(timeMicros), reason: body.value.reason });
    }
  }
  return violations === results.violations && assumptionsViolated === results.assumptionsViolated ? results : { violations, assumptionsViolated };
}

/** The same event is received again after going back in time. */
function withViolation(violations: readonly Violation[], violation: Violation): readonly Violation[] {
  if (violations.length >= checkResultsMax || violations.some((v) => v.seq === violation.seq && v.check === violation.check)) return violations;
  return [...violations, violation].sort((a, b) => a.seq - b.seq);
}

function withAssumptionViolated(all: readonly AssumptionViolated[], left: AssumptionViolated): readonly AssumptionViolated[] {
  const known = all.find((m) => m.reason === left.reason);
  if (known && known.seq <= left.seq) return all;
  if (!known && all.length >= checkResultsMax) return all;
  return [...all.filter((m) => m !== known), left].sort((a, b) => a.seq - b.seq);
}

/** The assumption that the run had violated before the violation; null if there was none. */
export function findViolatedAssumption(results: CheckResults, violation: Violation): AssumptionViolated | null {
  return results.assumptionsViolated.find((m) => m.seq < violation.seq) ?? null;
}
