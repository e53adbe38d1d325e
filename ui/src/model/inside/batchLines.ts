/** The operations of a write batch in words. Only the list of a batch imports this, because it needs the schemas of the store's records. */
import { fromBinary } from "@bufbuild/protobuf";
import { t, tc, tn } from "../../i18n";
import { BatchContentsSchema, BatchOperationType, KeyKind, type BatchOperation, type EngineKey } from "../../pb/insidepb/v1/batch_pb";
import { PeerState, type RaftApplyState, type RegionLocalState } from "../../pb/raftserverpb/v1/raftserverpb_pb";
import { formatBytes } from "../state/bytes";
import { entryFromProto } from "../state/reducer/fromProto";
import { regionFromProto } from "../state/regions";
import { describeResponse } from "../words/describe";
import { describeEntry } from "../words/describe/entries";
import { describeKeyRange, describeMembers, formatEpoch, storeName } from "../words/describe/names";
import { formatDuration, formatSeries, formatSize, joinClauses, joinFacts, withDetail, withRemark } from "../words/format";

export interface BatchLine {
  /** The method of engine.Batch, which is the same in every language. */
  readonly verb: string;
  readonly key: string;
  /** Empty unless the operation is a put or a copy. */
  readonly value: string;
  /** This many later operations are similar, and are left out. */
  readonly more: number;
}

/** The store of each peer. */
type PeerStores = ReadonlyMap<number, number>;

const verbs: Readonly<Record<BatchOperationType, string>> = {
  [BatchOperationType.UNSPECIFIED]: "",
  [BatchOperationType.PUT]: "put",
  [BatchOperationType.DELETE]: "delete",
  [BatchOperationType.DELETE_RANGE]: "delete range",
  [BatchOperationType.COPY]: "copy",
};

/** contents: an encoded BatchContents. */
export function batchLines(contents: Uint8Array, peers: PeerStores): BatchLine[] {
  return fromBinary(BatchContentsSchema, contents).operations.map((operation) => ({
    verb: verbs[operation.type],
    key: describeKey(operation.key!, operation.end),
    value: describeValue(operation, peers),
    more: operation.more,
  }));
}

function describeKey(key: EngineKey, end: EngineKey | undefined): string {
  const name = keyName(key, end);
  const region = key.regionId;
  if (key.staged) return t("{key}, staged for region {region}", { key: name, region });
  return region > 0n ? t("{key} of region {region}", { key: name, region }) : name;
}

function keyName(key: EngineKey, end: EngineKey | undefined): string {
  switch (key.kind) {
    case KeyKind.USER:
      if (end) return withDetail(t("user keys"), describeKeyRange({ start: key.userKey, end: end.userKey }));
      return t("user key {key}", { key: userBytes(key.userKey, key.userKeySizeBytes) });
    case KeyKind.ENTRY:
      return end ? t("entries {first} to {last}", { first: key.number, last: end.number - 1n }) : t("entry {index}", { index: key.number });
    case KeyKind.RAFT_STATE:
      return t("raft state");
    case KeyKind.APPLY_STATE:
      return t("apply state");
    case KeyKind.CLIENT:
      return t("session {client}", { client: String(key.number) });
    case KeyKind.REGION:
      return tc("of a region", "record");
    case KeyKind.RESERVED_ID:
      return t("reserved id");
    case KeyKind.PEER_BOUND:
      return t("log, states and sessions");
    case KeyKind.STAGED_BOUND:
      return t("staged keys");
    case KeyKind.PROMISE:
      return t("length of this store's promises not to vote");
    case KeyKind.IDENT:
      return t("the store's identity");
    case KeyKind.UNSPECIFIED:
      return t("unknown");
  }
}

function describeValue({ type, key, value, valueSizeBytes, number }: BatchOperation, peers: PeerStores): string {
  if (type === BatchOperationType.COPY) return t("replaced by the staged keys of a snapshot");
  if (type !== BatchOperationType.PUT) return "";
  switch (value.case) {
    case "userValue":
      return joinFacts([userBytes(value.value, valueSizeBytes), t("revision {revision}", { revision: number })]);
    case "entry":
      return withDetail(t("term {term}", { term: value.value.term }), describeEntry(entryFromProto(value.value)));
    case "raftState": {
      const { term, vote, commit, lastIndex } = value.value;
      const voted = vote === 0n ? t("no vote") : t("vote {candidate}", { candidate: peerName(vote, peers) });
      return t("term {term}, {vote}, commit {commit}, last index {lastIndex}", { term, vote: voted, commit, lastIndex });
    }
    case "applyState":
      return describeApplyState(value.value, peers);
    case "region":
      return describeRegionState(value.value);
    case "client": {
      const { sequence, response } = value.value;
      return t("command {sequence} was answered: {answer}", { sequence, answer: describeResponse(response!, peers).text });
    }
    case "ident":
      return storeName(Number(value.value.storeId));
    case undefined:
      if (key!.kind === KeyKind.PROMISE) return formatDuration(Number(number));
      if (key!.kind === KeyKind.RESERVED_ID) return t("for the split key with the digest {digest}", { digest: number.toString(16) });
      return t("{size}, not shown", { size: formatSize(valueSizeBytes) });
  }
}

function describeApplyState(state: RaftApplyState, peers: PeerStores): string {
  const { appliedIndex, truncatedIndex, voters, votersOutgoing, learners, clientFloor } = state;
  const names = (ids: bigint[]): string => formatSeries(ids.map((id) => peerName(id, peers)));
  return joinClauses([
    t("applied up to {index}", { index: appliedIndex }),
    truncatedIndex > 0n && t("log compacted up to {index}", { index: truncatedIndex }),
    votersOutgoing.length > 0
      ? t("old {oldVoters}, new {newVoters}", { oldVoters: names(votersOutgoing), newVoters: names(voters) })
      : voters.length > 0 && tn(voters.length, "voter {stores}", "voters {stores}", { stores: names(voters) }),
    learners.length > 0 && tn(learners.length, "learner {stores}", "learners {stores}", { stores: names(learners) }),
    clientFloor > 0n && t("sessions up to {client} may have expired", { client: String(clientFloor) }),
  ]);
}

function describeRegionState(record: RegionLocalState): string {
  if (record.state === PeerState.UNINITIALIZED) return t("waits for a snapshot");
  const region = regionFromProto(record.region);
  const epoch = t("epoch {epoch}", { epoch: formatEpoch(region) });
  if (record.state === PeerState.TOMBSTONE) return joinClauses([t("tombstone of a removed peer"), epoch]);
  return joinClauses([describeKeyRange(region), epoch, describeMembers(region)]);
}

function peerName(id: bigint, peers: PeerStores): string {
  const store = peers.get(Number(id));
  return store ? storeName(store) : t("peer {peer}", { peer: id });
}

/** A user's key or value, of which the core may have sent only the beginning. */
function userBytes(shown: Uint8Array, sizeBytes: number): string {
  if (shown.length === sizeBytes) return formatBytes(shown);
  return withRemark(`${formatBytes(shown)}…`, t("{size} more", { size: formatSize(sizeBytes - shown.length) }));
}
