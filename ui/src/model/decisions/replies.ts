/** Messages do not name the request that they answer. */
import { LossReason } from "../../pb/sessionpb/v1/event_pb";
import { MessageType } from "../../pb/sessionpb/v1/fault_pb";
import type { Cluster, LostMessage, Message } from "../state/state";
import { isFromLeader } from "./append";
import { answersVote } from "./vote";

/** Reports whether a response can be the reply to a request. A store replies in the order of the requests. */
export function answers(response: Message, request: Message): boolean {
  if (!isFromLeader(request)) return answersVote(response, request);
  if (response.from !== request.to || response.to !== request.from) return false;
  if (response.type === MessageType.HEARTBEAT_RESPONSE) {
    return request.type === MessageType.HEARTBEAT && response.term === request.term && response.readContext === request.readContext;
  }
  if (response.type !== MessageType.APPEND_RESPONSE) return false;
  if (response.term !== request.term) return response.term > request.term && response.index === 0;
  return request.type === MessageType.APPEND && (!response.reject || response.index === request.index);
}

/**
 * The user reverses a vote by dropping it, and sending the opposite in its place. Returns the dropped one if `sent` is such an opposite.
 * before: the state just before it is sent.
 */
export function findReversed(sent: Message, before: Cluster): LostMessage | undefined {
  const lost = before.lost.at(-1);
  if (lost?.reason !== LossReason.USER || lost.seq !== before.seq) return undefined;
  const { type, from, to, reject } = lost.message;
  const isOpposite = sent.type === type && sent.from === from && sent.to === to && sent.reject !== reject;
  return isOpposite && sent.copyOf === 0 && sent.sentMicros === lost.timeMicros ? lost : undefined;
}
