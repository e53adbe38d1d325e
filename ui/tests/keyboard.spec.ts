import { expect, test } from "./playground";

test.use({ everythingOpen: true });

test("every control can be reached with Tab and has a name", async ({ playground, page }) => {
  await playground.open();
  await playground.elect();
  const wanted = ["Share", "Pause or Play", "Step", "Back", "Next event", "Previous event", "Tick", "Next message", "Reset", "Command", "Speed", "latency", "loss", "Search", "Menu", "Cluster"];
  const reached = new Set<string>();
  const unnamed: string[] = [];
  for (const tab of ["Events", "Details", "Messages", "Clients", "Faults", "Regions"]) {
    await playground.tab(tab);
    await playground.panel.getByRole("button").first().waitFor();
    // What comes before the panel is the same for all tabs.
    if (tab === "Events") await page.locator("body").click({ position: { x: 5, y: 5 } });
    for (let i = 0; i < 240; i++) {
      await page.keyboard.press("Tab");
      const focus = await page.evaluate(() => {
        const e = document.activeElement;
        if (!e || e === document.body) return null;
        const name = e.getAttribute("aria-label") ?? (e.textContent?.trim() || e.getAttribute("title")) ?? "";
        const labelled = name !== "" || (e instanceof HTMLInputElement && (e.labels?.length ?? 0) > 0);
        const style = getComputedStyle(e);
        return { name, labelled, html: e.outerHTML.slice(0, 120), visible: e.matches(":focus-visible"), outline: style.outlineStyle };
      });
      if (!focus) break;
      reached.add(focus.name === "Pause" || focus.name === "Play" ? "Pause or Play" : focus.name);
      if (!focus.labelled) unnamed.push(focus.html);
    }
  }
  expect(unnamed).toEqual([]);
  for (const name of wanted) expect([...reached]).toContain(name);
  for (let id = 1; id <= 5; id++) expect([...reached].some((name) => name.startsWith(`S${id},`))).toBe(true);
});

test("stepping, selecting, crashing, sending a command and playing work by keyboard", { tag: "@main" }, async ({ playground, page }) => {
  await playground.open();
  const leader = await playground.elect();
  const id = leader.slice(1);
  await page.getByText("In detail").click();
  await page.locator("body").click({ position: { x: 5, y: 5 } });
  const before = await playground.listed();
  await page.keyboard.press("ArrowRight");
  await expect.poll(() => playground.listed()).toBe(before + 1);
  await page.keyboard.press("ArrowLeft");
  await expect.poll(() => playground.listed()).toBe(before);
  await page.keyboard.press("ArrowRight");
  await expect.poll(() => playground.listed()).toBe(before + 1);
  await page.keyboard.press("t");
  await page.keyboard.press("m");
  await page.keyboard.press(id);
  await expect(playground.stores.getByRole("button", { name: new RegExp(`^${leader},`) })).toHaveAttribute("aria-pressed", "true");
  await page.keyboard.press("k");
  await expect(playground.stores.getByRole("listitem", { name: new RegExp(`^${leader}, down`) })).toBeVisible();
  await page.keyboard.press("Space");
  await expect(playground.button("Pause")).toBeVisible();
  await page.keyboard.press("Space");
  await playground.button("Play").waitFor();
  await playground.until("another store leads");
  await page.keyboard.press("Escape");
  await page.keyboard.press("c");
  await expect(playground.command).toBeFocused();
  // In a text field, letters are not shortcuts.
  await page.keyboard.type("put k t");
  await expect(playground.command).toHaveValue("put k t");
  await page.keyboard.press("Enter");
  await expect(playground.newest()).toContainText("put k t");
  await expect(playground.command).toHaveValue("");
  await page.keyboard.press("ArrowUp");
  await expect(playground.command).toHaveValue("put k t");
  await page.keyboard.press("Escape");
  await page.keyboard.press("?");
  await expect(page.getByRole("dialog", { name: "Keyboard shortcuts and help" })).toBeVisible();
  await page.keyboard.press("Escape");
  await expect(page.getByRole("dialog", { name: "Keyboard shortcuts and help" })).toBeHidden();
});

test("single keys can be switched off, and stay off", async ({ playground, page }) => {
  await playground.open();
  await playground.fromPageMenu("Keyboard shortcuts and help");
  await page.getByRole("checkbox", { name: /single-key/ }).uncheck();
  await page.keyboard.press("Escape");
  await playground.order("crash S4");
  await page.reload();
  await playground.store(/^S4, down/).waitFor();
  await page.locator("body").click({ position: { x: 5, y: 5 } });
  await page.keyboard.press("Space");
  // Commands are carried out in order, so playback would have begun by now.
  await playground.order("crash S5");
  await expect(playground.button("Play")).toBeVisible();
});

test("a store's menu opens, moves and closes by keyboard", async ({ playground, page }) => {
  await playground.open();
  await playground.elect();
  const menuButton = page.getByRole("button", { name: "Actions for S1" });
  await menuButton.focus();
  await page.keyboard.press("Enter");
  const menu = page.getByRole("menu", { name: "Actions for S1" });
  await expect(menu).toBeVisible();
  await expect(menu.getByRole("menuitem").first()).toBeFocused();
  await page.keyboard.press("ArrowDown");
  await page.keyboard.press("Home");
  await page.keyboard.press("Escape");
  await expect(menu).toBeHidden();
  await expect(menuButton).toBeFocused();
  await page.keyboard.press("Enter");
  await page.keyboard.press("Enter");
  await expect(playground.stores.getByRole("listitem", { name: /^S1, down/ })).toBeVisible();
});

test("a dialog or a panel gives the focus back, and opens again at once", async ({ playground, page }) => {
  await playground.open();
  await playground.tab("Faults");
  for (const name of ["Will it recover?", "Branches"]) {
    const dialog = page.getByRole("dialog", { name });
    await playground.button(name).press("Enter");
    await dialog.waitFor();
    await page.keyboard.press("Escape");
    await expect(playground.button(name)).toBeFocused();
    await page.keyboard.press("Enter");
    await dialog.waitFor();
    // On a busy machine, the next key can come before the browser reports that it has closed. Here, it never does.
    await dialog.evaluate((element) => {
      for (const type of ["close", "toggle"]) element.addEventListener(type, (event) => event.stopImmediatePropagation(), true);
    });
    await page.keyboard.press("Escape");
    await page.keyboard.press("Enter");
    await expect(dialog).toBeVisible();
    await page.keyboard.press("Escape");
  }
});

test("a focused message that arrives passes the focus on", async ({ playground, page }) => {
  await playground.open();
  await playground.elect();
  await playground.command.fill("put city Kyoto");
  await playground.command.press("Enter");
  await page.getByText("In detail").click();
  await playground.button("Next message").click();
  const messages = page.getByRole("group", { name: "Messages in flight" }).getByRole("button");
  const message = (await messages.first().elementHandle())!;
  await message.focus();
  // A step back gives its figure a new copy of the message.
  const before = await playground.listed();
  await page.keyboard.press("ArrowLeft");
  await expect.poll(() => playground.listed()).toBeLessThan(before);
  await page.keyboard.press("t");
  await page.keyboard.press("t");
  await message.waitForElementState("hidden");
  await expect(playground.stage.locator(":focus")).toHaveCount(1);
});
