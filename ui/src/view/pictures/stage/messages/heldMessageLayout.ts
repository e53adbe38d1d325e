/**
 * Positions of held messages: queued one behind the other from where each was held. Only the first few of many are
 * drawn.
 */
import { linkKey } from "../../../../model/state/linkState";
import { positionOnLink } from "../../../../model/state/messagePosition";
import type { Message } from "../../../../model/state/state";
import { HoldReason } from "../../../../pb/sessionpb/v1/event_pb";
import { pathFraction } from "./messageShape";

export interface HeldMessageLayout {
  /** The positions of held messages on their curves, by id. */
  readonly positions: ReadonlyMap<number, number>;
  /** The ids of messages that are not drawn. */
  readonly hidden: ReadonlySet<number>;
  /** How many more messages are held than drawn, and behind which one. */
  readonly more: readonly { readonly behind: Message; readonly count: number }[];
}

/** The maximum number drawn per direction. */
export const heldMessagesShownMax = 8;
const gapPx = 21;
const senderGapPx = 24;
const receiverGapPx = 16;

/** pathLength: the length of the path between two stores, in pixels. */
export function layoutHeldMessages(messages: readonly Message[], pathLength: (from: number, to: number) => number): HeldMessageLayout {
  const positions = new Map<number, number>();
  const hidden = new Set<number>();
  const more: { behind: Message; count: number }[] = [];
  const lines = new Map<number, Message[]>();
  for (const message of messages) {
    if (message.holdReason === HoldReason.UNSPECIFIED) continue;
    const key = linkKey(message.from, message.to);
    const line = lines.get(key) ?? [];
    line.push(message);
    lines.set(key, line);
  }
  for (const line of lines.values()) {
    const length = pathLength(line[0].from, line[0].to);
    const gap = gapPx / Math.max(gapPx, length);
    // Messages held at the sender are far enough from it that the links to other stores have separated.
    const first = Math.min(0.3, senderGapPx / Math.max(1, length));
    // Messages held at the receiver are before it, and before the bar of a clogged link.
    const last = Math.max(0.5, 1 - receiverGapPx / Math.max(1, length));
    // The furthest first; of equal ones, the earliest.
    line.sort((a, b) => b.segmentStartPosition - a.segmentStartPosition || a.segmentStartMicros - b.segmentStartMicros || a.id - b.id);
    let free = Infinity;
    line.forEach((message, at) => {
      if (at >= heldMessagesShownMax) {
        hidden.add(message.id);
        return;
      }
      const own = positionOnLink(message, 0) * pathFraction(message);
      const place = Math.max(first, Math.min(own, last, free));
      positions.set(message.id, place);
      free = place - gap;
    });
    if (line.length > heldMessagesShownMax) more.push({ behind: line[heldMessagesShownMax - 1], count: line.length - heldMessagesShownMax });
  }
  return { positions, hidden, more };
}
