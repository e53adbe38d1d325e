/**
 * The layout for a stage that has no room for a ring with text around it, or for a partition with more than two sides. Each store is a
 * block with its text below the circle. It chooses the largest figures that fit without overlap.
 */
import { overlaps, type Box, type Point } from "./geometry";
import { clientRow, figureOf, modes, ringRadiusMin, type Arrangement, type Figure, type Room } from "./storeFigure";

export function layoutBlocks(count: number, { stage, valueLines, hasClient, isTight, sides }: Room): Arrangement {
  const { area, client } = divideStage(stage, hasClient);
  const radiusMax = Math.max(50, 0.078 * Math.min(stage.width, stage.height * 1.15));
  const figuresByMode = (isTight ? (["tight", "small"] as const) : (["full", "medium", "small"] as const)).map((mode) =>
    modes[mode].radii.filter((radius) => radius <= radiusMax).map((radius) => figureOf(mode, radius, valueLines)),
  );
  const figures = figuresByMode.flat();
  const layoutOf = (figure: Figure, middles: readonly Point[], more: Partial<Arrangement> = {}): Arrangement => {
    const centres = middles.map(({ x, y }) => ({ x, y: y - figure.height / 2 + figure.above + figure.edge }));
    return { figure, centres, cells: [], boundaries: [], client, fits: true, ...more };
  };

  if (sides.length > 1) {
    const homes = spread(count, 1, 1, 2);
    // The boundary runs towards the client, whose line then does not cross it.
    const inColumns = client ? !client.beside : area.width > area.height;
    for (const alike of figuresByMode) {
      for (const direction of [inColumns, !inColumns]) {
        for (const figure of alike) {
          const separated = separate(sides, homes, area, figure, direction);
          if (separated) return layoutOf(figure, separated.points, separated.division);
        }
      }
    }
  }
  // A ring of slightly smaller figures is clearer than rows, in which links have to bend.
  const inRings = isTight
    ? figuresByMode[0].map((figure) => ({ figure, among: shapes.slice(0, -2) }))
    : figures.filter(({ radius }) => radius >= ringRadiusMin).map((figure) => ({ figure, among: roundShapes }));
  for (const { figure, among } of [...inRings, ...figures.map((figure) => ({ figure, among: shapes }))]) {
    const points = arrange(count, area, figure, among);
    if (points) return layoutOf(figure, points);
  }
  const smallest = figures[figures.length - 1];
  return layoutOf(smallest, pointsIn(area, count, smallest, grid(Math.ceil(Math.sqrt(count)))), { fits: false });
}

/** The client is beside the stores if that leaves them about a square, and otherwise below them. */
function divideStage(stage: Box, hasClient: boolean): { area: Box; client: Arrangement["client"] } {
  const clientWidth = stage.width > 900 ? 210 : 176;
  const column = clientWidth + 28;
  if (hasClient && stage.width - column < Math.max(360, 0.87 * stage.height)) {
    return clientRow(stage);
  }
  const taken = hasClient ? column : 0;
  const width = Math.min(stage.width - taken, Math.max(760, 1.25 * stage.height));
  const x = stage.x + Math.max(0, (stage.width - width) / 2 - taken);
  return { area: { ...stage, x: x + taken, width }, client: hasClient ? { ...stage, x, width: clientWidth, beside: true } : null };
}

/** Points around the origin, at most a to the left or right and b up or down. */
type Shape = (count: number, a: number, b: number) => readonly Point[];

const ring =
  (aspect: number, exponent: number): Shape =>
  (count, a, b) =>
    count > 2
      ? spread(count, Math.min(a, Math.max(b, 60) * aspect), Math.min(b, Math.max(a, 60) * aspect), exponent)
      : spread(count, a, b, 2);

/** Full rows, and a shorter one in the middle at the end. */
const grid =
  (rows: number): Shape =>
  (count, a, b) => {
    const perRow = Math.ceil(count / rows);
    const rowsUsed = Math.ceil(count / perRow);
    const offset = (at: number, of: number, most: number): number => (2 * at - of + 1) / Math.max(1, most - 1);
    return Array.from({ length: count }, (_, i) => {
      const row = Math.floor(i / perRow);
      return { x: a * offset(i % perRow, Math.min(perRow, count - row * perRow), perRow), y: b * offset(row, rowsUsed, rowsUsed) };
    });
  };

