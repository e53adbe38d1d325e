/**
 * How far a message has travelled. It moves at constant speed from where its path last changed (it was sent, held,
 * released or delayed) and reaches its receiver at its due time. A held message stays in place.
 */
import { HoldReason } from "../../pb/sessionpb/v1/event_pb";
import type { Message } from "./state";

/** A part of a message's path, from one change to the next. */
export interface PathSegment {
  readonly seq: number;
  readonly startMicros: number;
  readonly startPosition: number;
  readonly dueMicros: number;
  readonly holdReason: HoldReason;
  readonly delayed: boolean;
}

/** 0 at the sender, 1 at the receiver. The loss of a message on the way is not considered here. */
export function positionOnLink(message: Message, nowMicros: number): number {
  if (message.holdReason !== HoldReason.UNSPECIFIED) return message.segmentStartPosition;
  const rest = message.dueMicros - message.segmentStartMicros;
  const t = rest > 0 ? (nowMicros - message.segmentStartMicros) / rest : 1;
  return message.segmentStartPosition + (1 - message.segmentStartPosition) * Math.min(1, Math.max(0, t));
}

export function withHold(message: Message, reason: HoldReason, nowMicros: number): Message {
  const queued = reason === HoldReason.PAUSED ? { queuedAtStore: true } : {};
  return { ...message, ...queued, holdReason: reason, segmentStartPosition: positionOnLink(message, nowMicros), segmentStartMicros: nowMicros };
}

export function withDueTime(message: Message, dueMicros: number, nowMicros: number): Message {
  const delayed = message.delayed || message.holdReason === HoldReason.UNSPECIFIED;
  return { ...message, holdReason: HoldReason.UNSPECIFIED, delayed, dueMicros, segmentStartPosition: positionOnLink(message, nowMicros), segmentStartMicros: nowMicros };
}

/** Where a message is whose path is unknown: at the sender, unless it was held at the receiver or on its way. */
export function firstPosition(reason: HoldReason): number {
  if (reason === HoldReason.UNSPECIFIED || reason === HoldReason.FILTER) return 0;
  return reason === HoldReason.CLOGGED || reason === HoldReason.PAUSED ? 1 : 0.5;
}

export function currentSegment(message: Message, seq: number): PathSegment {
  const { segmentStartMicros: startMicros, segmentStartPosition: startPosition, dueMicros, holdReason, delayed } = message;
  return { seq, startMicros, startPosition, dueMicros, holdReason, delayed };
}

/** The message as it was on one segment of its path. */
export function withSegment(message: Message, segment: PathSegment): Message {
  return { ...message, segmentStartMicros: segment.startMicros, segmentStartPosition: segment.startPosition, dueMicros: segment.dueMicros, holdReason: segment.holdReason, delayed: segment.delayed };
}
