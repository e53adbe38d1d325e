/** Measures the page in Chromium: its cold start, and the main thread during playback. */

/** Opens the playground, as on a second visit, with the panel and all playback controls. initScript runs in the page before its own scripts. */
export async function openPage(browser, url, initScript) {
  const context = await browser.newContext({ viewport: { width: 1440, height: 900 } });
  const page = await context.newPage();
  await page.addInitScript(() => localStorage.setItem("raftplay", JSON.stringify({ tab: "events", panels: { more: true } })));
  if (initScript) await page.addInitScript(initScript);
  await page.goto(url);
  return page;
}

/** The positions of the slider, by the factor by which time then passes. */
const speedPositions = { 10: "10", 100: "13" };

export const setSpeed = (page, factor) => page.getByRole("slider", { name: "Speed" }).fill(speedPositions[factor]);
export const button = (page, name) => page.getByRole("button", { name, exact: true });
export const fromMenu = (page, name) => button(page, "Menu").click().then(() => button(page, name).click());
export const waitForLeader = (page) => page.getByRole("list", { name: "Stores" }).getByRole("listitem", { name: /, leader, / }).waitFor();

export async function enterCommand(page, command) {
  const line = page.getByRole("textbox", { name: "Command", exact: true });
  await line.fill(command);
  await line.press("Enter");
}

/** Lets the page measure what it takes to show a change: its scripts, style, layout and paint, without waiting for the next frame. */
export function addFrameTimer(page) {
  return page.evaluate(() => {
    /** The time that the next frame takes. */
    const paint = () =>
      new Promise((resolve) =>
        requestAnimationFrame(() => {
          const began = performance.now();
          const channel = new MessageChannel();
          channel.port1.onmessage = () => resolve(performance.now() - began);
          channel.port2.postMessage(0);
        }),
      );
    globalThis.frameMillis = async (change) => {
      const began = performance.now();
      change();
      await new Promise((resolve) => queueMicrotask(resolve));
      const scripts = performance.now() - began;
      return scripts + (await paint());
    };
  });
}

/** Runs in the page, and records when the first step is possible. */
function recordFirstStep() {
  const checkButton = () => {
    const button = [...document.querySelectorAll("button")].find((b) => b.getAttribute("aria-label") === "Next event" || b.textContent?.trim() === "Next event");
    if (button && !button.disabled && button.getAttribute("aria-disabled") !== "true") {
      globalThis.firstStepMillis = performance.now();
      return;
    }
    setTimeout(checkButton, 4);
  };
  document.addEventListener("DOMContentLoaded", checkButton);
}

/** Returns the milliseconds from navigation to the first paint and to the first possible step, without a cache. */
export async function coldStart(browser, url) {
  const page = await openPage(browser, url, recordFirstStep);
  const stepMillis = await (await page.waitForFunction(() => globalThis.firstStepMillis)).jsonValue();
  const paintMillis = await page.evaluate(() => performance.getEntriesByName("first-contentful-paint")[0]?.startTime ?? 0);
  await page.context().close();
  return { stepMillis, paintMillis };
}

/** Returns how many frames pass between a click on Pause and the pause, at 100×, for each of several clicks. */
export async function pauseFrames(browser, url, clicks) {
  const page = await openPage(browser, url);
  await setSpeed(page, 100);
  const frames = [];
  while (frames.length < clicks) {
    await page.waitForTimeout(700);
    const count = async (pause) => {
      let passed = 0;
      for (pause.click(); pause.getAttribute("aria-label") !== "Play"; passed++) await new Promise(requestAnimationFrame);
      return passed;
    };
    frames.push(await button(page, "Pause").evaluate(count));
    await button(page, "Play").click();
  }
  await page.context().close();
  return frames;
}

const categories = ["toplevel", "devtools.timeline", "devtools.timeline.frame", "disabled-by-default-devtools.timeline.frame"];
const settleMillis = 2_000;
const traceMillis = 10_000;

/** Measures ten seconds of playback with Chromium's tracing, after the page has settled. slowdown: of the processor, by Chromium. */
export async function playback(browser, url, slowdown = 1) {
  const page = await openPage(browser, url);
  const devtools = await page.context().newCDPSession(page);
  await devtools.send("Emulation.setCPUThrottlingRate", { rate: slowdown });
  await waitForLeader(page);
  await page.waitForTimeout(settleMillis);
  await browser.startTracing(page, { categories });
  const until = Date.now() + traceMillis;
  for (let i = 0; Date.now() < until; i++) {
    await enterCommand(page, `put key-${i} value-${i}`);
    await page.waitForTimeout(1_500);
  }
  const trace = JSON.parse((await browser.stopTracing()).toString());
  await page.context().close();
  return summarize(trace.traceEvents);
}

