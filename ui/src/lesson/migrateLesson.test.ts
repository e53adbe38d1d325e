import { readdirSync, readFileSync } from "node:fs";
import { beforeAll, expect, test } from "vitest";
import { WasmCluster } from "../../tools/lessons/wasmCluster";
import { latestRevision } from "../model/runs/revision";
import { checkStoredLesson, revisionWarnings, type CheckedLesson } from "./checkLesson";
import { parseLesson } from "./parseLesson";
import { parseRevision } from "./scene";

let cluster: WasmCluster;
beforeAll(async () => {
  cluster = await WasmCluster.start(new URL("../../build/", import.meta.url));
});

/** The scene begins in line 6. */
function check(scene: string): Promise<CheckedLesson> {
  const lesson = parseLesson(`# Title\n\nPromise.\n\n\`\`\`scene\n${scene}\n\`\`\`\n\nText.`);
  return checkStoredLesson(lesson, cluster, new AbortController().signal);
}

test.each([
  ["", false],
  ["revision latest", false],
  ["revision 0.2", true],
  ["revision 0.3", true],
  ["Revision 0", true],
  ["revision 999", true],
])("a lesson with %j plays on today's store; it may go differently: %s", async (line, isMigrated) => {
  const checked = await check(`${line}\nseed 68\nuntil S1 leads`);
  expect(checked.mistakes).toEqual([]);
  expect(cluster.state.cluster.config?.revision).toBe(latestRevision(cluster.state.hello));
  const warning = { line: 6, sentence: expect.stringContaining("may go differently") as string };
  expect(revisionWarnings(checked)).toEqual(isMigrated ? [warning] : []);
});

test("in another revision, a line with the number of a message says which one that is now, or is named as a mistake", async () => {
  const script = "seed 68\nuntil a store asks for votes\n1 ms\ndrop 2\ndrop 9999";
  const checked = await check(`revision 0.3\n${script}`);
  expect(checked.numberedMessages).toEqual([
    { line: 10, sentence: expect.stringMatching(/^“drop 2” now applies to this message: .* S\d → S\d, sent at /) as string },
  ]);
  expect(checked.mistakes).toEqual([{ line: 11, sentence: expect.stringContaining("9999") as string }]);
  expect(revisionWarnings(await check(`revision ${latestRevision(cluster.state.hello)}\n${script}`))).toEqual([]);
});

test("the version of each release names its revision", () => {
  const testdata = "../server/raftplay/testdata";
  const releases = readdirSync(testdata).filter((name) => /^version-0\.[234]\./.test(name));
  expect(releases).not.toEqual([]);
  for (const release of releases) {
    const { revision = 0 } = JSON.parse(readFileSync(`${testdata}/${release}/run.result`, "utf8")) as { revision?: number };
    expect(parseRevision(/\d+\.\d+/.exec(release)![0]), release).toBe(revision);
  }
});

test.each([
  ["revision 0.1", "After revision, write latest or a whole number."],
  ["revision newest", "After revision, write latest or a whole number."],
  ["revision 0.2\nrevision latest", "A lesson has one revision, and line 6 names another."],
])("%j is a mistake", async (line, sentence) => {
  expect((await check(line)).mistakes).toMatchObject([{ sentence }]);
});
