/** Measures how long each question of "Can this happen?" takes from the click to its shortened find. */
import { button, fromMenu, openPage } from "./page.mjs";
import { median, printRow } from "./table.mjs";

const seeds = 10;
const secondsMax = 10;

async function startRun(page, seed) {
  await button(page, "New run").click();
  const dialog = page.getByRole("dialog");
  await dialog.getByRole("textbox", { name: "Seed" }).fill(String(seed));
  await button(dialog, "Start paused").click();
}

async function ask(page, question) {
  await fromMenu(page, "Can this happen?");
  await button(page.getByRole("dialog"), question).click();
  await button(page, "Stop").or(button(page, "Find another")).waitFor();
}

/** A search that finds nothing takes longer than all others. */
async function timeFind(page, question) {
  await ask(page, question);
  const changeRule = page.getByRole("button", { name: /^Search with a changed rule/ });
  if (await changeRule.isVisible()) await changeRule.click();
  const began = performance.now();
  const status = page.getByRole("tabpanel").getByRole("status");
  const text = await status.filter({ hasText: /^It |^Nothing/ }).textContent({ timeout: 120_000 });
  const seconds = text.startsWith("It") ? (performance.now() - began) / 1000 : Infinity;
  await button(page, "Close the search").click();
  return { seconds, commands: Number(/takes (\d+)/.exec(text)?.[1] ?? 0) };
}

/** Returns the runs a second of a search that goes on to its end. */
async function measureFutileSearch(page) {
  await startRun(page, 1);
  await fromMenu(page, "Can this happen?");
  await page.getByRole("dialog").getByRole("textbox").fill("two stores lead in the same term");
  await button(page.getByRole("dialog"), "Find").click();
  const began = performance.now();
  const text = await page
    .getByRole("status")
    .filter({ hasText: /^Nothing was found/ })
    .textContent({ timeout: 120_000 });
  return Number(/[\d,]+/.exec(text)[0].replaceAll(",", "")) / ((performance.now() - began) / 1000);
}

export async function measureFind(browser, url) {
  const page = await openPage(browser, url);
  await fromMenu(page, "Can this happen?");
  await page.getByRole("dialog").getByRole("listitem").first().waitFor();
  const questions = await page.getByRole("dialog").getByRole("listitem").allTextContents();
  await page.keyboard.press("Escape");
  for (const question of questions) {
    const finds = [];
    for (let seed = 1; seed <= seeds; seed++) {
      await startRun(page, seed);
      finds.push(await timeFind(page, question));
    }
    const seconds = finds.map((find) => find.seconds);
    const middle = median(seconds);
    const details = `slowest ${Math.max(...seconds).toFixed(1)}, ${median(finds.map((find) => find.commands))} commands`;
    printRow(`${question} (s; ${details})`, middle.toFixed(1), String(secondsMax), middle <= secondsMax);
  }
  printRow("a search that finds nothing (runs/s)", (await measureFutileSearch(page)).toFixed(0));
  await page.context().close();
}
