/** Raft takes entries at once, but events show them only when the disk is free to write them. Until then, the end of a log is not known. */
import { Role, type Event } from "../../pb/sessionpb/v1/event_pb";
import { MessageType } from "../../pb/sessionpb/v1/fault_pb";
import type { Cluster, Message } from "../state/state";

/** Whether the entries of the event's store are all shown after it; undefined if the event does not change that. */
export function showsAllEntries({ body }: Event, message: Message | null): boolean | undefined {
  if (body.case === "writeStarted") return true;
  const carriesEntries = !message || message.entryTerms.length > 0 || message.type === MessageType.SNAPSHOT;
  const receivesEntries = body.case === "messageDelivered" && carriesEntries;
  const hasLed = body.case === "roleChanged" && body.value.roleBefore === Role.LEADER;
  return receivesEntries || hasLed ? false : undefined;
}

/** wereAllShown: the latest result of showsAllEntries for the store, if there is one. */
export function mayHaveUnseenEntries({ stores }: Cluster, storeId: number, wereAllShown: boolean | undefined): boolean {
  return !wereAllShown && stores.some(({ id, writes }) => id === storeId && writes.length > 0);
}
