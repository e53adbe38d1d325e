/** Why a store grants, refuses or ignores a request for its vote or pre-vote. */
import { Bug, MessageType } from "../../pb/sessionpb/v1/fault_pb";
import type { Config } from "../../pb/sessionpb/v1/run_pb";
import { logEnd } from "../state/regions";
import type { Message, Peer, Vote } from "../state/state";
import { decideLog, type LogDecision } from "./logs";
import { checksQuorum, findChange, isChanged } from "./ruleId";

/** The rule that decides, with the voter's values that it compares. The logs come last, so they decide every grant. */
export type VoteReason =
  | { readonly rule: "vote-term"; readonly currentTerm: number }
  | { readonly rule: "one-vote"; readonly votedFor: number }
  | { readonly rule: "loyalty"; readonly leader: number }
  | { readonly rule: "up-to-date"; readonly logs: LogDecision | undefined };

export interface Ruling {
  readonly answer: "granted" | "refused" | "ignored" | "unknown";
  /** Absent if the answer is unknown. */
  readonly reason?: VoteReason;
}

/** What the store does by the rules of its run. */
export interface VoteDecision extends Ruling {
  /** What Figure 2 demands. It has no rule of loyalty, and ignores no request. */
  readonly paper: Ruling;
  /** The changed rule, if it makes the store depart from the paper. */
  readonly change?: Bug;
}

/** What a reader of events knows besides the voter's state. */
export interface VoteEvidence {
  /** The store's reply, if it was seen. */
  readonly isGranted?: boolean;
  /** The voter may have entries that no event has shown yet. */
  readonly hasUnseenEntries?: boolean;
  /** The election may follow a leader transfer, whose requests are never ignored. */
  readonly mayBeTransfer?: boolean;
}

const unknown: Ruling = { answer: "unknown" };
const unknownDecision: VoteDecision = { ...unknown, paper: unknown };

/** voter: as it is just before the request arrives. */
export function decideVote(request: Message, voter: Peer, config: Config | null, evidence: VoteEvidence = {}): VoteDecision {
  const bugs = config?.bugs ?? [];
  const { isGranted, hasUnseenEntries } = evidence;
  const voterEnd = hasUnseenEntries ? undefined : logEnd(voter);
  const logs = voterEnd && decideLog({ index: request.index, term: request.logTerm }, voterEnd, bugs);
  const byLogs = (accepts: boolean | undefined): Ruling =>
    accepts === undefined ? unknown : { answer: accepts ? "granted" : "refused", reason: { rule: "up-to-date", logs } };

  const objection =
    (isGranted === undefined ? findIgnoring(request, voter, config, evidence) : undefined) ??
    refuseByTermOrVote(request, voter) ??
    refuseForLeader(request, voter, bugs);
  // If nothing else is in the way, the reply tells how unseen logs compare.
  const impliedByReply = objection || isChanged("up-to-date", bugs) ? undefined : isGranted;
  const actual = objection ?? byLogs(logs?.accepts ?? impliedByReply);
  if (isGranted !== undefined && actual.answer !== (isGranted ? "granted" : "refused")) return unknownDecision;

  const forgetting = findForgetting(bugs);
  const lostVote = findLostVote(voter, bugs);
  const paperObjection = refuseByTermOrVote(request, voter) ?? (lostVote ? refuseByTermOrVote(request, lostVote) : undefined);
  if (paperObjection) return { ...actual, paper: paperObjection, change: actual.answer === "granted" ? forgetting : undefined };

  const paper = byLogs(logs?.paperAccepts ?? impliedByReply);
  // The vote may have been lost before the first event that the page knows.
  const mayHaveVoted = forgetting !== undefined && voter.term === request.term && voter.vote === 0;
  if (mayHaveVoted && paper.answer === "granted") return { ...actual, paper: unknown };
  return { ...actual, paper, change: objection ? undefined : logs?.change };
}

/** The refusal that the paper demands whatever the logs are, if any. */
export function refuseByTermOrVote(request: Pick<Message, "term" | "from">, { term, vote }: Vote): Ruling | undefined {
  if (request.term < term) return { answer: "refused", reason: { rule: "vote-term", currentTerm: term } };
  const hasChosenOther = request.term === term && vote > 0 && vote !== request.from;
  return hasChosenOther ? { answer: "refused", reason: { rule: "one-vote", votedFor: vote } } : undefined;
}

/** etcd's raft gives no vote in a term whose leader it knows. The change that clears votes turns that off. */
function refuseForLeader(request: Message, { term, vote, leader }: Peer, bugs: readonly Bug[]): Ruling | undefined {
  if (request.type === MessageType.VOTE && bugs.includes(Bug.APPEND_CLEARS_THE_VOTE)) return undefined;
  const knowsLeader = request.term === term && vote === 0 && leader > 0;
  return knowsLeader ? { answer: "refused", reason: { rule: "loyalty", leader } } : undefined;
}

/** etcd's raft does not reply to a candidate of an old term. With check quorum, it also ignores a new term while it hears a leader. */
function findIgnoring(request: Message, voter: Peer, config: Config | null, { mayBeTransfer }: VoteEvidence): Ruling | undefined {
  const raft = config?.raft;
  if (!raft) return undefined;
  const isVote = request.type === MessageType.VOTE;
  if (request.term < voter.term && isVote && !raft.answerOldTerms) {
    return { answer: "ignored", reason: { rule: "vote-term", currentTerm: voter.term } };
  }
  if (request.term <= voter.term || voter.leader === 0 || !checksQuorum(config)) return undefined;
  // A hibernating store sets its timer when it wakes.
  if (raft.hibernateTicks > 0) return unknown;
  if (voter.timer.elapsedTicks >= raft.electionTicksMin) return undefined;
  return isVote && mayBeTransfer ? unknown : { answer: "ignored", reason: { rule: "loyalty", leader: voter.leader } };
}

/** Reports whether a response can be the reply to a request. */
export function answersVote(response: Message, request: Message): boolean {
  if (response.from !== request.to || response.to !== request.from || response.regionId !== request.regionId) return false;
  const isVote = request.type === MessageType.VOTE && response.type === MessageType.VOTE_RESPONSE;
  const isPreVote = request.type === MessageType.PRE_VOTE && response.type === MessageType.PRE_VOTE_RESPONSE;
  // A refusal has the voter's own term.
  return (isVote || isPreVote) && (response.reject || response.term === request.term);
}

/** The term that a refusal of a request has: the voter's, which only a real vote raises. Undefined if the request gets no reply. */
export function termOfRefusal(request: Message, voter: Peer, config: Config | null): number | undefined {
  if (request.type === MessageType.PRE_VOTE) return voter.term;
  if (request.term >= voter.term) return request.term;
  return config?.raft?.answerOldTerms ? voter.term : undefined;
}

/** The vote that a store has lost through a changed rule. With the rules intact, a crash loses only a vote that nobody has heard of. */
export function findLostVote({ lostVote }: Peer, bugs: readonly Bug[] = []): Vote | undefined {
  return isChanged(lostVote?.inCrash ? "persist" : "one-vote", bugs) ? lostVote : undefined;
}

/** The change by which a store may lose a vote that it has given. */
function findForgetting(bugs: readonly Bug[]): Bug | undefined {
  return findChange("one-vote", bugs) ?? findChange("persist", bugs);
}

/** Reports whether a candidate may still win a term in which a majority has voted for another. */
export function mayElectTwo(bugs: readonly Bug[] = []): boolean {
  return findForgetting(bugs) !== undefined || isChanged("win", bugs);
}
