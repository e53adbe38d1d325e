/** Finds the messages that were lost or delivered since the previous state. */
import type { Cluster, LostMessage, Message } from "../../../model/state/state";
import type { MessageColour } from "./messageShape";

/** A message that was just delivered, and where. */
export interface DeliveredMessage {
  readonly id: number;
  readonly x: number;
  readonly y: number;
  readonly size: number;
  readonly tint: MessageColour;
  /** The ring around it, which can be removed once it has faded. */
  animation: Animation | null;
}

/** For this long, a ring shows where a message was delivered. */
export const ringMillis = 450;

interface EndedMessages {
  /** Time advanced by a step. After a jump this is false, and only losses at the new moment are included. */
  readonly continuous: boolean;
  readonly lost: readonly LostMessage[];
  readonly arrived: readonly Message[];
}

/** At most this many stay visible. */
export const fadingMax = 24;
/** More events than this at once are a jump, unless the run is playing. */
const stepEventsMax = 64;
/** More deliveries than this at once are not shown. */
const arrivalsMax = 12;

export function findEndedMessages(before: Cluster | null, now: Cluster, playing: boolean): EndedMessages {
  const continuous = before !== null && now.seq > before.seq && (playing || now.seq - before.seq < stepEventsMax);
  if (!continuous || !before) {
    const lost = now.lost.filter((l) => l.seq === now.seq && l.timeMicros === now.timeMicros);
    return { continuous: false, lost, arrived: [] };
  }
  const lost = now.lost.filter((l) => l.seq > before.seq);
  if (now.messages === before.messages) return { continuous, lost, arrived: [] };
  const flying = new Set(now.messages.map((m) => m.id));
  for (const l of now.lost) flying.add(l.message.id);
  const arrived = before.messages.filter((m) => !flying.has(m.id));
  return { continuous, lost, arrived: arrived.length > arrivalsMax ? [] : arrived };
}
