/**
 * The operations chart as a list of things to draw: a pure function of the operations, a time window and a size. Each
 * client has a row, each operation a bar from its start to its response. It knows nothing of canvases or colours.
 */
import { tn } from "../../../../i18n";
import { clientShortName } from "../../../../model/words/describe";
import { formatDuration, joinFacts } from "../../../../model/words/format";
import type { OperationSpan } from "../../../../model/eventLog/eventLog";
import { operationOutcome, type OperationOutcome } from "../../../../model/state/operationOutcome";
import { axisTicks, timeSlots, timeToX, xToTime, type ChartFrame, type AxisTick, type TimeWindow } from "../chart/timeAxis";
import { barLabel } from "./barLabel";
import { isInferred } from "../../../../model/words/describe/names";

export interface Bar {
  readonly id: number;
  readonly span: OperationSpan;
  readonly x0: number;
  readonly x1: number;
  /** The vertical centre. */
  readonly y: number;
  readonly outcome: OperationOutcome;
  /** Empty if there is no room. */
  readonly label: string;
  /** The label is after a bar that is too short for it. */
  readonly beside: boolean;
  /** No linearizable order can include it. */
  readonly inViolation: boolean;
}

/** Connects an attempt to the next one of the same request. */
interface Retry {
  readonly x0: number;
  readonly x1: number;
  readonly y: number;
}

interface Row {
  /** 0 is the user. */
  readonly workloadClient: number;
  readonly name: string;
  /** The top edge and the height, including scrolling. */
  readonly top: number;
  readonly height: number;
}

export interface OperationsScene {
  readonly frame: ChartFrame;
  readonly window: TimeWindow;
  readonly rows: readonly Row[];
  readonly bars: readonly Bar[];
  readonly retries: readonly Retry[];
  readonly ticks: readonly AxisTick[];
  readonly playheadX: number;
  /** The height of all rows together. */
  readonly heightAll: number;
  /** The counts of rows that have too many operations to draw them one by one. */
  readonly slots: readonly OperationSlot[];
  /** The highest number of operations in one slot. */
  readonly totalMax: number;
}

/** The operations that a client started in one slot. */
interface OperationSlot {
  readonly row: Row;
  readonly fromMicros: number;
  readonly toMicros: number;
  readonly counts: Readonly<Record<OperationOutcome, number>>;
  readonly total: number;
}

export interface ChartInput {
  /** In ascending order of start. */
  readonly operations: readonly OperationSpan[];
  /** The number of current workload clients, which have a row even before their first operation. */
  readonly clients: number;
  readonly window: TimeWindow;
  readonly nowMicros: number;
  /** The end of the known event log, up to which open operations extend. */
  readonly knownMicros: number;
  readonly frame: ChartFrame;
  /** The height of one bar with its margin. */
  readonly lineHeight: number;
  readonly scrolled: number;
  readonly violatingOperations: ReadonlySet<number>;
  /** The selected operation; 0 for none. */
  readonly selected?: number;
  readonly widthOf?: (text: string) => number;
}

/** The maximum number of concurrent operations of one client that are stacked. */
export const levelsMax = 4;
/** A row with more operations in the window shows counts. */
const barsPerRowMax = 150;
const rowGap = 4;
export const labelMargin = 6;
/** The symbol at the end of a bar comes before its label. */
export const besideMargin = 10;

export function buildOperationsScene(input: ChartInput): OperationsScene {
  const { operations, window, frame, nowMicros } = input;
  const levels = assignLevels(operations);
  const { rows, heightAll } = layoutRows(input, levels);
  const visible = findVisible(input, rows);
  const counted = visible.filter(({ operations }) => operations.length > barsPerRowMax);
  const slots = counted.flatMap(({ row, operations }) => countOperations(row, operations, timeSlots(frame, window).micros));
  const isAlwaysDrawn = ({ id }: OperationSpan) => id === input.selected || input.violatingOperations.has(id);
  const drawn = visible.flatMap(({ row, operations }) =>
    (operations.length > barsPerRowMax ? operations.filter(isAlwaysDrawn) : operations).map((span) => layoutBar(input, levels, row, span)),
  );
  const bars = withLabels(drawn.sort((a, b) => a.id - b.id), input);
  return {
    frame,
    window,
    rows,
    bars,
    retries: findRetries(bars),
    ticks: axisTicks(window, frame),
    playheadX: timeToX(frame, window, nowMicros),
    heightAll,
    slots,
    totalMax: slots.reduce((max, slot) => Math.max(max, slot.total), 0),
  };
}

