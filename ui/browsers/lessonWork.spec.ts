/** Attempts, drafts and the longest link, which depend on the browser. ../tests/lessonWork.spec.ts covers the details, in Chromium. */
import { expect } from "@playwright/test";
import { lessonLink } from "../tests/lessonLink";
import { test } from "./fixtures";

/** See linkLengthMax in src/source/runs/shareLink.ts. */
const linkLengthMax = 1_000_000;

const lesson = "# Crash\n\nYou crash a store.\n\n```scene\nseed 68\nuntil S1 leads\n```\n\nCrash S3.\n\n```\ncheck S3 is down\n```\n";

test("an attempt and a draft are there again after a visit elsewhere", async ({ served, tab }) => {
  const leaveAndOpen = async (hash: string): Promise<void> => {
    await tab.open(`${served}healthz`);
    await tab.evaluate(() => sessionStorage.clear());
    await tab.open(served + hash);
  };
  await tab.open(served + lessonLink(lesson));
  await tab.find("button", /^S1 on the stage.*leader/);
  await tab.send("crash S2");
  await tab.find("button", "Your attempts");
  await leaveAndOpen(lessonLink(lesson));
  await tab.shows(/This is your earlier attempt/);
  await tab.send("crash S3");
  await tab.shows(/Solved with 2 commands/);

  await tab.click("button", "Edit the lesson");
  await tab.click("textbox", "The lesson, in Markdown");
  await tab.enter("Kyoto");
  await leaveAndOpen("#edit");
  const field = await tab.find("textbox", "The lesson, in Markdown");
  expect(await tab.evaluate((element) => (element as HTMLTextAreaElement).value, field)).toContain("Kyoto");
});

test("the longest link that the page offers opens", async ({ served, tab }) => {
  // The page ignores what follows the packed lesson.
  await tab.open((served + lessonLink(lesson)).padEnd(linkLengthMax, "A"));
  await tab.find("button", /^S1 on the stage.*leader/);
  await tab.send("crash S3");
  await tab.shows(/Solved with 1 command/);
  expect(await tab.evaluate(() => location.href.length)).toBe(linkLengthMax);
});
