/** Enter logs, with the real worker. GivenLogsDialog.test.ts has the details. */
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { figures } from "../src/model/givenLogs/figures";
import { expect, test, violations } from "./playground";
import { slideProblems } from "./slideProblems";

test.use({ viewport: { width: 1280, height: 720 }, panels: {} });

test("Figure 7 takes one paste and three clicks to its repair, and is a run like any other", async ({ page, playground }) => {
  const loaded: string[] = [];
  page.on("request", (request) => /givenlogs/i.test(request.url()) && loaded.push(request.url()));
  await playground.open();
  await playground.openNewRun();
  expect(loaded).toEqual([]);
  await page.getByRole("dialog").getByRole("button", { name: "Enter logs" }).click();
  const dialog = page.getByRole("dialog", { name: "Enter logs" });
  await expect(dialog.getByRole("textbox")).toBeFocused();
  await page.keyboard.insertText(figures["7"]);
  await expect(dialog.getByText("a, c and d", { exact: true })).toBeVisible();
  expect(await violations(page, { part: "dialog[open]" })).toEqual([]);
  // This is also the picture in docs/given-logs.md, which only changes on request.
  if (process.env.RAFTPLAY_PICTURE) await dialog.screenshot({ path: "../docs/given-logs.png" });

  const [picture] = await Promise.all([page.waitForEvent("download"), dialog.getByRole("button", { name: "Save as SVG" }).click()]);
  expect(readFileSync(await picture.path(), "utf8")).toContain("d: 1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 7, 7.");

  await dialog.getByRole("button", { name: "Play" }).click();
  // The stores of the run before had the same ids.
  await expect(playground.stage.locator('[data-store-id="2"]').first()).toContainText(/^\s*a/);
  await playground.pause();
  await playground.until("all logs are equal");
  expect(await playground.leaderName()).toMatch(/^[acd]$/);
  await expect(playground.logs.getByRole("columnheader", { name: /^\d+ to / })).toHaveCount(0);

  await playground.button("Share").click();
  const [run] = await Promise.all([page.waitForEvent("download"), page.getByRole("button", { name: /^(Download|Export)/ }).click()]);
  const summary = execFileSync("../bin/raftplay", ["sim", "run", "--json", "--actions", await run.path()], { encoding: "utf8" });
  await expect(page.getByRole("dialog")).toContainText((JSON.parse(summary) as { hash: string }).hash.slice(0, 12));
});

test("all of Figure 7 can be read in Present", async ({ page }) => {
  await page.goto("./?present#learn/31-figure-7");
  await expect(page.getByRole("table", { name: "Logs" }).getByRole("row").nth(4)).toHaveText(
    /^\s*S4\s*1 *1 *1 *4 *4 *5 *5 *6 *6 *6 *7 *7\s*$/,
  );
  expect(await page.evaluate(slideProblems)).toEqual([]);
});

test("the text is still there after a reload", async ({ page, playground }) => {
  const field = page.getByRole("dialog", { name: "Enter logs" }).getByRole("textbox");
  await playground.open();
  await playground.fromPageMenu("Enter logs");
  await field.fill("S1 (leader): 1 2\nS2: 1");
  await page.reload();
  await playground.fromPageMenu("Enter logs");
  await expect(field).toHaveValue("S1 (leader): 1 2\nS2: 1");
  await expect(page.getByRole("region", { name: "Answers" })).toContainText("There are 2 servers");
});

test("on a phone, the answers have their whole height, and the table stays put when an edit changes them", async ({ page, playground }) => {
  await playground.open();
  await playground.openNewRun();
  await page.getByRole("dialog").getByRole("button", { name: "Enter logs" }).click();
  await page.setViewportSize({ width: 390, height: 664 });
  const dialog = page.getByRole("dialog", { name: "Enter logs" });
  await dialog.getByRole("textbox").fill(figures["7"]);
  const answers = dialog.getByRole("region", { name: "Answers" });
  await expect(answers).toContainText("Only safe entries");
  expect(await answers.evaluate((element) => element.scrollHeight - element.clientHeight)).toBeLessThanOrEqual(1);

  const table = dialog.getByRole("table", { name: "Given logs" });
  await table.getByRole("button", { name: /^Entry 1 of a,/ }).click();
  const before = (await table.boundingBox())!;
  await page.keyboard.press("9");
  await expect(answers).not.toContainText("Only safe entries");
  await expect.poll(async () => Math.abs((await table.boundingBox())!.y - before.y)).toBeLessThan(2);
});
