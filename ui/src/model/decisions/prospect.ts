/** What a voter could do now, by the rules of its run: win an election, or commit if it leads. */
import { ProgressState } from "../../pb/raftcmdpb/v1/raftcmdpb_pb";
import { Role } from "../../pb/sessionpb/v1/event_pb";
import { Bug, MessageType } from "../../pb/sessionpb/v1/fault_pb";
import { hasQuorum, majorities, votersAll } from "../state/members";
import { messageFate } from "../state/messageFate";
import { findLeader, findPeer, findPeerOn, listPeers, termAt } from "../state/regions";
import type { Cluster, Peer } from "../state/state";
import { areCommitsFinal, decideCommit } from "./commit";
import { failsBeforeSync, findObstacle, lacksAcknowledged } from "./commitProgress";
import { compareLogs, decideLogOf, type LogDecision } from "./logs";
import { isChanged } from "./ruleId";
import { mayElectTwo } from "./vote";

type CommitProspect = "commits" | "leads a minority" | "outdated" | "entries unsaved" | "needs all" | "commit unknown";
type LogProspect = "wins" | "wins by change" | "behind" | "loses by change" | "unknown";
type ElectionProspect = LogProspect | "in a minority" | "votes unsaved" | "no voter";
export type Prospect = CommitProspect | ElectionProspect | "down" | "paused" | "empty" | "stopping";

export function decideProspect(cluster: Cluster, regionId: number, storeId: number): Prospect {
  const store = cluster.stores.find(({ id }) => id === storeId);
  const peer = findPeer(store, regionId);
  if (!store?.up) return "down";
  if (store.paused) return "paused";
  if (!peer || peer.uninitialized) return "empty";
  if (failsBeforeSync(store)) return "stopping";
  return findLeader(cluster, regionId) === peer ? decideCommitting(cluster, peer) : decideElection(cluster, peer);
}

const isMajority = ({ region }: Peer, storeIds: readonly number[]): boolean => hasQuorum(majorities(region, storeIds));

const canSave = ({ stores }: Cluster, storeId: number): boolean => stores.some((store) => store.id === storeId && !failsBeforeSync(store));

function decideCommitting(cluster: Cluster, leader: Peer): CommitProspect {
  const prospect = decideByReplies(cluster, leader);
  if (prospect !== "commits") return cluster.config?.bugs.includes(Bug.RAISE_MATCH_INDEX) ? "commit unknown" : prospect;
  const others = listPeers(cluster, leader.regionId).filter((peer) => peer !== leader && peer.term <= leader.term);
  const rivalRoles = mayElectTwo(cluster.config?.bugs) ? [Role.LEADER, Role.CANDIDATE] : [Role.LEADER];
  const hasRival = others.some(({ role, term }) => rivalRoles.includes(role) && term === leader.term);
  // A rival that has crashed may have left entries of the same term.
  const isOvertaken = !areCommitsFinal(cluster) && others.some((peer) => compareLogs(peer, leader) > 0);
  return hasRival || isOvertaken || others.some((peer) => lacksAppliedEntry(leader, peer)) ? "commit unknown" : prospect;
}

/** Raft's own rules prevent this. The follower keeps its entry, so it may stop, or reply with an index that the leader refuses. */
function lacksAppliedEntry(leader: Peer, follower: Peer): boolean {
  if (follower.applied > leader.lastIndex) return true;
  const [own, applied] = [leader, follower].map((peer) => termAt(peer, follower.applied));
  return own !== undefined && applied !== undefined && own !== applied;
}

/** Whether enough voters can acknowledge a leader's entries. A raised matchIndex needs no reply. */
function decideByReplies(cluster: Cluster, leader: Peer): CommitProspect {
  const { regionId, storeId } = leader;
  const isReached = (id: number): boolean =>
    canTalk(cluster, regionId, storeId, id, [MessageType.APPEND, MessageType.APPEND_RESPONSE]) && !waitsForHeartbeat(cluster, leader, id);
  const reached = votersAll(leader.region).filter((id) => id === storeId || isReached(id));
  if (!isMajority(leader, reached)) return "leads a minority";
  const loyal = reached.filter((id) => (findPeerOn(cluster, id, regionId)?.term ?? 0) <= leader.term);
  if (!isMajority(leader, loyal)) return "outdated";
  const saving = loyal.filter((id) => canSave(cluster, id) && !lacksAcknowledged(leader, findPeerOn(cluster, id, regionId)));
  const { commits, reason } = decideCommit(leader, leader.term, saving, cluster.config?.bugs);
  if (!commits) return reason === "not all" ? "needs all" : "entries unsaved";
  const ready = saving.filter((id) => !mayAwaitSplit(cluster, id, regionId) && !lacksSnapshotFor(cluster, leader, id));
  return decideCommit(leader, leader.term, ready, cluster.config?.bugs).commits ? "commits" : "commit unknown";
}

/** A store without data needs a snapshot, and a leader that has applied nothing has none to send. */
function lacksSnapshotFor(cluster: Cluster, leader: Peer, storeId: number): boolean {
  return leader.applied === 0 && findPeerOn(cluster, storeId, leader.regionId)?.uninitialized !== false;
}

