/** Measures what may grow with a session, in Chromium: the time of a typed command, and the memory of a tab that keeps playing. */
import { button, enterCommand, openPage, setSpeed, waitForLeader } from "./page.mjs";
import { median, printRow } from "./table.mjs";

/** So many commands are timed around the 50th, and around the 900th. */
const timedCommands = 30;
const commandsInTurn = 5;
/** For the commands before those. */
const commandsAtOnce = 8;
const playingSeconds = 240;
/** See docs/limits.md. */
const megabytesMax = 700;

/**
 * Runs in the page, and types commands.
 * @param {{ from: number, count: number, atOnce: number }} commands atOnce: how many are entered without waiting for their responses
 * @returns {Promise<number[]>} the milliseconds from each last Enter until the page has painted the response
 */
async function typeInPage({ from, count, atOnce }) {
  const input = document.querySelector('input[aria-label="Command"]');
  const painted = () => new Promise((resolve) => requestAnimationFrame(() => setTimeout(resolve)));
  const millis = [];
  for (let i = from; i < from + count; i++) {
    input.value = `put key${i} value${i}`;
    input.dispatchEvent(new InputEvent("input", { bubbles: true }));
    if (i % atOnce > 0 && i < from + count - 1) {
      input.form.requestSubmit();
      continue;
    }
    await painted();
    const answered = new Promise((resolve) => {
      const observer = new MutationObserver(() => {
        const newest = document.querySelector('[aria-label="Responses"] li');
        if (newest?.textContent.includes(`value${i}`) && !newest.querySelector(".wait")) resolve(observer.disconnect());
      });
      observer.observe(document.body, { subtree: true, childList: true });
    });
    const began = performance.now();
    input.form.requestSubmit();
    await answered;
    await painted();
    millis.push(performance.now() - began);
  }
  return millis;
}

/** A playground that is paused unless commands are typed, so that it does not disturb another one. */
class Typist {
  typed = 0;

  /** @param {import("@playwright/test").Page} page */
  constructor(page) {
    this.page = page;
  }

  /**
   * @param {import("@playwright/test").Browser} browser
   * @param {string} url
   * @returns {Promise<Typist>}
   */
  static async open(browser, url) {
    const page = await openPage(browser, url);
    await waitForLeader(page);
    await setSpeed(page, 10);
    await button(page, "Pause").click();
    return new Typist(page);
  }

  /**
   * @param {number} count
   * @param {number} atOnce
   * @returns {Promise<number[]>} see typeInPage
   */
  async type(count, atOnce = 1) {
    await button(this.page, "Play").click();
    const millis = await this.page.evaluate(typeInPage, { from: this.typed + 1, count, atOnce });
    this.typed += count;
    await button(this.page, "Pause").click();
    return millis;
  }

  /**
   * Begins a new run in the same page, whose code is warm by then.
   * @returns {Promise<void>}
   */
  async restart() {
    await button(this.page, "Reset").click();
    await this.page.getByRole("list", { name: "Responses" }).waitFor({ state: "detached" });
    await button(this.page, "Play").click();
    await waitForLeader(this.page);
    await button(this.page, "Pause").click();
    await this.page.getByRole("button", { name: "Dismiss" }).click();
    this.typed = 0;
  }
}

/**
 * Two tabs are measured in turns, so that changes of the machine's speed affect both.
 * @param {import("@playwright/test").Browser} browser
 * @param {string} url
 * @returns {Promise<{ early: number[], late: number[] }>} the milliseconds of the commands around the 50th and around the 900th
 */
async function typedCommands(browser, url) {
  const [early, late] = [await Typist.open(browser, url), await Typist.open(browser, url)];
  // Both tabs run as much code before they are timed.
  const warmUp = async () => {
    await early.type(900, commandsAtOnce);
    await early.restart();
    await early.type(50 - timedCommands / 2, commandsAtOnce);
  };
  await Promise.all([late.type(900 - timedCommands / 2, commandsAtOnce), warmUp()]);
  const millis = { early: [], late: [] };
  while (millis.late.length < timedCommands) {
    millis.early.push(...(await early.type(commandsInTurn)));
    millis.late.push(...(await late.type(commandsInTurn)));
  }
  for (const { page } of [early, late]) await page.context().close();
  return millis;
}

/** @typedef {(method: string, params?: object) => Promise<any>} Send */

/**
 * Playwright has no DevTools session for workers.
 * @param {import("@playwright/test").CDPSession} devtools
 * @param {string} targetId
 * @returns {Promise<Send>}
 */
