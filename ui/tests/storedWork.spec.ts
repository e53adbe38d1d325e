/** What teachers and students have made with a release opens whole: lessons, solutions, drafts and classes. See docs/compatibility.md. */
import { lessonSource, load, releasesWith, test, type ClassRecord, type OwnLesson } from "./baseline/baseline";
import { writeStorage } from "./baseline/storage";
import { answers, button, downloadVotes, notices } from "./classPages";
import { whileTimePasses } from "./clock";
import { expect } from "./playground";

for (const release of releasesWith("own-lesson.json.gz")) {
  const own = load(release, "own-lesson.json.gz") as OwnLesson;

  test(`a lesson in a link of ${release} keeps its text, its question and its task`, async ({ page, playground }) => {
    const card = page.getByRole("region", { name: "Lesson", exact: true });
    await page.goto(`./${own.link}`);
    for (const name of ["S2", "S3"]) await card.getByRole("group").getByRole("button", { name }).click();
    await playground.button("Check my answers").click();
    await expect(card).toContainText("Your answer is right.");
    await page.goto(`./${own.link}/99`);
    await expect(playground.button("crash S3")).toBeEnabled();
    await playground.order("crash S3");
    await expect(card).toContainText("Solved with 1 command.");
    await playground.fromPageMenu("Edit the lesson");
    await expect(lessonSource(page)).toHaveValue(own.text);
  });

  test(`a solution in a link of ${release} is judged with all its commands`, async ({ page }) => {
    await writeStorage(page, own.teacher);
    await whileTimePasses(page, async () => {
      await page.goto(`./${own.solution}`);
      await expect(page.getByText("Solved with 2 commands.")).toBeVisible();
    });
    await expect(page.getByRole("list", { name: "The student’s commands" }).getByRole("listitem")).toHaveText([/crash S2/, /crash S3/]);
    await expect(page.getByText("Task 1 of your lesson “A new lesson”")).toBeVisible();
  });

  test(`a student's tab of ${release} can still hand in its solution`, async ({ page, playground }) => {
    await writeStorage(page, own.student);
    await page.goto(`./${own.link}/99`);
    await playground.button("Hand in…").click();
    await page.goto(await page.getByLabel("Link to your solution").inputValue());
    // This browser does not have the teacher's lesson.
    await expect(page.getByRole("list", { name: "The student’s commands" }).getByRole("listitem")).toHaveText([/crash S2/, /crash S3/]);
    await expect(page.getByText("Not judged.")).toBeVisible();
  });

  test(`a teacher's tab of ${release} keeps its drafts of lessons and of logs`, async ({ page, playground }) => {
    await writeStorage(page, own.teacher);
    await page.goto("./#edit");
    await expect(lessonSource(page)).toHaveValue(own.text);
    await playground.button("Other drafts").click();
    await playground.button("Open it").click();
    await expect(lessonSource(page)).toHaveValue(own.otherDraft);
    await playground.button("Playground").click();
    await playground.fromPageMenu("Enter logs");
    await expect(page.getByRole("dialog", { name: "Enter logs" }).getByRole("textbox")).toHaveValue(own.givenLogs);
  });
}

for (const release of releasesWith("class-record.json.gz")) {
  test(`a new server gets the questions, votes and settings of a class of ${release}`, async ({ page, otherBrowser }) => {
    const { code, teacher, student, votes } = load(release, "class-record.json.gz") as ClassRecord;
    await writeStorage(page, teacher);
    await page.goto("./");
    await expect(notices(page)).toContainText("2 have answered");
    // A later version may add columns.
    expect((await downloadVotes(page)).map((row, at) => row.slice(0, votes[at]?.length))).toEqual(votes);

    const stranger = await otherBrowser();
    await stranger.goto(`./#class=${code}`);
    await expect(stranger.getByRole("alert")).toContainText("lets nobody else join");

    const member = await otherBrowser();
    await writeStorage(member, student);
    await member.goto(`./#class=${code}`);
    await expect(answers(member).and(member.locator("[aria-pressed=true]"))).toHaveText([/Sure/, /Mostly/]);
    await button(page, "Show the answers").click();
    await button(page, "Show what is right").click();
    await expect(answers(member).filter({ has: member.getByRole("img", { name: "Right answer" }) })).toHaveText([/Sure/, /Mostly/]);
  });
}
