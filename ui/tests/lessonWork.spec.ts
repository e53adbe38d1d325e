/** Attempts at tasks and drafts of lessons are never lost, and the page offers only links that every browser can open. */
import { randomBytes } from "node:crypto";
import { readFile } from "node:fs/promises";
import { deflateRawSync, inflateRawSync } from "node:zlib";
import { fromBinary, toBinary } from "@bufbuild/protobuf";
import type { Locator, Page } from "@playwright/test";
import { hashText } from "../src/lesson/hashText";
import { RunSchema } from "../src/pb/sessionpb/v1/run_pb";
import { read } from "./clock";
import { lessonLink } from "./lessonLink";
import { drop, expect, Playground, test, violations } from "./playground";

const source = (page: Page): Locator => page.getByRole("textbox", { name: "The lesson, in Markdown" });
const card = (page: Page): Locator => page.getByRole("region", { name: "Lesson", exact: true });
const down = (page: Page, store: string): Locator => page.getByRole("button", { name: new RegExp(`^${store} on the stage.*down`) });
const rows = (page: Page): Locator => page.getByRole("dialog").getByRole("listitem");

const lessonWith = (steps: string): string =>
  `# Two leaders\n\nYou find out.\n\n\`\`\`scene\nseed 68\nuntil S1 leads\n\`\`\`\n\n${steps}\n`;
const task = "Crash S3.\n\n```\ncheck S3 is down\noffer crash S2, crash S3, crash S4\n```";
const lesson = lessonWith(task);
const link = `./${lessonLink(lesson)}`;

async function newTab(page: Page, address: string): Promise<Playground> {
  const tab = new Playground(await page.context().newPage());
  await tab.page.goto(address);
  return tab;
}

async function crash({ page }: Playground, store: string): Promise<void> {
  await card(page)
    .getByRole("button", { name: `crash ${store}` })
    .click();
  await expect(down(page, store).first()).toBeVisible();
}

/** Resolves when the database has a text, so that the tab may end without saving anything more. */
async function isSaved(page: Page, text: string): Promise<void> {
  const stored = (): Promise<string> =>
    page.evaluate(async () => {
      const result = <T>(request: IDBRequest<T>): Promise<T> =>
        new Promise((resolve) => (request.onsuccess = () => resolve(request.result)));
      const db = await result(indexedDB.open("raftplay work"));
      return JSON.stringify(await result(db.transaction("entries").objectStore("entries").getAll()).finally(() => db.close()));
    });
  await expect.poll(stored).toContain(text);
}

test("an attempt and a solution are there again in a new tab, and a new attempt replaces neither", async ({ page, playground }) => {
  await page.goto(link);
  await crash(playground, "S2");
  await isSaved(page, '"isWork":true');
  const second = await newTab(page, link);
  await page.close();
  await expect(card(second.page)).toContainText("This is your earlier attempt.");
  await crash(second, "S3");
  await isSaved(second.page, '"isSolved":true');

  // The same task, in other words and in a file.
  const third = await newTab(second.page, "./#learn");
  await second.page.close();
  await expect(third.page.getByRole("heading", { name: "Learn Raft" })).toBeVisible();
  await drop(third.page, [{ name: "task.md", text: lesson.replace("Crash S3.", "Stop S3.") }]);
  await expect(card(third.page)).toContainText("Solved with 2 commands.");
  const openAttempt = (): Promise<string | null> => third.page.evaluate(() => sessionStorage.getItem("raftplay.openAttempt"));
  const solved = await openAttempt();
  await third.button("Start the task again").click();
  await expect(third.button("Hand in your earlier solution…")).toBeVisible();
  await expect.poll(openAttempt, "the new attempt has begun").not.toBe(solved);
  await third.page.reload();
  await crash(third, "S4");
  await expect(down(third.page, "S2")).toHaveCount(0);

  await third.button("All lessons").first().click();
  await third.page.goto(link);
  await expect(down(third.page, "S4")).toBeVisible();
  await third.button("Your attempts").click();
  await expect(rows(third.page)).toHaveText([/Not solved, after 1 command.*On the stage/, /Solved with 2 commands/]);
  expect(await violations(third.page)).toEqual([]);
  await third.button("Open it").click();
  await expect(card(third.page)).toContainText("Solved with 2 commands.");
  await expect(down(third.page, "S4")).toHaveCount(0);
  await third.button("Your attempts").click();
  await expect(rows(third.page)).toHaveCount(2);
});

test("two tabs that continue one attempt each keep their own", async ({ page, playground }) => {
  await page.goto(link);
  await crash(playground, "S2");
  await isSaved(page, '"isWork":true');
  const second = await newTab(page, link);
  await expect(down(second.page, "S2")).toBeVisible();
  await crash(playground, "S3");
  await isSaved(page, '"isSolved":true');
  await crash(second, "S4");
  await expect(second.button("Hand in your earlier solution…")).toBeVisible();
  await isSaved(second.page, '"isSolved":false');

  await Promise.all([page.reload(), second.page.reload()]);
  await expect(card(page)).toContainText("Solved with 2 commands.");
  await expect(down(second.page, "S4")).toBeVisible();
  await expect(down(second.page, "S3")).toHaveCount(0);
});

