/** Paints the space-time diagram. */
import { shortStoreName } from "../../../../model/words/describe/names";
import type { Palette } from "../../../widgets/canvasTheme.svelte";
import { type Painter, type PaintOptions, paintPlayhead, paintTicks, strokeLine, traceCircle } from "../chart/paintAxis";
import { timeToX } from "../chart/timeAxis";
import type { Lane, LaneTone, DiagramScene, Stroke } from "./diagramScene";
import type { MarkTone } from "./eventMarks";
import { messageColours, type MessageDensity } from "./messageDensity";

/** Items to emphasise. */
export interface Emphasis {
  readonly messages: ReadonlySet<number>;
  readonly selectedMessage: number;
  readonly storeId: number;
}

export interface Highlight extends Emphasis {
  /** The positions of the hovered event, and of those that explain something. */
  readonly events: readonly { readonly x: number; readonly y: number }[];
  /** The position of the line under the pointer. */
  readonly pointerX: number | null;
  /** Stores that a violation names. */
  readonly violatingStores: readonly number[];
}

const strokeColours: readonly Stroke["colour"][] = [...messageColours, "client"];
const arrowheadLength = 8;

export function strokeColour(palette: Palette, tint: Stroke["colour"]): string {
  if (tint === "client") return palette.text;
  return tint === "other" ? palette.faint : palette[tint];
}

function markColour(palette: Palette, tone: MarkTone): string {
  return tone === "quiet" ? palette.muted : palette[tone];
}

export function paintDiagram(ctx: Painter, scene: DiagramScene, highlight: Highlight, options: PaintOptions): void {
  const { frame, playheadX } = scene;
  const right = frame.width - frame.right;
  ctx.clearRect(0, 0, frame.width, frame.height);
  paintGrid(ctx, scene, options);

  const clip = (x0: number, x1: number, alpha: number) => {
    if (x1 <= x0) return;
    ctx.save();
    ctx.beginPath();
    ctx.rect(x0, 0, x1 - x0, frame.height);
    ctx.clip();
    ctx.globalAlpha = alpha;
    if (scene.density) paintDensity(ctx, scene, scene.density, x0, x1, options);
    paintMarkLines(ctx, scene, options);
    paintLanes(ctx, scene.lanes, highlight, options);
    paintMessages(ctx, scene.lines, highlight, options, alpha);
    ctx.restore();
  };
  const now = Math.max(frame.left, Math.min(right, playheadX));
  clip(frame.left - 1, now, 1);
  // Known but not played yet.
  if (scene.knownX > playheadX + 0.5) clip(now, right, 0.3);

  paintPlayhead(ctx, scene, highlight.pointerX, options);
  paintMarkLabels(ctx, scene, highlight, options);
  paintLaneNames(ctx, scene, highlight, options);
}

function paintGrid(ctx: Painter, scene: DiagramScene, options: PaintOptions): void {
  const { palette } = options;
  const { frame } = scene;
  paintTicks(ctx, scene, options);
  // Every lane continues faintly beyond the known event log.
  ctx.strokeStyle = palette.line;
  ctx.lineWidth = 1.5;
  ctx.beginPath();
  for (const lane of scene.lanes) {
    ctx.moveTo(frame.left, lane.y);
    ctx.lineTo(frame.width - frame.right, lane.y);
  }
  ctx.stroke();
}

function laneColour(palette: Palette, tone: LaneTone): string {
  if (tone === "paused") return palette.text;
  return tone === "waiting" ? palette.snapshot : palette[tone];
}

const laneDashes: Partial<Record<LaneTone, number[]>> = {
  down: [2, 5],
  "pre-candidate": [3, 1.5],
  learner: [9, 4],
  waiting: [2, 4],
  paused: [1.5, 4],
};

const toneOrder: readonly LaneTone[] = ["follower", "learner", "waiting", "pre-candidate", "candidate", "leader", "paused", "down"];

export function paintLanes(ctx: Painter, lanes: readonly Lane[], highlight: Emphasis, { palette }: Pick<PaintOptions, "palette">): void {
  ctx.lineCap = "butt";
  for (const [tone, thin] of toneOrder.flatMap((t) => [[t, true], [t, false]] as const)) {
    for (const lane of lanes) {
      ctx.beginPath();
      let any = false;
      for (const segment of lane.segments) {
        if (segment.tone !== tone || segment.thin !== thin) continue;
        any = true;
        ctx.moveTo(segment.x0, lane.y);
        // Even a very short role stays visible.
        ctx.lineTo(Math.max(segment.x1, segment.x0 + 1.5), lane.y);
      }
      if (!any) continue;
      ctx.strokeStyle = laneColour(palette, tone);
      const heavier = highlight.storeId > 0 && highlight.storeId === lane.storeId ? 2 : 0;
      ctx.lineWidth = (thin ? 1.5 : tone === "down" || tone === "waiting" ? 2 : tone === "leader" ? 6 : 4.5) + heavier;
      ctx.setLineDash(laneDashes[tone] ?? []);
      ctx.stroke();
    }
  }
  ctx.setLineDash([]);
}

