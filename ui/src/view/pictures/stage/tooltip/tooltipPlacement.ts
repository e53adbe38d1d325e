/** Places a tooltip next to its anchor, inside the stage, where it covers the least. */
import type { Box, Point } from "../layout/geometry";
import { boxAround, type Size } from "../layout/space";

export type Side = "right" | "left" | "above" | "below";

export interface TooltipAnchor {
  readonly x: number;
  readonly y: number;
  /** Of a label around that point. The distance then counts from its edge. */
  readonly size?: Size;
  /** The direction in which it is moving, if it is. */
  readonly degrees?: number;
  readonly distance: number;
  readonly ownWidth: number;
  readonly ownHeight: number;
  readonly width: number;
  readonly height: number;
}

const sides: readonly Side[] = ["right", "left", "above", "below"];
const margin = 8;
/** A message moves in every frame, and its tooltip only when the page is updated. The message may get this far ahead. */
const leadPixels = 40;
/** The stage's edge may push a tooltip closer to its anchor. It only counts as covering the anchor within this share of the distance. */
const freeShare = 0.8;

export function tooltipBox(a: TooltipAnchor, side: Side): Box {
  const beside = side === "right" || side === "left";
  const clear = surround(a, a.distance);
  const x = beside ? (side === "right" ? clear.x + clear.width : clear.x - a.ownWidth) : a.x - a.ownWidth / 2;
  const y = beside ? a.y - a.ownHeight / 2 : side === "below" ? clear.y + clear.height : clear.y - a.ownHeight;
  return {
    x: Math.max(margin, Math.min(x, a.width - a.ownWidth - margin)),
    y: Math.max(margin, Math.min(y, a.height - a.ownHeight - margin)),
    width: a.ownWidth,
    height: a.ownHeight,
  };
}

/** kept: a side that stays for as long as the anchor is visible beside it. */
export function chooseSide(a: TooltipAnchor, avoid: readonly Box[], kept: Side | null = null): Side {
  const self = [a, ...pointsAhead(a)].map(({ x, y }) => surround({ ...a, x, y }, a.distance * freeShare));
  const covered = (side: Side, boxes: readonly Box[]): number =>
    Math.round(boxes.reduce((sum, box) => sum + overlapArea(tooltipBox(a, side), box), 0));
  if (kept && covered(kept, self) === 0) return kept;
  // Covering the anchor itself is worse than covering anything else.
  return sides.toSorted((one, other) => covered(one, self) - covered(other, self) || covered(one, avoid) - covered(other, avoid))[0];
}

function pointsAhead({ x, y, degrees }: TooltipAnchor): Point[] {
  if (degrees === undefined) return [];
  const radians = (degrees * Math.PI) / 180;
  return [{ x: x + leadPixels * Math.cos(radians), y: y + leadPixels * Math.sin(radians) }];
}

/** The anchor with a gap on each side. */
function surround({ x, y, size = { width: 0, height: 0 } }: TooltipAnchor, gap: number): Box {
  return boxAround({ x, y }, { width: size.width + 2 * gap, height: size.height + 2 * gap });
}

function overlapArea(a: Box, b: Box): number {
  const width = Math.min(a.x + a.width, b.x + b.width) - Math.max(a.x, b.x);
  const height = Math.min(a.y + a.height, b.y + b.height) - Math.max(a.y, b.y);
  return width > 0 && height > 0 ? width * height : 0;
}
