/** Measures how long the page takes to grade a zip file of hand-ins, and whether it responds meanwhile. */
import { runnerImport } from "vite";
import { button, openPage } from "./page.mjs";
import { printRow } from "./table.mjs";

/**
 * No two attempts are equal, so each has to be played. Each student has solved two tasks, and has failed twice at the third.
 * @param {typeof import("../tools/testing/handIns")} fixtures
 * @param {number} count
 * @returns {Promise<Record<string, string>>} the files, as Moodle names them
 */
async function makeClass({ given, handInOf, solutions }, count) {
  const files = {};
  for (let at = 1; at <= count; at++) {
    const scripts = solutions.map((solution, task) =>
      (at % 3 === task ? ["get city\n1 s", "crash S5\nget city\n6 s"] : [solution]).map((script) => `${at} ms\n${script}`),
    );
    const answers = [["Three"], ["Followers"], [`They overlap in ${at} ways.`]];
    files[`Student ${at}_${at}_assignsubmission_file_/week 3.txt`] = await handInOf(given, { name: `Student ${at}`, answers, scripts });
  }
  return files;
}

/**
 * Runs in the page.
 * @returns {void}
 */
function watchLongTasks() {
  globalThis.longestMillis = 0;
  const note = (list) =>
    (globalThis.longestMillis = Math.max(globalThis.longestMillis, ...list.getEntries().map(({ duration }) => duration)));
  new PerformanceObserver(note).observe({ type: "longtask" });
}

/**
 * @param {import("@playwright/test").Browser} browser
 * @param {string} url
 * @returns {Promise<void>}
 */
export async function measureGrading(browser, url) {
  const { module: fixtures } = await runnerImport("./tools/testing/handIns.ts");
  const files = Object.entries(await makeClass(fixtures, 600));
  const grade = async (count) => {
    const buffer = Buffer.from(await fixtures.zipOf(Object.fromEntries(files.slice(0, count))));
    const page = await openPage(browser, `${url}#learn`);
    await page.locator("input[accept]").setInputFiles({ name: "week 3.md", mimeType: "", buffer: Buffer.from(fixtures.homework) });
    await page.getByText("Checked: your lesson").waitFor();
    for (const name of ["Share", "Grade hand-ins"]) await button(page, name).click();
    await button(page, "Choose files…").waitFor();
    await page.evaluate(watchLongTasks);
    const began = performance.now();
    await page.locator("main input[type=file]").setInputFiles({ name: "all.zip", mimeType: "", buffer });
    const isDone = (text) => document.querySelector("main [role=status]").textContent.includes(text);
    await page.waitForFunction(isDone, `${count} hand-ins are judged`, { polling: 100, timeout: 0 });
    const seconds = (performance.now() - began) / 1000;
    const longestMillis = await page.evaluate(() => globalThis.longestMillis);
    await page.context().close();
    return { seconds, longestMillis };
  };
  const [few, many] = [await grade(60), await grade(600)];
  printRow("grading 60 hand-ins with three tasks (s)", few.seconds.toFixed(1), "20", few.seconds < 20);
  printRow("600 of them, as a multiple of that", (many.seconds / few.seconds).toFixed(1), "10", many.seconds <= 10 * few.seconds);
  printRow("the longest time without a response, with 60 (ms)", few.longestMillis.toFixed(0), "200", few.longestMillis <= 200);
  printRow("the same with 600 (ms)", many.longestMillis.toFixed(0), "200", many.longestMillis <= 200);
}
