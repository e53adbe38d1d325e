/** Decides when to ask whether a run of an older revision has met a corrected bug. Each question costs a replay of the run. */
import type { Status } from "../../pb/sessionpb/v1/session_pb";
import { operationOutcome } from "../state/operationOutcome";
import type { Operation } from "../state/state";

/** For one branch of one run. */
export class CorrectedBugOccasions {
  #hasOpened = false;
  #hasPlayedActions = false;
  #lastFailureMicros = 0;

  /** Reports whether the run has just been opened, has played its last saved action, or has failed a command of the user since. */
  take({ work, actionsAhead }: Status, operations: readonly Operation[]): boolean {
    if (work) return false;
    const opens = !this.#hasOpened;
    this.#hasOpened = true;
    // A saved run may have hundreds of commands that fail.
    if (actionsAhead > 0) return opens;

    const failureMicros = Math.max(this.#lastFailureMicros, ...operations.filter(isFailureOfUser).map((o) => o.endedMicros));
    const isOccasion = !this.#hasPlayedActions || failureMicros > this.#lastFailureMicros;
    this.#hasPlayedActions = true;
    this.#lastFailureMicros = failureMicros;
    return isOccasion;
  }
}

function isFailureOfUser(operation: Operation): boolean {
  return operation.workloadClient === 0 && operation.response !== null && operationOutcome(operation) !== "ok";
}
