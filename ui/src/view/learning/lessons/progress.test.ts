import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { loadProgress, saveProgress } from "../../../source/lessonProgress";

beforeEach(() => {
  const items = new Map<string, string>();
  vi.stubGlobal("localStorage", { getItem: (key: string) => items.get(key), setItem: items.set.bind(items) });
});
afterEach(() => vi.unstubAllGlobals());

test("a lesson that one tab has finished stays finished when another one goes on", () => {
  const [first, second] = [loadProgress(), loadProgress()];
  saveProgress(first, { finished: ["01"], at: null });
  saveProgress(second, { finished: [], at: { name: "02", step: 1 } });
  expect(saveProgress(second, { finished: ["02"] }).finished).toEqual(["01", "02"]);
  expect(loadProgress().finished).toEqual(["01", "02"]);
});

test("a tab that only leaves the lessons keeps where another one has stopped", () => {
  const idle = saveProgress(loadProgress(), { at: { name: "01", step: 1 } });
  saveProgress(loadProgress(), { at: { name: "05", step: 3 } });
  expect(saveProgress(idle, {}).at).toEqual({ name: "05", step: 3 });
});

test("without storage, a tab remembers its own lessons", () => {
  vi.stubGlobal("localStorage", undefined);
  expect(saveProgress(saveProgress(loadProgress(), { finished: ["01"] }), { finished: ["02"] }).finished).toEqual(["01", "02"]);
});
