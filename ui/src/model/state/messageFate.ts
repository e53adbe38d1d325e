/** What becomes of a message in flight, as things stand. */
import { HoldReason } from "../../pb/sessionpb/v1/event_pb";
import { FilterAction, MessageType, type Filter } from "../../pb/sessionpb/v1/fault_pb";
import type { Config } from "../../pb/sessionpb/v1/run_pb";
import { linkState } from "./linkState";
import type { Cluster, Message } from "./state";

export type MessageFate = "arrives" | "lost" | "cut" | "receiver down" | "held" | "clogged" | "receiver paused";

/** The network decides when a message is due: a link that is cut by then loses it, and a clogged one holds it. */
export function messageFate(cluster: Cluster, m: Message): MessageFate {
  const link = linkState(cluster.config, m.from, m.to);
  const receiver = cluster.stores.find((s) => s.id === m.to);
  if (m.holdReason === HoldReason.PAUSED) return "receiver paused";
  if (m.holdReason === HoldReason.CLOGGED) return "clogged";
  if (m.holdReason !== HoldReason.UNSPECIFIED) return "held";
  if (link.cut && !m.queuedAtStore) return "cut";
  if (m.willBeLost) return "lost";
  if (link.clogged && !m.queuedAtStore) return "clogged";
  if (receiver?.paused) return "receiver paused";
  return receiver && !receiver.up ? "receiver down" : "arrives";
}

/** The filter that applies to a new message: the first that matches. */
function findFilter(config: Config | null, from: number, to: number, type: MessageType, regionId: number): Filter | undefined {
  const matches = (wanted: bigint | number, actual: number) => Number(wanted) === 0 || Number(wanted) === actual;
  return config?.filters.find((f) => matches(f.fromStore, from) && matches(f.toStore, to) && matches(f.type, type) && matches(f.regionId, regionId));
}

/** A filter that keeps such messages from arriving. */
export function findBlockingFilter(config: Config | null, from: number, to: number, type: MessageType, regionId: number): Filter | undefined {
  const filter = findFilter(config, from, to, type, regionId);
  return filter?.action === FilterAction.DROP || filter?.action === FilterAction.HOLD ? filter : undefined;
}

export function isHeartbeat(type: MessageType): boolean {
  return type === MessageType.HEARTBEAT || type === MessageType.HEARTBEAT_RESPONSE || type === MessageType.STORE_HEARTBEAT;
}
