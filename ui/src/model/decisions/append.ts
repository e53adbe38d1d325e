/** Why a store accepts or refuses a leader's append or heartbeat. */
import { Role } from "../../pb/sessionpb/v1/event_pb";
import { Bug, MessageType } from "../../pb/sessionpb/v1/fault_pb";
import type { Config } from "../../pb/sessionpb/v1/run_pb";
import { votersAll } from "../state/members";
import { termAt } from "../state/regions";
import type { LogPosition, Message, Peer } from "../state/state";
import { checksQuorum } from "./ruleId";

/** The rule that decides, with the receiver's values that it compares. ownTerm is that of its entry at prevLogIndex, if it has one. */
export type AppendReason =
  | { readonly rule: "append-term"; readonly currentTerm: number }
  | { readonly rule: "keep-committed"; readonly commit: number }
  | { readonly rule: "previous-entry"; readonly ownIndex: number; readonly ownTerm?: number };

export interface AppendDecision {
  /** ignored: refused without a reply. skipped: the log stays as it is, and the reply acknowledges the commit index. */
  readonly answer: "accepted" | "refused" | "ignored" | "skipped" | "unknown";
  /** Absent if the answer is unknown. */
  readonly reason?: AppendReason;
  /** The changed rule, if it makes the store accept what the paper refuses. */
  readonly change?: Bug;
}

export const isFromLeader = ({ type }: Message): boolean => type === MessageType.APPEND || type === MessageType.HEARTBEAT;

export const lastIndexOf = ({ index, entryTerms }: Message): number => index + entryTerms.length;

/** receiver: as it is just before the message arrives. hasUnseenEntries: it may have entries that no event has shown yet. */
export function decideAppend(message: Message, receiver: Peer, config: Config | null, hasUnseenEntries = false): AppendDecision {
  const byTerm = { rule: "append-term", currentTerm: receiver.term } as const;
  if (message.term < receiver.term)
    return { answer: ignoresOldLeader(receiver, message.from, config) ? "ignored" : "refused", reason: byTerm };
  // A heartbeat of etcd's raft has no previous entry.
  if (message.type === MessageType.HEARTBEAT) return { answer: "accepted", reason: byTerm };
  if (message.index < receiver.commit) return { answer: "skipped", reason: { rule: "keep-committed", commit: receiver.commit } };
  return hasUnseenEntries ? { answer: "unknown" } : checkPreviousEntry(message, receiver, config);
}

/** The consistency check of §5.3. */
export function checkPreviousEntry({ index, logTerm }: Message, receiver: Peer, config: Config | null): AppendDecision {
  const ownTerm = termAt(receiver, index);
  const reason = { rule: "previous-entry", ownIndex: receiver.lastIndex, ownTerm } as const;
  if (ownTerm === logTerm) return { answer: "accepted", reason };
  if (ownTerm === undefined) {
    const isTooShort = receiver.firstIndex > 0 && index > receiver.lastIndex;
    return isTooShort ? { answer: "refused", reason } : { answer: "unknown" };
  }
  const change = Bug.IGNORE_PREV_LOG_TERM;
  return config?.bugs.includes(change) ? { answer: "accepted", reason, change } : { answer: "refused", reason };
}

/** Reports whether a message has entries that a log lacks, and that may fit it. */
export function mayChangeLog(message: Message, receiver: Peer, config: Config | null): boolean {
  const hasNewEntries = message.entryTerms.length > 0 && termAt(receiver, lastIndexOf(message)) !== message.entryTerms.at(-1);
  return hasNewEntries && checkPreviousEntry(message, receiver, config).answer !== "refused";
}

/** The term of the entry that a new one conflicts with, if there is one. The log is deleted from there on (§5.3). */
export function findConflictingTerm(receiver: Peer, { index, term }: LogPosition): number | undefined {
  const ownTerm = termAt(receiver, index);
  return ownTerm === term ? undefined : ownTerm;
}

/** Reports whether a leader of an old term gets no reply. A source that does not know its settings has no election timeout in them. */
export function ignoresOldLeaders(config: Config | null): boolean {
  const raft = config?.raft;
  return raft !== undefined && raft.electionTicksMin > 0 && !raft.answerOldTerms && !raft.preVote && !checksQuorum(config);
}

function ignoresOldLeader(receiver: Peer, leaderId: number, config: Config | null): boolean {
  // A candidate does answer a leader whose vote it does not count yet.
  const isStranger = receiver.role === Role.CANDIDATE && !votersAll(receiver.region).includes(leaderId);
  return ignoresOldLeaders(config) && !isStranger;
}
