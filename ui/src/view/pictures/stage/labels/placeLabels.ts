/**
 * Finds room for labels, one after the other, so the most important one is placed first. A label takes its longest wording that has
 * room, and is left out if none has. So no text ever covers another.
 */
import { labelText, type Wordings } from "../../../../model/words/labels/label";
import { wrapText } from "../../../widgets/fitText";
import { overlaps, pointOnCurve, type Box, type Curve, type Point } from "../layout/geometry";
import { alignedX, alignTowards, boxAround, centreOf, cheapest, crosses, distanceTo, polylineOf, Space } from "../layout/space";
import type { Align, Polyline, Size } from "../layout/space";
import { textsOf, type Layout, type StorePlacement } from "../layout/stageLayout";
import { typeset, type Look, type TypesetLabel } from "./typeset";

export interface PlacedLabel {
  readonly set: TypesetLabel;
  readonly box: Box;
  readonly align: Align;
}

/** How far from its circle a store's label may be, unless it joins another one. */
const storeGaps = [5, 16, 32];
const stackGap = 3;
/** A label above or below another may be indented, to clear the circle or a link. */
const stackShifts = [0, 10, 25, 45];
/** The places on a curve that a message's label can have. */
const curveShares = Array.from({ length: 17 }, (_, at) => 0.1 + at * 0.05);
/** What fits between two stores on a phone. */
const wrappedColumns = 10;
/** The end of an arrow stays visible. */
const headSize = { width: 14, height: 14 };
/** On the curve, or beside it; see besideCurve. The last step has only one arrow, so its label can be further from that. */
const sides = [0, 1, -1];
const stepSides = [...sides, 2, -2, 3, -3];
/** What is bad about a place for a store's label, for each pixel, compared with a pixel of distance. */
const storeCosts = { offLevel: 0.3, inwards: 0.2, height: 0.6 };
/** What is bad about a place for a message's label, in pixels of distance from its best place. */
const costs = { wrapped: 25, shortened: 260, aside: 70, onOtherArrow: 60, onHead: 160 };

const fontSizes = { tight: 12, usual: 13, large: 15 };
const largeRadiusMin = 60;

export function labelFontSize({ isTight, radius }: Layout): number {
  if (isTight) return fontSizes.tight;
  return radius < largeRadiusMin ? fontSizes.usual : fontSizes.large;
}

export class LabelPlacer {
  readonly #layout: Layout;
  readonly #space: Space;
  readonly #arrows: ReadonlyMap<Curve, Polyline>;
  /** The texts that each store has so far. */
  readonly #texts: ReadonlyMap<StorePlacement, Box[]>;

  /** arrows: all that are drawn, also the client's. */
  constructor(layout: Layout, hasValues: boolean, arrows: readonly Curve[]) {
    const { bounds, placements, edge, client, boundaryLabel } = layout;
    this.#layout = layout;
    this.#arrows = new Map(arrows.map((curve) => [curve, polylineOf(curve)]));
    this.#texts = new Map(placements.map((store) => [store, textsOf(store, hasValues)]));
    const fixed = [client, boundaryLabel].filter((box) => box !== null);
    this.#space = new Space(bounds, placements, edge, [...fixed, ...[...this.#texts.values()].flat()]);
  }

  keepFree(box: Box): void {
    this.#space.take(box);
  }

