/** Why a client got its response, or none. */
import { t } from "../../../i18n";
import type { Error as PbError } from "../../../pb/errorpb/v1/errorpb_pb";
import { ReadMode } from "../../../pb/raftcmdpb/v1/raftcmdpb_pb";
import { Role } from "../../../pb/sessionpb/v1/event_pb";
import { compareBytes } from "../../state/bytes";
import { storeName } from "../describe";
import { joinSentences } from "../format";
import type { LoggedEvent } from "../../eventLog/loggedEvent";
import { findLeader } from "../../state/regions";
import type { Operation } from "../../state/state";
import type { Explanation } from "./answer";
import { causeOf, replacedEntries } from "./causes";
import { explainLostContact } from "./contact";
import { explainLostQuorum, explainNoLeader } from "./elections";
import { becomes, bodyOf, type Past } from "./past";
import { findProposal, requestMessages, type Proposal } from "./request";

/** The event with which an operation began or ended. */
export function operationEvent(past: Past, kind: "operationStarted" | "operationEnded", id: number): LoggedEvent | undefined {
  return past.findLast(past.lastSeq + 1, (e) => e.kind === kind && e.context.operation?.id === id);
}

/** event: a client receives the response to its operation, or gives up. */
export function explainResponse(x: Explanation, event: LoggedEvent): void {
  const { past, regionId } = x;
  const { operation } = event.context;
  const response = bodyOf(event, "operationEnded")!.response;
  const started = operation ? operationEvent(past, "operationStarted", operation.id) : undefined;
  if (!operation || !response) return x.because(undefined);
  const missed = started && findMissedWrite(past, started, event);
  const since = started?.seq ?? past.firstSeq - 1;
  const proposal = findProposal(past, operation, regionId, since, event.seq);
  x.index = proposal?.index ?? 0;
  if (missed) explainStaleRead(x, event, missed);
  else x.add(event, undefined, requestMessages(past, operation.toStore, regionId, since, proposal));
  if (response.header?.error) explainError(x, event.seq, operation, response.header.error, started);
  else if (response.compareFailed) x.because(lastChangeOf(past, event, regionId, response.compareFailed.key));
  else if (!missed) x.because((proposal && findCommit(past, event, regionId, proposal)) ?? causeOf(past, event, x) ?? undefined);
  x.because(started);
  if (started && response.header?.readMode === ReadMode.READ_INDEX) explainFirstCommit(x, operation.toStore, started.seq, event.seq);
}

/** A new leader serves reads only after it has committed an entry of its own term. */
function explainFirstCommit(x: Explanation, leader: number, after: number, before: number): void {
  const { past, regionId } = x;
  const committed = past.findFirst(after, (e) => e.storeId === leader && e.regionId === regionId && e.kind === "committed", before);
  const peer = committed && past.peerBefore(committed.seq, leader, regionId);
  const first = peer?.entries.find((e) => e.term === peer.term);
  // With a changed rule, a leader may commit older entries before its own.
  const commitsFirst = first && peer!.commit < first.index && first.index <= bodyOf(committed!, "committed")!.index;
  if (commitsFirst) x.add(committed!, t("{leader} commits its first entry of term {term}. Before that, a leader serves no reads.", { leader: storeName(leader), term: first.term }));
}

/** A command in the log is answered once its entry is committed and applied. */
function findCommit(past: Past, event: LoggedEvent, regionId: number, { index }: Proposal): LoggedEvent | undefined {
  return past.findLast(event.seq, (e) => {
    const committed = e.storeId === event.storeId && e.regionId === regionId ? bodyOf(e, "committed") : undefined;
    return committed !== undefined && committed.indexBefore < index && index <= committed.index;
  });
}

