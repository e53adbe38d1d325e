/** Which messages tell their receiver nothing new. */
import { MessageType } from "../../pb/sessionpb/v1/fault_pb";
import { messageFate } from "../state/messageFate";
import { findPeerOn } from "../state/regions";
import type { Cluster, Message } from "../state/state";
import { decideConfirmation } from "./confirmations";

/** cluster: a state in which the message is in flight. */
export function isRoutine(cluster: Cluster, message: Message): boolean {
  const { type, from, term } = message;
  if (type === MessageType.STORE_HEARTBEAT || type === MessageType.HIBERNATE) return true;
  if (message.readContext || message.reject) return false;
  const receiver = findPeerOn(cluster, message.to, message.regionId);
  switch (type) {
    case MessageType.HEARTBEAT:
      if (!receiver || messageFate(cluster, message) !== "arrives") return true;
      return receiver.term === term && receiver.leader === from && receiver.commit >= message.commit;
    case MessageType.HEARTBEAT_RESPONSE:
      return !receiver || term <= receiver.term;
    case MessageType.APPEND_RESPONSE:
      return receiver !== undefined && decideConfirmation(message, receiver, [], undefined) === "known";
    default:
      return false;
  }
}
