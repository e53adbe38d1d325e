/** Finds the rules that an event shows about a store's own log: what it accepts, saves, commits as a follower, and applies. */
import { t } from "../../../i18n";
import type { Applied, PeerWrite, WriteStarted } from "../../../pb/sessionpb/v1/event_pb";
import { Bug, MessageType } from "../../../pb/sessionpb/v1/fault_pb";
import { checkPreviousEntry, decideAppend, findConflictingTerm, lastIndexOf, type AppendDecision } from "../../decisions/append";
import { storeName } from "../describe/names";
import type { Message } from "../../state/state";
import type { Mark, Request, Step } from "./mark";

/** An append that brings new entries shows as accepted when they are written. */
export function markFollowerWrite(step: Step, { firstIndex, entries }: PeerWrite): Mark[] {
  const { was, is, memory } = step;
  const first = Number(firstIndex);
  const last = first + entries.length - 1;
  const marks: Mark[] = [];
  const bringsFirst = ({ message }: Request): boolean =>
    message.type === MessageType.APPEND && message.entryTerms[first - message.index - 1] === Number(entries[0].term);
  const candidates = memory.requests.filter(bringsFirst);
  if (candidates.length === 1) {
    const [request] = candidates;
    request.isWritten = true;
    marks.push(...markAccepted(request.message, checkPreviousEntry(request.message, is, step.cluster.config)));
  }
  const ownTerm = findConflictingTerm(was, { index: first, term: Number(entries[0].term) });
  const values = { index: first, first, last, term: entries[0].term };
  if (ownTerm !== undefined) {
    const say = (): string =>
      t("Entry {index} has term {ownTerm} here, and the leader’s has term {term}: the log is deleted from there on.", {
        ...values,
        ownTerm,
      });
    marks.push({ rule: "conflict", say });
  }
  marks.push({
    rule: "append",
    say: () => (first === last ? t("Adds entry {index}.", values) : t("Adds the entries {first} to {last}.", values)),
  });
  return marks;
}

function markAccepted({ index, logTerm }: Message, { answer, reason, change }: AppendDecision): Mark[] {
  if (answer !== "accepted" || reason?.rule !== "previous-entry") return [];
  const values = { index, logTerm, ownTerm: reason.ownTerm! };
  const say = (): string => {
    if (change) return t("Accepted, although prevLogIndex {index} has term {ownTerm} here, and prevLogTerm is {logTerm}.", values);
    return index === 0
      ? t("Accepted: prevLogIndex is 0, so there is no entry to compare.")
      : t("Accepted: prevLogIndex {index} has term {logTerm} here, as prevLogTerm says.", values);
  };
  return [{ rule: reason.rule, say, isBroken: change !== undefined }];
}

export function markAppendReply(step: Step, reply: Message): Mark[] {
  const { memory } = step;
  const isEarlier = ({ message }: Request): boolean =>
    message.type === MessageType.APPEND && message.from === reply.to && message.term === reply.term;
  const decide = ({ message, receiver, isLogSettled }: Request): AppendDecision =>
    decideAppend(message, receiver, step.cluster.config, !isLogSettled);
  const isAnswered = (request: Request): boolean => {
    if (reply.reject) return reply.index === request.message.index;
    const { reason } = decide(request);
    return reply.index === (reason?.rule === "keep-committed" ? reason.commit : lastIndexOf(request.message));
  };
  const at = memory.requests.findIndex((request) => isEarlier(request) && isAnswered(request));
  if (at < 0) return [];
  const request = memory.requests[at];
  // A store replies in the order of the requests, and one reply may stand for several.
  memory.requests = memory.requests.filter((other, position) => position > at || !isEarlier(other));
  const { message } = request;
  const decision = decide(request);
  if (reply.reject) return [{ rule: "previous-entry", say: () => describeRefusal(message, decision) }];
  if (decision.reason?.rule === "keep-committed") {
    const values = { index: message.index, commit: decision.reason.commit };
    return [
      { rule: "keep-committed", say: () => t("prevLogIndex {index} is below commitIndex {commit}, so the log stays as it is.", values) },
    ];
  }
  const accepted = request.isWritten ? [] : markAccepted(message, decision);
  const values = { leader: storeName(reply.to), index: reply.index };
  return [...accepted, { rule: "respond", topic: "append", say: () => t("Tells {leader} that it has the entries up to {index}.", values) }];
}

function describeRefusal({ index, logTerm }: Message, { answer, reason }: AppendDecision): string {
  if (answer !== "refused" || reason?.rule !== "previous-entry") {
    return t("Refused: it has no entry of prevLogTerm {logTerm} at prevLogIndex {index}.", { index, logTerm });
  }
  const { ownIndex, ownTerm } = reason;
  return ownTerm === undefined
    ? t("Refused: prevLogIndex is {index}, and the log here ends at {ownIndex}.", { index, ownIndex })
    : t("Refused: prevLogIndex {index} has term {ownTerm} here, and prevLogTerm is {logTerm}.", { index, ownTerm, logTerm });
}

export function markFollowerCommit({ was, is, memory: { input } }: Step): Mark[] {
  const message = input?.message;
  if (!message || message.commit < is.commit) return [];
  const values = { leaderCommit: message.commit, commit: is.commit, commitBefore: was.commit };
  const mark = (say: Mark["say"]): Mark[] => [{ rule: "leader-commit", say }];
  if (message.type === MessageType.HEARTBEAT) {
    return mark(() => t("The heartbeat commits entry {leaderCommit}, so commitIndex goes from {commitBefore} to {commit}.", values));
  }
  if (message.type !== MessageType.APPEND) return [];
  return mark(() =>
    message.commit === is.commit
      ? t("leaderCommit is {leaderCommit}, so commitIndex goes from {commitBefore} to {commit}.", values)
      : t(
          "leaderCommit is {leaderCommit}, but the message ends at entry {commit}, so commitIndex goes from {commitBefore} to {commit}.",
          values,
        ),
  );
}

export function markApplied(step: Step, { index }: Applied): Mark[] {
  const values = { index, commit: step.is.commit };
  if (index <= step.is.commit)
    return [{ rule: "apply", say: () => t("commitIndex is {commit}, so lastApplied rises to {index}.", values) }];
  if (!step.has(Bug.APPLY_BEFORE_COMMIT)) return [];
  return [{ rule: "apply", isBroken: true, say: () => t("It applies entry {index}, although commitIndex is {commit}.", values) }];
}

export function rememberWrite({ memory, cluster }: Step, { writeId, mustSync }: WriteStarted, part: PeerWrite): void {
  const vote = part.vote === 0n ? 0 : cluster.peerStores.get(Number(part.vote));
  memory.saving =
    mustSync && vote !== undefined ? { writeId, term: Number(part.term), vote, lastIndex: Number(part.lastIndex) } : undefined;
}

export function markSynced(step: Step, writeId: bigint): Mark[] {
  const { saving } = step.memory;
  if (saving?.writeId !== writeId || step.has(Bug.NO_FSYNC)) return [];
  const values = { term: saving.term, index: saving.lastIndex, candidate: storeName(saving.vote) };
  const say = (): string =>
    saving.vote > 0
      ? t("On disk: currentTerm {term}, votedFor {candidate}, and the log up to index {index}.", values)
      : t("On disk: currentTerm {term}, no vote, and the log up to index {index}.", values);
  return [{ rule: "persist", say }];
}
