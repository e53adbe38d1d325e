/** Takes those pictures of the manual that no other test comes across. CONTRIBUTING.md lists them all. */
import type { Page } from "@playwright/test";
import { runnerImport } from "vite";
import type * as HandIns from "../tools/testing/handIns";
import { drop, etcdLogs, expect, test } from "./playground";

test.use({ colorScheme: "light", viewport: { width: 1280, height: 800 }, panels: {} });

const picture = { tag: "@picture" };

async function save(page: Page, name: string): Promise<void> {
  await page.mouse.move(700, 20);
  await page.screenshot({ path: `../docs/${name}.png`, animations: "disabled" });
}

test("the docs' animation of a leader's crash", picture, async ({ playground, page }) => {
  await playground.open();
  const leader = await playground.elect();
  await playground.order("put city Kyoto");
  await playground.until("city = Kyoto on all stores");
  await playground.until("0.1 s pass");
  await playground.order(`crash ${leader}`);
  await playground.until("another store leads");
  await playground.until("all stores follow one leader");

  await playground.button("Share").click();
  const dialog = page.getByRole("dialog", { name: "Share this run" });
  await dialog.getByText("Animation", { exact: true }).click();
  await dialog.getByRole("textbox", { name: "From" }).fill("2.045");
  await dialog.getByRole("textbox", { name: "Caption" }).fill("S1 commits a write and crashes. The others elect a new leader.");
  await dialog.getByRole("checkbox", { name: "Logs below the stage" }).uncheck();
  const animation = page.waitForEvent("download");
  await dialog.getByRole("button", { name: "Download animation" }).click();
  await (await animation).saveAs("../docs/leader-crash.gif");
});

test("the docs' picture of the code", picture, async ({ playground, page }) => {
  await playground.open();
  await playground.elect();
  for (const line of ["crash S3", "put city Kyoto"]) await playground.order(line);
  await playground.until("0.3 s pass");
  await playground.order("crash S1");
  // By then, the others no longer wait for S1, but none of them has timed out.
  await playground.until("1.7 s pass");
  await playground.order("restart S3");
  await playground.order("timeout S3");
  await playground.tab("Code");
  await playground.button("Step").click();
  await expect(page.getByRole("button", { name: "Compares the logs" })).toHaveAttribute("aria-current", "true");
  await page.getByRole("tab", { name: "Code" }).focus();
  await save(page, "code");
});

test("the docs' picture of the inside of a store", picture, async ({ playground, page }) => {
  await playground.open();
  const leader = await playground.elect();
  await playground.until("0.2 s pass");
  await playground.order("put city Kyoto");
  await playground.until(`entry 2 is on ${leader}'s disk`);
  await playground.button("Tick").focus();
  await page.keyboard.press("i");
  await expect(page.getByRole("button", { name: /^Callbacks: .*waits for entry 2/ })).toBeVisible();
  await save(page, "inside");
});

test("the docs' picture of explained logs", picture, async ({ playground, page }) => {
  await playground.open();
  await drop(page, etcdLogs("leader-frozen", ["m1", "m2", "m3"]));
  await expect(page.getByRole("region", { name: "What the logs show" })).toContainText("m2 took over from m1");
  await expect(playground.store(/^m1, leader, term 2, paused/)).toBeVisible();
  await save(page, "logs");
});

test("the docs' pictures of the live view", picture, async ({ playground, page }) => {
  await page.goto("./#live");
  const first = await playground.leaderName();
  await playground.ask("put city Kyoto", "ok");
  await playground.order(`crash ${first}`);
  const outage = playground.events.getByRole("button", { name: new RegExp(`${first} stopped answering.* was elected`) });
  await expect(outage).toBeVisible();
  await playground.order(`restart ${first}`);
  await expect(outage).toContainText("came back");
  await expect(page).toHaveTitle(/^Healthy/);
  await playground.order(`transfer ${first}`);
  await expect(playground.events).toContainText(`handed the leadership to ${first}`);
  await playground.order("clients registers 4 200/s");
  await expect(playground.client("4 clients")).toHaveAccessibleName(/(19|20)\d answers a second.*no errors/);
  await save(page, "live");
  await playground.order("clients off");

  await outage.click();
  await page
    .getByRole("button", { name: /^Why did S\d become leader\?$/ })
    .first()
    .click();
  await expect(page.getByRole("region", { name: /^Why/ })).toContainText("has the votes of");
  await save(page, "live-replay");
});

test("the docs' picture of the lesson editor", picture, async ({ playground, page }) => {
  await playground.open();
  await playground.elect();
  await playground.order("crash S1");
  await playground.until("another store leads");
  await playground.fromPageMenu("Make a lesson");
  await playground.button("Add a question").click();
  const text = page.getByRole("textbox", { name: "The lesson, in Markdown" });
  const answers =
    "- [x] Their timers run out.\n  Silence is all that they can see.\n- [ ] S1 tells them.\n  A crashed store sends nothing.";
  const written = (await text.inputValue()).replace("A new lesson", "The leader crashes");
  await text.fill(written.replace(/## What will[^]*is wrong\./, `## How will the others notice a crash of S1?\n\n${answers}`));
  await text.press("ControlOrMeta+Home");
  await expect(page.getByText("Checking your lesson")).toBeVisible();
  await expect(page.getByText("Checked: your lesson")).toBeVisible();
  await save(page, "editor");
});

test("the docs' picture of a grading", picture, async ({ page }) => {
  const { given, handInOf, homework, solutions } = (await runnerImport<typeof HandIns>("./tools/testing/handIns.ts")).module;
  const files = [{ name: "student 7.txt", text: "#handin=cut" }];
  for (const [at, number] of [1, 2, 2, 3, 4, 5, 6].entries()) {
    const answers = [[at % 3 ? "Three" : "Two"], ["Followers", "Candidates"], at === 4 ? [] : [`They overlap (${at}).`]];
    const scripts = solutions.map((solution, task) => [`${(at % 5) + 1} ms\n${(at + task) % 4 ? solution : "get city\n1 s"}`]);
    const student = { name: `Student ${number}`, answers, scripts, madeMillis: Date.UTC(2027, 0, 8, 9 + at) };
    files.push({ name: `week 3 (${at + 1}).txt`, text: await handInOf(given, student) });
  }
  await page.setViewportSize({ width: 1280, height: 680 });
  await page.goto("./#learn");
  await expect(page.getByRole("heading", { name: "Learn Raft" })).toBeVisible();
  await drop(page, [{ name: "week 3.md", text: homework }]);
  await expect(page.getByText("Checked: your lesson")).toBeVisible();
  await drop(page, files);
  await expect(page.getByText("7 hand-ins are judged.")).toBeVisible();
  await save(page, "grading");
});

test.describe(() => {
  // Chat programs show this size without cropping it.
  test.use({
    firstVisit: true,
    colorScheme: "dark",
    viewport: { width: 1200, height: 630 },
    contextOptions: { reducedMotion: "no-preference" },
  });

  test("the picture in the preview of a link", picture, async ({ page }) => {
    await page.goto("./");
    await page.locator("[data-message-id]").first().waitFor();
    // Time stands still for the page, and the heartbeats stop halfway.
    await page.waitForFunction(() => {
      const flights = document.querySelector("main .messages")!.getAnimations({ subtree: true });
      if (flights.length < 4) return false;
      const now = performance.now();
      performance.now = () => now;
      for (const flight of flights) {
        flight.pause();
        flight.currentTime = Number(flight.effect!.getTiming().duration) / 2;
      }
      return true;
    });
    await page.screenshot({ path: "public/preview.png" });
  });
});
