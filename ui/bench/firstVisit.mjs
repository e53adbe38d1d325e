/** Measures a first visit on a slow network. With --waterfall, it also prints each request. */
import { once } from "node:events";
import { connect, createServer } from "node:net";

/** 1.6 Mbit/s. */
const bytesPerMilli = 200;
const roundTripMillis = 150;
const packetBytes = 1460;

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

/** Runs in the page. Clicks a button as soon as it takes a click, and notes when the stage shows the effect, and when the core runs. */
function clickFirst({ name, effect }) {
  const find = () => [...document.querySelectorAll("button:enabled")].find((b) => b.textContent.trim() === name);
  const until = (condition) =>
    new Promise((resolve) => {
      const check = () => (condition() ? resolve() : requestAnimationFrame(check));
      check();
    });
  globalThis.clickMillis = (async () => {
    await until(() => document.querySelector("[data-store-id]") && find());
    // A lesson ignores a click just after the end of a step.
    await until(() => document.querySelector(effect) ?? find()?.click());
    await new Promise(requestAnimationFrame);
    return performance.now();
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

export const firstMinute = { hash: "", name: "Crash S1", effect: '[data-store-id="1"][aria-label*="down"]' };
export const firstMinuteInChinese = {
  ...firstMinute,
  locale: "zh-CN",
  name: "让 S1 崩溃",
  effect: '[data-store-id="1"][aria-label*="宕机"]',
};
export const addressedLesson = {
  hash: "#learn/01-leader-crashes",
  name: "Next",
  effect: '[data-messages-in-flight]:not([data-messages-in-flight="0"])',
};

/** Returns when the first click had its effect, when the wasm had arrived, and all bytes until the core ran, with headers. */
export async function firstVisit(browser, serverPort, { hash, locale = "en-US", ...click }) {
  const network = await slowNetwork(serverPort);
  const context = await browser.newContext({ locale, viewport: { width: 1440, height: 900 } });
  try {
    const page = await context.newPage();
    await page.addInitScript(clickFirst, click);
    await page.goto(network.url + hash, { waitUntil: "commit" });
    const clickMillis = await page.evaluate(() => globalThis.clickMillis);
    await page.evaluate(() => globalThis.coreRuns);
    const { bytes } = network;
    const requests = await page.evaluate(() => performance.getEntriesByType("resource").map((entry) => entry.toJSON()));
    if (process.argv.includes("--waterfall")) {
      for (const r of requests) console.log(`${r.startTime.toFixed(0)}–${r.responseEnd.toFixed(0)} ms  ${r.transferSize} bytes  ${r.name}`);
    }
    return { clickMillis, wasmMillis: requests.find(({ name }) => name.endsWith(".wasm")).responseEnd, bytes };
  } finally {
    await context.close();
    network.close();
  }
}
