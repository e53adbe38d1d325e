/** Measures a first visit on a slow network. With --waterfall, it also prints each request. */
import { once } from "node:events";
import { connect, createServer } from "node:net";

/** 1.6 Mbit/s. */
const bytesPerMilli = 200;
const roundTripMillis = 150;
const packetBytes = 1460;

/** The budget for all that a browser receives on a first visit until the core runs. */
export const visitBytesMax = 2_200_000;

/**
 * A network in front of the server. Unlike the browser's own throttling, it also slows down workers and the service worker. A connection
 * takes a round trip to open, and all connections take turns with their packets.
 */
async function slowNetwork(serverPort) {
  const sockets = new Set();
  /** The connections that have something to send, in the order of their turns. */
  const turns = new Set();
  const network = { bytes: 0, url: "", close };
  const proxy = createServer({ noDelay: true }, (browser) => {
    const server = connect({ port: serverPort, host: "127.0.0.1", noDelay: true });
    const opensMillis = performance.now() + roundTripMillis;
    const connection = { browser, unsent: Buffer.alloc(0) };
    browser.on("data", (data) => setTimeout(() => server.write(data), roundTripMillis + Math.max(0, opensMillis - performance.now())));
    server.on("data", (data) => {
      connection.unsent = Buffer.concat([connection.unsent, data]);
      turns.add(connection);
    });
    browser.on("close", () => (turns.delete(connection), server.destroy()));
    for (const socket of [browser, server]) sockets.add(socket.on("error", () => {}));
  });
  let usedMillis = performance.now();
  const timer = setInterval(() => {
    const now = performance.now();
    for (const connection of turns) {
      if (usedMillis > now) return;
      const packet = connection.unsent.subarray(0, packetBytes);
      connection.unsent = connection.unsent.subarray(packetBytes);
      connection.browser.write(packet);
      network.bytes += packet.length;
      usedMillis += packet.length / bytesPerMilli;
      turns.delete(connection);
      if (connection.unsent.length > 0) turns.add(connection);
    }
    usedMillis = Math.max(usedMillis, now);
  }, 2);
  function close() {
    clearInterval(timer);
    proxy.close();
    for (const socket of sockets) socket.destroy();
  }
  await once(proxy.listen(0, "127.0.0.1"), "listening");
  network.url = `http://127.0.0.1:${proxy.address().port}/`;
  return network;
}

/** Runs in the page. Notes when the first message is painted, when a click on a button has had its effect, and when the core runs. */
function clickFirst({ name, effect, moves }) {
  const find = () => [...document.querySelectorAll("button:enabled")].find((b) => b.textContent.trim() === name);
  const until = (condition) =>
    new Promise((resolve) => {
      const check = () => (condition() ? resolve() : requestAnimationFrame(check));
      check();
    });
  const paintedMillis = () => new Promise(requestAnimationFrame).then(() => performance.now());
  globalThis.moveMillis = until(() => document.querySelector("[data-message-id]")).then(paintedMillis);
  globalThis.clickMillis = (async () => {
    // The click would end the heartbeats.
    if (moves) await globalThis.moveMillis;
    await until(() => document.querySelector("[data-store-id]") && find());
    // A lesson ignores a click just after the end of a step.
    await until(() => document.querySelector(effect) ?? find()?.click());
    return paintedMillis();
  })();
  const PlainWorker = Worker;
  globalThis.coreRuns = new Promise((resolve) => {
    globalThis.Worker = class extends PlainWorker {
      constructor(...parameters) {
        super(...parameters);
        this.addEventListener("message", ({ data }) => data.kind === "frame" && resolve());
      }
    };
  });
}

export const firstMinute = { hash: "", moves: true, skip: "Skip", name: "Crash S1", effect: '[data-store-id="1"][aria-label*="down"]' };
export const firstMinuteInChinese = {
  ...firstMinute,
  locale: "zh-CN",
  skip: "跳过",
  name: "让 S1 崩溃",
  effect: '[data-store-id="1"][aria-label*="宕机"]',
};
export const addressedLesson = {
  hash: "#learn/01-leader-crashes",
  name: "Next",
  effect: '[data-messages-in-flight]:not([data-messages-in-flight="0"])',
};

/**
 * Returns when the first picture moved, when the first click had its effect, when the wasm had arrived, and all bytes until the core ran,
 * with headers. skip: the button that leads to the playground, because the introduction starts no core.
 */
export async function firstVisit(browser, serverPort, { hash, locale = "en-US", skip = "", ...click }) {
  const network = await slowNetwork(serverPort);
  const context = await browser.newContext({ locale, reducedMotion: "no-preference", viewport: { width: 1440, height: 900 } });
  try {
    const page = await context.newPage();
    await page.addInitScript(clickFirst, click);
    await page.goto(network.url + hash, { waitUntil: "commit" });
    const clickMillis = await page.evaluate(() => globalThis.clickMillis);
    const moveMillis = click.moves ? await page.evaluate(() => globalThis.moveMillis) : NaN;
    if (skip) await page.getByRole("button", { name: skip, exact: true }).click();
    await page.evaluate(() => globalThis.coreRuns);
    const { bytes } = network;
    const requests = await page.evaluate(() => performance.getEntriesByType("resource").map((entry) => entry.toJSON()));
    if (process.argv.includes("--waterfall")) {
      for (const r of requests) console.log(`${r.startTime.toFixed(0)}–${r.responseEnd.toFixed(0)} ms  ${r.transferSize} bytes  ${r.name}`);
    }
    return { moveMillis, clickMillis, wasmMillis: requests.find(({ name }) => name.endsWith(".wasm")).responseEnd, bytes };
  } finally {
    await context.close();
    network.close();
  }
}