/** A store takes no snapshot of a new region while one of its other regions has yet to apply the split. */
function mayAwaitSplit({ stores }: Cluster, storeId: number, regionId: number): boolean {
  const withData = stores.find(({ id }) => id === storeId)?.peers.filter((peer) => !peer.uninitialized) ?? [];
  return withData.length > 0 && withData.every((peer) => peer.regionId !== regionId);
}

function decideElection(cluster: Cluster, peer: Peer): ElectionProspect {
  const { regionId, storeId } = peer;
  const isReached = (id: number): boolean =>
    canTalk(cluster, regionId, storeId, id, [MessageType.VOTE, MessageType.VOTE_RESPONSE]) || mayHaveVote(cluster, peer, id);
  const reached = votersAll(peer.region).filter((id) => id === storeId || isReached(id));
  if (!isMajority(peer, reached)) return "in a minority";
  // With a wrong quorum, only some of the voters count, and no event says which.
  if (isChanged("win", cluster.config?.bugs)) return "unknown";
  const saving = reached.filter((id) => canSave(cluster, id));
  if (!isMajority(peer, saving)) return "votes unsaved";
  return votersAll(peer.region).includes(storeId) ? decideByLogs(cluster, peer, saving) : "no voter";
}

/** Whether enough of some voters accept a candidate's log. */
function decideByLogs(cluster: Cluster, candidate: Peer, voterIds: readonly number[]): LogProspect {
  const winsIf = (isVote: (logs: LogDecision | undefined) => boolean): boolean => {
    const votes = voterIds.filter((id) => {
      const voter = findPeerOn(cluster, id, candidate.regionId);
      return voter === candidate || isVote(decideLogOf(candidate, voter, cluster.config?.bugs));
    });
    return isMajority(candidate, votes);
  };
  // A log whose end is not known counts for the candidate first, and then against it.
  const mayWinByPaper = winsIf((logs) => logs?.paperAccepts ?? true);
  const mayWin = winsIf((logs) => logs?.accepts ?? true);
  if (!mayWin) return mayWinByPaper ? "loses by change" : "behind";
  if (!winsIf((logs) => logs?.accepts ?? false)) return "unknown";
  return mayWinByPaper ? "wins" : "wins by change";
}

/** A leader that does not know where a follower's log ends sends it one append, and no more before it has responded, at least to a heartbeat. */
function waitsForHeartbeat(cluster: Cluster, leader: Peer, follower: number): boolean {
  const isProbed = leader.progress.some((p) => p.storeId === follower && p.state === ProgressState.PROBE);
  const isAnswered = cluster.messages.some(
    (m) => m.regionId === leader.regionId && (m.from === follower || m.to === follower) && m.type !== MessageType.HEARTBEAT,
  );
  const store = cluster.stores.find(({ id }) => id === follower);
  const isWritingAppend =
    findPeer(store, leader.regionId)?.leader === leader.storeId &&
    store!.writes.some(({ logs }) => logs.some(({ regionId, firstIndex }) => regionId === leader.regionId && firstIndex > 0));
  return (
    isProbed &&
    !isWritingAppend &&
    !isAnswered &&
    !canTalk(cluster, leader.regionId, leader.storeId, follower, [MessageType.HEARTBEAT, MessageType.HEARTBEAT_RESPONSE])
  );
}

/** Whether another store runs, a request reaches it, and its response comes back. */
function canTalk(cluster: Cluster, regionId: number, from: number, to: number, [request, response]: readonly MessageType[]): boolean {
  return (
    cluster.stores.some((s) => s.id === to && s.up && !s.paused) &&
    isOpen(cluster, regionId, from, to, request) &&
    isOpen(cluster, regionId, to, from, response)
  );
}

function isOpen(cluster: Cluster, regionId: number, from: number, to: number, type: MessageType): boolean {
  return findObstacle(cluster, from, to, [type], regionId) === undefined;
}

/** Whether a candidate has a store's vote or can still get it in this term, although new requests may not arrive. */
function mayHaveVote(cluster: Cluster, { role, storeId, regionId, term, votes }: Peer, from: number): boolean {
  if (role !== Role.CANDIDATE) return false;
  const arrives = (type: MessageType, a: number, b: number) =>
    cluster.messages.some(
      (m) =>
        m.type === type &&
        m.from === a &&
        m.to === b &&
        m.regionId === regionId &&
        m.term === term &&
        !m.reject &&
        messageFate(cluster, m) === "arrives",
    );
  if (votes.includes(from) || arrives(MessageType.VOTE_RESPONSE, from, storeId)) return true;
  const voter = cluster.stores.find((s) => s.id === from);
  const peer = findPeer(voter, regionId);
  const isSaving = voter?.up === true && voter.writes.length > 0 && peer?.vote === storeId && peer.term === term;
  return (isSaving || arrives(MessageType.VOTE, storeId, from)) && isOpen(cluster, regionId, from, storeId, MessageType.VOTE_RESPONSE);
}
