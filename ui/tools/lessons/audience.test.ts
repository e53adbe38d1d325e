/** What an audience sees: nothing that answers an open question, and no caption or cell that it has to guess at. */
import { readdirSync, readFileSync } from "node:fs";
import { expect, it } from "vitest";
import { asksAboutCommit } from "../../src/lesson/stepFocus";
import { readLogs } from "../../src/model/logTable/storeLogs";
import { eventsOfEventLog, MomentReader } from "../../src/model/words/moments/moments";
import { describeSituation } from "../../src/model/words/moments/situation";
import { layoutSlideTable } from "../../src/view/pictures/logTable/slideTable";
import { layoutTable } from "../../src/view/pictures/logTable/tableLayout";
import { readLesson } from "./lessonFiles";
import { playLesson, simulate } from "./simulatedRun";

const folder = "public/lessons/en/";
const read = (file: string): string => readFileSync(folder + file, "utf8");

it("hides commits for the questions that ask about them, and only until the answer", async () => {
  const files = readdirSync(folder).filter((file) => file.endsWith(".md"));
  const lessons = await Promise.all(files.map((file) => readLesson(folder + file)));
  const steps = lessons.flatMap((lesson, at) => lesson.steps.flatMap((step) => (step.isSlide ? [] : { file: files[at], step })));
  const hiding = (chosen: number[] | null): string[] => steps.filter(({ step }) => asksAboutCommit(step, chosen)).map(({ file }) => file);
  expect(hiding(null)).toEqual([
    "10-who-has-what.md",
    "11-who-knows.md",
    "12-figure-8.md",
    "21-new-member.md",
    "22-two-majorities.md",
    "lecture.md",
    "lecture.md",
  ]);
  expect(hiding([0])).toEqual([]);
});

it("has no cell that says whether Oslo is committed while that is asked", async () => {
  const { cluster } = await playLesson(read("12-figure-8.md"), 3);
  const telling = (hidesCommits: boolean): number =>
    layoutTable(readLogs(cluster, 1, [], hidesCommits), 380)
      .rows.flatMap(({ cells }) => cells)
      .filter(({ committed, applied, text }) => committed || applied || /committed|applied/.test(text)).length;
  expect(telling(false)).toBeGreaterThan(0);
  expect(telling(true)).toBe(0);
});

it("names the region in captions if there are several, and cuts no verb in a cell", async () => {
  const splits = ["split lake", "3 s", "split river", "3 s", "delete city", "0.3 s", "compact 2", "0.3 s"];
  const { cluster, eventLog } = await simulate("stores 3", "until S1 leads", "0.3 s", ...splits, "crash S1", "0.1 s");
  expect(describeSituation(cluster, 1)).toBe("Region 1: No store leads. S1 is down.");
  const events = eventsOfEventLog(eventLog);
  const { moments } = new MomentReader(events, 0, { regionId: 1, opened: 0 }).readThrough(events, events.lastSeq);
  const captions = moments.map(({ captionWithRegion }) => captionWithRegion);
  expect(captions[0]).toMatch(/^S1 times out/);
  expect(captions.findLast((caption) => caption.includes("commit"))).toMatch(/^Region 1: /);
  expect(captions.at(-1)).toBe("The leader S1 crashes.");

  for (const room of [12, 18, 24, 40]) {
    const { labels } = layoutSlideTable(readLogs(cluster, 1), room, { indexes: [3], commands: true }, false);
    expect(labels.flat().filter((label) => /[a-z]…/.test(label))).toEqual([]);
  }
});
