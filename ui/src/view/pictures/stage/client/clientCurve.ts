/** The line between the client and a store. */
import type { Box, Curve, Point } from "../layout/geometry";
import { boxAround, clamp, crosses, distanceTo, polylineOf } from "../layout/space";
import { textsOf, type Layout, type StorePlacement } from "../layout/stageLayout";

/** How far a line may bend, as parts of its length; the straightest first. */
const bends = [0, 0.06, 0.12, 0.2, 0.3, 0.42].flatMap((bend) => (bend === 0 ? 0 : [bend, -bend]));
/** Every card is at least this high. */
export const cardHeightMin = 54;
const cornerGap = 14;
const ringGap = 5;
/** Beside the stores, a card of this height is centred. */
const cardHeightUsual = 140;
/** Below the stores, a line may start this far to the side, to pass another store. */
const sidestep = 70;
/** The length of coverCircle's boxes, in radii. It puts their corners just outside the circle. */
const chordRadii = 1.85;
/** Crossing anything is worse than any bend. */
const costs = { store: 3, text: 2, outside: 4, perPixel: 0.0005 };

/** The top of the client's card. It stays in its place when the card grows. */
export function cardTop({ y, height, beside }: NonNullable<Layout["client"]>): number {
  return beside ? Math.max(y, y + (height - cardHeightUsual) / 2) : y;
}

/** Of several curves from the client's edge, the one that crosses the fewest stores and their texts. */
export function clientCurve({ client, placements, edge, bounds }: Layout, to: StorePlacement): Curve | null {
  if (!client) return null;
  const texts = placements.flatMap((placement) => textsOf(placement, placement.values.height > 0));
  const others = placements.filter((placement) => placement !== to).flatMap((other) => coverCircle(other, edge));
  const tried = listStarts(client, to).flatMap((from) =>
    bends.map((bend) => {
      const curve = bentCurve(from, to, bend, edge + ringGap);
      const line = polylineOf(curve);
      const crossed = (boxes: readonly Box[]): number => boxes.filter((box) => crosses(line, box)).length;
      const outside = line.filter((point) => distanceTo(bounds, point) > 0).length;
      const obstacles = costs.store * crossed(others) + costs.text * crossed(texts) + costs.outside * outside;
      return { curve, cost: obstacles + Math.abs(bend) + costs.perPixel * curve.length };
    }),
  );
  return tried.reduce((best, other) => (other.cost < best.cost ? other : best)).curve;
}

/** A flat box and an upright one, which together are about a circle. */
function coverCircle(centre: Point, radius: number): Box[] {
  const [long, short] = [chordRadii * radius, radius];
  return [boxAround(centre, { width: long, height: short }), boxAround(centre, { width: short, height: long })];
}

function listStarts(client: NonNullable<Layout["client"]>, to: Point): Point[] {
  const right = client.x + client.width;
  const top = cardTop(client);
  if (client.beside) return [cardHeightMin - 4, cornerGap].map((down) => ({ x: right, y: top + down }));
  const xs = [to.x, to.x - sidestep, to.x + sidestep, client.x + client.width / 2];
  return xs.map((x) => ({ x: clamp(x, client.x + cornerGap, right - cornerGap), y: top }));
}

/** It ends at a distance from a centre, and points at that. */
function bentCurve(from: Point, centre: Point, share: number, distance: number): Curve {
  const towards = (point: Point): Point => {
    const part = distance / (Math.hypot(point.x - centre.x, point.y - centre.y) || 1);
    return { x: centre.x + (point.x - centre.x) * part, y: centre.y + (point.y - centre.y) * part };
  };
  const near = towards(from);
  const bend = { x: (from.x + near.x) / 2 - 2 * share * (near.y - from.y), y: (from.y + near.y) / 2 + 2 * share * (near.x - from.x) };
  const to = towards(bend);
  return { from, bend, to, length: Math.hypot(to.x - from.x, to.y - from.y) };
}
