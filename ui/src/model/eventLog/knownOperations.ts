/** All known operations: those in the event log, and older ones that a check has returned. */
import type { Operation } from "../state/state";
import type { OperationSpan } from "./eventLog";

/** In ascending order of start, as both lists are. Remembered operations are newer than checked ones. */
export function mergeOperations(remembered: readonly OperationSpan[], checked: ReadonlyMap<number, Operation>): readonly OperationSpan[] {
  if (checked.size === 0) return remembered;
  const older: OperationSpan[] = [];
  const firstId = remembered[0]?.id ?? Infinity;
  for (const [id, operation] of checked) {
    // Newer operations that are not remembered belong to a branch that was left.
    if (id >= firstId) break;
    older.push({ id, operation, startedSeq: 0, endedSeq: 0 });
  }
  if (older.length === 0) return remembered;
  return [...older, ...remembered];
}
