import { describe, expect, it } from "vitest";
import { splitByLine } from "./partitionSides";

// A square of stores, and one in the middle.
const positions = [
  { x: 100, y: 100 },
  { x: 300, y: 100 },
  { x: 300, y: 300 },
  { x: 100, y: 300 },
  { x: 210, y: 200 },
];

describe("a line drawn across the stage", () => {
  it("separates the stores on its two sides, also beyond its ends", () => {
    expect(splitByLine([{ x: 160, y: 180 }, { x: 160, y: 220 }], positions)).toEqual([
      [0, 3],
      [1, 2, 4],
    ]);
  });
  it("may be curved", () => {
    const around = [{ x: 240, y: 60 }, { x: 240, y: 150 }, { x: 340, y: 160 }];
    expect(splitByLine(around, positions)).toEqual([
      [0, 2, 3, 4],
      [1],
    ]);
  });
  it("separates the stores inside it when it is closed", () => {
    const circle = Array.from({ length: 40 }, (_, i) => ({ x: 210 + 60 * Math.cos(i / 6.5), y: 200 + 60 * Math.sin(i / 6.5) }));
    expect(splitByLine(circle, positions)).toEqual([
      [0, 1, 2, 3],
      [4],
    ]);
  });
  it("separates nothing when all stores are on one side or the line is too short", () => {
    expect(splitByLine([{ x: 20, y: 20 }, { x: 20, y: 400 }], positions)).toBeNull();
    expect(splitByLine([{ x: 160, y: 180 }, { x: 162, y: 182 }], positions)).toBeNull();
    expect(splitByLine([{ x: 160, y: 180 }], positions)).toBeNull();
  });
});
