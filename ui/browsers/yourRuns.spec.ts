/** Each browser has its own IndexedDB, history and end of a page. ../tests/yourRuns.spec.ts covers the details, in Chromium. */
import { expect } from "@playwright/test";
import { Server } from "../tests/devices";
import { test } from "./fixtures";
import { withProbe } from "./probe";
import type { Tab } from "./tab";

async function start(tab: Tab, url: string): Promise<void> {
  await tab.open(url);
  await tab.click("button", "Skip");
  await tab.click("button", "Pause");
}

async function playLogs(tab: Tab): Promise<void> {
  await tab.click("button", "Enter logs");
  await tab.click("button", "Figure 7");
  await tab.click("button", "Start paused");
  await tab.shows(/The stores start with your logs/);
}

test("a run outlasts a new one, a reload and Back, and a file takes it to another browser", async ({ served, tab, otherTab }) => {
  await start(tab, served);
  await tab.send("put city Kyoto");
  await tab.send("crash S1");
  await tab.click("button", "New run");
  await tab.click("button", "Start paused");
  await tab.shows(/Your previous run is under/);
  await tab.send("crash S2");
  await tab.reload();
  await tab.find("listitem", /^S2, down/);
  await tab.evaluate(() => history.back());
  await tab.find("listitem", /^S1, down/);
  await tab.click("button", "Your runs");
  const listed = /crash S2[^]*put city Kyoto, crash S1/;
  await tab.shows(listed);
  const isPersistent = await tab.evaluate(() => navigator.storage?.persisted());
  await tab.shows(isPersistent ? /keeps your work until you delete it/ : /may delete it/);

  const { name, content } = await tab.download("Save all your work as a file");
  await start(otherTab, served);
  await otherTab.drop(name, content.toString());
  await otherTab.shows(listed);
});

test("runs outlast a find, a changed rule, given logs, and a tab that has forgotten them", async ({ served, tab }) => {
  await start(tab, served);
  await tab.send("put city Kyoto");
  await tab.click("button", "Can this happen?");
  await tab.click("button", "Can a term end without a leader?");
  await tab.shows(/The find is a new/);
  await tab.send("change rule commit-needs-all");
  await tab.shows(/The run was repeated/);
  await playLogs(tab);
  await tab.send("put city Lima");
  await playLogs(tab);
  await tab.open(`${served}healthz`);
  await tab.evaluate(() => sessionStorage.clear());
  await tab.open(served);
  await tab.reload();
  await tab.click("button", "Your runs");
  await tab.shows(/put city Lima[^]*put city Kyoto/);
});

test("the other run of Try both outlasts a reload, also with other rules", async ({ served, tab }) => {
  const downInOther = (): Promise<HTMLElement> => tab.find("button", /^S3 on the stage, down/);
  await start(tab, served);
  await tab.click("button", "More controls");
  await tab.click("button", "Branches");
  await tab.click("button", "Try both");
  const choose = (select: HTMLElement): void => {
    (select as HTMLSelectElement).value = "other";
    select.dispatchEvent(new window.Event("change", { bubbles: true }));
  };
  await tab.evaluate(choose, await tab.find("combobox", "Commands go to"));
  await tab.send("change rule commit-needs-all");
  await tab.shows(/In the other run: The run was repeated/);
  await tab.send("crash S3");
  await downInOther();
  await tab.reload();
  await downInOther();
  expect(await tab.all("button", /^S3 on the stage, down/)).toHaveLength(1);
});

test("a run of megabytes from a file waits for the teacher, and keeps its branches", async ({ tab }) => {
  const server = new Server(0, []);
  await server.start();
  await withProbe(server.port, (url) => openLargeRun(tab, url)).finally(() => server.stop());
});

async function openLargeRun(tab: Tab, url: string): Promise<void> {
  await start(tab, url);
  await tab.click("button", "Share");
  const { config } = JSON.parse((await tab.download("Export run")).content.toString()) as { config: object };
  await tab.click("button", "Close");
  await tab.click("button", "Classroom");
  await tab.click("button", "Open a class");
  await tab.shows(/0 devices in the class/);
  await tab.click("button", "Close");
  const put = { key: btoa("k"), value: btoa("v".repeat(60_000)) };
  const actions = Array.from({ length: 30 }, () => ({ propose: { storeId: "1", request: { requests: [{ put }] } } }));
  await tab.drop("large.json", JSON.stringify({ config, actions, actionsDone: actions.length }));
  await tab.shows(/Your class does not see this run/);
  await tab.send("crash S4");
  await tab.click("button", "More controls");
  await tab.click("button", "First event");
  await tab.send("crash S5");
  await expect.poll(() => tab.text("button", "Branches")).toContain("2");
  await tab.reload();
  await tab.find("listitem", /^S5, down/);
  await expect.poll(() => tab.text("button", "Branches")).toContain("2");
  await tab.shows(/Your class does not see this run/);
}

test("30,000 votes outlast a reload", async ({ served, tab }) => {
  const body = Array.from({ length: 30 }, (_, n) => {
    const question = { id: `q${n}`, answers: 2, open: true, results: [], voters: [] };
    const ballots = Array.from({ length: 1000 }, (_, d) => [`0 ${String(d).padStart(32, "0")}`, "2 1799166298516291762"] as const);
    return { name: `${n}`, entries: { poll: JSON.stringify({ question, asked: n + 1, changed: n + 1 }), ...Object.fromEntries(ballots) } };
  });
  const votes = { kind: "class", id: "ABCDE", stamp: "1", changedMillis: Date.now(), value: { code: "ABCDE", questions: 30 }, body };
  await start(tab, served);
  await tab.drop("work.json", JSON.stringify({ format: "raftplay work", version: 1, work: [votes] }));
  await tab.shows(/30 questions/);
  await tab.reload();
  await tab.click("button", "Your runs");
  expect((await tab.download("Download")).content.toString().match(/Answer 2,1000,/g)).toHaveLength(30);
});

test("a page that the browser keeps for Back does not hold up the storage, and saves again when it returns", async ({ served, tab }) => {
  await start(tab, served);
  for (const key of ["a", "b", "c", "d"]) {
    await tab.send(`put ${key} 1`);
    await tab.open(`${served}healthz`);
    if (key === "c") await tab.evaluate(() => history.back());
    else await tab.open(served);
    // Until Back has arrived, the tab has a page without the tests' script.
    await expect(() => tab.find("button", "New run")).toPass();
    await tab.click("button", "Your runs");
    await tab.shows(new RegExp(`put ${key} 1`));
    await tab.click("button", "Close");
  }
  await tab.reload();
  await tab.click("button", "Your runs");
  await tab.shows(/put a 1, put b 1, put c 1, put d 1/);
});
