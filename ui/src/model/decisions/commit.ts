/** Why a leader commits an entry or not, which entries are committed, and which stores know that. */
import { Role } from "../../pb/sessionpb/v1/event_pb";
import { Bug } from "../../pb/sessionpb/v1/fault_pb";
import { hasQuorum, majorities, votersAll, type Majority } from "../state/members";
import { hasGaps, hasSeed } from "../state/origin";
import { findLeader, listPeers, termAt } from "../state/regions";
import type { Cluster, LogPosition, Peer } from "../state/state";
import { comparePositions } from "./logs";
import { isChanged } from "./ruleId";

export interface CommitDecision {
  /** What decides by the run's rule. "all" and "not all" are about every voter. */
  readonly reason: "majority" | "no majority" | "older term" | "all" | "not all";
  /** Undefined if that is not known: with a wrong quorum, only some of the voters count. */
  readonly commits: boolean | undefined;
  readonly paperCommits: boolean;
  /** The changed rule, if it decides. */
  readonly change?: Bug;
  readonly tallies: readonly Majority[];
  /** The voters that are not among the holders. */
  readonly missing: readonly number[];
}

/** Whether a leader commits an entry of some term, once it has heard that these stores hold it. */
export function decideCommit(leader: Peer, entryTerm: number, holders: readonly number[], bugs: readonly Bug[] = []): CommitDecision {
  const tallies = majorities(leader.region, holders);
  const missing = votersAll(leader.region).filter((id) => !holders.includes(id));
  const isOlder = entryTerm < leader.term;
  const facts = { tallies, missing, paperCommits: hasQuorum(tallies) && !isOlder };
  const changed = (bug: Bug): Bug | undefined => (bugs.includes(bug) ? bug : undefined);
  if (!hasQuorum(tallies)) {
    const change = changed(Bug.WRONG_QUORUM);
    return { ...facts, reason: "no majority", commits: change ? undefined : false, change };
  }
  const countsOlder = changed(Bug.COMMIT_OLDER_TERMS);
  if (isOlder && !countsOlder) return { ...facts, reason: "older term", commits: false };
  const needsAll = changed(Bug.COMMIT_NEEDS_ALL);
  if (needsAll && missing.length > 0) return { ...facts, reason: "not all", commits: false, change: needsAll };
  if (isOlder) return { ...facts, reason: "older term", commits: true, change: countsOlder };
  return { ...facts, reason: needsAll ? "all" : "majority", commits: true, change: needsAll };
}

/**
 * The voters that a leader counts for an entry. It counts itself once its own disk has the entry. newMatches: the match indexes that it
 * has learned since its progress was last shown.
 */
export function countedVoters(leader: Peer, index: number, newMatches?: ReadonlyMap<number, number>): number[] {
  return votersAll(leader.region).filter((id) => isCounted(leader, id, index, newMatches?.get(id)));
}

/** The same for one store, whether it is a voter or not. */
export function isCounted(leader: Peer, storeId: number, index: number, newMatch = 0): boolean {
  if (storeId === leader.storeId) return leader.syncedIndex >= index;
  const match = leader.progress.find((of) => of.storeId === storeId)?.match ?? 0;
  return Math.max(match, newMatch) >= index;
}

/** The stores whose disks have an entry, in the log or in a snapshot. */
export function storesWithDurableEntry(cluster: Cluster, regionId: number, entry: LogPosition): number[] {
  return listPeers(cluster, regionId)
    .filter((peer) => !peer.uninitialized && isDurable(peer, entry))
    .map(({ storeId }) => storeId);
}

function isDurable(peer: Peer, { index, term }: LogPosition): boolean {
  const snapshotIndex = peer.firstIndex - 1;
  if (index > snapshotIndex) return peer.syncedIndex >= index && termAt(peer, index) === term;
  // Until a received snapshot is synced, the disk has the old log. A snapshot that ends in an older term is of a conflicting log.
  return peer.syncedIndex >= snapshotIndex && (termAt(peer, snapshotIndex) ?? term) >= term;
}

