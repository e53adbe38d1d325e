/** Finds the rules about terms, votes and roles that an event shows. */
import { t, tn } from "../../../i18n";
import { Role, type RoleChanged } from "../../../pb/sessionpb/v1/event_pb";
import { Bug, MessageType } from "../../../pb/sessionpb/v1/fault_pb";
import { listStores, storeName } from "../describe/names";
import { hasQuorum, majorities, votersAll } from "../../state/members";
import type { Message } from "../../state/state";
import { termAt, type Mark, type Request, type Step } from "./mark";

const isFromLeader = ({ type }: Message): boolean => type === MessageType.APPEND || type === MessageType.HEARTBEAT;

/** A request that is not handled at all, because of its term or because the store is loyal to its leader. */
export function markIgnoredRequest(step: Step, message: Message): Mark[] {
  const isVote = message.type === MessageType.VOTE;
  if (message.term >= step.was.term) return isVote || message.type === MessageType.PRE_VOTE ? markLoyalty(step, message) : [];
  if (!isVote && !isFromLeader(message)) return [];
  const values = { sender: storeName(message.from), term: message.term, currentTerm: step.was.term };
  const refusal: Mark = {
    rule: isVote ? "vote-term" : "append-term",
    say: () => t("Refused: {sender}’s term is {term}, and currentTerm is {currentTerm}.", values),
  };
  if (!staysSilent(step, message)) return [refusal];
  return [
    refusal,
    { rule: "silence", say: () => t("It sends no reply, so {sender} does not learn of term {currentTerm} from it.", values) },
  ];
}

function checksQuorum({ cluster, has }: Step): boolean {
  return cluster.config?.raft?.checkQuorum === true && !has(Bug.LEASE_WITHOUT_QUORUM);
}

function staysSilent(step: Step, message: Message): boolean {
  const raft = step.cluster.config?.raft;
  if (!step.isSimulated || !raft || raft.answerOldTerms) return false;
  // A candidate does answer a leader whose vote it does not count yet.
  const isStranger = step.was.role === Role.CANDIDATE && !votersAll(step.was.region).includes(message.from);
  return message.type === MessageType.VOTE || !(raft.preVote || checksQuorum(step) || isStranger);
}

function markLoyalty(step: Step, message: Message): Mark[] {
  const { was, cluster } = step;
  const raft = cluster.config?.raft;
  // A hibernating store sets its timer when it wakes.
  if (!step.isSimulated || !raft || raft.hibernateTicks > 0 || !checksQuorum(step)) return [];
  const hearsLeader = was.leader > 0 && was.timer.elapsedTicks < raft.electionTicksMin;
  const mayBeTransfer = message.type === MessageType.VOTE && step.memoryOf(message.from).transferTerms.get(message.term) !== false;
  if (message.term === was.term || !hearsLeader || mayBeTransfer) return [];
  const values = { candidate: storeName(message.from), leader: storeName(was.leader) };
  const say = (): string =>
    was.role === Role.LEADER
      ? t("Ignores {candidate}’s request, because it leads itself.", values)
      : t("Ignores {candidate}’s request, because it has heard from {leader} within the election timeout.", values);
  return [{ rule: "loyalty", say }];
}

export function markRoleChange(step: Step, change: RoleChanged): Mark[] {
  const { was, is } = step;
  if (is.role === Role.FOLLOWER || (is.role === was.role && is.term === was.term)) return [...markFollowing(step), ...markVote(step)];
  return is.role === Role.LEADER ? markWin(step, change) : markCampaign(step);
}

function markFollowing({ was, is, memory: { input } }: Step): Mark[] {
  const message = input?.message;
  if (!message) {
    const isCheck = input?.kind === "ticked" && was.role === Role.LEADER && is.role === Role.FOLLOWER && is.term === was.term;
    return isCheck ? [{ rule: "check-quorum", say: () => t("No majority has replied since the last check, so it steps down.") }] : [];
  }
  if (message.term !== is.term) return [];
  const marks: Mark[] = [];
  const values = { sender: storeName(message.from), term: is.term, termBefore: was.term };
  if (is.term > was.term) {
    marks.push({
      rule: "higher-term",
      say: () => t("{sender} sends term {term}, so currentTerm goes from {termBefore} to {term}.", values),
    });
  }
  if (was.role === Role.CANDIDATE && isFromLeader(message)) {
    marks.push({ rule: "yield", say: () => t("{sender} leads term {term}, so it gives up its election, and follows.", values) });
  }
  const isRefusal = message.reject && (message.type === MessageType.VOTE_RESPONSE || message.type === MessageType.PRE_VOTE_RESPONSE);
  if (isRefusal && is.term === was.term && is.role !== was.role) {
    marks.push({ rule: "give-up", say: () => t("{sender} refuses, and too few voters are left for a majority.", values) });
  }
  return marks;
}

