/** Measures the page's frames while it shows the map of a live cluster of 5,000 regions under load. */
import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { promisify } from "node:util";
import { openPage, traceFrames } from "./page.mjs";
import { medians, printRow } from "./table.mjs";

/** Stores and clients take every core that they can get. They give way to the browser, which is usually on another machine. */
const start = (...args) => spawn("nice", ["-n", "19", "../bin/raftplay", ...args], { stdio: ["ignore", "pipe", "inherit"] });

/** The cluster takes four ports, from this one on. */
export async function measureMap(browser, port) {
  const [address, endpoint] = [`127.0.0.1:${port}`, `127.0.0.1:${port + 1}`];
  const server = start("serve", "--temporary", "--listen", address, "--store-listen", endpoint, "--log-level", "error");
  let load;
  try {
    await once(server.stdout, "data");
    await promisify(execFile)("go", ["run", "../server/internal/dev/bench/split", "-endpoint", endpoint, "-regions", "5000"]);
    load = start("bench", "--endpoints", endpoint, "--clients", "16", "--for", "10m");
    const page = await openPage(browser, `http://${address}/#live`);
    await page.getByRole("tab", { name: "Regions" }).click();
    const map = page.getByRole("table", { name: "Regions" });
    await map.getByText("5,000").first().waitFor({ timeout: 120_000 });
    await map
      .getByTitle(/^[1-9]\d* % of recent commands/)
      .first()
      .waitFor();
    const { droppedPercent, frames, workMillisP95, workMillisPerSecond } = await medians(5, () => traceFrames(browser, page));
    if (load.exitCode !== null) throw new Error("the load has ended before the measurement");
    printRow("the map with 5,000 regions under load: dropped frames (%)", droppedPercent.toFixed(1), "under 1", droppedPercent < 1);
    printRow("the same, frames", frames);
    printRow("the same, main-thread work per frame, p95 (ms)", workMillisP95.toFixed(1));
    printRow("the same, main-thread work per second (ms)", workMillisPerSecond.toFixed(0));
    await page.context().close();
  } finally {
    load?.kill("SIGKILL");
    server.kill("SIGTERM");
  }
}
