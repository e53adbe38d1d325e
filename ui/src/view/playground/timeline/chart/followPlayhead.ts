/** Computes the time window that the charts show: it follows the playhead and can be dragged and zoomed. */
import type { TimeWindow } from "./timeAxis";

export const spanMicrosDefault = 2_000_000;
export const spanMicrosMin = 20;

/** Margins before and behind the playhead, as fractions of the window. */
const ahead = 0.06;
const behind = 0.1;

/**
 * The end of the window that shows `now`, as close to `end` as possible: the playhead moves within the window, and
 * moves the window at its right edge.
 */
export function followPlayhead(end: number, span: number, now: number): number {
  const from = end - span;
  if (now > end - span * ahead) return clampEnd(now + span * ahead, span);
  if (now < from + span * behind) return clampEnd(now + span * (1 - behind * 3), span);
  return clampEnd(end, span);
}

/** The run begins at 0, so nothing earlier is shown except for a small margin. */
export function clampEnd(end: number, span: number): number {
  return Math.max(end, span * (1 - margin));
}

const margin = 0.01;

export function windowAt(end: number, span: number): TimeWindow {
  return { fromMicros: end - span, toMicros: end };
}

/** The longest window: it shows everything up to a time. */
export function spanMicrosMax(known: number): number {
  return Math.max(10_000_000, known * 1.1);
}

/** Zooms by a factor and keeps the time `at` in place. */
export function zoomWindow(window: TimeWindow, factor: number, at: number, spanMax: number): { end: number; span: number } {
  const before = window.toMicros - window.fromMicros;
  const span = Math.min(spanMax, Math.max(spanMicrosMin, before * factor));
  const share = (at - window.fromMicros) / before;
  return { end: clampEnd(at + span * (1 - share), span), span };
}
