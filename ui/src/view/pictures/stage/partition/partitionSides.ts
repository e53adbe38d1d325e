/** The stores on each side of a line that the user has drawn. */
import type { Point } from "../layout/geometry";

/**
 * The stores on both sides of a drawn line, as indexes into the positions. A closed line separates the stores inside
 * it; any other is extended beyond its ends. null if all stores are on one side.
 */
export function splitByLine(line: readonly Point[], positions: readonly Point[]): readonly [readonly number[], readonly number[]] | null {
  if (line.length < 2 || positions.length < 2) return null;
  const first = line[0];
  const last = line[line.length - 1];
  let length = 0;
  for (let i = 1; i < line.length; i++) length += distance(line[i - 1], line[i]);
  if (length < lineMin) return null;
  const closed = length > 3 * lineMin && distance(first, last) < 0.22 * length;
  const path = closed ? [...line, first] : [extendLine(line[nearEnd(line, 1)], first), ...line, extendLine(line[nearEnd(line, -1)], last)];
  const inside: number[] = [];
  const outside: number[] = [];
  // Far from everything, and not in line with anything.
  const far = closed ? { x: -9173, y: -7919 } : positions[0];
  positions.forEach((position, at) => (crossings(path, far, position) % 2 === 1 ? inside : outside).push(at));
  return inside.length === 0 || outside.length === 0 ? null : [outside, inside];
}

/** A shorter line is ignored. */
const lineMin = 24;
const endPx = 30;

/** A point some way from the end of the line, which gives its direction there. */
function nearEnd(line: readonly Point[], step: 1 | -1): number {
  const from = step === 1 ? 0 : line.length - 1;
  let at = from + step;
  while (at + step >= 0 && at + step < line.length && distance(line[at], line[from]) < endPx) at += step;
  return at;
}

function extendLine(from: Point, to: Point): Point {
  const far = 10_000 / Math.max(1, distance(from, to));
  return { x: to.x + (to.x - from.x) * far, y: to.y + (to.y - from.y) * far };
}

function distance(a: Point, b: Point): number {
  return Math.hypot(a.x - b.x, a.y - b.y);
}

function crossings(path: readonly Point[], from: Point, to: Point): number {
  let count = 0;
  for (let i = 1; i < path.length; i++) if (segmentsCross(path[i - 1], path[i], from, to)) count++;
  return count;
}

function segmentsCross(a: Point, b: Point, c: Point, d: Point): boolean {
  const turn = (p: Point, q: Point, r: Point) => (q.x - p.x) * (r.y - p.y) - (q.y - p.y) * (r.x - p.x) > 0;
  return turn(a, b, c) !== turn(a, b, d) && turn(c, d, a) !== turn(c, d, b);
}