test("a reader who comes back to a task finds their attempt, but an audience does not see it", async ({ page, playground }) => {
  const hash = lessonLink(lessonWith(`First.\n\n---\n\n${task}`));
  await page.goto(`./${hash}/2`);
  await crash(playground, "S3");
  await card(page).getByRole("button", { name: "Back", exact: true }).click();
  await expect(down(page, "S3")).toHaveCount(0);
  await read(page);
  await playground.button("Next").click();
  await expect(card(page)).toContainText("Solved with 1 command.");

  const slide = await newTab(page, `./?present${hash}/2`);
  await expect(slide.page.getByRole("button", { name: /^S1 on the stage.*leader/ })).toBeVisible();
  await expect(slide.page.getByText("Crash S3.").first()).toBeVisible();
  await isSaved(slide.page, '"isWork":false');
  await slide.page.keyboard.press("Escape");
  await crash(slide, "S2");
  await expect(down(slide.page, "S3")).toHaveCount(0);
});

test("a command in the past of an attempt begins another one", async ({ page, playground }) => {
  await page.goto(`./${lessonLink(lessonWith(task.replace("check", "show timeline\ncheck")))}`);
  await crash(playground, "S2");
  await playground.order("crash S4");
  await expect(async () => {
    await playground.button("Previous event").click();
    await expect(down(page, "S4")).toHaveCount(0, { timeout: 200 });
  }).toPass({ intervals: [0] });
  await playground.order("crash S5");
  await playground.order("crash S1");
  await playground.button("Your attempts").click();
  await expect(rows(page)).toHaveText([/after 3 commands.*On the stage/, /after 2 commands/]);
});

for (const how of ["solved", "shown"]) {
  test(`commands after a task was ${how} make a run`, async ({ page, playground }) => {
    await page.goto(`./${lessonLink(lessonWith(`${task}\n\n\`\`\`solution\ncrash S3\n\`\`\``))}`);
    await expect(card(page).getByRole("button", { name: "crash S3" })).toBeEnabled();
    if (how === "solved") await crash(playground, "S3");
    else await playground.button("Show me").click();
    await expect(down(page, "S3")).toBeVisible();
    await expect(playground.button("Start the task again")).toBeVisible();
    await playground.order("crash S4");
    await expect(down(page, "S4")).toBeVisible();
    await playground.button("Playground").click();
    await expect(await playground.yourRuns()).toHaveText([/^\s*crash S4\s/]);
  });
}

test("each of two compared runs gets its own commands back after a reload", async ({ page, playground }) => {
  const compared = `First.\n\n\`\`\`\nget city\n0.1 s\n\`\`\`\n\n---\n\n\`\`\`scene\nsame as step 1\npre-vote off\n\`\`\`\n\n${task}`;
  await page.goto(`./${lessonLink(lessonWith(compared))}/2`);
  await crash(playground, "S2");
  await page.getByRole("combobox", { name: "Commands go to" }).selectOption("other");
  await crash(playground, "S4");
  await page.getByRole("combobox", { name: "Commands go to" }).selectOption("both");
  await crash(playground, "S3");
  await expect(playground.button("Hand in…")).toBeVisible();
  await expect(down(page, "S3")).toHaveCount(2);
  await isSaved(page, '"isSolved":true');
  await page.reload();
  await expect(card(page)).toContainText("Solved with");
  for (const [store, count] of Object.entries({ S2: 2, S3: 2, S4: 1 })) await expect(down(page, store)).toHaveCount(count);
  await playground.button("Let me try things").click();
  await playground.button("New run").waitFor();
  for (const [store, count] of Object.entries({ S2: 2, S3: 2, S4: 1 })) await expect(down(page, store)).toHaveCount(count);
  await page.goBack();
  await playground.button("Start the task again").click();
  await expect(page.getByRole("button", { name: /^S2 on the stage.*follower/ })).toHaveCount(2);
});

test("two tabs that edit one draft both keep their text, and a deletion can be undone", async ({ page, playground }) => {
  await page.goto(link);
  await playground.fromPageMenu("Edit the lesson");
  await expect(page.getByTestId("storage-note")).toContainText("may delete it");
  await isSaved(page, "You find out.");
  const second = await newTab(page, "./#edit");
  await expect(source(second.page)).toHaveValue(/Two leaders/);
  const [first, other] = ["First", "Other"].map((title) => lesson.replace("Two leaders", title));
  await source(page).fill(first);
  await isSaved(page, "# First");
  await source(second.page).fill(other);
  await expect(second.notices).toContainText("you continue in a copy");

  await Promise.all([page.reload(), second.page.reload()]);
  await expect(source(page)).toHaveValue(first);
  await expect(source(second.page)).toHaveValue(other);
  await playground.button("Other drafts").click();
  await playground.button("Delete").click();
  await isSaved(page, '"isWork":false');
  await playground.button("Restore it").click();
  await playground.button("Open it").click();
  await expect(source(page)).toHaveValue(other);
});

