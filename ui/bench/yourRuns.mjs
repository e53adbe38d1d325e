/** Measures what saving costs during playback, and how fast a long list of runs opens. */
import { readFileSync } from "node:fs";
import { button, enterCommand, fromMenu, openPage, setSpeed, traceFrames } from "./page.mjs";
import { median, printRow } from "./table.mjs";
import { playLongRun } from "./timeTravel.mjs";

const runsListed = 500;
const turns = 3;

/**
 * Runs in the page. Without saving, no transaction ever begins.
 * @param {boolean} isOn
 * @returns {void}
 */
function setSaving(isOn) {
  globalThis.transaction ??= IDBDatabase.prototype.transaction;
  const refuse = () => {
    throw new DOMException("", "SecurityError");
  };
  IDBDatabase.prototype.transaction = isOn ? globalThis.transaction : refuse;
}

/**
 * Two pages with the same long run take turns. A page that has failed to save its events does not try again, so each keeps its setting.
 * @param {import("@playwright/test").Browser} browser
 * @param {string} url
 * @returns {Promise<void>}
 */
async function measureSaving(browser, url) {
  const pages = [await playLongRun(browser, url), await playLongRun(browser, url)];
  const dropped = [[], []];
  for (const [at, page] of pages.entries()) {
    await page.evaluate(setSaving, at === 0);
    await page.getByRole("tab", { name: "Events" }).click();
    await page.getByRole("slider", { name: "Speed" }).fill("7");
  }
  for (let turn = 0; turn < 2 * turns; turn++) {
    const page = pages[turn % 2];
    await button(page, "Play").click();
    dropped[turn % 2].push((await traceFrames(browser, page)).droppedPercent);
    await button(page, "Pause").click();
  }
  const [saving, without] = dropped.map(median);
  printRow("playback after 100,000 events: dropped frames without saving (%)", without.toFixed(1));
  printRow("the same, with saving (%)", saving.toFixed(1), "no more", saving <= without);

  const began = Date.now();
  await pages[0].reload();
  await pages[0].getByText(/^event \d{3},\d{3}/).waitFor();
  printRow("a reload shows that run again (ms)", Date.now() - began);
  for (const page of pages) await page.context().close();
}

/**
 * Runs in the page.
 * @returns {Promise<number>} the milliseconds from the click until the first rows are painted
 */
async function openList() {
  const opener = [...document.querySelectorAll("button")].find((each) => each.textContent.trim() === "Your runs");
  const began = performance.now();
  opener.click();
  while (!document.querySelector('[aria-label="Your runs"] li')) await new Promise(requestAnimationFrame);
  await new Promise((resolve) => requestAnimationFrame(() => setTimeout(resolve)));
  return performance.now() - began;
}

/**
 * @param {import("@playwright/test").Browser} browser
 * @param {string} url
 * @param {number} rounds
 * @returns {Promise<void>}
 */
async function measureList(browser, url, rounds) {
  const page = await openPage(browser, url);
  await button(page, "Pause").waitFor();
  await setSpeed(page, 10);
  for (const command of ["put city Kyoto", "crash S1", "partition S2 S3", "get city"]) await enterCommand(page, command);
  await button(page, "Pause").click();
  await fromMenu(page, "Your runs");
  const saved = page.waitForEvent("download");
  await button(page, "Save all your work as a file").click();
  const file = JSON.parse(readFileSync(await (await saved).path(), "utf8"));
  file.work = Array.from({ length: runsListed }, (_, at) => ({
    ...file.work[0],
    id: `run${at}`,
    stamp: `${at}`,
    changedMillis: Date.now() - at * 60_000,
  }));
  await page.locator("input[type=file]").setInputFiles({ name: "work.json", mimeType: "", buffer: Buffer.from(JSON.stringify(file)) });
  await page.getByText(`${runsListed} pieces of work were added`).waitFor();
  const millis = [];
  while (millis.length < rounds) {
    await page.reload();
    await button(page, "Play").waitFor();
    await page.waitForTimeout(2_000);
    await button(page, "Menu").click();
    await button(page, "Your runs").waitFor();
    millis.push(await page.evaluate(openList));
  }
  printRow(`Your runs opens with ${runsListed} runs, median (ms)`, median(millis).toFixed(0), "200", median(millis) <= 200);
  await page.context().close();
}

/**
 * @param {import("@playwright/test").Browser} browser
 * @param {string} url
 * @param {number} rounds
 * @returns {Promise<void>}
 */
export async function measureWork(browser, url, rounds) {
  await measureList(browser, url, rounds);
  await measureSaving(browser, url);
}
