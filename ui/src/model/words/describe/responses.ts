/** Describes responses and errors. */
import { t, tn } from "../../../i18n";
import { Outcome, type Error as PbError } from "../../../pb/errorpb/v1/errorpb_pb";
import { PeerRole, type Peer as PbPeer } from "../../../pb/metapb/v1/metapb_pb";
import {
  ReadMode,
  type AdminResponse,
  type RaftCommandResponse,
  type Response,
  type StoreStats,
} from "../../../pb/raftcmdpb/v1/raftcmdpb_pb";
import { formatBytes } from "../../state/bytes";
import { formatDuration, joinClauses, joinFacts, joinSentences, withDetail, withRemark } from "../format";
import { regionFromProto } from "../../state/regions";
import type { Region } from "../../state/state";
import { describeKeyRange, describeMembers, fromCoreWithNames, listStores, storeName } from "./names";
import { quoteBytes } from "../../state/requests";

export interface ResponseDescription {
  /** good: applied; bad: not applied; unsure: unknown. */
  readonly tone: "good" | "bad" | "unsure";
  readonly text: string;
  /** The store to send the command to instead, if the response names it. */
  readonly leader: number;
  /** The region that has the command's keys instead, if the response names it. */
  readonly region: number;
  /** How a read was served, and at which entry; empty for other commands. */
  readonly readDetail: string;
}

function newDescription(tone: ResponseDescription["tone"], text: string, more: Partial<ResponseDescription> = {}): ResponseDescription {
  return { tone, text, leader: 0, region: 0, readDetail: "", ...more };
}

/** Describes a response: "ok", "Kyoto", "not found", "not leader → S3". */
export function describeResponse(response: RaftCommandResponse, peers: ReadonlyMap<number, number> = new Map()): ResponseDescription {
  const error = response.header?.error;
  if (error) return describeError(error, peers);
  if (response.compareFailed) {
    const c = response.compareFailed;
    const values = { key: quoteBytes(c.key), value: quoteBytes(c.value) };
    return newDescription("bad", c.found ? t("condition failed: {key} is {value}; nothing changed", values) : t("condition failed: {key} does not exist; nothing changed", values));
  }
  if (response.status) return newDescription("good", describeStatus(response, peers));
  if (response.admin) return newDescription("good", describeAdminResponse(response.admin));
  // Only a read of all regions names none.
  const region = response.header?.regionId ?? 0n;
  const text = joinClauses(response.responses.map((r) => describeResult(r, region))) || t("ok");
  const repeated = response.header?.repeatedResponse ? t("a retry: this is the first response") : "";
  return newDescription("good", withRemark(text, repeated), { readDetail: describeReadMode(response) });
}

function describeResult({ response: r }: Response, region: bigint): string {
  switch (r.case) {
    case "get":
      return r.value.found ? formatValue(r.value.value) : t("not found");
    case "seek":
      if (r.value.found) return `${quoteBytes(r.value.key)} = ${formatValue(r.value.value)}`;
      return region > 0n ? t("no key there or after in region {region}", { region }) : t("no key there or after");
    case "scan": {
      const pairs = r.value.pairs.map((p) => `${quoteBytes(p.key)} = ${formatValue(p.value)}`);
      if (pairs.length === 0) return region > 0n ? t("no keys in region {region}", { region }) : t("no keys");
      return r.value.more ? joinFacts([...pairs, "…"]) : withRemark(joinFacts(pairs), region > 0n ? t("all in region {region}", { region }) : "");
    }
    case "delete":
      return r.value.found ? t("ok") : t("ok, there was no such key");
    default:
      return t("ok");
  }
}

function formatValue(value: Uint8Array): string {
  return formatBytes(value, 120);
}

