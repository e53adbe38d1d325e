/** Describes messages between stores. */
import { t, tc, tn, fromTest } from "../../../i18n";
import { HoldReason, SnapshotSignal } from "../../../pb/sessionpb/v1/event_pb";
import { MessageType } from "../../../pb/sessionpb/v1/fault_pb";
import { formatDuration, formatList, formatSize, joinFacts } from "../format";
import { messageFate } from "../../state/messageFate";
import type { Cluster, Message } from "../../state/state";
import { storeName, isInferred } from "./names";

/**
 * name: as in raft and in etcd's logs; the stores' own messages are named in the same style. labels: for the type, one message of it, and
 * several.
 */
const types: Partial<Record<MessageType, { name: string; labels: () => readonly [string, string, string] }>> = {
  [MessageType.APPEND]: { name: "MsgApp", labels: () => [tc("message", "append"), t("an append"), tc("message", "appends")] },
  [MessageType.APPEND_RESPONSE]: { name: "MsgAppResp", labels: () => [t("append response"), t("an append response"), t("append responses")] },
  [MessageType.VOTE]: { name: "MsgVote", labels: () => [t("vote request"), t("a vote request"), t("vote requests")] },
  [MessageType.VOTE_RESPONSE]: { name: "MsgVoteResp", labels: () => [t("vote response"), t("a vote response"), t("vote responses")] },
  [MessageType.PRE_VOTE]: { name: "MsgPreVote", labels: () => [t("pre-vote request"), t("a pre-vote request"), t("pre-vote requests")] },
  [MessageType.PRE_VOTE_RESPONSE]: { name: "MsgPreVoteResp", labels: () => [t("pre-vote response"), t("a pre-vote response"), t("pre-vote responses")] },
  [MessageType.SNAPSHOT]: { name: "MsgSnap", labels: () => [t("snapshot"), t("a snapshot"), t("snapshots")] },
  [MessageType.HEARTBEAT]: { name: "MsgHeartbeat", labels: () => [t("heartbeat"), t("a heartbeat"), t("heartbeats")] },
  [MessageType.HEARTBEAT_RESPONSE]: { name: "MsgHeartbeatResp", labels: () => [t("heartbeat response"), t("a heartbeat response"), t("heartbeat responses")] },
  [MessageType.TIMEOUT_NOW]: { name: "MsgTimeoutNow", labels: () => [t("timeout-now request"), t("a timeout-now request"), t("timeout-now requests")] },
  [MessageType.READ_INDEX]: { name: "MsgReadIndex", labels: () => [t("read index request"), t("a read index request"), t("read index requests")] },
  [MessageType.READ_INDEX_RESPONSE]: { name: "MsgReadIndexResp", labels: () => [t("read index response"), t("a read index response"), t("read index responses")] },
  [MessageType.SNAPSHOT_ACK]: { name: "SnapshotAck", labels: () => [t("snapshot acknowledgement"), t("a snapshot acknowledgement"), t("snapshot acknowledgements")] },
  [MessageType.PEER_GONE]: { name: "PeerGone", labels: () => [t("removal notice"), t("a removal notice"), t("removal notices")] },
  [MessageType.PEER_REMOVED]: { name: "PeerRemoved", labels: () => [t("commit notice"), t("a commit notice"), t("commit notices")] },
  [MessageType.CHECK_PEER]: { name: "CheckPeer", labels: () => [t("membership check"), t("a membership check"), t("membership checks")] },
  [MessageType.HIBERNATE]: { name: "Hibernate", labels: () => [t("hibernation notice"), t("a hibernation notice"), t("hibernation notices")] },
  [MessageType.STORE_HEARTBEAT]: { name: "StoreHeartbeat", labels: () => [t("store heartbeat"), t("a store heartbeat"), t("store heartbeats")] },
};

/** "append". */
export function messageTypeLabel(type: MessageType): string {
  return types[type]?.labels()[0] ?? t("message");
}

type MessageKind = Pick<Message, "type" | "snapshotSignal">;

/** A probe has the type of a snapshot's chunks, but carries none. */
export function isSnapshotProbe(m: MessageKind): boolean {
  return m.snapshotSignal === SnapshotSignal.PROBE;
}

