/** The page keeps the addresses of releases, and opens what they have written; see docs/compatibility.md. */
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { fromJsonString } from "@bufbuild/protobuf";
import type { Download, Page } from "@playwright/test";
import { RunSchema } from "../src/pb/sessionpb/v1/run_pb";
import {
  enterAddress,
  expectFindings,
  leaderCrash,
  load,
  openFiles,
  openHistory,
  releasesWith,
  shareRun,
  test,
  testdata,
  type Class,
  type Files,
  type History,
  type Rules,
  type Tab,
  type Visit,
} from "./baseline/baseline";
import { writeStorage } from "./baseline/storage";
import { expect, Playground } from "./playground";

/** Reports whether new runs get a later revision than those of a release. */
function hasOlderRevision(release: string): boolean {
  const revisionIn = (summary: string): number => (JSON.parse(summary) as { revision?: number }).revision ?? 0;
  const released = readFileSync(join(testdata, release, "run.result"), "utf8");
  const latest = execFileSync("../bin/raftplay", ["sim", "run", "--for", "1ms", "--json"]);
  return revisionIn(released) < revisionIn(latest.toString());
}

/** A run of this revision repeats exactly. Any other one is migrated, and the page says so. */
async function expectHashOrNotice(page: Page, release: string, hash: string, what: string): Promise<void> {
  const notice = page.getByText("This run was made by another version of raftplay");
  await expect(notice, `the notice about ${what}`).toHaveCount(hasOlderRevision(release) ? 1 : 0);
  if (hasOlderRevision(release)) return;
  expect(await shareRun(page), `the hash of ${what}`).toBe(hash);
  await page.keyboard.press("Escape");
}

async function expectRun(page: Page, release: string, what: string): Promise<void> {
  const visit = load(release, "visit.json.gz") as Visit;
  const playground = new Playground(page);
  await expect(playground.store(/^S5, down/), what).toBeVisible();
  await expect(playground.answers, what).toContainText(/put city Kyoto\s*ok/);
  await expectHashOrNotice(page, release, visit.hash, what);
}

