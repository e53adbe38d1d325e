/** Uses the page of the release that is built in the folder RELEASE, and saves what it writes in the folder BASELINE. */
import { execFileSync } from "node:child_process";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { deflateRawSync, gzipSync } from "node:zlib";
import { fromJson, toBinary } from "@bufbuild/protobuf";
import type { Page } from "@playwright/test";
import { RunSchema } from "../../src/pb/sessionpb/v1/run_pb";
import { answers, ask, bar, button, downloadVotes, notices, openClass, rememberMe, setOption } from "../classPages";
import { expect, Playground } from "../playground";
import { storedSoFar } from "../storedSoFar";
import {
  enterAddress,
  expectFindings,
  leaderCrash,
  lessonSource,
  openFiles,
  openFinding,
  openHistory,
  shareRun,
  test,
  type Class,
  type ClassRecord,
  type Files,
  type Finding,
  type History,
  type OwnLesson,
  type Rules,
  type Tab,
  type Visit,
} from "./baseline";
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

async function saveLiveRecording(page: Page, name: string): Promise<void> {
  await new Playground(page).badge(/^Live · /).click();
  await download(page, "Save recording", name);
  await page.keyboard.press("Escape");
}

async function storedActions(page: Page): Promise<number> {
  return (await storedSoFar(page)).runs.reduce((sum, { actions }) => sum + actions, 0);
}

test("a live cluster", async ({ page, playground, program, server }) => {
  // server/raftplay/internal/serve/earlier_page_test.go repeats the commands with this leader.
  execFileSync(program, ["ctl", "transfer", "3", "--endpoints", server.endpoints, "--timeout", "3m"]);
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
  await playground.tab("Regions");
  await expect(page.getByRole("button", { name: /^Region \d+, / })).toHaveCount(2);
  await playground.order("cut S1 S2");
  await playground.order("crash S3");
  await expect(playground.store(/^S3, down/)).toBeVisible();
  await playground.order("restart S3");
  await expect(playground.store(/^S3, down/)).toBeHidden();
  await saveLiveRecording(page, "recording.raftplay");
  save("page.gz", ...messages);
});

test.describe(() => {
  // recordExperiment, in server/raftplay, replaces this folder by an archive.
  test.use({ dataDir: join(baseline, "experiment"), timezoneId: "UTC" });

  test("an experiment with the cluster of serve", async ({ page, playground, program, server }) => {
    const ctl = (...args: string[]): string => {
      const flags = ["--endpoints", server.endpoints, "--timeout", "3m"];
      return execFileSync(program, ["ctl", ...args, ...flags], { encoding: "utf8" });
    };
    ctl("put", "city", "Kyoto");
    ctl("transfer", "3");
    await page.goto("./#live");
    await expect(playground.store(/^S3, leader, /)).toBeVisible();
    await playground.order("crash S3");
    await expect(playground.store(/^S[12], leader, /)).toBeVisible();
    await playground.order("restart S3");
    await expect(playground.events).toContainText(leaderCrash);

    await playground.order("add store");
    await expect(playground.store(/^S4, /)).toBeVisible();
    ctl("compact");
    ctl("peer", "add", "4");
    ctl("split", "m");
    ctl("put", "town", "Nara");
    await expect(playground.events.getByRole("button", { name: /split.*Replay$/ })).toBeVisible();
    await saveLiveRecording(page, "history.raftplay");

    // The load only runs while its page is open, so another tab opens the recording.
    await playground.order("clients registers 2 10/s");
    await expect.poll(() => ctl("scan")).toContain("~load-");
    const tab = await page.context().newPage();
    const entries = await openHistory(tab, join(baseline, "history.raftplay"));
    save("history.json.gz", { entries: await entries.allTextContents() } satisfies History);
    await tab.close();
    await page.close();
    await server.kill();
  });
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
  await playground.elect();
  await playground.button("Light theme").click();
  await playground.button("Text size: normal").click();
  await playground.tab("Messages");
  await playground.button("Keyboard shortcuts and help").click();
  await page.getByLabel("Enable single-key shortcuts").uncheck();
  await page.keyboard.press("Escape");
  await playground.run("put city Kyoto", "ok");
  await playground.order("crash S5");
  await expect(playground.store(/^S5, down/)).toBeVisible();
  const hash = await shareRun(page);
  const link = page.getByRole("textbox", { name: "Link" });
  const plainLink = await link.inputValue();
  await page.getByLabel("Note (optional)").fill("Look at S5");
  await expect(link).not.toHaveValue(plainLink);
  writeFileSync(join(baseline, "link.txt"), `${new URL(await link.inputValue()).hash}\n`);
  await download(page, "Export run", "run.json");
  const { version, actions } = JSON.parse(readFileSync(join(baseline, "run.json"), "utf8")) as { version: string; actions: unknown[] };
  await expect.poll(() => storedActions(page)).toBe(actions.length);
  const stored = await readStorage(page);

  const files = readdirSync(join(release, "ui/public/lessons/en")).filter((name) => name.endsWith(".md") && name !== "README.md");
  save("visit.json.gz", { stored, version, hash, lessons: files.map((name) => name.replace(/\.md$/, "")) } satisfies Visit);
});