/** Reports whether a snapshot of a newer term covers an entry's index. It does not show which entry it has there. */
export function isHiddenBySnapshot(cluster: Cluster, regionId: number, { index, term }: LogPosition): boolean {
  return listPeers(cluster, regionId).some(({ firstIndex, snapshotTerm = 0 }) => index < firstIndex && snapshotTerm > term);
}

/** known: the entry is committed, and its store knows that. unaware: it is committed, but its store does not know. */
export type CommitStatus = "known" | "unaware" | "uncommitted" | "unknown";

/** Where each status ends in one log. They follow each other in this order, and all later entries are uncommitted. */
export interface CommitBounds {
  /** The store's own commit index. */
  readonly commit: number;
  readonly committedThrough: number;
  readonly unknownThrough: number;
}

export function commitStatus({ commit, committedThrough, unknownThrough }: CommitBounds, index: number): CommitStatus {
  if (index <= commit) return "known";
  if (index <= committedThrough) return "unaware";
  return index <= unknownThrough ? "unknown" : "uncommitted";
}

/** The entries that a leader of a region has ever committed. They stay committed if a crash makes every store forget that. */
export class CommittedLog {
  /** The highest index that is known to be committed. */
  readonly index: number;
  readonly #cluster: Cluster;
  /** The newest committed entry whose term is known, and the peers that have it. Their logs are the committed one up to there. */
  readonly #end: LogPosition;
  readonly #holders: readonly Peer[];
  /** That entry and others that a leader has committed. If Raft's rules were broken, no single log has them all. */
  readonly #allEnds: readonly LogPosition[];
  /** No commit can have been missed. */
  readonly #isComplete: boolean;

  /** replacingStoreId: a store that is about to replace entries, so that its commit index may be about the new ones. */
  constructor(cluster: Cluster, regionId: number, replacingStoreId = 0) {
    const peers = listPeers(cluster, regionId);
    const point = cluster.commitPoints?.find((of) => of.regionId === regionId);
    const witnesses = peers.filter(({ storeId }) => storeId !== replacingStoreId);
    const ends = [point ?? { index: 0, term: 0 }, ...witnesses.map((peer) => committedEndOf(cluster, peer))];
    this.#cluster = cluster;
    this.index = Math.max(point?.index ?? 0, ...peers.map(({ commit }) => commit));
    const end = ends.reduce((newest, other) => (comparePositions(other, newest) > 0 ? other : newest));
    this.#end = end;
    this.#allEnds = point ? [end, point, ...(point.rivals ?? [])] : [end];
    this.#holders = peers.filter((peer) => termAt(peer, end.index) === end.term);
    // By Raft's rules, a leader's commit includes all earlier ones.
    const includesEarlier = !cluster.lacksEarlierCommits || areCommitsFinal(cluster);
    // A live leader can die before it has reported its last commit.
    this.#isComplete = hasSeed(cluster.config) && point !== undefined && point.term > 0 && includesEarlier;
  }

