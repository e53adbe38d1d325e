/** The line between the client and a store. */
import { overlaps, pointOnCurve, type Box, type Curve, type Point } from "../layout/geometry";
import { linkCentreCurve, subcurve } from "../links/linkAppearance";
import type { Layout, StorePlacement } from "../layout/stageLayout";

/** How far a line may bend, as parts of its length; the straightest first. */
const bends = [0, 0.08, -0.08, 0.16, -0.16, 0.26, -0.26, 0.36, -0.36];
const samples = Array.from({ length: 50 }, (_, i) => (i + 1) / 50);

/** Of several curves from the client's edge, the one that crosses the fewest stores and their texts. null if there is no such store. */
export function clientCurve(
  client: NonNullable<Layout["client"]>,
  placements: ReadonlyMap<number, StorePlacement>,
  storeId: number,
  hasValues: boolean,
): Curve | null {
  const to = placements.get(storeId);
  if (!to) return null;
  const textOf = ({ circle, values }: StorePlacement): Box => {
    const y = circle.y + circle.height;
    return { x: values.x + values.width * 0.1, y, width: values.width * 0.8, height: values.y + (hasValues ? values.height : 0) - y };
  };
  const all = [...placements.values()];
  const texts = all.map(textOf);
  const isIn = (box: Box, point: Point): boolean => overlaps(box, { ...point, width: 0, height: 0 }, 3);
  const right = Math.max(client.x + client.width, ...all.map((p) => p.block.x + p.block.width));
  const top = Math.min(...all.map((p) => p.block.y));
  const costAt = (point: Point): number => {
    if (all.some((p) => p !== to && Math.hypot(p.x - point.x, p.y - point.y) < p.circle.width / 2 + 3)) return 5;
    return point.x < 0 || point.x > right || point.y < top || texts.some((box) => isIn(box, point)) ? 1 : 0;
  };

  const starts: Point[] = client.beside
    ? [{ x: client.x + client.width, y: client.y + 22 }]
    : [0, -1, 1].map((side) => ({
        x: Math.min(Math.max(to.x + side * to.block.width * 0.7, client.x + 14), client.x + client.width - 14),
        y: client.y,
      }));
  const tried = starts.flatMap((from) =>
    bends.map((bend) => {
      const around = bend * Math.hypot(to.x - from.x, to.y - from.y);
      const whole = { ...linkCentreCurve(from, to, to.circle.width / 2 + 5, around), from };
      // From below, it ends before the text under the circle.
      const end = client.beside ? -1 : samples.findIndex((t) => isIn(textOf(to), pointOnCurve(whole, t)));
      const points = (end < 0 ? samples : samples.slice(0, end)).map((t) => pointOnCurve(whole, t));
      const crossed = points.reduce((sum, point) => sum + costAt(point), 0);
      return { curve: end < 0 ? whole : subcurve(whole, 0, Math.max(1, end) / samples.length), cost: crossed + 8 * Math.abs(bend) };
    }),
  );
  return tried.reduce((best, other) => (other.cost < best.cost ? other : best)).curve;
}
