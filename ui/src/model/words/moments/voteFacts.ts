/** What an audience is told about a vote, and the reason for it. */
import { t, tn } from "../../../i18n";
import { Role } from "../../../pb/sessionpb/v1/event_pb";
import { runningPeers } from "../../decisions/election";
import { decideLogOf, type LogDecision } from "../../decisions/logs";
import { decideVote } from "../../decisions/vote";
import { findPeerOn } from "../../state/regions";
import type { Cluster, Message, Peer } from "../../state/state";
import { storeName } from "../describe/names";
import type { Fact } from "./fact";

const isCandidateOf = (peer: Peer | undefined, term: number): boolean => peer?.role === Role.CANDIDATE && peer.term === term;

/** was: the voter before the request, which is undefined if the events do not show it. */
export function grantFact(
  was: Peer,
  { term, vote, regionId }: Peer,
  request: Message | undefined,
  cluster: Cluster,
  hasUnseenEntries: boolean,
): Fact | undefined {
  // A vote that comes after the victory changes nothing.
  if (!isCandidateOf(findPeerOn(cluster, vote, regionId), term)) return undefined;
  const fact = (topic: string, say: Fact["say"]): Fact => ({ phase: "vote", topic: `vote ${term} ${vote} ${topic}`, say });
  const values = { term, candidate: storeName(vote) };
  const decision = request?.from === vote ? decideVote(request, was, cluster.config, { isGranted: true, hasUnseenEntries }) : undefined;
  const reason = decision?.paper.reason;
  if (reason?.rule === "one-vote") {
    return fact("again", ({ count, stores }) =>
      tn(
        count,
        "{stores} votes a second time in term {term}, for {candidate}: the changed rule has made it forget its first vote.",
        "{stores} vote a second time in term {term}, for {candidate}: the changed rule has made them forget their first votes.",
        { ...values, stores },
      ),
    );
  }
  const logs = reason?.rule === "up-to-date" ? reason.logs : undefined;
  if (logs?.change) {
    return fact("behind", ({ count, stores }) =>
      tn(
        count,
        "{stores} votes for {candidate}, whose log is behind. Only the changed rule allows that.",
        "{stores} vote for {candidate}, whose log is behind. Only the changed rule allows that.",
        { ...values, stores },
      ),
    );
  }
  const rivals = runningPeers(cluster, regionId).filter((peer) => isCandidateOf(peer, term) && peer.storeId !== vote);
  const wouldTakeAny = rivals.length > 0 && rivals.every((rival) => decideLogOf(rival, was, cluster.config?.bugs)?.accepts);
  if (was.term < term && wouldTakeAny) {
    return fact("first", ({ count, stores }) =>
      tn(count, "{stores} hears from {candidate} first, and votes for it.", "{stores} hear from {candidate} first, and vote for it.", {
        ...values,
        stores,
      }),
    );
  }
  if (logs?.by === "term" && logs.voter.index > 0) {
    return fact("newer", ({ count, stores }) =>
      tn(
        count,
        "{stores} votes for {candidate}, whose last entry (term {lastTerm}) is newer than its own.",
        "{stores} vote for {candidate}, whose last entry (term {lastTerm}) is newer than theirs.",
        { ...values, stores, lastTerm: logs.candidate.term },
      ),
    );
  }
  if (logs?.by === "term" || logs?.by === "index") {
    return fact("complete", ({ count, stores }) =>
      tn(
        count,
        "{stores} votes for {candidate}: it has not voted in term {term} yet, and {candidate}'s log is not behind.",
        "{stores} vote for {candidate}: they have not voted in term {term} yet, and {candidate}'s log is not behind.",
        { ...values, stores },
      ),
    );
  }
  return fact("", ({ count, stores }) =>
    tn(count, "{stores} votes for {candidate} in term {term}.", "{stores} vote for {candidate} in term {term}.", { ...values, stores }),
  );
}

/** A store takes the term of a request, and gives no vote. was: the store before that. */
export function refusalFact(was: Peer, request: Message, cluster: Cluster, hasUnseenEntries: boolean): Fact | undefined {
  if (!isCandidateOf(findPeerOn(cluster, request.from, request.regionId), request.term)) return undefined;
  const { reason } = decideVote(request, was, cluster.config, { isGranted: false, hasUnseenEntries });
  return reason?.rule === "up-to-date" && reason.logs ? refusalByLogs(request.from, reason.logs) : undefined;
}

export function refusalByLogs(candidateId: number, logs: LogDecision): Fact {
  const isBehind = !logs.paperAccepts;
  const say: Fact["say"] = ({ count, stores }) => {
    const values = { stores, candidate: storeName(candidateId) };
    return isBehind
      ? tn(
          count,
          "{stores} has a newer log than {candidate}, and refuses.",
          "{stores} have newer logs than {candidate}, and refuse.",
          values,
        )
      : t("{candidate}'s log is not behind, but the changed rule makes {stores} refuse.", values);
  };
  return { phase: "vote", topic: `refuse ${candidateId} ${isBehind}`, say };
}