/** The label of a message's type, unless that would mislead. */
export function messageKindLabel(m: MessageKind): string {
  return isSnapshotProbe(m) ? t("snapshot probe") : messageTypeLabel(m.type);
}

/** "an append". */
export function oneMessageLabel(m: MessageKind): string {
  if (isSnapshotProbe(m)) return t("a snapshot probe");
  return types[m.type]?.labels()[1] ?? t("a message");
}

/** "appends". */
export function messagesLabel(type: MessageType): string {
  return types[type]?.labels()[2] ?? t("messages");
}

/** "MsgApp". Other programs have other names. */
export function messageTypeName(type: MessageType): string {
  return isInferred() ? messageTypeLabel(type) : (types[type]?.name ?? "Msg");
}

/** The paper's name for a request that means the same there. */
export const paperRequestNames: Partial<Record<MessageType, string>> = {
  [MessageType.APPEND]: "AppendEntries",
  [MessageType.VOTE]: "RequestVote",
  [MessageType.SNAPSHOT]: "InstallSnapshot",
};

/** A request for a vote or a pre-vote. */
export function isVoteRequest({ type }: Pick<Message, "type">): boolean {
  return type === MessageType.VOTE || type === MessageType.PRE_VOTE;
}

/** For each type of response, the type of request that it answers. */
export const requestTypes: Partial<Record<MessageType, MessageType>> = {
  [MessageType.APPEND_RESPONSE]: MessageType.APPEND,
  [MessageType.VOTE_RESPONSE]: MessageType.VOTE,
  [MessageType.PRE_VOTE_RESPONSE]: MessageType.PRE_VOTE,
  [MessageType.HEARTBEAT_RESPONSE]: MessageType.HEARTBEAT,
};

/** "append S3 → S1": short, but enough to tell two messages apart. */
export function messageTitle(m: Message): string {
  return t("{messageType} {sender} → {receiver}", { messageType: messageKindLabel(m), sender: storeName(m.from), receiver: storeName(m.to) });
}

/** A message at the beginning of a sentence. m is null if only its id is known. */
export function messageSubject(m: Message | null, id: bigint): string {
  // Translators: "The append S3 → S1": the subject of "{message} is lost" and the like.
  return m ? t("The {messageTitle}", { messageTitle: messageTitle(m) }) : t("Message {id}", { id });
}

/** What becomes of a message in flight, as things stand: "arrives in 19 ms", "will be lost: S2 is down". */
export function messageStatus(cluster: Cluster, m: Message, nowMicros: number): string {
  const store = storeName(m.to);
  if (m.holdReason !== HoldReason.UNSPECIFIED) return holdReasonLabel(m);
  switch (messageFate(cluster, m)) {
    case "lost":
      return t("will be lost on the way");
    case "cut":
      return t("will be lost: the link is cut");
    case "receiver down":
      return t("will be lost: {store} is down", { store });
    case "clogged":
      return t("will wait: the link is clogged");
    case "receiver paused":
      return t("will wait: {store} is paused", { store });
    default: {
      const duration = formatDuration(Math.max(0, m.dueMicros - nowMicros));
      return m.delayed ? t("arrives in {duration}, delayed", { duration }) : t("arrives in {duration}", { duration });
    }
  }
}

