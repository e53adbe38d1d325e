import { expect, test } from "vitest";
import {
  choose,
  click,
  closeDialog,
  elect,
  find,
  findAll,
  items,
  position,
  send,
  stores,
  tab,
  textOf,
  until,
  usePage,
} from "../../../../tools/testing/page";

usePage();

/** The number of events in the list, including those that are not rendered. */
const listed = (): number => Number(find("list", "Events").firstElementChild?.getAttribute("aria-setsize"));

async function listTicks(): Promise<void> {
  await click(find("radio", "In detail"));
  await click("Filter");
  await click(find("checkbox", "Ticks"));
}

test("Next event shows exactly one more event, and Previous event one less", async () => {
  await until("a store leads");
  await click(find("radio", "In detail"));
  for (let i = 0; i < 5; i++) {
    const [total, shown] = [listed(), items("Events")];
    await click("Next event");
    expect(listed()).toBe(total + 1);
    expect(items("Events").slice(1)).toEqual(shown);
  }
  for (let i = 0; i < 7; i++) {
    const [total, shown] = [listed(), items("Events")];
    await click("Previous event");
    expect(listed()).toBe(total - 1);
    expect(items("Events")[0]).toBe(shown[1]);
  }
});

test("the same holds with ticks shown, and across the start of the run", async () => {
  await click("Tick");
  await click("First event");
  await listTicks();
  for (let total = 1; total <= 8; total++) {
    expect(listed()).toBe(total);
    await click("Next event");
  }
  expect(items("Events").join()).toContain("ticks: election timer");
  for (let total = 8; total >= 1; total--) {
    await click("Previous event");
    expect(listed()).toBe(total);
  }
  expect(find("button", "Previous event")).toHaveProperty("disabled", true);
});

test("Tick advances the timers of all stores, also while one is selected, and the stage counts their ticks", async () => {
  await click(/^S2,/);
  for (let ticks = 1; ticks <= 3; ticks++) {
    await click("Tick");
    const texts = [...find("main", "Stage").querySelectorAll("text")].map(textOf);
    expect(texts.filter((text) => new RegExp(`^timer: ${ticks} of \\d+ ticks$`).test(text))).toHaveLength(5);
  }
});

test("a store's menu goes through its next tick", async () => {
  await listTicks();
  for (const store of ["S2", "S4"]) {
    await choose(store, "Run to its next tick");
    // Events that the tick caused come before it in the list.
    expect(items("Events").find((event) => event.includes(" ticks"))).toContain(`${store} ticks`);
  }
});

test("Next message delivers one message more", async () => {
  await until("a store leads");
  await click(find("radio", "In detail"));
  const received = (): number => items("Events").filter((event) => event.includes(" receives ")).length;
  const before = received();
  await click("Next message");
  expect(received()).toBe(before + 1);
});

test("everything is still there after acting in the past and returning to the first run", async () => {
  await elect();
  await click(find("radio", "In detail"));
  const before = listed();
  await click("First event");
  expect(textOf()).toContain("in the past: actions start a branch");
  await send("crash S5");
  expect(listed()).toBeLessThan(before);
  await click("Branches");
  await click(/^The first run/);
  // The list gets the older events once the user stays there. The branch is shown at its last event, which can be one that belongs to the
  // same step as the one before.
  await expect.poll(listed, { timeout: 120_000 }).toBeGreaterThanOrEqual(before);
  expect(stores()[4]).toMatch(/^S5, follower/);
});

test.each([
  ["Share", "Share this run"],
  ["Will it recover?", "Will it recover?"],
])("%s pauses a run while its dialog is open, and leaves it as it was", async (button, title) => {
  await elect();
  await tab("Faults");
  for (const [before, after] of [
    ["Play", "Pause"],
    ["Pause", "Play"],
  ]) {
    await click(before);
    const where = position();
    await click(button);
    expect(findAll("button", "Play")).toHaveLength(1);
    await closeDialog(title);
    expect(findAll("button", after)).toHaveLength(1);
    expect(position()).toBe(where);
  }
});
