import { passTime, useRealTime, whileTimePasses } from "./clock";
import { expect, test, violations } from "./playground";

test.use({ contextOptions: { reducedMotion: "no-preference" } });

test("a leader is elected within five seconds of simulated time, without any action, on the page's own clock", async ({ playground, page }) => {
  await page.goto("./");
  await useRealTime(page);
  await playground.leader().waitFor();
  await expect(playground.stores.getByRole("listitem")).toHaveCount(5);
  const election = playground.events.getByRole("listitem").filter({ hasText: "so it leads term" });
  expect(Number.parseFloat((await election.textContent()) ?? "")).toBeLessThan(5);
});

test("Pause stops a run at 100×", async ({ playground, page }) => {
  await playground.open();
  await playground.setSpeed(13);
  await playground.button("Play").click();
  await playground.button("Pause").waitFor();
  await passTime(page, 1000);
  await playground.pause();
  const where = await page.getByText(/^t = /).innerText();
  // Each command that follows reaches the core together with more time.
  await whileTimePasses(page, async () => {
    for (const line of ["crash S5", "restart S5"]) await playground.order(line);
  });
  await expect(page.getByText(/^t = /)).toHaveText(where);
  expect(where).not.toBe("t = 0.000 s");
});

test("while playing slowly each message in flight is a named element on the stage", async ({ playground, page }) => {
  await playground.open();
  await playground.elect();
  await playground.order("put city Kyoto");
  await playground.until("S1 sends S5 an append");
  await playground.setSpeed(0);
  await playground.button("Play").click();
  await playground.button("Pause").waitFor();
  const messages = playground.stage.locator("[data-message-id]");
  await expect(messages.first()).toBeVisible();
  const snapshot = await page.evaluate(() => {
    const stage = document.querySelector("main")!;
    const all = [...stage.querySelectorAll("[data-message-id]")];
    return { model: Number(stage.dataset.messagesInFlight), shown: all.length, names: all.map((m) => m.getAttribute("aria-label")) };
  });
  expect(snapshot.shown).toBe(snapshot.model);
  for (const name of snapshot.names) expect(name).toMatch(/^Msg\w+ S\d to S\d/);
  const place = async () => JSON.stringify(await messages.last().boundingBox());
  const before = await place();
  await passTime(page, 400);
  await expect.poll(place).not.toBe(before);
});

test("acting in the past starts a branch, and the other one can be taken up again", { tag: "@main" }, async ({ playground, page }) => {
  await playground.open();
  const leader = await playground.elect();
  const last = /[\d,]+$/.exec((await page.getByText(/^event /).textContent())!)![0];
  await playground.button("First event").click();
  await expect(page.getByText("in the past: actions start a branch")).toBeVisible();
  await playground.send(`crash ${leader === "S5" ? "S4" : "S5"}`);
  await expect(playground.button("Branches")).toHaveText("2");
  await expect(page.getByText("in the past: actions start a branch")).toBeHidden();
  const tree = page.getByRole("dialog", { name: "Branches" });
  for (const [width, height] of [[390, 844], [1024, 768], [1440, 900]]) {
    await page.setViewportSize({ width, height });
    await playground.button("Branches").click();
    await expect(tree).toBeInViewport({ ratio: 1 });
    expect(await violations(page, { part: "[role=dialog]" })).toEqual([]);
    await page.keyboard.press("Escape");
    await expect(playground.button("Branches")).toBeFocused();
  }

  // A branch has a name, and what was deleted can be restored.
  await page.keyboard.press("Enter");
  await playground.button("Rename The first run").click();
  await page.getByRole("textbox", { name: "Name of the branch" }).fill("All are up");
  await page.keyboard.press("Enter");
  await tree.getByRole("button", { name: /^All are up/ }).click();
  await expect(page.getByText(/^event /)).toHaveText(`event ${last} of ${last}`);
  await tree.getByRole("button", { name: /^Delete S\d crashes/ }).click();
  await expect(playground.button("Branches")).toHaveText("");
  await page.keyboard.press("Escape");
  await playground.button("Restore it").click();
  await expect(playground.button("Branches")).toHaveText("2");
});

test("a run can be continued with what was done only in the other one", async ({ playground, page }) => {
  await playground.open();
  const leader = await playground.elect();
  await playground.button("Branches").click();
  await playground.button("Try both").click();
  const other = page.getByRole("region", { name: "The other run" });
  await other.getByRole("button", { name: new RegExp(`^${leader}`) }).first().click({ button: "right" });
  await page.getByRole("menuitem", { name: "Crash", exact: true }).click();
  await expect(page.getByText(/^First difference, at .*, in the other run: S\d crashes/)).toBeVisible();
  await expect(playground.store(new RegExp(`^${leader}, leader`))).toBeVisible();
  await playground.button("Continue with this one").click();
  await expect(playground.store(new RegExp(`^${leader}, down`))).toBeVisible();
  await expect(playground.button("Branches")).toHaveText("2");
});

test("Reset starts the same run again, and the run before can be brought back", async ({ playground, page }) => {
  await playground.open();
  await playground.elect();
  await playground.order("crash S1");
  await expect(playground.stores.getByRole("listitem", { name: /^S1, down/ })).toBeVisible();
  const where = await page.getByText(/^event /).textContent();
  await playground.button("Reset").click();
  await expect(playground.stores.getByRole("listitem", { name: /^S1, follower, term 0/ })).toBeVisible();
  await playground.button("Learn").click();
  await page.getByRole("list", { name: "Lessons" }).waitFor();
  await page.goBack();
  await expect(playground.stores.getByRole("listitem", { name: /^S1, follower, term 0/ })).toBeVisible();
  await page.goBack();
  await expect(playground.stores.getByRole("listitem", { name: /^S1, down/ })).toBeVisible();
  await expect.poll(() => page.getByText(/^event /).textContent()).toBe(where);
});

test("an action at the first event works in a run that starts with several events", async ({ playground, page }) => {
  await playground.open();
  await playground.order("change rule commit-older-terms");
  await page.getByText("The run was repeated from its start").waitFor();
  await playground.until("0.1 s pass");
  await playground.button("First event").click();
  await playground.order("crash S2");
  await expect(playground.events).toContainText("S2 crashes");
});
