/** Measures how long the editor of logs takes from a paste of Figure 7 to its answers on the page. */
import { readFileSync } from "node:fs";
import { button, openPage } from "./page.mjs";
import { medians, printRow } from "./table.mjs";

const figure7 = readFileSync("../server/raftplay/testdata/figure-7.txt", "utf8");

/** Runs in the page. Resolves with the times until the document has some words, and until a frame has shown them. */
function paste([text, words]) {
  const field = document.querySelector("dialog[open] textarea");
  const answers = document.querySelector('dialog[open] [aria-label="Answers"]');
  const start = performance.now();
  field.value = text;
  field.dispatchEvent(new Event("input", { bubbles: true }));
  return new Promise((resolve) => {
    const observer = new MutationObserver(() => {
      if (!answers.textContent.includes(words)) return;
      observer.disconnect();
      const answered = performance.now() - start;
      requestAnimationFrame(() => setTimeout(() => resolve({ answered, painted: performance.now() - start })));
    });
    observer.observe(answers, { childList: true, characterData: true, subtree: true });
  });
}

/** A page that has just opened is busy with compiling its core, and with filling its cache. */
const settleMillis = 5_000;

export async function measureGivenLogs(browser, url, rounds) {
  const { answered, painted } = await medians(rounds, async () => {
    const page = await openPage(browser, url);
    await button(page, "Pause").click();
    await button(page, "New run").click();
    await button(page.getByRole("dialog"), "Enter logs").click();
    await page.getByRole("region", { name: "Answers" }).waitFor();
    await page.waitForTimeout(settleMillis);
    const millis = await page.evaluate(paste, [figure7, "a, c and d"]);
    await page.context().close();
    return millis;
  });
  printRow("Figure 7 as the first paste: its answers are in the page (ms)", answered.toFixed(0), "100", answered <= 100);
  printRow("the same, until they are painted (ms)", painted.toFixed(0));
}
