/** What the tests get: browsers, and the URLs of the servers in playwright.config.ts. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test as base, expect } from "@playwright/test";
import { launchers } from "./launch";
import { withProbe } from "./probe";
import { Tab } from "./tab";

/** Starts a browser for use. Afterwards it saves a screenshot, and fails the test if the page had an error or a warning. */
async function withTab(name: string, use: (tab: Tab) => Promise<void>): Promise<void> {
  const info = test.info();
  const home = mkdtempSync(join(tmpdir(), "raftplay-browser-"));
  const { processes, connect } = await launchers[info.project.name](home);
  try {
    const driver = await connect();
    await driver("SetWindowRect", { width: 1440, height: 960 });
    const tab = new Tab(driver);
    await use(tab);
    writeFileSync(info.outputPath(`${name}.png`), String(await driver("TakeScreenshot", { full: false })), "base64");
    const errors = await tab.evaluate(() => (location.protocol === "http:" ? sessionStorage.pageErrors : ""));
    expect(errors, "the page's errors").toBe("");
  } finally {
    await processes.stop();
    writeFileSync(info.outputPath(`${name}.log`), processes.output);
    rmSync(home, { recursive: true, maxRetries: 5 });
  }
}

/* eslint-disable no-empty-pattern -- Playwright reads a fixture's dependencies from its first parameter. */
export const test = base.extend<{ tab: Tab; otherTab: Tab }, { served: string; staticHost: string }>({
  tab: ({}, use) => withTab("tab", use),
  // This one has a browser of its own.
  otherTab: ({}, use) => withTab("otherTab", use),
  served: [({}, use) => withProbe(Number(process.env.SERVED_PORT), use), { scope: "worker" }],
  staticHost: [({}, use) => withProbe(Number(process.env.SITE_PORT), use), { scope: "worker" }],
});
