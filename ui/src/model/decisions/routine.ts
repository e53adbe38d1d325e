/** Which messages tell their receiver nothing new. */
import { MessageType } from "../../pb/sessionpb/v1/fault_pb";
import { messageFate } from "../state/messageFate";
import { findEntry, findPeerOn } from "../state/regions";
import type { Cluster, Message, Peer } from "../state/state";
import { lastIndexOf } from "./append";
import { decideConfirmation } from "./confirmations";

/** cluster: a state in which the message is in flight. */
export function isRoutine(cluster: Cluster, message: Message): boolean {
  const { type, term } = message;
  if (type === MessageType.STORE_HEARTBEAT || type === MessageType.HIBERNATE) return true;
  if (message.readContext || message.reject) return false;
  const receiver = findPeerOn(cluster, message.to, message.regionId);
  switch (type) {
    case MessageType.HEARTBEAT:
      if (!receiver || messageFate(cluster, message) !== "arrives") return true;
      return knowsLeaderAndCommit(receiver, message);
    case MessageType.APPEND:
      return receiver !== undefined && knowsLeaderAndCommit(receiver, message) && isNeedlessProbe(cluster, message, receiver);
    case MessageType.HEARTBEAT_RESPONSE:
      return !receiver || term <= receiver.term;
    case MessageType.APPEND_RESPONSE:
      return receiver !== undefined && decideConfirmation(message, receiver, [], undefined) === "known";
    default:
      return false;
  }
}

function knowsLeaderAndCommit(receiver: Peer, { term, from, commit }: Message): boolean {
  return receiver.term === term && receiver.leader === from && receiver.commit >= commit;
}

/** A heartbeat's reply makes the leader ask for an unconfirmed entry, even if that entry has arrived or is just ahead of the question. */
function isNeedlessProbe(cluster: Cluster, probe: Message, receiver: Peer): boolean {
  const { entryTerms, index, logTerm, to, regionId, dueMicros } = probe;
  if (entryTerms.length > 0) return false;
  const bringsEntry = (other: Message): boolean =>
    other.to === to && other.regionId === regionId && other.entryTerms.at(-1) === logTerm && lastIndexOf(other) === index;
  const isAhead = (other: Message): boolean => other.dueMicros <= dueMicros && messageFate(cluster, other) === "arrives";
  return findEntry(receiver, index)?.term === logTerm || cluster.messages.some((other) => bringsEntry(other) && isAhead(other));
}