for (const release of releasesWith("visit.json.gz")) {
  const visit = load(release, "visit.json.gz") as Visit;

  test(`a tab of ${release} keeps its run, its preferences and its lessons`, async ({ page, playground }) => {
    await writeStorage(page, visit.stored);
    await page.goto("./");
    await expectRun(page, release, "the saved run");
    await playground.button("Menu").click();
    await expect(playground.button("Dark theme"), "the saved theme").toBeVisible();
    await expect(playground.button("Text size: larger"), "the saved text size").toBeVisible();
    await page.keyboard.press("Escape");
    // Up to 0.3, the visitor has pressed Charts once, which opens them in some releases and folds them in others.
    const { panels, tab } = JSON.parse(visit.stored.local.raftplay) as { panels?: { charts?: boolean }; tab?: string };
    const showsMessages = tab === "messages" || panels?.charts;
    await expect(page.getByRole("tab", { selected: true }), "the saved tab").toHaveText(showsMessages ? ["Messages"] : []);
    await playground.fromPageMenu("Keyboard shortcuts and help");
    await expect(page.getByLabel("Enable single-key shortcuts"), "the saved choice of shortcuts").not.toBeChecked();
    await page.keyboard.press("Escape");

    await enterAddress(page, "#learn");
    const lessons = page.getByRole("list", { name: "Lessons" });
    await expect(lessons, "#learn").toBeVisible();
    await expect(lessons.getByRole("button").first().getByLabel("Finished"), "the finished lesson").toBeVisible();
    await page.getByRole("button", { name: /^Continue: / }).click();
    await expect(page, "the lesson that was begun").toHaveURL(/#learn\/03-network-splits\/2$/);
  });

  test(`the run of a closed tab of ${release} can be continued`, async ({ page, playground }) => {
    await writeStorage(page, { ...visit.stored, session: {} });
    await page.goto("./");
    await playground.openFromYourRuns();
    await expectRun(page, release, "the run of the closed tab");
    // This sends back the stored settings, which may lack fields that were added later.
    await playground.order("latency 77ms");
    await playground.tab("Faults");
    await expect(playground.panel).toContainText("77 ms");
  });
}

// The page of 0.4 has continued the tab of 0.3, gone back, crashed S2, and named the first branch.
for (const isClosed of [false, true]) {
  test(`a migrated run of ${isClosed ? "a closed tab" : "this tab"} keeps its branches and their names`, async ({ page, playground }) => {
    const stored = load("version-0.4.0-b97bfa60", "branches-of-revision-1.json.gz") as Visit["stored"];
    await writeStorage(page, isClosed ? { ...stored, session: {} } : stored);
    await page.goto("./");
    if (isClosed) await playground.openFromYourRuns();
    await expect(playground.button("Save the original")).toBeVisible();
    await expect(playground.store(/^S2, down/)).toBeVisible();
    await expect(playground.button("Branches")).toHaveText("2");
    await playground.button("Branches").click();
    await page.getByRole("button", { name: /^As it was sent/ }).click();
    await expect(playground.store(/^S5, down/)).toBeVisible();
    await expect(playground.store(/^S2, down/)).toBeHidden();
    await expect(playground.answers).toContainText(/put city Kyoto\s*ok/);

    // The original outlasts the notice.
    await page.reload();
    await expect(playground.store(/^S5, down/)).toBeVisible();
    const files: Download[] = [];
    page.on("download", (file) => files.push(file));
    await playground.openFromYourRuns();
    await playground.button("Save the original").click();
    await expect.poll(() => files.length).toBe(2);
    const texts = await Promise.all(files.map(async (file) => readFileSync(await file.path(), "utf8")));
    expect(texts.join()).toContain('"note": "As it was sent"');
    const saved = texts.map((text) => fromJsonString(RunSchema, text, { ignoreUnknownFields: true }));
    expect(saved.map(({ config }) => config?.revision)).toEqual([1, 1]);
    const crashed = saved.map(({ actions }) =>
      actions.flatMap(({ action }) => (action.case === "crashStore" ? Number(action.value.storeId) : [])),
    );
    expect(crashed.sort()).toEqual([[2], [5]]);
  });
}

test("the links and the addresses of all releases still work", async ({ page, playground, request }) => {
  const visits = releasesWith("visit.json.gz").map((release) => ({ release, visit: load(release, "visit.json.gz") as Visit }));
  for (const { release } of visits) {
    await page.goto(`./${readFileSync(join(testdata, release, "link.txt"), "utf8").trim()}`);
    await expect(page.getByText("Look at S5"), `the note in #run= of ${release}`).toBeVisible();
    await expectRun(page, release, `#run= of ${release}`);
    // The next link shows a similar run.
    await enterAddress(page, "#learn");
    await expect(page.getByRole("list", { name: "Lessons" }), "#learn").toBeVisible();
  }
  await enterAddress(page, "#logs");
  await expect(page.getByRole("dialog").getByLabel("Lines of a log"), "#logs").toBeVisible();
  for (const file of ["sw.js", "manifest.webmanifest"]) await expect(await request.get(file), file).toBeOK();

  await page.goto("./?embed#learn/03-network-splits/2");
  await expect(page.getByRole("list", { name: /^Step 2 of/ }), "#learn/NAME/STEP").toBeVisible();
  await expect(playground.button("Learn"), "?embed hides the top bar").toBeHidden();
  // To save time, only lessons that the list lacks are opened. A name that the page does not know leads to that list.
  const list = await (await request.get("lessons/en/README.md")).text();
  const title = page.getByRole("region", { name: "Lesson" }).getByRole("heading", { level: 2 });
  for (const name of new Set(visits.flatMap(({ visit }) => visit.lessons).filter((name) => !list.includes(`(${name}.md)`)))) {
    const before = (await title.allInnerTexts()).join();
    await enterAddress(page, `#learn/${name}`);
    const first = page.getByRole("list", { name: /^Step 1 of/ });
    await expect(title, `#learn/${name}`).not.toHaveText(before);
    await expect(first, `#learn/${name}`).toBeVisible();
  }
});

for (const name of ["given-logs-run", "changed-rule-run"]) {
  for (const release of releasesWith(`${name}.tab.json.gz`)) {
    const { stored, link, hash, onStage } = load(release, `${name}.tab.json.gz`) as Tab;
    const expectSameRun = async (playground: Playground): Promise<void> => {
      await expect(playground.answers).toContainText(/put city Kyoto\s*ok/);
      for (const text of onStage) await expect(playground.stage).toContainText(text);
      await expectHashOrNotice(playground.page, release, hash, name);
    };

    test(`a tab of ${release} keeps its ${name}`, async ({ page, playground }) => {
      await writeStorage(page, stored);
      await page.goto("./");
      await expectSameRun(playground);
    });

    test(`the link to the ${name} of ${release} repeats it`, async ({ page, playground }) => {
      await page.goto(`./${link}`);
      await expectSameRun(playground);
    });
  }
}

test("#rules leads to every rule of all releases", async ({ page }) => {
  const released = releasesWith("rules.json.gz").map((release) => load(release, "rules.json.gz") as Rules);
  const panel = page.getByRole("region", { name: "Rules" });
  await page.goto("./#rules");
  await expect(panel, "#rules").toBeVisible();
  for (const name of new Set(released.flatMap(({ names }) => names))) {
    await enterAddress(page, `#rules/${name}`);
    await expect(panel.locator(`[data-rule="${name}"]`), `#rules/${name}`).toBeFocused();
  }
});

test.describe(() => {
  test.use({ timezoneId: "UTC" });

  for (const release of releasesWith("history.raftplay")) {
    test(`a recording of ${release} keeps its history and its replays`, async ({ page, playground }) => {
      const released = load(release, "history.json.gz") as History;
      const entries = await openHistory(page, join(testdata, release, "history.raftplay"));
      await expect(entries).toHaveText(released.entries);
      for (const entry of [...(await entries.all()), entries.filter({ hasText: leaderCrash })]) {
        await entry.click();
        await page.getByRole("tab", { name: "Replay", selected: true }).waitFor();
        await playground.tab("History");
        await expect(entry, "the replay on the stage").toHaveAttribute("aria-current", "true");
      }

      await playground.tab("Replay");
      const why = page.getByRole("button", { name: /^Why did S\d become leader\?$/ });
      await why.first().click();
      await expect(page.getByRole("region", { name: /^Why/ })).toContainText("has the votes of");
      await expect(playground.store(/^S3, down/)).toBeVisible();
    });
  }
});

for (const release of releasesWith("files.json.gz")) {
  test(`a browser of ${release} keeps its language and its files, and recordings keep their findings`, async ({ page, playground }) => {
    const { stored, lesson, logs, recordings } = load(release, "files.json.gz") as Files;
    await writeStorage(page, stored);
    await page.goto("./#learn");
    await expect(page.locator("html"), "the saved language").toHaveAttribute("lang", "zh-CN");

    await page.goto(`./?lang=en${lesson}`);
    await expect(page.getByRole("region", { name: "Lesson" }), "?lang= and #file/ID/STEP").toContainText("Second.");
    await expect(page.getByRole("img", { name: "A dot" }), "the lesson's image").toHaveJSProperty("naturalWidth", 9);
    await enterAddress(page, logs);
    for (const member of ["m1", "m2", "m3"])
      await expect(playground.store(new RegExp(`^${member}, `)), "#recording/ID of logs").toBeVisible();
    for (const { address, findings } of recordings) {
      await enterAddress(page, address);
      await expect(page, "#recording/ID").toHaveTitle(/\.raftplay/);
      await expectFindings(page, findings);
    }

    await page.evaluate(() => localStorage.clear());
    await page.goto("./?lang=zh-CN#learn");
    await expect(page.locator("html"), "?lang=zh-CN").toHaveAttribute("lang", "zh-CN");
  });
}

test("#live shows the live cluster, and the recordings of all releases open", async ({ page, playground }) => {
  await page.goto("./#live");
  await expect(playground.badge(/^Live · /), "#live").toBeVisible();
  for (const [i, release] of releasesWith("recording.events").entries()) {
    if (i > 0) await playground.badge(/^Recording: /).click();
    await playground.fromPageMenu(i === 0 ? "Explain logs" : "Open…");
    const buffer = readFileSync(join(testdata, release, "recording.raftplay"));
    await openFiles(page, { name: release, mimeType: "", buffer });
    const lines = readFileSync(join(testdata, release, "recording.events"), "utf8")
      .trim()
      .split("\n");
    const events = lines.filter((line) => !line.endsWith('"keyframe"')).length.toLocaleString("en");
    await playground.badge(`Recording: ${release}`).click();
    const details = page.getByRole("dialog", { name: "Recording" });
    await expect(details, `the recording of ${release}`).toContainText(new RegExp(`${release}.* ${events} events`, "s"));
    await page.keyboard.press("Escape");
    await playground.button("Newest event").click();
    await playground.selectStore("S1");
    await expect(page.getByRole("region", { name: "Keys on S1" }), `the recording of ${release}`).toContainText(/kept\s*here/);
  }
});

for (const release of releasesWith("class.json.gz")) {
  test(`a class of ${release} continues on a new server, and a student's store has its log`, async ({ page, playground, otherBrowser }) => {
    const { code, teacher, student } = load(release, "class.json.gz") as Class;
    await writeStorage(page, teacher);
    await page.goto("./");
    await expect(playground.button("End the cluster"), "the teacher's saved class").toBeVisible();
    // The other stores ran on the former server, so the entry can only come from this disk.
    const device = await otherBrowser();
    await writeStorage(device, { ...student, session: {} }); // In a new tab, only the address names the class.
    await device.goto(`./#class=${code}`);
    await expect(device.getByRole("row", { name: /put city Kyoto/ }), "#class= and the student's saved store").toBeVisible();
    await device.close();
    // Since 856c14b4, a class also outlasts its teacher's tab.
    if (!teacher.local[`raftplay.class.${code}`]) return;
    await page.goto("./healthz");
    const reopened = await otherBrowser();
    await writeStorage(reopened, { ...teacher, session: {} });
    await reopened.goto("./");
    const again = new Playground(reopened);
    await again.button(`Continue your class ${code}`).click();
    await expect(again.button("End the cluster"), "the class of a closed tab").toBeVisible();
    await reopened.close();
  });
}
