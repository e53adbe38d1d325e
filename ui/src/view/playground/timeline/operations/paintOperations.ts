/** Paints the operations chart on a canvas. Each outcome has its own shape and its own colour. */
import type { OperationOutcome } from "../../../../model/state/operationOutcome";
import { type PaintOptions, paintPlayhead, paintTicks, strokeLine } from "../chart/paintAxis";
import { timeToX } from "../chart/timeAxis";
import { besideMargin, labelMargin, type Bar, type OperationsScene } from "./operationsScene";

interface ChartHighlight {
  readonly hovered: number;
  readonly selected: number;
  /** The request whose attempts are highlighted, as the id of its first attempt. */
  readonly request: number;
  readonly pointerX: number | null;
}

export const barHeight = 16;

const outcomeColours = { ok: "good", refused: "bad", unknown: "leader", open: "follower" } as const;

export function paintOperations(ctx: CanvasRenderingContext2D, scene: OperationsScene, highlight: ChartHighlight, options: PaintOptions): void {
  const { frame, playheadX } = scene;
  const right = frame.width - frame.right;
  const bottom = frame.height - frame.bottom;
  ctx.clearRect(0, 0, frame.width, frame.height);
  paintGrid(ctx, scene, options);
  const clip = (x0: number, x1: number, alpha: number) => {
    if (x1 <= x0) return;
    ctx.save();
    ctx.beginPath();
    ctx.rect(x0, frame.top - 2, x1 - x0, bottom - frame.top + 2);
    ctx.clip();
    ctx.globalAlpha = alpha;
    paintSlots(ctx, scene, options);
    paintBars(ctx, scene, highlight, options);
    ctx.restore();
  };
  const now = Math.max(frame.left, Math.min(right, playheadX + 1));
  clip(frame.left, now, 1);
  // Known but not played yet.
  clip(now, right, 0.35);
  paintPlayhead(ctx, scene, highlight.pointerX, options);
}

function paintGrid(ctx: CanvasRenderingContext2D, scene: OperationsScene, options: PaintOptions): void {
  const { palette, zoom } = options;
  const { frame } = scene;
  const bottom = frame.height - frame.bottom;
  ctx.save();
  paintTicks(ctx, scene, options);
  ctx.beginPath();
  ctx.rect(0, frame.top - 2, frame.width, bottom - frame.top + 2);
  ctx.clip();
  ctx.textBaseline = "middle";
  ctx.strokeStyle = palette.line;
  for (const row of scene.rows) {
    if (row.top > bottom || row.top + row.height < frame.top) continue;
    const y = Math.round(row.top + row.height) - 0.5;
    strokeLine(ctx, frame.left, y, frame.width - frame.right, y);
    ctx.font = `${row.workloadClient === 0 ? 600 : 400} ${12 * zoom}px ${palette.font}`;
    ctx.fillStyle = row.workloadClient === 0 ? palette.text : palette.muted;
    ctx.fillText(row.name, 12, row.top + row.height / 2);
  }
  ctx.restore();
}

const outcomeOrder: readonly OperationOutcome[] = ["ok", "open", "unknown", "refused"];

function paintSlots(ctx: CanvasRenderingContext2D, { frame, window, slots, totalMax }: OperationsScene, options: PaintOptions): void {
  const before = ctx.globalAlpha;
  for (const { row, fromMicros, toMicros, counts } of slots) {
    const x0 = timeToX(frame, window, fromMicros);
    const width = Math.max(1, timeToX(frame, window, toMicros) - x0 - 0.5);
    let bottom = row.top + row.height - 2;
    for (const outcome of outcomeOrder) {
      if (counts[outcome] === 0) continue;
      const height = Math.max(1.5, ((row.height - 6) * counts[outcome]) / totalMax);
      ctx.globalAlpha = before * (outcome === "ok" ? 0.55 : 1);
      ctx.fillStyle = options.palette[outcomeColours[outcome]];
      ctx.fillRect(x0, bottom - height, width, height);
      bottom -= height;
    }
  }
  ctx.globalAlpha = before;
}

