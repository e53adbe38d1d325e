/** Which of two logs is more up to date (§5.4.1). */
import { Bug } from "../../pb/sessionpb/v1/fault_pb";
import { logEnd } from "../state/regions";
import type { LogPosition, Peer } from "../state/state";

/** Above 0 if the first is newer: by term, then by index. */
export function comparePositions(a: LogPosition, b: LogPosition): number {
  return a.term - b.term || a.index - b.index;
}

/** Above 0 if the first log is more up to date; NaN if the end of either is not known. */
export function compareLogs(a: Peer, b: Peer): number {
  const [endOfA, endOfB] = [logEnd(a), logEnd(b)];
  return endOfA && endOfB ? comparePositions(endOfA, endOfB) : NaN;
}

/** The peer with the most up-to-date log. Where a last term is not known, the longer log counts. */
export function findNewestLog(peers: readonly Peer[]): Peer | undefined {
  return peers.toSorted((a, b) => compareLogs(b, a) || b.lastIndex - a.lastIndex)[0];
}

/** Whether a candidate's log is good enough for a voter. */
export interface LogDecision {
  readonly candidate: LogPosition;
  readonly voter: LogPosition;
  /** What the run's rule goes by. "index" decides between equal terms, and "length" whatever the terms are. */
  readonly by: "term" | "index" | "length" | "nothing";
  readonly accepts: boolean;
  readonly paperAccepts: boolean;
  /** The changed rule, if it makes the two differ. */
  readonly change?: Bug;
}

export function decideLog(candidate: LogPosition, voter: LogPosition, bugs: readonly Bug[] = []): LogDecision {
  const order = comparePositions(candidate, voter);
  const paperAccepts = order >= 0;
  const decision = (by: LogDecision["by"], accepts: boolean, change: Bug): LogDecision => ({
    candidate,
    voter,
    by,
    accepts,
    paperAccepts,
    change: accepts === paperAccepts ? undefined : change,
  });
  if (bugs.includes(Bug.IGNORE_LOGS_IN_VOTES)) return decision("nothing", true, Bug.IGNORE_LOGS_IN_VOTES);

  const suffices = (lead: number): boolean => (bugs.includes(Bug.DEMAND_A_NEWER_LOG) ? lead > 0 : lead >= 0);
  if (bugs.includes(Bug.PREFER_THE_LONGER_LOG)) {
    const change = order === 0 ? Bug.DEMAND_A_NEWER_LOG : Bug.PREFER_THE_LONGER_LOG;
    return decision("length", suffices(candidate.index - voter.index), change);
  }
  return decision(candidate.term === voter.term ? "index" : "term", suffices(order), Bug.DEMAND_A_NEWER_LOG);
}

/** The same for two peers as they are now; undefined if the end of either log is not known. */
export function decideLogOf(candidate: Peer, voter: Peer | undefined, bugs?: readonly Bug[]): LogDecision | undefined {
  // A store without a peer votes with an empty log, against which the candidate's last term does not matter.
  if (!voter) return decideLog({ index: candidate.lastIndex, term: 0 }, { index: 0, term: 0 }, bugs);
  const [candidateEnd, voterEnd] = [logEnd(candidate), logEnd(voter)];
  return candidateEnd && voterEnd && decideLog(candidateEnd, voterEnd, bugs);
}
