import { readdirSync, readFileSync } from "node:fs";
import { expect, test } from "vitest";
import type { Lesson } from "../lesson";
import { parseLesson } from "../parseLesson";
import { addQuestion, addStep, addTask, nameRevision, removeStep, setSolution, whatPlays } from "./lessonEdits";

/** With ' for a backquote. */
const markdown = (...lines: string[]): string => `${lines.join("\n")}\n`.replaceAll("'", "`");
const head = ["# Title", "", "Promise.", "", "'''scene", "seed 68", "'''", ""];
const rule = ["", "---", ""];
const first = ["One.", "", "'''", "crash S1", "point at S1", "show logs", "'''"];
const second = ["Two.", "", "'''", "1 s", "'''"];
const source = markdown(...head, ...first, ...rule, ...second, ...rule, "Three.");

const folder = "public/lessons/en";
/** The lecture has no scene of its own, in which it could name a revision. */
const course = readdirSync(folder).filter((name) => name.endsWith(".md") && !["README.md", "lecture.md"].includes(name));
const read = (name: string): string => readFileSync(`${folder}/${name}`, "utf8");

test("a removed step leaves its scene, its commands and its panels to the next one", () => {
  const merged = ["Two.", "", "'''", "crash S1", "show logs", "1 s", "'''"];
  expect(removeStep(source, 0).text).toBe(markdown(...head, ...merged, ...rule, "Three."));
  expect(removeStep(source, 1).text).toBe(markdown(...head, ...first, ...rule, "Three.", "", "'''", "1 s", "'''"));
  expect(removeStep(source, 2).text).toBe(markdown(...head, ...first, ...rule, ...second));
});

test("a question goes into the step, or into a new one if that has one, and its words are selected", () => {
  const once = addQuestion(source, 1);
  expect(once.text.split("\n")[once.line - 1]).toBe(`## ${once.selected}`);
  const twice = parseLesson(addQuestion(once.text, 1).text);
  expect(twice.mistakes).toEqual([]);
  expect(twice.steps.map(({ question }) => question?.answers.length)).toEqual([undefined, 2, 2, undefined]);
});

test("a task is the last step, and a new solution replaces the old one", () => {
  const withTask = addTask(source, "two stores lead").text;
  const solved = setSolution(setSolution(withTask, 3, ["crash S2", "1 s"]).text, 3, ["partition S1"]).text;
  const { steps, mistakes } = parseLesson(solved);
  expect(mistakes).toEqual([]);
  expect(steps[3].task).toMatchObject({ check: { text: "two stores lead" }, solution: [{ text: "partition S1" }] });
  expect(solved).not.toContain("crash S2");
});

test("a second task begins for everybody where the first one begins", () => {
  const solved = setSolution(addTask(source, "S2 is down").text, 3, ["crash S2"]).text;
  const { steps } = parseLesson(addTask(addStep(solved, 3).text, "S3 is down").text);
  expect(steps[3].script).toEqual([]);
  expect(steps[5].script.map(({ text }) => text)).toEqual(["back to step 4"]);
});

test("lines that name a step follow it when steps come and go", () => {
  const text = `${source}\n${markdown("'''", "back to step 2", "'''", "", "As in step 2.")}`;
  expect(addStep(text, 0).text).toMatch(/back to step 3[^]*As in step 2/);
  expect(addStep(text, 1).text).toContain("back to step 2");
  expect(removeStep(text, 0).text).toContain("back to step 1");
});

test("other words play the same, and another command does not", () => {
  const plays = (text: string): string => whatPlays(parseLesson(text));
  expect(plays(addQuestion(source.replace("One.", "One.\n\nMore."), 0).text)).toBe(plays(source));
  expect(plays(source.replace("1 s", "2 s"))).not.toBe(plays(source));
});

test.each(course)("every button leaves %s without a mistake, and with all that happens in it", (name) => {
  const text = nameRevision(read(name), 1);
  const lesson = parseLesson(text);
  expect([lesson.revision?.value, nameRevision(text, 2)]).toEqual([1, text]);
  const happenings = ({ steps }: Lesson): string[] =>
    steps.flatMap(({ scene, script }) => [...(scene?.script ?? []), ...script].map((line) => line.text.replace(/step \d+/, "")));
  for (const at of lesson.steps.keys()) {
    const next = lesson.steps.at(at + 1);
    const edits = [addStep(text, at), addQuestion(text, at), ...(next && !next.scene ? [removeStep(text, at)] : [])];
    for (const edited of edits.map((edit) => parseLesson(edit.text))) {
      expect(edited.mistakes).toEqual([]);
      expect(happenings(edited)).toEqual(happenings(lesson));
    }
  }
});
