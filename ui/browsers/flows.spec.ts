/** The page's main flows. The tests in ../tests cover the details, in Chromium. */
import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { expect } from "@playwright/test";
import { Uint8ArrayReader, Uint8ArrayWriter, ZipWriter } from "@zip.js/zip.js";
import { layoutProblems } from "../tests/layoutProblems";
import { slideProblems } from "../tests/slideProblems";
import { test } from "./fixtures";
import { recordResponses } from "./probe";
import type { Tab } from "./tab";

const raftplay = fileURLToPath(new URL("../../bin/raftplay", import.meta.url));

test("the first minute is played to its end", async ({ served, tab }) => {
  await tab.open(served);
  await tab.click("button", "Crash S1");
  await tab.find("heading", "Which store will take over?");
  await tab.click("button", /^S3 on the stage/);
  await tab.shows(/Yes, S3/);
  await tab.click("button", "Is the data still there?");
  await tab.find("heading", /nothing was lost/);
  await tab.click("button", "Change the city to Lima");
  await tab.find("button", "Why does that work?");
  await tab.click("button", "Let me try things");
  await tab.find("listitem", /^S1, down/);
  await tab.shows(/Can you make two leaders/);
  await tab.click("button", "Your runs");
  await tab.shows(/crash S1.*put city Lima/);
});

test("the core runs after at most 4 MB, from the server and from the static site", async ({ served, staticHost, tab }) => {
  for (const url of [served, `${staticHost}course/`]) {
    const responses = recordResponses(url);
    await tab.open(url);
    await tab.click("button", "Skip");
    // Only when the core runs does the page ask for its service worker, and load its dialogs in advance. Either may come first.
    const firstAfter = (): number => responses.findIndex(({ path }) => /\/(sw\.js|ShareDialog-[\w-]+\.(css|js))$/.test(path));
    await expect.poll(firstAfter).toBeGreaterThan(0);
    const before = responses.slice(0, firstAfter());
    expect(before.filter(({ path }) => path.includes(".wasm"))).toHaveLength(1);
    expect(before.reduce((sum, { bytes }) => sum + bytes, 0)).toBeLessThan(4_000_000);
  }
});

/** Plays the open lesson to its end. The reader answers no question, and solves the task with this command. */
async function finishLesson(tab: Tab, solution: string): Promise<void> {
  for (let step = 1; ; step++) {
    await tab.find("list", new RegExp(`^Step ${step} of`));
    await tab.find("button", /^(Next|Next lesson|I don’t know|Skip the task)$/);
    const has = async (button: string): Promise<boolean> => (await tab.all("button", button)).length > 0;
    if (await has("Next lesson")) return;
    if (await has("I don’t know")) await tab.click("button", "I don’t know");
    if (await has("Skip the task")) {
      await tab.send(solution);
      await tab.shows(/Solved with/);
    }
    // The page ignores a click that comes just after the end of a step, so its clock skips a reader's second.
    await tab.find("button", /^(Next|Next lesson)$/);
    await tab.evaluate(() => {
      const now = window.performance.now.bind(window.performance);
      window.performance.now = () => now() + 1000;
    });
    if (await has("Next lesson")) return;
    await tab.click("button", "Next");
  }
}

test("a lesson is played to its end", async ({ served, tab }) => {
  await tab.open(`${served}#learn/21-new-member`);
  await finishLesson(tab, "restart S2");
});

test("lesson 12 is played from the static site", async ({ staticHost, tab }) => {
  await tab.open(`${staticHost}course/#learn/12-figure-8`);
  await finishLesson(tab, "repair");
});

async function openSimulation(tab: Tab, url: string): Promise<void> {
  await tab.open(url);
  await tab.click("button", "Skip");
  await tab.find("listitem", /^S1, leader/);
}

