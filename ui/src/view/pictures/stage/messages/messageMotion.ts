/** While a run plays, the browser moves the messages. The page only says where to, when they are sent and when its time was wrong. */
import type { Message } from "../../../../model/state/state";
import { millisPerUpdate, updateMillisMin } from "../../../../source/pageUpdates";
import { messageProgress } from "./messageShape";

/** Virtual time that passes by itself. */
export interface RunningTime {
  readonly nowMicros: number;
  /** The wall time at which it is nowMicros. */
  readonly millis: number;
  /** In microseconds of virtual time per millisecond. */
  readonly speed: number;
}

/** A message's way from now on, as positions on its curve. */
export interface Flight {
  readonly from: number;
  readonly to: number;
  readonly durationMillis: number;
}

const speedErrorMax = 0.2;

/** Returns the previous time as long as it is wrong by less than half an update, so that nothing has to change. */
export function keepTime(previous: RunningTime | null, next: RunningTime): RunningTime {
  if (!previous || Math.abs(previous.speed - next.speed) > speedErrorMax * next.speed) return next;
  return Math.abs(microsAt(previous, next.millis) - next.nowMicros) > (millisPerUpdate() / 2) * next.speed ? next : previous;
}

export function microsAt(time: RunningTime, millis: number): number {
  return time.nowMicros + (millis - time.millis) * time.speed;
}

/** isFirst: the page has not shown the message yet. Returns null if it then arrives before the page would show it elsewhere. */
export function flightAt(message: Message, time: RunningTime, millis: number, isFirst: boolean): Flight | null {
  const now = microsAt(time, millis);
  const durationMillis = Math.max(0, message.dueMicros - now) / time.speed;
  if (isFirst && durationMillis < updateMillisMin) return null;
  // One that was sent since the page last changed starts at its sender.
  const isNew = isFirst && now - message.segmentStartMicros < 2 * millisPerUpdate() * time.speed;
  return { from: messageProgress(message, isNew ? message.segmentStartMicros : now), to: messageProgress(message, message.dueMicros), durationMillis };
}
