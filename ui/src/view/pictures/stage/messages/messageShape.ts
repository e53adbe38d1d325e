/** The shape and the position of a message, as pure functions of the message and the time. */
import { t, tc, fromTest } from "../../../../i18n";
import { isSnapshotProbe } from "../../../../model/words/describe/messages";
import { storeName } from "../../../../model/words/describe/names";
import { joinFacts } from "../../../../model/words/format";
import { linkKey } from "../../../../model/state/linkState";
import { positionOnLink } from "../../../../model/state/messagePosition";
import type { LostMessage, Message } from "../../../../model/state/state";
import { LossReason } from "../../../../pb/sessionpb/v1/event_pb";
import { MessageType } from "../../../../pb/sessionpb/v1/fault_pb";

type Shape = "circle" | "diamond" | "square" | "triangle" | "hexagon";
/** A colour of the palette. The shape conveys the same information. */
export type MessageColour = "append" | "response" | "vote" | "snapshot" | "heartbeat" | "other";

interface MessageShape {
  readonly shape: Shape;
  /** Half the width in pixels. */
  readonly size: number;
  readonly hollow: boolean;
  readonly colour: MessageColour;
}

const shapes: Record<MessageType, MessageShape> = {
  [MessageType.UNSPECIFIED]: newShape("circle", 5, "other"),
  [MessageType.APPEND]: newShape("circle", 6.5, "append"),
  [MessageType.APPEND_RESPONSE]: newShape("circle", 5, "response"),
  [MessageType.VOTE]: newShape("diamond", 9, "vote"),
  [MessageType.VOTE_RESPONSE]: newShape("diamond", 6.5, "vote"),
  [MessageType.PRE_VOTE]: { ...newShape("diamond", 9, "vote"), hollow: true },
  [MessageType.PRE_VOTE_RESPONSE]: { ...newShape("diamond", 6.5, "vote"), hollow: true },
  [MessageType.SNAPSHOT]: newShape("square", 9, "snapshot"),
  [MessageType.HEARTBEAT]: newShape("circle", 3.8, "heartbeat"),
  [MessageType.HEARTBEAT_RESPONSE]: newShape("circle", 2.8, "heartbeat"),
  [MessageType.TIMEOUT_NOW]: newShape("triangle", 8, "vote"),
  [MessageType.READ_INDEX]: { ...newShape("hexagon", 7, "other"), hollow: true },
  [MessageType.READ_INDEX_RESPONSE]: { ...newShape("hexagon", 5.5, "other"), hollow: true },
  [MessageType.OTHER]: newShape("circle", 5, "other"),
  [MessageType.SNAPSHOT_ACK]: newShape("square", 5, "snapshot"),
  [MessageType.PEER_GONE]: { ...newShape("hexagon", 7, "other"), hollow: true },
  [MessageType.PEER_REMOVED]: { ...newShape("hexagon", 7, "other"), hollow: true },
  [MessageType.CHECK_PEER]: { ...newShape("hexagon", 5.5, "other"), hollow: true },
  [MessageType.HIBERNATE]: newShape("circle", 2.8, "heartbeat"),
  [MessageType.STORE_HEARTBEAT]: newShape("circle", 2.8, "heartbeat"),
};

function newShape(shape: Shape, size: number, colour: MessageColour): MessageShape {
  return { shape, size, hollow: false, colour };
}

export function messageShape(type: MessageType): MessageShape {
  return shapes[type] ?? shapes[MessageType.OTHER];
}

/** The outline around (0, 0) as an SVG path. */
export function shapePath(shape: Shape, size: number): string {
  switch (shape) {
    case "circle":
      return `M${-size} 0a${size} ${size} 0 1 0 ${2 * size} 0a${size} ${size} 0 1 0 ${-2 * size} 0Z`;
    case "diamond":
      return `M0 ${-size}L${size} 0L0 ${size}L${-size} 0Z`;
    case "square":
      return `M${-size} ${-size}H${size}V${size}H${-size}Z`;
    case "triangle":
      return `M0 ${-size}L${size} ${size * 0.8}H${-size}Z`;
    case "hexagon": {
      const h = size * 0.87;
      const w = size / 2;
      return `M${-size} 0L${-w} ${-h}H${w}L${size} 0L${w} ${h}H${-w}Z`;
    }
  }
}

/**
 * The fraction of its path that a message completes. One that will be lost ends before its receiver, at a point derived
 * from its id.
 */
export function pathFraction(message: Pick<Message, "id" | "willBeLost">): number {
  return message.willBeLost ? 0.45 + 0.35 * ((message.id * 0.618034) % 1) : 1;
}