test("a glossary word is underlined, and explained under the mouse", async ({ served, tab }) => {
  await openSimulation(tab, served);
  await tab.click("tab", "Regions");
  const word = await tab.find("button", "Region 1");
  expect(await tab.evaluate((element) => getComputedStyle(element).textDecorationLine, word)).toBe("underline");
  await tab.click("button", "Region 1");
  await tab.find("tooltip", /keys/);
});

/** Pauses when the leader has crashed after a write. */
async function writeAndCrash(tab: Tab, url: string): Promise<void> {
  await openSimulation(tab, url);
  await tab.send("put city Oslo");
  await tab.shows(/put city Oslo\s*ok/);
  await tab.send("crash S1");
  await tab.find("listitem", /^S1, down/);
  await tab.click("button", "Pause");
  await tab.find("button", "Play");
}

const position = /event [\d,]+ of/;
const runHash = /\b[0-9a-f]{64}\b/;

/** What a screen reader says about each store. */
async function describeStores(tab: Tab): Promise<string> {
  const labels = (list: HTMLElement): string => [...list.children].map((item) => item.getAttribute("aria-label")).join("\n");
  return tab.evaluate(labels, await tab.find("list", "Stores"));
}

async function shareAndReadHash(tab: Tab): Promise<string> {
  await tab.click("button", "Share");
  await tab.shows(/Check that two runs are identical/);
  await tab.evaluate(() => document.querySelector<HTMLElement>("dialog[open] summary")!.click());
  return tab.shows(runHash);
}

test("a share link opens the same run in another browser", async ({ served, tab, otherTab }) => {
  await writeAndCrash(tab, served);
  const hash = await shareAndReadHash(tab);
  const stores = await describeStores(tab);
  await expect.poll(() => tab.text("textbox", "Link")).toContain("#run=");

  await otherTab.open(await tab.text("textbox", "Link"));
  await otherTab.shows(new RegExp(await tab.shows(position)));
  await expect.poll(() => describeStores(otherTab)).toBe(stores);
  expect(await shareAndReadHash(otherTab)).toBe(hash);
});

test("a run, its events and a picture are exported", async ({ served, tab }, info) => {
  await writeAndCrash(tab, served);
  const hash = await shareAndReadHash(tab);
  const run = info.outputPath("run.json");
  writeFileSync(run, (await tab.download("Export run")).content);
  const native = (...args: string[]): string => execFileSync(raftplay, args, { encoding: "utf8", maxBuffer: 1 << 26 });
  expect(JSON.parse(native("sim", "run", "--actions", run, "--json")).hash).toBe(hash);

  await tab.click("radio", "Data");
  const events = (await tab.download("Download data")).content.toString();
  expect(events).toContain("Oslo");
  // The command line also exports the rest of the last step.
  expect(native("trace", run, "--format", "json").slice(0, events.length)).toBe(events);

  await tab.click("radio", "Picture");
  const picture = await tab.download("Download picture");
  writeFileSync(info.outputPath(picture.name), picture.content);
  expect(picture.name).toMatch(/\.png$/);
  expect(picture.content.toString("latin1", 1, 4)).toBe("PNG");
  expect(picture.content.length, "more than an empty picture").toBeGreaterThan(50_000);
});

test("commands are read as phones write them, and a near miss is one Enter away", async ({ served, tab }) => {
  await openSimulation(tab, served);
  await tab.send("Put city “New York”.");
  await tab.shows(/put city "New York"\s*ok/);
  await tab.enter("kill s2");
  await tab.find("button", "crash S2");
  await tab.enter("");
  await tab.find("listitem", /^S2, down/);
});