/** The replicas of S1 move to S4, which is empty and so needs snapshots. */
const balanceWithSnapshots = [
  "put city Kyoto",
  `put town ${"Nara".repeat(400)}`, // Its snapshot has several chunks.
  "split m",
  "until two regions have a leader",
  "balance without S1",
  "until the balance is done",
  "get city",
];

/** Each removed store misses its removal, and comes back with a stale replica. */
const changesAroundADryRun = [
  "add S4",
  "put city Oslo",
  "crash S2",
  "remove S2",
  "restart S2",
  "until 5 s pass",
  "balance dry run",
  "add S5",
  "put city Kyoto",
  "crash S3",
  "remove S3",
  "restart S3",
  "until 5 s pass",
  "add S2",
  "get city",
];

for (const { name, live, commands } of [
  { name: "balance-run", live: false, commands: balanceWithSnapshots },
  { name: "balance-dry-run", live: false, commands: changesAroundADryRun },
  { name: "balance-live-run", live: true, commands: balanceWithSnapshots },
]) {
  test(name, async ({ page, playground }) => {
    // No command sets `live`, so a link does. The rest is the release's default, which "a visit" has exported.
    const { config } = JSON.parse(readFileSync(join(baseline, "run.json"), "utf8")) as { config: { raft: object } };
    const start = fromJson(RunSchema, { config: { ...config, stores: 4, members: 3, raft: { ...config.raft, live } } });
    await page.goto(`./#run=${deflateRawSync(toBinary(RunSchema, start)).toString("base64url")}`);
    await expect(playground.store(/^S4, no peer/)).toBeVisible();
    await playground.until("entry 1 is on three disks");
    for (const command of commands) {
      if (command.startsWith("until ")) await playground.until(command.slice("until ".length));
      else await playground.order(command);
      const hasResponse = /^(put|get|split|remove|add) /.test(command);
      if (hasResponse) await playground.until("the client is answered");
    }
    await shareRun(page);
    await download(page, "Export run", `${name}.json`);
  });
}

/** Saves the run on screen as a file, as a link, and as what its tab has stored. */
async function saveTab(page: Page, name: string, onStage: readonly string[]): Promise<void> {
  for (const text of onStage) await expect(new Playground(page).stage).toContainText(text);
  const hash = await shareRun(page);
  const link = new URL(await page.getByRole("textbox", { name: "Link" }).inputValue()).hash;
  await download(page, "Export run", `${name}.json`);
  const run = JSON.parse(readFileSync(join(baseline, `${name}.json`), "utf8")) as { actions: unknown[] };
  await expect.poll(() => storedActions(page)).toBe(run.actions.length);
  save(`${name}.tab.json.gz`, { stored: await readStorage(page), link, hash, onStage } satisfies Tab);
}

test.describe(() => {
  test.use({ firstVisit: false });

  test("a run with given logs", async ({ page, playground }) => {
    await playground.open();
    await playground.openNewRun();
    await page.getByRole("dialog").getByRole("button", { name: "Enter logs" }).click();
    const dialog = page.getByRole("dialog", { name: "Enter logs" });
    await dialog.getByRole("textbox").fill("Ada: 1 2 4\nBo: 1 2\nCy: 1 2\nDi: -\nEd (down): 1 3");
    await dialog.getByRole("button", { name: "Play" }).click();
    await expect(playground.stage).toContainText("Ada");
    await playground.pause();
    await playground.until("5 s pass");
    await playground.order("restart S5");
    await playground.until("all logs are equal");
    await playground.run("put city Kyoto", "ok");
    await playground.order("crash S4");
    await saveTab(page, "given-logs-run", ["Ada", "Ed"]);
  });

  test("a run with a changed rule", async ({ page, playground }) => {
    await playground.open("#rules");
    const rules = page.getByRole("region", { name: "Rules" }).locator("[data-rule]");
    await expect(rules.first()).toBeVisible();
    const names = await rules.evaluateAll((all) => all.map((rule) => rule.dataset.rule!));
    save("rules.json.gz", { names } satisfies Rules);

    await playground.order("change rule commit-needs-all");
    await expect(playground.stage).toContainText("Commit needs all");
    await playground.elect();
    await playground.run("put city Kyoto", "ok");
    await playground.order("crash S5");
    await playground.order("put city Oslo"); // Only the changed rule keeps it from being committed.
    await playground.until("1 s pass");
    await playground.order("restart S5");
    await saveTab(page, "changed-rule-run", ["Commit needs all"]);
  });
});

