import { describe, expect, it } from "vitest";
import { pointOnCurve, linkCurve } from "./geometry";

describe("linkCurve", () => {
  const a = { x: 0, y: 0 };
  const b = { x: 300, y: 0 };
  it("keeps the two directions of a link apart along their whole length", () => {
    const there = linkCurve(a, b, 50);
    const back = linkCurve(b, a, 50);
    for (let t = 0; t <= 1; t += 0.1) {
      expect(pointOnCurve(there, t).y).toBeGreaterThan(3);
      expect(pointOnCurve(back, t).y).toBeLessThan(-3);
    }
  });
  it("keeps lanes apart along their whole length", () => {
    for (let t = 0; t <= 1; t += 0.25) {
      expect(pointOnCurve(linkCurve(a, b, 50, 1), t).y - pointOnCurve(linkCurve(a, b, 50, 0), t).y).toBeGreaterThan(11);
    }
  });
  it("starts and ends at the edges of the circles", () => {
    const there = linkCurve(a, b, 50);
    expect(Math.hypot(there.from.x, there.from.y)).toBeCloseTo(50);
    expect(Math.hypot(there.to.x - 300, there.to.y)).toBeCloseTo(50);
  });
});
