/**
 * Where the stores, their captions and values, and the client are, as a pure function of what is on the stage and of its size. Labels
 * that come and go take the room that is left; see labels/placeLabels.ts.
 */
import { layoutBlocks } from "./blockLayout";
import { detour, linkCurve, type Box, type Point } from "./geometry";
import { listRings } from "./ringLayout";
import { alignTowards, boxAround, centreOf, cheapest, crosses, polylineOf, Space, type Align, type Polyline } from "./space";
import type { Arrangement, Figure, Room } from "./storeFigure";

export interface StorePlacement {
  /** The circle's centre. */
  readonly x: number;
  readonly y: number;
  /** The circle with its ring and badges. */
  readonly circle: Box;
  /** The line with the role, unless that is inside the circle. */
  readonly caption: Box | null;
  /** The lines with the store's values, below the caption. */
  readonly values: Box;
  readonly align: Align;
}

export interface Layout extends Figure, Omit<Arrangement, "figure" | "centres"> {
  readonly placements: readonly StorePlacement[];
  /** What labels must stay within. */
  readonly bounds: Box;
  /** Both directions of all links. */
  readonly linkLines: readonly Polyline[];
  /** The room for the words on a partition's boundary; null if there is none. */
  readonly boundaryLabel: Box | null;
}

export interface LayoutOptions extends Partial<Omit<Room, "stage">> {
  /** Space that stays free. */
  readonly bottom?: number;
  readonly top?: number;
}

const margin = 6;
const textGap = 3;
/** A link that cuts the corner of a text is still better than text inside the ring. */
const linkTolerances = [0, 8, 16];
const boundaryLabel = { length: 176, thickness: 14 };
/** Links begin this far outside a ring, and pass other stores at that distance. */
export const linkGaps = { own: 3, other: 14 };

export function layoutStage(count: number, width: number, height: number, options: LayoutOptions = {}): Layout {
  const { top = margin, bottom = margin, valueLines = 0, hasClient = false, isTight = false, sides = [] } = options;
  const inset = width > 600 ? 2 * margin : isTight && width < 330 ? 3 : margin;
  const stage = { x: inset, y: top, width: width - 2 * inset, height: height - top - bottom };
  const room = { stage, valueLines, hasClient, isTight, sides };
  const middle = { x: width / 2, y: height / 2 };
  const rings = listRings(count, room);
  for (const tolerance of linkTolerances) {
    for (const ring of rings) {
      const layout = withTextOutside(ring, stage, middle, tolerance);
      if (layout) return layout;
    }
  }
  const blocks = layoutBlocks(count, room);
  return withTextOutside(blocks, stage, middle, 0) ?? withTextBelow(blocks, stage, middle);
}

/** Undefined if some store has no place for its text that the links leave free. */
function withTextOutside(arrangement: Arrangement, stage: Box, middle: Point, tolerance: number): Layout | undefined {
  const { figure, centres, client, boundaries } = arrangement;
  const size = { width: figure.width, height: figure.caption + figure.valuesHeight };
  if (size.height === 0) return withTextBelow(arrangement, stage, middle);
  const linkLines = listLinkLines(arrangement, middle);
  const space = new Space(stage, centres, figure.edge, [...boundaries, ...(client ? [client] : [])]);
  const ringX = centres.reduce((sum, { x }) => sum + x, 0) / centres.length;
  const texts: Box[] = [];
  for (const centre of centres) {
    // Beside a store, the upper half is for its labels. A store in the middle has these on its right, and the client's line on its left.
    const isInMiddle = Math.abs(centre.x - ringX) < 1;
    const outwards = isInMiddle ? -1 : Math.sign(centre.x - ringX);
    const down = isInMiddle ? -figure.edge : (figure.edge + size.height) / 2;
    const best = { x: centre.x + outwards * (figure.edge + size.width / 2), y: centre.y + down };
    const text = cheapest(
      space.around(centre, size, textGap),
      (box) => Math.hypot(centreOf(box).x - best.x, centreOf(box).y - best.y),
      (box) => space.isFree(box) && space.belongsTo(box, centre) && !linkLines.some((line) => crosses(line, box, tolerance)),
    );
    if (!text) return undefined;
    space.take(text);
    texts.push(text);
  }
  return layoutOf(arrangement, texts, stage, linkLines);
}

function withTextBelow(arrangement: Arrangement, stage: Box, middle: Point): Layout {
  const { width, edge, caption, valuesHeight } = arrangement.figure;
  const texts = arrangement.centres.map(({ x, y }) => ({ x: x - width / 2, y: y + edge + 1, width, height: caption + valuesHeight }));
  return layoutOf(arrangement, texts, stage, listLinkLines(arrangement, middle));
}

function layoutOf({ figure, centres, ...rest }: Arrangement, texts: readonly Box[], bounds: Box, linkLines: readonly Polyline[]): Layout {
  const { edge, caption, valuesHeight } = figure;
  const placements = centres.map((centre, at) => ({
    ...centre,
    circle: boxAround(centre, { width: 2 * edge, height: 2 * edge }),
    caption: caption > 0 ? { ...texts[at], height: caption } : null,
    values: { ...texts[at], y: texts[at].y + caption, height: valuesHeight },
    align: alignTowards(texts[at], centre),
  }));
  const used = texts.filter(({ height }) => height > 0);
  const space = new Space(bounds, centres, figure.radius, used);
  const label = rest.boundaries.flatMap(listBoundaryLabels).find((box) => space.isFree(box));
  return { ...figure, ...rest, placements, bounds, linkLines, boundaryLabel: label ?? null };
}

/** At either end of a boundary. */
function listBoundaryLabels({ x, y, width, height }: Box): Box[] {
  const { thickness } = boundaryLabel;
  const length = Math.min(boundaryLabel.length, width + height);
  if (width === 0) return [y, y + height - length].map((y) => ({ x: x - thickness / 2, y, width: thickness, height: length }));
  return [x + width - length, x].map((x) => ({ x, y: y - thickness / 2, width: length, height: thickness }));
}

function listLinkLines({ centres, figure: { edge } }: Arrangement, middle: Point): Polyline[] {
  return centres.flatMap((from, at) =>
    centres.slice(at + 1).flatMap((to) => {
      const others = centres.filter((other) => other !== from && other !== to);
      const around = detour(from, to, others, edge + linkGaps.other, middle);
      const start = edge + linkGaps.own;
      return [linkCurve(from, to, start, 0, around), linkCurve(to, from, start, 0, -around)].map(polylineOf);
    }),
  );
}

/** The boxes of a store's caption, and of those values that it shows. */
export function textsOf({ caption, values }: StorePlacement, hasValues: boolean): Box[] {
  return [...(caption ? [caption] : []), ...(hasValues ? [values] : [])];
}
