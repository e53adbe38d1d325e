import { describe, expect, it } from "vitest";
import { overlaps } from "../layout/geometry";
import { boxAround } from "../layout/space";
import { chooseSide, tooltipBox, type TooltipAnchor } from "./tooltipPlacement";

const around: TooltipAnchor = { x: 400, y: 300, distance: 20, ownWidth: 200, ownHeight: 60, width: 800, height: 600 };

describe("tooltip placement", () => {
  it("is to the right when nothing is in the way", () => {
    expect(chooseSide(around, [])).toBe("right");
  });
  it("avoids covering stores", () => {
    expect(chooseSide(around, [{ x: 430, y: 200, width: 120, height: 200 }])).toBe("left");
  });
  it("never covers its own anchor if there is another place, and stays inside the stage", () => {
    for (const [x, y] of [
      [10, 10],
      [790, 10],
      [790, 590],
      [10, 590],
      [400, 5],
    ]) {
      const at = { ...around, x, y };
      const box = tooltipBox(at, chooseSide(at, []));
      expect(box.x).toBeGreaterThanOrEqual(8);
      expect(box.y).toBeGreaterThanOrEqual(8);
      expect(box.x + box.width).toBeLessThanOrEqual(792);
      expect(box.y + box.height).toBeLessThanOrEqual(592);
      expect(x > box.x && x < box.x + box.width && y > box.y && y < box.y + box.height).toBe(false);
    }
  });
  it("keeps its side for a moving anchor, until the edge of the stage pushes it onto that", () => {
    expect(chooseSide(around, [], "above")).toBe("above");
    expect(chooseSide({ ...around, y: 40 }, [], "above")).toBe("right");
  });
  it("is never in the way of a moving anchor", () => {
    expect(chooseSide({ ...around, degrees: -90 }, [], "above")).toBe("right");
    expect(chooseSide({ ...around, degrees: -45 }, [], "above")).toBe("left");
  });
  it("leaves a wide label visible anywhere on a small stage, even if that covers all else", () => {
    const size = { width: 170, height: 24 };
    for (let x = size.width / 2; x <= 390 - size.width / 2; x += 20) {
      for (let y = size.height / 2; y <= 290 - size.height / 2; y += 20) {
        const at = { x, y, size, distance: 10, ownWidth: 280, ownHeight: 80, width: 390, height: 290 };
        const aboveAndBelow = [y - 300, y + size.height].map((top) => ({ x: 0, y: top, width: 390, height: 290 }));
        expect(overlaps(tooltipBox(at, chooseSide(at, aboveAndBelow)), boxAround(at, size)), `at ${x}, ${y}`).toBe(false);
      }
    }
  });
});
