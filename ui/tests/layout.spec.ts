import type { Locator, Page } from "@playwright/test";
import { expect, test, type Playground } from "./playground";

test.use({ everythingOpen: true });

/** Expects that an element is completely on the screen and that nothing covers it. */
async function expectInView(element: Locator): Promise<void> {
  await expect(element).toBeInViewport({ ratio: 1 });
  const covering = await element.evaluate((e) => {
    const { x, y, width, height } = e.getBoundingClientRect();
    const points = [0.15, 0.5, 0.85].map((part) => document.elementFromPoint(x + Math.min(width / 2, 40), y + part * height));
    return points.map((on) => (on === null || e.contains(on) || on.contains(e) ? "" : on.outerHTML.slice(0, 80))).filter((html) => html !== "");
  });
  expect(covering, `what covers ${element}`).toEqual([]);
}

/** Expects that an answer is in view, next to the command line. */
async function expectNextToCommand(playground: Playground, answer: Locator): Promise<void> {
  await expectInView(answer);
  await expectInView(playground.command);
  const [line, text] = await Promise.all([playground.command.boundingBox(), answer.boundingBox()]);
  const gap = Math.max(line!.y - text!.y - text!.height, text!.y - line!.y - line!.height);
  expect(gap, "the distance between the command line and the answer").toBeLessThan(20);
}

test("every answer is in view with the command line, at every size and with the list of commands open", async ({ playground, page }) => {
  await playground.open();
  await playground.elect();
  for (const [width, height] of [[1440, 790], [1366, 650], [1024, 768], [390, 664]]) {
    await page.setViewportSize({ width, height });
    for (const list of ["closed", "open"]) {
      await test.step(`at ${width}×${height}, with the list ${list}`, async () => {
        if (list === "open") await playground.fromClusterMenu("Commands");
        await playground.run(`put size ${width}`, "ok");
        const isStageCovered = list === "open" && width === 390;
        await expectInView(isStageCovered ? playground.newest() : playground.client(`You, put size ${width}, ok`));
        await expectInView(playground.command);
        await playground.send("crash S77");
        await expectNextToCommand(playground, page.getByRole("alert"));
        if (list === "open") await playground.button(isStageCovered ? "Close" : "Close details").click();
      });
    }
  }
  await playground.order("heal");
  await expectNextToCommand(playground, page.getByText("There was nothing to repair"));
  // Earlier answers are one click away.
  await playground.button("Show earlier").click();
  await expectInView(playground.answers.getByRole("listitem").nth(1));
});

test.describe("before anybody has used a panel", () => {
  test.use({ everythingOpen: false, panels: {} });

  test("the first screen keeps the logs with larger text", async ({ playground, page }) => {
    await playground.open();
    await playground.elect();
    for (const size of ["normal", "larger", "largest"]) {
      for (const [width, height] of [[1440, 900], [1280, 720]]) {
        await page.setViewportSize({ width, height });
        for (const part of [playground.logs, playground.stage, playground.button("Play")]) await expect(part).toBeInViewport({ ratio: 0.99 });
      }
      await playground.fromPageMenu(`Text size: ${size}`);
    }
  });

  test("the page shows what matters, counts faults, and suggests what to try", async ({ playground, page }) => {
    await playground.open();
    await playground.until("a store leads");
    const leader = await playground.leaderName();
    await playground.tab("Events");
    await expect(playground.events.getByRole("listitem").first()).toContainText(`${leader} has received three of five votes, a majority, so it leads`);
    await playground.until("2 s pass");
    await playground.button("Play").click();
    await page.getByRole("button", { name: "Write something: put city Kyoto" }).click();
    await expect(playground.newest()).toContainText("put city Kyoto");
    await playground.pause();
    await playground.until("the client is answered");
    await expect(playground.newest()).toContainText("ok");
    await playground.send("cut S1 S2");
    await expect(page.getByRole("tab", { name: "Faults" })).toHaveAccessibleDescription("1 active fault");
  });
});