function markCampaign({ was, is, memory }: Step): Mark[] {
  const { input } = memory;
  const marks: Mark[] = [];
  const isTransfer = input?.message?.type === MessageType.TIMEOUT_NOW;
  if (isTransfer) {
    marks.push({ rule: "transfer", say: () => t("{leader} hands over to it.", { leader: storeName(input.message!.from) }) });
  } else if (input && !input.message) {
    const say = (): string =>
      input.kind === "timedOut" ? t("Its election timer was fired manually.") : t("Its election timer has run out.");
    marks.push({ rule: was.role === Role.FOLLOWER ? "timeout" : "retry", say });
  }
  if (is.role === Role.CANDIDATE && is.term === was.term + 1) {
    if (input) memory.transferTerms.set(is.term, isTransfer);
    const values = { term: is.term, termBefore: was.term };
    marks.push({ rule: "campaign", say: () => t("currentTerm goes from {termBefore} to {term}, and it votes for itself.", values) });
  }
  return marks;
}

function markWin(step: Step, change: RoleChanged): Mark[] {
  const { region, votes, term } = step.is;
  const isMajority = hasQuorum(majorities(region, votes));
  if (change.votes.length === 0 || (!isMajority && !step.has(Bug.WRONG_QUORUM))) return [];
  const values = { stores: listStores(votes), term };
  const say = (): string =>
    isMajority
      ? tn(
          votes.length,
          "{stores} has voted for it, a majority: it leads term {term}.",
          "{stores} have voted for it, a majority: it leads term {term}.",
          values,
        )
      : t("It leads term {term} without a majority. Its only votes: {stores}.", values);
  return [{ rule: "win", say, isBroken: !isMajority }];
}

/** A vote that is granted shows at once. A refusal shows only when the reply is sent. */
function markVote(step: Step): Mark[] {
  const { was, is, memory } = step;
  const { term } = is;
  if (term === was.term && was.vote > 0 && is.vote === 0 && step.has(Bug.APPEND_CLEARS_THE_VOTE)) {
    const say = (): string =>
      t("It clears its vote for {candidate}, although term {term} goes on.", { candidate: storeName(was.vote), term });
    return [{ rule: "one-vote", say, isBroken: true }];
  }
  const request = memory.requests.at(-1);
  if (!request || request.message !== memory.input?.message || request.message.type !== MessageType.VOTE) return [];
  if (is.vote !== request.message.from || term !== request.message.term) return [];
  const say = (): string => t("votedFor was empty in term {term}, and is now {candidate}.", { term, candidate: storeName(is.vote) });
  return [...markLogComparison(step, request, true), { rule: "one-vote", say }];
}

export function markVoteMessage(step: Step, message: Message): Mark[] {
  const { term, to: other } = message;
  const values = { term, index: message.index, logTerm: message.logTerm };
  switch (message.type) {
    case MessageType.VOTE: {
      const say = (stores: string): string =>
        t("Asks {stores}, with lastLogIndex {index} and lastLogTerm {logTerm}.", { ...values, stores });
      return [{ rule: "campaign", topic: "ask", other, say }];
    }
    case MessageType.PRE_VOTE:
      return [{ rule: "pre-vote", other, say: (stores) => t("Asks {stores} whether it could win term {term}.", { stores, term }) }];
    case MessageType.PRE_VOTE_RESPONSE: {
      const say = (candidate: string): string =>
        message.reject
          ? t("It would not vote for {candidate}.", { candidate })
          : t("It would vote for {candidate} in term {term}.", { candidate, term });
      return [{ rule: "pre-vote", topic: `reply to ${other}`, other, say }];
    }
    case MessageType.VOTE_RESPONSE:
      return markVoteReply(step, message);
    default:
      return [];
  }
}

