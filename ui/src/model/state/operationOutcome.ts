/** The outcome of an operation, as its client knows it. */
import { Outcome } from "../../pb/errorpb/v1/errorpb_pb";
import type { Operation } from "./state";

/** refused: certainly not applied; unknown: applied or not, the client cannot know. */
export type OperationOutcome = "open" | "ok" | "refused" | "unknown";

export function operationOutcome(operation: Operation): OperationOutcome {
  const { response } = operation;
  if (!response) return "open";
  const error = response.header?.error;
  // A failed condition is a response like any other.
  if (!error) return "ok";
  return error.outcome === Outcome.MAY_APPLY ? "unknown" : "refused";
}