  /** The term of the committed entry at an index; undefined if there is none, or it is not known. */
  termAt(index: number): number | undefined {
    if (index > this.#end.index || this.#end.term === 0 || !logsMatch(this.#cluster)) return undefined;
    if (index === this.#end.index) return this.#end.term;
    return this.#holders.map((peer) => termAt(peer, index)).find((term) => term !== undefined);
  }

  boundsOf(peer: Peer): CommitBounds {
    // Another program's Raft may be wrong in any way, so one node's commit says nothing about another's log.
    if (this.#cluster.stores[0].inferred) return { commit: peer.commit, committedThrough: peer.commit, unknownThrough: peer.lastIndex };
    const isCommitted = (entry: LogPosition): boolean => entry.index <= peer.commit || this.#has(entry);
    const last = logsMatch(this.#cluster) ? peer.entries.findLast(isCommitted) : undefined;
    const committedThrough = Math.max(peer.commit, last?.index ?? 0);
    const rest = peer.lastIndex > committedThrough ? peer.entries.slice(committedThrough - peer.lastIndex) : [];
    const firstUncommitted = rest.find((entry) => this.#isUncommitted(peer, entry));
    return { commit: peer.commit, committedThrough, unknownThrough: firstUncommitted ? firstUncommitted.index - 1 : peer.lastIndex };
  }

  #has({ index, term }: LogPosition): boolean {
    const committedTerm = this.termAt(index);
    if (term === committedTerm) return true;
    // A changed rule has given the term a second leader, whose entry this is.
    if (committedTerm !== undefined && term === this.#end.term) return false;
    // Entries of one term come from one leader, which has committed all those before an end.
    return this.#allEnds.some((end) => term === end.term && index <= end.index);
  }

  /** Reports whether it is certain that nobody has committed an entry that is not known to be committed. */
  #isUncommitted({ region, regionId }: Peer, entry: LogPosition): boolean {
    const cluster = this.#cluster;
    if (entry.index <= this.index) return areCommitsFinal(cluster) && this.termAt(entry.index) !== undefined;
    if (this.#isComplete) return true;
    // The leader that has created the entry would be the first to know.
    if (findLeader(cluster, regionId)?.term === entry.term) return true;
    const seesAllDisks = !hasGaps(cluster) && cluster.stores.every(({ peers }) => peers.some(({ firstIndex }) => firstIndex > 0));
    return seesAllDisks && areCommitsFinal(cluster) && !hasQuorum(majorities(region, storesWithDurableEntry(cluster, regionId, entry)));
  }
}

/**
 * The last entry that a peer's log shows as committed. A follower's commit index may be ahead of the write that replaces its old entries.
 * By Raft's rules, the leader's end is then newer, and counts instead. With other rules, only what the follower has applied is certain.
 */
function committedEndOf(cluster: Cluster, peer: Peer): LogPosition {
  const index = peer.role === Role.LEADER || areCommitsFinal(cluster) ? peer.commit : Math.min(peer.commit, peer.applied);
  return { index, term: termAt(peer, index) ?? 0 };
}

/** Reports whether two logs that share an entry also share all earlier ones (§5.3). */
export function logsMatch({ config }: Cluster): boolean {
  return !isChanged("previous-entry", config?.bugs);
}

/** Reports whether Raft's promise holds that no committed entry is ever replaced. */
export function areCommitsFinal({ violations, config }: Cluster): boolean {
  return violations.length === 0 && !config?.bugs.length;
}

/** The status of one entry of a peer's log. */
export function findCommitStatus(cluster: Cluster, peer: Peer, index: number): CommitStatus {
  return commitStatus(new CommittedLog(cluster, peer.regionId).boundsOf(peer), index);
}

/** Reports whether a leader may commit an entry that no majority has. */
export function mayCommitWithoutMajority(bugs: readonly Bug[] = []): boolean {
  return bugs.includes(Bug.WRONG_QUORUM) || isChanged("acknowledged", bugs);
}

/** Reports whether an entry that a peer is about to lose is known to have been committed. A later leader may have committed another. */
export function wasEverCommitted(cluster: Cluster, { regionId, storeId }: Peer, { index, term }: LogPosition): boolean {
  // Where logs need not match, a store may apply an entry that no leader has committed.
  if (!logsMatch(cluster)) return false;
  // The peer's own commit index may already be about the entry that replaces this one.
  const others = listPeers(cluster, regionId).filter((peer) => peer.storeId !== storeId);
  const isAppliedElsewhere = others.some((peer) => Math.min(peer.applied, peer.commit) >= index && termAt(peer, index) === term);
  return isAppliedElsewhere || new CommittedLog(cluster, regionId, storeId).termAt(index) === term;
}
