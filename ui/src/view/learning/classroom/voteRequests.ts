/** Which requests for votes a class can answer in place of a store. */
import { decideVote, findLostVote } from "../../../model/decisions/vote";
import type { EventLog } from "../../../model/eventLog/eventLog";
import { messageFate } from "../../../model/state/messageFate";
import { findPeer, logEnd } from "../../../model/state/regions";
import type { Cluster, Message, Peer } from "../../../model/state/state";
import { isVoteRequest } from "../../../model/words/describe";
import { MessageType } from "../../../pb/sessionpb/v1/fault_pb";
import type { VoteRequest } from "./news";

/** A request that will reach its voter, and what the class is told about it. */
export interface OpenRequest {
  readonly message: Message;
  readonly facts: VoteRequest;
  /** The voter will not respond, so what the class says would change nothing. */
  readonly isIgnored: boolean;
}

type Election = Pick<VoteRequest, "candidate" | "term" | "preVote" | "region">;

/** Is the same for all requests of one candidate in one term. */
export function electionOf(request: Election): string {
  return `${request.candidate} ${request.term} ${request.preVote} ${request.region}`;
}

export function electionOfMessage({ from, term, type, regionId }: Message): string {
  const preVote = type === MessageType.PRE_VOTE;
  return electionOf({ candidate: from, term, preVote, region: regionId });
}

/** Leaves out requests that are lost or held, and those to a store that is down or paused. */
export function openRequests(cluster: Cluster): OpenRequest[] {
  return cluster.messages.flatMap((message) => {
    if (!isVoteRequest(message) || messageFate(cluster, message) !== "arrives") return [];
    const store = cluster.stores.find(({ id }) => id === message.to);
    const voter = findPeer(store, message.regionId);
    const facts = voter && factsOf(message, voter, cluster);
    if (!facts) return [];
    const isIgnored = decideVote(message, voter, cluster.config).answer === "ignored";
    return { message, facts, isIgnored };
  });
}

/** The requests that were sent after an event, and have arrived already. */
export function arrivedRequests({ flights }: EventLog, afterSeq: number): Message[] {
  const first = flights.findLastIndex(({ sentSeq }) => sentSeq <= afterSeq) + 1;
  const arrived = flights.slice(first).filter(({ outcome }) => outcome === "delivered");
  return arrived.map(({ message }) => message).filter(isVoteRequest);
}

/** The event at which the candidate has last sent a request of an election; 0 if none is known. */
export function lastSentSeq({ flights }: EventLog, election: string): number {
  const isOfElection = (message: Message): boolean => isVoteRequest(message) && electionOfMessage(message) === election;
  return flights.findLast(({ message }) => isOfElection(message))?.sentSeq ?? 0;
}

function factsOf(request: Message, voter: Peer, { config }: Cluster): VoteRequest | undefined {
  const end = logEnd(voter);
  if (!end) return undefined;
  // The class is judged by the paper, in which no vote is forgotten.
  const votes = [findLostVote(voter, config?.bugs), voter];
  return {
    candidate: request.from,
    voter: request.to,
    region: request.regionId,
    preVote: request.type === MessageType.PRE_VOTE,
    term: request.term,
    candidateLog: [request.logTerm, request.index],
    voterLog: [end.term, end.index],
    votedFor: votes.find((of) => of?.term === request.term)?.vote ?? 0,
  };
}
