import { readdirSync, readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { readLesson } from "../../../tools/lessons/lessonFiles";
import { cluster, homework } from "../../../tools/testing/handIns";
import { checkLesson } from "../checkLesson";
import { LessonPlayer } from "../lessonPlayer";
import { offeredCommands } from "../offeredCommands";
import { parseLesson } from "../parseLesson";
import { exercisesOf } from "./exercises";
import { studentVersion } from "./studentVersion";

const folder = "public/lessons/en";

test("homework has nothing of the answers and solutions, and is without a mistake", async () => {
  const { text, hintsLeftOut, mistakes } = studentVersion(homework);
  expect(text).not.toMatch(/SECRET|\[x\]|partition|crash|heal|Oslo\n(?!0\.5)/);
  expect(text).toContain("Think of the network.");
  expect({ hintsLeftOut, mistakes }).toEqual({ hintsLeftOut: 1, mistakes: [] });
  const lesson = parseLesson(text);
  expect(await checkLesson(lesson, cluster, new AbortController().signal)).toEqual([]);
  expect(lesson.steps.flatMap(({ task }) => (task ? offeredCommands(task) : []))).toEqual([]);
  expect(lesson.steps.map(({ question }) => question?.allowsSeveral === true)).toEqual([false, true, false, false, false, false]);
  expect(exercisesOf(lesson).map(({ kind, points }) => `${kind} ${points}`)).toEqual([
    "choice 1",
    "choice 2",
    "text 3",
    "task 4",
    "task 1",
    "task 0.5",
  ]);
});

test("homework is the same whichever answer is right or first, and whatever the solution is", () => {
  const other = homework
    .replace("- [x] Three\n  SECRET feedback\n- [ ] Two\n- [ ] Five", "- [x] Five\n- [ ] Three\n- [ ] Two\n  Too few.")
    .replace("crash S2\ncrash S3\ncrash S4\nuntil no store leads for 5 s", "crash S1\ncrash S4\n0.1 s\ncrash S5\n7 s");
  expect(other).not.toBe(homework);
  expect(studentVersion(other).text).toBe(studentVersion(homework).text);
});

const withLater = (lines: string): string => `${homework}\n---\n\nMore.\n\n~~~\n${lines}\n~~~\n`;

test("a step that is only a solution stays without it, and an instruction with a label stays whole", () => {
  const { text } = studentVersion(`${homework}\n---\n\n**Solution:** SECRET\n\n---\n\n**Answer briefly:** Think first.\n`);
  expect(
    parseLesson(text)
      .steps.slice(6)
      .map((step) => step.text),
  ).toEqual(["Your teacher has left this step out.", "**Answer briefly:** Think first."]);
});

test.each([
  "**For teachers:** They overlap:\n\n- SECRET\n\nSECRET\n\n| a |\n|---|\n| SECRET |",
  "**Answer:**\n\nSECRET",
  "**Rubric:** SECRET",
  "For teachers: SECRET",
  "*For teachers:* SECRET",
  "_Note to the teacher_: SECRET",
  "Solution: SECRET",
  "**Instructor note:** SECRET",
  "**For TAs:** SECRET",
  "Notes for the graders: SECRET",
  "**Teaching note:** SECRET",
  "**Marking scheme:** SECRET",
  "教师备注：SECRET",
  "**For teachers:** See below.\n\n### Points\n\nSECRET",
  "## Solution\n\nSECRET",
  "**For teachers:** See below.\n\n## Points\n\nSECRET",
  "### Model answer\n\nSECRET",
  "<details><summary>Solution</summary>\n\nSECRET\n\n</details>",
])("all of the model answer %j is left out", (answer) => {
  const { text } = studentVersion(`${homework}\n---\n\nThink.\n\n## Why?\n\n~~~\nfree text\n~~~\n\n${answer}\n`);
  expect(text).not.toContain("SECRET");
  expect(parseLesson(text).steps[6]).toMatchObject({ text: "Think.", prompt: { text: "Why?" } });
});

test.each([
  "Think first.\n**For teachers:** SECRET",
  "Think first.\nAnswer: SECRET",
  "Think first\n**Solution:** SECRET",
  "Think first. **For teachers:** SECRET",
  "Think first (for lecturers: SECRET).",
  "- **For teachers:** SECRET",
  "1. **Answer:** SECRET",
  "- **For teachers** SECRET",
  "- **Solution.** SECRET",
  "Think first. **For teachers (grading):** SECRET",
  "Think first - Model answer: SECRET",
  "For teachers - SECRET",
  "| a | Answer: SECRET |\n|---|---|",
  "<b>For teachers:</b> SECRET",
  "先想一想。教师备注：SECRET",
  "> **For teachers:** SECRET\n\n~~~\ncheck S4 is down\n~~~\n\n~~~solution\ncrash S4\n~~~",
])("the note in %j is a mistake, because it would be shown", (words) => {
  const text = `${homework}\n---\n\nMore.\n\n${words}\n`;
  expect(studentVersion(text).mistakes).toEqual([
    {
      line: text.split("\n").indexOf("More.") + 3,
      sentence: expect.stringMatching(/^“[^”]*(for |answer|solution|教师)[^”]*” may begin a note/i),
    },
  ]);
});

test("ordinary words about teachers and answers are no note, and no built-in lesson has a misplaced one", () => {
  const words = "Send it to the teacher: she grades it.\nGive your **answer**: yes or no.\n\n- Your tutor says: think twice.";
  const builtIn = readdirSync(folder).filter((name) => name.endsWith(".md"));
  for (const text of [`${homework}\n---\n\n${words}\n`, ...builtIn.map((name) => readFileSync(`${folder}/${name}`, "utf8"))])
    expect(studentVersion(text).mistakes.filter(({ sentence }) => sentence.includes("note for teachers"))).toEqual([]);
});

test("feedback without indentation, and a heading after a note for teachers, are left out", () => {
  const question = "Think.\n\n## Who?\n\n- [x] I\nSECRET\n- [ ] You\nSECRET\n\nYour teacher says: think twice.";
  const { text } = studentVersion(`${homework}\n---\n\n${question}\n\n---\n\nEnd.\n\n**For teachers:** Look.\n\n## Points\n\nSECRET\n`);
  expect(text).not.toContain("SECRET");
  expect(parseLesson(text).steps[6]).toMatchObject({
    text: "Think.\n\nYour teacher says: think twice.",
    question: { answers: { length: 2 } },
  });
});

const lastSolution = "crash S1\nuntil another store leads\nput city Oslo\nuntil city = Oslo";

test("a step that only repeats a solution continues from the student's own", () => {
  const { text, mistakes } = studentVersion(withLater(`back to step 6\n${lastSolution}\ncheck S2 is down`));
  expect(mistakes).toEqual([]);
  expect(text).not.toContain("crash S1");
  expect(parseLesson(text).steps[6].script).toEqual([]);
});

test.each([`back to step 6\n${lastSolution}\nget city`, "Crash  S1\n3 s\nput city Oslo", "back to step 2\npartition S1"])(
  "a later step with %j is a mistake, because it shows a solution",
  (lines) => {
    const text = withLater(lines);
    expect(studentVersion(text).mistakes).toEqual([
      { line: text.split("\n").indexOf("More.") + 1, sentence: expect.stringContaining("plays the solution") },
    ]);
  },
);

test.each(readdirSync(folder).filter((name) => /^(challenge|0[1-6]|lecture-)/.test(name)))(
  "as homework, %s says that its own solutions solve it",
  async (name) => {
    const { steps } = await readLesson(`${folder}/${name}`);
    const lesson = parseLesson(studentVersion(readFileSync(`${folder}/${name}`, "utf8")).text);
    expect(lesson.mistakes).toEqual([]);
    expect(lesson.steps).toHaveLength(steps.length);
    for (const [at, { task }] of steps.entries()) {
      if (!task) continue;
      const player = new LessonPlayer(lesson, cluster, () => {}, { instantly: true });
      cluster.onWatchMet = (met) => player.watchMet(met);
      await player.start(at);
      await player.attempt(task.solution);
      expect(player.solved).toBe(true);
    }
  },
);
