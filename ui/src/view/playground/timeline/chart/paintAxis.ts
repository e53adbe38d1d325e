/** Paints what both charts share: the axis with its seconds, the playhead and the line under the pointer. */
import type { Palette } from "../../../widgets/canvasTheme.svelte";
import type { ChartFrame, AxisTick } from "./timeAxis";

/** What the diagram needs of a canvas. */
export type Painter = Pick<
  CanvasRenderingContext2D,
  | "fillStyle" | "strokeStyle" | "globalAlpha" | "lineWidth" | "lineCap" | "lineJoin" | "setLineDash" | "font" | "textAlign" | "textBaseline"
  | "beginPath" | "moveTo" | "lineTo" | "arc" | "rect" | "clip" | "fill" | "fillRect" | "stroke" | "fillText" | "strokeText" | "clearRect" | "save" | "restore"
  | "translate"
>;

export interface PaintOptions {
  /** The width of the zoom buttons at the end of the axis. */
  readonly toolsWidth: number;
  readonly palette: Palette;
  readonly zoom: number;
}

export function strokeLine(ctx: Painter, x0: number, y0: number, x1: number, y1: number): void {
  ctx.beginPath();
  ctx.moveTo(x0, y0);
  ctx.lineTo(x1, y1);
  ctx.stroke();
}

/** Begins a path with a circle, which the caller fills or strokes. */
export function traceCircle(ctx: Painter, x: number, y: number, radius: number): void {
  ctx.beginPath();
  ctx.arc(x, y, radius, 0, 2 * Math.PI);
}

export function paintTicks(
  ctx: Painter,
  { frame, ticks }: { readonly frame: ChartFrame; readonly ticks: readonly AxisTick[] },
  { palette, zoom, toolsWidth }: PaintOptions,
): void {
  const bottom = frame.height - frame.bottom;
  ctx.font = `${12 * zoom}px ${palette.mono}`;
  ctx.textBaseline = "alphabetic";
  ctx.textAlign = "left";
  ctx.lineWidth = 1;
  ctx.strokeStyle = palette.line;
  ctx.fillStyle = palette.muted;
  for (const tick of ticks) {
    const x = Math.round(tick.x) + 0.5;
    if (x < frame.left) continue;
    ctx.globalAlpha = 0.6;
    strokeLine(ctx, x, frame.top - 4, x, bottom + 4);
    ctx.globalAlpha = 1;
    if (x + 4 + tick.label.length * 7.3 * zoom <= frame.width - toolsWidth) ctx.fillText(tick.label, x + 4, bottom + 14 * zoom);
  }
}

export function paintPlayhead(
  ctx: Painter,
  { frame, playheadX }: { readonly frame: ChartFrame; readonly playheadX: number },
  pointerX: number | null,
  { palette, zoom }: PaintOptions,
): void {
  const bottom = frame.height - frame.bottom;
  if (pointerX !== null && pointerX >= frame.left) {
    ctx.strokeStyle = palette.muted;
    ctx.lineWidth = 1;
    ctx.setLineDash([2, 3]);
    strokeLine(ctx, Math.round(pointerX) + 0.5, frame.top - 6, Math.round(pointerX) + 0.5, bottom);
    ctx.setLineDash([]);
  }
  if (playheadX < frame.left - 1 || playheadX > frame.width - frame.right + 8) return;
  ctx.strokeStyle = palette.text;
  ctx.fillStyle = palette.text;
  ctx.lineWidth = 1.75;
  strokeLine(ctx, playheadX, 6, playheadX, bottom + 4);
  traceCircle(ctx, playheadX, 6, 4 * Math.min(1.3, zoom));
  ctx.fill();
}
