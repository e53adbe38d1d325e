import { expect, test, violations } from "./playground";

test.use({ contextOptions: { reducedMotion: "no-preference" } });

test("a leader is elected within five seconds of simulated time, without any action", async ({ playground, page }) => {
  await page.goto("./");
  await expect(playground.leader()).toHaveCount(1);
  await expect(playground.stores.getByRole("listitem")).toHaveCount(5);
  const election = playground.events.getByRole("listitem").filter({ hasText: "leader" }).last();
  expect(Number.parseFloat((await election.textContent()) ?? "")).toBeLessThan(5);
});

test("Pause acts within a few frames at 100×", async ({ playground, page }) => {
  await playground.open();
  await playground.setSpeed(13);
  // Take the best of several attempts, because other programs use the machine as well.
  const frames: number[] = [];
  for (let i = 0; i < 5 && !frames.some((n) => n <= 6); i++) {
    await page.waitForTimeout(700);
    frames.push(
      await page.evaluate(async () => {
        const button = document.querySelector<HTMLButtonElement>('.playback button[aria-label="Pause"]')!;
        let passed = 0;
        for (button.click(); button.getAttribute("aria-label") !== "Play"; passed++) await new Promise((resolve) => requestAnimationFrame(resolve));
        return passed;
      }),
    );
    const where = await page.getByText(/^event /).textContent();
    await page.waitForTimeout(300);
    expect(await page.getByText(/^event /).textContent()).toBe(where);
    await playground.button("Play").click();
    await expect(playground.button("Pause")).toBeVisible();
  }
  expect(Math.min(...frames)).toBeLessThanOrEqual(6);
});

test("one Next event shows exactly one more event, one Previous event one less", async ({ playground }) => {
  await playground.open();
  await playground.elect();
  for (let i = 0; i < 5; i++) {
    const before = await playground.listed();
    const shown = await playground.events.getByRole("listitem").count();
    await playground.button("Next event").click();
    await expect.poll(() => playground.listed()).toBe(before + 1);
    expect(await playground.events.getByRole("listitem").count()).toBe(shown + 1);
  }
  for (let i = 0; i < 7; i++) {
    const before = await playground.listed();
    const newest = await playground.events.getByRole("listitem").nth(1).textContent();
    await playground.button("Previous event").click();
    await expect.poll(() => playground.listed()).toBe(before - 1);
    expect(await playground.events.getByRole("listitem").first().textContent()).toBe(newest);
  }
});

test("the same holds with ticks shown, and across the start of the run", async ({ playground }) => {
  await playground.openPaused();
  await playground.button("First event").click();
  await expect.poll(() => playground.listed()).toBe(1);
  await (await playground.eventTypes()).getByRole("checkbox", { name: "Ticks" }).check({ force: true });
  for (let i = 1; i <= 8; i++) {
    await playground.button("Next event").click();
    await expect.poll(() => playground.listed()).toBe(1 + i);
  }
  await expect(playground.events).toContainText("ticks: election timer");
  for (let i = 7; i >= 0; i--) {
    await playground.button("Previous event").click();
    await expect.poll(() => playground.listed()).toBe(1 + i);
  }
  await expect(playground.button("Previous event")).toBeDisabled();
});

test("Tick goes through the selected store's next tick", async ({ playground }) => {
  await playground.openPaused();
  await (await playground.eventTypes()).getByRole("checkbox", { name: "Ticks" }).check({ force: true });
  await playground.stores.getByRole("button", { name: /^S2,/ }).click();
  const before = await playground.listed();
  await playground.button("Tick").click();
  await expect.poll(() => playground.listed()).toBeGreaterThan(before);
  // Events that the tick caused come before it in the list.
  await expect(playground.events.getByRole("listitem").filter({ hasText: " ticks" }).first()).toContainText("S2 ticks");
});

test("Next message delivers one message more", async ({ playground }) => {
  await playground.open();
  await playground.elect();
  await playground.button("Next message").click();
  await expect.poll(() => playground.events.getByRole("listitem").first().textContent()).toMatch(/receives|lost|updates|appends|sends|moves/);
});

test("put, get, seek, scan and delete through the command bar", async ({ playground }) => {
  await playground.open();
  await playground.setSpeed(9);
  await playground.leaderName();
  await playground.send("put city Kyoto");
  await expect(playground.newest()).toContainText(/put city Kyoto\s*ok/);
  await playground.send("get city");
  await expect(playground.newest()).toContainText(/get city\s*Kyoto/);
  await playground.send("put lang Go if absent lang");
  await expect(playground.newest()).toContainText(/ok/);
  await playground.send("seek d");
  await expect(playground.newest()).toContainText(/seek d\s*lang = Go/);
  await playground.send("scan a z");
  await expect(playground.newest()).toContainText("city = Kyoto, lang = Go");
  await playground.send("delete city");
  await expect(playground.newest()).toContainText(/delete city\s*ok/);
  await playground.send("get city --log");
  await expect(playground.newest()).toContainText(/get city --log\s*not found/);
});

test("bad input gets one sentence and changes nothing", async ({ playground, page }) => {
  await playground.open();
  const leader = await playground.elect();
  const events = await playground.listed();
  await playground.send("jump high");
  await expect(page.getByRole("alert")).toContainText("There is no command jump");
  await expect(playground.command).toHaveValue("jump high");
  await playground.send(`put k ${"x".repeat(2_000_000)}`);
  await expect(page.getByRole("alert")).toContainText(/The value is .* long; the limit is/);
  await playground.send("crash S9");
  await expect(page.getByRole("alert")).toContainText("There is no store S9");
  expect(await playground.listed()).toBe(events);
  await playground.send(`crash ${leader}`);
  await expect(playground.stores.getByRole("listitem", { name: new RegExp(`^${leader}, down`) })).toBeVisible();
  await playground.send(`@${leader} put a 1`);
  await expect(page.getByRole("alert").or(playground.newest()).first()).toContainText(/down|stopped/);
});

