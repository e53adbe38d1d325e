/** Finds the messages that were lost since the previous state. */
import type { Cluster, LostMessage } from "../../../../model/state/state";

interface EndedMessages {
  /** Time advanced by a step. After a jump this is false, and only losses at the new moment are included. */
  readonly continuous: boolean;
  readonly lost: readonly LostMessage[];
}

/** At most this many stay visible. */
export const fadingMax = 24;
/** More events than this at once are a jump, unless the run is playing. */
const stepEventsMax = 64;

export function findEndedMessages(before: Cluster | null, now: Cluster, playing: boolean): EndedMessages {
  const continuous = before !== null && now.seq > before.seq && (playing || now.seq - before.seq < stepEventsMax);
  if (!continuous || !before) {
    const lost = now.lost.filter((l) => l.seq === now.seq && l.timeMicros === now.timeMicros);
    return { continuous: false, lost };
  }
  return { continuous, lost: now.lost.filter((l) => l.seq > before.seq) };
}