export function paintMessages(ctx: Painter, all: readonly Stroke[], highlight: Emphasis, { palette }: Pick<PaintOptions, "palette">, alpha: number): void {
  const isStrong = (line: Stroke) => highlight.messages.has(line.id) || highlight.selectedMessage === line.id;
  const some = highlight.messages.size > 0;
  ctx.lineCap = "round";
  for (const tint of strokeColours) {
    const colour = strokeColour(palette, tint);
    const lines = all.filter((l) => l.colour === tint && !isStrong(l));
    if (lines.length === 0) continue;
    const thin = tint === "heartbeat";
    ctx.globalAlpha = alpha * (some ? 0.4 : 1) * (thin ? 0.42 : 0.9);
    ctx.strokeStyle = colour;
    ctx.fillStyle = colour;
    ctx.lineWidth = thin ? 0.8 : 1.4;
    strokeLines(ctx, lines.filter((l) => !l.dashed));
    ctx.setLineDash([3, 3]);
    strokeLines(ctx, lines.filter((l) => l.dashed));
    ctx.setLineDash([]);
    ctx.beginPath();
    for (const line of lines) {
      if (!line.thin && line.end === "arrived") traceArrowhead(ctx, line, arrowheadLength);
    }
    ctx.fill();
  }
  ctx.globalAlpha = alpha;
  for (const line of all.filter(isStrong)) {
    const selected = line.id === highlight.selectedMessage;
    ctx.strokeStyle = strokeColour(palette, line.colour);
    ctx.fillStyle = ctx.strokeStyle;
    ctx.lineWidth = selected ? 3 : 2.4;
    strokeLines(ctx, [line]);
    ctx.beginPath();
    if (line.end === "arrived") traceArrowhead(ctx, line, 1.5 * arrowheadLength);
    ctx.fill();
  }
  for (const line of all) {
    if (line.end !== "flying") continue;
    ctx.fillStyle = strokeColour(palette, line.colour);
    traceCircle(ctx, line.x1, line.y1, line.thin ? 1.8 : 3.2);
    ctx.fill();
  }
  ctx.strokeStyle = palette.bad;
  ctx.lineWidth = 1.5;
  ctx.beginPath();
  for (const line of all) {
    if (line.end !== "lost") continue;
    const arm = line.thin ? 2.5 : 3.5;
    ctx.moveTo(line.x1 - arm, line.y1 - arm);
    ctx.lineTo(line.x1 + arm, line.y1 + arm);
    ctx.moveTo(line.x1 - arm, line.y1 + arm);
    ctx.lineTo(line.x1 + arm, line.y1 - arm);
  }
  ctx.stroke();
}

function traceArrowhead(ctx: Painter, { x0, y0, x1, y1, via }: Stroke, length: number): void {
  const from = via.at(-1) ?? { x: x0, y: y0 };
  const angle = Math.atan2(y1 - from.y, x1 - from.x);
  const spread = Math.PI / 8;
  ctx.moveTo(x1, y1);
  for (const side of [angle - spread, angle + spread]) ctx.lineTo(x1 - length * Math.cos(side), y1 - length * Math.sin(side));
}

/** Above each lane, the messages that the store sends. The part that is lost is red. Only slots between two positions are painted. */
function paintDensity(ctx: Painter, { frame, window, lanes }: DiagramScene, density: MessageDensity, from: number, to: number, { palette }: PaintOptions): void {
  const spacing = (frame.height - frame.top - frame.bottom) / Math.max(1, lanes.length);
  const unit = (spacing * 0.85 - 3) / density.totalMax;
  const before = ctx.globalAlpha;
  ctx.globalAlpha = before * 0.75;
  // To set a colour takes longer than to fill a bar, so the bars are collected by colour. The last one is for lost messages.
  const bars = [...messageColours.map((tint) => strokeColour(palette, tint)), palette.bad].map((colour) => ({ colour, boxes: [] as number[] }));
  lanes.forEach(({ y }, at) => {
    for (const slot of density.lanes[at]) {
      if (!slot) continue;
      const x0 = Math.max(frame.left, timeToX(frame, window, slot.fromMicros));
      const width = Math.max(1, timeToX(frame, window, slot.toMicros) - x0 - 0.5);
      if (x0 > to || x0 + width < from) continue;
      let top = y - 2;
      slot.counts.forEach((count, colour) => count > 0 && bars[colour].boxes.push(x0, (top -= count * unit), width, count * unit));
      if (slot.lost > 0) bars[messageColours.length].boxes.push(x0, top, width, Math.max(1.5, slot.lost * unit));
    }
  });
  for (const { colour, boxes } of bars) {
    ctx.fillStyle = colour;
    for (let i = 0; i < boxes.length; i += 4) ctx.fillRect(boxes[i], boxes[i + 1], boxes[i + 2], boxes[i + 3]);
  }
  ctx.globalAlpha = before;
}

