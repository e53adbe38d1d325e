/** Why a store refuses its vote. */
import { t } from "../../../i18n";
import { Role } from "../../../pb/sessionpb/v1/event_pb";
import { Bug, MessageType } from "../../../pb/sessionpb/v1/fault_pb";
import type { LogDecision } from "../../decisions/logs";
import { answersVote, decideVote, termOfRefusal } from "../../decisions/vote";
import { mayHaveUnseenEntries, touchesLog } from "../../eventLog/unseenEntries";
import { storeName } from "../describe";
import type { LoggedEvent } from "../../eventLog/loggedEvent";
import type { Explanation } from "./answer";
import { becomes, delivered, roleChange, startsElectionOf } from "./past";
import { withDetail, withFullStop } from "../format";

/** event: a store sends a refusal. Raft has three reasons: the candidate's term, an earlier vote, and the candidate's log. */
export function explainRefusal(x: Explanation, event: LoggedEvent): void {
  const { past, regionId } = x;
  const { from, to, type, term } = event.message!;
  const isPreVote = type === MessageType.PRE_VOTE_RESPONSE;
  const isRequest = (e: LoggedEvent) => {
    const m = delivered(e);
    return m !== undefined && answersVote(event.message!, m);
  };
  // While its disk was busy, the store may have received later requests, which it grants, or refuses in a later term.
  const termAt = (e: LoggedEvent) => {
    const voter = past.peerBefore(e.seq, from, regionId);
    return voter && termOfRefusal(e.message!, voter, past.stateBefore(e.seq).config);
  };
  const request = past.findLast(event.seq, (e) => isRequest(e) && termAt(e) === term && findReason(x, e) !== null) ?? past.findLast(event.seq, isRequest);
  const reason = request && findReason(x, request);
  x.add(event, describeRefusal(storeName(from), storeName(to), isPreVote, reason), request ? [request.message!] : []);
  if (!request) return x.because(undefined);
  if (reason?.decidedBy) x.because(past.findLast(request.seq, reason.decidedBy));
  x.because(past.findLast(request.seq, (e) => startsElectionOf(e, request.message!)));
}

function describeRefusal(store: string, candidate: string, isPreVote: boolean, reason: Reason | null | undefined): string {
  const values = { store, candidate, reason: reason?.text ?? "" };
  if (reason?.isBehind) {
    return isPreVote ? t("{store} refuses its pre-vote to {candidate}, whose log is behind: {reason}.", values) : t("{store} refuses its vote to {candidate}, whose log is behind: {reason}.", values);
  }
  return withFullStop(withDetail(isPreVote ? t("{store} refuses its pre-vote to {candidate}", values) : t("{store} refuses its vote to {candidate}", values), values.reason));
}

interface Reason {
  readonly text: string;
  /** The text compares the ends of the two logs. */
  readonly isBehind?: boolean;
  /** Finds the event since which the reason holds. */
  readonly decidedBy?: (event: LoggedEvent) => boolean;
}

/** Why a store refuses a request for its vote when it arrives; null if it does not. The text is empty if its log is not known. */
function findReason({ past, regionId }: Explanation, request: LoggedEvent): Reason | null {
  const { from, to, term } = request.message!;
  // A store that has no peer creates one for the request.
  const next = past.eventAt(request.seq + 1);
  const peer = past.peerBefore(next?.kind === "peerCreated" ? next.seq + 1 : request.seq, to, regionId);
  if (!peer) return null;
  const before = past.stateBefore(request.seq);
  const lastTouch = past.findLast(request.seq, (e) => touchesLog(e, peer, before.config));
  const evidence = { isGranted: false, hasUnseenEntries: mayHaveUnseenEntries(before, peer, lastTouch, request.timeMicros) };
  const { reason } = decideVote(request.message!, peer, before.config, evidence);
  const change = (e: LoggedEvent) => roleChange(e, regionId, to);
  switch (reason?.rule) {
    case "vote-term": {
      const ownTerm = reason.currentTerm;
      const text = t("it is already in term {ownTerm}, and {candidate} asks for term {term}", { ownTerm, candidate: storeName(from), term });
      return { text, decidedBy: (e) => Number(change(e)?.term) === ownTerm && change(e)!.termBefore < ownTerm };
    }
    case "one-vote": {
      const text = reason.votedFor === to ? t("in term {term}, it has already voted for itself", { term }) : t("in term {term}, it has already voted for {candidate}", { term, candidate: storeName(reason.votedFor) });
      return { text, decidedBy: (e) => Number(change(e)?.term) === term && change(e)!.vote > 0n };
    }
    case "loyalty":
      return { text: t("{leader} already leads term {term}", { leader: storeName(reason.leader), term }), decidedBy: (e) => becomes(e, Role.LEADER, regionId, reason.leader) };
    default:
      if (reason?.logs) return describeLogs(reason.logs, to);
      return evidence.hasUnseenEntries ? { text: "" } : null;
  }
}

function describeLogs({ candidate, voter, by, change }: LogDecision, voterId: number): Reason {
  if (change === Bug.DEMAND_A_NEWER_LOG) return { text: t("the two logs end alike, and the changed rule demands a newer one") };
  if (by === "length") {
    const isEqual = candidate.index === voter.index;
    return { text: isEqual ? t("the two logs are equally long, and the changed rules demand a longer one") : t("its own log is longer, and the changed rule compares only lengths") };
  }
  const values = { index: candidate.index, term: candidate.term, store: storeName(voterId), ownIndex: voter.index, ownTerm: voter.term };
  // Translators: "it" is the log of the candidate that {store} refuses.
  return { text: t("it ends at entry {index} of term {term}, and that of {store} at entry {ownIndex} of term {ownTerm}", values), isBehind: true };
}
