/** Moving around in a real browser. src/places.test.ts tries many more ways without one. */
import { readFileSync } from "node:fs";
import { passTime } from "./clock";
import { drop, expect, test } from "./playground";
import { storedSoFar } from "./storedSoFar";

const released = "../server/raftplay/testdata/version-0.2.0-7426f54a";
const link = readFileSync(`${released}/link.txt`, "utf8").trim();

test("Back, Forward and a reload lead to each place, and nothing of one shows in another", async ({ playground, page }) => {
  const lesson = page.getByRole("region", { name: "Lesson" });
  const confirmation = page.getByRole("region", { name: "Client" }).getByText("S2 crashes.");
  await playground.open();
  await playground.order("crash S2");
  await expect(confirmation).toBeVisible();
  await playground.button("Live cluster").click();
  await expect(page).toHaveTitle("Live cluster – raftplay");
  await expect(confirmation).toBeHidden();

  await page.evaluate((hash) => (location.hash = hash), `${link}).`);
  await expect(page.getByText("Look at S5")).toBeVisible();
  await expect(playground.badge(/^Live · /)).toBeHidden();
  await page.evaluate(() => (location.hash = "#learn/12-figure-8."));
  await expect(lesson).toContainText("Lesson 12");
  await drop(page, [{ name: "mine.md", text: "# Mine\n\nA promise.\n\n```scene\nseed 7\n```\n\nA step.\n" }]);
  await expect(page).toHaveTitle("Mine – raftplay");
  await expect.poll(async () => (await storedSoFar(page)).files).toHaveLength(1);
  await page.reload();
  await expect(lesson).toContainText("A step.");

  await page.goBack();
  await expect(lesson).toContainText("Lesson 12");
  await page.goBack();
  await expect(playground.store(/^S5, down/)).toBeVisible();
  await expect(lesson).toBeHidden();
  await page.goBack();
  await expect(playground.badge(/^Live · /)).toBeVisible();
  await page.goBack();
  await expect(playground.store(/^S2, down/)).toBeVisible();
  await expect(page).toHaveTitle("raftplay");
  await page.goForward();
  await expect(page).toHaveURL(/#live$/);

  await page.goto(`./%23${link.slice(1).replace("=", "%3D")}`);
  await expect(playground.store(/^S5, down/)).toBeVisible();
  await page.evaluate(() => (location.hash = "#lesson/3"));
  await expect(page.getByRole("alert")).toContainText("This page has no place called “#lesson/3”.");
  expect(page.url()).toContain(link);
});

test("in Try both, commands reach the chosen run, and equal runs have no difference", async ({ playground, page }) => {
  await playground.open();
  await playground.elect();
  await playground.button("Branches").click();
  await playground.button("Try both").click();
  const target = page.getByRole("combobox", { name: "Commands go to" });
  const other = (name: RegExp) => page.getByRole("region", { name: "The other run" }).getByRole("button", { name });
  const same = page.getByText("Both runs are the same so far.");
  await expect(target).toHaveValue("both");
  await playground.button("Play").click();
  await playground.button("Pause").waitFor();
  await playground.order("crash S3");
  await expect(other(/^S3.*down/)).toBeVisible();
  await passTime(page, 10);
  await playground.pause();
  // The command comes while the step is still on its way, as on a slow device.
  await playground.command.fill("restart S3");
  await playground.button("Next event").evaluate(
    (next: HTMLElement, line) => {
      next.click();
      (line as HTMLInputElement).form!.requestSubmit();
    },
    await playground.command.elementHandle(),
  );
  await expect(playground.command).toHaveValue("");
  await expect(other(/^S3.*down/)).toBeHidden();
  await expect(same).toBeVisible();

  await target.selectOption("To the other run");
  await playground.order("crash S4");
  await expect(page.getByText(/^First difference, at .*, in the other run: S4 crashes/)).toBeVisible();
  await expect(page.getByRole("heading", { name: "Stores of the other run" })).toBeVisible();
  await expect(playground.store(/^S4, down/)).toBeVisible();
  await target.selectOption("To both runs");
  await expect(playground.store(/^S4, down/)).toBeHidden();
  await playground.send("crash S4");
  await expect(page.getByRole("alert")).toHaveText("In the other run: S4 is already down. In this run, it was done.");
  await expect(same).toBeVisible();
  await target.selectOption("To this run");
  await playground.order("crash S2");
  await expect(page.getByText(/^First difference, at .*, in this run: S2 crashes/)).toBeVisible();
  await expect(other(/^S2.*down/)).toBeHidden();
  await target.selectOption("To the other run");
  await playground.order("crash S2");
  await expect(same).toBeVisible();

  // The comparison ends with the playground, and the other run stays as a branch.
  await playground.order("crash S5");
  await playground.button("Learn").click();
  await expect(page.getByRole("list", { name: "Lessons" })).toBeVisible();
  await page.goBack();
  await expect(playground.store(/^S4, down/)).toBeVisible();
  await expect(target).toBeHidden();
  await expect(playground.button("Branches")).toHaveText("2");
});
