/** Which entries survive if some voters are lost. core/givenlogs decides that, from the logs and from all that may still reach them. */
import { Role } from "../../pb/sessionpb/v1/event_pb";
import { MessageType } from "../../pb/sessionpb/v1/fault_pb";
import { findEntry, logEnd, termAt } from "../state/regions";
import type { Cluster, Message, Peer } from "../state/state";
import type { Log, Predict, Voter } from "./forecast";
import { compareLogs } from "./logs";

export interface Survival {
  /** Every future leader has the entries up to here. */
  readonly safeIndex: number;
  /** Where logs differ: a store that has those entries. */
  readonly holder?: number;
  readonly doubts: readonly Doubt[];
}

/** Entries that not every future leader has. */
export interface Doubt {
  /** open: some have them. doomed: none has. lost: only lost stores have them. */
  readonly fate: "open" | "doomed" | "lost";
  readonly first: number;
  readonly last: number;
  /** Whose entries they are; empty if the indexes alone say that. */
  readonly storeIds: readonly number[];
}

/** The index of the first entry of a log that another one has with a different term; 0 if there is none. */
function conflictOf(peer: Peer, other: Peer): number {
  return peer.entries.find(({ index, term }) => (findEntry(other, index)?.term ?? term) !== term)?.index ?? 0;
}

export const haveConflict = (peers: readonly Peer[]): boolean => peers.some((a) => peers.some((b) => conflictOf(a, b) > 0));

/** The logs after the last entry that is known to be committed. What is before it needs no forecast, and may be compacted. */
class Tails {
  readonly commit: number;
  /** Undefined if it is not known. */
  readonly #term: number | undefined;

  constructor(peers: readonly Peer[]) {
    this.commit = Math.max(...peers.map(({ commit }) => commit));
    const witnesses = peers.filter(({ commit }) => commit === this.commit);
    const witness = witnesses.find((peer) => findEntry(peer, this.commit)) ?? witnesses[0];
    this.#term = termAt(witness, this.commit);
  }

