import { create } from "@bufbuild/protobuf";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { RunSchema } from "../../pb/sessionpb/v1/run_pb";
import { BranchListSchema } from "../../pb/sessionpb/v1/session_pb";
import { saveRun, takeSavedRun } from "./savedRun";

const position = { run: create(RunSchema, { version: "1", config: { seed: 7n, stores: 5 }, steps: 99n }), seq: 12n, playing: true };
let stored: Map<string, string>;

beforeEach(() => {
  stored = new Map();
  vi.stubGlobal("sessionStorage", {
    getItem: (key: string) => stored.get(key) ?? null,
    setItem: (key: string, value: string) => void stored.set(key, value),
    removeItem: (key: string) => void stored.delete(key),
  });
});
afterEach(() => {
  vi.unstubAllGlobals();
  vi.restoreAllMocks();
});

test("a run is restored once", () => {
  expect(takeSavedRun("")).toBeNull();
  expect(saveRun(position, "")).toBe(true);
  expect(takeSavedRun("")).toEqual(position);
  expect(takeSavedRun("")).toBeNull();
});

function withBranches(version: string) {
  const list = create(BranchListSchema, { branchId: 1, branches: [{ id: 1, run: {} }, { id: 2, parentId: 1, run: { version } }] });
  return { ...position, branches: { list, labels: new Map([[2, { name: "分支", deleted: true }]]) } };
}

test("a run is saved with its branches, their labels and the time", () => {
  const saved = { ...withBranches("1"), savedMillis: 5 };
  saveRun(saved, "");
  expect(takeSavedRun("")).toEqual(saved);
});

test("if the branches are too large or the storage is nearly full, the run is saved without them", () => {
  expect(saveRun(withBranches("1".repeat(1 << 20)), "")).toBe(true);
  expect(takeSavedRun("")).toEqual(position);
  vi.spyOn(sessionStorage, "setItem").mockImplementation((key, value) => {
    if (value.length > 500) throw new Error("full");
    stored.set(key, value);
  });
  expect(saveRun(withBranches("1".repeat(500)), "")).toBe(true);
  expect(takeSavedRun("")).toEqual(position);
});

test("the user's own run and that of each link are kept apart", () => {
  const links = ["", "#run=abc", "#run=other"];
  for (const [i, link] of links.entries()) saveRun({ ...position, seq: BigInt(i) }, link);
  expect(takeSavedRun("#run=new")).toBeNull();
  expect(links.map((link) => takeSavedRun(link)?.seq)).toEqual([0n, 1n, 2n]);
});

test("what version 0.2 has saved at a link continues there", () => {
  saveRun(position, "");
  stored.set("raftplay.run", JSON.stringify({ ...JSON.parse(stored.get("raftplay.run")!), link: "#run=abc" }));
  expect(takeSavedRun("#run=ab")).toBeNull();
  expect(takeSavedRun("#run=abc")).toEqual(position);
});

test("without storage, the caller learns that the run is not saved", () => {
  const refuse = () => {
    throw new Error("forbidden");
  };
  vi.stubGlobal("sessionStorage", { getItem: refuse, setItem: refuse, removeItem: refuse });
  expect(saveRun(position, "")).toBe(false);
  expect(takeSavedRun("")).toBeNull();
});

test("a damaged entry is ignored and removed", () => {
  for (const damaged of ["{", "7", '{"run":"%","seq":"1"}', '{"run":"CgEx","seq":"x"}']) {
    stored.set("raftplay.run", damaged);
    expect(takeSavedRun("")).toBeNull();
    expect(takeSavedRun("")).toBeNull();
  }
});
