/** The counters of a live cluster over time: about one point a second, in the order of their times. */
import type { MetricsPoint } from "../../pb/sessionpb/v1/session_pb";
import { firstIndexWhere } from "../collections/binarySearch";

const pointsMicrosMax = 3_600_000_000;

/** Returns the points of the last hour. Those received replace the known ones of the same time. */
export function mergePoints(known: readonly MetricsPoint[], received: readonly MetricsPoint[]): readonly MetricsPoint[] {
  if (received.length === 0) return known;
  // Two sources need not end their seconds at the same instant, so a point belongs to the time of its middle.
  const firstAfter = (micros: bigint): number => firstIndexWhere(known, (p) => p.timeMicros - p.spanMicros / 2n > micros);
  const from = firstAfter(received[0].timeMicros - received[0].spanMicros);
  const to = firstAfter(received[received.length - 1].timeMicros);
  const all = [...known.slice(0, from), ...received, ...known.slice(to)];
  const oldest = all[all.length - 1].timeMicros - BigInt(pointsMicrosMax);
  return all.slice(firstIndexWhere(all, (p) => p.timeMicros > oldest));
}

/** What the stores have counted of their clients' commands. */
export interface Traffic {
  readonly answeredPerSecond: number;
  /** Of those answered; null if a store does not count them. */
  readonly failedPerSecond: number | null;
  /** Commands that have been waiting for more than half a second. */
  readonly waiting: number;
}

/** For this long, the newest point stands for the present. */
const pointLifeMicros = 3_000_000;

/** The traffic of the second with an instant; null if there is no point for it. */
export function trafficAt(points: readonly MetricsPoint[], micros: number): Traffic | null {
  const point = points.at(firstIndexWhere(points, (p) => p.timeMicros >= micros)) ?? points.at(-1);
  if (!point || Math.abs(micros - Number(point.timeMicros)) > pointLifeMicros) return null;
  const perSecond = (count: bigint): number => Math.ceil((Number(count) * 1e6) / Math.max(Number(point.spanMicros), 1e6));
  return {
    answeredPerSecond: perSecond(point.answered),
    failedPerSecond: point.failed === undefined ? null : perSecond(point.failed),
    waiting: Number(point.waiting),
  };
}
