/** Raft takes entries at once, but events show them only when a write begins. Until then, the end of a log is not known. */
import { Role } from "../../pb/sessionpb/v1/event_pb";
import { MessageType } from "../../pb/sessionpb/v1/fault_pb";
import type { Config } from "../../pb/sessionpb/v1/run_pb";
import { mayChangeLog } from "../decisions/append";
import { onlyReads } from "../state/commandRouting";
import type { Cluster, Peer } from "../state/state";
import { isSimulated, turnMicrosMax, type LoggedEvent } from "./loggedEvent";

/** The store at which an event happens. A client's command belongs to the store that gets it. */
export const handlerOf = ({ context, storeId }: LoggedEvent): number => context.operation?.toStore ?? storeId;

/** Reports whether an event may give a peer entries, or shows those that it has. peer: at any time until its next write. */
export function touchesLog(event: LoggedEvent, peer: Peer, config: Config | null): boolean {
  if (handlerOf(event) !== peer.storeId) return false;
  const { body } = event.event;
  if (body.case === "writeStarted") return true;
  if (event.regionId > 0 && event.regionId !== peer.regionId) return false;
  const { message, operation } = event.context;
  switch (body.case) {
    case "messageDelivered":
      return !message || message.type === MessageType.SNAPSHOT || mayChangeLog(message, peer, config);
    case "roleChanged":
      return body.value.role === Role.LEADER || body.value.roleBefore === Role.LEADER;
    case "operationStarted":
    case "operationSent":
      return peer.role === Role.LEADER && operation !== null && !onlyReads(operation.request) && !operation.request.status;
    default:
      return false;
  }
}

/** lastTouch: the latest event that touches the peer's log, if one is known. */
export function mayHaveUnseenEntries(
  { stores, config }: Cluster,
  peer: Peer,
  lastTouch: LoggedEvent | undefined,
  nowMicros: number,
): boolean {
  const isDiskBusy = stores.some(({ id, writes }) => id === peer.storeId && writes.length > 0);
  if (!lastTouch) return isDiskBusy;
  // A leader also adds entries of its own accord.
  if (lastTouch.kind === "writeStarted") return isDiskBusy && peer.role === Role.LEADER;
  // Even with an idle disk, a store may collect several inputs before it writes.
  const collectsMicros = isSimulated(lastTouch, config) ? Number(config?.raft?.readyDelayMicros ?? 0) : turnMicrosMax;
  return isDiskBusy || (collectsMicros > 0 && nowMicros - lastTouch.timeMicros <= collectsMicros);
}