test("opened files", async ({ page, playground, program }) => {
  /** Returns the address of the files, once the browser has stored them. */
  const open = async (files: Parameters<typeof openFiles>[1]): Promise<string> => {
    await enterAddress(page, "#logs");
    await openFiles(page, files);
    await expect(page).toHaveURL(/#(file|recording)\//);
    const { hash } = new URL(page.url());
    await expect.poll(async () => (await storedSoFar(page)).files).toContain(hash.split("/")[1]);
    return hash;
  };
  await page.goto("./#logs");
  const text = "# Mine\n\nA promise.\n\n```scene\nseed 7\n```\n\nFirst.\n\n---\n\nSecond. ![A dot](dot.svg)\n";
  const lesson = await open([
    { name: "mine.md", mimeType: "text/markdown", buffer: Buffer.from(text) },
    { name: "dot.svg", mimeType: "image/svg+xml", buffer: Buffer.from('<svg xmlns="http://www.w3.org/2000/svg" width="9" height="9"/>') },
  ]);

  const incident = ["m1", "m2", "m3"].map((member) => `../internal/explain/testdata/incidents/two-causes/${member}.log.gz`);
  // These lines show no election, so their recording has no stores and no events.
  const rejected = test.info().outputPath("rejected.log");
  const fields = `"msg":"rejected connection","remote-addr":"192.0.2.2:41000","error":"tls: x509: certificate has expired or is not yet valid"`;
  writeFileSync(rejected, [1, 2, 3].map((second) => `{"level":"warn","ts":"2026-04-07T09:00:0${second}.000Z",${fields}}\n`).join(""));
  let logs = "";
  const recordings: Files["recordings"][number][] = [];
  for (const [name, files] of Object.entries({ "findings.raftplay": incident, "findings-alone.raftplay": [rejected] })) {
    const printed = execFileSync(program, ["explain", "--findings", ...files], { encoding: "utf8", stdio: "pipe" });
    const answer = execFileSync(program, ["explain", ...files], { encoding: "utf8", stdio: "pipe" }).replace(/\s+/g, " ");
    const address = await open(files);
    const findings: Finding[] = [];
    for (const line of printed.trim().split("\n")) {
      const { text, advice, evidence } = JSON.parse(line) as { text: string; advice: string[]; evidence: unknown[] };
      // --findings also lists consequences, which an answer only mentions with their cause.
      if (!answer.includes(text)) continue;
      const lines = await openFinding(page, findings.length, text);
      await expect(lines).toHaveCount(evidence.length);
      findings.push({ text, advice, evidence: await lines.locator("span:first-child").allInnerTexts() });
    }
    expect(findings, name).not.toEqual([]);
    logs ||= address;
    const badge = playground.badge(/^From logs: /);
    if (await badge.isVisible()) await badge.click();
    await playground.button("Save recording…").click();
    await download(page, "Save", name);
    recordings.push({ address: await open(join(baseline, name)), findings });
    await expectFindings(page, findings);
  }

  await enterAddress(page, "#learn");
  await page.getByRole("combobox", { name: "Language" }).selectOption("zh-CN");
  await expect(page.locator("html")).toHaveAttribute("lang", "zh-CN");
  save("files.json.gz", { stored: await readStorage(page), lesson: `${lesson}/2`, logs, recordings } satisfies Files);
});

test("a class", async ({ page, playground: teacher, browser }) => {
  await page.goto("./#learn");
  await teacher.button("Classroom").click();
  await teacher.button("Open a class").click();
  const code = await page
    .getByRole("dialog")
    .getByText(/^[A-Z]{5}$/)
    .innerText();
  await page.getByLabel(rememberMe).check();
  await teacher.button("Close").click();
  const student = await browser.newPage();
  await student.goto(`./#class=${code}`);
  await teacher.button("Tools").click();
  await teacher.button("Make a cluster").click();
  await teacher.button("Start the cluster").click();
  await expect(teacher.store(/, leader, /)).toBeVisible();
  await teacher.ask("put city Kyoto", "ok");
  await expect(student.getByRole("row", { name: /put city Kyoto.*applied/ })).toBeVisible();
  save("class.json.gz", { code, teacher: await readStorage(page), student: await readStorage(student) } satisfies Class);
});

test.describe(() => {
  test.use({ firstVisit: false });

  test("the record of a class", async ({ page, playground, otherBrowser }) => {
    await playground.open();
    const code = await openClass(page, { isRemembered: true });
    const students = [await otherBrowser(), await otherBrowser()];
    for (const student of students) await student.goto(`./#class=${code}`);
    await expect(bar(page)).toContainText("2 devices");
    await setOption(page, "Let nobody else join", true);

    await ask(page, { text: "Who leads?", lines: ["Ada", "Bo"] });
    for (const student of students) await answers(student).filter({ hasText: "Bo" }).click();
    await expect(notices(page)).toContainText("2 have answered");
    await button(page, "Show the answers").click();
    await button(page, "End the question").click();

    await ask(page, { text: "Safe?", lines: ["Sure", "Mostly", "Never"], right: ["Sure", "Mostly"], several: true });
    for (const hasText of ["Sure", "Mostly"]) await answers(students[0]).filter({ hasText }).click();
    await answers(students[1]).filter({ hasText: "Never" }).click();
    await expect.poll(async () => (await downloadVotes(page)).map((row) => row.split(",")[4]).join("")).toBe("02111");
    const votes = await downloadVotes(page);
    await page.reload();
    await expect(notices(page)).toContainText("2 have answered");
    const [teacher, student] = [await readStorage(page), await readStorage(students[0])];
    save("class-record.json.gz", { code, teacher, student, votes } satisfies ClassRecord);
  });

  test("a teacher's own lesson, and a student's solution", async ({ page, playground, otherBrowser }) => {
    const otherDraft = "# An earlier draft\n\nNot finished.\n\n```scene\nseed 7\n```\n\n第一步。\n";
    await playground.open();
    await playground.button("Share").click();
    await playground.button("Make a lesson").click();
    await lessonSource(page).fill(otherDraft);

    await playground.button("Simulation").click();
    await playground.elect();
    await playground.order("crash S1");
    await playground.until("another store leads");
    await playground.button("Make a lesson").click();
    await playground.button("Add a question").click();
    await page.keyboard.type("Who can win?");
    const written = await lessonSource(page).inputValue();
    await lessonSource(page).fill(written.replace("A right answer", "S2").replace("- [ ] A wrong answer", "- [x] S3\n- [ ] S1"));
    await playground.button("Add a task…").click();
    await page.getByRole("dialog").getByRole("button", { name: "no store leads" }).click();
    await playground.button("Add the task").click();
    await expect(page.getByText("Now solve the task yourself.")).toBeVisible();
    await expect(playground.button("wait")).toBeEnabled();
    await playground.order("crash S3");
    await expect(lessonSource(page)).toHaveValue(/```solution\ncrash S3\n```/);
    await expect(page.getByText("Checked: your lesson plays to its end")).toBeVisible();
    const text = await lessonSource(page).inputValue();
    await playground.button("Get a link").click();
    const link = new URL(await page.getByLabel("Link to the lesson").inputValue()).hash;
    await page.keyboard.press("Escape");

    const givenLogs = "Ada: 1 2 4\nBo: 1 2\nCy (down): 1 3";
    await playground.button("Simulation").click();
    await playground.button("Enter logs").click();
    await page.getByRole("dialog", { name: "Enter logs" }).getByRole("textbox").fill(givenLogs);
    const teacher = await readStorage(page);

    const reader = new Playground(await otherBrowser());
    await reader.page.goto(`./${link}/99`);
    await expect(reader.button("crash S3")).toBeEnabled();
    for (const command of ["crash S2", "crash S3"]) await reader.order(command);
    await reader.button("Hand in…").click();
    const solution = new URL(await reader.page.getByLabel("Link to your solution").inputValue()).hash;
    const student = await readStorage(reader.page);
    save("own-lesson.json.gz", { text, otherDraft, givenLogs, teacher, link, student, solution } satisfies OwnLesson);
  });
});
