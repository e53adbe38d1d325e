/** Finds reads whose answer is older than a write that had been confirmed before they began. */
import { compareBytes } from "./bytes";
import { operationOutcome } from "./operationOutcome";
import type { Operation } from "./state";

/** A key and its value; null: it does not exist. */
export interface Pair {
  readonly key: Uint8Array;
  readonly value: Uint8Array | null;
}

/** What an operation writes, if it is applied. */
export function writtenPairs({ request, response }: Operation): readonly Pair[] {
  if (response?.compareFailed) return [];
  return request.requests.flatMap(({ request: r }): Pair[] => {
    if (r.case === "put") return [r.value];
    return r.case === "delete" ? [{ key: r.value.key, value: null }] : [];
  });
}

export function readPairs({ request, response }: Operation): readonly Pair[] {
  return (response?.responses ?? []).flatMap(({ response: r }, at): Pair[] => {
    const asked = request.requests[at]?.request;
    if (r.case === "get" && asked?.case === "get") return [{ key: asked.value.key, value: r.value.found ? r.value.value : null }];
    if (r.case === "seek" && r.value.found) return [r.value];
    return r.case === "scan" ? r.value.pairs : [];
  });
}

const isSame = (a: Uint8Array | null, b: Uint8Array | null): boolean => (a && b ? compareBytes(a, b) === 0 : a === b);
const endedBefore = (a: Operation, b: Operation): boolean =>
  operationOutcome(a) === "ok" && a.id < b.id && a.endedMicros <= b.startedMicros;

function hasLowerIndex(a: Operation, b: Operation): boolean {
  const [first, second] = [a.response?.header, b.response?.header];
  return first !== undefined && first.regionId === second?.regionId && first.index > 0n && first.index < second.index;
}

/**
 * Returns the newer pair that a read has missed; null if its answer is not known to be stale. The indexes in the responses decide.
 * If the operations are all that the cluster has ever had, their order in time is enough, for example across a split.
 * missesWrite in core/condition has the same rule; its testdata/outdated.json tests both.
 */
export function findMissedWrite(read: Operation, operations: readonly Operation[], areAll: boolean): Pair | null {
  if (writtenPairs(read).length > 0) return null;
  for (const { key, value } of readPairs(read)) {
    const writes = operations
      .filter((o) => o.request.requests.some(({ request: r }) => (r.case === "put" || r.case === "delete") && isSame(r.value.key, key)))
      .flatMap((operation) => {
        const pair = writtenPairs(operation).findLast((p) => isSame(p.key, key));
        return pair && operationOutcome(operation) !== "refused" ? [{ operation, pair }] : [];
      });
    const sources = writes.filter((w) => isSame(w.pair.value, value));
    const missed = writes.findLast(({ operation: write, pair }) => {
      if (!endedBefore(write, read) || isSame(pair.value, value)) return false;
      const isBehind = (o: Operation): boolean => hasLowerIndex(o, write);
      // A repeated response is that of an earlier attempt, which may have been applied long before this one began.
      const isEarlier = (o: Operation): boolean => !write.response?.header?.repeatedResponse && endedBefore(o, write);
      // The value that was read may have been written again.
      if (!sources.every(({ operation: o }) => isEarlier(o) || isBehind(o) || o.startedMicros > read.endedMicros)) return false;
      return isBehind(read) || (areAll && (value === null || sources.length > 0));
    });
    if (missed) return missed.pair;
  }
  return null;
}
