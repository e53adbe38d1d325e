import { existsSync } from "node:fs";
import type { Page, Route } from "@playwright/test";
import { firstMinute, firstVisit, visitBytesMax } from "../bench/firstVisit.mjs";
import { read, whileTimePasses } from "./clock";
import { playIntroduction } from "./introduction";
import { expect, test, violations } from "./playground";

/** Returns the requests for the core, which the test has to answer. */
async function holdCore(page: Page): Promise<Route[]> {
  const held: Route[] = [];
  await page.route(/raftplay-.*\.wasm$/, (route) => void held.push(route));
  return held;
}

test.describe("the introduction", () => {
  test.use({ firstVisit: true });

  test("is played to its end before the rest of the page has arrived, and its dare waits for the core", async ({ page, playground }) => {
    const core = await holdCore(page);
    const rest = new Promise<Route>((resolve) => void page.route(/assets\/page-.*\.js$/, resolve));
    await page.goto("./");
    await expect(page.getByRole("banner")).toContainText(/raftplay.*Raft/);
    expect(await violations(page)).toEqual([]);
    await playIntroduction(page);
    await expect(page.getByText("Can you make two leaders?")).toBeVisible();
    expect(await violations(page)).toEqual([]);
    expect(core).toEqual([]);

    await playground.button("Let me try things").click();
    await expect(page.getByRole("status")).toHaveText("Loading…");
    await (await rest).continue();
    await expect(page.getByRole("progressbar", { name: /download/ })).toBeVisible();
    // The reader's cluster stays in view until the playground has the same.
    await expect(page.getByRole("button", { name: /^S3 on the stage.*leader/ })).toBeVisible();
    await expect(playground.button("Step")).toBeHidden();
    await expect.poll(() => core.length).toBe(1);
    await core[0].continue();
    await playground.button("Step").waitFor();
    expect(await page.getByRole("button", { name: /^S3 on the stage.*leader/ }).count()).toBe(1);
    await expect(page.getByRole("region", { name: "Client" })).toContainText("Can you make two leaders?");
  });

  test("makes way for the page's explanation if the core cannot be loaded", async ({ page, playground, consoleLog }) => {
    consoleLog.allow(/ERR_FAILED/);
    await page.route(/raftplay-.*\.wasm$/, (route) => route.abort());
    await page.goto("./");
    await playIntroduction(page);
    await playground.button("Let me try things").click();
    await expect(page.getByText("The simulation could not be loaded")).toBeVisible();
    await expect(playground.button("Skip")).toHaveCount(0);
  });

  test("has a dare that returns after other actions, and ends with the action after the leader is cut off", async ({
    page,
    playground,
  }) => {
    await page.setViewportSize({ width: 390, height: 664 });
    await page.goto("./");
    await playIntroduction(page);
    await playground.button("Let me try things").click();
    const dare = page.getByRole("status").filter({ hasText: "two leaders" });
    await expect(dare).toContainText("Can you make two leaders?");
    await playground.atStore("S2", "Crash");
    await expect(dare).toHaveCount(0);
    await whileTimePasses(page, () => expect(dare).toContainText("takes more running stores"));
    await playground.atStore("S1", "Restart");
    await whileTimePasses(page, () => expect(dare).toContainText("a leader that is cut off"));
    await expect(dare).toBeInViewport({ ratio: 1 });

    await playground.atStore("S3", "Cut off");
    await whileTimePasses(page, () => expect(dare).toContainText("You have made two leaders."));
    await expect(dare).toBeInViewport({ ratio: 1 });
    await expect(page.getByRole("button", { name: /on the stage.*leader/ })).toHaveCount(2);
    await playground.atStore("S3", "Reconnect");
    await expect(dare).toHaveCount(0);
  });

  test("stands still with reduced motion, and only a click on S1 crashes a store", async ({ page }) => {
    await page.clock.install();
    await page.goto("./");
    const store = (id: number) => page.getByRole("button", { name: new RegExp(`^S${id} on the stage`) });
    await store(2).click();
    for (let millis = 0; millis < 1000; millis += 100) {
      await page.clock.runFor(100);
      expect(await page.locator("[data-message-id]").count()).toBe(0);
    }
    await expect(page.getByRole("button", { name: /on the stage.*down/ })).toHaveCount(0);
    await expect(page.getByRole("menu")).toHaveCount(0);
    await store(1).click();
    await expect(store(1)).toHaveAccessibleName(/down/);
  });

  test("explains a log that is pasted on it", async ({ page }) => {
    await page.goto("./");
    await page.getByRole("button", { name: "Crash S1" }).waitFor();
    await page.evaluate(() => {
      const clipboardData = new DataTransfer();
      clipboardData.setData(
        "text",
        `{"level":"warn","ts":"2026-04-07T09:00:01.000Z","msg":"rejected connection","error":"tls: x509: certificate has expired"}`,
      );
      document.body.dispatchEvent(new ClipboardEvent("paste", { clipboardData, bubbles: true }));
    });
    await expect(page.getByRole("region", { name: "What the logs show" })).toContainText("certificate");
  });

  test.describe("with motion", () => {
    test.use({ contextOptions: { reducedMotion: "no-preference" } });

    test("has heartbeats again and again, and its stage never shows a word that it does not explain", async ({ page }) => {
      const words = new Set<string>();
      await page.exposeFunction("noteText", (text: string) => text.match(/#|\p{L}{2,}/gu)?.forEach((word) => words.add(word)));
      await page.addInitScript(() => {
        const { noteText } = window as unknown as { noteText(text: string): void };
        const read = (): void => noteText(document.querySelector("main")?.innerText ?? "");
        new MutationObserver(read).observe(document, { subtree: true, childList: true, characterData: true });
      });
      await page.goto("./");
      for (let round = 0; round < 3; round++) {
        await page.waitForFunction(() => document.querySelector("[data-message-id]"));
        await page.waitForFunction(() => !document.querySelector("[data-message-id]"));
      }
      await playIntroduction(page);
      const ofClient = "You put get city Kyoto Lima ok from after ms µs no answer yet waiting for";
      const explained = `leader follower candidate down voted vote votes of needs ${ofClient}`.split(" ");
      expect([...words]).toContain("candidate");
      expect([...words].filter((word) => !explained.includes(word))).toEqual([]);
    });
  });
});

test("a first visit keeps its budget of bytes, headers included", async ({ browser, baseURL }) => {
  test.skip(!existsSync("../static/dist/index.html.br"), "The page is not built with brotli: run `make build`.");
  const { bytes } = await firstVisit(browser, Number(new URL(baseURL!).port), firstMinute);
  expect(bytes).toBeLessThanOrEqual(visitBytesMax);
});

test("a lesson takes clicks before the core has arrived, and a step back waits for it", async ({ page, playground }) => {
  const held = await holdCore(page);
  await page.goto("./#learn/first-minute");
  // While the step plays, this button skips ahead, which would need the core.
  await playground.button("Crash S1").waitFor();
  await read(page);
  await playground.button("Crash S1").click();
  await expect(page.getByRole("button", { name: /^S1 on the stage.*down/ })).toBeVisible();
  await expect(page.getByRole("progressbar")).toHaveCount(0);
  await playground.button("Back").click();
  await expect(page.getByRole("progressbar", { name: /download/ })).toBeVisible();
  await held[0].continue();
  await expect(page.getByRole("button", { name: /^S1 on the stage.*leader/ })).toBeVisible();
  await expect(page.getByRole("progressbar")).toHaveCount(0);
  expect(held).toHaveLength(1);
});

test("the playground keeps a command while the download of the core fails and is repeated", async ({ page, playground }) => {
  const held = await holdCore(page);
  await page.goto("./");
  await expect(page.getByRole("progressbar", { name: /download/ })).toBeVisible();
  await playground.command.fill("put city Oslo");
  await playground.command.press("Enter");
  await held[0].fulfill({ contentType: "text/html", body: "<h1>Log in to use this network</h1>" });
  await expect(page.getByRole("alert")).toContainText("could not be loaded (the file is incomplete or damaged)");
  await expect(playground.command).toHaveValue("put city Oslo");
  await playground.button("Try again").press("Enter");
  await expect.poll(() => held.length).toBe(2);
  await held[1].continue();
  await expect(playground.answers).toContainText("Oslo");
  await expect(page.getByRole("alert")).toHaveCount(0);
});
