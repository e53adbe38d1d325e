/** Tells the events that cannot be part of a moment from the others, without the cluster's state. Most events of a run are quiet. */
import { LossReason } from "../../../pb/sessionpb/v1/event_pb";
import { MessageType } from "../../../pb/sessionpb/v1/fault_pb";
import { matters } from "../../eventLog/eventFilter";
import type { LoggedEvent } from "../../eventLog/eventLog";
import { findPeer, findPeerOn } from "../../state/regions";
import type { Change } from "./fact";

/** hasLoad: single entries are no news. */
export function isQuiet(shown: LoggedEvent, regionId: number, hasLoad: boolean): boolean {
  const { group, kind, message, context } = shown;
  const { body } = shown.event;
  if (shown.regionId > 0 && shown.regionId !== regionId) return true;
  if (context.failedElection) return false;
  if (body.case === "messageLost" && body.value.reason === LossReason.USER) return false;
  switch (group) {
    case "ticks":
    case "workloads":
      return true;
    case "heartbeats":
      return hasLoad || !message?.readContext;
    case "messages": {
      const isReplication = message?.type === MessageType.APPEND || message?.type === MessageType.APPEND_RESPONSE;
      return hasLoad && isReplication && !probesOlderTerm(shown);
    }
    case "log":
      return hasLoad;
    case "disk":
      return hasLoad && !replacesEntries(shown, regionId);
    default:
      return kind === "storeStateReported" && hasLoad && !matters(shown);
  }
}

/** The repair of a log goes back to entries of earlier leaders. */
function probesOlderTerm({ message }: LoggedEvent): boolean {
  return message !== null && message.logTerm > 0 && message.logTerm < message.term;
}

function replacesEntries({ event: { body }, context }: LoggedEvent, regionId: number): boolean {
  if (body.case !== "writeStarted" || !context.store) return false;
  const first = body.value.peers.find((part) => Number(part.regionId) === regionId)?.entries.at(0);
  return first !== undefined && first.index <= (findPeer(context.store, regionId)?.lastIndex ?? 0);
}

const shownFields = ["role", "term", "vote", "leader", "firstIndex", "lastIndex", "syncedIndex", "commit", "applied"] as const;

/** Reports whether an event changes what the stage or the log table shows of a peer, other than its timer and its messages. */
export function changesPeer({ event: { storeId }, before, after, regionId }: Change): boolean {
  const was = findPeerOn(before, storeId, regionId);
  const is = findPeerOn(after, storeId, regionId);
  if (was === is) return false;
  if (!was || !is || was.region.confVer !== is.region.confVer) return true;
  return shownFields.some((field) => was[field] !== is[field]) || is.progress.some(({ match }, at) => match !== was.progress[at]?.match);
}
