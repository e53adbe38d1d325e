/** The curves along which messages travel, computed on first use. */
import { linkKey } from "../../../../model/state/linkState";
import type { Message } from "../../../../model/state/state";
import { pointOnCurve, linkCurve, overlaps, type Box, type Point, type Curve } from "../layout/geometry";
import { subcurve, type StageLink } from "./linkAppearance";
import { pathFraction } from "../messages/messageShape";

export class LinkCurves {
  readonly #positions: ReadonlyMap<number, Point>;
  readonly #bends: ReadonlyMap<number, number>;
  readonly #edge: number;
  readonly #scale: number;
  readonly #middle: Point;
  readonly #stopped = new WeakMap<Message, Curve>();
  readonly #curves = new Map<number, Curve>();

  /** edge: how far from a store's centre its curves begin; middle: the stage's centre. */
  constructor(positions: ReadonlyMap<number, Point>, links: readonly StageLink[], edge: number, scale: number, middle: Point) {
    this.#positions = positions;
    this.#bends = new Map(links.map((l) => [l.key, l.around]));
    this.#edge = edge;
    this.#scale = scale;
    this.#middle = middle;
  }

  between(from: number, to: number, lane = 0): Curve {
    const key = linkKey(from, to) * 16 + lane;
    let known = this.#curves.get(key);
    if (!known) {
      const bend = from < to ? this.#bends.get(linkKey(from, to)) : -(this.#bends.get(linkKey(to, from)) ?? 0);
      const at = (store: number) => this.#positions.get(store) ?? this.#middle;
      known = linkCurve(at(from), at(to), this.#edge, lane * this.#scale, bend);
      this.#curves.set(key, known);
    }
    return known;
  }

  /** The curve of a message that a partition will lose. It is stretched, so that the message stops where it leaves its side. */
  toBoundary(message: Message, curve: Curve, side: Box): Curve {
    let known = this.#stopped.get(message);
    if (!known) {
      let t = 0;
      while (t < 1 && overlaps(side, { ...pointOnCurve(curve, t), width: 0, height: 0 }, 4)) t += 0.01;
      this.#stopped.set(message, (known = subcurve(curve, 0, Math.max(t, 0.02) / pathFraction(message))));
    }
    return known;
  }
}
