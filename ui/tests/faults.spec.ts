import type { Locator } from "@playwright/test";
import { expect, test, type Playground } from "./playground";

test.use({ everythingOpen: true });

const all = ["S1", "S2", "S3", "S4", "S5"];

/** Opens a paused cluster with a leader. Returns the leader and the other stores. */
async function ready(playground: Playground): Promise<{ leader: string; others: string[] }> {
  await playground.open();
  const leader = await playground.elect();
  return { leader, others: all.filter((name) => name !== leader) };
}

/** Shows the active faults. */
async function faults(playground: Playground): Promise<Locator> {
  await playground.tab("Faults");
  return playground.page.getByRole("list", { name: "Faults" }).getByRole("listitem");
}

function link(playground: Playground, a: string, b: string): Locator {
  const [first, second] = [a, b].sort();
  return playground.stage.getByRole("button", { name: new RegExp(`^Link ${first} – ${second}`) });
}

function figure(playground: Playground, store: string): Locator {
  return playground.stage.getByRole("button", { name: new RegExp(`^${store} on the stage`) });
}

/** Lists only these types of events, so that each step continues to the next one of them. */
async function list(playground: Playground, ...groups: string[]): Promise<void> {
  for (const box of await (await playground.eventTypes()).getByRole("checkbox").all()) {
    const name = await box.evaluate((e) => e.parentElement?.textContent?.trim() ?? "");
    await box.setChecked(groups.includes(name), { force: true });
  }
}

/** Steps to the next listed event and waits until the page shows it. */
async function step(playground: Playground): Promise<void> {
  await playground.tab("Events");
  const before = await playground.listed();
  await playground.button("Next event").click();
  await expect.poll(() => playground.listed(), { intervals: [20, 20, 50, 100] }).toBeGreaterThan(before);
}

/** Steps to the previous listed event and waits until the page shows it. */
async function stepBack(playground: Playground): Promise<void> {
  await playground.tab("Events");
  const before = await playground.listed();
  await playground.button("Previous event").click();
  await expect.poll(() => playground.listed(), { intervals: [20, 20, 50, 100] }).toBeLessThan(before);
}

/** Steps until the newest event matches. */
async function until(playground: Playground, description: RegExp, stepsMax = 40): Promise<void> {
  await playground.tab("Events");
  for (let i = 0; i < stepsMax; i++) {
    if (description.test((await playground.events.getByRole("listitem").first().textContent()) ?? "")) return;
    await step(playground);
  }
  throw new Error(`no event matches ${description}`);
}

test("a link cut one way by keyboard loses messages, and is repaired from the list of faults", async ({ playground, page }) => {
  const { leader, others } = await ready(playground);
  const receiver = others[0];
  const between = link(playground, leader, receiver);
  await between.focus();
  await page.keyboard.press("Enter");
  await page.getByRole("menuitem", { name: new RegExp(`^Cut ${leader} → ${receiver}`) }).focus();
  await page.keyboard.press("Enter");
  await expect(between).toHaveAccessibleName(new RegExp(`${leader} → ${receiver} cut$`));
  await expect(between).toBeFocused();
  await expect(await faults(playground)).toHaveText([new RegExp(`^${receiver} receives nothing from ${leader}: ${leader} → ${receiver} is cut`)]);
  await list(playground, "Messages", "Faults");
  await playground.order("put city Kyoto");
  await until(playground, new RegExp(`append ${leader} → ${receiver} is lost: the link ${leader} → ${receiver} is cut`));
  // Before the cut, there is no fault.
  await list(playground, "Faults");
  await playground.button("Previous event").click();
  await playground.tab("Faults");
  await expect(page.getByText(/ to cause a fault\.$/)).toBeVisible();
  await playground.button("Newest event").click();
  await (await faults(playground)).getByRole("button", { name: /^Repair/ }).click();
  await expect(between).toHaveAccessibleName(/^Link S\d – S\d$/);
});

