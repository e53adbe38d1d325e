/** The fields of a message or a store under the paper's names, beside those of etcd's raft. */
import { t, tc } from "../../../i18n";
import { Role } from "../../../pb/sessionpb/v1/event_pb";
import { MessageType } from "../../../pb/sessionpb/v1/fault_pb";
import type { Message, Peer, Progress } from "../../state/state";
import { isSnapshotProbe, paperRequestNames, requestTypes } from "./messages";
import { storeName } from "./names";

/** A name is "" if that side has no field with this meaning. */
type Field = readonly [paper: string, etcd: string, value: string | number];

export interface PaperFields {
  readonly title: string;
  readonly fields: readonly Field[];
  /** Where the two differ in meaning. */
  readonly difference: string;
}

/** null for a message that has nothing like it in the paper. */
export function messageFields(m: Message): PaperFields | null {
  const term: Field = ["term", "Term", m.term];
  const leader: Field = ["leaderId", "From", storeName(m.from)];
  const request = paperRequestNames[requestTypes[m.type] ?? m.type] ?? "";
  const title = m.type in requestTypes ? t("In the paper: the reply to {request}", { request }) : t("In the paper: {request}", { request });
  switch (m.type) {
    case MessageType.APPEND: {
      const fields: Field[] = [term, leader, ["prevLogIndex", "Index", m.index], ["prevLogTerm", "LogTerm", m.logTerm]];
      fields.push(["entries[]", "Entries", listIndexes(m.index + 1, m.index + m.entryTerms.length)], ["leaderCommit", "Commit", m.commit]);
      return { title, fields, difference: "" };
    }
    case MessageType.APPEND_RESPONSE:
      return { title, ...appendReplyFields(m, term) };
    case MessageType.VOTE:
    case MessageType.PRE_VOTE: {
      const fields: Field[] = [
        term,
        ["candidateId", "From", storeName(m.from)],
        ["lastLogIndex", "Index", m.index],
        ["lastLogTerm", "LogTerm", m.logTerm],
      ];
      if (m.type === MessageType.VOTE) return { title, fields, difference: "" };
      const difference = t("It has the fields of RequestVote, but its term is one that the sender has not begun yet.");
      return { title: t("Not in the paper"), fields, difference };
    }
    case MessageType.VOTE_RESPONSE:
      return { title, fields: [term, ["voteGranted", "!Reject", String(!m.reject)]], difference: "" };
    case MessageType.PRE_VOTE_RESPONSE: {
      const difference = t(
        "It has the fields of the reply to RequestVote, but binds nobody. If it agrees, its term is that of the request.",
      );
      return { title: t("Not in the paper"), fields: [term, ["voteGranted", "!Reject", String(!m.reject)]], difference };
    }
    case MessageType.HEARTBEAT:
      return {
        title: t("In the paper: AppendEntries without entries"),
        fields: [term, leader, ["", "Commit", m.commit]],
        difference: t(
          "etcd’s heartbeat has no prevLogIndex or prevLogTerm, so it does not check the log. Its Commit is therefore not leaderCommit: it goes no further than the receiver’s matchIndex.",
        ),
      };
    case MessageType.HEARTBEAT_RESPONSE:
      return {
        title: t("In the paper: the reply to {request}", { request: "AppendEntries" }),
        fields: [term],
        difference: t("It has no field success, because etcd’s heartbeat does not check the log."),
      };
    case MessageType.SNAPSHOT:
      if (isSnapshotProbe(m)) return null;
      return {
        title,
        fields: [leader, ["lastIncludedIndex", "Index", m.snapshotIndex], ["done", "", String(m.lastChunk)]],
        difference: t("etcd’s raft leaves it to the store to send a snapshot in chunks."),
      };
    default:
      return null;
  }
}

function appendReplyFields(m: Message, term: Field): Omit<PaperFields, "title"> {
  if (m.reject) {
    return {
      fields: [term, ["success", "!Reject", "false"], ["", "Index", m.index], ["", "RejectHint", m.rejectHint], ["", "LogTerm", m.logTerm]],
      difference: t("etcd adds the refused prevLogIndex, and the index and term of the last entry that may match."),
    };
  }
  if (m.index === 0) {
    return {
      fields: [term],
      difference: t("This reply confirms no entry. If the request was of an older term, success would be false in the paper."),
    };
  }
  return {
    fields: [term, ["success", "!Reject", "true"], ["", "Index", m.index]],
    difference: t("etcd adds the index up to which the logs match. In the paper, the leader remembers what it has sent."),
  };
}

/** The peer's log must be known. */
export function storeFields(peer: Peer): PaperFields {
  const fields: Field[] = [
    ["currentTerm", "Term", peer.term],
    ["votedFor", "Vote", peer.vote > 0 ? storeName(peer.vote) : tc("no vote", "none")],
    ["log[]", "Entries", listIndexes(peer.firstIndex, peer.lastIndex)],
    ["commitIndex", "Commit", peer.commit],
    ["lastApplied", "Applied", peer.applied],
  ];
  const title = t("In the paper’s names");
  const followers = peer.role === Role.LEADER ? peer.progress.filter(({ storeId }) => storeId !== peer.storeId) : [];
  if (followers.length === 0)
    return { title, fields, difference: t("In the paper, a restart sets commitIndex and lastApplied to 0. Here they are saved.") };
  const ofEach = (index: (progress: Progress) => number): string =>
    followers.map((each) => `${storeName(each.storeId)}:\u00a0${index(each)}`).join(" ");
  fields.push(["nextIndex[]", "Next", ofEach(({ next }) => next)], ["matchIndex[]", "Match", ofEach(({ match }) => match)]);
  return {
    title,
    fields,
    difference: t("In the paper, nextIndex rises when a follower replies. etcd’s raft usually raises it as soon as it sends."),
  };
}

function listIndexes(first: number, last: number): string {
  if (last < first) return tc("no entries", "none");
  return first === last ? t("entry {index}", { index: first }) : t("entries {first} to {last}", { first, last });
}
