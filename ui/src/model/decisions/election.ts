/** Who has voted for whom, and when an election is over without a winner. No event says that, so it is derived from the stores' states. */
import { Role, type Event } from "../../pb/sessionpb/v1/event_pb";
import { MessageType } from "../../pb/sessionpb/v1/fault_pb";
import type { Config } from "../../pb/sessionpb/v1/run_pb";
import { linkState } from "../state/linkState";
import { displayRole, hasQuorum, majorities, votersAll } from "../state/members";
import { findPeer, findPeerOn, listPeers } from "../state/regions";
import type { Cluster, Message, Peer, Store, Timer } from "../state/state";
import { decideLogOf } from "./logs";
import { checksQuorum } from "./ruleId";
import { refuseByTermOrVote } from "./vote";

export interface FailedElection {
  readonly regionId: number;
  readonly term: number;
  /** With all the votes that they can get. Empty if the last one has given up before that was clear. */
  readonly candidates: readonly Peer[];
}

export function runningPeers({ stores }: Cluster, regionId: number): Peer[] {
  return stores.flatMap((store) => (store.up && findPeer(store, regionId)) || []);
}

/** The timer that would make a store stand for election; null if it has none, or it is not known. A leader's starts no election. */
export function runningTimer(store: Store, regionId: number): Timer | null {
  const peer = findPeer(store, regionId);
  const mayCampaign = ["follower", "pre-candidate", "candidate"].includes(displayRole(store, peer));
  return peer && mayCampaign && peer.timer.timeoutTicks > 0 ? peer.timer : null;
}

export interface PeerCountdown extends Timer {
  readonly kind: "election timer" | "quorum check";
}

/**
 * What a peer's ticks lead to; null if they lead to nothing, or that is not known. Raft counts ticks and draws a timeout for every
 * peer, but a learner never campaigns, and a leader checks its quorum after the shortest election timeout, if at all.
 */
export function peerCountdown(store: Store, regionId: number, config: Config | null): PeerCountdown | null {
  const peer = findPeer(store, regionId);
  if (!peer || displayRole(store, peer) !== "leader") {
    const timer = runningTimer(store, regionId);
    return timer && { kind: "election timer", ...timer };
  }
  const isTimerKnown = peer.timer.timeoutTicks > 0;
  if (!checksQuorum(config) || !isTimerKnown) return null;
  return { kind: "quorum check", elapsedTicks: peer.timer.elapsedTicks, timeoutTicks: config!.raft!.electionTicksMin };
}

/** The store that a follower has chosen, while its term has a candidate or nobody has heard from the winner; otherwise 0. */
export function shownVote(cluster: Cluster, peer: Peer | undefined): number {
  if (peer?.role !== Role.FOLLOWER || peer.vote === 0 || peer.vote === peer.storeId) return 0;
  const ofTerm = runningPeers(cluster, peer.regionId).filter(({ term }) => term === peer.term);
  const isNews = ofTerm.every(({ role, leader }) => role === Role.LEADER || leader === 0);
  const matters = ofTerm.some(({ role }) => role === Role.CANDIDATE || (role === Role.LEADER && isNews));
  return matters && ofTerm.includes(peer) ? peer.vote : 0;
}

/** Reports whether a voter has yet to decide about a candidate, or its vote has yet to arrive. */
function isAwaited(cluster: Cluster, candidate: Peer, voterId: number): boolean {
  const { storeId, regionId, term, votes } = candidate;
  if (votes.includes(voterId)) return false;
  const flies = (type: MessageType, from: number, to: number): boolean =>
    cluster.messages.some(
      (m) => m.type === type && m.from === from && m.to === to && m.regionId === regionId && m.term === term && !m.reject,
    );
  if (flies(MessageType.VOTE_RESPONSE, voterId, storeId)) return true;
  const store = cluster.stores.find(({ id }) => id === voterId);
  if ((store?.up === false && !store.outOfReach) || linkState(cluster.config, voterId, storeId).cut) return false;
  const voter = findPeer(store, regionId);
  if (voter && refuseByTermOrVote({ term, from: storeId }, voter)) return false;
  if (voter?.term === term) {
    if (voter.vote === storeId) return true;
    if (decideLogOf(candidate, voter, cluster.config?.bugs)?.accepts === false) return false;
  }
  return !linkState(cluster.config, storeId, voterId).cut || flies(MessageType.VOTE, storeId, voterId);
}

function candidatesOf(cluster: Cluster, regionId: number, term: number): Peer[] {
  return runningPeers(cluster, regionId).filter((peer) => peer.role === Role.CANDIDATE && peer.term === term);
}

/** Reports whether a term has no candidate left that can win as things stand. */
function isOver(cluster: Cluster, regionId: number, term: number): boolean {
  return candidatesOf(cluster, regionId, term).every(
    (peer) => !hasQuorum(majorities(peer.region, peer.votes)) && !votersAll(peer.region).some((id) => isAwaited(cluster, peer, id)),
  );
}

function mayHaveHadLeader(cluster: Cluster, regionId: number, term: number): boolean {
  return listPeers(cluster, regionId).some((peer) => {
    const knowsLeader = peer.term === term && (peer.leader > 0 || peer.role === Role.LEADER);
    const hasEntry = peer.entries.findLast((e) => e.term <= term)?.term === term;
    const mayHaveCompactedEntry = (peer.snapshotTerm ?? 0) >= term;
    return knowsLeader || hasEntry || mayHaveCompactedEntry;
  });
}

/** The election that an event leaves without a winner. message: the one that the event is about. */
export function findFailedElection(before: Cluster, { body }: Event, after: Cluster, message: Message | null): FailedElection | undefined {
  const isVote = message?.type === MessageType.VOTE || message?.type === MessageType.VOTE_RESPONSE;
  const regionId = body.case === "roleChanged" ? Number(body.value.regionId) : isVote ? message.regionId : 0;
  if (regionId === 0 && body.case !== "storeCrashed" && body.case !== "settingsChanged") return undefined;
  const peers = [after, before].flatMap((cluster) =>
    regionId > 0 ? listPeers(cluster, regionId) : cluster.stores.flatMap((store) => store.peers),
  );
  for (const { regionId, storeId, term } of peers.filter(({ role }) => role === Role.CANDIDATE)) {
    const isNew = findPeerOn(before, storeId, regionId)?.term !== term;
    if (!isOver(after, regionId, term) || (!isNew && isOver(before, regionId, term))) continue;
    if (!mayHaveHadLeader(after, regionId, term)) return { regionId, term, candidates: candidatesOf(after, regionId, term) };
  }
  return undefined;
}
