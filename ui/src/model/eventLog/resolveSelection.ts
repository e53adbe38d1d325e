import { MessageType } from "../../pb/sessionpb/v1/fault_pb";
import { findById } from "../collections/binarySearch";
import { noSelection, type Selection } from "../navigation/selection";
import type { Message } from "../state/state";
import { eventAt, type EventLog } from "./eventLog";

/** Maps a selected event to the message, entry or store that it is about, which is then highlighted. */
export function resolveSelection(selection: Selection, eventLog: EventLog | null): Selection {
  if (selection.kind !== "event" || !eventLog) return selection;
  const event = eventAt(eventLog, selection.seq);
  if (!event) return selection;
  if (event.messageId > 0) return { kind: "message", id: event.messageId };
  const body = event.event.body;
  if (body.case === "committed" || body.case === "applied") {
    return {
      kind: "entry",
      storeId: event.storeId,
      regionId: Number(body.value.regionId),
      index: Number(body.value.index),
    };
  }
  return event.storeId > 0 ? { kind: "store", id: event.storeId } : noSelection;
}

/** The entry that a message is about: the last one that it carries, or the one that it confirms, refuses or commits. */
export function entryOf(message: Message | null | undefined): Selection | undefined {
  if (!message) return undefined;
  const { type, from, regionId, entryTerms } = message;
  const index = message.index + entryTerms.length;
  if (type === MessageType.APPEND_RESPONSE && index > 0) return { kind: "entry", storeId: message.reject ? 0 : from, regionId, index };
  return type === MessageType.APPEND && index > 0 ? { kind: "entry", storeId: 0, regionId, index } : undefined;
}

/** Maps a selected event or message to the entry that it is about, if there is one. */
export function resolveEntry(selection: Selection, eventLog: EventLog): Selection {
  const resolved = resolveSelection(selection, eventLog);
  return resolved.kind === "message" ? (entryOf(findById(eventLog.flights, resolved.id)?.message) ?? resolved) : resolved;
}
