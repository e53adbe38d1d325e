/** The rings that the stores could stand in, the best first. A ring leaves its inside to the messages, and room around it for text. */
import { nearestOrder } from "./blockLayout";
import type { Box, Point } from "./geometry";
import { clamp, distanceTo } from "./space";
import { clientRow, figureOf, ringRadiusMin, type Arrangement, type Figure, type Room } from "./storeFigure";

/** On a stage of this size, the client fits into a corner, and text beside the stores. */
const wideStage = { width: 660, height: 270 };
const clientCorner = { width: 196, height: 124 };
/** The room to the left and right of the ring: for a leader's count, and less and less of it. */
const sideRooms = [185, 160, 108, 60, 30, 0];
/** In a flatter ring, the links of a store would run along each other. */
const aspectMax = { wide: 2, narrow: 3.6 };
/** A high stage has room above the ring, for the labels of the first store. */
const headroom = { fromHeight: 340, share: 1 / 6, max: 30 };
const lineHeight = 18;
const textGap = 4;
/** A narrow stage needs its width for the labels of messages. */
const narrowWidthMin = 300;
/** The shortest link has room for a label if possible, and otherwise for a shape. */
const linkLengthsMin = [100, 60, 36];
/** The smallest circle with room for the role and the term, and the largest that is of any use. */
const fullRadius = { min: 36, max: 72, perHeight: 0.092, perWidth: 0.052 };
const smallRadii = [27, 24, ringRadiusMin];
const phoneWidthMax = 420;
/** On both sides of a partition's boundary. */
const boundaryGap = 5;

/** Exponents that move stores towards the vertical axis, and downwards. */
interface RingShape {
  readonly taper: number;
  readonly sag: number;
}
const round: RingShape = { taper: 1, sag: 1 };
/** Labels are wider than high, so the level link at the bottom of five stores needs more length than the others. */
const wideBase: RingShape = { taper: 0.75, sag: 1 };
/** A narrow stage has room for text only in its corners, which these leave free. */
const narrowShapes: readonly RingShape[] = [
  { taper: 1, sag: 0.75 },
  { taper: 2.2, sag: 0.75 },
  { taper: 2.2, sag: 1.6 },
];

export function listRings(count: number, room: Room): Arrangement[] {
  const { stage, hasClient, sides } = room;
  if (count === 0 || sides.length > 2) return [];
  const isWide = stage.width >= wideStage.width && stage.height >= wideStage.height;
  const { area, client } = hasClient && !isWide ? clientRow(stage) : { area: stage, client: null };
  const ringsOf = (figure: Figure): Arrangement[] =>
    [...listRingBoxes(area, figure, isWide)].flatMap((box) =>
      (isWide ? [...(count === 5 ? [wideBase] : []), round] : [round, ...narrowShapes]).flatMap((shape) => {
        const centres = placeOnRing(count, box, shape, sides);
        const division = divide(centres, area, figure, sides);
        if (!division) return [];
        const ring = { figure, centres, ...division, client, fits: true };
        return hasClient && isWide ? [...withClientBeside(ring, stage, box)] : ring;
      }),
    );
  const rankOf = ({ centres, figure }: Arrangement): number =>
    linkLengthsMin.findIndex((length) => shortestDistance(centres) >= 2 * figure.edge + length);
  return listFigures(room, isWide).flatMap((figures) => {
    const rings = figures.flatMap(ringsOf).filter((ring) => rankOf(ring) >= 0);
    return rings.sort((a, b) => rankOf(a) - rankOf(b));
  });
}

/** Groups of figures. Shorter links are better than the next group. */
function listFigures({ stage, valueLines, isTight }: Room, isWide: boolean): Figure[][] {
  const { min, max, perHeight, perWidth } = fullRadius;
  const radius = Math.round(clamp(Math.min(perHeight * stage.height, perWidth * stage.width), min, max));
  const tight = figureOf("tight", min, valueLines);
  const small = smallRadii.map((radius) => figureOf("small", radius, valueLines));
  if (isWide) return [[figureOf("full", radius, valueLines), tight], small];
  const isPhone = !isTight && stage.width < phoneWidthMax;
  return isPhone ? [small] : [[tight], small];
}

