/** Describes messages between stores. */
import { HoldReason } from "../../pb/sessionpb/v1/event_pb";
import { MessageType } from "../../pb/sessionpb/v1/fault_pb";
import { formatDuration, formatList, formatSize } from "../format";
import { messageFate } from "../messageFate";
import type { Cluster, Message } from "../state";
import { storeName } from "./names";

export function messageTypeLabel(type: MessageType): string {
  switch (type) {
    case MessageType.APPEND:
      return "append";
    case MessageType.APPEND_RESPONSE:
      return "append response";
    case MessageType.VOTE:
      return "vote request";
    case MessageType.VOTE_RESPONSE:
      return "vote response";
    case MessageType.PRE_VOTE:
      return "pre-vote request";
    case MessageType.PRE_VOTE_RESPONSE:
      return "pre-vote response";
    case MessageType.SNAPSHOT:
      return "snapshot";
    case MessageType.HEARTBEAT:
      return "heartbeat";
    case MessageType.HEARTBEAT_RESPONSE:
      return "heartbeat response";
    case MessageType.TIMEOUT_NOW:
      return "timeout-now request";
    case MessageType.READ_INDEX:
      return "read index request";
    case MessageType.READ_INDEX_RESPONSE:
      return "read index response";
    case MessageType.SNAPSHOT_ACK:
      return "snapshot acknowledgement";
    case MessageType.PEER_GONE:
      return "removal notice";
    case MessageType.PEER_REMOVED:
      return "removal confirmation";
    case MessageType.CHECK_PEER:
      return "membership check";
    case MessageType.HIBERNATE:
      return "hibernation notice";
    case MessageType.STORE_HEARTBEAT:
      return "store heartbeat";
    default:
      return "message";
  }
}

/** The name of the type in raft, as in etcd's logs. The stores' own messages are named in the same style. */
export function messageTypeName(type: MessageType): string {
  switch (type) {
    case MessageType.APPEND:
      return "MsgApp";
    case MessageType.APPEND_RESPONSE:
      return "MsgAppResp";
    case MessageType.VOTE:
      return "MsgVote";
    case MessageType.VOTE_RESPONSE:
      return "MsgVoteResp";
    case MessageType.PRE_VOTE:
      return "MsgPreVote";
    case MessageType.PRE_VOTE_RESPONSE:
      return "MsgPreVoteResp";
    case MessageType.SNAPSHOT:
      return "MsgSnap";
    case MessageType.HEARTBEAT:
      return "MsgHeartbeat";
    case MessageType.HEARTBEAT_RESPONSE:
      return "MsgHeartbeatResp";
    case MessageType.TIMEOUT_NOW:
      return "MsgTimeoutNow";
    case MessageType.READ_INDEX:
      return "MsgReadIndex";
    case MessageType.READ_INDEX_RESPONSE:
      return "MsgReadIndexResp";
    case MessageType.SNAPSHOT_ACK:
      return "SnapshotAck";
    case MessageType.PEER_GONE:
      return "PeerGone";
    case MessageType.PEER_REMOVED:
      return "PeerRemoved";
    case MessageType.CHECK_PEER:
      return "CheckPeer";
    case MessageType.HIBERNATE:
      return "Hibernate";
    case MessageType.STORE_HEARTBEAT:
      return "StoreHeartbeat";
    default:
      return "Msg";
  }
}

export function isHeartbeat(type: MessageType): boolean {
  switch (type) {
    case MessageType.HEARTBEAT:
    case MessageType.HEARTBEAT_RESPONSE:
    case MessageType.STORE_HEARTBEAT:
      return true;
    default:
      return false;
  }
}

/** "append S3 → S1": short, but enough to tell two messages apart. */
export function messageTitle(m: Message): string {
  return `${messageTypeLabel(m.type)} ${storeName(m.from)} → ${storeName(m.to)}`;
}

/** What becomes of a message in flight, as things stand: "arrives in 19 ms", "will be lost: S2 is down". */
export function messageStatus(cluster: Cluster, m: Message, nowMicros: number): string {
  const waits = m.holdReason === HoldReason.UNSPECIFIED ? "will wait" : "waits";
  switch (messageFate(cluster, m)) {
    case "lost":
      return "will be lost on the way";
    case "cut":
      return "will be lost: the link is cut";
    case "receiver down":
      return `will be lost: ${storeName(m.to)} is down`;
    case "held":
      return holdReasonLabel(m);
    case "clogged":
      return `${waits}: the link is clogged`;
    case "receiver paused":
      return `${waits}: ${storeName(m.to)} is paused`;
    default:
      return `arrives in ${formatDuration(Math.max(0, m.dueMicros - nowMicros))}${m.delayed ? ", delayed" : ""}`;
  }
}

