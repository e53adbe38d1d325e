/** The state of each direction of a link, and the partition that the cut links form. */
import { PartitionKind, type Link, type Network } from "../../pb/sessionpb/v1/fault_pb";
import type { Config } from "../../pb/sessionpb/v1/run_pb";

export interface LinkState {
  readonly from: number;
  readonly to: number;
  readonly cut: boolean;
  readonly clogged: boolean;
  /** Replaces the common settings; null if the link uses them. */
  readonly network: Network | null;
}

export function linkState(config: Config | null, from: number, to: number): LinkState {
  const link = config?.links.find((l) => Number(l.fromStore) === from && Number(l.toStore) === to);
  return { from, to, cut: link?.cut ?? false, clogged: link?.clogged ?? false, network: link?.network ?? null };
}

/** The links that differ from the common settings. */
export function changedLinks(links: readonly Link[]): readonly LinkState[] {
  return links
    .map((l) => ({ from: Number(l.fromStore), to: Number(l.toStore), cut: l.cut, clogged: l.clogged, network: l.network ?? null }))
    .filter((l) => l.cut || l.clogged || l.network !== null);
}

const cutsOf = (links: readonly LinkState[]) => new Set(links.filter((l) => l.cut).map((l) => linkKey(l.from, l.to)));

export interface NetworkPartition {
  readonly kind: PartitionKind;
  /** One-way: first the side that cannot send. Ring: one side, in order. Bridge: first the bridge. */
  readonly sides: readonly (readonly number[])[];
}

/**
 * The partition that consists of exactly the cut links; null if there is none of a known kind, or if the links themselves are
 * easier to understand.
 */
export function findPartition(links: readonly LinkState[], storeIds: readonly number[]): NetworkPartition | null {
  const cuts = cutsOf(links);
  if (cuts.size === 0 || storeIds.length < 2) return null;
  const isCutBothWays = (a: number, b: number) => cuts.has(linkKey(a, b)) && cuts.has(linkKey(b, a));
  const isOpenBothWays = (a: number, b: number) => !cuts.has(linkKey(a, b)) && !cuts.has(linkKey(b, a));
  return symmetricPartition(storeIds, isCutBothWays, isOpenBothWays) ?? oneWayPartition(storeIds, cuts) ?? ringPartition(storeIds, isCutBothWays, isOpenBothWays) ?? bridgePartition(storeIds, isCutBothWays, isOpenBothWays);
}

/** Sides that a boundary separates. oneWay: messages still pass from the second side to the first. */
export interface Sides {
  readonly sides: readonly (readonly number[])[];
  readonly oneWay: boolean;
}

/** The groups of stores between which no message passes, whatever else is cut within them; null if there is only one. */
export function findSides(links: readonly LinkState[], storeIds: readonly number[]): Sides | null {
  const cuts = cutsOf(links);
  let sides: number[][] = [];
  for (const id of storeIds) {
    const isLinked = (side: readonly number[]): boolean => side.some((other) => !cuts.has(linkKey(id, other)) || !cuts.has(linkKey(other, id)));
    sides = [...sides.filter((side) => !isLinked(side)), [...sides.filter(isLinked).flat(), id].sort((a, b) => a - b)];
  }
  if (sides.length > 1) return { sides: sides.sort((a, b) => a[0] - b[0]), oneWay: false };
  const oneWay = cuts.size > 0 && oneWayPartition(storeIds, cuts);
  return oneWay ? { sides: oneWay.sides, oneWay: true } : null;
}

/** The partition that a change of the links has created; null if it has only added some cuts to others, or repaired some. */
export function findNewPartition(before: readonly LinkState[], now: readonly LinkState[], storeIds: readonly number[]): NetworkPartition | null {
  const [old, current] = [cutsOf(before), cutsOf(now)];
  const added = [...current].filter((key) => !old.has(key)).length;
  const replaced = [...old].some((key) => !current.has(key));
  return added > 1 && (replaced || added === current.size) ? findPartition(now, storeIds) : null;
}

type StorePairTest = (a: number, b: number) => boolean;

function symmetricPartition(storeIds: readonly number[], isCutBothWays: StorePairTest, isOpenBothWays: StorePairTest): NetworkPartition | null {
  const sides = groupConnectedStores(storeIds, isCutBothWays, isOpenBothWays);
  return sides && sides.length > 1 ? { kind: PartitionKind.SYMMETRIC, sides } : null;
}

/** Groups stores that are connected; null unless all links between the groups are cut. */
function groupConnectedStores(storeIds: readonly number[], isCutBothWays: StorePairTest, isOpenBothWays: StorePairTest): number[][] | null {
  const sides: number[][] = [];
  for (const id of storeIds) {
    const side = sides.find((s) => isOpenBothWays(s[0], id));
    if (side) side.push(id);
    else sides.push([id]);
  }
  const consistent = sides.every((side) =>
    side.every((a) => storeIds.every((b) => a === b || (side.includes(b) ? isOpenBothWays(a, b) : isCutBothWays(a, b)))),
  );
  return consistent ? sides : null;
}

function oneWayPartition(storeIds: readonly number[], cuts: ReadonlySet<number>): NetworkPartition | null {
  const mutedStores = storeIds.filter((a) => storeIds.some((b) => cuts.has(linkKey(a, b))));
  const others = storeIds.filter((id) => !mutedStores.includes(id));
  if (others.length === 0 || storeIds.length < 3 || cuts.size !== mutedStores.length * others.length) return null;
  const complete = mutedStores.every((a) => others.every((b) => cuts.has(linkKey(a, b))));
  return complete ? { kind: PartitionKind.ONE_WAY, sides: [mutedStores, others] } : null;
}

function ringPartition(storeIds: readonly number[], isCutBothWays: StorePairTest, isOpenBothWays: StorePairTest): NetworkPartition | null {
  // Of four stores, this is just two cut links.
  if (storeIds.length < 5) return null;
  const order = [storeIds[0]];
  for (;;) {
    const at = order[order.length - 1];
    const near = storeIds.filter((id) => id !== at && isOpenBothWays(at, id));
    const far = storeIds.filter((id) => id !== at && isCutBothWays(at, id));
    if (near.length !== 2 || far.length !== storeIds.length - 3) return null;
    const next = near.find((id) => !order.includes(id));
    if (next === undefined) break;
    order.push(next);
  }
  return order.length === storeIds.length ? { kind: PartitionKind.RING, sides: [order] } : null;
}

function bridgePartition(storeIds: readonly number[], isCutBothWays: StorePairTest, isOpenBothWays: StorePairTest): NetworkPartition | null {
  const middle = storeIds.filter((a) => storeIds.every((b) => a === b || isOpenBothWays(a, b)));
  const others = storeIds.filter((id) => !middle.includes(id));
  if (middle.length === 0) return null;
  const sides = groupConnectedStores(others, isCutBothWays, isOpenBothWays);
  // A side of one store is just a store that cannot reach some others.
  return sides && sides.length > 1 && sides.every((side) => side.length > 1) ? { kind: PartitionKind.BRIDGE, sides: [middle, ...sides] } : null;
}

/** Identifies a link, or one direction of it, in maps and sets. */
export function linkKey(a: number, b: number): number {
  return a * 4096 + b;
}