async function attach(devtools, targetId) {
  const { sessionId } = await devtools.send("Target.attachToTarget", { targetId });
  let lastId = 0;
  return (method, params) =>
    new Promise((resolve, reject) => {
      const id = ++lastId;
      const receive = (received) => {
        const reply = JSON.parse(received.message);
        if (received.sessionId !== sessionId || reply.id !== id) return;
        devtools.off("Target.receivedMessageFromTarget", receive);
        resolve(reply.result);
      };
      devtools.on("Target.receivedMessageFromTarget", receive);
      devtools.send("Target.sendMessageToTarget", { sessionId, message: JSON.stringify({ id, method, params }) }).catch(reject);
    });
}

/**
 * @param {Send} send
 * @returns {Promise<{ heap: number, buffers: number }>} what a thread holds after a garbage collection, in MB
 */
async function heldBy(send) {
  await send("HeapProfiler.collectGarbage");
  const { usedSize, embedderHeapUsedSize, backingStorageSize } = await send("Runtime.getHeapUsage");
  return { heap: (usedSize + embedderHeapUsedSize) / 1e6, buffers: backingStorageSize / 1e6 };
}

/**
 * @param {Send} send
 * @returns {Promise<number>} the memory of a thread's WebAssembly programs, in MB
 */
async function wasmOf(send) {
  const objectGroup = "memories";
  const { result: prototype } = await send("Runtime.evaluate", { expression: "WebAssembly.Memory.prototype", objectGroup });
  const { objects } = await send("Runtime.queryObjects", { prototypeObjectId: prototype.objectId, objectGroup });
  const functionDeclaration = "function () { return this.reduce((sum, memory) => sum + memory.buffer.byteLength, 0); }";
  const { result } = await send("Runtime.callFunctionOn", { objectId: objects.objectId, functionDeclaration });
  await send("Runtime.releaseObjectGroup", { objectGroup });
  return result.value / 1e6;
}

/**
 * Lets a tab play at full speed, and prints its memory about once a minute, until the page pauses the run.
 * @param {import("@playwright/test").Browser} browser
 * @param {string} url
 * @param {number} seconds
 * @returns {Promise<void>}
 */
async function measureMemory(browser, url, seconds) {
  const page = await openPage(browser, url);
  await waitForLeader(page);
  await enterCommand(page, "clients registers 8");
  await page.waitForFunction(() => document.querySelector('input[aria-label="Command"]').value === "");
  await setSpeed(page, 100);
  const devtools = await page.context().newCDPSession(page);
  const { targetInfos } = await devtools.send("Target.getTargets");
  const toWorker = await attach(devtools, targetInfos.find(({ type }) => type === "worker").targetId);
  const samples = Math.max(2, Math.round(seconds / 60));
  const began = performance.now();
  for (let i = 1; i <= samples; i++) {
    await page.waitForTimeout(began + (1000 * seconds * i) / samples - performance.now());
    const { heap, buffers } = await heldBy((method) => devtools.send(method));
    const [worker, wasm] = [await heldBy(toWorker), await wasmOf(toWorker)];
    const snapshots = worker.heap + worker.buffers;
    const events = Number(/event ([\d,]+)/.exec(await page.locator(".position").innerText())[1].replaceAll(",", ""));
    const playing = await button(page, "Pause").isVisible();
    const total = heap + buffers + wasm + snapshots;
    const passed = ((performance.now() - began) / 1000).toFixed(0);
    const what = `memory at full speed, ${passed} s, ${events.toLocaleString("en")} events${playing ? "" : ", paused"} (MB)`;
    printRow(what, total.toFixed(0), String(megabytesMax), total <= megabytesMax);
    printRow("  page's heap / its buffers / wasm / snapshots", [heap, buffers, wasm, snapshots].map(Math.round).join(" / "));
    if (!playing) break;
  }
  await page.context().close();
}

/**
 * Prints the rows of a long session. `--seconds 600` watches the memory for longer.
 * @param {import("@playwright/test").Browser} browser
 * @param {string} url
 * @returns {Promise<void>}
 */
export async function measureLongSession(browser, url) {
  const millis = await typedCommands(browser, url);
  const [early, late] = [median(millis.early), median(millis.late)];
  printRow("typed command, until its response is shown: 50th / 900th (ms)", `${early.toFixed(0)} / ${late.toFixed(0)}`);
  printRow("the 900th typed command, against the 50th", (late / early).toFixed(2), "1.2", late / early <= 1.2);
  const given = process.argv.indexOf("--seconds");
  await measureMemory(browser, url, given < 0 ? playingSeconds : Number(process.argv[given + 1]));
}