/** The content of a message: "entry 9 of term 4 after 8, commit 8". */
export function messageDetail(m: Message): string {
  switch (m.type) {
    case MessageType.APPEND: {
      const commit = `commit ${m.commit}`;
      // The logs of an etcd cluster do not show its contents.
      if (m.entryTerms.length === 0 && m.index === 0 && m.commit === 0) return `term ${m.term}`;
      if (m.entryTerms.length === 0) return `no entries, ${commit}`;
      return `${describeEntries(m.index + 1, m.entryTerms)}, ${commit}`;
    }
    case MessageType.APPEND_RESPONSE:
      // Without an index, it tells a leader of an older term that the term is over.
      if (!m.reject && m.index === 0) return `already in term ${m.term}`;
      return m.reject
        ? `rejected: entry ${m.index} is missing or different; the log can match up to entry ${m.rejectHint}`
        : `holds entries up to ${m.index}`;
    case MessageType.VOTE:
    case MessageType.PRE_VOTE:
      return `for term ${m.term}; the candidate's log ends at entry ${m.index} of term ${m.logTerm}`;
    case MessageType.VOTE_RESPONSE:
      return m.reject ? `vote refused in term ${m.term}` : `vote granted in term ${m.term}`;
    case MessageType.PRE_VOTE_RESPONSE:
      return m.reject ? `pre-vote refused in term ${m.term}` : `pre-vote granted for term ${m.term}`;
    case MessageType.SNAPSHOT:
      return describeSnapshotChunk(m);
    case MessageType.SNAPSHOT_ACK:
      if (m.reject) return "refuses the snapshot";
      if (m.lastChunk) return "received all of it";
      // The receiver either has everything or starts again; the chunk number alone does not say which.
      return m.chunk > 1 ? `requests chunk ${m.chunk}` : "received all of it, or requests it from the start";
    case MessageType.PEER_GONE:
      return `region ${m.regionId} no longer has this member`;
    case MessageType.PEER_REMOVED:
      return `the sender, which is no longer a voter, has applied entry ${m.index}`;
    case MessageType.CHECK_PEER:
      return `asks whether it is still a member of region ${m.regionId}`;
    case MessageType.HIBERNATE:
      return `region ${m.regionId} is idle, so its timers can stop`;
    case MessageType.STORE_HEARTBEAT:
      return "replaces the heartbeats of all hibernating regions";
    case MessageType.TIMEOUT_NOW:
      return `asks the receiver to start an election now, term ${m.term}`;
    case MessageType.HEARTBEAT:
      return `term ${m.term}, commit ${m.commit}${m.readContext ? ", confirms a read" : ""}`;
    case MessageType.HEARTBEAT_RESPONSE:
      return `term ${m.term}${m.readContext ? ", confirms a read" : ""}`;
    default:
      return `term ${m.term}`;
  }
}

function describeSnapshotChunk(m: Message): string {
  const all = `the state at entry ${m.snapshotIndex}`;
  if (m.chunk === 0) return `${all}, ${formatSize(m.sizeBytes)}`;
  const last = m.lastChunk ? ", the last" : "";
  return `${all}, chunk ${m.chunk}${last}: ${formatSize(m.snapshotBytes)} of ${formatSize(m.snapshotBytesTotal)}`;
}

function describeEntries(firstIndex: number, terms: readonly number[]): string {
  const last = firstIndex + terms.length - 1;
  const termsSeen = [...new Set(terms)];
  const of = termsSeen.length === 1 ? `of term ${termsSeen[0]}` : `of terms ${formatList(termsSeen.map(String))}`;
  return terms.length === 1 ? `entry ${firstIndex} ${of}` : `entries ${firstIndex} to ${last} ${of}`;
}

/** Why a message is held, in a few words for labels and tooltips. */
export function holdReasonLabel(m: Message): string {
  switch (m.holdReason) {
    case HoldReason.USER:
      return "held manually";
    case HoldReason.FILTER:
      return "held by a filter";
    case HoldReason.CLOGGED:
      return "waits: the link is clogged";
    case HoldReason.PAUSED:
      return `waits: ${storeName(m.to)} is paused`;
    default:
      return "";
  }
}
