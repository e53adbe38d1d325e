/** Finds the rules that an event shows about a leader: what it appends and sends, what it learns of its followers, and what it commits. */
import { t } from "../../../i18n";
import { ProgressState } from "../../../pb/raftcmdpb/v1/raftcmdpb_pb";
import { EntryType, Role, type PeerWrite, type ProgressCorrupted } from "../../../pb/sessionpb/v1/event_pb";
import { Bug, MessageType } from "../../../pb/sessionpb/v1/fault_pb";
import { lastIndexOf } from "../../decisions/append";
import { countedVoters, decideCommit } from "../../decisions/commit";
import { termAt } from "../../state/regions";
import { eventSentence } from "../describe/events";
import { listStores, storeName } from "../describe/names";
import { withFullStop } from "../format";
import type { Message, Operation } from "../../state/state";
import type { Mark, Step } from "./mark";

export function markLeaderWrite({ is: { term } }: Step, { entries }: PeerWrite): Mark[] {
  const own = entries.filter((entry) => Number(entry.term) === term);
  const empty = own.find(({ type }) => type === EntryType.EMPTY);
  const commands = own.filter(({ type }) => type === EntryType.COMMAND);
  const marks: Mark[] = [];
  if (empty)
    marks.push({ rule: "empty-entry", say: () => t("Adds the empty entry {index} in term {term}.", { index: empty.index, term }) });
  const last = commands.at(-1);
  if (last) marks.push({ rule: "command", say: () => t("Adds a command as entry {index} in term {term}.", { index: last.index, term }) });
  return marks;
}

export function markAnswer(step: Step, { response }: Operation): Mark[] {
  const { is } = step;
  const header = response?.header;
  if (!header || header.error || header.index === 0n || Number(header.regionId) !== is.regionId || is.role !== Role.LEADER) return [];
  const values = { index: header.index, commit: is.commit };
  if (header.index <= is.applied)
    return [{ rule: "command", topic: "answer", say: () => t("Entry {index} is applied, so the client has its answer.", values) }];
  if (!step.has(Bug.ANSWER_BEFORE_COMMIT)) return [];
  const say = (): string => t("The client has its answer, although entry {index} is not applied.", values);
  return [{ rule: "command", topic: "answer", say, isBroken: true }];
}

export function markLeaderMessage(message: Message): Mark[] {
  const { to: other, term, index, logTerm } = message;
  if (message.type === MessageType.HEARTBEAT) {
    return [{ rule: "heartbeat", other, say: (stores) => t("Tells {stores} that it leads term {term}.", { stores, term }) }];
  }
  const last = lastIndexOf(message);
  const say = (stores: string): string => {
    const values = { stores, index, logTerm, next: index + 1, last, commit: message.commit };
    if (last === index)
      return t("Sends {stores} no entries, only leaderCommit {commit}, prevLogIndex {index} and prevLogTerm {logTerm}.", values);
    return last === index + 1
      ? t("Sends {stores} the entry at nextIndex {next}, with prevLogIndex {index} and prevLogTerm {logTerm}.", values)
      : t("Sends {stores} the entries from nextIndex {next} to {last}, with prevLogIndex {index} and prevLogTerm {logTerm}.", values);
  };
  return [{ rule: "send", topic: `${index} ${last} ${message.commit}`, other, say }];
}

/** A reply that has just arrived. What a reply of the leader's own term does shows in its progress. */
export function markAppendReplyArrival(step: Step, reply: Message): Mark[] {
  const { was, memory } = step;
  if (was.role !== Role.LEADER || reply.reject || reply.index === 0 || reply.term > was.term) return [];
  const counts = reply.term === was.term || step.has(Bug.ACCEPT_OLD_REPLIES);
  if (counts) memory.newMatches.set(reply.from, Math.max(reply.index, memory.newMatches.get(reply.from) ?? 0));
  if (reply.term === was.term) return [];
  const values = { store: storeName(reply.from), term: reply.term, currentTerm: was.term, index: reply.index };
  const say = (): string =>
    counts
      ? t("Counts {store}’s reply for entry {index}, although it is of term {term}, and currentTerm is {currentTerm}.", values)
      : t("Ignores {store}’s reply: it is of term {term}, and currentTerm is {currentTerm}.", values);
  return [{ rule: "acknowledged", topic: "old", say, isBroken: counts }];
}