/** The boxes that the centres of the stores could span. */
function* listRingBoxes(area: Box, { edge, caption, valuesHeight }: Figure, isWide: boolean): Generator<Box> {
  const text = Math.max(caption + valuesHeight, lineHeight) + textGap;
  // The first store has its text beside it, above its links. Where there is no room for that, it is above the store.
  const tops = isWide ? [clamp((area.height - headroom.fromHeight) * headroom.share, 0, headroom.max), text] : [0, text];
  const margins = tops.flatMap((top) => [0, text].map((bottom) => ({ top, bottom })));
  for (const { top, bottom } of margins) {
    for (const side of sideRooms) {
      const heightMax = area.height - 2 * edge - top - bottom;
      const width = Math.min(area.width - 2 * (edge + side), (isWide ? aspectMax.wide : aspectMax.narrow) * heightMax);
      const height = Math.min(heightMax, width);
      const isNeedlesslyNarrow = width < (isWide ? heightMax : narrowWidthMin) && side > 0;
      if (height <= 0 || isNeedlesslyNarrow) continue;
      yield { x: area.x + (area.width - width) / 2, y: area.y + edge + top + (heightMax - height) / 2, width, height };
    }
  }
}

/** An odd side is the upper one, so that the ring keeps its places. */
function upperFirst(sides: Room["sides"]): Room["sides"] {
  return sides.toSorted((a, b) => (b.length % 2) - (a.length % 2) || Math.min(...a) - Math.min(...b));
}

function placeOnRing(count: number, box: Box, { taper, sag }: RingShape, sides: Room["sides"]): Point[] {
  const [upper = [], lower = []] = upperFirst(sides);
  const isSplit = lower.length > 0;
  const hasStoreOnTop = isSplit ? upper.length % 2 === 1 : count !== 2;
  const angles = Array.from({ length: count }, (_, at) => ((at - (hasStoreOnTop ? 0 : 0.5)) * 2 * Math.PI) / count);
  const xs = stretch(angles.map(Math.sin), -1, 2).map((x) => box.x + (box.width * (1 + Math.sign(x) * Math.abs(x) ** taper)) / 2);
  const ys = stretch(angles.map(Math.cos), 1, -1).map((y) => box.y + box.height * y ** sag);
  const places = angles.map((_, at) => ({ x: xs[at], y: ys[at] }));
  if (!isSplit) return places;

  const upperPlaces = places.toSorted((a, b) => a.y - b.y).slice(0, upper.length);
  const homes = angles.map((angle) => ({ x: Math.sin(angle), y: -Math.cos(angle) }));
  const centres: Point[] = [];
  for (const side of [upper, lower]) {
    const own = places.filter((place) => upperPlaces.includes(place) === (side === upper));
    for (const [at, place] of nearestOrder(own, side, homes).entries()) centres[side[at]] = place;
  }
  return centres;
}

/** Makes numbers span a length. If they are all the same, they are in its middle. */
function stretch(values: readonly number[], start: number, length: number): number[] {
  const min = Math.min(...values);
  const span = Math.max(...values) - min;
  return values.map((value) => start + length * (span < 1e-6 ? 0.5 : (value - min) / span));
}

function shortestDistance(centres: readonly Point[]): number {
  return Math.min(...centres.flatMap((a, at) => centres.slice(at + 1).map((b) => Math.hypot(a.x - b.x, a.y - b.y))));
}

/** Undefined if no straight line separates the sides. */
function divide(
  centres: readonly Point[],
  area: Box,
  { edge }: Figure,
  sides: Room["sides"],
): Pick<Arrangement, "cells" | "boundaries"> | undefined {
  if (sides.length < 2) return { cells: [], boundaries: [] };
  const [upper, lower] = upperFirst(sides);
  const above = Math.max(...upper.map((store) => centres[store].y));
  const below = Math.min(...lower.map((store) => centres[store].y));
  if (below - above < 2 * (edge + boundaryGap)) return undefined;
  const y = (above + below) / 2;
  const upperCell = { ...area, height: y - boundaryGap - area.y };
  const lowerCell = { ...area, y: y + boundaryGap, height: area.y + area.height - y - boundaryGap };
  return { cells: sides.map((side) => (side === upper ? upperCell : lowerCell)), boundaries: [{ ...area, y, height: 0 }] };
}

/** In the top left corner, or else left of the middle. box: what the ring spans. */
function* withClientBeside(ring: Arrangement, stage: Box, box: Box): Generator<Arrangement> {
  const { edge } = ring.figure;
  const x = Math.max(stage.x, box.x - edge - 1.5 * clientCorner.width);
  for (const y of [stage.y, stage.y + (stage.height - clientCorner.height) / 2]) {
    const client = { x, y, ...clientCorner, beside: true };
    if (ring.centres.some((centre) => distanceTo(client, centre) < edge + boundaryGap)) continue;
    // The client reaches both sides, so the boundary ends before it.
    const start = x + client.width + boundaryGap;
    const boundaries = ring.boundaries.map((line) => ({ ...line, x: start, width: line.x + line.width - start }));
    yield { ...ring, client, boundaries };
  }
}
