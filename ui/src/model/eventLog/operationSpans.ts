/** Client operations, each from start to response. */
import type { Cluster, Operation } from "../state/state";

/** An operation as an interval from start to response. */
export interface OperationSpan {
  readonly id: number;
  readonly operation: Operation;
  readonly startedSeq: number;
  /** 0 while the operation waits for its response. */
  readonly endedSeq: number;
}

/** Creates the span of an operation from a keyframe, which also has finished operations. */
export function newOperationSpan(operation: Operation, seq: number): OperationSpan {
  return { id: operation.id, operation, startedSeq: seq, endedSeq: operation.response ? seq : 0 };
}

/** The operations as they were known at an event. */
export function operationsAt(operations: readonly OperationSpan[], seq: number): readonly OperationSpan[] {
  return operations.filter((o) => o.startedSeq <= seq).map((o) => (o.endedSeq > seq ? withoutResponse(o) : o));
}

/** The operation as it was before its response. */
function withoutResponse(span: OperationSpan): OperationSpan {
  return { ...span, operation: { ...span.operation, response: null, endedMicros: 0 }, endedSeq: 0 };
}

/**
 * Leaves out the operations that began before a state and have no end, unless the state still waits for them. If events are missing, as
 * of a busy live cluster, their end may never come.
 */
export function withoutAbandoned(operations: readonly OperationSpan[], start: Cluster): OperationSpan[] {
  const waiting = new Set(start.operations.map((o) => o.id));
  return operations.filter((o) => o.endedSeq > 0 || o.startedSeq > start.seq || waiting.has(o.id));
}
