/** The files of `raftplay site`, in a sub-folder of a host that does nothing but send them. */
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { extname, join } from "node:path";
import { pathToFileURL } from "node:url";
import type { Page } from "@playwright/test";
import { lessonLink } from "./lessonLink";
import { drop, etcdLogs, expect, test as base } from "./playground";

interface Host {
  readonly url: string;
  readonly requests: { readonly method: string; readonly path: string; readonly bytes: number }[];
  /** Headers for .gz files. */
  gzipHeaders: Record<string, string>;
  stop(): void;
}

const types: Record<string, string> = { ".html": "text/html", ".js": "text/javascript", ".css": "text/css", ".svg": "image/svg+xml" };

const test = base.extend<{ host: Host }>({
  host: async ({ page }, use, { outputDir }) => {
    const lessons = join(outputDir, "lessons");
    mkdirSync(lessons, { recursive: true });
    writeFileSync(
      join(lessons, "Week 3 第一课.md"),
      "# Who leads?\n\nYou find out.\n\n```scene\nseed 68\nuntil S1 leads\n```\n\nS1 leads this class.\n",
    );
    const output = execFileSync("../bin/raftplay", ["site", join(outputDir, "course", "raft"), "--lessons", lessons]);
    expect(String(output)).toContain("to check them all, add #check");
    const server = createServer(({ method = "", url = "" }, response) => {
      const path = decodeURIComponent(new URL(url, "http://host").pathname).replace(/\/$/, "/index.html");
      try {
        const body = readFileSync(join(outputDir, path));
        host.requests.push({ method, path, bytes: body.length });
        const headers = { "Content-Type": types[extname(path)] ?? "application/octet-stream", "Last-Modified": new Date().toUTCString() };
        response.writeHead(200, { ...headers, ...(path.endsWith(".gz") ? host.gzipHeaders : {}) }).end(body);
      } catch {
        response.writeHead(404).end();
      }
    });
    await once(server.listen(0, "127.0.0.1"), "listening");
    const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/course/raft/`;
    const host: Host = { url, requests: [], gzipHeaders: {}, stop: () => server.close().closeAllConnections() };
    await use(host);
    await page.close();
    host.stop();
  },
});

test("runs after at most 4 MB, offers nothing that needs a server, and plays lessons", async ({ playground, page, host }) => {
  await page.goto(`${host.url}#live`);
  await playground.pause();
  expect(host.requests.reduce((sum, { bytes }) => sum + bytes, 0)).toBeLessThan(4_000_000);
  await expect(page.getByText("This site cannot show a live cluster.")).toBeVisible();
  await expect(page.getByRole("group", { name: "Source" }).getByRole("button")).toHaveText(["Playground", "Learn"]);

  await page.clock.install();
  await playground.button("Learn").click();
  const lesson = page.getByRole("region", { name: "Lesson" });
  await page.getByRole("list", { name: "Your lessons" }).getByRole("button", { name: "Who leads?" }).click();
  await expect(lesson).toContainText("S1 leads this class.");
  await expect(page.getByRole("button", { name: /^S1 on the stage.*leader/ })).toBeVisible();
  // With `raftplay serve --lessons`, the page would now ask whether the file has changed.
  await page.clock.fastForward(2000);
  await page.goto(`${host.url}#learn/12-figure-8`);
  await expect(lesson).toContainText("Lesson 12 of 46");
  expect(host.requests.filter(({ method }) => method !== "GET")).toEqual([]);
});

test("has the picture that the preview of a link names, as `raftplay serve` has", async ({ page, host, baseURL }) => {
  for (const url of [host.url, baseURL!]) {
    const [, picture] = /property="og:image" content="([^"]*)"/.exec(await (await page.request.get(url)).text())!;
    const png = await (await page.request.get(new URL(picture, url).href)).body();
    expect([png.readUInt32BE(16), png.readUInt32BE(20)], "its width and height").toEqual([1200, 630]);
  }
});

test("checks all of the teacher's lessons, and opens a lesson from a link", async ({ page, host }, { outputDir }) => {
  const broken = "# Broken\n\nYou find out.\n\n```scene\nseed 68\nfrobnicate S9\n```\n\nText.\n";
  writeFileSync(join(outputDir, "lessons", "broken.md"), broken);
  execFileSync("../bin/raftplay", ["site", join(outputDir, "course", "raft"), "--lessons", join(outputDir, "lessons")]);
  await page.goto(`${host.url}#check`);
  await expect(page.getByText("2 lessons were checked. One needs your attention.")).toBeVisible();
  await expect(page.getByRole("region", { name: "Broken" })).toContainText(/Line 7:.*frobnicate/);
  await expect(page.getByRole("region", { name: "Who leads?" })).toContainText("without a mistake");

  await page.goto(host.url + lessonLink(broken.replace("frobnicate S9", "until S1 leads")));
  await expect(page.getByRole("button", { name: /^S1 on the stage.*leader/ })).toBeVisible();
});

