/** Homework: from the teacher's lesson to the students, and from their hand-ins to a table of points. */
import { readFileSync } from "node:fs";
import type { Locator, Page, Route } from "@playwright/test";
import { runnerImport } from "vite";
import type * as HandIns from "../tools/testing/handIns";
import { read, whileTimePasses } from "./clock";
import { lessonLink } from "./lessonLink";
import { drop, expect, Playground, test, violations } from "./playground";
import { storedSoFar } from "./storedSoFar";

let fixtures: typeof HandIns;
test.beforeAll(async () => {
  // The page's code imports files that only Vite can load.
  fixtures = (await runnerImport<typeof HandIns>("./tools/testing/handIns.ts")).module;
});

const card = (page: Page): Locator => page.getByRole("region", { name: "Lesson", exact: true });
const rowOf = (page: Page, name: string): Locator => page.getByRole("row").filter({ has: page.getByRole("rowheader", { name }) });

async function openOwnLesson(page: Page): Promise<void> {
  await page.goto("./#learn");
  await expect(page.getByRole("heading", { name: "Learn Raft" })).toBeVisible();
  await drop(page, [{ name: "week 3.md", text: fixtures.homework }]);
  await expect(card(page)).toContainText("S1 leads.");
}

async function saved(page: Page, button: string): Promise<{ name: string; text: string }> {
  const download = page.waitForEvent("download");
  await page.getByRole("button", { name: button, exact: true }).click();
  return { name: (await download).suggestedFilename(), text: readFileSync(await (await download).path(), "utf8") };
}

