import { expect, test } from "vitest";
import {
  alert,
  ask,
  click,
  elect,
  fill,
  find,
  findAll,
  goBack,
  items,
  leaders,
  select,
  send,
  stores,
  tab,
  textOf,
  until,
  usePage,
} from "../../../../tools/testing/page";

usePage();

async function start(): Promise<void> {
  await click("Start run");
  await click("Pause");
}

test("a new run takes the seed and the stores that were asked for, while the old one goes on", async () => {
  await click("New run");
  await fill(find("textbox", "Seed"), "-1");
  await click("Start run");
  expect(alert()).toContain("Enter a whole number");
  await fill(find("textbox", "Seed"), "7");
  await click(find("radio", "3"));
  await send("latency 50ms");
  await click("Tick");
  await start();
  expect(find("button", "New run").title).toContain("seed 7.");
  await until("a store leads");
  expect(stores()).toHaveLength(3);
  expect(leaders()).toHaveLength(1);
});

test("a new run takes its members, its split size and its compaction", async () => {
  await click("New run");
  await select("Initial members", "S1 to S3");
  await select("Split regions larger than", "256 B");
  await select("Compact logs longer than", "10 applied entries");
  await start();
  expect(stores()).toContain("S4, no peer of region 1");
  await send("clients registers 2");
  await until("the log is compacted");
  await send("clients registers 0");
  for (const key of ["a", "b", "c"]) expect(await ask(`put ${key} ${"x".repeat(120)}`)).toContain("ok");
  await until("2 s pass");
  await tab("Regions");
  expect(findAll("button", /^Region/, find("table", "Regions")).length).toBeGreaterThan(1);
});

test("a new run starts without the faults and the selection of the previous one", async () => {
  await elect();
  for (const line of ["partition S1 S2", "lose append-response", "clock S3 2x", "latency 50ms"]) await send(line);
  await click(/^S3,/);
  expect(findAll("heading", /^Store 3/)).toHaveLength(1);
  await click("New run");
  await start();
  await tab("Faults");
  expect(items("Faults")).toEqual([]);
  expect(find("slider", "latency").getAttribute("aria-valuetext")).toContain("20 ms");
  await tab("Details");
  expect(findAll("heading", /^Store 3/)).toEqual([]);
  await elect();
  expect(leaders()).toEqual(["S1"]);
});

test("a run can start paused", async () => {
  await click("New run");
  await click("Start paused");
  expect(textOf()).toContain("Press Step or Tick.");
});

test("Back returns to each earlier run, with its actions", async () => {
  const down = () => stores().flatMap((store) => /^(\w+), down/.exec(store)?.[1] ?? []);
  for (const store of ["S1", "S2"]) {
    await send(`crash ${store}`);
    await click("New run");
    await click("Start paused");
  }
  expect(down()).toEqual([]);
  for (const store of ["S2", "S1"]) {
    await goBack();
    expect(down()).toEqual([store]);
  }
});

test("a timeout that can be read in two ways is asked about, and the differences from the paper are listed", async () => {
  await click("New run");
  await click(find("checkbox", /^As in the paper/));
  expect(textOf()).toContain("A lost vote request is not repeated in its term.");
  await fill(find("textbox", "Shortest election timeout, in ms"), "3.000");
  await click("Start run");
  expect(alert()).toContain("Does 3.000 mean 3ms or 3s?");
});
