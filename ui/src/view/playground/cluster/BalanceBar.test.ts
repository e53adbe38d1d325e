import { beforeEach, expect, test } from "vitest";
import {
  alert,
  ask,
  click,
  elect,
  find,
  findAll,
  items,
  select,
  send,
  settle,
  tab,
  textOf,
  until,
  usePage,
} from "../../../../tools/testing/page";
import { onScreen } from "../../session/onScreen.svelte";
import { playback } from "../../session/playback";

usePage();
beforeEach(() => tab("Regions"));

const bar = (): string => textOf(find("group", "Balancing"));
const keep = () => find("switch", "Keep balanced") as HTMLInputElement;

async function splitOnce(): Promise<void> {
  await ask("split m");
  await until("two regions have a leader for 1 s");
}

test("the button carries out the plan that is shown", async () => {
  await splitOnce();
  await click("Add store");
  await send("balance without S2 dry run");
  expect(items("Details of balancing")).toContain("A replica of region 2 moves from S2 to S6.");
  await click("Balance");
  await until("the balance is done and S2 has no replicas");
  expect(bar()).toMatch(/Balanced in \d moves/);
});

test("the switch steps back in time", async () => {
  await splitOnce();
  const before = onScreen.seq;
  await click(keep());
  await until("the balance is done and two stores lead a region");
  expect(keep().checked).toBe(true);
  await playback.seek(before);
  await settle();
  expect(keep().checked).toBe(false);
});

test("with one region, the bar appears only for a balance that has begun", async () => {
  await elect();
  await send("balance without S2");
  expect(alert()).toMatch(/too few stores/);
  expect(findAll("group", "Balancing")).toEqual([]);
  await send("balance");
  await until("the balance is done");
  expect(bar()).toContain("nothing to move");
  await click("Dismiss");
  expect(findAll("group", "Balancing")).toEqual([]);
});

test("a balance warns of single replicas, and the chosen number of voters adds some", async () => {
  await splitOnce();
  await send("balance voters 1");
  await until("the balance is done");
  expect(bar()).not.toContain("only one voter");
  await send("balance dry run");
  expect(bar()).toContain("2 regions have only one voter");
  await select("Voters per region", "3");
  await click("Balance");
  await until("the balance is done");
  expect(onScreen.regions.map((r) => r.region.members.length)).toEqual([3, 3]);
  expect(bar()).not.toContain("only one voter");
});