export function markCorruption({ memory, event }: Step, { isMatch, followerStore, index }: ProgressCorrupted): Mark[] {
  if (isMatch) memory.newMatches.set(Number(followerStore), Number(index));
  memory.input = event;
  return [{ rule: isMatch ? "acknowledged" : "send", topic: "corrupted", isBroken: true, say: () => withFullStop(eventSentence(event)) }];
}

export function markProgress(step: Step): Mark[] {
  const { was, is, memory } = step;
  const input = memory.input?.message;
  const marks: Mark[] = [];
  for (const { storeId, match, next, state } of is.progress) {
    const before = was.progress.find((progress) => progress.storeId === storeId);
    if (!before || storeId === is.storeId) continue;
    const values = { store: storeName(storeId), match, matchBefore: before.match, next, nextBefore: before.next };
    if (match > before.match && memory.newMatches.get(storeId) === match && memory.input?.kind !== "progressCorrupted") {
      const say = (): string =>
        t("{store} accepts: its matchIndex goes from {matchBefore} to {match}, and its nextIndex is {next}.", values);
      marks.push({ rule: "acknowledged", topic: `accepted ${storeId}`, say });
    } else if (next < before.next && input?.type === MessageType.APPEND_RESPONSE && input.reject && input.from === storeId) {
      // A snapshot has moved nextIndex again in the same step, so no event tells how far the refusal took it back.
      if (state === ProgressState.SNAPSHOT) continue;
      const say = (): string =>
        t("{store} refuses prevLogIndex {index}, so its nextIndex goes from {nextBefore} to {next}.", { ...values, index: input.index });
      marks.push({ rule: "back-off", say });
    }
  }
  memory.newMatches.clear();
  return marks.length > 0 && step.has(Bug.COMMIT_NEEDS_ALL) ? [...marks, ...markWaitingForAll(step)] : marks;
}

function markWaitingForAll({ is, memory, cluster }: Step): Mark[] {
  for (const { index, term } of is.entries.filter((entry) => entry.index > is.commit).reverse()) {
    const { paperCommits, commits, missing } = decideCommit(is, term, countedVoters(is, index, memory.newMatches), cluster.config?.bugs);
    if (!paperCommits) continue;
    const say = (): string =>
      t("No commit, although a majority has entry {index}: it also waits for {stores}.", { index, stores: listStores(missing) });
    return commits ? [] : [{ rule: "commit", say, isBroken: true }];
  }
  return [];
}

export function markLeaderCommit({ was, is, memory, cluster }: Step): Mark[] {
  const index = is.commit;
  const term = termAt(is, index);
  if (term === undefined) return [];
  const counted = countedVoters(is, index, memory.newMatches);
  const { reason, paperCommits, change } = decideCommit(is, term, counted, cluster.config?.bugs);
  const values = { index, term, currentTerm: is.term, commitBefore: was.commit, stores: listStores(counted) };
  const mark = (say: Mark["say"], isBroken = false): Mark[] => [{ rule: "commit", say, isBroken }];
  if (reason === "older term" && change) {
    return mark(() => t("It commits entry {index}, although that is of term {term}, and currentTerm is {currentTerm}.", values), true);
  }
  if (paperCommits) {
    return mark(() =>
      t(
        "Entry {index} is of currentTerm {term}, and matchIndex has reached it for {stores}: commitIndex goes from {commitBefore} to {index}.",
        values,
      ),
    );
  }
  return reason === "no majority" && change
    ? mark(() => t("It commits entry {index} without a majority. It has counted only {stores}.", values), true)
    : [];
}
