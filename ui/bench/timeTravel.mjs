/** Measures how fast the page goes back and forth in a long run, in Chromium. */
import { build, preview } from "vite";
import { addFrameTimer, button, enterCommand, openPage, setSpeed } from "./page.mjs";

const eventsMin = Number(process.env.EVENTS ?? 100_000);
const jumps = Number(process.env.JUMPS ?? 120);

/** Opens the page and plays a run of 100,000 events with busy clients. */
export async function playLongRun(browser, url) {
  const page = await openPage(browser, url);
  await button(page, "Pause").waitFor();
  await enterCommand(page, "clients registers 8");
  await setSpeed(page, 100);
  await page.waitForFunction((min) => Number(/event ([\d,]+)/.exec(document.querySelector(".position").innerText)[1].replaceAll(",", "")) > min, eventsMin, { timeout: 0 });
  await button(page, "Pause").click();
  await openChart(page, "Messages");
  const zoomOut = page.getByRole("button", { name: "Zoom out" });
  while (await zoomOut.isEnabled()) await zoomOut.click();
  await page.waitForTimeout(1_000);
  await addFrameTimer(page);
  return page;
}

/** Opens a tab with its zoomable chart. */
export async function openChart(page, name) {
  await page.getByRole("tab", { name }).click();
  const toTimeline = page.getByRole("button", { name: "Show timeline" });
  // The content of a tab is loaded on demand.
  await toTimeline.or(page.locator(".time-chart")).first().waitFor();
  if (await toTimeline.isVisible()) await toTimeline.click();
}

/** Drags the playhead to random instants. Returns the milliseconds that the page takes for each. */
export async function scrub(page) {
  await page.locator(".time-chart .track").waitFor();
  return page.evaluate(async (count) => {
    const track = document.querySelector(".time-chart .track");
    const box = track.getBoundingClientRect();
    track.setPointerCapture = () => {};
    const send = (type, clientX) =>
      track.dispatchEvent(new PointerEvent(type, { clientX, clientY: box.bottom - 8, pointerId: 1, pointerType: "mouse", button: 0, buttons: 1, bubbles: true }));
    const playhead = () => document.querySelector(".position").innerText;
    const end = box.left + box.width * 0.9;
    send("pointerdown", end);
    send("pointermove", end - 9);
    const millis = [];
    for (let i = 0, at = 7; millis.length < count && i < 10 * count; i++) {
      at = (at * 48_271) % 2_147_483_647;
      const before = playhead();
      const took = await globalThis.frameMillis(() => send("pointermove", box.left + 60 + (at % Math.floor(end - box.left - 60))));
      if (playhead() !== before) millis.push(took);
    }
    send("pointerup", end);
    return millis;
  }, jumps);
}

/** Steps back with the log table and the event list open. Returns, for each step, the milliseconds from the key until the page has painted it. */
export async function stepBack(page) {
  await page.getByRole("tab", { name: "Events" }).click();
  await page.getByRole("table", { name: "Logs" }).waitFor();
  return page.evaluate(async (count) => {
    const position = document.querySelector(".position");
    const millis = [];
    for (let i = 0; i < count; i++) {
      const changed = new Promise((resolve) => {
        const observer = new MutationObserver(() => resolve(observer.disconnect()));
        observer.observe(position, { subtree: true, characterData: true, childList: true });
      });
      const began = performance.now();
      document.body.dispatchEvent(new KeyboardEvent("keydown", { key: "ArrowLeft", bubbles: true, cancelable: true }));
      await changed;
      millis.push(performance.now() - began + (await globalThis.frameMillis(() => {})));
    }
    return millis;
  }, jumps);
}

/**
 * Measures the simulation without the page around it: the milliseconds until the core is ready at a random instant, and until a second
 * world is.
 */
export async function followSpeeds(browser) {
  const outDir = "build/bench";
  const input = { core: "bench/core.ts" };
  const rolldownOptions = { input, preserveEntrySignatures: "strict", output: { entryFileNames: "[name].js" } };
  await build({ configFile: "vite.config.ts", logLevel: "error", build: { outDir, copyPublicDir: false, rolldownOptions } });
  const server = await preview({ configFile: "vite.config.ts", logLevel: "error", build: { outDir }, preview: { port: 8380 } });
  const page = await browser.newPage();
  try {
    await page.route("**/blank", (route) => route.fulfill({ contentType: "text/html", body: "<!doctype html>" }));
    await page.goto(`${server.resolvedUrls.local[0]}blank`);
    return await page.evaluate(measureFollowing, { eventsMin, jumps });
  } finally {
    await page.close();
    await server.close();
  }
}

async function measureFollowing({ eventsMin, jumps }) {
  const { Simulation, StateViewer } = await import("/core.js");
  const until = async (isTrue) => {
    while (!isTrue()) await new Promise((resolve) => setTimeout(resolve, 20));
  };
  const view = new StateViewer();
  const simulation = new Simulation(view);
  simulation.start();
  await until(() => view.state.hello);
  await simulation.send({ case: "reset", value: { run: { config: view.state.hello.configDefault } } });
  const workload = { kind: 1, clients: 8, objects: 3, thinkMicros: 100_000n, timeoutMicros: 500_000n, attemptsMax: 5 };
  await simulation.send({ case: "act", value: { action: { action: { case: "setWorkloads", value: { workloads: [workload] } } } } });
  await simulation.send({ case: "play", value: { pace: 2, speedPpm: 100_000_000n } });
  await until(() => view.state.cluster.seq > eventsMin);
  await simulation.send({ case: "pause", value: {} });
  /** The core's reply comes from the instant that the page shows. */
  const ready = (core) => core.send({ case: "exportRun", value: {} });
  const millis = { ready: [], fork: [] };
  for (let i = 0, at = 7; i < jumps; i++) {
    at = (at * 48_271) % 2_147_483_647;
    const began = performance.now();
    await simulation.send({ case: "seek", value: { seq: BigInt(1 + (at % eventsMin)) } });
    await ready(simulation);
    millis.ready.push(performance.now() - began);
    if (i % 10 > 0) continue;
    const forkBegan = performance.now();
    const fork = await simulation.fork(new StateViewer());
    await ready(fork);
    millis.fork.push(performance.now() - forkBegan);
    fork.stop();
  }
  simulation.stop();
  return millis;
}

/** Pans and zooms a chart that shows almost the whole run. Returns the milliseconds that the page takes for each change. */
export async function panAndZoom(page, chart) {
  await openChart(page, chart);
  await page.locator(".time-chart").waitFor();
  return page.evaluate(async (count) => {
    const chart = document.querySelector(".time-chart");
    const box = chart.getBoundingClientRect();
    const wheel = (init) => chart.dispatchEvent(new WheelEvent("wheel", { clientX: box.left + box.width / 2, clientY: box.top + 60, ctrlKey: true, cancelable: true, ...init }));
    const moves = [{ deltaY: -12 }, { deltaX: 9 }, { deltaX: -9 }, { deltaY: 12 }];
    const millis = [];
    for (let i = 0; i < count; i++) millis.push(await globalThis.frameMillis(() => wheel(moves[i % moves.length])));
    return millis;
  }, jumps);
}