const roundShapes = [ring(1.55, 2), ring(2.2, 2)];
const shapes = [...roundShapes, ring(Infinity, 2), ring(Infinity, 3), ring(Infinity, 5), ring(Infinity, Infinity)];
/** The stores of a side may also stand in rows. */
const sideShapes = [...shapes, grid(2), grid(3), grid(1), grid(4)];

function pointsIn(box: Box, count: number, figure: Figure, shape: Shape, reach = Infinity): readonly Point[] {
  const half = (free: number): number => Math.min(reach, Math.max(0, free / 2));
  const a = Math.min(half(box.width - figure.width), count > 2 ? Infinity : Math.max(figure.radius * 5, figure.width));
  return shape(count, a, half(box.height - figure.height)).map((p) => ({
    x: box.x + box.width / 2 + p.x,
    y: box.y + box.height / 2 + p.y,
  }));
}

/** The middles of the blocks, in the first shape that has room for them; null if none has. */
function arrange(count: number, box: Box, figure: Figure, among: readonly Shape[], reach?: number): readonly Point[] | null {
  if (box.width < figure.width || box.height < figure.height || box.width * box.height < count * figure.width * figure.height) return null;
  for (const shape of among) {
    const points = pointsIn(box, count, figure, shape, reach);
    if (hasRoom(points, figure)) return points;
  }
  return null;
}

/** Reports whether no blocks overlap and every link is long enough to see a message on it. */
function hasRoom(points: readonly Point[], { isTight, radius, width, height }: Figure): boolean {
  const pad = isTight ? 2 : 8;
  const distanceMin = 2 * radius + (isTight ? 34 : radius * 1.6);
  return points.every((p, i) =>
    points
      .slice(i + 1)
      .every((q) => !overlaps({ ...p, width, height }, { ...q, width, height }, pad) && Math.hypot(p.x - q.x, p.y - q.y) >= distanceMin),
  );
}

type Division = Pick<Arrangement, "cells" | "boundaries">;

/** How much of the stage a side of so many stores gets: as a ring, as rows, or in proportion. */
const shares: readonly ((count: number) => number)[] = [
  (n) => (n < 3 ? 1 : n < 5 ? 2 : 3),
  (n) => Math.ceil(n / 3),
  (n) => Math.ceil(n / 2),
  (n) => n,
];

/** Gives each side a part of the area. Stores stay as close as they can to their homes, the places that they have on the ring. */
function separate(
  sides: readonly (readonly number[])[],
  homes: readonly Point[],
  area: Box,
  figure: Figure,
  inColumns: boolean,
): { points: Point[]; division: Division } | null {
  const gap = figure.isTight ? 7 : 20;
  const home = (side: readonly number[]): number => side.reduce((sum, i) => sum + (inColumns ? homes[i].x : homes[i].y), 0) / side.length;
  const ordered = sides.toSorted((a, b) => Math.round(100 * (home(a) - home(b))) || a[0] - b[0]);
  for (const share of shares) {
    const { cells, boundaries } = divide(
      area,
      ordered.map((side) => share(side.length)),
      inColumns,
      gap,
    );
    const points: Point[] = [];
    const fits = ordered.every((side, at) => {
      const places = arrange(side.length, cells[at], figure, sideShapes, figure.width * 0.3 * (1 + side.length));
      for (const [i, store] of side.entries()) if (places) points[store] = nearestOrder(places, side, homes)[i];
      return places !== null;
    });
    if (fits) return { points, division: { cells: sides.map((side) => cells[ordered.indexOf(side)]), boundaries } };
  }
  return null;
}

