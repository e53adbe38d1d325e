import { expect, test } from "vitest";
import { PartitionKind } from "../../pb/sessionpb/v1/fault_pb";
import { findNewPartition, findPartition, findSides, linkKey, type LinkState, type NetworkPartition } from "./linkState";

/** Numbers from 0 to 1, the same in each run of the test (mulberry32). */
function randomNumbers(seed: number): () => number {
  let state = seed;
  return () => {
    state = (state + 0x6d2b79f5) | 0;
    let t = Math.imul(state ^ (state >>> 15), 1 | state);
    t = (t + Math.imul(t ^ (t >>> 7), 61 | t)) ^ t;
    return ((t ^ (t >>> 14)) >>> 0) / 2 ** 32;
  };
}

const cutsOf = (keys: Iterable<number>): readonly LinkState[] =>
  [...keys].map((key) => ({ from: Math.floor(key / 4096), to: key % 4096, cut: true, clogged: false, network: null }));

/** The links that a partition says are cut. */
function cutLinks({ kind, sides }: NetworkPartition): Set<number> {
  const cuts = new Set<number>();
  const cutBetween = (a: number, b: number) => cuts.add(linkKey(a, b)).add(linkKey(b, a));
  if (kind === PartitionKind.ONE_WAY) {
    for (const a of sides[0]) for (const b of sides[1]) cuts.add(linkKey(a, b));
  } else if (kind === PartitionKind.RING) {
    const [ring] = sides;
    ring.forEach((a, i) => ring.forEach((b, j) => ![0, 1, ring.length - 1].includes(Math.abs(i - j)) && cutBetween(a, b)));
  } else {
    const separated = kind === PartitionKind.BRIDGE ? sides.slice(1) : sides;
    for (const side of separated) for (const other of separated) if (side !== other) for (const a of side) for (const b of other) cutBetween(a, b);
  }
  return cuts;
}

test("a partition describes exactly the links that are cut", () => {
  const random = randomNumbers(7);
  const below = (n: number) => Math.floor(random() * n);
  const found = new Map<PartitionKind, number>();
  for (let i = 0; i < 5000; i++) {
    const ids = Array.from({ length: 2 + below(6) }, (_, at) => at + 1);
    const shuffled = [...ids].sort(() => random() - 0.5);
    // A partition of some kind, from which a few links differ; or just some links.
    const at = 1 + below(ids.length - 1);
    const middle = below(2);
    const sides = [shuffled.slice(0, middle), shuffled.slice(middle, at), shuffled.slice(at)];
    const kind = below(5);
    const cuts = kind === PartitionKind.UNSPECIFIED ? new Set<number>() : cutLinks({ kind, sides: kind === PartitionKind.RING ? [shuffled] : sides });
    for (let changes = below(3) * below(3); changes > 0; changes--) {
      const [a, b] = [1 + below(ids.length), 1 + below(ids.length)];
      for (const key of random() < 0.5 ? [linkKey(a, b)] : [linkKey(a, b), linkKey(b, a)]) if (a !== b && !cuts.delete(key)) cuts.add(key);
    }
    const partition = findPartition(cutsOf(cuts), ids);
    if (!partition) continue;
    found.set(partition.kind, (found.get(partition.kind) ?? 0) + 1);
    expect([...cutLinks(partition)].sort(), JSON.stringify(partition)).toEqual([...cuts].sort());
  }
  for (const kind of [PartitionKind.SYMMETRIC, PartitionKind.ONE_WAY, PartitionKind.RING, PartitionKind.BRIDGE]) {
    expect(found.get(kind), PartitionKind[kind]).toBeGreaterThan(9);
  }
});

const pairs = (...all: readonly (readonly [number, number])[]) => cutsOf(all.flatMap(([a, b]) => [linkKey(a, b), linkKey(b, a)]));
const five = [1, 2, 3, 4, 5];

test("a few links from one store are not a bridge, and two links are not a ring", () => {
  expect(findPartition(pairs([1, 4], [1, 5]), five)).toBeNull();
  expect(findPartition(pairs([1, 3], [1, 4], [1, 5]), five)).toBeNull();
  expect(findPartition(pairs([1, 3], [2, 4]), [1, 2, 3, 4])).toBeNull();
});

test("only a change that cuts all links of a partition creates it", () => {
  const one = pairs([1, 2], [1, 3], [1, 4], [1, 5]);
  expect(findNewPartition([], one, five)?.sides).toEqual([[1], [2, 3, 4, 5]]);
  expect(findNewPartition(pairs([1, 2], [1, 3], [1, 4]), one, five)).toBeNull();
  expect(findNewPartition(pairs([1, 2], [1, 3], [1, 4], [1, 5], [2, 3]), one, five)).toBeNull();
  expect(findNewPartition(pairs([2, 1], [2, 3], [2, 4], [2, 5]), one, five)?.sides).toEqual([[1], [2, 3, 4, 5]]);
});

test("the sides of a partition stay when more links are cut within one, and a bridge has none", () => {
  const stores = [1, 2, 3, 4, 5];
  const between = (kind: PartitionKind, ...sides: number[][]) => [...cutLinks({ kind, sides })];
  const split = between(PartitionKind.SYMMETRIC, [1, 3], [2, 4, 5]);
  const sides = [[1, 3], [2, 4, 5]];
  expect(findSides(cutsOf(split), stores)).toEqual({ sides, oneWay: false });
  expect(findSides(cutsOf([...split, linkKey(2, 4), linkKey(4, 2), linkKey(1, 3)]), stores)).toEqual({ sides, oneWay: false });
  expect(findSides(cutsOf(split.slice(1)), stores)).toBeNull();
  expect(findSides(cutsOf(between(PartitionKind.ONE_WAY, [1, 3], [2, 4, 5])), stores)).toEqual({ sides, oneWay: true });
  expect(findSides(cutsOf(between(PartitionKind.BRIDGE, [3], [1, 2], [4, 5])), stores)).toBeNull();
  expect(findSides([], stores)).toBeNull();
});
