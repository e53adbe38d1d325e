import { MessageType } from "../../pb/sessionpb/v1/fault_pb";
import { isSendersOwn } from "../state/reversal";
import type { LoggedEvent } from "./loggedEvent";

/** Reports whether somebody who follows a put or an election through a store should stop at an event. Ticks and heartbeats pass. */
export function movesLoop({ storeId: of, kind, message }: LoggedEvent, storeId: number): boolean {
  if (of !== storeId) return false;
  switch (kind) {
    case "messageSent": {
      // Requests go to several stores, and are all in the picture at the next stop.
      const isResponse = message?.type === MessageType.APPEND_RESPONSE || message?.type === MessageType.VOTE_RESPONSE;
      return isResponse && isSendersOwn(message);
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
