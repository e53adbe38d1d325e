import { expect, test } from "vitest";
import {
  alert,
  ask,
  click,
  commandLine,
  elect,
  items,
  leaders,
  position,
  send,
  stores,
  tab,
  textOf,
  until,
  usePage,
} from "../../../../tools/testing/page";

usePage();

test("a command typed before there is a leader waits for one", async () => {
  expect(leaders()).toEqual([]);
  await send("put city Kyoto");
  expect(items("Responses")[0]).toContain("waiting for a leader");
  await until("the client is answered");
  expect(items("Responses")[0]).toMatch(/put city Kyoto\s*ok/);
});

test("put, get, seek, scan and delete show their responses", async () => {
  await elect();
  expect(await ask("put city Kyoto")).toMatch(/put city Kyoto\s*ok/);
  expect(await ask("get city")).toMatch(/get city\s*Kyoto/);
  expect(await ask("put lang Go if absent lang")).toMatch(/absent lang\s*ok/);
  expect(await ask("seek d")).toMatch(/seek d\s*lang = Go/);
  expect(await ask("scan a z")).toContain("city = Kyoto, lang = Go");
  expect(await ask("delete city")).toMatch(/delete city\s*ok/);
  expect(await ask("get city --log")).toMatch(/get city --log\s*not found/);
});

test("what is typed is stored, and reads continue in the next region", async () => {
  await elect();
  for (const line of [String.raw`put a "C:\new dir"`, "put m x=3", "split m"]) expect(await ask(line)).toContain("ok");
  expect(await ask("seek c")).toContain('m = "x=3"');
  expect(await ask("scan a z")).toContain(String.raw`a = "C:\new dir", m = "x=3"`);
  expect(await ask("status S2")).toContain("S2: leader S");
  expect(await ask("@S2 get a --stale")).toContain("@S2 get a --stale");
});

test("bad input gets one sentence, stays in the line, and changes nothing", async () => {
  await elect();
  const before = position();
  for (const [line, sentence] of [
    ["jump high", /^There is no command jump/],
    [`put k ${"x".repeat(2_000_000)}`, /^The value is .* long; the limit is/],
    ["crash S9", /^There is no store S9/],
    ["add S9", /^There is no store S9; the next one is S6/],
    ["loss 130% S1 > S2", /^The loss must be from 0% to 100%, not 130%$/],
    ["partition S1 | S9", /^There is no store S9; the stores are S1 to S5$/],
    ["until two stores leed", /^There is no condition "two stores leed"\. Did you mean "two stores lead"\?$/],
    ["replace S3 --with S2", /S2 already has one of its 5 replicas/],
  ] as const) {
    await send(line);
    expect(alert()).toMatch(sentence);
    expect(commandLine().value).toBe(line);
  }
  expect(position()).toBe(before);
  await tab("Faults");
  expect(items("Faults")).toEqual([]);
});

test("a command for a store that is down says so", async () => {
  await elect();
  await send("crash S1");
  await send("@S1 put a 1");
  expect(alert()).toBe("S1 is down: restart it first.");
});

test("a follower's error names the leader, and the command can be sent there", async () => {
  await elect();
  expect(await ask("@S2 put city Oslo")).toContain("not leader → S1");
  await click("Send to S1");
  await until("the client is answered");
  expect(items("Responses")[0]).toMatch(/put city Oslo\s*ok/);
});

test("each region error is explained in a sentence", async () => {
  await elect();
  expect(await ask("split m")).toContain("ok");
  await until("1 s pass");
  expect(await ask("split m")).toContain("cannot split at m");
  expect(await ask("compact 9999")).toContain("entry 9999 cannot be compacted");
  expect(await ask("#1 get zebra")).toContain("zebra is not in region 1 (up to m)");
  await click("Send to region 2");
  await until("the client is answered");
  expect(items("Responses")[0]).toMatch(/get zebra\s*#2\s*not found/);
});

test("a store is replaced one step after the other", async () => {
  await elect();
  await send("replace S3 --with S6");
  expect(textOf()).toContain("S3 is being replaced with S6.");
  await until("5 s pass");
  expect(stores()).toContain("S3, no peer of region 1");
  expect(stores()[5]).toMatch(/^S6, follower/);
  expect(items("Responses").join()).toMatch(/change promote S6 remove S3.*add learner S6/);
});

test("commands that are typed while time stands still follow their keys", async () => {
  for (const line of ["split b", "split d", "split f", "put g 1"]) await send(line);
  await until("4 commands succeed or the answer is an error");
  expect(new Set(items("Responses").map((text) => /#\d+/.exec(text)?.[0])).size).toBe(4);
});
