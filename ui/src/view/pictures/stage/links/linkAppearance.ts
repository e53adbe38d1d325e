/** The appearance of links: their curves around other stores, their marks and their labels. */
import { t } from "../../../../i18n";
import { describeNetwork, formatPercent, storeName, linkLabel } from "../../../../model/words/describe";
import { formatDuration, joinClauses, joinFacts, withDetail } from "../../../../model/words/format";
import { linkKey, linkState, type LinkState } from "../../../../model/state/linkState";
import type { Config } from "../../../../pb/sessionpb/v1/run_pb";
import { termName } from "../../../widgets/termName";
import { pointOnCurve, detour, overlaps, linkCurve, type Box, type Point, type Curve } from "../layout/geometry";

export interface StageLink {
  readonly key: number;
  readonly a: number;
  readonly b: number;
  readonly centre: Curve;
  readonly around: number;
}

/** Between every two stores. edge: how far from a store's centre its links begin; clear: how far others stay from it. */
export function layoutLinks(positions: ReadonlyMap<number, Point>, edge: number, clear: number, middle: Point): readonly StageLink[] {
  const all: StageLink[] = [];
  const list = [...positions];
  for (const [a, from] of list) {
    for (const [b, to] of list) {
      if (a >= b) continue;
      const others = list.filter(([other]) => other !== a && other !== b).map(([, position]) => position);
      const around = detour(from, to, others, clear, middle);
      all.push({ key: linkKey(a, b), a, b, centre: linkCentreCurve(from, to, edge, around), around });
    }
  }
  return all;
}

/** The midpoint of a link on the stage. */
export function linkMidpoint(links: readonly StageLink[], { a, b }: Pick<StageLink, "a" | "b">): Point | null {
  const link = links.find((l) => l.a === a && l.b === b);
  return link ? pointOnCurve(link.centre, 0.5) : null;
}

/** The centre line of a link, from edge to edge, which both directions share. */
function linkCentreCurve(a: Point, b: Point, edge: number, around: number): Curve {
  const between = linkCurve(a, b, edge, -4 / 14, 0);
  const distance = Math.hypot(b.x - a.x, b.y - a.y) || 1;
  const aside = { x: -(b.y - a.y) / distance, y: (b.x - a.x) / distance };
  const bend = {
    x: (between.from.x + between.to.x) / 2 + aside.x * around * 2,
    y: (between.from.y + between.to.y) / 2 + aside.y * around * 2,
  };
  return { ...between, bend };
}

/** A section of a curve, by de Casteljau's algorithm. */
export function subcurve(curve: Curve, t0: number, t1: number): Curve {
  const mix = (a: Point, b: Point, t: number): Point => ({ x: a.x + (b.x - a.x) * t, y: a.y + (b.y - a.y) * t });
  const at = (s: number, t: number) => mix(mix(curve.from, curve.bend, s), mix(curve.bend, curve.to, s), t);
  return { from: at(t0, t0), bend: at(t0, t1), to: at(t1, t1), length: curve.length * (t1 - t0) };
}

export interface LinkAppearance {
  readonly forward: LinkState;
  readonly backward: LinkState;
  /** Nothing is wrong with it, so it is one faint line. */
  readonly healthy: boolean;
  /** Both directions are cut, so it is one line with one gap. */
  readonly cutBothWays: boolean;
  readonly label: string;
  readonly lines: readonly string[];
}

export function linkAppearance(config: Config | null, a: number, b: number): LinkAppearance {
  const forward = linkState(config, a, b);
  const backward = linkState(config, b, a);
  const hasFault = (l: LinkState) => l.cut || l.clogged || l.network !== null;
  const lines = [forward, backward].map(describeDirection).filter((l) => l !== "");
  const title = t("Link {link}", { link: `${storeName(a)} – ${storeName(b)}` });
  const healthy = !hasFault(forward) && !hasFault(backward);
  return {
    forward,
    backward,
    healthy,
    cutBothWays: forward.cut && backward.cut,
    label: healthy ? title : withDetail(title, joinClauses(lines)),
    lines: healthy && config?.network ? [describeNetwork(config.network)] : [...lines, ...(forward.clogged || backward.clogged ? [t("A clogged link holds messages until it is repaired.")] : [])],
  };
}

function describeDirection(link: LinkState): string {
  const { network } = link;
  const state = joinFacts([
    link.cut && termName("cut"),
    link.clogged && termName("clogged"),
    network && t("latency {duration}, loss {percent}", { duration: formatDuration(Number(network.latencyMicros)), percent: formatPercent(network.lossPpm) }),
  ]);
  return state && `${linkLabel(link.from, link.to)} ${state}`;
}

const markPositions = [0.5, 0.42, 0.58, 0.34, 0.66, 0.26, 0.74, 0.18, 0.82];

/** The position of a mark on a curve: as close to the middle as possible without covering a store. */
export function findMarkPosition(curve: Curve, boxes: readonly Box[], pad: number): number {
  return markPositions.find((t) => !boxes.some((b) => overlaps(b, { ...pointOnCurve(curve, t), width: 0, height: 0 }, pad))) ?? 0.5;
}
