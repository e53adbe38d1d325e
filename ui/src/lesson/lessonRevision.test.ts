import { readdirSync, readFileSync } from "node:fs";
import { beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { WasmCluster } from "../../tools/lessons/wasmCluster";
import { latestRevision, revision02, revision03 } from "../model/runs/revision";
import { checkWithFallback, pinIfBuiltIn, type CheckedLesson } from "./lessonRevision";
import { parseLesson } from "./parseLesson";
import { parseRevision } from "./scene";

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
  const { lesson, mistakes, fallback } = await check(needs02);
  expect(mistakes).toEqual([]);
  expect(lesson.revision?.value).toBe(revision02);
  expect(fallback?.version).toBe("0.2");
  expect(fallback?.reason.sentence).toContain("no store leads");
});

test("a mistake on all revisions neither causes nor prevents the fallback", async () => {
  expect((await check(withLine("crash S9", harmless))).lesson.revision).toBeUndefined();
  expect(await check(withLine("crash S9"))).toMatchObject({ lesson: { revision: { value: revision02 } }, mistakes: [{ line: 6 }] });
});

/** Gives 0.3 the bugs of 0.2. Returns the revisions that are tried from now on, in their order. */
function makeBothReleasesAlike(): Set<number | undefined> {
  const tried = new Set<number | undefined>();
  const send = cluster.send.bind(cluster);
  const spy = vi.spyOn(cluster, "send").mockImplementation((asked) => {
    const command = structuredClone(asked);
    const config = command.case === "reset" ? command.value.run?.config : undefined;
    if (config) tried.add(config.revision);
    if (config?.revision === revision03) config.revision = revision02;
    return send(command);
  });
  onTestFinished(() => spy.mockRestore());
  return tried;
}

test("a lesson falls back to the newest release on which it plays, and tries no older one", async () => {
  const tried = makeBothReleasesAlike();
  const { lesson, mistakes, fallback } = await check(needs02);
  expect(mistakes).toEqual([]);
  expect(lesson.revision?.value).toBe(revision03);
  expect(fallback?.version).toBe("0.3");
  expect(tried).not.toContain(revision02);
});

test("of two releases with equally few mistakes, a lesson gets the newer", async () => {
  const tried = makeBothReleasesAlike();
  expect((await check(withLine("crash S9"))).fallback?.version).toBe("0.3");
  expect([...tried].slice(-2)).toEqual([revision03, revision02]);
});

test("a lesson with given logs and mistakes does not fall back to 0.2, where it cannot start", async () => {
  const logs = "```logs\nS1: 1\nS2: 1\nS3: 1\n```";
  const steps = [`First.\n\n${logs}`, "Second.\n\n```\ncrash S8\n```", "Third.\n\n```\ncrash S9\n```"];
  const { mistakes, fallback } = await check(`# Logs\n\nA promise.\n\n${steps.join("\n\n---\n\n")}`);
  expect(fallback).toBeUndefined();
  expect(mistakes).toHaveLength(2);
});

// TestTheVersionOfEachReleaseNamesItsRevision gives the command line the same cases.
test("the version of each release names its revision", () => {
  const testdata = "../server/raftplay/testdata";
  const releases = readdirSync(testdata).filter((name) => /^version-(?!0\.1\.)/.test(name));
  expect(releases).not.toEqual([]);
  for (const release of releases) {
    const summary = readFileSync(`${testdata}/${release}/run.result`, "utf8");
    const { revision = revision02 } = JSON.parse(summary) as { revision?: number };
    expect(parseRevision(/\d+\.\d+/.exec(release)![0]), release).toBe(revision);
  }
});

test.each([
  ["revision 0.2", /^$/],
  ["revision 0.3", /^This did not happen.*$/],
  ["revision 0.1", /^After revision, write.*0.2, 0.3.*$/],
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
