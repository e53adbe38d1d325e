import { expect, test } from "vitest";
import { clientCurve } from "./clientCurve";
import { pointOnCurve } from "../layout/geometry";
import { layoutStage } from "../layout/stageLayout";

test.each([
  [852, 690],
  [852, 500],
  [1050, 620],
  [390, 390],
])("on %i×%i, the client's line reaches each of five stores without crossing another", (width, height) => {
  const layout = layoutStage(5, width, height, { valueLines: 1, hasClient: true });
  const { placements, radius } = layout;
  for (const [at, store] of placements.entries()) {
    const curve = clientCurve(layout, store)!;
    const distance = (t: number, to: { x: number; y: number }) =>
      Math.hypot(pointOnCurve(curve, t).x - to.x, pointOnCurve(curve, t).y - to.y);
    expect(distance(1, store), `the end at S${at + 1}`).toBeLessThan(radius + 15);
    for (let t = 0; t <= 1; t += 0.02)
      for (const other of placements) expect(distance(t, other), `the line to S${at + 1}`).toBeGreaterThan(radius);
  }
});
