/** Which voters of a region could lead it now, and what would survive the loss of some of them. The claims checker verifies every sentence. */
import { t, tc, tn } from "../../../i18n";
import { ProgressState } from "../../../pb/raftcmdpb/v1/raftcmdpb_pb";
import { EntryType, Role } from "../../../pb/sessionpb/v1/event_pb";
import { MessageType } from "../../../pb/sessionpb/v1/fault_pb";
import type { Predict } from "../../decisions/forecast";
import { linkState } from "../../state/linkState";
import { hasQuorum, isJoint, majorities, quorum, votersAll } from "../../state/members";
import { findBlockingFilter, messageFate } from "../../state/messageFate";
import { findLeader, findPeer, findPeerOn, listRegions } from "../../state/regions";
import type { Cluster, Peer, Region } from "../../state/state";
import { failsBeforeSync, lacksAcknowledged } from "./commitBlockers";
import { listStores } from "./names";
import { compareLogs, describeSurvival, haveConflict } from "./survival";

/** What a voter could do now: "leads and can commit", "could lead", "its log is behind". */
export function describeVoter(cluster: Cluster, regionId: number, storeId: number): string {
  const store = cluster.stores.find((s) => s.id === storeId);
  const peer = findPeer(store, regionId);
  if (!store?.up) return tc("store", "down");
  if (store.paused) return tc("store", "paused");
  if (!peer || peer.uninitialized) return t("has no data yet");
  if (failsBeforeSync(store)) return t("will stop at its next sync");
  const leads = findLeader(cluster, regionId) === peer;
  const types = leads ? [MessageType.APPEND, MessageType.APPEND_RESPONSE] : [MessageType.VOTE, MessageType.VOTE_RESPONSE];
  const canReach = (id: number) => (canTalk(cluster, regionId, storeId, id, types) && !(leads && waitsForHeartbeat(cluster, peer, id))) || mayHaveVote(cluster, peer, id);
  const reached = votersAll(peer.region).filter((id) => id === storeId || canReach(id));
  const saving = reached.filter((id) => {
    const other = cluster.stores.find((s) => s.id === id)!;
    return !failsBeforeSync(other) && !(leads && lacksAcknowledged(peer, findPeer(other, regionId)));
  });
  if (leads) {
    if (!hasQuorum(majorities(peer.region, reached))) return t("leads, but reaches no majority");
    return hasQuorum(majorities(peer.region, saving)) ? t("leads and can commit") : t("leads, but no majority can save its entries");
  }
  if (!hasQuorum(majorities(peer.region, reached))) return t("reaches no majority");
  if (!hasQuorum(majorities(peer.region, saving))) return t("could not lead: no majority can save its vote");
  if (!votersAll(peer.region).includes(storeId)) return t("does not know that it is a voter");
  return canWin(cluster, peer, saving) ? t("could lead") : t("could not lead: its log is behind");
}

/** A leader that does not know where a follower's log ends sends it one append, and no more before it has responded, at least to a heartbeat. */
function waitsForHeartbeat(cluster: Cluster, leader: Peer, follower: number): boolean {
  const isProbed = leader.progress.some((p) => p.storeId === follower && p.state === ProgressState.PROBE);
  const isAnswered = cluster.messages.some((m) => m.regionId === leader.regionId && (m.from === follower || m.to === follower) && m.type !== MessageType.HEARTBEAT);
  return isProbed && !isAnswered && !canTalk(cluster, leader.regionId, leader.storeId, follower, [MessageType.HEARTBEAT, MessageType.HEARTBEAT_RESPONSE]);
}

/** Whether another store runs, a request reaches it, and its response comes back. */
function canTalk(cluster: Cluster, regionId: number, from: number, to: number, [request, response]: readonly MessageType[]): boolean {
  return cluster.stores.some((s) => s.id === to && s.up && !s.paused) && isOpen(cluster, regionId, from, to, request) && isOpen(cluster, regionId, to, from, response);
}