test("a partition can be drawn with the mouse or chosen by keyboard, and healed", async ({ playground, page }) => {
  // On a flat stage, a straight line would separate two stores from the others.
  await page.setViewportSize({ width: 1440, height: 1100 });
  const { others } = await ready(playground);
  // Draw a line across all links of one store.
  const box = (await figure(playground, others[1]).locator(".body").boundingBox())!;
  const boxes = await Promise.all(all.map(async (name) => (await figure(playground, name).locator(".body").boundingBox())!));
  const mean = (axis: "x" | "y") => boxes.reduce((sum, other) => sum + other[axis], 0) / boxes.length;
  const centre = { x: box.x + box.width / 2, y: box.y + box.height / 2 };
  const inwards = Math.atan2(mean("y") - box.y, mean("x") - box.x);
  const at = (along: number, aside: number) => ({
    x: centre.x + Math.cos(inwards) * along - Math.sin(inwards) * aside,
    y: centre.y + Math.sin(inwards) * along + Math.cos(inwards) * aside,
  });
  const from = at(box.width * 0.95, -box.width * 0.9);
  const to = at(box.width * 0.95, box.width * 0.9);
  await page.keyboard.down("Shift");
  await page.mouse.move(from.x, from.y);
  await page.mouse.down();
  await page.mouse.move((from.x + to.x) / 2, (from.y + to.y) / 2, { steps: 6 });
  await page.mouse.move(to.x, to.y, { steps: 6 });
  await page.mouse.up();
  await page.keyboard.up("Shift");
  const tool = page.getByRole("dialog", { name: "Partition" });
  await expect(tool.getByRole("button", { name: "Cut" })).toBeFocused();
  const selected = await tool.getByRole("checkbox", { checked: true }).count();
  expect([1, 4]).toContain(selected);
  await page.keyboard.press("Enter");
  await expect(tool).toBeHidden();
  await expect(await faults(playground)).toHaveText([`${others[1]} is cut off from the others Repair`]);

  await page.keyboard.press("p");
  await expect(tool.getByRole("checkbox", { name: "S1" })).toBeFocused();
  await page.keyboard.press("Space");
  await page.keyboard.press("Tab");
  await page.keyboard.press("Space");
  await tool.getByRole("combobox", { name: "What to cut" }).selectOption("side B cannot send");
  await tool.getByRole("button", { name: "Cut" }).press("Enter");
  await expect(await faults(playground)).toHaveText([/^S1, S2 receive messages from the others, but cannot send to them/]);
  await expect(link(playground, "S1", "S3")).toHaveAccessibleName("Link S1 – S3: S1 → S3 cut");

  await playground.fromClusterMenu("Heal all");
  await expect(page.getByText(/ to cause a fault\.$/)).toBeVisible();
  await page.keyboard.press("p");
  await page.keyboard.press("Escape");
  await expect(tool).toBeHidden();
});

test("a held message stays in place when going back and forth in time, and can be released", async ({ playground, page }) => {
  const { leader } = await ready(playground);
  await list(playground, "Messages");
  const newest = playground.events.getByRole("listitem").first();
  await playground.order("put city Kyoto");
  await expect(newest).toContainText(new RegExp(`${leader} sends S\\d an append: entry`));
  const append = playground.stage.getByRole("button", { name: /^MsgApp / }).first();
  const id = await append.getAttribute("data-message-id");
  const message = playground.stage.locator(`[data-message-id="${id}"]`);
  await message.focus();
  await page.keyboard.press("Enter");
  await page.getByRole("menuitem", { name: /^Hold/ }).click();
  await expect(message).toHaveAccessibleName(/held manually/);
  const place = await message.getAttribute("style");
  for (let i = 0; i < 6; i++) await step(playground);
  await expect(message).toHaveAttribute("style", place!);
  for (let i = 0; i < 2; i++) await stepBack(playground);
  await expect(message).toHaveAttribute("style", place!);
  await playground.button("Newest event").click();
  await expect(message).toHaveAttribute("style", place!);
  await expect(await faults(playground)).toHaveText([/^One message is held/]);
  await (await faults(playground)).getByRole("button", { name: /^Release/ }).click();
  await until(playground, new RegExp(`receives ${leader}'s append: entry`));
  // Duplicate a message in flight.
  await playground.order("put city Oslo");
  await until(playground, new RegExp(`${leader} sends S\\d an append: entry 3`));
  const next = playground.stage.getByRole("button", { name: /^MsgApp / }).first();
  await playground.send(`duplicate ${await next.getAttribute("data-message-id")}`);
  await expect(playground.stage.getByRole("button", { name: /copy of message/ })).toHaveCount(1);
});

test("a store that crashes between write and sync loses what it had not synced", async ({ playground, page }) => {
  const { others } = await ready(playground);
  const store = others[0];
  await list(playground, "Disk", "Faults");
  await figure(playground, store).click({ button: "right" });
  await page.getByRole("menuitem", { name: /^Crash before the next sync/ }).click();
  await expect(await faults(playground)).toHaveText([new RegExp(`^${store} will crash after its next batch is written`)]);
  await expect(figure(playground, store)).toHaveAccessibleName(/it will crash after its next batch/);
  await playground.order("put city Kyoto");
  await until(playground, new RegExp(`${store} appends entry \\d+ of term`));
  await playground.openLogs();
  const entries = playground.logs.getByRole("row", { name: new RegExp(`^${store}, `) });
  await expect(entries.getByRole("cell", { name: /put city Kyoto; not committed, not synced: a crash would lose it/ })).toBeVisible();
  await until(playground, new RegExp(`${store} crashes; \\d unsynced batch(es)? \\(\\d+ B\\) (is|are) lost`));
  await expect(entries.getByRole("cell", { name: /Kyoto/ })).toHaveCount(0);
  await expect(await faults(playground)).toHaveText([new RegExp(`^${store} is down`)]);
  await (await faults(playground)).getByRole("button", { name: /^Restart/ }).click();
  await expect(page.getByText(/ to cause a fault\.$/)).toBeVisible();
});