/** Cuts a box in two by the shares of the sides, and each half again across its longer edge. */
function divide(box: Box, parts: readonly number[], inColumns: boolean, gap: number): Division {
  if (parts.length === 1) return { cells: [box], boundaries: [] };
  const sum = (some: readonly number[]): number => some.reduce((a, b) => a + b);
  // Thirds come before halves, so that nine sides are three by three.
  const first = Math.max(1, Math.round(parts.length / (parts.length % 3 === 0 ? 3 : 2)));
  const [start, size] = inColumns ? (["x", "width"] as const) : (["y", "height"] as const);
  const length = ((box[size] - 2 * gap) * sum(parts.slice(0, first))) / sum(parts);
  const halves = [
    { half: { ...box, [size]: length }, parts: parts.slice(0, first) },
    { half: { ...box, [start]: box[start] + length + 2 * gap, [size]: box[size] - length - 2 * gap }, parts: parts.slice(first) },
  ].map(({ half, parts }) => divide(half, parts, half.width > 1.2 * half.height, gap));
  const boundary = { ...box, [start]: box[start] + length + gap, [size]: 0 };
  return { cells: halves.flatMap((h) => h.cells), boundaries: [boundary, ...halves.flatMap((h) => h.boundaries)] };
}

/** Turns or mirrors the places until the stores of a side are arranged most like their homes. */
export function nearestOrder(places: readonly Point[], side: readonly number[], homes: readonly Point[]): readonly Point[] {
  const orders = [places, places.toReversed()].flatMap((all) => all.map((_, by) => [...all.slice(by), ...all.slice(0, by)]));
  const likeness = (order: readonly Point[]): number =>
    order.reduce((sum, p, i) => sum + p.x * homes[side[i]].x + p.y * homes[side[i]].y, 0);
  return orders.reduce((best, order) => (likeness(order) > likeness(best) + 1 ? order : best));
}

/**
 * Points at equal distances along a superellipse, clockwise from the top; two stores are side by side. With an infinite
 * exponent, two columns with an odd store between them.
 */
export function spread(count: number, a: number, b: number, exponent: number): readonly Point[] {
  if (count <= 1) return count === 1 ? [{ x: 0, y: 0 }] : [];
  if (count === 2) {
    return [
      { x: -a, y: 0 },
      { x: a, y: 0 },
    ];
  }
  if (exponent === Infinity) return columns(count, a, b);
  const samples = 240;
  const curve: Point[] = [];
  const lengths: number[] = [0];
  for (let i = 0; i <= samples; i++) {
    const angle = (i / samples) * 2 * Math.PI;
    const sine = Math.sin(angle);
    const cosine = Math.cos(angle);
    const point = {
      x: a * Math.sign(sine) * Math.abs(sine) ** (2 / exponent),
      y: -b * Math.sign(cosine) * Math.abs(cosine) ** (2 / exponent),
    };
    const last = curve[i - 1];
    if (last) lengths.push(lengths[i - 1] + Math.hypot(point.x - last.x, point.y - last.y));
    curve.push(point);
  }
  const points: Point[] = [];
  const whole = lengths[samples];
  let i = 0;
  for (let k = 0; k < count; k++) {
    const wanted = (whole * k) / count;
    while (i < samples && lengths[i + 1] < wanted) i++;
    const step = lengths[i + 1] - lengths[i];
    const t = step > 0 ? (wanted - lengths[i]) / step : 0;
    points.push({
      x: curve[i].x + (curve[i + 1].x - curve[i].x) * t,
      y: curve[i].y + (curve[i + 1].y - curve[i].y) * t,
    });
  }
  // An odd number does not reach the bottom of the curve, so the drawing is stretched to stay centred.
  const lowest = Math.max(...points.map((p) => p.y));
  if (lowest + b <= 0) return points;
  return points.map((p) => ({ x: p.x, y: -b + ((p.y + b) * 2 * b) / (lowest + b) }));
}

function columns(count: number, a: number, b: number): readonly Point[] {
  const rows = Math.floor(count / 2);
  const y = (row: number) => (rows > 1 ? -b + (2 * b * row) / (rows - 1) : 0);
  const right = Array.from({ length: rows }, (_, row) => ({ x: a, y: y(row) }));
  const left = Array.from({ length: rows }, (_, row) => ({ x: -a, y: y(rows - 1 - row) }));
  if (count % 2 === 1) return [{ x: 0, y: -b }, ...right, ...left];
  if (count === 8) {
    const around = columns(6, a, b);
    return [{ x: 0, y: -b }, ...around.slice(1, 4), { x: 0, y: b }, ...around.slice(4), around[0]];
  }
  return [left[rows - 1], ...right, ...left.slice(0, -1)];
}
