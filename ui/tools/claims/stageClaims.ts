/** What the stage shows of the data: the values at the stores, and the client's answers that it calls stale. */
import { formatBytes } from "../../src/model/state/bytes";
import { listPeers, listRegions } from "../../src/model/state/regions";
import { chooseKeys, valueAt } from "../../src/model/state/shownKeys";
import { findMissedWrite } from "../../src/model/state/staleRead";
import type { Cluster, Operation } from "../../src/model/state/state";
import { ReadMode } from "../../src/pb/raftcmdpb/v1/raftcmdpb_pb";
import type { Truth } from "./situation";
import type { Note } from "./stateClaims";
import type { Moment } from "./whyClaims";

export function compareValues(page: Cluster, truth: Truth, note: Note): void {
  for (const { id: regionId } of listRegions(page)) {
    const peers = listPeers(page, regionId);
    for (const key of chooseKeys(peers, page.operations, [], 2)) {
      for (const peer of peers) {
        const shown = valueAt(peer, key);
        const actual = truth.peer(peer.storeId, regionId)?.keys.find((k) => k.key === key.key)?.value ?? null;
        note(
          shown === null ? "a store lacks a key" : "a store has a value",
          shown === undefined || shown === actual,
          () => `S${peer.storeId} shows ${key.key} = ${shown}, but has ${actual}`,
        );
      }
    }
  }
}

/** Checks an operation that has just ended, by the order of the events, which the page does not use. */
export function checkStaleness(id: number, { operations, config }: Cluster, log: readonly Moment[], truth: Truth, note: Note): void {
  const read = operations.find((o) => o.id === id);
  const missed = read && findMissedWrite(read, operations, operations.at(-1)?.id === operations.length);
  if (!read || !missed) return;
  const position = (kind: string, of: Operation): number =>
    log.findLastIndex(({ event }) => event.kind === kind && event.context.operation?.id === of.id);
  const began = position("operationStarted", read);
  const isConfirmed = operations.some(
    (o) =>
      o.response &&
      !o.response.header?.error &&
      o.request.requests.some(({ request: r }) => (r.case === "put" || r.case === "delete") && r.value.key === missed.key) &&
      position("operationEnded", o) < began,
  );
  const what = (): string => `operation ${id}, which is said to miss a write of ${formatBytes(missed.key)}`;
  note("a stale answer misses a write that was confirmed before it was asked for", began < 0 || isConfirmed, what);
  const isCorrectRaft = !truth.isUnsafe && config?.bugs.length === 0;
  note(
    "correct Raft only gives a stale answer to those who allow it",
    !isCorrectRaft || read.response?.header?.readMode === ReadMode.STALE,
    what,
  );
}
