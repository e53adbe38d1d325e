/** Points, boxes, and the curves of links. */

export interface Point {
  readonly x: number;
  readonly y: number;
}

export interface Box {
  readonly x: number;
  readonly y: number;
  readonly width: number;
  readonly height: number;
}

export function overlaps(a: Box, b: Box, pad = 0): boolean {
  return (
    a.x < b.x + b.width + pad && b.x < a.x + a.width + pad && a.y < b.y + b.height + pad && b.y < a.y + a.height + pad
  );
}

/** The curve of one direction of a link. It bends slightly to the right, so that two directions never overlap. */
export interface Curve {
  readonly from: Point;
  readonly bend: Point;
  readonly to: Point;
  readonly length: number;
}

/**
 * Lane 0 is the curve itself; further lanes are next to it, outwards. `around` bends it to the right of the line from a
 * to b (to the left if negative), see detour.
 */
export function linkCurve(a: Point, b: Point, edge: number, lane = 0, around = 0): Curve {
  const dx = b.x - a.x;
  const dy = b.y - a.y;
  const distance = Math.hypot(dx, dy) || 1;
  const ux = dx / distance;
  const uy = dy / distance;
  const vx = -uy;
  const vy = ux;
  const gap = Math.max(0, distance - 2 * edge);
  const aside = 4 + lane * laneWidth;
  const bow = Math.min(16, gap * 0.055) + around;
  // On an outer lane, the curve meets the circle's side, slightly closer to the other store.
  const reach = Math.sqrt(Math.max(0, edge * edge - Math.min(edge, aside) ** 2));
  const from = { x: a.x + ux * reach + vx * aside, y: a.y + uy * reach + vy * aside };
  const to = { x: b.x - ux * reach + vx * aside, y: b.y - uy * reach + vy * aside };
  const bend = { x: (from.x + to.x) / 2 + vx * bow * 2, y: (from.y + to.y) / 2 + vy * bow * 2 };
  return { from, bend, to, length: Math.hypot(to.x - from.x, to.y - from.y) };
}

const laneWidth = 14;

/** How far the link from a to b must bend to the right (negative: left) to avoid other circles. */
export function detour(a: Point, b: Point, others: readonly Point[], clear: number, middle: Point): number {
  const dx = b.x - a.x;
  const dy = b.y - a.y;
  const distance = Math.hypot(dx, dy) || 1;
  const vx = -dy / distance;
  const vy = dx / distance;
  const inwards = Math.sign((middle.x - a.x) * vx + (middle.y - a.y) * vy) || 1;
  let bend = 0;
  for (const other of others) {
    const t = ((other.x - a.x) * dx + (other.y - a.y) * dy) / (distance * distance);
    if (t <= 0.05 || t >= 0.95) continue;
    const aside = (other.x - a.x) * vx + (other.y - a.y) * vy;
    if (Math.abs(aside) >= clear) continue;
    const side = Math.abs(aside) < 6 ? inwards : -Math.sign(aside);
    const needed = (side * clear + aside) / (4 * t * (1 - t));
    if (Math.abs(needed) > Math.abs(bend)) bend = needed;
  }
  return Math.max(-0.4 * distance, Math.min(0.4 * distance, bend));
}

/** A point on the curve and the direction there in degrees. */
export function pointOnCurve(curve: Curve, t: number): { x: number; y: number; degrees: number } {
  const s = 1 - t;
  const { from, bend, to } = curve;
  const x = s * s * from.x + 2 * s * t * bend.x + t * t * to.x;
  const y = s * s * from.y + 2 * s * t * bend.y + t * t * to.y;
  const tx = s * (bend.x - from.x) + t * (to.x - bend.x);
  const ty = s * (bend.y - from.y) + t * (to.y - bend.y);
  return { x, y, degrees: (Math.atan2(ty, tx) * 180) / Math.PI };
}

export function curvePath(curve: Curve): string {
  const n = (v: number) => v.toFixed(1);
  return `M${n(curve.from.x)} ${n(curve.from.y)}Q${n(curve.bend.x)} ${n(curve.bend.y)} ${n(curve.to.x)} ${n(curve.to.y)}`;
}
