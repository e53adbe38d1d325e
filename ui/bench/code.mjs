/** Measures the tab Code: how soon it first shows marked lines, and how soon it follows a step. */
import { button, openPage } from "./page.mjs";
import { median, medians, printRow } from "./table.mjs";
import { playLongRun } from "./timeTravel.mjs";

/** Returns the milliseconds from a click on the tab until lines are marked and painted. */
function openTab(page) {
  return page.evaluate(async () => {
    const began = performance.now();
    document.getElementById("tab-code").click();
    const isMarked = () => document.querySelector(".code .source")?.shadowRoot?.querySelector(".ran");
    while (!isMarked()) await new Promise(requestAnimationFrame);
    await new Promise((resolve) => setTimeout(resolve));
    return performance.now() - began;
  });
}

/** Returns, for each press of a key, the milliseconds until the tab has painted the lines of the new event. */
function press(page, key, count) {
  return page.evaluate(
    async ([key, count]) => {
      const [position, tab] = [document.querySelector(".position"), document.querySelector(".code")];
      const millis = [];
      for (let i = 0; i < count; i++) {
        const [before, began] = [position.innerText, performance.now()];
        document.body.dispatchEvent(new KeyboardEvent("keydown", { key, bubbles: true, cancelable: true }));
        do await new Promise(requestAnimationFrame);
        while (position.innerText === before || tab.ariaBusy === "true");
        await new Promise((resolve) => setTimeout(resolve));
        millis.push(performance.now() - began);
      }
      return millis;
    },
    [key, count],
  );
}

export async function measureCode(browser, url, rounds) {
  const { first } = await medians(rounds, async () => {
    const page = await openPage(browser, url);
    await page.getByRole("listitem", { name: /^S\d, leader/ }).waitFor();
    await button(page, "Pause").click();
    await page.getByRole("button", { name: "Tick" }).click();
    // The page loads its other parts and compiles its simulation in the first seconds.
    await page.waitForTimeout(5_000);
    const first = await openTab(page);
    await page.context().close();
    return { first };
  });
  printRow("Code first opens, with an empty cache (ms)", first.toFixed(0), "1000", first <= 1000);

  const page = await playLongRun(browser, url);
  printRow("Code first opens after 100,000 events (ms)", (await openTab(page)).toFixed(0));
  for (const [key, name] of [
    ["ArrowLeft", "back"],
    ["ArrowRight", "forward"],
  ]) {
    const millis = (await press(page, key, 300)).sort((a, b) => a - b);
    printRow(`Code follows a step ${name} there, median (ms)`, median(millis).toFixed(0), "100", median(millis) <= 100);
    printRow("the same, p95 (ms)", millis[285].toFixed(0), "100", millis[285] <= 100);
    printRow("the same, worst (ms)", millis.at(-1).toFixed(0));
  }
  await page.context().close();
}