test("every symbol and term is explained, by keyboard too", async ({ playground, page }) => {
  await playground.open();
  await expect(playground.stage.getByRole("button", { name: /^S1 on the stage/ })).toBeAttached();
  await playground.button("Legend").focus();
  await page.keyboard.press("Enter");
  const legend = page.getByRole("region", { name: "Symbols and terms" });
  await expect(legend.getByRole("term").filter({ hasText: "follower" })).toBeVisible();
  await expect(legend.getByRole("term").filter({ hasText: "clogged" })).toHaveCount(0);
  await legend.getByRole("button", { name: "Show all symbols and terms" }).press("Enter");
  for (const term of ["pre-candidate", "learner", "held", "clogged", "compacted", "entry", "joint", "lease", "hibernating", "quorum"]) {
    const explanation = legend.getByRole("term").filter({ hasText: new RegExp(`^\\s*${term}\\s*$`) }).locator("xpath=following-sibling::dd[1]");
    await expect(explanation).toHaveText(/^[A-Z].{20,}\.$/);
  }
  await page.keyboard.press("Escape");
  await expect(legend).toBeHidden();
  // A term with a dotted underline shows its explanation when it has the focus, until Escape is pressed.
  await playground.tab("Details");
  await playground.panel.getByRole("button", { name: /^(follower|candidate|pre-candidate|leader)$/ }).first().focus();
  await expect(page.getByRole("tooltip").filter({ visible: true })).toHaveText(/^(A|The) .+\.$/);
  await page.keyboard.press("Escape");
  await expect(page.getByRole("tooltip").filter({ visible: true })).toHaveCount(0);
});

test.describe("on a phone", () => {
  test.use({ viewport: { width: 390, height: 664 }, hasTouch: true, isMobile: true });

  /** Targets that are smaller than 44 × 44 px. */
  function smallTargets(page: Page): Promise<string[]> {
    return page.evaluate(() =>
      [...document.querySelectorAll("a[href], button, input, select, summary, label:has(input), [role=tab], [role=menuitem]")]
        .filter((e) => e.checkVisibility({ visibilityProperty: true }) && !e.matches("label input, .visually-hidden, .visually-hidden *"))
        .map((e) => ({ e, box: e.getBoundingClientRect() }))
        .filter(({ box }) => box.width < 43.9 || box.height < 43.9)
        .map(({ e, box }) => `${Math.round(box.width)} × ${Math.round(box.height)}: ${e.outerHTML.slice(0, 100)}`),
    );
  }

  test("the command line is on the first screen, each part is one tap away, and targets fit a finger", async ({ playground, page }) => {
    await playground.open();
    await expectInView(playground.command);
    await playground.elect();
    await playground.order("put city Kyoto");
    await playground.button("Next message").tap();
    expect(await smallTargets(page)).toEqual([]);

    const details = playground.panel;
    const store = playground.stage.getByRole("button", { name: /^S3 on the stage/ });
    const things: readonly (readonly [thing: Locator, title: RegExp, action?: string])[] = [
      [store, /^Store 3 — /, "Crash"],
      [playground.stage.getByRole("button", { name: /^MsgApp/ }).last(), /^append /, "Drop"],
      [playground.logs.getByRole("cell", { name: /^Entry 1 on S4/ }), /^Entry 1 on S4/],
    ];
    for (const [thing, title, action] of things) {
      await test.step(`${title}`, async () => {
        if (!action) await playground.openLogs();
        await thing.tap();
        if (action) {
          await expectInView(page.getByRole("menuitem", { name: action, exact: true }));
          expect(await smallTargets(page)).toEqual([]);
          await page.getByRole("menuitem", { name: "Details" }).tap();
        }
        await expectInView(details.getByRole("heading", { name: title }));
        expect(await smallTargets(page)).toEqual([]);
        await playground.button("Close").tap();
        await expect(store).toBeInViewport({ ratio: 1 });
      });
    }
    await playground.button("Menu").tap();
    await playground.button("Events").waitFor();
    expect(await smallTargets(page)).toEqual([]);
    await playground.button("Events").tap();
    await expect(page.getByRole("tab")).toHaveCount(8);
    for (const tab of await page.getByRole("tab").all()) {
      await expectInView(tab);
      await tab.tap();
      await expect(playground.panel).toBeInViewport({ ratio: 1 });
      for (const part of [playground.sentence, playground.button("Tick"), playground.button("Cluster")]) await expectInView(part);
      expect(await smallTargets(page)).toEqual([]);
    }
    await playground.button("Close").tap();

    // A second tap at the same place undoes the first.
    const more = playground.button("More controls");
    const { x, y, width, height } = (await more.boundingBox())!;
    for (const isExpanded of ["false", "true"]) {
      await page.touchscreen.tap(x + width / 2, y + height / 2);
      await expect(more).toHaveAttribute("aria-expanded", isExpanded);
    }
    await playground.button("Actions for S2").press("Enter");
    await expect(page.getByRole("menuitem").first()).toBeFocused();
    expect(await smallTargets(page)).toEqual([]);
    await page.keyboard.press("Escape");
    for (const dialog of ["New run", "Write", "Share", "Search", "Keyboard shortcuts and help"]) {
      await (dialog === "Write" ? playground.button(dialog).tap() : playground.fromPageMenu(dialog));
      await expect(page.getByRole("dialog")).toBeVisible();
      expect(await smallTargets(page)).toEqual([]);
      await page.keyboard.press("Escape");
    }
  });
});
