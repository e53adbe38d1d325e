import { create } from "@bufbuild/protobuf";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { RunSchema } from "../../pb/sessionpb/v1/run_pb";
import { saveRun, takeSavedRun } from "./savedRun";

const position = { run: create(RunSchema, { version: "1", config: { seed: 7n, stores: 5 }, steps: 99n }), seq: 12n, playing: true };
let stored: Map<string, string>;
let navigation: string;

beforeEach(() => {
  stored = new Map();
  navigation = "reload";
  vi.stubGlobal("location", { hash: "" });
  vi.stubGlobal("sessionStorage", {
    getItem: (key: string) => stored.get(key) ?? null,
    setItem: (key: string, value: string) => void stored.set(key, value),
    removeItem: (key: string) => void stored.delete(key),
  });
  vi.spyOn(performance, "getEntriesByType").mockImplementation(() => [{ type: navigation } as unknown as PerformanceEntry]);
});
afterEach(() => {
  vi.unstubAllGlobals();
  vi.restoreAllMocks();
});

test("a run is restored once", () => {
  expect(takeSavedRun()).toBeNull();
  expect(saveRun(position)).toBe(true);
  expect(takeSavedRun()).toEqual(position);
  expect(takeSavedRun()).toBeNull();
});

test("a share link is opened, unless the page with that link is reloaded", () => {
  location.hash = "#run=abc";
  saveRun(position);
  expect(takeSavedRun()).toEqual(position);
  saveRun(position);
  navigation = "navigate";
  expect(takeSavedRun()).toBeNull();
  location.hash = "";
  saveRun(position);
  navigation = "reload";
  location.hash = "#run=other";
  expect(takeSavedRun()).toBeNull();
});

test("without storage, the caller learns that the run is not saved", () => {
  const refuse = () => {
    throw new Error("forbidden");
  };
  vi.stubGlobal("sessionStorage", { getItem: refuse, setItem: refuse, removeItem: refuse });
  expect(saveRun(position)).toBe(false);
  expect(takeSavedRun()).toBeNull();
});

test("a damaged entry is ignored and removed", () => {
  for (const damaged of ["{", "7", '{"run":"%","seq":"1"}', '{"run":"CgEx","seq":"x"}']) {
    stored.set("raftplay.run", damaged);
    expect(takeSavedRun()).toBeNull();
    expect(takeSavedRun()).toBeNull();
  }
});
