import { readFileSync } from "node:fs";
import { expect, test, vi } from "vitest";
import { alert, click, find, findAll, items, settle, tab, textOf, usePage } from "../../../tools/testing/page";
import { parseRun } from "../../source/runs/runFile";
import { encodeShareLink } from "../../source/runs/shareLink";
import { openFiles } from "../navigation/openFiles";
import { router } from "../navigation/router.svelte";
import { contributions } from "../session/contributions.svelte";
import { runs } from "../session/runs";

usePage();

const patiently = { timeout: 600_000 };
const harmless = "../server/raftplay/testdata/version-0.2.0-856c14b4/run.json";
const buggy = (name: string): string => `../core/session/testdata/corrected-bugs/${name}.json`;

/** Opens a run, at its end or after some of its actions. */
async function open(file: string, actionsDone?: number): Promise<void> {
  const run = parseRun(readFileSync(file, "utf8"));
  const position = actionsDone ? { actionsDone, nowMicros: run.actions[actionsDone - 1].atMicros } : {};
  await runs.reset({ ...run, ...position }, { restorePosition: true });
  await settle();
}

test.each([
  ["0.2", harmless],
  ["0.3", "../server/raftplay/testdata/version-0.3.0-187e27ff/run.json"],
])("a harmless run of %s only has a badge, and Reset gives it the latest revision", async (_, file) => {
  await open(file);
  expect(findAll("button", "earlier version")).toHaveLength(1);
  expect(alert()).toBe("");
  await click("Reset");
  expect(findAll("button", "earlier version")).toEqual([]);
});

test("a snapshot that lacks a key is a violation and a corrected bug", async () => {
  await open(buggy("chunk"));
  expect(alert()).toMatch(/has been corrected.*Violation of snapshot integrity/s);
});

test("a deleted replica is a violation and a corrected bug, and its member does not catch up", async () => {
  const untilHealed = 9;
  await open(buggy("tombstone"), untilHealed);
  expect(alert()).toMatch(/has been corrected.*Violation of replica retention/s);
  await tab("Faults");
  await click("Will it recover?");
  expect(textOf(find("dialog", "Will it recover?"))).toMatch(/Yes, as things stand.*not every member catches up.*S6/);
});

test("a region without a leader gets one with today's store, and the original run stays", async () => {
  await open(buggy("two-voters"));
  const hash = await runs.hash();
  expect(alert()).toMatch(/has been corrected.*region 1 stays without a leader/);
  await click(find("button", /^Repeat/, find("region", "Corrected bug")));
  await vi.waitUntil(() => textOf().includes("Back to the original run"), patiently);
  expect(items("Responses")[0]).toMatch(/put a 1\s*ok/);
  expect(alert()).toBe("");
  await click("Back to the original run");
  expect(await runs.hash()).toBe(hash);
});

test("a link and a file of a future revision are refused, and the run stays", async () => {
  await open(harmless);
  const hash = await runs.hash();
  const refusal = /^Revision 999 of the simulation needs a newer raftplay[^.]*\.$/;
  const config = { stores: 3, revision: 999 };
  await router.navigate({ kind: "playground", link: await encodeShareLink(parseRun(JSON.stringify({ config }))) });
  await contributions.activity.begun;
  await settle();
  expect(alert()).toMatch(refusal);
  const file = new File([JSON.stringify({ config, actions: [{ teleport: {} }] })], "future.json");
  expect(await openFiles([file])).toMatch(refusal);
  expect(await runs.hash()).toBe(hash);
});
