/** Paints the message diagram, for the page and for exported pictures. Lanes and arrows look as they do in the timeline. */
import { strokeLine, type PaintOptions, type Painter } from "../chart/paintAxis";
import { paintLanes, paintMessages, strokeColour, type Emphasis } from "../messages/paintDiagram";
import { margin, type ExchangeScene } from "./exchangeScene";
import { laneLook, sampleGap, sampleWidth } from "./legend";

type Options = Pick<PaintOptions, "palette" | "zoom">;

const aheadAlpha = 0.3;
const fontPixels = 12;
const badgeHeight = 16;
const noEmphasis: Emphasis = { messages: new Set(), selectedMessage: 0, storeId: 0 };

/** emphasis: by the ids of the scene's lines. */
export function paintExchange(ctx: Painter, scene: ExchangeScene, options: Options, emphasis = noEmphasis): void {
  const { left, rowWidth, rowHeight } = scene;
  ctx.textBaseline = "middle";
  for (let row = 0; row < scene.rows; row++) {
    ctx.save();
    ctx.translate(0, row * rowHeight);
    paintNames(ctx, scene, options);
    ctx.beginPath();
    ctx.rect(left, 0, rowWidth, rowHeight);
    ctx.clip();
    ctx.translate(left - row * rowWidth, 0);
    paintColumns(ctx, scene, row, options);
    paintLanes(ctx, scene.lanes, emphasis, options);
    for (const isAhead of [true, false]) {
      const lines = scene.lines.filter((line) => line.isAhead === isAhead);
      paintMessages(ctx, lines, emphasis, options, isAhead ? aheadAlpha : 1);
    }
    paintBadges(ctx, scene, options);
    ctx.restore();
  }
  ctx.save();
  ctx.translate(margin, scene.rows * rowHeight);
  paintLegend(ctx, scene, options);
  ctx.restore();
}

function setFont(ctx: Painter, weight: number, align: CanvasTextAlign, { palette, zoom }: Options): void {
  ctx.font = `${weight} ${fontPixels * zoom}px ${palette.font}`;
  ctx.textAlign = align;
}

function paintNames(ctx: Painter, { lanes }: ExchangeScene, options: Options): void {
  setFont(ctx, 600, "left", options);
  ctx.fillStyle = options.palette.text;
  for (const { name, y } of lanes) ctx.fillText(name, margin, y);
}

/** Each label is at the top of a band, in which its arrows begin. */
function paintColumns(ctx: Painter, { columns, lanes, rowWidth, rowHeight }: ExchangeScene, row: number, options: Options): void {
  const { palette, zoom } = options;
  for (const { x0, x1, name, detail, colour } of columns) {
    const middle = (x0 + x1) / 2;
    if (Math.floor(middle / rowWidth) !== row) continue;
    ctx.fillStyle = strokeColour(palette, colour);
    ctx.globalAlpha = 0.08;
    ctx.fillRect(x0 + 1, 1, x1 - x0 - 2, rowHeight - 4);
    ctx.globalAlpha = 1;
    ctx.fillRect(x0 + 1, 1, x1 - x0 - 2, 2);
    ctx.fillStyle = palette.text;
    setFont(ctx, 600, "center", options);
    ctx.fillText(name, middle, 12 * zoom);
    setFont(ctx, 400, "center", options);
    ctx.fillText(detail, middle, 26 * zoom);
  }
  // The client has no role, and neither has a store that is yet to get a peer.
  ctx.strokeStyle = palette.faint;
  ctx.lineWidth = 1;
  for (const { y, segments } of lanes) strokeLine(ctx, row * rowWidth, y, segments.at(0)?.x0 ?? (row + 1) * rowWidth, y);
}

function paintBadges(ctx: Painter, { badges }: ExchangeScene, options: Options): void {
  const { palette, zoom } = options;
  const height = badgeHeight * zoom;
  setFont(ctx, 600, "center", options);
  for (const { x0, x1, y, text, kind, isAhead } of badges) {
    const colour = kind === "leads" ? palette.leader : palette.good;
    ctx.beginPath();
    ctx.rect(x0, y - height / 2, x1 - x0, height);
    ctx.fillStyle = palette.panel;
    ctx.fill();
    ctx.globalAlpha = isAhead ? aheadAlpha : 1;
    ctx.strokeStyle = colour;
    ctx.lineWidth = 1.5;
    ctx.stroke();
    ctx.fillStyle = palette.text;
    ctx.fillText(text, (x0 + x1) / 2, y + 0.5);
    ctx.globalAlpha = 1;
  }
}

function paintLegend(ctx: Painter, { legend }: ExchangeScene, options: Options): void {
  setFont(ctx, 400, "left", options);
  for (const { sample, text, x, y } of legend.items) {
    const ends = { x0: x, x1: x + sampleWidth, thin: false };
    if (typeof sample === "string") {
      paintLanes(ctx, [{ storeId: -1, y, segments: [{ ...ends, ...laneLook(sample), term: 0 }] }], noEmphasis, options);
    } else if (sample) {
      paintMessages(ctx, [{ ...ends, ...sample, id: -1, y0: y, y1: y, via: [] }], noEmphasis, options, sample.isAhead ? aheadAlpha : 1);
    }
    ctx.globalAlpha = 1;
    ctx.fillStyle = options.palette.muted;
    ctx.fillText(text, sample ? x + sampleWidth + sampleGap : x, y);
  }
}