  /** Whether a log with this term at the commit index has the committed entry; null if that is not known. */
  matches(term: number | undefined): boolean | null {
    return this.commit === 0 || (term === undefined || this.#term === undefined ? null : term === this.#term);
  }

  hasCommitted(peer: Peer): boolean | null {
    if (peer.commit === this.commit) return true;
    return peer.lastIndex < this.commit ? false : this.matches(findEntry(peer, this.commit)?.term);
  }

  /** A log without the committed entry can never lead, and counts as an empty one. */
  of(peer: Peer): Log {
    return this.hasCommitted(peer) === false ? [] : peer.entries.filter(({ index }) => index > this.commit).map(({ term }) => term);
  }

  /** The log that an append leaves at a follower. known: the logs in which it may continue. */
  after({ index, logTerm, entryTerms }: Message, known: readonly Log[]): Log | undefined {
    const kept = index - this.commit;
    if (kept > 0) return known.find((log) => log[kept - 1] === logTerm)?.toSpliced(kept, Infinity, ...entryTerms);
    return this.matches([logTerm, ...entryTerms][-kept]) === false ? undefined : entryTerms.slice(-kept);
  }
}

/** What each of the remaining voters has, and may still receive without a new election. */
function listVoters(cluster: Cluster, all: readonly Peer[], left: readonly Peer[], quorum: number, tails: Tails): Voter[] {
  const storeOf = ({ storeId }: Peer) => cluster.stores.find(({ id }) => id === storeId)!;
  // A candidate may already have the votes of lost stores.
  const mayWin = (peer: Peer): boolean => all.filter((other) => compareLogs(peer, other) >= 0).length >= quorum;
  const senders = left.filter((peer) => storeOf(peer).up && (peer.role === Role.LEADER || (peer.role === Role.CANDIDATE && mayWin(peer))));
  const known = all.map((peer) => tails.of(peer));
  const appends = cluster.messages
    .filter(({ regionId, type }) => regionId === all[0].regionId && type === MessageType.APPEND)
    .sort((a, b) => a.index - b.index)
    .map((message) => {
      const log = tails.after(message, known) ?? [];
      known.push(log);
      return { message, log };
    });
  return left.map((peer) => {
    const isCertain = tails.hasCommitted(peer) !== null;
    // While its disk is busy, a store may have received more than it has begun to write.
    const unwritten = storeOf(peer).writes.length > 0 ? all.filter(({ storeId }) => storeId === peer.leader) : [];
    const incoming = [
      ...senders.filter((of) => of.term >= peer.term && tails.hasCommitted(of) !== false).map((of) => [...tails.of(of), of.term]),
      ...appends.filter(({ message }) => message.to === peer.storeId && message.term >= peer.term).map(({ log }) => log),
      ...[...unwritten, ...(isCertain ? [] : [peer])].map((of) => tails.of(of)),
    ];
    return { log: isCertain ? tails.of(peer) : [], incoming };
  });
}

const countShared = (a: Log, b: Log): number => [...a, NaN].findIndex((term, at) => term !== b[at]);

/**
 * all: the voters of a region that have its data. left: those that are not lost, which are at least a quorum.
 * Undefined if too little of the logs is known.
 */
export function decideSurvival(
  cluster: Cluster,
  all: readonly Peer[],
  left: readonly Peer[],
  quorum: number,
  predict: Predict,
): Survival | undefined {
  const tails = new Tails(all);
  const { commit } = tails;
  if (all.some((peer) => peer.lastIndex - peer.entries.length > commit || !logEnd(peer))) return undefined;
  const { safe, leaders } = predict(listVoters(cluster, all, left, quorum, tails), quorum);
  // Where logs differ, an index alone does not say which entry is meant.
  const isAmbiguous = haveConflict(all);
  const doubts: Doubt[] = [];
  const described: Peer[] = [];
  const current = all.filter((peer) => tails.hasCommitted(peer));
  // The further a log reaches back, the more conflicts it shows.
  const [fullest] = current.toSorted((a, b) => a.firstIndex - b.firstIndex);
  for (const peer of all.toSorted((a, b) => compareLogs(b, a))) {
    const tail = tails.of(peer);
    const conflict = tails.hasCommitted(peer) === false ? conflictOf(peer, fullest) : 0;
    const sharedWith = (other: Peer): number => Math.min(other.lastIndex, (conflictOf(peer, other) || Infinity) - 1);
    const lastOf = (log: Log): number => (conflict > 0 ? conflict - 1 : commit + countShared(tail, log));
    // A compacted log hides the conflict, and would seem to share the entries after it.
    const sharing = conflict > 0 ? described.filter(({ firstIndex }) => firstIndex <= conflict) : described;
    const first = 1 + Math.max(lastOf(safe), ...sharing.map(sharedWith));
    const firstLost = Math.max(first, 1 + Math.max(...leaders.map(lastOf)));
    const owner = isAmbiguous ? [peer.storeId] : [];
    if (first < firstLost) doubts.push({ fate: "open", first, last: firstLost - 1, storeIds: owner });
    if (firstLost <= peer.lastIndex) {
      const holders = all.filter((other) => sharedWith(other) >= firstLost);
      const isOnlyOnLost = !isAmbiguous && !holders.some((holder) => left.includes(holder));
      const storeIds = (isOnlyOnLost ? holders : [peer]).map(({ storeId }) => storeId);
      doubts.push({ fate: isOnlyOnLost ? "lost" : "doomed", first: firstLost, last: peer.lastIndex, storeIds });
    }
    described.push(peer);
  }
  const safeIndex = commit + safe.length;
  const holder = left.find(
    (peer) => peer.lastIndex >= safeIndex && tails.hasCommitted(peer) && countShared(safe, tails.of(peer)) === safe.length,
  );
  return { safeIndex, holder: isAmbiguous ? holder?.storeId : undefined, doubts };
}
