/** A teacher's own lesson: from a run to a link, and from a student's solution back to the teacher. */
import { randomBytes } from "node:crypto";
import type { Locator, Page } from "@playwright/test";
import { read, whileTimePasses } from "./clock";
import { lessonLink } from "./lessonLink";
import { drop, expect, Playground, test, violations } from "./playground";

const phone = { viewport: { width: 390, height: 664 }, hasTouch: true };
const source = (page: Page): Locator => page.getByRole("textbox", { name: "The lesson, in Markdown" });
const card = (page: Page): Locator => page.getByRole("region", { name: "Lesson", exact: true });
const isChecked = (page: Page): Promise<void> => expect(page.getByText("Checked: your lesson plays to its end")).toBeVisible();

const scene = "```scene\nrevision 2\nseed 68\nuntil S1 leads\n```";
const lessonWith = (steps: string): string => `# Two leaders\n\nYou find out.\n\n${scene}\n\n${steps}\n`;

test("a run becomes a lesson with a question and a task, and a student hands in a solution", async ({ page, playground, otherBrowser }) => {
  const scripts: string[] = [];
  page.on("request", (request) => scripts.push(request.url()));
  await playground.open();
  await playground.elect();
  await playground.order("crash S1");
  await playground.until("another store leads");
  expect(scripts.filter((url) => /editor/i.test(url) && !/LogEditor/.test(url))).toEqual([]);
  await playground.fromPageMenu("Make a lesson");
  await expect(source(page)).toHaveValue(/revision \d+\nseed 68\n[^]*crash S1/);

  await playground.button("Add a question").click();
  await page.keyboard.type("Who can win?");
  const written = await source(page).inputValue();
  await source(page).fill(written.replace("A right answer", "S2").replace("- [ ] A wrong answer", "- [x] S3\n- [ ] S1"));
  await playground.button("Add a task…").click();
  await page.getByRole("dialog").getByRole("button", { name: "no store leads" }).click();
  await playground.button("Add the task").click();
  await expect(page.getByText("Now solve the task yourself.")).toBeVisible();
  await expect(playground.button("wait")).toBeEnabled();
  await playground.order("crash S3");
  await expect(source(page)).toHaveValue(/check no store leads\n```\n\n```solution\ncrash S3\n```/);
  await isChecked(page);
  // The task has begun again, so the command is no longer confirmed.
  await expect(page.getByRole("button", { name: /^S3 on the stage.*leader/ })).toBeVisible();
  await expect(page.getByText("S3 crashes.", { exact: true })).toHaveCount(0);
  await expect(playground.command).toBeFocused();
  expect(await violations(page)).toEqual([]);

  const draft = await source(page).inputValue();
  await page.reload();
  await expect(source(page)).toHaveValue(draft);
  await playground.button("Get a link").click();
  const link = await page.getByLabel("Link to the lesson").inputValue();
  await expect(page.getByLabel("Code to embed")).toHaveValue(/^<iframe src="[^"]+\/\?embed#lesson=[\w-]+" title="A new lesson"/);

  const student = new Playground(await otherBrowser(phone));
  await student.page.goto(link);
  await expect(card(student.page)).toContainText("This lesson comes from a link.");
  for (const name of ["S2", "S3"]) await card(student.page).getByRole("group").getByRole("button", { name }).tap();
  await student.button("Check my answers").tap();
  await expect(card(student.page)).toContainText("Your answer is right.");
  await student.page.goto(`${link}/99`);
  await expect(student.button("crash S3")).toBeEnabled();
  await student.order("crash S2");
  await student.page.reload();
  await expect(student.button("Start the task again")).toBeVisible();
  await student.button("crash S3").tap();
  await student.button("Hand in…").tap();
  const solution = await student.page.getByLabel("Link to your solution").inputValue();

  await whileTimePasses(page, async () => {
    await page.goto(solution);
    await expect(page.getByText("Solved with 2 commands.")).toBeVisible();
    await expect(page.getByRole("button", { name: /^S3 on the stage.*down/ })).toBeVisible();
  });
  await expect(page.getByRole("list", { name: "The student’s commands" }).getByRole("listitem")).toHaveText([/crash S2/, /crash S3/]);
  await expect(page.getByText("Task 1 of your lesson “A new lesson”")).toBeVisible();
  expect(await violations(page)).toEqual([]);
});

test("the editor names a mistake with its line, undoes its buttons, and keeps an earlier draft", async ({ page, playground }) => {
  await page.goto("./#learn/05-tie/2");
  await expect(page.getByRole("button", { name: /^S1 on the stage/ })).toBeVisible();
  await playground.fromPageMenu("Edit the lesson");
  await expect(page.getByText("The stage shows step 2 of")).toBeVisible();
  const copy = await source(page).inputValue();
  await playground.button("Remove the step").click();
  await expect(source(page)).not.toHaveValue(copy);
  await page.keyboard.press("ControlOrMeta+z");
  await expect(source(page)).toHaveValue(copy);

  const broken = lessonWith("Text.\n\n```\nfrobnicate S9\n```");
  await source(page).fill(broken);
  await playground.button("Line 14:").click();
  await expect(source(page)).toBeFocused();
  expect(await source(page).evaluate((field: HTMLTextAreaElement) => field.selectionStart)).toBe(broken.indexOf("frobnicate"));

  await playground.button("Playground").click();
  await playground.button("Share").click();
  await playground.button("Make a lesson").click();
  await expect(source(page)).toHaveValue(/^# A new lesson/);
  await playground.button("Other drafts").click();
  await playground.button("Open it").click();
  await expect(source(page)).toHaveValue(broken);

  await source(page).fill(lessonWith(randomBytes(15_000).toString("base64").replace(/.{80}/g, "$&\n")));
  await playground.button("Get a link").click();
  await expect(page.getByRole("dialog")).toContainText("a mail program may cut it");
  const download = page.waitForEvent("download");
  await playground.button("Save as a file").click();
  expect((await download).suggestedFilename()).toBe("Two leaders.md");

  await page.keyboard.press("Escape");
  await source(page).fill(lessonWith("文".repeat(360_000)));
  await playground.button("Play the lesson").click();
  await expect(playground.notices).toContainText("The lesson cannot be played. It is larger than the limit of 1 MiB.");
  await source(page).fill(broken);
  await expect(page.getByText("The lesson cannot be played.").filter({ visible: true })).toHaveCount(0);
});

test("a stranger's lesson loads nothing, and leaves the user's run and progress alone", async ({ page, playground, baseURL }) => {
  await page.goto("./#learn/03-network-splits/2");
  await expect(page.getByRole("list", { name: /^Step 2 of/ })).toBeVisible();
  await playground.button("Playground").click();
  await playground.pause();
  await playground.order("crash S4");
  const progress = (): Promise<unknown> => page.evaluate(() => JSON.parse(localStorage.getItem("raftplay.lessons")!) as unknown);
  const before = await progress();
  const requests: string[] = [];
  page.on("request", (request) => requests.push(request.url()));

  const text = '<img src=x onerror="document.title=1"> ![far](http://elsewhere.invalid/a.png) [run](javascript:alert(1)) [live](#live)';
  await page.goto(`./${lessonLink(lessonWith(`${text}\n\n\`\`\`\ncrash S2\n\`\`\``))}`);
  await expect(page.getByRole("button", { name: /^S2 on the stage.*down/ })).toBeVisible();
  await expect(card(page)).toContainText("<img src=x");
  await expect(card(page).locator("img, a")).toHaveCount(0);
  expect(requests.filter((url) => !url.startsWith(baseURL!) || url.includes("/api/"))).toEqual([]);
  expect(await progress()).toEqual(before);

  await page.goto(`./${lessonLink(lessonWith(text)).slice(0, -20)}`);
  await expect(page.getByText("This link is cut off or damaged.")).toBeVisible();
  await playground.button("Playground").click();
  await expect(page.getByRole("button", { name: /^S4 on the stage.*down/ })).toBeVisible();
  await expect(page.getByRole("button", { name: /^S2 on the stage.*down/ })).toHaveCount(0);
});

test("a challenge whose solution was shown is seen, and finished only when the reader solves it", async ({ page, playground }) => {
  const listed = page
    .getByRole("list", { name: "Challenges" })
    .getByRole("button", { name: /Two leaders/ })
    .first();
  await page.goto("./#learn/challenge-01-two-leaders");
  await expect(playground.button("partition S1")).toBeEnabled();
  for (const name of ["Hint", "Another hint", "Show me"]) await playground.button(name).click();
  await expect(card(page)).toContainText("You have seen a solution.");
  await expect(playground.button("Hand in…")).toHaveCount(0);
  await playground.button("All lessons").click();
  await expect(listed).toContainText("seen, not solved");

  await listed.click();
  await playground.button("partition S1").click();
  await expect(card(page)).toContainText("Solved with 1 command.");
  await page.reload();
  await expect(playground.button("Hand in…")).toBeVisible();
  await playground.button("All lessons").click();
  await expect(listed.getByLabel("Finished")).toBeVisible();
  await listed.click();
  await playground.button("Start the task again").click();
  await playground.button("Hand in your earlier solution…").click();
  await page.goto(await page.getByLabel("Link to your solution").inputValue());
  await expect(page.getByText("Solved with 1 command.")).toBeVisible();
  await expect(page.getByText("Task 1 of the built-in lesson “Two leaders”")).toBeVisible();
  await page.goto("./#learn");
  await expect(page.getByRole("button", { name: /^Continue: / })).toContainText("The leader crashes");
});

test("a lesson whose task was skipped is not finished, and continues at that task", async ({ page, playground }) => {
  const steps = ["Crash S2.\n\n```\ncheck S2 is down\n```", "That is all."];
  await page.route("**/05-tie.md", (route) => route.fulfill({ body: lessonWith(steps.join("\n\n---\n\n")) }));
  const listed = page.getByRole("list", { name: "Elections" }).getByRole("button", { name: /A split vote/ });
  const goOn = async (name: string): Promise<void> => {
    await expect(playground.button(name)).toBeEnabled();
    await read(page);
    await playground.button(name).click();
    await expect(playground.button("Next lesson")).toBeVisible();
    await expect.poll(() => page.evaluate(() => localStorage.getItem("raftplay.lessons"))).toMatch(/"step":0|"at":null/);
    await playground.button("All lessons").click();
  };
  await page.goto("./#learn/05-tie");
  await goOn("Skip the task");
  await expect(listed).toContainText("2 min");
  await page.getByRole("button", { name: /^Continue: A split vote/ }).click();
  await expect(playground.button("wait")).toBeEnabled();
  await playground.order("crash S2");
  await goOn("Next");
  await expect(listed.getByLabel("Finished")).toBeVisible();
});

test("a task that follows another one keeps its start through a reload", async ({ page, playground }) => {
  const task = (store: string): string => `Crash ${store}.\n\n\`\`\`\ncheck ${store} is down\n\`\`\``;
  await page.goto("./#learn");
  await expect(page.getByRole("heading", { name: "Learn Raft" })).toBeVisible();
  await drop(page, [{ name: "two.md", text: lessonWith(`${task("S2")}\n\n---\n\n${task("S3")}`) }]);
  await expect(playground.button("wait")).toBeEnabled();
  await playground.order("crash S2");
  await expect(playground.button("Hand in…")).toBeVisible();
  await read(page);
  await playground.button("Next").click();
  await expect(card(page)).toContainText("Crash S3.");
  await expect(playground.button("wait")).toBeEnabled();
  await page.reload();
  await expect(page.getByRole("button", { name: /^S2 on the stage.*down/ })).toBeVisible();
  await playground.order("crash S3");
  await playground.button("Hand in…").click();
  await page.goto(await page.getByLabel("Link to your solution").inputValue());
  await expect(page.getByText("Solved, but not from the lesson’s own start.")).toBeVisible();
  await expect(page.getByRole("listitem").filter({ hasText: "crash S2" })).toContainText("before the task");
});

test("a command is confirmed or refused below the stage only until the lesson takes it back", async ({ page, playground }) => {
  const confirmation = page.getByRole("paragraph").filter({ hasText: /^S2 crashes\.\s*$/ });
  await page.goto(`./${lessonLink(lessonWith("First.\n\n---\n\nCrash S3.\n\n```\nshow timeline\ncheck S3 is down\n```"))}/2`);
  await playground.order("crash S2");
  await expect(confirmation).toBeVisible();
  await page.getByRole("slider", { name: "Position in the run" }).press("Home");
  await expect(confirmation).toHaveCount(0);
  await playground.button("Start the task again").click();

  for (const name of ["Start the task again", "Back"]) {
    await playground.order("crash S2");
    await expect(confirmation).toBeVisible();
    await card(page).getByRole("button", { name, exact: true }).click();
    await expect(page.getByRole("button", { name: /^S2 on the stage.*follower/ })).toBeVisible();
    await expect(confirmation).toHaveCount(0);
  }

  await read(page);
  await playground.button("Next").click();
  await expect(card(page)).toContainText("This is your earlier attempt.");
  await playground.command.fill("crash S2");
  await playground.command.press("Enter");
  const refusal = page.getByRole("alert").filter({ hasText: "S2 is already down." });
  await expect(refusal).toBeVisible();
  await playground.button("Start the task again").click();
  await expect(refusal).toHaveCount(0);
});

test("going back to the lesson takes the reader's command out of both compared runs", async ({ page, playground }) => {
  const crashed = page.getByRole("button", { name: /^S2 on the stage.*down/ });
  const first = "First.\n\n```\nget city\n0.1 s\nbutton Compare\n```";
  const both = "Both.\n\n```scene\nsame as step 1\npre-vote off\n```";
  await page.goto(`./${lessonLink(lessonWith(`${first}\n\n---\n\n${both}`))}`);
  await expect(playground.button("Compare")).toBeEnabled();
  await read(page);
  await playground.button("Compare").click();
  await expect(card(page).locator("footer")).toContainText("All lessons");
  await expect(page.getByRole("button", { name: /^S1 on the stage.*leader/ })).toHaveCount(2);
  await playground.order("crash S2");
  await expect(crashed).toHaveCount(2);
  await playground.button("Back to the lesson").click();
  await expect(page.getByRole("button", { name: /^S2 on the stage.*follower/ })).toHaveCount(2);
});

test("the note of a shared run stays after an action and a reload", async ({ page, playground }) => {
  await playground.open();
  await playground.button("Share").click();
  const link = page.getByRole("textbox", { name: "Link" });
  await expect(link).toHaveValue(/#run=/);
  const withoutNote = await link.inputValue();
  await page.getByLabel("Note (optional)").fill("Look at S3");
  await expect(link).not.toHaveValue(withoutNote);
  await page.goto(await link.inputValue());
  await expect(page.getByText("Look at S3")).toBeVisible();
  await playground.order("crash S2");
  await page.reload();
  await expect(page.getByText("Look at S3")).toBeVisible();
  await expect(playground.store(/^S2, down/)).toBeVisible();
});

for (const [what, query, step] of [
  ["a slide", "?embed&present", "Text."],
  // The answers of a first step are disabled while the cluster starts.
  ["a question", "?embed", "Text.\n\n---\n\nText.\n\n## Who?\n\n- [x] S1\n- [ ] S2"],
  ["a typed command", "?embed", "Text.\n\n```\ntype get city\n```"],
]) {
  test(`${what} far down a course's page takes the keyboard only after a click`, async ({ page }) => {
    const frame = `<iframe src="./${query}${lessonLink(lessonWith(step))}/2" width="1200" height="700"></iframe>`;
    const body = `<input autofocus><div style="height: 3000px"></div>${frame}`;
    await page.route("**/course.html", (route) => route.fulfill({ contentType: "text/html", body }));
    // The page of a server may only be embedded where that was allowed.
    await page.route(/\/\?embed/, async (route) => {
      const response = await route.fetch();
      await route.fulfill({ response, headers: { "content-type": "text/html" } });
    });
    await page.goto("./course.html");
    const leader = page.frameLocator("iframe").getByRole("button", { name: /^S1 on the stage.*leader/ });
    await expect(leader).toBeAttached();
    await expect(page.locator("input")).toBeFocused();
    expect(await page.evaluate(() => scrollY)).toBe(0);
    await page.locator("iframe").click();
    await expect(page.locator("iframe")).toBeFocused();
  });
}