/** The content of a message: "entry 9 of term 4 after 8, commit 8". */
export function messageDetail(m: Message): string {
  if (m.summary) return fromTest(m.summary);
  const { term, index, commit, regionId: region } = m;
  switch (m.type) {
    case MessageType.APPEND:
      // The logs of an etcd cluster do not show its contents.
      if (m.entryTerms.length === 0 && index === 0 && commit === 0) return t("term {term}", { term });
      return joinFacts([describeEntries(index + 1, m.entryTerms), t("commit {commit}", { commit })]);
    case MessageType.APPEND_RESPONSE:
      // Without an index, it tells a leader of an older term that the term is over.
      if (!m.reject && index === 0) return t("already in term {term}", { term });
      return m.reject
        ? t("rejected: entry {index} is missing or different; the log can match up to entry {hint}", { index, hint: m.rejectHint })
        : t("holds entries up to {index}", { index });
    case MessageType.VOTE:
    case MessageType.PRE_VOTE:
      return t("for term {term}; the candidate's log ends at entry {index} of term {logTerm}", { term, index, logTerm: m.logTerm });
    case MessageType.VOTE_RESPONSE:
      return m.reject ? t("vote refused in term {term}", { term }) : t("vote granted in term {term}", { term });
    case MessageType.PRE_VOTE_RESPONSE:
      return m.reject ? t("pre-vote refused in term {term}", { term }) : t("pre-vote granted for term {term}", { term });
    case MessageType.SNAPSHOT:
      return isSnapshotProbe(m) ? describeSnapshotProbe(m) : describeSnapshotChunk(m);
    case MessageType.SNAPSHOT_ACK:
      if (m.reject) return t("refuses the snapshot");
      if (m.lastChunk) return t("received all of it");
      if (m.snapshotSignal === SnapshotSignal.BUSY) return t("is busy, and asks the sender to wait");
      if (m.snapshotSignal === SnapshotSignal.GAP) return t("lacks chunk {chunk}, and requests it again", { chunk: m.chunk });
      // The receiver either has everything or starts again; the chunk number alone does not say which.
      return m.chunk > 1 ? t("requests chunk {chunk}", { chunk: m.chunk }) : t("received all of it, or requests it from the start");
    case MessageType.PEER_GONE:
      return t("region {region} no longer has this member", { region });
    case MessageType.PEER_REMOVED:
      return t("the sender knows that entry {index} is committed", { index });
    case MessageType.CHECK_PEER:
      return t("asks whether it is still a member of region {region}", { region });
    case MessageType.HIBERNATE:
      return t("region {region} is idle, so its timers can stop", { region });
    case MessageType.STORE_HEARTBEAT:
      return t("replaces the heartbeats of all hibernating regions");
    case MessageType.TIMEOUT_NOW:
      return t("asks the receiver to start an election now, term {term}", { term });
    case MessageType.HEARTBEAT:
      return joinFacts([t("term {term}", { term }), t("commit {commit}", { commit }), m.readContext && t("confirms a read")]);
    case MessageType.HEARTBEAT_RESPONSE:
      return joinFacts([t("term {term}", { term }), m.readContext && t("confirms a read")]);
    default:
      return t("term {term}", { term });
  }
}

function describeSnapshotProbe({ chunk }: Message): string {
  return chunk > 1 ? t("asks whether everything up to chunk {chunk} has arrived", { chunk: chunk - 1 }) : t("asks whether it may begin");
}

function describeSnapshotChunk(m: Message): string {
  const index = m.snapshotIndex;
  if (m.chunk === 0) return t("the state at entry {index}, {size}", { index, size: formatSize(m.sizeBytes) });
  const values = { index, chunk: m.chunk, size: formatSize(m.snapshotBytes), total: formatSize(m.snapshotBytesTotal) };
  return m.lastChunk ? t("the state at entry {index}, chunk {chunk}, the last: {size} of {total}", values) : t("the state at entry {index}, chunk {chunk}: {size} of {total}", values);
}

function describeEntries(first: number, terms: readonly number[]): string {
  if (terms.length === 0) return t("no entries");
  if (terms.length === 1) return t("entry {index} of term {term}", { index: first, term: terms[0] });
  const seen = [...new Set(terms)].map(String);
  return tn(seen.length, "entries {first} to {last} of term {terms}", "entries {first} to {last} of terms {terms}", { first, last: first + terms.length - 1, terms: formatList(seen) });
}

/** Why a message is held, in a few words for labels and tooltips. */
export function holdReasonLabel(m: Message): string {
  switch (m.holdReason) {
    case HoldReason.USER:
      return t("held manually");
    case HoldReason.FILTER:
      return t("held by a filter");
    case HoldReason.CLOGGED:
      return t("waits: the link is clogged");
    case HoldReason.PAUSED:
      return t("waits: {store} is paused", { store: storeName(m.to) });
    default:
      return "";
  }
}
