/** Converts between times and positions on the axis, and chooses which times get a label. */

import { formatDate, formatSeconds, startMicros } from "../../../../model/words/format";

export interface TimeWindow {
  readonly fromMicros: number;
  readonly toMicros: number;
}

export interface ChartFrame {
  readonly width: number;
  readonly height: number;
  /** Space for lane names on the left, labels at the top and the axis at the bottom. */
  readonly left: number;
  readonly right: number;
  readonly top: number;
  readonly bottom: number;
}

export interface AxisTick {
  readonly x: number;
  readonly label: string;
}

export function timeToX(frame: ChartFrame, window: TimeWindow, micros: number): number {
  const width = frame.width - frame.left - frame.right;
  return frame.left + ((micros - window.fromMicros) / (window.toMicros - window.fromMicros)) * width;
}

export function xToTime(frame: ChartFrame, window: TimeWindow, x: number): number {
  const width = Math.max(1, frame.width - frame.left - frame.right);
  return window.fromMicros + ((x - frame.left) / width) * (window.toMicros - window.fromMicros);
}

const steps = [1, 2, 5];

/** The next round number: 1, 2 or 5, times a power of ten. */
function roundStep(least: number): number {
  for (let power = 1; ; power *= 10) {
    const factor = steps.find((f) => f * power >= least);
    if (factor) return factor * power;
  }
}

/** Slots of equal length in which a chart counts what it cannot draw one by one. They stay in place while the window moves. */
export interface Slots {
  readonly micros: number;
  readonly fromMicros: number;
  readonly count: number;
}

const slotPixelsMin = 4;

export function timeSlots(frame: ChartFrame, { fromMicros, toMicros }: TimeWindow): Slots {
  const width = Math.max(1, frame.width - frame.left - frame.right);
  const micros = roundStep(((toMicros - fromMicros) * slotPixelsMin) / width);
  const first = Math.floor(Math.max(0, fromMicros) / micros);
  return { micros, fromMicros: first * micros, count: Math.max(1, Math.floor(toMicros / micros) - first + 1) };
}

export function firstSlot({ fromMicros, micros }: Slots): number {
  return Math.round(fromMicros / micros);
}

const dayMicros = 86_400e6;
/** Round steps of a clock beyond ten seconds. */
const clockSteps = [10, 20, 30, 60, 120, 300, 600, 1200, 1800, 3600, 7200, 10_800, 21_600, 43_200].map((s) => s * 1e6);

/** Round times at least 88 px apart, with as many decimals as needed. */
export function axisTicks(window: TimeWindow, frame: ChartFrame): readonly AxisTick[] {
  const width = frame.width - frame.left - frame.right;
  const span = window.toMicros - window.fromMicros;
  if (width <= 0 || span <= 0) return [];
  const least = (span * 88) / width;
  let step = roundStep(least);
  if (startMicros > 0 && step >= 10e6) step = clockSteps.find((s) => s >= least) ?? Math.ceil(least / dayMicros) * dayMicros;
  const decimals = Math.max(0, 6 - Math.floor(Math.log10(step) + 1e-9));
  const ticks: AxisTick[] = [];
  for (let t = Math.ceil((startMicros + window.fromMicros) / step) * step - startMicros; t <= window.toMicros; t += step) {
    ticks.push({ x: timeToX(frame, window, t), label: step < dayMicros ? formatSeconds(t, decimals) : formatDate(t) });
  }
  return ticks;
}