test("a student does the homework on two days, and the teacher grades the file", async ({ page, playground, otherBrowser }) => {
  await openOwnLesson(page);
  await playground.button("Share").click();
  await playground.button("Share as homework").click();
  const link = await page.getByLabel("Link to the homework").inputValue();
  await expect(page.getByRole("dialog")).toContainText("In all: 11.5. One hint is left out");
  expect((await saved(page, "Save as a file")).text).not.toMatch(/SECRET|\[x\]|partition/);
  await page.keyboard.press("Escape");

  const student = new Playground(await otherBrowser());
  const next = async (): Promise<void> => {
    await expect(student.button("Next")).toBeEnabled();
    await read(student.page);
    await student.button("Next").click();
  };
  await student.page.goto(link);
  for (const name of ["Two", "Three"]) await card(student.page).getByRole("button", { name }).click();
  await expect(card(student.page).getByRole("button", { pressed: true })).toHaveText(/Three/);
  await expect(card(student.page)).not.toContainText("Your answer is");
  await next();
  await expect(card(student.page)).toContainText("Question 2 · 2 points");
  await next();
  await student.page.getByLabel("Why is a majority enough?").fill("=Two of them overlap.");
  await next();
  await student.button("Hint").click();
  await expect(card(student.page).getByRole("button", { name: /Show me|hint|partition|heal/i })).toHaveCount(0);
  await student.order("crash S5");
  await student.button("Start the task again").click();
  await expect(student.page.getByRole("button", { name: /^S5 on the stage.*follower/ })).toBeVisible();
  await student.order("partition S1");
  await student.button("wait").click();
  await expect(card(student.page)).toContainText("Solved with 1 command.");

  await student.page.goto("about:blank");
  await student.page.goto("./#learn");
  await student.button("Homework: Week 3").click();
  await student.button("Hand in…").click();
  await expect(student.page.getByRole("list", { name: "Questions and tasks" }).getByRole("listitem")).toHaveText([
    /\? +answered/,
    /not answered/,
    /\? +answered/,
    /lead\. +solved/,
    /not tried/,
    /not tried/,
  ]);
  await expect(student.button("Save as a file")).toBeDisabled();
  await student.page.getByLabel("Your name").fill("Zoë <b>");
  expect(await violations(student.page)).toEqual([]);
  const handIn = await saved(student.page, "Save as a file");
  expect(handIn.name).toBe("Week 3 Zoë b.txt");

  await drop(page, [handIn]);
  const row = rowOf(page, "Zoë <b>");
  await expect(row.getByRole("cell")).toHaveText(["1", "–", "?", "4", "–", "–", "5 + ?", "", "Remove"]);
  expect(await violations(page)).toEqual([]);
  await playground.button("Give points to one answer").click();
  await expect(page.getByText("Any two overlap.")).toBeVisible();
  await page.keyboard.type("25");
  await expect(page.getByRole("alert").filter({ hasText: "This does not count." })).toBeVisible();
  await page.getByLabel("Points for Zoë").fill("2,5");
  await page.reload();
  await expect(page.getByLabel("Points for Zoë")).toHaveValue("2.5");
  await page.getByRole("link", { name: "Back to the table" }).first().click();

  await whileTimePasses(page, async () => {
    await row.getByRole("button", { name: "Task 1: right, 4 points" }).click();
    await expect(page.getByText("Solved with 1 command.")).toBeVisible();
    await expect(page.getByRole("button", { name: /on the stage.*leader/ })).toHaveCount(2);
    await page.getByLabel("Attempt", { exact: true }).selectOption({ index: 1 });
    await expect(page.getByText("Not solved.")).toBeVisible();
    await expect(page.getByRole("button", { name: /^S5 on the stage.*down/ })).toBeVisible();
  });
  await page.goBack();
  await expect(row.getByRole("button", { name: /^Task 1/ })).toBeFocused();
  expect((await saved(page, "Export as CSV")).text).toMatch(/\r\nZoë <b>,.*Z,1,0,2\.5,4,0,0,7\.5,,Three,,'=Two of them overlap\.\r\n$/);
});

test("a student continues in another browser, and has both answers after bringing the work back", async ({ playground, otherBrowser }) => {
  const field = ({ page }: Playground): Locator => page.getByLabel("Why is a majority");
  const answerAndSave = async (student: Playground, words: string): ReturnType<typeof saved> => {
    await field(student).fill(words);
    await student.button("Hand in…").click();
    const work = await saved(student.page, "Save all your work as a file");
    await student.page.keyboard.press("Escape");
    return work;
  };
  const continueWith = async (student: Playground, work: Awaited<ReturnType<typeof saved>>, notice: string): Promise<void> => {
    await drop(student.page, [work]);
    await expect(student.notices).toContainText(notice);
    await student.button("Homework: Week 3").click();
    await student.button("Hand in…").click();
    await student.button("Question 3").click();
  };
  const { page } = playground;
  await page.goto(`./${lessonLink(fixtures.given)}/3`);
  const first = await answerAndSave(playground, "They overlap.");

  const other = new Playground(await otherBrowser());
  await other.page.goto("./");
  await expect(other.page.getByRole("button", { name: /^S1 on the stage/ })).toBeVisible();
  await continueWith(other, first, "1 piece of work was added");
  await expect(field(other)).toHaveValue("They overlap.");
  await continueWith(playground, await answerAndSave(other, "They share a store."), "it now has both");
  await expect(field(playground)).toHaveValue("They share a store.");
  await answerAndSave(playground, "Any two meet.");
  const core = new Promise<Route>((resolve) => void page.route(/raftplay-.*\.wasm$/, resolve));
  await page.reload();
  await expect(field(playground)).toHaveValue("Any two meet.");
  await page.getByText("An earlier answer").click();
  // It stays open while the lesson passes its earlier steps.
  await (await core).continue();
  await playground.client("You, put city Kyoto, ok").waitFor();
  await expect(field(playground)).toBeVisible();
  await expect(card(page).getByText("They overlap.")).toBeVisible();
});

test("an answer to the old wording stays visible when a file brings one to the new", async ({ page, playground, otherBrowser }) => {
  await page.goto(`./${lessonLink(fixtures.given)}/3`);
  await page.getByLabel("Why is a majority enough?").fill("They overlap.");
  const other = new Playground(await otherBrowser());
  const corrected = `./${lessonLink(fixtures.given.replace("enough?", "sufficient?"))}/3`;
  await other.page.goto(corrected);
  await other.page.getByLabel("Why is a majority sufficient?").fill("They share a store.");
  await other.button("Hand in…").click();
  await drop(page, [await saved(other.page, "Save all your work as a file")]);
  await expect(playground.notices).toContainText("1 piece of work was added");
  await page.goto(corrected);
  await expect(page.getByLabel("Why is a majority sufficient?")).toHaveValue("They share a store.");
  await page.getByText("An earlier answer").click();
  await expect(card(page).getByText("They overlap.")).toBeVisible();
});

test("two tabs that take turns at an answer store it in one entry", async ({ page, context }) => {
  const tabs = [page, await context.newPage()];
  for (const [turn, tab] of [...tabs, ...tabs].entries()) {
    if (turn < tabs.length) await tab.goto(`./${lessonLink(fixtures.given)}/3`);
    const field = tab.getByLabel("Why is a majority enough?");
    // Like the focus, which a test cannot move, this dialog makes a tab read what the other has saved.
    await tab.getByRole("button", { name: "Hand in…" }).click();
    await tab.getByRole("button", { name: "Question 3" }).click();
    await expect(field).toHaveValue(turn > 0 ? `Turn ${turn - 1}` : "");
    await field.fill(`Turn ${turn}`);
    await expect.poll(() => storedSoFar(tab)).toMatchObject({ answers: [expect.stringContaining(`Turn ${turn}`)] });
  }
});

test("a teacher's points move to another browser, and wait for a click after a correction", async ({ page, playground, otherBrowser }) => {
  await openOwnLesson(page);
  await drop(page, [{ name: "a.txt", text: await fixtures.handInOf(fixtures.given, { name: "Ada", answers: [[], [], ["Overlap."]] }) }]);
  await playground.button("Give points to one answer").click();
  await page.getByLabel("Points for Ada").fill("2");
  await page.getByRole("link", { name: "Back to the table" }).first().click();
  const work = await saved(page, "Save all your work as a file");

  const other = new Playground(await otherBrowser());
  const cell = (state: string): Locator => other.page.getByRole("button", { name: `Question 3: ${state}` });
  await openOwnLesson(other.page);
  await drop(other.page, [work]);
  await other.button("Grading: Week 3").click();
  await expect(cell("your points, 2 points")).toBeVisible();
  await drop(other.page, [work]);
  await expect(other.notices).toContainText("already has all the work");

  await drop(other.page, [{ name: "week 3.md", text: fixtures.homework.replace("enough?", "sufficient?") }]);
  await expect(card(other.page)).toContainText("S1 leads.");
  await other.button("Share").click();
  await other.button("Grade hand-ins").click();
  await cell("waits for your points").click();
  await expect(other.page.getByText("The student was asked: Why is a majority enough?")).toBeVisible();
  expect(await violations(other.page)).toEqual([]);
  await other.button("Yes, count the answers as before").click();
  await expect(other.page.getByLabel("Points for Ada")).toHaveValue("2");
  await other.page.keyboard.press("Enter");
  await expect(cell("your points, 2 points")).toBeVisible();
  await other.page.reload();
  await cell("your points, 2 points").click();
  await other.page.getByLabel("Points for Ada").fill("3");

  await openOwnLesson(other.page);
  await other.button("Share").click();
  await other.button("Grade hand-ins").click();
  await expect(cell("your points, 3 points")).toBeVisible();
});

test("spreadsheets, web pages and a slow hand-in are graded together", async ({ page, playground }) => {
  const { given, handInOf, solutions, zipOf } = fixtures;
  const linkOf = async (name: string, script = solutions[0]): Promise<string> =>
    `https://raft.example/${await handInOf(given, { name, scripts: [[script]] })}`;
  const [ada, bo, cy, di] = [await linkOf("Ada"), await linkOf("Bo", "crash S5"), await linkOf("Cy"), await linkOf("Di")];
  const slow = await handInOf(given, { name: "Aaron", scripts: [["crash S5"]], extraSteps: 10n ** 9n });
  const zip = await zipOf({
    "Aaron_1_assignsubmission_file_/a.txt": slow,
    "Cy_2_assignsubmission_onlinetext_/onlinetext.html": `<p><a href="${cy}">${cy.slice(0, 60)}…</a></p>`,
    "Di_3_assignsubmission_file_/a.docx": await zipOf({
      "[Content_Types].xml": "<Types/>",
      "word/document.xml": `<w:p xmlns:w="w"><w:r><w:t>${di.slice(0, 99)}</w:t></w:r><w:r><w:t>${di.slice(99)}</w:t></w:r></w:p>`,
    }),
    "form.xlsx": await zipOf({
      "[Content_Types].xml": "<Types/>",
      "xl/sharedStrings.xml": `<sst><si><t>ada@uni.example</t></si><si><t>${ada}</t></si></sst>`,
      "xl/worksheets/sheet1.xml": `<sheetData><row><c t="s"><v>0</v></c><c t="s"><v>1</v></c></row><row><c t="inlineStr"><is><t>${bo}</t></is></c></row></sheetData>`,
    }),
  });
  await openOwnLesson(page);
  await playground.button("Share").click();
  await playground.button("Grade hand-ins").click();
  await expect(playground.button("Choose files…")).toBeVisible();
  await page
    .getByRole("main")
    .locator("input[type=file]")
    .setInputFiles({ name: "all.zip", mimeType: "", buffer: Buffer.from(zip) });
  await expect(page.getByRole("rowheader")).toHaveText([/^Aaron/, /^Ada\s*ada@uni.example/, /^Bo/, /^Cy/, /^Di/]);
  await expect(page.getByRole("button", { name: "Task 1: right, 4 points, identical in 2 other hand-ins" })).toHaveCount(3);
  await expect(rowOf(page, "Bo").getByRole("button", { name: /^Task 1: wrong/ })).toBeVisible();
  await expect(page.getByRole("progressbar", { name: /4 of 5 hand-ins/ })).toBeVisible();
  await playground.button("Remove the row of Aaron").click();
  await expect(page.getByText("4 hand-ins are judged.")).toBeVisible();
});

test("a solution of a task that the student has made easier is not green, and a damaged link replaces its verdict", async ({
  page,
  playground,
  otherBrowser,
}) => {
  const student = new Playground(await otherBrowser());
  await student.page.goto(`./${lessonLink(fixtures.homework.replace("check two stores lead", "check S5 is down"))}/4`);
  await expect(student.button("wait")).toBeEnabled();
  await student.order("crash S5");
  await student.button("Hand in…").click();
  const solution = await student.page.getByLabel("Link to your solution").inputValue();

  await page.goto(solution);
  await expect(page.getByText("Not judged.")).toBeVisible();
  await openOwnLesson(page);
  await page.goto(solution);
  await expect(page.getByText("Not solved.")).toBeVisible();
  await expect(page.getByText("Task 1 of your lesson “Week 3”")).toBeVisible();
  await expect(page.getByText("check two stores lead")).toBeVisible();
  await page.goto(solution.slice(0, -20));
  await expect(page.getByRole("main").getByRole("alert")).toContainText("This link is cut off or damaged.");
  await expect(page.getByText("Not solved.")).toHaveCount(0);

  await playground.button("Playground").click();
  await drop(page, [{ name: "solution.txt", text: solution }]);
  await expect(playground.notices).toContainText("Students have handed this in.");
});

test("on a phone, a link to a task shows its origin, its words and its buttons, and a row shows why it is not graded", async ({
  page,
  playground,
}) => {
  await page.setViewportSize({ width: 390, height: 664 });
  await page.goto(`./${lessonLink(fixtures.given)}/4`);
  await expect(card(page)).toContainText("Task 1 · 4 points");
  await expect(playground.button("wait")).toBeEnabled();
  const words = ["This lesson comes from a link.", "Make two stores lead."].map((text) => card(page).getByText(text));
  const buttons = ["wait", "Tick", "Next message", "Type…"].map((name) => card(page).getByRole("button", { name, exact: true }));
  for (const part of [...words, ...buttons]) await expect(part).toBeInViewport({ ratio: 0.99 });

  await openOwnLesson(page);
  await drop(page, [{ name: "cut.txt", text: "#handin=abc" }]);
  await expect(page.getByRole("cell", { name: /cut off or damaged/ })).toBeInViewport({ ratio: 0.99 });
  await expect(page.getByRole("main").getByRole("status").first()).toHaveText("One row could not be graded, and says why.");
  await drop(page, [{ name: "a.txt", text: await fixtures.handInOf(fixtures.given, { name: "Ada", scripts: [[], [], ["crash S1"]] }) }]);
  await rowOf(page, "Ada")
    .getByRole("button", { name: /^Task 3: wrong/ })
    .click();
  await expect(page.getByText("Not solved.")).toBeVisible();
});

test("words before the first scene have no stage beside them, and the editor shows them as a slide", async ({ page, playground }) => {
  await page.goto(
    `./${lessonLink("# Week 1\n\nWelcome.\n\nToday is about **votes**.\n\n---\n\nS1 leads.\n\n```scene\nseed 68\nuntil S1 leads\n```\n")}`,
  );
  const store = page.getByRole("button", { name: /^S1 on the stage/ });
  await expect(card(page)).toContainText("Today is about votes.");
  await expect(page.locator(".stage-area")).toBeHidden();
  await playground.button("Next").click();
  await expect(store).toBeVisible();
  await card(page).getByRole("button", { name: "Back" }).click();
  await expect(store).toBeHidden();
  await playground.fromPageMenu("Edit the lesson");
  await expect(page.getByRole("group").filter({ hasText: "Preview" }).getByText("votes", { exact: true })).toBeVisible();
});

test("a student's answers outlast a corrected version, and the changed ones ask to be checked", async ({ page, playground }) => {
  await page.goto(`./${lessonLink(fixtures.given)}/2`);
  for (const name of ["Followers", "Candidates"]) await card(page).getByRole("button", { name }).click();
  await page.goto(`./${lessonLink(fixtures.given)}/3`);
  await page.getByLabel("Why is a majority enough?").fill("They overlap.");
  await playground.button("Hand in…").click();
  await expect(page.getByRole("listitem").filter({ hasText: /\? +answered/ })).toHaveCount(2);

  const correct = (text: string): string => text.replace("] Candidates", "] Every candidate").replace("enough?", "sufficient?");
  await page.goto(`./${lessonLink(correct(fixtures.given))}/3`);
  await expect(page.getByLabel("Why is a majority sufficient?")).toHaveValue("They overlap.");
  await expect(card(page)).toContainText("This question has changed since you answered it.");
  await card(page).getByRole("button", { name: "Back" }).click();
  await expect(card(page)).toContainText("You had chosen:");
  await playground.button("Hand in…").click();
  await expect(page.getByText("changed, check it")).toHaveCount(2);
  await page.getByLabel("Your name").fill("Fay");
  const handIn = await saved(page, "Save as a file");
  await page.keyboard.press("Escape");

  await drop(page, [{ name: "week 3.md", text: correct(fixtures.homework).replace("overlap. SECRET", "overlap:\n\n- in one store") }]);
  await expect(card(page)).toContainText("S1 leads.");
  await drop(page, [handIn]);
  await expect(rowOf(page, "Fay").getByRole("cell")).toHaveText(["–", "?", "?", "–", "–", "–", "0 + ?", "", "Remove"]);
  await rowOf(page, "Fay")
    .getByRole("button", { name: /^Question 3/ })
    .click();
  await expect(page.getByRole("main")).toContainText(/For teachers: Any two overlap:\s*in one store/);
  await page.keyboard.press("Enter");
  await expect(page.getByRole("link", { name: "Back to the table" }).last()).toBeFocused();
});

test("a choice that has become free text asks to be checked", async ({ page }) => {
  const lesson = (question: string): string => `${fixtures.given}\n---\n\nLast.\n\n## How many?\n\n${question}\n`;
  await page.goto(`./${lessonLink(lesson("- [ ] Seven\n- [ ] Eight"))}/7`);
  await card(page).getByRole("button", { name: "Seven" }).click();
  await page.goto(`./${lessonLink(lesson("~~~\nfree text\n~~~"))}/7`);
  await expect(page.getByRole("textbox", { name: "How many?" })).toHaveValue("Seven");
  await expect(card(page)).toContainText("This question has changed since you answered it.");
});

test("a link to a later question takes no answer while the earlier ones pass", async ({ page }) => {
  await page.addInitScript(() => {
    const offered = new Set<string>();
    new MutationObserver(() => {
      for (const field of document.querySelectorAll(".question :is(button, textarea):enabled")) offered.add(field.tagName);
      document.documentElement.dataset.offered = [...offered].join();
    }).observe(document, { subtree: true, childList: true, attributeFilter: ["disabled"] });
  });
  await page.goto(`./${lessonLink(fixtures.given)}/3`);
  await expect(page.getByRole("button", { name: /^S1 on the stage.*leader/ })).toBeVisible();
  await expect(page.getByLabel("Why is a majority enough?")).toBeEnabled();
  await expect(page.locator("html")).toHaveAttribute("data-offered", "TEXTAREA");
});