const knownLevels = new WeakMap<readonly OperationSpan[], ReadonlyMap<number, number>>();

/** The line of each operation in its client's row: the first one that is free at its start. */
function assignLevels(operations: readonly OperationSpan[]): ReadonlyMap<number, number> {
  const known = knownLevels.get(operations);
  if (known) return known;
  const levels = new Map<number, number>();
  knownLevels.set(operations, levels);
  const free = new Map<number, number[]>();
  for (const { id, operation } of operations) {
    let ends = free.get(operation.workloadClient);
    if (!ends) free.set(operation.workloadClient, (ends = []));
    let level = ends.findIndex((end) => end <= operation.startedMicros);
    if (level < 0) level = Math.min(ends.length, levelsMax - 1);
    ends[level] = operation.response ? operation.endedMicros : Infinity;
    if (level > 0) levels.set(id, level);
  }
  return levels;
}

function layoutRows(input: ChartInput, levels: ReadonlyMap<number, number>): { rows: readonly Row[]; heightAll: number } {
  const lines = new Map<number, number>(isInferred() ? [] : [[0, 1]]);
  for (let workloadClient = 1; workloadClient <= input.clients; workloadClient++) lines.set(workloadClient, 1);
  for (const { id, operation } of input.operations) {
    const level = levels.get(id) ?? 0;
    if ((lines.get(operation.workloadClient) ?? 0) < level + 1) lines.set(operation.workloadClient, level + 1);
  }
  const rows: Row[] = [];
  let top = input.frame.top - input.scrolled;
  for (const workloadClient of [...lines.keys()].sort((a, b) => a - b)) {
    const height = lines.get(workloadClient)! * input.lineHeight + rowGap;
    rows.push({ workloadClient, name: clientShortName(workloadClient), top, height });
    top += height;
  }
  return { rows, heightAll: top + input.scrolled - input.frame.top };
}

/** The operations in the window, for each row that is not scrolled out of view. */
function findVisible({ operations, window, frame, knownMicros }: ChartInput, rows: readonly Row[]): readonly { row: Row; operations: OperationSpan[] }[] {
  const bottom = frame.height - frame.bottom;
  const visible = rows.filter((row) => row.top <= bottom && row.top + row.height >= frame.top).map((row) => ({ row, operations: [] as OperationSpan[] }));
  const byClient = new Map(visible.map((v) => [v.row.workloadClient, v.operations]));
  for (const span of operations) {
    const { startedMicros, endedMicros, response, workloadClient } = span.operation;
    if (startedMicros > window.toMicros) break;
    if ((response ? endedMicros : knownMicros) >= window.fromMicros) byClient.get(workloadClient)?.push(span);
  }
  return visible;
}

function countOperations(row: Row, operations: readonly OperationSpan[], slotMicros: number): readonly OperationSlot[] {
  const slots = new Map<number, OperationSlot & { counts: Record<OperationOutcome, number>; total: number }>();
  for (const { operation } of operations) {
    const at = Math.floor(operation.startedMicros / slotMicros);
    let slot = slots.get(at);
    if (!slot) slots.set(at, (slot = { row, fromMicros: at * slotMicros, toMicros: (at + 1) * slotMicros, counts: { ok: 0, open: 0, unknown: 0, refused: 0 }, total: 0 }));
    slot.counts[operationOutcome(operation)]++;
    slot.total++;
  }
  return [...slots.values()];
}

function layoutBar({ window, frame, lineHeight, knownMicros, violatingOperations }: ChartInput, levels: ReadonlyMap<number, number>, row: Row, span: OperationSpan): Bar {
  const { id, operation } = span;
  const outcome = operationOutcome(operation);
  const x0 = timeToX(frame, window, operation.startedMicros);
  const x1 = Math.max(timeToX(frame, window, outcome === "open" ? knownMicros : operation.endedMicros), x0 + 2);
  const y = row.top + rowGap / 2 + lineHeight * ((levels.get(id) ?? 0) + 0.5);
  return { id, span, x0, x1, y, outcome, label: "", beside: false, inViolation: violatingOperations.has(id) };
}