/** The position on its path: 0 at the sender, 1 at the receiver. */
export function messageProgress(message: Message, nowMicros: number): number {
  const position = positionOnLink(message, nowMicros);
  // Most messages of a tested program take no time, so no step would find them between the two ends.
  return (message.summary ? 0.25 + 0.6 * position : position) * pathFraction(message);
}

/** With reduced motion, a message jumps between four positions instead of moving. */
export function shownProgress(message: Message, nowMicros: number, reducedMotion: boolean): number {
  const progress = messageProgress(message, nowMicros);
  return reducedMotion ? 0.125 + Math.min(3, Math.floor(progress * 4)) / 4 : progress;
}

/** Where a message was lost. If its receiver was down or refused it, it completed its path. */
export function lossPosition(lost: LostMessage): number {
  if (lost.reason === LossReason.STORE_DOWN || lost.reason === LossReason.REFUSED) return 1;
  const at = messageProgress(lost.message, lost.timeMicros);
  // At the gap of the cut link, or further if the link was cut behind the message. A filter drops messages at the sender.
  if (lost.reason === LossReason.CUT) return Math.max(at, beforeGap);
  if (lost.reason === LossReason.UNSENT) return 0.1;
  return lost.reason === LossReason.FILTER ? Math.max(at, 0.1) : at;
}

/** Just before the gap of a cut link. */
const beforeGap = 0.4;

/** "MsgApp S3 to S1, term 4, entries 9–9, commit 8". */
export function messageLabel(message: Message, typeName: string): string {
  const parts = [t("{type} {from} to {to}", { type: typeName, from: storeName(message.from), to: storeName(message.to) }), t("term {term}", { term: message.term })];
  if (message.summary) return joinFacts([parts[0], fromTest(message.summary)]);
  const count = message.entryTerms.length;
  if (count > 0) parts.push(t("entries {first}–{last}", { first: message.index + 1, last: message.index + count }));
  if (message.type === MessageType.APPEND_RESPONSE) parts.push(t("index {index}", { index: message.index }));
  if (isSnapshotProbe(message)) parts.push(t("snapshot probe"));
  else if (message.type === MessageType.SNAPSHOT) parts.push(t("snapshot at {index}", { index: message.snapshotIndex }));
  if (message.commit > 0) parts.push(t("commit {commit}", { commit: message.commit }));
  if (message.reject) parts.push(tc("property of a message", "rejected"));
  return joinFacts(parts);
}

const lanesMax = 5;

/**
 * Assigns messages that would overlap to lanes next to each other. A message keeps its lane until shortly after it has
 * ended.
 */
export class LaneAssigner {
  readonly #lanes = new Map<number, number>();

  /** `pathLength` is the length of the path between two stores, in pixels. */
  assign(messages: readonly Message[], pathLength: (from: number, to: number) => number): void {
    const byLink = new Map<number, Message[]>();
    for (const message of messages) {
      const link = linkKey(message.from, message.to);
      const others = byLink.get(link) ?? [];
      if (others.length === 0) byLink.set(link, others);
      if (!this.#lanes.has(message.id)) this.#lanes.set(message.id, this.#free(message, others, pathLength));
      others.push(message);
    }
    if (this.#lanes.size > messages.length + rememberedMax) this.#dropOldest(messages);
  }

  lane(id: number): number {
    return this.#lanes.get(id) ?? 0;
  }

  #free(message: Message, others: readonly Message[], pathLength: (from: number, to: number) => number): number {
    const length = pathLength(message.from, message.to);
    const used = new Set<number>();
    for (const other of others) if (comeClose(message, other, length)) used.add(this.lane(other.id));
    for (let lane = 0; lane < lanesMax; lane++) if (!used.has(lane)) return lane;
    return message.id % lanesMax;
  }

  #dropOldest(messages: readonly Message[]): void {
    const flying = new Set(messages.map((m) => m.id));
    let surplus = this.#lanes.size - messages.length - rememberedMax / 2;
    for (const id of this.#lanes.keys()) {
      if (surplus <= 0) break;
      if (!flying.has(id)) {
        this.#lanes.delete(id);
        surplus--;
      }
    }
  }
}

const rememberedMax = 256;
const sideBySidePx = 22;

/** Reports whether two messages in the same direction come close to each other. */
function comeClose(a: Message, b: Message, length: number): boolean {
  const from = Math.max(a.sentMicros, b.sentMicros);
  const to = Math.min(a.dueMicros, b.dueMicros);
  if (from > to) return false;
  const first = (messageProgress(a, from) - messageProgress(b, from)) * length;
  const last = (messageProgress(a, to) - messageProgress(b, to)) * length;
  return first * last < 0 || Math.min(Math.abs(first), Math.abs(last)) < sideBySidePx;
}
