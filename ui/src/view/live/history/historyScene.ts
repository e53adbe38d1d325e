/** The strip of a cluster's history as a list of things to draw. Its times are microseconds since 1970. */
import { formatMoment, localDate } from "../../../model/words/format";
import type { KnownHistory } from "../../../model/history/knownHistory";
import type { Entry } from "../../../pb/journalpb/v1/past_pb";
import { timeToX, type AxisTick, type ChartFrame, type TimeWindow } from "../../playground/timeline/chart/timeAxis";
import type { Leadership } from "../../playground/timeline/overview/overviewScene";

const minute = 60e6;
const day = 1440 * minute;
/** The strip reaches back so far, or else to the newest entry, so that last night stays readable in a cluster of months. */
const spanMicrosMax = day;
const spanMicrosMin = minute;
/** The first entry does not touch the edge. */
const marginShare = 0.02;
const tickSteps = [1 / 6, 1 / 2, 1, 2, 5, 10, 15, 30, 60, 120, 180, 360, 720, 1440].map((minutes) => Math.round(minutes * minute));
/** Room for a time of day, and for one with its date. */
const tickPixels = 76;
const datePixels = 140;

export interface HistoryScene {
  readonly window: TimeWindow;
  readonly leaderships: readonly Leadership[];
  readonly marks: readonly { readonly entry: Entry; readonly x: number; readonly width: number }[];
  readonly ticks: readonly AxisTick[];
}

export function buildHistoryScene({ entries, leaderships }: KnownHistory, nowMicros: number, frame: ChartFrame): HistoryScene {
  const times = [...entries, ...leaderships].map(({ timeMicros }) => Number(timeMicros));
  const reach = Math.max(spanMicrosMax, nowMicros - Number(entries.at(-1)?.timeMicros ?? nowMicros));
  const span = Math.max(spanMicrosMin, Math.min(nowMicros - Math.min(nowMicros, ...times), reach));
  const window = { fromMicros: nowMicros - span * (1 + marginShare), toMicros: nowMicros };
  const x = (micros: number): number => Math.max(0, timeToX(frame, window, micros));

  const spans = leaderships.map(({ storeId, term, timeMicros, endMicros }, at) => {
    const next = Number(leaderships.at(at + 1)?.timeMicros ?? nowMicros);
    const fromMicros = Math.max(Number(timeMicros), window.fromMicros);
    return { storeId: Number(storeId), term: Number(term), fromMicros, toMicros: Math.min(Number(endMicros) || next, next) };
  });
  const marks = entries.flatMap((entry) => {
    const end = entry.isOngoing ? nowMicros : Number(entry.isFault ? entry.endMicros : entry.timeMicros);
    const left = x(Number(entry.timeMicros));
    return end < window.fromMicros ? [] : [{ entry, x: left, width: x(end) - left }];
  });
  return { window, leaderships: spans.filter(({ toMicros }) => toMicros > window.fromMicros), marks, ticks: findTicks(window, frame) };
}

/** Round times of the user's day. The first one of each day has its date. */
function findTicks(window: TimeWindow, frame: ChartFrame): readonly AxisTick[] {
  const least = ((window.toMicros - window.fromMicros) * tickPixels) / Math.max(frame.width, 1);
  const step = tickSteps.find((s) => s >= least) ?? Math.ceil(least / day) * day;
  const zone = new Date(window.toMicros / 1000).getTimezoneOffset() * minute;
  const ticks: AxisTick[] = [];
  let [lastDate, freeFrom] = ["", 0];
  for (let at = Math.ceil((window.fromMicros - zone) / step) * step + zone; at < window.toMicros; at += step) {
    const date = localDate(at);
    const time = formatMoment(at, at).slice(0, step < minute ? undefined : -":00".length);
    const x = timeToX(frame, window, at);
    const pixels = date === lastDate ? tickPixels : datePixels;
    if (x < freeFrom || x + pixels > frame.width + tickPixels / 4) continue;
    ticks.push({ x, label: date === lastDate ? time : `${date} ${time}` });
    [lastDate, freeFrom] = [date, x + pixels - 1];
  }
  return ticks;
}

/** The entry whose mark is at a position, or near it. Of several, the one that begins nearest. */
export function entryAt({ marks }: HistoryScene, x: number, pixelsMax: number): Entry | undefined {
  const near = marks.filter((mark) => x >= mark.x - pixelsMax && x <= mark.x + mark.width + pixelsMax);
  return near.toSorted((a, b) => Math.abs(a.x - x) - Math.abs(b.x - x)).at(0)?.entry;
}
