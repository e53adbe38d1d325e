/** What a leader counts: the confirmations that it has received for an entry. Copies that it has not heard of do not count. */
import { Role } from "../../pb/sessionpb/v1/event_pb";
import { Bug } from "../../pb/sessionpb/v1/fault_pb";
import { votersAll, type Majority } from "../state/members";
import { findEntry } from "../state/regions";
import type { Entry, Message, Peer } from "../state/state";
import { countedVoters, decideCommit, isCounted } from "./commit";

export interface Confirmations {
  readonly entry: Entry;
  readonly tallies: readonly Majority[];
  /** What commits the entry. No number of copies commits one of an older term, and with a wrong quorum it is not known. */
  readonly needs: "majority" | "all" | "own term" | "unknown";
  readonly isEnough: boolean;
}

/** The match indexes that a leader has learned since its progress was last shown, by store. */
export type NewMatches = ReadonlyMap<number, number> | undefined;

export function countConfirmations(leader: Peer, entry: Entry, bugs: readonly Bug[], newMatches: NewMatches): Confirmations {
  const decide = (holders: readonly number[]): ReturnType<typeof decideCommit> => decideCommit(leader, entry.term, holders, bugs);
  const { tallies, commits } = decide(countedVoters(leader, entry.index, newMatches));
  const counted = { entry, tallies, isEnough: commits === true };
  if (!decide(votersAll(leader.region)).commits) return { ...counted, needs: "own term" };
  if (decide([]).commits === undefined) return { ...counted, needs: "unknown" };
  return { ...counted, needs: bugs.includes(Bug.COMMIT_NEEDS_ALL) ? "all" : "majority" };
}

/** The entries that a leader waits for: the next one that can commit, and then the first one of an older term that depends on it. */
export function findAwaited(leader: Peer, bugs: readonly Bug[], newMatches: NewMatches): Confirmations[] {
  const first = findEntry(leader, leader.commit + 1);
  if (!first) return [];
  const next = countConfirmations(leader, first, bugs, newMatches);
  const own = next.needs === "own term" && leader.entries.find(({ term }) => term === leader.term);
  return own ? [countConfirmations(leader, own, bugs, newMatches), next] : [next];
}

/** What an accepted append's response tells its receiver. "late": the entry is committed without it. */
export type ConfirmationUse = "counts" | "late" | "learner" | "known" | "ignored";

export function decideConfirmation(response: Message, receiver: Peer, bugs: readonly Bug[], newMatches: NewMatches): ConfirmationUse {
  const { from, index, term } = response;
  const isOfTerm = term === receiver.term || (term < receiver.term && bugs.includes(Bug.ACCEPT_OLD_REPLIES));
  const isTracked = receiver.progress.some(({ storeId }) => storeId === from);
  if (receiver.role !== Role.LEADER || !isOfTerm || !isTracked) return "ignored";
  if (isCounted(receiver, from, index, newMatches?.get(from))) return "known";
  if (!votersAll(receiver.region).includes(from)) return "learner";
  return index > receiver.commit ? "counts" : "late";
}