function describeStatus(response: RaftCommandResponse, peers: ReadonlyMap<number, number>): string {
  const own = response.status?.peer;
  const status = describeDetail(response, peers);
  if (!own) return status;
  const values = { store: storeName(Number(own.storeId)), region: response.header?.regionId ?? 0n, status };
  if (own.id === 0n) return t("{store} has no peer of region {region}", values);
  if (!response.status?.detail) return t("{store} waits for its first snapshot of region {region}", values);
  return own.role === PeerRole.LEARNER ? t("{store}, a learner: {status}", values) : withDetail(values.store, status);
}

function describeDetail({ status }: RaftCommandResponse, peers: ReadonlyMap<number, number>): string {
  if (status?.stats) return describeStoreStats(status.stats);
  const leaderId = storeIdOfPeer(status?.leader, peers);
  const leader = leaderId > 0 ? t("leader {store}", { store: storeName(leaderId) }) : t("no known leader");
  if (!status?.detail) return leader;
  const { term, firstIndex, lastIndex, commit, applied } = status.detail;
  return joinFacts([leader, t("term {term}, log {firstIndex} … {lastIndex}, committed {commit}, applied {applied}", { term, firstIndex, lastIndex, commit, applied })]);
}

function describeAdminResponse(answer: AdminResponse): string {
  const r = answer.response;
  switch (r.case) {
    case "changePeers":
      return withDetail(t("ok"), r.value.region ? describeMembers(regionFromProto(r.value.region)) : "");
    case "split":
      return withDetail(t("ok"), joinFacts([r.value.left, r.value.right].map((half) => half && regionWithRange(regionFromProto(half)))));
    case "compactLog":
      return t("ok: the log begins at entry {index}", { index: r.value.firstIndex });
    case "transferLeader":
      return t("transferring leadership to {store}", { store: storeName(Number(r.value.peer?.storeId ?? 0n)) });
    default:
      return t("ok");
  }
}

function regionWithRange(region: Region): string {
  return t("region {region} {range}", { region: region.id, range: describeKeyRange(region) });
}

/** How a read was served: "read at entry 12, within the lease". */
function describeReadMode(response: RaftCommandResponse): string {
  const header = response.header;
  if (!header || header.readMode === ReadMode.UNSPECIFIED || !response.responses.some(isRead)) return "";
  const single = header.index > 0n;
  const served = (how: string): string => joinFacts([single ? t("read at entry {index}", { index: header.index }) : t("read region by region"), how]);
  switch (header.readMode) {
    case ReadMode.READ_INDEX:
      if (header.soleVoter) return served(single ? t("the leader was the only voter and asked nobody") : t("each leader was its region's only voter and asked nobody"));
      return served(single ? t("the leader was confirmed by a quorum") : t("each leader was confirmed by a quorum"));
    case ReadMode.LEASE:
      return served(t("within the lease"));
    case ReadMode.STALE:
      return served(t("may be out of date"));
    case ReadMode.LOG:
      return served(t("through the log"));
    default:
      return "";
  }
}

function isRead(response: Response): boolean {
  const kind = response.response.case;
  return kind === "get" || kind === "seek" || kind === "scan";
}

function describeStoreStats({ regions, leaders, hibernating, uninitialized, snapshotsSending, snapshotsReceiving }: StoreStats): string {
  return joinFacts([
    tn(regions, "{count} region", "{count} regions"),
    tn(leaders, "{count} leader", "{count} leaders"),
    hibernating > 0 && t("{regions} hibernating", { regions: hibernating }),
    uninitialized > 0 && t("{regions} waiting for a snapshot", { regions: uninitialized }),
    snapshotsSending > 0 && tn(snapshotsSending, "sends {count} snapshot", "sends {count} snapshots"),
    snapshotsReceiving > 0 && tn(snapshotsReceiving, "receives {count} snapshot", "receives {count} snapshots"),
  ]);
}