/** Labels each bar on itself, or after it up to the next bar on its line. */
function withLabels(bars: readonly Bar[], { frame, widthOf }: ChartInput): readonly Bar[] {
  const right = frame.width - frame.right;
  /** The start of the next bar on each line. */
  const free = new Map<number, number>();
  const out: Bar[] = [];
  for (let at = bars.length - 1; at >= 0; at--) {
    const bar = bars[at];
    const { operation } = bar.span;
    const next = Math.min(free.get(bar.y) ?? Infinity, right);
    free.set(bar.y, bar.x0);
    const inside = Math.min(bar.x1, right) - Math.max(bar.x0, frame.left) - labelMargin * 2;
    const on = barLabel(operation, inside, widthOf);
    if (on && !on.endsWith("…")) out.push({ ...bar, label: on });
    else {
      // An open operation will extend into the space after it.
      const behind = bar.outcome === "open" ? "" : barLabel(operation, next - bar.x1 - besideMargin - labelMargin, widthOf);
      const beside = behind.length > on.length;
      out.push({ ...bar, label: beside ? behind : on, beside });
    }
  }
  return out.reverse();
}

function findRetries(bars: readonly Bar[]): readonly Retry[] {
  const last = new Map<number, Bar>();
  const retries: Retry[] = [];
  for (const bar of bars) {
    const first = bar.span.operation.retryOf || bar.id;
    const before = last.get(first);
    if (before && first !== bar.id) retries.push({ x0: before.x1, x1: bar.x0, y: bar.y });
    last.set(first, bar);
  }
  return retries;
}

/** The bar under the pointer, or the nearest one within a few pixels. */
export function findBarAt(scene: OperationsScene, x: number, y: number, lineHeight: number): Bar | null {
  let best: Bar | null = null;
  let least = 6;
  for (const bar of scene.bars) {
    if (Math.abs(bar.y - y) > lineHeight / 2) continue;
    const d = x < bar.x0 ? bar.x0 - x : x > bar.x1 ? x - bar.x1 : 0;
    if (d < least || (d === 0 && least === 0)) {
      least = d;
      best = bar;
    }
  }
  return best;
}

/** The counts under the pointer. */
export function findSlotAt({ slots, frame, window }: OperationsScene, x: number, y: number): OperationSlot | null {
  const micros = xToTime(frame, window, x);
  return slots.find(({ row, fromMicros, toMicros }) => fromMicros <= micros && micros < toMicros && row.top <= y && y < row.top + row.height) ?? null;
}

/** "41 operations start in 500 ms", and what became of them. */
export function describeSlot({ fromMicros, toMicros, counts, total }: OperationSlot): { title: string; detail: string } {
  const { ok, refused, unknown, open } = counts;
  const title = tn(total, "{count} operation starts in {duration}", "{count} operations start in {duration}", { duration: formatDuration(toMicros - fromMicros) });
  const detail = joinFacts([
    ok > 0 && tn(ok, "{count} completed", "{count} completed"),
    refused > 0 && tn(refused, "{count} failed", "{count} failed"),
    unknown > 0 && tn(unknown, "{count} unknown", "{count} unknown"),
    open > 0 && tn(open, "{count} pending", "{count} pending"),
  ]);
  return { title, detail };
}

export type ChartStep = "next" | "previous" | "up" | "down" | "first" | "last";

/** The operation that an arrow key moves to: along the client's row, or at the same time in another client's row. */
export function stepToOperation(operations: readonly OperationSpan[], id: number, step: ChartStep, nowMicros: number): OperationSpan | null {
  if (operations.length === 0) return null;
  const current = operations.find((o) => o.id === id);
  if (step === "first") return operations[0];
  if (step === "last") return operations[operations.length - 1];
  // Without a selection, start at the current time.
  if (!current) return operations.findLast((o) => o.operation.startedMicros <= nowMicros) ?? operations[0];
  const { workloadClient, startedMicros } = current.operation;
  if (step === "next" || step === "previous") {
    const row = operations.filter((o) => o.operation.workloadClient === workloadClient);
    return row[row.indexOf(current) + (step === "next" ? 1 : -1)] ?? current;
  }
  const workloadClients = [...new Set(operations.map((o) => o.operation.workloadClient))].sort((a, b) => a - b);
  const to = workloadClients[workloadClients.indexOf(workloadClient) + (step === "down" ? 1 : -1)];
  if (to === undefined) return current;
  const row = operations.filter((o) => o.operation.workloadClient === to);
  const away = (o: OperationSpan) => Math.abs(o.operation.startedMicros - startedMicros);
  return row.reduce((best, o) => (away(o) < away(best) ? o : best), row[0]) ?? current;
}