test("a follower's error names the leader, and the command can be sent there", async ({ playground }) => {
  await playground.open();
  const leader = await playground.elect();
  await playground.button("Play").click();
  const follower = leader === "S1" ? "S2" : "S1";
  await playground.send(`@${follower} put city Oslo`);
  await expect(playground.newest()).toContainText(`not leader → ${leader}`);
  await playground.button(`Send to ${leader}`).first().click();
  await expect(playground.newest()).toContainText(/put city Oslo\s*ok/);
});

test("while playing slowly each message in flight is a named element on the stage", async ({ playground, page }) => {
  await playground.open();
  await playground.setSpeed(9);
  await playground.leaderName();
  await playground.setSpeed(0);
  await playground.send("put city Kyoto");
  const messages = playground.stage.locator("[data-message-id]");
  await expect(messages.first()).toBeVisible();
  const snapshot = await page.evaluate(() => {
    const stage = document.querySelector("main")!;
    const all = [...stage.querySelectorAll("[data-message-id]")];
    return { model: Number(stage.dataset.messagesInFlight), shown: all.length, names: all.map((m) => m.getAttribute("aria-label")) };
  });
  expect(snapshot.shown).toBe(snapshot.model);
  for (const name of snapshot.names) expect(name).toMatch(/^Msg\w+ S\d to S\d/);
  // Measured within the page, because the message may arrive before a slow machine could poll several times.
  const places = await page.evaluate(async () => {
    const all = [...document.querySelectorAll("main [data-message-id]")];
    const seen = new Set<string>();
    for (let i = 0; i < 40; i++) {
      const box = all[all.length - 1].getBoundingClientRect();
      if (box.width > 0) seen.add(`${Math.round(box.x)},${Math.round(box.y)}`);
      await new Promise((resolve) => requestAnimationFrame(resolve));
    }
    return seen.size;
  });
  expect(places).toBeGreaterThan(2);
});

test("after a crash of the leader another one is elected", async ({ playground }) => {
  await playground.open();
  await playground.setSpeed(9);
  const leader = await playground.leaderName();
  await playground.stores.getByRole("button", { name: /leader/ }).first().click();
  await playground.button(`Crash ${leader}`).click();
  await expect(playground.stores.getByRole("listitem", { name: new RegExp(`^${leader}, down`) })).toBeVisible();
  await expect(playground.leader()).toHaveCount(1);
  expect(await playground.leaderName()).not.toBe(leader);
  await playground.button(`Restart ${leader}`).click();
  await expect(playground.stores.getByRole("listitem", { name: new RegExp(`^${leader}, follower`) })).toBeVisible();
});

test("acting in the past starts a branch, and the other one can be taken up again", async ({ playground, page }) => {
  await playground.open();
  const leader = await playground.elect();
  const last = /[\d,]+$/.exec((await page.getByText(/^event /).textContent())!)![0];
  // Several events can belong to one step; the past begins before that step.
  await expect(async () => {
    await playground.button("Previous event").click();
    await expect(page.getByText("in the past: actions start a branch")).toBeVisible({ timeout: 500 });
  }).toPass();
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
  await playground.send("crash S1");
  await expect(playground.stores.getByRole("listitem", { name: /^S1, down/ })).toBeVisible();
  const where = await page.getByText(/^event /).textContent();
  await playground.button("Reset").click();
  await expect(playground.stores.getByRole("listitem", { name: /^S1, follower, term 0/ })).toBeVisible();
  await playground.button("Learn").click();
  await page.getByRole("list", { name: "Lessons" }).waitFor();
  await page.goBack();
  await playground.button("Restore the previous run").click();
  await expect(playground.stores.getByRole("listitem", { name: /^S1, down/ })).toBeVisible();
  await expect.poll(() => page.getByText(/^event /).textContent()).toBe(where);
});

test("a new run takes the seed and the stores that were asked for, while the old one plays on", async ({ playground, page }) => {
  await playground.open();
  await playground.openNewRun();
  const dialog = page.getByRole("dialog", { name: "New run" });
  const seed = dialog.getByRole("textbox", { name: "Seed" });
  await seed.fill("-1");
  await dialog.getByRole("button", { name: "Start run" }).click();
  await expect(dialog.getByRole("alert")).toContainText("Enter a whole number");
  await seed.fill("7");
  await dialog.getByRole("combobox", { name: "Stores" }).selectOption("3");
  await page.waitForTimeout(300);
  await dialog.getByRole("button", { name: "Start run" }).click();
  await expect(playground.button("seed 7")).toBeVisible();
  await expect(playground.stores.getByRole("listitem")).toHaveCount(3);
  await playground.leaderName();
});

test("an election timeout is set by hand", async ({ playground, page }) => {
  await playground.open();
  await playground.elect();
  const follower = (await playground.leaderName()) === "S2" ? "S1" : "S2";
  await page.getByRole("button", { name: `Actions for ${follower}` }).click();
  await page.getByRole("menuitem", { name: "Set election timeout…" }).click();
  const dialog = page.getByRole("dialog", { name: `Election timeout of ${follower}` });
  await dialog.getByRole("textbox").fill("0");
  await dialog.getByRole("button", { name: "Set", exact: true }).click();
  await expect(dialog.getByRole("alert")).toContainText("whole number of ticks");
  await dialog.getByRole("textbox").fill("50");
  await dialog.getByRole("button", { name: "Set", exact: true }).click();
  await expect(dialog).toBeHidden();
  await expect(playground.events).toContainText(`${follower}'s election timeout is set to 50 ticks`);
});
