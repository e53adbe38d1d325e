/** Finds what the message diagram is about: the latest election of a region, or the user's latest command. */
import { firstIndexWhere } from "../../../../model/collections/binarySearch";
import type { OperationSpan } from "../../../../model/eventLog/eventLog";
import type { RunSummary, SentMessages } from "../../../../model/eventLog/runSummary";
import { MessageType } from "../../../../pb/sessionpb/v1/fault_pb";

interface Span {
  /** The event that begins it. */
  readonly firstSeq: number;
  /** The last of its events so far by which it counts as later than another. */
  readonly latestSeq: number;
}

export interface Election extends Span {
  readonly kind: "election";
  readonly regionId: number;
}

export interface Command extends Span {
  readonly kind: "command";
  readonly operation: OperationSpan["operation"];
}

export type Subject = Election | Command;

/** Requests that are further apart belong to different elections: it is half of the shortest usual election timeout. */
const rivalMicrosMax = 500_000;
/** A candidate's own pre-vote may be much earlier, if links or disks are slow. */
const preVoteMicrosMax = 10_000_000;

export function isElectionRequest(type: MessageType): boolean {
  return type === MessageType.PRE_VOTE || type === MessageType.VOTE || type === MessageType.TIMEOUT_NOW;
}

/** The latest election up to an event. It has the last attempt of each candidate, and of its rivals at the time. */
export function findElection(messages: SentMessages, regionId: number, seq: number): Election | null {
  const { sentSeq, sentMicros, from, to, type } = messages;
  const requests = new Set<string>();
  let first = -1;
  let latestSeq = 0;
  for (let at = firstIndexWhere(sentSeq, (sent) => sent > seq) - 1; at >= 0; at--) {
    const gapMicros = first < 0 ? 0 : sentMicros[first] - sentMicros[at];
    if (gapMicros > preVoteMicrosMax) break;
    if (!isElectionRequest(type[at]) || messages.regionId[at] !== regionId) continue;
    const has = (other: MessageType): boolean => requests.has(`${from[at]} ${to[at]} ${other}`);
    const isEarlierAttempt = has(type[at]) || (type[at] === MessageType.VOTE && has(MessageType.PRE_VOTE));
    const isOwnPreVote = type[at] === MessageType.PRE_VOTE && has(MessageType.VOTE);
    if (isEarlierAttempt || (gapMicros > rivalMicrosMax && !isOwnPreVote)) break;
    requests.add(`${from[at]} ${to[at]} ${type[at]}`);
    first = at;
    latestSeq ||= sentSeq[at];
  }
  return first < 0 ? null : { kind: "election", regionId, firstSeq: sentSeq[first], latestSeq };
}

/** The user's latest command up to an event. */
export function findCommand({ operations, startSeq }: RunSummary, seq: number): Command | null {
  const span = operations.findLast(({ operation, startedSeq }) => operation.workloadClient === 0 && startedSeq <= seq);
  if (!span || span.startedSeq <= startSeq) return null;
  const { operation, startedSeq, endedSeq } = span;
  const hasEnded = endedSeq > 0 && endedSeq <= seq;
  return { kind: "command", operation, firstSeq: startedSeq, latestSeq: hasEnded ? endedSeq : startedSeq };
}

export function laterOf(election: Election | null, command: Command | null): Subject | null {
  if (!election || !command) return election ?? command;
  return election.latestSeq > command.latestSeq ? election : command;
}