test("an animation ends with what the picture shows", async ({ served, tab }, info) => {
  await openSimulation(tab, served);
  await tab.click("button", "Pause");
  await tab.click("button", "More controls");
  await tab.click("button", "First event");
  await tab.send("until S1 leads");
  await tab.shows(/paused: S1 leads/);
  await tab.send("crash S2");
  await tab.find("listitem", /^S2, down/);
  // Each picture and each frame is an SVG image that is drawn on a canvas.
  await tab.evaluate(() => {
    const { drawImage } = CanvasRenderingContext2D.prototype;
    CanvasRenderingContext2D.prototype.drawImage = function (...args: unknown[]): void {
      document.body.dataset.drawn = (args[0] as HTMLImageElement).src;
      Reflect.apply(drawImage, this, args);
    };
  });
  const lastTexts = async (button: string): Promise<string[]> => {
    const { name, content } = await tab.download(button);
    writeFileSync(info.outputPath(name), content);
    const svg = decodeURIComponent(await tab.evaluate(() => document.body.dataset.drawn!));
    return svg.match(/(?<=>)(S\d|leader|follower|candidate|down|term \d+)(?=<)/g) ?? [];
  };
  await tab.click("button", "Share");
  await tab.click("radio", "Picture");
  const picture = await lastTexts("Download picture");
  expect(picture.join(" ")).toMatch(/S1 leader term 1 S2 down/);
  await tab.click("radio", "Animation");
  expect(await lastTexts("Download animation")).toEqual(picture);
});

test("the live cluster takes a put, and shows its metrics", async ({ served, tab }, info) => {
  await openSimulation(tab, served);
  await tab.click("button", "Live cluster");
  await tab.shows(/Live · operator/);
  await tab.find("listitem", /, leader, /);
  expect(await tab.evaluate(() => document.body.textContent)).not.toMatch(
    /Press Play|nothing is in flight|virtual time|1 change of leader/,
  );
  const key = info.project.name;
  await tab.send(`put ${key} Oslo`);
  await expect.poll(() => tab.text("list", "Responses")).toMatch(new RegExp(`put ${key} Oslo\\s*ok`));
  await tab.send(`get ${key}`);
  await expect.poll(() => tab.text("list", "Responses")).toMatch(new RegExp(`get ${key}\\W*Oslo`));
  await tab.click("tab", "Metrics");
  await tab.find("figure", /Commands/);
});

test("the split vote is presented", async ({ served, tab }) => {
  await tab.open(`${served}?present`);
  await tab.find("heading", "No store leads.");
  // Present has it as a button of its own, and not in a menu.
  await tab.click("button", /^Scenes$/);
  await tab.click("button", /^Split vote/);
  for (const caption of [/^Two stores ask/, /^The election timers/, /hears from S2 first/, /^S2 and S5 refuse S3/]) {
    await tab.find("heading", caption);
    await tab.click("button", "Forward");
  }
  await tab.find("heading", /Nobody leads term 2/);
  expect(await tab.evaluate(slideProblems)).toEqual([]);
  await tab.click("button", "Leave Present");
  await tab.find("button", /^S4 on the stage.*voted S3/);
  await tab.find("textbox", "Command");
});

test("a notice keeps its height while the run plays", async ({ served, tab }) => {
  await tab.open(served);
  await tab.click("button", "Skip");
  await tab.click("button", "Add store");
  await tab.shows(/S6 runs, but has no replica/);
  await tab.click("tab", "Messages");
  // Each frame has a script of its own, because the driver limits the time of a script.
  const heightInNextFrame = () =>
    tab.evaluate(async () => {
      await new Promise(requestAnimationFrame);
      return document.querySelector(".notices")!.clientHeight;
    });
  await expect.poll(heightInNextFrame).toBeGreaterThan(0);
  for (let frame = 0; frame < 60; frame++) expect(await heightInNextFrame()).toBeGreaterThan(0);
});

test("the main buttons stay in view with each tab, in a low and in a narrow window", async ({ served, tab }) => {
  const buttons = { always: [["Tick"], ["Write"], ["New run"], ["Cluster"]], simulated: [] };
  await tab.open(served);
  await tab.click("button", "Skip");
  await tab.click("button", "Add store");
  await tab.shows(/S6 runs, but has no replica/);
  for (const width of [1366, 500]) {
    await tab.resize(width, 760);
    for (const name of ["Details", "Rules", "Clients", "Faults", "Regions", "Messages"]) {
      await tab.click("tab", name);
      await expect.poll(() => tab.evaluate(layoutProblems, buttons)).toEqual([]);
    }
  }
});

