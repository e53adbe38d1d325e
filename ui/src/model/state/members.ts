/** Voters, learners and quorums of a region. A joint configuration needs a majority of both halves. */
import { PeerRole } from "../../pb/metapb/v1/metapb_pb";
import { Role } from "../../pb/sessionpb/v1/event_pb";
import type { Cluster, Member, Peer, Region, Store } from "./state";

export function isJoint(region: Region): boolean {
  return region.members.some(
    (m) => m.role === PeerRole.INCOMING_VOTER || m.role === PeerRole.DEMOTING_VOTER || m.role === PeerRole.LEAVING_VOTER,
  );
}

export const isVoter = ({ role }: Member): boolean => role === PeerRole.VOTER || role === PeerRole.INCOMING_VOTER;

/** Stores with a voter of the current configuration, or of the new half of a joint one. */
export function voters(region: Region): readonly number[] {
  return region.members.filter(isVoter).map((m) => m.storeId);
}

/** Stores with a voter of the old half of a joint configuration; empty if it is not joint. */
export function votersOld(region: Region): readonly number[] {
  if (!isJoint(region)) return [];
  return region.members.filter((m) => m.role !== PeerRole.LEARNER && m.role !== PeerRole.INCOMING_VOTER).map((m) => m.storeId);
}

/** Stores with a voter of either half. */
export function votersAll(region: Region): readonly number[] {
  return region.members.filter((m) => m.role !== PeerRole.LEARNER).map((m) => m.storeId);
}

export function learners(region: Region): readonly number[] {
  return region.members.filter((m) => m.role === PeerRole.LEARNER).map((m) => m.storeId);
}

export function memberOn(region: Region, storeId: number): Member | undefined {
  return region.members.find((m) => m.storeId === storeId);
}

export function quorum(count: number): number {
  return Math.floor(count / 2) + 1;
}

/** A majority that is needed, and the stores that have agreed so far. */
export interface Majority {
  readonly half: "only" | "old" | "new";
  readonly stores: readonly number[];
  readonly needed: number;
  readonly got: readonly number[];
}

/** One majority, or the two of a joint configuration, old half first. */
export function majorities(region: Region, agreed: readonly number[]): readonly Majority[] {
  const of = (half: Majority["half"], stores: readonly number[]): Majority => ({
    half,
    stores,
    needed: quorum(stores.length),
    got: stores.filter((s) => agreed.includes(s)),
  });
  const now = voters(region);
  return isJoint(region) ? [of("old", votersOld(region)), of("new", now)] : [of("only", now)];
}

export function hasQuorum(all: readonly Majority[]): boolean {
  return all.every((m) => m.stores.length > 0 && m.got.length >= m.needed);
}

/** A store's role in a region, as the page shows it. */
export type DisplayRole = "leader" | "candidate" | "pre-candidate" | "follower" | "learner" | "waiting" | "none" | "down";

/** The roles that only a voter can have. */
export const voterRoles: Readonly<Partial<Record<Role, DisplayRole>>> = {
  [Role.LEADER]: "leader",
  [Role.CANDIDATE]: "candidate",
  [Role.PRE_CANDIDATE]: "pre-candidate",
};

export function displayRole(store: Store, peer: Peer | undefined): DisplayRole {
  if (!store.up) return "down";
  if (!peer) return "none";
  if (peer.uninitialized) return "waiting";
  return voterRoles[peer.role] ?? (isLearner(peer) ? "learner" : "follower");
}

export function isLearner(peer: Peer): boolean {
  return memberOn(peer.region, peer.storeId)?.role === PeerRole.LEARNER;
}

/** Reports whether the stores are members of another program's cluster, such as etcd. Ours have names only if those came with given logs. */
export function isForeign({ stores, config }: Cluster): boolean {
  return stores.some(({ name }) => name) && !config?.givenLogs.length;
}
