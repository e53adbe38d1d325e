/** Replaces a lost machine of a live cluster whose stores are processes of their own. */
import { spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { tryExamples } from "./helpExamples";
import { expect, freeAddresses, test as base, violations } from "./playground";

/** Stores 1 to 3, and the store 4 that no region uses yet. */
class Cluster {
  readonly folder = mkdtempSync(join(tmpdir(), "raftplay-replace-"));
  readonly #processes: ChildProcess[] = [];
  readonly #stores = new Map<number, ChildProcess>();
  url = "";

  async start(): Promise<void> {
    const addresses = await freeAddresses(5);
    const peers = addresses.slice(0, 3).map((address, i) => `${i + 1}=${address}`).join();
    const start = async (id: number, ...args: string[]) =>
      this.#stores.set(id, await this.#run("store", "--id", `${id}`, ...args, "--data-dir", `${this.folder}/${id}`, "--insecure"));
    // Each initial store waits until the others run.
    await Promise.all([1, 2, 3].map((id) => start(id, "--peers", peers)));
    await start(4, "--join", addresses[0], "--listen", addresses[3]);
    await this.#run("serve", "--listen", addresses[4], "--attach", addresses.slice(0, 3).join());
    this.url = `http://${addresses[4]}/`;
  }

  kill(id: number): void {
    this.#stores.get(id)!.kill("SIGKILL");
  }

  async stop(): Promise<void> {
    for (const process of this.#processes) {
      if (process.exitCode !== null || process.signalCode !== null) continue;
      process.kill("SIGKILL");
      await once(process, "exit");
    }
    rmSync(this.folder, { recursive: true });
  }

  /** Starts a process, and waits until it prints that it is serving. */
  async #run(...args: string[]): Promise<ChildProcess> {
    const process = spawn("../bin/raftplay", args, { stdio: ["ignore", "pipe", "pipe"] });
    this.#processes.push(process);
    let errors = "";
    process.stderr.on("data", (text) => (errors += text));
    const ended = once(process, "exit").then(() => Promise.reject(new Error(`raftplay ${args.join(" ")} ended: ${errors}`)));
    await Promise.race([once(process.stdout, "data"), ended]);
    ended.catch(() => {}); // It may end from now on.
    return process;
  }
}

const test = base.extend<{ cluster: Cluster }>({
  // Playwright requires the braces.
  cluster: async ({}, use) => {
    const cluster = new Cluster();
    try {
      await cluster.start();
      await use(cluster);
    } finally {
      await cluster.stop();
    }
  },
});

test("shows a lost machine being replaced, and when all regions are fully replicated again", async ({ cluster, page, playground }) => {
  const { sentence } = playground;
  await page.goto(cluster.url);
  await playground.button("Live cluster").click();
  await expect(playground.leader()).toHaveCount(1);
  await expect(sentence.getByText("The cluster is healthy: its region is fully replicated")).toBeVisible();
  await playground.ask("put city Oslo", "ok");
  await playground.ask("split p", "ok");
  await playground.ask("split g", "ok");
  await expect(sentence.getByText("The cluster is healthy: all 3 regions are fully replicated")).toBeVisible();

  cluster.kill(3);
  await expect(sentence.getByText(/^\s*S3 is down, so regions .* lack a replica; start it again/)).toBeVisible();
  await expect(playground.store(/^S3, down/)).toBeVisible();

  await playground.button("Actions for S3").press("Enter");
  await page.getByRole("menuitem", { name: "Replace with…" }).click();
  await expect(page.getByRole("menuitem", { name: /^S1/ })).toBeDisabled();
  await page.getByRole("menuitem", { name: /^S4/ }).click();
  await expect(sentence.getByText(/^Replacing S3 with S4: (\d of 3 regions|.+ done, .+ left)|^S4 has replaced S3 in 3 regions/)).toBeVisible();
  await expect(sentence.getByText("The cluster is healthy: all 3 regions are fully replicated")).toBeVisible();
  await expect(sentence.getByText("S3 is retired")).toBeVisible();
  expect(await violations(page, { part: "header, [aria-label='What is happening']" })).toEqual([]);
  await playground.ask("get city", "Oslo");
});

test("every example that an attached cluster offers runs, and none needs a store that the page cannot start", async ({ cluster, page, playground }) => {
  await page.goto(`${cluster.url}#live`);
  await playground.leaderName();
  await playground.fromClusterMenu("Commands");
  const sent = await tryExamples(playground);
  expect(sent).toContain("put city Kyoto");
  expect(sent.filter((line) => /S5|^(add store|crash|pause|clients|latency)/.test(line))).toEqual([]);
});