function strokeLines(ctx: Painter, lines: readonly Stroke[]): void {
  ctx.beginPath();
  for (const line of lines) {
    ctx.moveTo(line.x0, line.y0);
    for (const { x, y } of line.via) ctx.lineTo(x, y);
    ctx.lineTo(line.x1, line.y1);
  }
  ctx.stroke();
}

function paintMarkLines(ctx: Painter, scene: DiagramScene, { palette }: PaintOptions): void {
  const { frame } = scene;
  const bottom = frame.height - frame.bottom;
  for (const mark of scene.marks) {
    const x = Math.round(mark.x) + 0.5;
    ctx.strokeStyle = markColour(palette, mark.tone);
    ctx.lineWidth = 1.25;
    ctx.setLineDash(mark.dashed ? [4, 4] : []);
    const before = ctx.globalAlpha;
    ctx.globalAlpha = before * (mark.tone === "bad" ? 0.9 : 0.5);
    strokeLine(ctx, x, 5, x, bottom + 2);
    ctx.globalAlpha = before;
  }
  ctx.setLineDash([]);
}

/** Marks, commits and their labels, which may extend across the playhead. */
function paintMarkLabels(ctx: Painter, scene: DiagramScene, highlight: Highlight, { palette, zoom }: PaintOptions): void {
  const { frame, playheadX } = scene;
  const dim = (x: number) => (x <= playheadX + 0.5 ? 1 : 0.5);
  ctx.textAlign = "left";
  ctx.lineJoin = "round";
  ctx.font = `${12 * zoom}px ${palette.font}`;
  for (const mark of scene.marks) {
    const colour = markColour(palette, mark.tone);
    ctx.globalAlpha = dim(mark.x);
    if (mark.y !== null) {
      ctx.fillStyle = colour;
      ctx.strokeStyle = palette.panel;
      ctx.lineWidth = 2;
      traceCircle(ctx, mark.x, mark.y, 5);
      ctx.fill();
      ctx.stroke();
    }
    if (mark.labelX !== null) {
      ctx.fillStyle = colour;
      ctx.strokeStyle = palette.panel;
      ctx.lineWidth = 4;
      ctx.strokeText(mark.label, mark.labelX, 13 * zoom);
      ctx.fillText(mark.label, mark.labelX, 13 * zoom);
    }
  }
  // Commits: a notch below the lane with the index.
  ctx.font = `${12 * zoom}px ${palette.mono}`;
  for (const commit of scene.commits) {
    ctx.globalAlpha = dim(commit.x);
    ctx.fillStyle = palette.good;
    ctx.beginPath();
    ctx.moveTo(commit.x - 3.5, commit.y + 9);
    ctx.lineTo(commit.x + 3.5, commit.y + 9);
    ctx.lineTo(commit.x, commit.y + 3.5);
    ctx.fill();
    if (commit.label) {
      const y = commit.y + 4 + 11 * zoom;
      ctx.strokeStyle = palette.panel;
      ctx.lineWidth = 4;
      ctx.strokeText(commit.label, commit.x + 6, y);
      ctx.fillText(commit.label, commit.x + 6, y);
    }
  }
  ctx.globalAlpha = 1;
  for (const at of highlight.events) {
    if (at.x < frame.left) continue;
    ctx.strokeStyle = palette.text;
    ctx.lineWidth = 2;
    traceCircle(ctx, at.x, at.y, 8);
    ctx.stroke();
  }
}

function paintLaneNames(ctx: Painter, scene: DiagramScene, highlight: Highlight, { palette, zoom }: PaintOptions): void {
  const { playheadX } = scene;
  ctx.textAlign = "left";
  ctx.textBaseline = "middle";
  ctx.font = `600 ${12 * zoom}px ${palette.font}`;
  for (const lane of scene.lanes) {
    // In the colour of the store's current role.
    let tone: LaneTone | null = null;
    for (const segment of lane.segments) {
      if (tone === null || segment.x0 <= playheadX + 0.5) tone = segment.tone;
    }
    // A store without a peer of the region has no role.
    ctx.fillStyle = tone === null ? palette.muted : laneColour(palette, tone);
    if (highlight.storeId === lane.storeId) {
      ctx.fillStyle = palette.text;
    }
    ctx.fillText(shortStoreName(lane.storeId), 14, lane.y + 0.5);
    if (highlight.violatingStores.includes(lane.storeId)) {
      ctx.fillStyle = palette.bad;
      ctx.beginPath();
      ctx.moveTo(2, lane.y - 6);
      ctx.lineTo(10, lane.y);
      ctx.lineTo(2, lane.y + 6);
      ctx.fill();
    }
  }
  ctx.textBaseline = "alphabetic";
}
