import { describe, expect, it } from "vitest";
import { overlaps, type Box } from "./geometry";
import { spread } from "./blockLayout";
import { layoutStage, textsOf, type Layout, type StorePlacement } from "./stageLayout";

const within = (box: Box, outer: Box) =>
  box.x >= outer.x - 0.01 &&
  box.y >= outer.y - 0.01 &&
  box.x + box.width <= outer.x + outer.width + 0.01 &&
  box.y + box.height <= outer.y + outer.height + 0.01;

/** A store's texts, and two bars across its circle. A text may stand in the corner beside a circle. */
const partsOf = (store: StorePlacement): Box[] => [
  ...textsOf(store, true),
  { ...store.circle, y: store.y, height: 0 },
  { ...store.circle, x: store.x, width: 0 },
];

function expectApart({ placements, client, fits }: Layout, width: number, height: number, name: string) {
  expect(fits, name).toBe(true);
  const figures = [...placements.map(partsOf), client ? [client] : []];
  const boxes = figures.flat();
  expect(
    boxes.filter((box) => !within(box, { x: 0, y: 0, width, height })),
    name,
  ).toEqual([]);
  expect(
    boxes.filter((box) => figures.some((parts) => !parts.includes(box) && parts.some((other) => overlaps(box, other)))),
    name,
  ).toEqual([]);
}

/** All ways to write a number as a sum. */
function sums(total: number, most = total): number[][] {
  if (total === 0) return [[]];
  return Array.from({ length: Math.min(total, most) }, (_, i) => sums(total - i - 1, i + 1).map((rest) => [i + 1, ...rest])).flat();
}

/** Deals the stores out in turn, so that neighbours end up on different sides. */
function dealt(sizes: number[]): number[][] {
  const sides = sizes.map((): number[] => []);
  let store = 0;
  for (let round = 0; round < sizes[0]; round++) for (const [at, size] of sizes.entries()) if (round < size) sides[at].push(store++);
  return sides;
}

describe("layoutStage", () => {
  it.each([
    [852, 606, 9, 2],
    [496, 470, 9, 2],
    [1240, 860, 9, 2],
    [1050, 400, 9, 1],
    [390, 390, 9, 1],
    [340, 290, 5, 1],
    [340, 222, 5, 1],
  ])("has room on %i×%i for the client and up to %i stores with %i values", (width, height, most, valueLines) => {
    for (let count = 1; count <= most; count++) {
      const layout = layoutStage(count, width, height, { valueLines, hasClient: true });
      expect(layout.placements).toHaveLength(count);
      expectApart(layout, width, height, `${count} stores`);
    }
  });

  it.each([
    [852, 606, 9],
    [496, 470, 7],
    [1050, 400, 7],
    [390, 390, 5],
    [390, 300, 5],
  ])("separates the sides of every partition on %i×%i, of up to %i stores", (width, height, most) => {
    for (let count = 2; count <= most; count++) {
      for (const sizes of sums(count).filter((s) => s.length > 1)) {
        const [sides, name] = [dealt(sizes), sizes.join(" | ")];
        const layout = layoutStage(count, width, height, { valueLines: 1, hasClient: true, sides });
        expectApart(layout, width, height, name);
        expect(layout.boundaries, name).toHaveLength(sizes.length - 1);
        for (const [at, side] of sides.entries())
          for (const store of side) expect(within(layout.placements[store].circle, layout.cells[at]), name).toBe(true);
        expect(
          layout.boundaries.filter((line) => layout.placements.some((p) => partsOf(p).some((part) => overlaps(part, line)))),
          name,
        ).toEqual([]);
      }
    }
  });

  it("keeps the ring if there is no room for the sides", () => {
    const layout = layoutStage(5, 330, 175, { valueLines: 1, sides: dealt([1, 1, 1, 1, 1]) });
    expectApart(layout, 330, 175, "");
    expect(layout.cells).toEqual([]);
  });

  it("puts role labels inside the circles on a desktop and below them on a phone", () => {
    expect(layoutStage(5, 852, 606, { valueLines: 1, hasClient: true })).toMatchObject({ mode: "full", client: { beside: true } });
    expect(layoutStage(5, 390, 390, { valueLines: 1, hasClient: true })).toMatchObject({ mode: "small", client: { beside: false } });
  });

  it("reports that a stage is too small, and still places every store", () => {
    const made = layoutStage(9, 120, 90);
    expect(made.fits).toBe(false);
    expect(made.placements.filter((place) => Number.isFinite(place.x + place.y))).toHaveLength(9);
  });
});

describe("spread", () => {
  it("starts at the top and is symmetrical", () => {
    const points = spread(5, 300, 200, 2);
    expect(points[0].x).toBeCloseTo(0);
    expect(points[0].y).toBeCloseTo(-200);
    expect(points[1].x).toBeCloseTo(-points[4].x, 0);
    expect(points[2].y).toBeCloseTo(points[3].y, 0);
  });
});