test("marks the lines behind an event", async ({ playground, page, host }) => {
  await page.goto(`${host.url}#code/raftLog.isUpToDate`);
  await expect(page.locator(".cm-line.current")).toContainText("func (l *raftLog) isUpToDate(");
  await playground.pause();
  await playground.button("Tick").click();
  await expect(page.locator(".cm-line.ran").first()).toBeVisible();
});

test.describe(() => {
  test.use({ serviceWorkers: "allow", preloads: true });

  test("works on a host that unpacks .gz files, and then reads logs without a network", async ({ playground, page, host }) => {
    host.gzipHeaders = { "Content-Encoding": "gzip" };
    await page.goto(`${host.url}#class=ABCDE`);
    await playground.pause();
    await expect(page.getByText("This site has no classes.")).toBeVisible();
    await playground.order("crash S5");
    await page.evaluate(async () => void (await navigator.serviceWorker.ready));
    host.stop();
    await page.reload();
    await playground.store(/^S5, down/).waitFor();
    await drop(page, etcdLogs("leader-frozen", ["m1", "m2", "m3"]));
    await expect(page.getByRole("region", { name: "What the logs show" })).toContainText("m2 took over from m1");
  });
});

test.describe("a page that cannot start", () => {
  // Browsers report these failures in the console.
  test.use({ expectedErrors: /MIME type|Failed to load resource|Access to .* at 'file:|no luck|dynamically imported module/ });
  const explanation = (page: Page) => page.getByRole("main").filter({ hasText: "raftplay cannot start" });
  const entry = /assets\/index-.*\.js$/;

  test("says why, on a site and with `raftplay serve`", async ({ page, host, baseURL }, { outputDir }) => {
    await page.route("**/*.wasm*", (route) => route.abort());
    const failures = [
      [entry, { contentType: "text/plain", body: "0" }, /sends .*index-.*js as text\/plain.* as text\/javascript/],
      [/assets\/first-.*\.css$/, { contentType: "text/plain", body: "0" }, /sends .*css as text\/plain.* as text\/css/],
      [/assets\/page-.*\.js$/, { status: 404 }, /does not send .*page-.*js \(status 404\)/],
      [entry, { contentType: "text/javascript", body: "throw new Error('no luck')" }, /script has failed .*no luck/],
    ] as const;
    for (const [file, response, sentence] of failures) {
      await page.route(file, (route) => route.fulfill(response));
      for (const url of response === failures[0][1] ? [host.url, baseURL!] : [host.url]) {
        // With ?present, even a first visit needs the whole page at once.
        await page.goto(`${url}?present`);
        await expect(explanation(page)).toContainText(sentence);
        await expect(explanation(page)).toHaveCSS("position", "fixed");
      }
      await page.unroute(file);
    }
    await page.goto(pathToFileURL(join(outputDir, "course", "raft", "index.html")).href);
    await expect(explanation(page)).toContainText("Browsers do not run this page from a disk");
  });

  test("adds the last slash to its address, and says nothing while it loads", async ({ page, host }) => {
    await page.route(host.url.slice(0, -1), async (route) => route.fulfill({ response: await route.fetch({ url: host.url }) }));
    const slow = new Promise<() => Promise<void>>(
      (resolve) => void page.route(`${host.url}assets/index-*.js`, (route) => resolve(() => route.continue())),
    );
    await page.addInitScript(() => Object.assign(window, { WebAssembly: undefined, requestIdleCallback: () => 0 }));
    await page.route(/assets\/lessonActivity-.*\.js$/, (route) => route.abort());
    await page.clock.install();
    await page.goto(`${host.url.slice(0, -1)}#learn`, { waitUntil: "commit" });
    const arrive = await slow;
    await page.locator("#app").waitFor({ state: "attached" });
    await page.clock.fastForward("10:00");
    expect(page.url()).toBe(`${host.url}#learn`);
    expect(await page.evaluate(() => document.body.innerText)).toBe("");
    await arrive();
    await expect(page.getByText("This browser has no WebAssembly")).toBeVisible();
    await expect(page.getByText("The lessons could not be loaded. Check your connection")).toBeVisible();
    await expect(explanation(page)).toHaveCount(0);
  });

  test.describe(() => {
    test.use({ javaScriptEnabled: false });

    test("asks for JavaScript", async ({ page }) => {
      await page.goto("./");
      await expect(page.getByRole("paragraph")).toBeInViewport();
      expect(await page.getByRole("paragraph").textContent()).toContain("JavaScript is turned off");
    });
  });
});
