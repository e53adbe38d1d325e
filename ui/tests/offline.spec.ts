/** Tests without a server, and with another version of it, in a browser that has been there before. */
import { spawn, type ChildProcess } from "node:child_process";
import { cpSync, readdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Page } from "@playwright/test";
import { preview } from "vite";
import { expect, test, type Playground } from "./playground";

test.use({ serviceWorkers: "allow", preloads: true });

let server: ChildProcess;
let url: string;

test.beforeEach(async () => {
  server = spawn("../bin/raftplay", ["serve", "--stores", "0", "--listen", "127.0.0.1:0"], { stdio: ["ignore", "pipe", "inherit"] });
  url = await new Promise((resolve) => server.stdout!.on("data", (line) => resolve(/http:\S+/.exec(String(line))![0])));
});

test.afterEach(stopServer);

async function stopServer(): Promise<void> {
  if (server.exitCode !== null || server.signalCode !== null) return;
  const stopped = new Promise((resolve) => server.once("exit", resolve));
  server.kill();
  await stopped;
}

async function visit(playground: Playground): Promise<void> {
  await playground.page.goto(url);
  await playground.pause();
  await playground.order("crash S5");
  await playground.page.evaluate(async () => void (await navigator.serviceWorker.ready));
}

/** Writes the page as another version has it: with another title, and other names for all files that have a hash in their name. */
function writeNextVersion(folder: string): void {
  cpSync("../static/dist", folder, { recursive: true, filter: (name) => !/\.(br|gz)$/.test(name) });
  const assets = join(folder, "assets");
  const names = readdirSync(assets);
  const all = new RegExp(names.join("|").replaceAll(".", "\\."), "g");
  for (const file of [...names.filter((n) => !/\.(wasm|opening)$/.test(n)).map((n) => join(assets, n)), join(folder, "index.html"), join(folder, "sw.js")]) {
    const text = readFileSync(file, "utf8").replace(all, "next-$&");
    writeFileSync(file, text.replace("<title>raftplay</title>", "<title>the next version</title>"));
  }
  for (const name of names) renameSync(join(assets, name), join(assets, `next-${name}`));
}

test("after a first visit, simulation, lessons, dialogs and exports work without a server", async ({ playground, page }) => {
  await visit(playground);
  await stopServer();
  await page.reload();
  await playground.store(/^S5, down/).waitFor();
  await playground.run("put city Kyoto", "ok");

  await playground.button("Share").click();
  const dialog = page.getByRole("dialog", { name: "Share this run" });
  await dialog.getByText("Data", { exact: true }).click();
  const download = page.waitForEvent("download");
  await dialog.getByRole("button", { name: "Download data" }).click();
  expect(readFileSync(await (await download).path(), "utf8")).toContain("Kyoto");

  await page.goto(`${url}?embed#learn/03-network-splits`);
  await expect(page.getByRole("region", { name: "Lesson" }).getByRole("list", { name: /^Step 1 of/ })).toBeVisible();
});

test("the files of Code are stored only once it has been opened, and then it works without a server", async ({ playground, page }) => {
  const storedFiles = () =>
    page.evaluate(async () => {
      const requests = await (await caches.open((await caches.keys())[0])).keys();
      return requests.flatMap(({ url }) => /\/(code|sources|CodeReader|tracerWorker)-.*\.(wasm|json|js|css)$/.exec(url)?.slice(1).join(".") ?? []).sort();
    });
  await visit(playground);
  expect(await storedFiles()).toEqual([]);
  await playground.tab("Code");
  await expect.poll(storedFiles).toEqual(["CodeReader.css", "CodeReader.js", "code.wasm", "sources.json", "tracerWorker.js"]);
  await stopServer();
  await page.reload();
  await playground.store(/^S5, down/).waitFor();
  await playground.tab("Code");
  await playground.button("Tick").click();
  await expect(page.locator(".cm-line.ran").first()).toBeVisible();
});

test("after an upgrade, a reload shows the new page, and an old tab works until it is closed", async ({ playground, page, context }, { outputDir }) => {
  await visit(playground);
  await stopServer();
  writeNextVersion(outputDir);
  const { port, hostname: host } = new URL(url);
  const next = await preview({ logLevel: "silent", build: { outDir: outputDir }, preview: { port: Number(port), host, strictPort: true } });
  const storage = (tab: Page) =>
    tab.evaluate(async () => {
      const registration = await navigator.serviceWorker.getRegistration();
      const names = (await (await caches.open((await caches.keys())[0])).keys()).map((request) => new URL(request.url).pathname);
      return { complete: !registration?.installing, old: names.some((n) => n.startsWith("/assets/Share")), next: names.some((n) => n.startsWith("/assets/next-Share")) };
    });
  try {
    const tab = await context.newPage();
    await tab.goto(url);
    await expect(tab).toHaveTitle("the next version");
    await tab.getByRole("button", { name: "Pause" }).click();
    await expect.poll(() => storage(tab)).toEqual({ complete: true, old: true, next: true });

    await expect(page).toHaveTitle("raftplay");
    await playground.button("Share").click();
    await expect(page.getByRole("dialog", { name: "Share this run" })).toBeVisible();
    await page.keyboard.press("Escape");
    await page.reload();
    await expect(page).toHaveTitle("the next version");
    await expect(playground.store(/^S5, down/)).toBeVisible();

    await Promise.all([page.close(), tab.close()]);
    // The browser may notice only later that both are closed; then the old version goes with the next tab.
    await expect(async () => {
      const later = await context.newPage();
      await later.goto(url);
      const stored = await storage(later);
      await later.close();
      expect(stored).toEqual({ complete: true, old: false, next: true });
    }).toPass();
  } finally {
    await next.close();
  }
});
