/** Uses the page of the release that is built in the folder RELEASE, and saves what it writes in the folder BASELINE. */
import { execFileSync } from "node:child_process";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import type { Page } from "@playwright/test";
import { expect, Playground } from "../playground";
import { enterAddress, shareRun, test, type Class, type Visit } from "./baseline";
import { readStorage } from "./storage";

const { RELEASE: release = "", BASELINE: baseline = "" } = process.env;

test.use({ program: join(release, "bin/raftplay"), firstVisit: true });

/** Saves lines of JSON. */
function save(name: string, ...values: readonly object[]): void {
  writeFileSync(join(baseline, name), gzipSync(values.map((value) => `${JSON.stringify(value)}\n`).join("")));
}

async function download(page: Page, button: string, name: string): Promise<void> {
  const [file] = await Promise.all([page.waitForEvent("download"), new Playground(page).button(button).click()]);
  await file.saveAs(join(baseline, name));
}

test("a live cluster", async ({ page, playground, program, server }) => {
  // server/raftplay/earlier_page_test.go repeats the commands with this leader.
  execFileSync(program, ["ctl", "transfer", "3", "--endpoints", server.endpoints, "--timeout", "1m"]);
  const messages: object[] = [];
  page.on("websocket", (socket) => {
    socket.on("framesent", ({ payload }) => messages.push({ request: payload.toString("base64") }));
    socket.on("framereceived", ({ payload }) => messages.push({ frame: payload.toString("base64") }));
  });
  await page.goto("./#live");
  await expect(playground.store(/^S3, leader, /)).toBeVisible();
  for (const [command, response] of [
    ["put city Oslo", "ok"],
    ["put city Kyoto if city = Oslo", "ok"],
    ["get city", "Kyoto"],
    ["get city --log", "Kyoto"],
    ["seek c", "Kyoto"],
    ["scan a z 10", "Kyoto"],
    ["delete city", /ok|deleted/],
    ["put kept here", "ok"],
  ] as const) {
    await playground.ask(command, response);
  }
  await playground.order("split m");
  await expect(playground.regions.getByRole("listitem")).toHaveCount(2);
  await playground.order("cut S1 S2");
  await playground.order("crash S3");
  await expect(playground.store(/^S3, down/)).toBeVisible();
  await playground.order("restart S3");
  await expect(playground.store(/^S3, down/)).toBeHidden();
  await download(page, "Save recording", "recording.raftplay");
  save("page.gz", ...messages);
});

test("a visit", async ({ page, playground }) => {
  const untilStored = (text: string): Promise<void> =>
    expect.poll(() => page.evaluate(() => Object.values(localStorage).join())).toContain(text);
  await page.goto("./#learn/01-leader-crashes/999"); // Its last step finishes it.
  await untilStored('"finished":["01-leader-crashes"]');
  await enterAddress(page, "#learn/03-network-splits/2");
  await untilStored('"name":"03-network-splits","step":1');
  await page.goto("./healthz");

  await playground.open();
  await playground.button("Light theme").click();
  await playground.button("Text size: normal").click();
  await playground.button("Charts").click();
  await playground.button("Keyboard shortcuts and help").click();
  await page.getByLabel("Enable single-key shortcuts").uncheck();
  await page.keyboard.press("Escape");
  await playground.leaderName();
  await playground.ask("put city Kyoto", "ok");
  await playground.pause();
  await playground.order("crash S5");
  await expect(playground.store(/^S5, down/)).toBeVisible();
  const hash = await shareRun(page);
  const link = page.getByRole("textbox", { name: "Link" });
  const plainLink = await link.inputValue();
  await page.getByLabel("Note (optional)").fill("Look at S5");
  await expect(link).not.toHaveValue(plainLink);
  writeFileSync(join(baseline, "link.txt"), `${new URL(await link.inputValue()).hash}\n`);
  await download(page, "Export run", "run.json");
  // The page stores the events of a run every few seconds, and does not show when.
  await page.waitForTimeout(10_000);
  const stored = await readStorage(page);
  expect(stored.databases).not.toEqual([]);

  const { version } = JSON.parse(readFileSync(join(baseline, "run.json"), "utf8")) as { version: string };
  const files = readdirSync(join(release, "ui/public/lessons/en")).filter((name) => name !== "README.md");
  save("visit.json.gz", { stored, version, hash, lessons: files.map((name) => name.replace(/\.md$/, "")) } satisfies Visit);
});

test("a class", async ({ page, playground: teacher, browser }) => {
  await page.goto("./#learn");
  await teacher.button("Classroom").click();
  await teacher.button("Open a class").click();
  const code = await page
    .getByRole("dialog")
    .getByText(/^[A-Z]{5}$/)
    .innerText();
  await teacher.button("Close").click();
  const student = await browser.newPage();
  await student.goto(`./#class=${code}`);
  await teacher.button("Tools").click();
  await teacher.button("Make a cluster").click();
  await teacher.button("Start the cluster").click();
  await teacher.leaderName();
  await teacher.ask("put city Kyoto", "ok");
  await expect(student.getByRole("row", { name: /put city Kyoto.*applied/ })).toBeVisible();
  save("class.json.gz", { code, teacher: await readStorage(page), student: await readStorage(student) } satisfies Class);
});
