/** Each browser has its own order of events in a reload, and its own cache for Back. ../tests/secrets.spec.ts has the details. */
import { writeFileSync } from "node:fs";
import { expect } from "@playwright/test";
import { Server } from "../tests/devices";
import { test } from "./fixtures";
import { withProbe } from "./probe";
import type { Tab } from "./tab";

const token = "a-token-for-one-test";

/** Goes to another page, and returns when the page no longer takes that for a reload. */
async function leaveAndReturn(tab: Tab, url: string): Promise<void> {
  await tab.open(`${url}healthz`);
  await expect.poll(() => tab.evaluate(() => performance.now())).toBeGreaterThan(1000);
  await tab.evaluate(() => history.back());
}

/** Waits until the tab has a new document. */
async function reload(tab: Tab): Promise<void> {
  await tab.evaluate(() => ((document.body.dataset.old = "old"), location.reload()));
  await expect(async () => expect(await tab.evaluate(() => document.body.dataset.old ?? "")).toBe("")).toPass();
}

test("a token and a teacher's class outlast a reload, but not a visit to another page", async ({ tab }, info) => {
  writeFileSync(info.outputPath("token"), token, { mode: 0o600 });
  const server = new Server(1, ["--operator-token-file", info.outputPath("token")]);
  await server.start();
  await withProbe(server.port, async (url) => {
    await tab.open(`${url}#live`);
    await tab.shows(/Connect to a live cluster/);
    await expect.poll(() => tab.evaluate(() => (document.activeElement as HTMLInputElement).type)).toBe("password");
    await tab.enter(token);
    await tab.click("button", "Classroom");
    await tab.click("button", "Open a class");
    await tab.shows(/0 devices in the class/);

    await reload(tab);
    await tab.find("button", /^Live · /);
    await tab.find("button", /^Code [A-Z]{5}/);

    await leaveAndReturn(tab, url);
    await expect(() => tab.shows(/This tab can no longer teach your class/)).toPass();
    await tab.shows(/Connect to a live cluster/);
  }).finally(() => server.stop());
});
