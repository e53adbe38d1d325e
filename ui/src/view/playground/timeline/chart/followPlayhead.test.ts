import { describe, expect, it } from "vitest";
import { clampEnd, followPlayhead, spanMicrosMax, spanMicrosMin, windowAt, zoomWindow } from "./followPlayhead";

const span = 3_000_000;

describe("followPlayhead", () => {
  it("keeps the window still while the playhead moves inside it", () => {
    expect(followPlayhead(5_000_000, span, 3_000_000)).toBe(5_000_000);
    expect(followPlayhead(5_000_000, span, 4_500_000)).toBe(5_000_000);
  });
  it("moves the window with a playhead at its right edge, by no more than the playhead moved", () => {
    const end = followPlayhead(5_000_000, span, 4_900_000);
    expect(end).toBeGreaterThan(5_000_000);
    expect(followPlayhead(end, span, 4_902_000) - end).toBeCloseTo(2000);
  });
  it("moves the window back to a playhead that jumped back", () => {
    const window = windowAt(followPlayhead(60_000_000, span, 10_000_000), span);
    expect(window.fromMicros).toBeLessThan(10_000_000);
    expect(window.toMicros).toBeGreaterThan(10_000_000);
  });
  it("never shows time before the start of the run", () => {
    expect(clampEnd(0, span) - span).toBeGreaterThan(-span * 0.02);
    expect(followPlayhead(5_000_000, span, 0) - span).toBeGreaterThan(-span * 0.02);
  });
});

describe("zoomWindow", () => {
  it("keeps the time under the pointer in place", () => {
    const before = windowAt(10_000_000, span);
    const at = 8_000_000;
    const after = zoomWindow(before, 0.5, at, spanMicrosMax(12_000_000));
    const share = (at - before.fromMicros) / span;
    expect(after.span).toBe(span / 2);
    expect((at - (after.end - after.span)) / after.span).toBeCloseTo(share);
  });
  it("stops at the minimum and maximum span", () => {
    const spanMax = spanMicrosMax(600_000_000);
    expect(zoomWindow(windowAt(10_000_000, span), 1e9, 9_000_000, spanMax)).toEqual({ span: spanMax, end: clampEnd(0, spanMax) });
    expect(spanMax).toBeGreaterThan(600_000_000);
    expect(zoomWindow(windowAt(10_000_000, span), 1e-9, 9_000_000, spanMax).span).toBe(spanMicrosMin);
  });
});
