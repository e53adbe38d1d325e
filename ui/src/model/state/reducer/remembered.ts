/** Keeps what the stores themselves can forget: how far their logs are committed, and for whom they have voted. */
import { Role } from "../../../pb/sessionpb/v1/event_pb";
import { firstIndexWhere } from "../../collections/binarySearch";
import { findPeerOn, termAt } from "../regions";
import type { Cluster, CommitPoint, LogPosition, Peer } from "../state";

/** Older ones are forgotten, and the status of their entries becomes unknown. */
const rivalsMax = 16;

/** The commit points after a peer has raised its commit index. */
export function raiseCommitPoint({ commitPoints = [] }: Cluster, peer: Peer, index: number): readonly CommitPoint[] {
  const { regionId } = peer;
  const at = firstIndexWhere(commitPoints, (point) => point.regionId >= regionId);
  const point = commitPoints.at(at);
  // A follower's log may still have another entry there, which its next write replaces.
  const end = { index, term: peer.role === Role.LEADER ? (termAt(peer, index) ?? 0) : 0 };
  if (point?.regionId !== regionId) return commitPoints.toSpliced(at, 0, { regionId, ...end });
  if (index <= point.index) {
    const isRival = point.term > 0 && end.term > point.term;
    return isRival ? commitPoints.with(at, withRival(point, end)) : commitPoints;
  }
  const raised = { ...point, ...end };
  const lacksPoint = point.term > 0 && end.term > 0 && (termAt(peer, point.index) ?? point.term) !== point.term;
  return commitPoints.with(at, lacksPoint ? withRival(raised, point) : raised);
}

function withRival(point: CommitPoint, { index, term }: LogPosition): CommitPoint {
  const others = point.rivals?.filter((rival) => rival.term !== term) ?? [];
  return { ...point, rivals: [...others, { index, term }].slice(-rivalsMax) };
}

/** Adds to a peer's new state the vote that it has lost, now or earlier. inCrash: that state is the one on its disk. */
export function withLostVote(before: Cluster, peer: Peer, inCrash = false): Peer {
  const was = before.config?.bugs.length ? findPeerOn(before, peer.storeId, peer.regionId) : undefined;
  if (was?.peerId !== peer.peerId) return peer;
  const losesVote = was.vote > 0 && (peer.term < was.term || (peer.term === was.term && peer.vote === 0));
  // A vote that a crash has taken may never have been sent, so one that the store has cleared explains more.
  const replacesEarlier = was.term > (was.lostVote?.term ?? 0) || (was.lostVote?.inCrash && !inCrash);
  const lostVote = losesVote && replacesEarlier ? { term: was.term, vote: was.vote, inCrash } : was.lostVote;
  return lostVote ? { ...peer, lostVote } : peer;
}
