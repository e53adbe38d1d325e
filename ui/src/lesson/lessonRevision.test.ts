import { readFileSync } from "node:fs";
import { beforeAll, expect, test } from "vitest";
import { WasmCluster } from "../../tools/lessons/wasmCluster";
import { latestRevision, revision02 } from "../model/revision";
import { checkWithFallback, pinIfBuiltIn, type CheckedLesson } from "./lessonRevision";
import { parseLesson } from "./parseLesson";

let cluster: WasmCluster;
beforeAll(async () => {
  cluster = await WasmCluster.start(new URL("../../build/", import.meta.url));
});

const needs02 = readFileSync("tools/testing/testdata/needs-0.2.md", "utf8");
const harmless = needs02.split("---")[0];
const withLine = (line: string, source = needs02): string => source.replace("seed 1", `${line}\nseed 1`);
const check = (source: string): Promise<CheckedLesson> => checkWithFallback(parseLesson(source), cluster, new AbortController().signal);
const sentences = async (source: string): Promise<string> => (await check(source)).mistakes.map((m) => m.sentence).join("\n");

test("a lesson that names no revision plays on the latest", async () => {
  expect(await check(harmless)).toEqual({ lesson: parseLesson(harmless), mistakes: [] });
  expect(cluster.state.cluster.config?.revision).toBe(latestRevision(cluster.state.hello));
});

test("a lesson that needs a corrected bug falls back to 0.2", async () => {
  const { lesson, mistakes, fallbackReason } = await check(needs02);
  expect(mistakes).toEqual([]);
  expect(lesson.revision?.value).toBe(revision02);
  expect(fallbackReason?.sentence).toContain("no store leads");
});

test("a mistake on both revisions neither causes nor prevents the fallback", async () => {
  expect((await check(withLine("crash S9", harmless))).lesson.revision).toBeUndefined();
  expect(await check(withLine("crash S9"))).toMatchObject({ lesson: { revision: { value: revision02 } }, mistakes: [{ line: 6 }] });
});

test.each([
  ["revision 0.2", /^$/],
  ["Revision 0", /^$/],
  ["revision latest", /^This did not happen.*$/],
  ["revision 999", /^Revision 999 of the simulation needs a newer raftplay.*$/],
  ["revision 999\nteleport S1", /^Revision 999 .*$/],
  ["revision newest", /^After revision, write.*$/],
  ["revision 0.2\nrevision latest", /^A lesson has one revision, and line 6 names another.$/],
])("%j gives the mistakes %s", async (line, expected) => {
  expect(await sentences(withLine(line))).toMatch(expected);
});

test("a built-in lesson cannot fall back until a teacher has changed it", () => {
  const source = readFileSync("public/lessons/en/05-tie.md", "utf8");
  expect(pinIfBuiltIn(parseLesson(source), source).revision?.value).toBe("latest");
  expect(pinIfBuiltIn(parseLesson(source), `${source}More.`).revision).toBeUndefined();
});