function isOpen(cluster: Cluster, regionId: number, from: number, to: number, type: MessageType): boolean {
  const { cut, clogged } = linkState(cluster.config, from, to);
  return !cut && !clogged && !findBlockingFilter(cluster.config, from, to, type, regionId);
}

/** Whether a candidate has a store's vote or can still get it in this term, although new requests may not arrive. */
function mayHaveVote(cluster: Cluster, { role, storeId, regionId, term, votes }: Peer, from: number): boolean {
  if (role !== Role.CANDIDATE) return false;
  const arrives = (type: MessageType, a: number, b: number) => cluster.messages.some((m) => m.type === type && m.from === a && m.to === b && m.regionId === regionId && m.term === term && !m.reject && messageFate(cluster, m) === "arrives");
  if (votes.includes(from) || arrives(MessageType.VOTE_RESPONSE, from, storeId)) return true;
  const voter = cluster.stores.find((s) => s.id === from);
  const peer = findPeer(voter, regionId);
  const isSaving = voter?.up === true && voter.writes.length > 0 && peer?.vote === storeId && peer.term === term;
  return (isSaving || arrives(MessageType.VOTE, storeId, from)) && isOpen(cluster, regionId, from, storeId, MessageType.VOTE_RESPONSE);
}

/** Whether enough of some stores would vote for a peer: those whose log is not newer. */
function canWin(cluster: Cluster, peer: Peer, stores: readonly number[]): boolean {
  const votes = stores.filter((id) => {
    const other = findPeerOn(cluster, id, peer.regionId);
    return id === peer.storeId || !other || compareLogs(peer, other) >= 0;
  });
  return hasQuorum(majorities(peer.region, votes));
}

/** What would happen if some stores were lost for good, and the others had no faults. */
export function describeLoss(cluster: Cluster, regionId: number, lost: readonly number[], predict: Predict): readonly string[] {
  const region = listRegions(cluster).find((r) => r.id === regionId)?.region;
  if (!region) return [];
  const voters = votersAll(region);
  const left = voters.filter((id) => !lost.includes(id));
  const empty = left.filter((id) => findPeerOn(cluster, id, regionId)?.uninitialized !== false);
  if (empty.length > 0) {
    return [tn(empty.length, "It depends on {stores}, which has no data of the region yet.", "It depends on {stores}, which have no data of the region yet.", { stores: listStores(empty) })];
  }
  if (isChanging(cluster, region, left)) return [t("The members are changing. What the other stores can do depends on how far the change gets.")];
  const gone = voters.filter((id) => lost.includes(id));
  const needed = quorum(voters.length);
  if (left.length < needed) return [t("No leader can be elected: only {left} of {voters} voters are left, and {needed} are needed.", { left: left.length, voters: voters.length, needed })];
  const peers = voters.flatMap((id) => findPeerOn(cluster, id, regionId) ?? []).filter((p) => !p.uninitialized);
  const survival = () => describeSurvival(cluster, peers, peers.filter((p) => left.includes(p.storeId)), needed, predict);
  if (gone.length > 0) return [t("The other stores still elect a leader."), ...survival()];
  return [describeTolerance(voters.length), ...(haveConflict(peers) ? survival() : [])];
}

function describeTolerance(voters: number): string {
  const spare = voters - quorum(voters);
  if (spare === 0) return voters === 1 ? t("The region has only one voter, which must not be lost.") : t("The region has only two voters, and neither must be lost.");
  return t("Any {spare} of the {voters} voters can be lost: the others still elect a leader, and committed entries survive.", { spare, voters });
}

/** Whether some stores know different members, or have an entry that will change them. */
function isChanging(cluster: Cluster, region: Region, storeIds: readonly number[]): boolean {
  const peers = storeIds.flatMap((id) => findPeerOn(cluster, id, region.id) ?? []);
  return isJoint(region) || peers.some((p) => p.region.confVer !== region.confVer || p.entries.some((e) => e.index > p.applied && e.type === EntryType.CONF_CHANGE));
}
