import { readFileSync } from "node:fs";
import { gunzipSync } from "node:zlib";
import { expect, test } from "vitest";
import { FilterAction } from "../../pb/sessionpb/v1/fault_pb";
import { Optimization } from "../../pb/sessionpb/v1/run_pb";
import { describeNote, parseRun } from "./runFile";
import { withNote } from "./runNote";
import { decodeShareLink, encodeShareLink } from "./shareLink";

test("a run with former names of fields and enum values opens", () => {
  const run = parseRun(gunzipSync(readFileSync("../server/raftplay/internal/sim/testdata/run-old-names.json.gz")).toString());
  expect(run.config?.filters[0].action).toBe(FilterAction.DELAY);
  expect(run.actions).toHaveLength(5);
});

test("a note travels with a link and with a file, in quotation marks and at most 200 characters long", async () => {
  const run = parseRun('{"config": {"stores": 3}}');
  const fromLink = async (note: string) => describeNote((await decodeShareLink(await encodeShareLink(withNote(run, note))))!);
  const fromFile = async (note: string) => describeNote(parseRun(JSON.stringify({ note })));
  for (const opened of [fromLink, fromFile]) {
    expect(await opened(" look at S3 → ")).toBe("Note from the sender: “look at S3 →”");
    expect(await opened("x".repeat(300))).toBe(`Note from the sender: “${"x".repeat(200)}”`);
    expect(await opened("")).toBe("");
  }
  expect(await encodeShareLink(withNote(withNote(run, "no"), ""))).toBe(await encodeShareLink(run));
});

test("a revision and optimizations travel from a file to a link", async () => {
  const run = parseRun('{"config": {"stores": 3, "revision": 1, "raft": {"optimizations": ["OPTIMIZATION_SNAPSHOT_WINDOW"]}}}');
  const linked = await decodeShareLink(await encodeShareLink(run));
  expect(linked?.config).toMatchObject({ revision: 1, raft: { optimizations: [Optimization.SNAPSHOT_WINDOW] } });
});