test("Figure 7 gets its answers, and starts a run", async ({ served, tab }) => {
  await tab.open(served);
  await tab.click("button", "Skip");
  await tab.click("button", "Enter logs");
  await tab.click("button", "Figure 7");
  await tab.shows(/a can win, with the votes of a, b, e and f/);
  await tab.click("button", "Start paused");
  await tab.shows(/The stores start with your logs, in term 7/);
});

test("a lesson gets a task in the editor, and its solution is handed in", async ({ served, tab }) => {
  await tab.open(`${served}#learn/05-tie`);
  await tab.find("button", /^S1 on the stage/);
  await tab.click("button", "Edit the lesson");
  await tab.click("button", "Add a task…");
  await tab.enter("S4 is down");
  await tab.shows(/Now solve the task yourself/);
  await tab.shows(/Time stands still/);
  await tab.send("crash S4");
  await tab.shows(/Your solution is now in the text/);
  await tab.shows(/Checked: your lesson plays to its end/);
  await tab.click("button", "Get a link");
  await expect.poll(() => tab.text("textbox", "Link to the lesson")).toContain("#lesson=");
  await tab.open(`${await tab.text("textbox", "Link to the lesson")}/99`);
  await tab.click("button", "Menu");
  await tab.find("button", "Edit the lesson");
  await tab.shows(/Time stands still/);
  await tab.click("button", "crash S4");
  await tab.click("button", "Hand in…");
  await tab.open(await tab.text("textbox", "Link to your solution"));
  await tab.shows(/of your lesson “/);
  await tab.shows(/Solved with 1 command/);
});

test("homework is set, handed in, and graded from a zip file in a mail", async ({ served, tab, otherTab }) => {
  await tab.open(`${served}#learn/lecture-homework`);
  await tab.shows(/Which requests get its vote/);
  await tab.click("button", "Share");
  await tab.click("button", "Share as homework");
  await otherTab.open(`${await tab.text("textbox", "Link to the homework")}/6`);
  await otherTab.find("button", "Tick");
  await otherTab.send("crash S5");
  await otherTab.click("button", "wait");
  await otherTab.shows(/A leader has been elected|Solved with/);
  await otherTab.click("button", "Hand in…");
  await otherTab.click("textbox", "Your name");
  await otherTab.enter("Zoë");
  const { content } = await otherTab.download("Save as a file");

  const zip = new ZipWriter(new Uint8ArrayWriter(), { useWebWorkers: false });
  await zip.add("Zoë Smith_7_assignsubmission_file_/a.txt", new Uint8ArrayReader(content));
  const attachment = Buffer.from(await zip.close()).toString("base64");
  await tab.reload();
  await tab.shows(/Which requests get its vote/);
  await tab.drop("mail.eml", `Content-Type: application/zip; name=all.zip\r\nContent-Transfer-Encoding: base64\r\n\r\n${attachment}\r\n`);
  await tab.shows(/One hand-in is judged/);
  await tab.click("button", /^Task 2: /);
  await tab.shows(/Zoë[^]*crash S5/);
});

test("Code marks the lines of a step, from the server and from the static site", async ({ served, staticHost, tab }) => {
  for (const url of [served, `${staticHost}course/`]) {
    await tab.open(`${url}#learn/33-code-election/2`);
    await tab.shows(/S\d (ran|runs) \w+/);
    // The mark has a colour only if the content security policy has let the viewer's styles through.
    const shadowOfMark = (): string => {
      const line = document.querySelector(".code .source")?.shadowRoot?.querySelector(".ran");
      return line ? getComputedStyle(line).boxShadow : "";
    };
    await expect.poll(() => tab.evaluate(shadowOfMark)).toContain("inset");
  }
});
