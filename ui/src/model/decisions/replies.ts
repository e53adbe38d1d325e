/** Messages do not name the request that they answer. */
import { MessageType } from "../../pb/sessionpb/v1/fault_pb";
import type { Message } from "../state/state";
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
