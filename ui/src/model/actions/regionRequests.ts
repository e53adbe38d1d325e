/** Requests that change a region. The caller sets the region in the header, see forRegion. */
import { create, type MessageInitShape } from "@bufbuild/protobuf";
import { PeerRole } from "../../pb/metapb/v1/metapb_pb";
import {
  ConfTransition,
  PeerChangeSchema,
  PeerChangeType,
  RaftCommandRequestSchema,
  type AdminRequestSchema,
  type PeerChange,
  type RaftCommandRequest,
} from "../../pb/raftcmdpb/v1/raftcmdpb_pb";

export type { PeerChange };

function adminRequest(request: MessageInitShape<typeof AdminRequestSchema>["request"]): RaftCommandRequest {
  return create(RaftCommandRequestSchema, { header: {}, admin: { request } });
}

/** [start, key) keeps the id; [key, end) is a new region. */
export function splitRegion(splitKey: Uint8Array): RaftCommandRequest {
  return adminRequest({ case: "split", value: { splitKey } });
}

/** 0: compact everything that is applied. */
export function compactLog(index = 0): RaftCommandRequest {
  return adminRequest({ case: "compactLog", value: { compactIndex: BigInt(index) } });
}

export function transferLeader(storeId: number): RaftCommandRequest {
  return adminRequest({ case: "transferLeader", value: { peer: { storeId: BigInt(storeId) } } });
}

export function changePeers(changes: readonly PeerChange[], { explicit = false, force = false } = {}): RaftCommandRequest {
  const transition = explicit ? ConfTransition.EXPLICIT : ConfTransition.UNSPECIFIED;
  return adminRequest({ case: "changePeers", value: { changes: [...changes], transition, force } });
}

export function leaveJoint(force = false): RaftCommandRequest {
  return adminRequest({ case: "changePeers", value: { leaveJoint: true, force } });
}

export function addVoter(storeId: number): PeerChange {
  return change(PeerChangeType.ADD_VOTER, storeId);
}

export function addLearner(storeId: number): PeerChange {
  return change(PeerChangeType.ADD_LEARNER, storeId);
}

/** Turns a learner into a voter. */
export function promotePeer(storeId: number): PeerChange {
  return change(PeerChangeType.ADD_VOTER, storeId, PeerRole.LEARNER);
}

/** Turns a voter into a learner. */
export function demotePeer(storeId: number): PeerChange {
  return change(PeerChangeType.ADD_LEARNER, storeId, PeerRole.VOTER);
}

export function removePeer(storeId: number): PeerChange {
  return change(PeerChangeType.REMOVE, storeId);
}

/** role: the member's present role. Stores ignore it, but it tells a promotion from an addition; see formatRequest. */
function change(type: PeerChangeType, storeId: number, role = PeerRole.UNSPECIFIED): PeerChange {
  return create(PeerChangeSchema, { type, peer: { storeId: BigInt(storeId), role } });
}