function markVoteReply(step: Step, reply: Message): Mark[] {
  const { memory } = step;
  const isAnswered = ({ message }: Request): boolean =>
    message.type === MessageType.VOTE && message.from === reply.to && message.term === reply.term;
  const requests = memory.requests.filter(isAnswered);
  memory.requests = memory.requests.filter((request) => !isAnswered(request));
  const values = { candidate: storeName(reply.to), term: reply.term };
  if (!reply.reject) return [{ rule: "respond", topic: "vote", say: () => t("Sends {candidate} its vote for term {term}.", values) }];
  // Of two copies of a request, either may have been refused, and for different reasons.
  if (requests.length !== 1) return [];
  const { receiver } = requests[0];
  const isSameTerm = receiver.term === reply.term;
  if (isSameTerm && receiver.vote > 0 && receiver.vote !== reply.to) {
    const say = (): string => t("Refused: votedFor is already {chosen} in term {term}.", { ...values, chosen: storeName(receiver.vote) });
    return [{ rule: "one-vote", say }];
  }
  if (isSameTerm && receiver.vote === 0 && receiver.leader > 0 && !step.has(Bug.APPEND_CLEARS_THE_VOTE)) {
    const say = (): string => t("Refused: it knows that {leader} leads term {term}.", { ...values, leader: storeName(receiver.leader) });
    return [{ rule: "loyalty", say }];
  }
  return markLogComparison(step, requests[0], false);
}

function markLogComparison(step: Step, { message, receiver, isLogSettled }: Request, isGranted: boolean): Mark[] {
  const { index, logTerm } = message;
  const ownIndex = receiver.lastIndex;
  const ownTerm = isLogSettled ? termAt(receiver, ownIndex) : undefined;
  const mark = (say: Mark["say"], isBroken = false): Mark[] => [{ rule: "up-to-date", say, isBroken }];
  const byLength = step.has(Bug.PREFER_THE_LONGER_LOG);
  const isChanged = byLength || step.has(Bug.IGNORE_LOGS_IN_VOTES) || step.has(Bug.DEMAND_A_NEWER_LOG);
  if (ownTerm === undefined) {
    if (isChanged) return [];
    return mark(() =>
      isGranted
        ? t("Granted: a log with lastLogIndex {index} and lastLogTerm {logTerm} is not behind this one.", { index, logTerm })
        : t("Refused: a log with lastLogIndex {index} and lastLogTerm {logTerm} is behind this one.", { index, logTerm }),
    );
  }
  const values = { index, logTerm, ownIndex, ownTerm };
  const isBehind = logTerm < ownTerm || (logTerm === ownTerm && index < ownIndex);
  if (isGranted === isBehind) {
    if (!isChanged) return [];
    const say = (): string =>
      isGranted
        ? t(
            "Granted, although the candidate is behind: its log ends at entry {index} of term {logTerm}, and this one at entry {ownIndex} of term {ownTerm}.",
            values,
          )
        : t(
            "Refused, although the candidate is not behind: its log ends at entry {index} of term {logTerm}, and this one at entry {ownIndex} of term {ownTerm}.",
            values,
          );
    return mark(say, true);
  }
  if (step.has(Bug.IGNORE_LOGS_IN_VOTES)) return mark(() => t("Granted without a look at the candidate’s log."));
  if (byLength) {
    return mark(() =>
      isGranted
        ? t("Granted: lastLogIndex is {index}, and the log here ends at {ownIndex}.", values)
        : t("Refused: lastLogIndex is {index}, and the log here ends at {ownIndex}.", values),
    );
  }
  if (logTerm !== ownTerm) {
    return mark(() =>
      isGranted
        ? t("Granted: lastLogTerm is {logTerm}, and the last term here is only {ownTerm}.", values)
        : t("Refused: lastLogTerm is {logTerm}, and the last term here is {ownTerm}.", values),
    );
  }
  return mark(() =>
    isGranted
      ? t("Granted: both last terms are {logTerm}, lastLogIndex is {index}, and the log here ends at {ownIndex}.", values)
      : t("Refused: both last terms are {logTerm}, but lastLogIndex is {index}, and the log here ends at {ownIndex}.", values),
  );
}
