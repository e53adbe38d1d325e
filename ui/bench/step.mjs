/** Measures how soon the picture begins to move after a click on Step. */
import { button, enterCommand, openPage } from "./page.mjs";
import { median, printRow } from "./table.mjs";

const startMillisMax = 100;
const electionSteps = 7;
/** The first moment of a put is shown when it is sent. */
const putSteps = 5;

/** Returns the milliseconds until the position changes, once the step has ended. */
async function timeStep(page) {
  const millis = await button(page, "Step").evaluate(async (step) => {
    const position = document.querySelector(".position");
    const numbers = () => position.textContent.match(/\d+/g).join();
    const before = numbers();
    const began = performance.now();
    step.click();
    while (numbers() === before) await new Promise(requestAnimationFrame);
    return performance.now() - began;
  });
  await button(page, "Play").waitFor();
  return millis;
}

export async function measureStep(browser, url, rounds) {
  const page = await openPage(browser, url);
  await button(page, "Pause").click();
  await button(page, "Reset").click();
  await page.getByText(/^event 1 of/).waitFor();
  const first = await timeStep(page);
  const later = [];
  const afterAction = [];
  for (let i = 1; i < electionSteps; i++) later.push(await timeStep(page));
  for (let round = 0; round < rounds; round++) {
    await enterCommand(page, `put a ${round}`);
    await page.waitForFunction((words) => document.querySelector(".sentence").textContent.includes(words), `(a=${round})`);
    afterAction.push(await timeStep(page));
    for (let i = 1; i < putSteps; i++) later.push(await timeStep(page));
  }
  await page.context().close();
  const printMedian = (name, all) => printRow(name, median(all).toFixed(0), String(startMillisMax), median(all) <= startMillisMax);
  printRow("Step begins to move: first use (ms)", first.toFixed(0));
  printMedian("Step begins to move: later (ms)", later);
  printMedian("Step begins to move: right after an action (ms)", afterAction);
}