/** Measures ten seconds of Figure 8 in Present, with each press as soon as the picture has stopped. */
export async function presentation(browser, url) {
  const page = await openPage(browser, `${url}?present`);
  await page.setViewportSize({ width: 1920, height: 1080 });
  await page.getByText("No store leads.").waitFor();
  await fromMenu(page, "Scenes");
  await page.getByRole("button", { name: /^Figure 8/ }).click();
  await page.getByRole("heading", { name: /three of five disks/ }).waitFor();
  await page.waitForTimeout(settleMillis);
  await browser.startTracing(page, { categories });
  for (const until = Date.now() + traceMillis; Date.now() < until; ) {
    await page.keyboard.press("PageDown");
    await page.waitForFunction(() => !document.querySelector("[aria-busy=true]"), null, { polling: 300 });
  }
  const trace = JSON.parse((await browser.stopTracing()).toString());
  await page.context().close();
  return summarize(trace.traceEvents);
}

/** Measures ten seconds of a page that plays by itself. */
export async function traceFrames(browser, page) {
  await page.waitForTimeout(settleMillis);
  await browser.startTracing(page, { categories });
  await page.waitForTimeout(traceMillis);
  return summarize(JSON.parse((await browser.stopTracing()).toString()).traceEvents);
}

function summarize(events) {
  const main = mainThread(events);
  const mainEvents = events.filter((e) => e.pid === main.pid && e.tid === main.tid);
  const tasks = mainEvents.filter((e) => e.ph === "X" && e.name === outermostTask).map((e) => ({ at: e.ts, micros: e.dur ?? 0, workMicros: e.tdur ?? 0 }));
  // The main thread has nothing to do in most of the browser's frames.
  const starts = events.filter((e) => e.name === "BeginFrame" && e.pid === main.pid).map((e) => e.ts).sort((a, b) => a - b);
  const work = workPerFrame(tasks, starts).sort((a, b) => a - b);
  const count = (name) => events.filter((e) => e.name === name && e.pid === main.pid).length;
  const drawn = count("DrawFrame");
  const dropped = events.filter((e) => e.name === "DroppedFrame" && e.pid === main.pid);
  return {
    workMillisP95: work[Math.floor(work.length * 0.95)] / 1000,
    workMillisMedian: work[work.length >> 1] / 1000,
    workMillisPerSecond: tasks.reduce((sum, t) => sum + t.workMicros, 0) / traceMillis,
    // As the browser counts: in most of these frames the messages moved, and only the rest of the page was late.
    droppedPercent: (100 * dropped.length) / Math.max(1, drawn),
    stillPercent: (100 * dropped.filter((e) => !e.args.hasPartialUpdate).length) / Math.max(1, drawn),
    longTasks: tasks.filter((t) => t.micros > 50_000).length,
    longestMillis: Math.max(...tasks.map((t) => t.micros)) / 1000,
    frames: drawn,
  };
}

/** The outermost tasks. Tasks nested in them would be counted twice. */
const outermostTask = "ThreadControllerImpl::RunTask";

/** Returns, for each frame, the processor time in microseconds of the tasks that started during it. Other programs do not matter. */
function workPerFrame(tasks, starts) {
  const sums = new Array(Math.max(0, starts.length - 1)).fill(0);
  let frame = 0;
  for (const task of tasks.sort((a, b) => a.at - b.at)) {
    while (frame + 1 < starts.length && task.at >= starts[frame + 1]) frame++;
    if (task.at >= starts[0] && frame < sums.length) sums[frame] += task.workMicros;
  }
  return sums;
}

/** Returns the thread with the most frames, which is the page's main thread. */
function mainThread(events) {
  const frames = new Map();
  for (const e of events) {
    if (e.name !== "BeginMainThreadFrame") continue;
    const key = `${e.pid}/${e.tid}`;
    frames.set(key, (frames.get(key) ?? 0) + 1);
  }
  const [key] = [...frames].sort((a, b) => b[1] - a[1])[0] ?? ["0/0"];
  const [pid, tid] = key.split("/").map(Number);
  return { pid, tid };
}
