/** Places a tooltip next to its anchor, inside the stage, where it covers the least. */
import type { Box } from "../layout/geometry";

export type Side = "right" | "left" | "above" | "below";

export interface TooltipAnchor {
  readonly x: number;
  readonly y: number;
  readonly distance: number;
  readonly ownWidth: number;
  readonly ownHeight: number;
  readonly width: number;
  readonly height: number;
}

const sides: readonly Side[] = ["right", "left", "above", "below"];
const margin = 8;

export function tooltipBox(a: TooltipAnchor, side: Side): Box {
  const beside = side === "right" || side === "left";
  const x = beside ? (side === "right" ? a.x + a.distance : a.x - a.distance - a.ownWidth) : a.x - a.ownWidth / 2;
  const y = beside ? a.y - a.ownHeight / 2 : side === "below" ? a.y + a.distance : a.y - a.distance - a.ownHeight;
  return {
    x: Math.max(margin, Math.min(x, a.width - a.ownWidth - margin)),
    y: Math.max(margin, Math.min(y, a.height - a.ownHeight - margin)),
    width: a.ownWidth,
    height: a.ownHeight,
  };
}

export function chooseSide(a: TooltipAnchor, avoid: readonly Box[]): Side {
  // Covering the anchor itself is the worst.
  const self: Box = { x: a.x - a.distance * 0.8, y: a.y - a.distance * 0.8, width: a.distance * 1.6, height: a.distance * 1.6 };
  let best: Side = "right";
  let least = Infinity;
  for (const side of sides) {
    const box = tooltipBox(a, side);
    let hidden = 10 * overlapArea(box, self);
    for (const one of avoid) hidden += overlapArea(box, one);
    if (hidden < least - 1) {
      least = hidden;
      best = side;
    }
  }
  return best;
}

function overlapArea(a: Box, b: Box): number {
  const width = Math.min(a.x + a.width, b.x + b.width) - Math.max(a.x, b.x);
  const height = Math.min(a.y + a.height, b.y + b.height) - Math.max(a.y, b.y);
  return width > 0 && height > 0 ? width * height : 0;
}
