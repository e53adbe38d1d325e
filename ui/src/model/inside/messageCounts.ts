/** Counts the messages of a Ready in words. */
import { tn } from "../../i18n";
import { MessageType } from "../../pb/sessionpb/v1/fault_pb";
import { isSnapshotProbe } from "../words/describe/messages";
import type { Envelope, Some } from "./loop";

const counted: Partial<Record<MessageType, (count: number) => string>> = {
  [MessageType.APPEND]: (n) => tn(n, "{count} append", "{count} appends"),
  [MessageType.APPEND_RESPONSE]: (n) => tn(n, "{count} append response", "{count} append responses"),
  [MessageType.VOTE]: (n) => tn(n, "{count} vote request", "{count} vote requests"),
  [MessageType.VOTE_RESPONSE]: (n) => tn(n, "{count} vote response", "{count} vote responses"),
  [MessageType.PRE_VOTE]: (n) => tn(n, "{count} pre-vote request", "{count} pre-vote requests"),
  [MessageType.PRE_VOTE_RESPONSE]: (n) => tn(n, "{count} pre-vote response", "{count} pre-vote responses"),
  [MessageType.SNAPSHOT]: (n) => tn(n, "{count} snapshot", "{count} snapshots"),
  [MessageType.HEARTBEAT]: (n) => tn(n, "{count} heartbeat", "{count} heartbeats"),
  [MessageType.HEARTBEAT_RESPONSE]: (n) => tn(n, "{count} heartbeat response", "{count} heartbeat responses"),
  [MessageType.TIMEOUT_NOW]: (n) => tn(n, "{count} timeout-now request", "{count} timeout-now requests"),
  [MessageType.READ_INDEX]: (n) => tn(n, "{count} read index request", "{count} read index requests"),
  [MessageType.READ_INDEX_RESPONSE]: (n) => tn(n, "{count} read index response", "{count} read index responses"),
  [MessageType.SNAPSHOT_ACK]: (n) => tn(n, "{count} snapshot acknowledgement", "{count} snapshot acknowledgements"),
  [MessageType.PEER_GONE]: (n) => tn(n, "{count} removal notice", "{count} removal notices"),
  [MessageType.PEER_REMOVED]: (n) => tn(n, "{count} commit notice", "{count} commit notices"),
  [MessageType.CHECK_PEER]: (n) => tn(n, "{count} membership check", "{count} membership checks"),
  [MessageType.HIBERNATE]: (n) => tn(n, "{count} hibernation notice", "{count} hibernation notices"),
  [MessageType.STORE_HEARTBEAT]: (n) => tn(n, "{count} store heartbeat", "{count} store heartbeats"),
};

/** "1 append", "4 appends", "6 messages". */
export function countMessages({ items, more }: Some<Envelope>): string {
  const count = items.length + more;
  const isOneType = more === 0 && items.every((m) => m.type === items[0].type && !isSnapshotProbe(m));
  return (isOneType && counted[items[0].type]?.(count)) || tn(count, "{count} message", "{count} messages");
}