  /** A place outside the links. If there is none, a label that isNeeded may cover idle links, and on a tight stage even arrows. */
  besideStore(store: StorePlacement, wordings: Wordings, look: Look, isNeeded: boolean): PlacedLabel | undefined {
    const { linkLines, boundaries, isTight } = this.#layout;
    const arrows = [...this.#arrows.values()];
    const outside = [...arrows, ...linkLines];
    const sets = this.#typeset(wordings, look);
    // Wordings with the same words differ only in their shape, and compete for the best place.
    const texts = new Set(sets.map(({ label }) => labelText(label)));
    const groups = [...texts].map((text) => sets.filter(({ label }) => labelText(label) === text));
    const avoided = isNeeded ? [outside, arrows, ...(isTight ? [[]] : [])] : [outside];
    const attempts = avoided.flatMap((lines) => groups.map((alike) => ({ alike, lines })));
    for (const { alike, lines } of attempts) {
      const isClear = (box: Box): boolean =>
        !boundaries.some((line) => overlaps(line, spanOf(box, store))) && !lines.some((line) => crosses(line, box));
      const best = cheapest(
        alike.flatMap((set) => this.#listPlacesAt(store, set).map((box) => ({ set, box }))),
        ({ box }) => this.#costAt(store, box),
        ({ box }) => this.#space.isFree(box) && this.#space.belongsTo(box, store) && isClear(box),
      );
      if (!best) continue;
      const { set, box } = best;
      this.#space.take(box);
      this.#texts.get(store)!.push(box);
      return { set, box, align: alignTowards(box, store) };
    }
    return undefined;
  }

  /** On an arrow, or touching it, and as near to a part of its length as possible. staysPut: whatever other arrows there are. */
  onCurve(curve: Curve, share: number, wordings: Wordings, look: Look, staysPut = false): PlacedLabel | undefined {
    const whole = labelText(wordings[0]).length;
    const options = this.#typeset(wordings, look).flatMap((set, rank) => {
      const wordingCost = rank * costs.wrapped + (labelText(set.label).length < whole ? costs.shortened : 0);
      return curveShares.flatMap((t) =>
        (look === "step" ? stepSides : sides).flatMap((side) => {
          const box = this.#space.inside(boxAround(besideCurve(curve, t, side, set), set));
          if (!this.#space.isFree(box)) return [];
          const cost =
            wordingCost +
            Math.abs(t - share) * curve.length +
            Math.abs(side) * costs.aside +
            (staysPut ? 0 : this.#costOfCovering(box, curve));
          return { set, box, cost };
        }),
      );
    });
    const best = options.sort((a, b) => a.cost - b.cost).at(0);
    if (!best) return undefined;
    this.#space.take(best.box);
    return { set: best.set, box: best.box, align: "middle" };
  }

  /** On a partition's boundary, or else in a corner. Between the stores, it would seem to be about the link below it. */
  aboutNetwork(wordings: Wordings, look: Look): PlacedLabel | undefined {
    const { bounds, boundaries } = this.#layout;
    const line = boundaries.at(0) ?? { ...bounds, height: 0 };
    const to = { x: line.x + line.width, y: line.y + line.height };
    return this.onCurve(
      { from: line, bend: centreOf(line), to, length: line.width + line.height },
      boundaries.length > 0 ? 0.5 : 1,
      wordings,
      look,
    );
  }

  /** After all wordings comes the last one in short lines. */
  #typeset(wordings: Wordings, look: Look): TypesetLabel[] {
    const last = wordings.at(-1)!;
    const canWrap = look !== "plain" && last.flat().every((piece) => typeof piece === "string");
    const wrapped = canWrap ? [wrapText(labelText(last), wrappedColumns, Infinity).map((line) => [line])] : [];
    return [...wordings, ...wrapped].map((label) => typeset(label, look, labelFontSize(this.#layout)));
  }

  /** Above or below the store's other texts, or around its circle. */
  #listPlacesAt(store: StorePlacement, { width, height }: Size): Box[] {
    const stacked = this.#texts.get(store)!.flatMap((text) => {
      const x = alignedX(text, width, alignTowards(text, store));
      const outwards = Math.sign(centreOf(text).x - store.x);
      const ys = [text.y - height - stackGap, text.y + text.height + stackGap];
      return ys.flatMap((y) => stackShifts.map((shift) => this.#space.inside({ x: x + outwards * shift, y, width, height })));
    });
    return [...stacked, ...storeGaps.flatMap((gap) => this.#space.around(store, { width, height }, gap))];
  }

  /** Close to the circle, at its height, and on the side that is away from the others. */
  #costAt(store: StorePlacement, box: Box): number {
    const centre = centreOf(box);
    const outwards = store.x < centreOf(this.#layout.bounds).x - 1 ? -1 : 1;
    const inwards = Math.max(0, box.width / 2 - outwards * (centre.x - store.x));
    const offLevel = Math.abs(centre.y - store.y);
    return distanceTo(box, store) + storeCosts.offLevel * offLevel + storeCosts.inwards * inwards + storeCosts.height * box.height;
  }

  #costOfCovering(box: Box, own: Curve): number {
    let cost = 0;
    for (const [curve, line] of this.#arrows) {
      if (curve !== own && crosses(line, box)) cost += costs.onOtherArrow;
      if (overlaps(box, boxAround(curve.to, headSize), stackGap)) cost += costs.onHead;
    }
    return cost;
  }
}

/** The box that reaches from a label to its store. */
function spanOf(box: Box, store: Point): Box {
  const x = Math.min(box.x, store.x);
  const y = Math.min(box.y, store.y);
  return { x, y, width: Math.max(box.x + box.width, store.x) - x, height: Math.max(box.y + box.height, store.y) - y };
}

/** The centre of a box that is on a curve (side 0), or touches it from the right (1) or the left (-1). */
function besideCurve(curve: Curve, t: number, side: number, { width, height }: Size): Point {
  const { x, y, degrees } = pointOnCurve(curve, t);
  const radians = (degrees * Math.PI) / 180;
  const normal = { x: -Math.sin(radians), y: Math.cos(radians) };
  const distance = side * ((Math.abs(normal.x) * width + Math.abs(normal.y) * height) / 2 - 2);
  return { x: x + normal.x * distance, y: y + normal.y * distance };
}
