import { afterEach, beforeEach, expect, test, vi } from "vitest";
import type { InsideModel } from "../../../model/inside/insideModel";
import type { Missing } from "../../../model/inside/round";
import { ShownInside, type InsideAt } from "./shownInside.svelte";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

const model = (seq: number, missing: Missing | null = null): InsideModel => ({ seq, missing }) as InsideModel;

/** An instant whose answer takes some time; 0: it is known. */
function instant(seq: number, millis: number, missing: Missing | null = null): InsideAt {
  return {
    known: millis === 0 ? model(seq) : undefined,
    partial: (why) => model(seq, why),
    complete: () => new Promise((resolve) => setTimeout(() => resolve(model(seq, missing)), millis)),
  };
}

test("the previous instant stays as a whole until a quick answer comes", async () => {
  const shown = new ShownInside();
  shown.show(instant(1, 0));
  shown.show(instant(2, 10));
  expect([shown.model, shown.isBehind]).toEqual([model(1), true]);
  await vi.advanceTimersByTimeAsync(10);
  expect([shown.model, shown.isBehind]).toEqual([model(2), false]);
});

test("while an answer is slow, the events of the newest instant are shown, and the late answer is not", async () => {
  const shown = new ShownInside();
  shown.show(instant(1, 0));
  shown.show(instant(2, 1000));
  await vi.advanceTimersByTimeAsync(200);
  expect(shown.model).toEqual(model(2, "asking"));
  shown.show(instant(3, 50));
  await vi.advanceTimersByTimeAsync(810);
  expect(shown.model).toEqual(model(3, "asking"));
  await vi.advanceTimersByTimeAsync(50);
  expect([shown.model, shown.isBehind]).toEqual([model(3), false]);
});

test("an answer does not replace a known instant that the user has gone to since", async () => {
  const shown = new ShownInside();
  shown.show(instant(9, 1000));
  shown.show(instant(4, 0));
  await vi.advanceTimersByTimeAsync(2000);
  expect([shown.model, shown.isBehind]).toEqual([model(4), false]);
});

test("after a failure, the core is not asked again for each instant", async () => {
  const shown = new ShownInside();
  shown.show(instant(1, 10, "failed"));
  await vi.advanceTimersByTimeAsync(10);
  shown.show(instant(2, 10));
  await vi.advanceTimersByTimeAsync(10);
  expect([shown.model, shown.isBehind]).toEqual([model(2, "failed"), false]);
});
