import type { Event } from "../../pb/sessionpb/v1/event_pb";
import { MessageType } from "../../pb/sessionpb/v1/fault_pb";

/** Reports whether somebody who follows a put or an election through a store should stop at an event. Ticks and heartbeats pass. */
export function movesLoop({ storeId: of, body }: Event, storeId: number): boolean {
  if (Number(of) !== storeId) return false;
  switch (body.case) {
    case "messageSent": {
      // Requests go to several stores, and are all in the picture at the next stop.
      const { type, copyOf } = body.value.message!;
      return !copyOf && (type === MessageType.APPEND_RESPONSE || type === MessageType.VOTE_RESPONSE);
    }
    case "operationStarted":
    case "operationSent":
    case "writeStarted":
    case "synced":
    case "committed":
    case "applied":
    case "operationEnded":
    case "storeCrashed":
    case "storeStopped":
    case "storeStarted":
      return true;
    default:
      return false;
  }
}