function describeError(error: PbError, peers: ReadonlyMap<number, number>): ResponseDescription {
  const may = error.outcome === Outcome.MAY_APPLY;
  const result = (text: string, more?: Partial<ResponseDescription>) => newDescription(may ? "unsure" : "bad", text, more);
  const r = error.reason;
  switch (r.case) {
    case "notLeader": {
      const leader = storeIdOfPeer(r.value.leader, peers);
      const refusal = leader > 0 ? t("not leader → {leader}", { leader: storeName(leader) }) : t("not leader, and no leader is known");
      return result(joinClauses([refusal, may && t("it may still be applied")]), { leader });
    }
    case "timeout":
      if (!may) return result(fromCoreWithNames(error.message));
      return result(t("no response in {duration}: outcome unknown", { duration: formatDuration(Number(r.value.waitedMicros)) }));
    case "staleCommand":
      return result(t("not applied: a new leader replaced the entry"));
    case "storeStopped":
      return result(may ? t("the store went down; it may still be applied") : t("the store is down; nothing changed"));
    case "regionNotFound":
      return result(t("this store has no peer of region {region}", { region: r.value.regionId }));
    case "keyNotInRegion": {
      const range = describeKeyRange({ start: r.value.startKey, end: r.value.endKey });
      const right = Number(r.value.rightRegion?.id ?? 0n);
      const refusal = t("{key} is not in region {region} ({range})", { key: quoteBytes(r.value.key), region: r.value.regionId, range });
      return result(joinClauses([refusal, right > 0 && t("region {region} has it", { region: right })]), { region: right });
    }
    case "staleEpoch": {
      const regions = joinClauses(r.value.currentRegions.map(regionFromProto).map((region) => joinFacts([regionWithRange(region), describeMembers(region)])));
      return result(regions ? t("not applied: the region has changed. Now: {regions}", { regions }) : t("not applied: the region has changed"));
    }
    case "confChangePending":
      return result(r.value.joint ? t("the configuration is joint: leave it first") : t("another membership change is in progress"));
    case "quorumAtRisk":
      return result(describeQuorumAtRisk(r.value.voters, listStores(r.value.silent.map((p) => storeIdOfPeer(p, peers)))));
    case "leaderTransferring":
      return result(t("the leader is transferring leadership to {store} and accepts no commands meanwhile", { store: storeName(storeIdOfPeer(r.value.peer, peers)) }));
    case "splitKeyRefused": {
      const range = describeKeyRange({ start: r.value.startKey, end: r.value.endKey });
      return result(t("cannot split at {key}: it must lie inside the region ({range}), after its first key", { key: quoteBytes(r.value.splitKey), range }));
    }
    case "compactionRefused": {
      const { compactIndex: index, firstIndex: first, appliedIndex: last } = r.value;
      if (last < first) return result(index > 0n ? t("entry {index} cannot be compacted: all applied entries already are", { index }) : t("nothing was compacted: all applied entries already are"));
      return result(index > 0n ? t("entry {index} cannot be compacted: entries {first} to {last} can be", { index, first, last }) : t("nothing was compacted: entries {first} to {last} can be", { first, last }));
    }
    case "leaseNotOffered":
      return result(t("lease reads are off: they need the options “lease reads” and “check quorum”"));
    default:
      return result(fromCoreWithNames(error.message) || t("refused"));
  }
}

function describeQuorumAtRisk(voters: number, stores: string): string {
  const refusal = stores
    ? tn(
        voters,
        "refused: the leader has not recently heard from {stores}, so the remaining {count} voter might have no quorum.",
        "refused: the leader has not recently heard from {stores}, so the remaining {count} voters might have no quorum.",
        { stores },
      )
    : tn(
        voters,
        "refused: too many members do not respond, so the remaining {count} voter might have no quorum.",
        "refused: too many members do not respond, so the remaining {count} voters might have no quorum.",
      );
  return joinSentences([refusal, t("To change the members anyway, use {flag}", { flag: "--force" })]);
}

function storeIdOfPeer(peer: PbPeer | undefined, peers: ReadonlyMap<number, number>): number {
  return peer ? Number(peer.storeId) || (peers.get(Number(peer.id)) ?? 0) : 0;
}
