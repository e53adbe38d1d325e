import { noSelection, type Selection } from "../navigation/selection";
import { eventAt, type History } from "./history";

/** Maps a selected event to the message, entry or store that it is about, which is then highlighted. */
export function resolveSelection(selection: Selection, history: History | null): Selection {
  if (selection.kind !== "event" || !history) return selection;
  const event = eventAt(history, selection.seq);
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
