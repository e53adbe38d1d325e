/** Which voters of a region could lead it now, and what would survive the loss of some of them. The claims checker verifies every sentence. */
import { t, tc, tn } from "../../i18n";
import { ProgressState } from "../../pb/raftcmdpb/v1/raftcmdpb_pb";
import { EntryType, Role } from "../../pb/sessionpb/v1/event_pb";
import { MessageType } from "../../pb/sessionpb/v1/fault_pb";
import { linkState } from "../linkState";
import { hasQuorum, isJoint, majorities, quorum, votersAll } from "../members";
import { findBlockingFilter, messageFate } from "../messageFate";
import { findEntry, findLeader, findPeer, findPeerOn, listRegions } from "../regions";
import type { Cluster, Entry, Peer, Region } from "../state";
import { failsBeforeSync, lacksAcknowledged } from "./commitBlockers";
import { listStores } from "./names";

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

/** Raft's order of logs: by the term of the last entry, then by length. */
function compareLogs(a: Peer, b: Peer): number {
  const term = (peer: Peer) => peer.entries.at(-1)?.term ?? 0;
  return term(a) - term(b) || a.lastIndex - b.lastIndex;
}

/** What would happen if some stores were lost for good, and the others had no faults. */
export function describeLoss(cluster: Cluster, regionId: number, lost: readonly number[]): readonly string[] {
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
  if (gone.length === 0) {
    const spare = voters.length - needed;
    if (spare === 0) return [voters.length === 1 ? t("The region has only one voter, which must not be lost.") : t("The region has only two voters, and neither must be lost.")];
    return [t("Any {spare} of the {voters} voters can be lost: the others still elect a leader, and committed entries survive.", { spare, voters: voters.length })];
  }
  if (left.length < needed) return [t("No leader can be elected: only {left} of {voters} voters are left, and {needed} are needed.", { left: left.length, voters: voters.length, needed })];
  return [t("The other stores still elect a leader."), ...describeSurvivors(cluster, regionId, left, gone)];
}

/** Whether some stores know different members, or have an entry that will change them. */
function isChanging(cluster: Cluster, region: Region, storeIds: readonly number[]): boolean {
  const peers = storeIds.flatMap((id) => findPeerOn(cluster, id, region.id) ?? []);
  return isJoint(region) || peers.some((p) => p.region.confVer !== region.confVer || p.entries.some((e) => e.index > p.applied && e.type === EntryType.CONF_CHANGE));
}

function describeSurvivors(cluster: Cluster, regionId: number, left: readonly number[], gone: readonly number[]): readonly string[] {
  const peerOn = (id: number) => findPeerOn(cluster, id, regionId)!;
  const peers = left.map(peerOn);
  const electable = peers.filter((p) => canWin(cluster, p, left));
  const all = [...peers, ...gone.map(peerOn).filter((p) => p && !p.uninitialized)];
  const newest = findLeader(cluster, regionId) ?? all.reduce((best, p) => (compareLogs(p, best) > 0 ? p : best));
  const arriving = cluster.messages.filter((m) => m.regionId === regionId && left.includes(m.to) && (m.type === MessageType.APPEND || m.type === MessageType.SNAPSHOT));
  const has = (peer: Peer, { index, term }: Entry) => index < peer.firstIndex || findEntry(peer, index)?.term === term;
  // While its disk is busy, a store may have received more than it has begun to write.
  const isBusy = cluster.stores.some((s) => left.includes(s.id) && s.writes.length > 0);
  const mayArrive = ({ index, term }: Entry) => isBusy || arriving.some((m) => m.type === MessageType.SNAPSHOT || m.entryTerms[index - m.index - 1] === term);
  const mayBeReplaced = ({ index, term }: Entry) => arriving.some((m) => (m.entryTerms[index - m.index - 1] ?? term) !== term);
  // Older entries survive with the newer ones after them.
  const firstInDoubt = newest.entries.findIndex((e) => !electable.every((p) => has(p, e)) || mayBeReplaced(e));
  const inDoubt = firstInDoubt < 0 ? [] : newest.entries.slice(firstInDoubt);
  const firstLost = inDoubt.findIndex((e) => !peers.some((p) => has(p, e)) && !mayArrive(e));
  const [unsure, missing] = firstLost < 0 ? [inDoubt, []] : [inDoubt.slice(0, firstLost), inDoubt.slice(firstLost)];
  const holders = missing.length > 0 ? gone.filter((id) => has(peerOn(id), missing[0])) : [];
  return [
    inDoubt.length === 0 ? t("All entries survive.") : inDoubt[0].index > 1 ? t("Entries up to {index} survive.", { index: inDoubt[0].index - 1 }) : t("No entry is sure to survive."),
    ...(unsure.length > 0 ? [describeUnsure(unsure[0].index, unsure.at(-1)!.index)] : []),
    ...(missing.length > 0 ? [describeLost(missing[0].index, missing.at(-1)!.index, holders)] : []),
  ];
}

function describeUnsure(first: number, last: number): string {
  if (first === last) return t("Entry {index} may be lost: not every store that could be elected has it.", { index: first });
  return t("Entries {first} to {last} may be lost: not every store that could be elected has them.", { first, last });
}

function describeLost(first: number, last: number, holders: readonly number[]): string {
  const stores = listStores(holders);
  if (first === last) return tn(holders.length, "Entry {index} is lost: only {stores} has it.", "Entry {index} is lost: only {stores} have it.", { index: first, stores });
  return tn(holders.length, "Entries {first} to {last} are lost: only {stores} has them.", "Entries {first} to {last} are lost: only {stores} have them.", { first, last, stores });
}