test("the drafts and attempts of 0.4 leave their old place only once they are saved", async ({ page, playground }) => {
  // An attempt has the same form in 0.4.
  await page.goto(link);
  await crash(playground, "S3");
  await isSaved(page, '"isSolved":true');
  await playground.button("Your attempts").click();
  const saveAll = async (): Promise<{ kind: string; value: Record<string, unknown> }[]> => {
    const download = page.waitForEvent("download");
    await playground.button("Save all your work as a file").click();
    return (JSON.parse(await readFile(await (await download).path(), "utf8")) as { work: [] }).work;
  };
  const [{ value }] = await saveAll();
  const attempt = JSON.stringify({ lesson: hashText(lesson), step: 0, hints: 0, run: value.run, start: value.start });
  const draft = (text: string, isEdited: boolean): string => JSON.stringify({ text, leftOut: ["A disk."], isEdited, savedMillis: 1 });
  const local = { "raftplay.draft.a": draft(lessonWith("Edited."), true), "raftplay.draft.b": draft(lessonWith("Made."), false) };
  const session = {
    "raftplay.openDraft": "raftplay.draft.b",
    "raftplay.attempt": attempt,
    [`raftplay.solution.${hashText(lesson)}.0`]: attempt,
  };
  await page.goto("./healthz");
  await page.evaluate(
    async (stored) => {
      await new Promise((resolve) => (indexedDB.deleteDatabase("raftplay work").onsuccess = resolve));
      Object.assign(localStorage, stored.local);
      Object.assign(sessionStorage, stored.session, { refuses: "yes" });
    },
    { local, session },
  );
  const oldKeys = (): Promise<string[]> =>
    page.evaluate(() =>
      Object.keys({ ...localStorage, ...sessionStorage }).filter((key) => /^raftplay\.(draft|solution|attempt)/.test(key)),
    );

  await page.addInitScript(() => {
    if (!sessionStorage.refuses) return;
    IDBFactory.prototype.open = () => {
      throw new DOMException("refused", "SecurityError");
    };
  });
  await page.goto("./#edit");
  await expect(source(page)).toHaveValue(lessonWith("Made."));
  await expect(page.getByTestId("storage-note").first()).toContainText("are not saved");
  expect(await oldKeys()).toHaveLength(4);

  await page.evaluate(() => sessionStorage.removeItem("refuses"));
  await page.reload();
  await expect(source(page)).toHaveValue(lessonWith("Made."));
  await expect(page.getByRole("list", { name: "What the lesson lacks" })).toHaveText("A disk.");
  expect(await oldKeys()).toEqual([]);
  expect((await saveAll()).map(({ kind }) => kind).sort()).toEqual(["attempt", "draft", "draft"]);
  const other = await newTab(page, link);
  await expect(card(other.page)).toContainText("Solved with 1 command.");
});

test("a lesson and a solution that are too long for Firefox are offered as files", async ({ page, playground }) => {
  // It is just within the limit of a lesson, and does not pack.
  const noise = randomBytes(770_000)
    .toString("base64")
    .replace(/.{2000}/g, "$&\n");
  await page.goto("./#learn");
  await expect(page.getByRole("heading", { name: "Learn Raft" })).toBeVisible();
  await drop(page, [{ name: "long.md", text: lessonWith(`<!--\n${noise}\n-->\n\n${task}`) }]);
  await crash(playground, "S3");
  for (const [opener, name] of [
    ["Hand in…", /^raftplay-run/],
    ["Share", /^Two leaders\.md/],
  ] as const) {
    await playground.button(opener).click();
    await expect(page.getByRole("dialog")).toContainText("too long for a link");
    await expect(page.getByRole("dialog").getByRole("textbox")).toHaveCount(0);
    const download = page.waitForEvent("download");
    await playground.button("Save as a file").click();
    expect((await download).suggestedFilename()).toMatch(name);
    await page.keyboard.press("Escape");
  }
});

test("a run that is too long for Firefox gets no link, although such a link still opens", async ({ page, playground }) => {
  await playground.open();
  await playground.button("Share").click();
  const field = page.getByRole("textbox", { name: "Link" });
  await expect(field).toHaveValue(/#run=/);
  const packed = Buffer.from((await field.inputValue()).split("#run=")[1], "base64url");
  const run = fromBinary(RunSchema, inflateRawSync(packed));
  /** Returns a link of about this length. A run's version is any text. */
  const linkOf = (length: number): string => {
    const long = { ...run, version: randomBytes(length).toString("base64").slice(0, length) };
    return `./#run=${deflateRawSync(toBinary(RunSchema, long)).toString("base64url")}`;
  };
  const long = await newTab(page, linkOf(1_200_000));
  await long.button("Share").click();
  await expect(long.page.getByRole("dialog")).toContainText("This run is too large for a link.");
  await expect(long.page.getByRole("textbox", { name: "Link" })).toHaveValue("");
  await expect(long.button("Export run")).toBeEnabled();
});