function explainError(x: Explanation, seq: number, operation: Operation, { reason }: PbError, started: LoggedEvent | undefined): void {
  const { past, regionId } = x;
  const { toStore } = operation;
  switch (reason.case) {
    case "notLeader": {
      const leader = findLeader(past.stateBefore(seq), regionId);
      if (leader && leader.storeId !== toStore) x.because(past.findLast(seq, (e) => becomes(e, Role.LEADER, regionId, leader.storeId)));
      else explainNoLeader(x, seq);
      return;
    }
    case "timeout":
      return explainWaiting(x, seq, operation, started);
    case "staleCommand":
      return x.because(past.findLast(seq, (e) => e.storeId === toStore && replacedEntries(past, e, regionId).length > 0));
    case "leaderTransferring":
      return x.because(past.findLast(seq, (e) => e.kind === "transferStarted" && e.storeId === toStore && e.regionId === regionId));
    case "storeStopped":
      return x.because(past.findLast(seq, (e) => (e.kind === "storeCrashed" || e.kind === "storeStopped") && e.storeId === toStore));
    case "staleEpoch":
    case "keyNotInRegion":
    case "regionNotFound":
      return x.because(past.findLast(seq, (e) => e.regionId === regionId && (e.kind === "regionChanged" || e.kind === "peerDestroyed") && e.storeId === toStore));
    case "quorumAtRisk":
      for (const { id } of reason.value.silent) explainLostContact(x, past.stateBefore(seq).peerStores.get(Number(id)) ?? 0, toStore, past.firstSeq - 1, seq);
  }
}

/** Adds why an operation has no response at an event: there is no leader, or the leader cannot commit. */
export function explainWaiting(x: Explanation, seq: number, operation: Operation, started: LoggedEvent | undefined): void {
  const { past, regionId } = x;
  const leader = findLeader(past.stateBefore(seq), regionId);
  if (!leader) return explainNoLeader(x, seq);
  const proposal = findProposal(past, operation, regionId, started?.seq ?? 0, seq);
  x.index = proposal?.index ?? 0;
  if (proposal) x.because(proposal.event);
  if (past.storeBefore(seq, leader.storeId)?.paused) x.because(past.findLast(seq, (e) => e.kind === "storePaused" && e.storeId === leader.storeId));
  else explainLostQuorum(x, leader, seq);
}

/** The response to a write that was newer than what a read returned, although it came before the read began. */
function findMissedWrite(past: Past, started: LoggedEvent, ended: LoggedEvent): LoggedEvent | undefined {
  const header = bodyOf(ended, "operationEnded")!.response?.header;
  const keys = (started.context.operation?.request.requests ?? []).flatMap(({ request: r }) => (r.case === "get" ? [r.value.key] : []));
  if (keys.length === 0 || !header || header.error || header.index === 0n) return undefined;
  return past.findLast(started.seq, (e) => {
    const written = bodyOf(e, "operationEnded")?.response;
    if (!written?.header || written.header.error || written.compareFailed || written.header.regionId !== header.regionId || written.header.index <= header.index) return false;
    const changes = (e.context.operation?.request.requests ?? []).flatMap(({ request: r }) => (r.case === "put" || r.case === "delete" ? [r.value.key] : []));
    return changes.some((key) => keys.some((k) => compareBytes(k, key) === 0));
  });
}

/** event: the response to a read that missed a write. */
function explainStaleRead(x: Explanation, event: LoggedEvent, missed: LoggedEvent): void {
  const operation = event.context.operation!;
  const { header } = bodyOf(event, "operationEnded")!.response!;
  const index = bodyOf(missed, "operationEnded")!.response!.header!.index;
  const how = describeStaleRead(storeName(operation.toStore), header!.readMode, operation.request.header?.readMode);
  x.add(event, joinSentences([how, t("It has applied entry {applied}, but the newest value is in entry {index}.", { applied: header!.index, index })]));
  x.because(missed);
}

function describeStaleRead(store: string, mode: ReadMode, modeWanted: ReadMode | undefined): string {
  if (mode === ReadMode.LEASE) return t("{store} still trusts its lease and asks nobody.", { store });
  if (modeWanted === ReadMode.STALE) return t("The command allows a stale read, so {store} asks nobody.", { store });
  if (mode === ReadMode.STALE) return t("{store} asks no quorum whether it still leads.", { store });
  return t("{store} has confirmed that it leads, but lacks an acknowledged write.", { store });
}

function lastChangeOf(past: Past, before: LoggedEvent, regionId: number, key: Uint8Array): LoggedEvent | undefined {
  return past.findLast(before.seq, (e) => e.regionId === regionId && bodyOf(e, "applied")?.changes.some((c) => compareBytes(c.key, key) === 0) === true);
}