function paintBars(ctx: CanvasRenderingContext2D, scene: OperationsScene, highlight: ChartHighlight, options: PaintOptions): void {
  const { palette, zoom } = options;
  const half = (barHeight * zoom) / 2;
  ctx.lineJoin = "round";
  ctx.lineCap = "round";
  ctx.strokeStyle = palette.muted;
  ctx.lineWidth = 1.25;
  ctx.setLineDash([2, 3]);
  ctx.beginPath();
  for (const retry of scene.retries) {
    ctx.moveTo(retry.x0, retry.y);
    ctx.lineTo(retry.x1, retry.y);
  }
  ctx.stroke();
  ctx.setLineDash([]);
  ctx.font = `${12 * zoom}px ${palette.font}`;
  ctx.textBaseline = "middle";
  for (const bar of scene.bars) paintBar(ctx, scene, bar, half, highlight, options);
}

function paintBar(ctx: CanvasRenderingContext2D, scene: OperationsScene, bar: Bar, half: number, highlight: ChartHighlight, options: PaintOptions): void {
  const { palette } = options;
  const { frame } = scene;
  const colour = palette[outcomeColours[bar.outcome]];
  // Clip the bar, which may be far longer than the window.
  const x0 = Math.max(bar.x0, frame.left - 20);
  const x1 = Math.min(bar.x1, frame.width + 20);
  const width = Math.max(2, x1 - x0);
  const top = bar.y - half;
  const alpha = ctx.globalAlpha;
  const radius = Math.min(4, width / 2);
  ctx.beginPath();
  if (bar.outcome === "open") ctx.roundRect(x0, top, width, half * 2, [radius, 0, 0, radius]);
  else ctx.roundRect(x0, top, width, half * 2, radius);
  ctx.fillStyle = colour;
  ctx.globalAlpha = alpha * (bar.outcome === "ok" ? 0.3 : bar.outcome === "open" ? 0.18 : 0.06);
  ctx.fill();
  ctx.globalAlpha = alpha;
  const selected = highlight.selected === bar.id;
  const sameRequest = highlight.request !== 0 && (bar.span.operation.retryOf || bar.id) === highlight.request;
  ctx.strokeStyle = bar.inViolation ? palette.bad : selected || sameRequest ? palette.text : colour;
  ctx.lineWidth = bar.inViolation || selected ? 2.25 : highlight.hovered === bar.id || sameRequest ? 1.75 : 1;
  if (width > 4 || bar.inViolation || selected) {
    ctx.setLineDash(bar.outcome === "unknown" && !selected ? [4, 3] : []);
    ctx.stroke();
    ctx.setLineDash([]);
  }
  paintBarEnd(ctx, bar, x0, x1, half, colour);
  if (bar.inViolation) paintViolationFlag(ctx, x0, top, options);
  if (!bar.label) return;
  ctx.fillStyle = bar.beside ? palette.muted : palette.text;
  const from = bar.beside ? bar.x1 + besideMargin : Math.max(bar.x0, frame.left) + labelMargin;
  ctx.fillText(bar.label, from, bar.y + 0.5);
}

/**
 * A successful operation ends in a thick line, a refused one in a cross, and one with an unknown outcome in a ring. An
 * open one has no end.
 */
function paintBarEnd(ctx: CanvasRenderingContext2D, bar: Bar, x0: number, x1: number, half: number, colour: string): void {
  ctx.strokeStyle = colour;
  ctx.fillStyle = colour;
  ctx.lineWidth = 1.75;
  ctx.beginPath();
  switch (bar.outcome) {
    case "ok":
      ctx.rect(x1 - 2.5, bar.y - half, 2.5, half * 2);
      ctx.fill();
      return;
    case "refused": {
      const arm = Math.min(4, half - 2);
      ctx.moveTo(x1 - arm, bar.y - arm);
      ctx.lineTo(x1 + arm, bar.y + arm);
      ctx.moveTo(x1 - arm, bar.y + arm);
      ctx.lineTo(x1 + arm, bar.y - arm);
      ctx.stroke();
      return;
    }
    case "unknown":
      ctx.arc(x1, bar.y, 4, 0, 2 * Math.PI);
      ctx.stroke();
      return;
    case "open":
      strokeLine(ctx, x0, bar.y - half, x0, bar.y + half);
  }
}

/** Marks an operation in violation. */
function paintViolationFlag(ctx: CanvasRenderingContext2D, x: number, top: number, { palette }: PaintOptions): void {
  ctx.fillStyle = palette.bad;
  ctx.beginPath();
  ctx.moveTo(x - 5, top - 3);
  ctx.lineTo(x + 5, top - 3);
  ctx.lineTo(x, top + 5);
  ctx.fill();
}
