/** The room that is left on the stage, and the places around a store where text can stand. */
import { overlaps, pointOnCurve, type Box, type Curve, type Point } from "./geometry";

export type Size = Pick<Box, "width" | "height">;
export type Polyline = readonly Point[];

/** Between two texts, and between a text and a line. */
const textGap = 2;
const lineGap = 4;
const curveSegments = 6;

export const centreOf = ({ x, y, width, height }: Box): Point => ({ x: x + width / 2, y: y + height / 2 });
export const boxAround = ({ x, y }: Point, { width, height }: Size): Box => ({ x: x - width / 2, y: y - height / 2, width, height });
export const clamp = (value: number, min: number, max: number): number => Math.max(min, Math.min(max, value));

function nearestIn(box: Box, { x, y }: Point): Point {
  return { x: clamp(x, box.x, box.x + box.width), y: clamp(y, box.y, box.y + box.height) };
}

export function distanceTo(box: Box, point: Point): number {
  const { x, y } = nearestIn(box, point);
  return Math.sqrt((x - point.x) ** 2 + (y - point.y) ** 2);
}

export function polylineOf(curve: Curve): Polyline {
  return Array.from({ length: curveSegments + 1 }, (_, at) => pointOnCurve(curve, at / curveSegments));
}

/** tolerance: the line may come closer by so much. */
export function crosses(line: Polyline, box: Box, tolerance = 0): boolean {
  const centre = centreOf(box);
  const reachX = box.width / 2 + lineGap - tolerance;
  const reachY = Math.max(0, box.height / 2 + lineGap - tolerance);
  for (let at = 1; at < line.length; at++) {
    const halfX = (line[at].x - line[at - 1].x) / 2;
    const halfY = (line[at].y - line[at - 1].y) / 2;
    const x = line[at].x - halfX - centre.x;
    const y = line[at].y - halfY - centre.y;
    // They are apart if one of the axes, or the segment's normal, separates them.
    if (Math.abs(x) > reachX + Math.abs(halfX) || Math.abs(y) > reachY + Math.abs(halfY)) continue;
    if (Math.abs(x * halfY - y * halfX) <= reachX * Math.abs(halfY) + reachY * Math.abs(halfX)) return true;
  }
  return false;
}

export class Space {
  readonly #bounds: Box;
  readonly #stores: readonly Point[];
  readonly #edge: number;
  readonly #taken: Box[];

  /** stores: the centres of their circles. edge: the radius of these. */
  constructor(bounds: Box, stores: readonly Point[], edge: number, taken: readonly Box[]) {
    this.#bounds = bounds;
    this.#stores = stores;
    this.#edge = edge;
    this.#taken = [...taken];
  }

  take(box: Box): void {
    this.#taken.push(box);
  }

  /** Moves a box onto the stage. */
  inside(box: Box): Box {
    const { x, y, width, height } = this.#bounds;
    return { ...box, x: clamp(box.x, x, x + width - box.width), y: clamp(box.y, y, y + height - box.height) };
  }

  /** For a box that `inside` has returned. */
  isFree(box: Box): boolean {
    if (box.width > this.#bounds.width || box.height > this.#bounds.height) return false;
    return (
      this.#stores.every((store) => distanceTo(box, store) >= this.#edge) && !this.#taken.some((other) => overlaps(box, other, textGap))
    );
  }

  /** Reports whether a reader would take a text for that of a store, and not for another's. */
  belongsTo(box: Box, store: Point): boolean {
    const distance = distanceTo(box, store);
    return this.#stores.every((other) => other === store || distanceTo(box, other) > distance + lineGap);
  }

  /** The boxes of a size that have this distance from a store's circle. */
  around({ x, y }: Point, size: Size, gap: number): Box[] {
    const radius = this.#edge + gap;
    const reachY = radius + size.height / 2;
    const centres: Point[] = [];
    for (const side of [1, -1]) {
      for (const share of [0, 0.2, -0.2, 0.4, -0.4, 0.6, -0.6, 0.8, -0.8]) {
        const rise = Math.max(0, Math.abs(share) * reachY - size.height / 2);
        centres.push({ x: x + side * (Math.sqrt(radius ** 2 - rise ** 2) + size.width / 2), y: y + share * reachY });
      }
      for (const share of [0, 0.25, -0.25, 0.5, -0.5]) centres.push({ x: x + share * size.width, y: y + side * reachY });
    }
    return centres.map((centre) => this.inside(boxAround(centre, size)));
  }
}

/** Of the options that pass a test, the one that costs least. The test is the slower of the two, so it is asked as rarely as possible. */
export function cheapest<T>(options: readonly T[], costOf: (option: T) => number, passes: (option: T) => boolean): T | undefined {
  const priced = options.map((option) => ({ option, cost: costOf(option) }));
  return priced.sort((a, b) => a.cost - b.cost).find(({ option }) => passes(option))?.option;
}

/** Which side of a text is towards its store. */
export type Align = "start" | "middle" | "end";

export function alignTowards(box: Box, store: Point): Align {
  const share = (store.x - box.x) / box.width;
  return share < 0.2 ? "start" : share > 0.8 ? "end" : "middle";
}

/** Where something of a width begins in a box. */
export function alignedX(box: Pick<Box, "x" | "width">, width: number, align: Align): number {
  return box.x + (box.width - width) * { start: 0, middle: 0.5, end: 1 }[align];
}
