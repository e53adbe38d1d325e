import { expect, test } from "vitest";
import type { Lesson } from "./lesson";
import { nameOf } from "./named";
import { parseLesson } from "./parseLesson";
import { feedbackTo, namedAt, panelsAt } from "./stepFocus";

const block = (lines: string): string => `\n\n\`\`\`\n${lines}\n\`\`\``;
const lessonOf = (...steps: string[]): Lesson =>
  parseLesson(`# Title\n\nSummary.\n\n\`\`\`scene\nput city Oslo\n\`\`\`\n\n${steps.join("\n\n---\n\n")}`);
const question = (feedback: string): string => `Look.\n\n## Has S1 got Oslo?\n\n- [ ] S2\n  Ask S4.\n- [x] S3\n  ${feedback}`;

test.each([
  "S1 has entry 2.",
  "Look at the *logs*.",
  "It is on three disks.",
  `Look.${block("point at S1's log")}`,
  `Look.${block("point at S1's disk")}`,
  `Look.${block("point at entry 2")}`,
  `Look.${block("show logs")}`,
  question("It has entry 2."),
])("the table of logs appears with %j, and stays", (step) => {
  const lesson = lessonOf("A catalog of logic.", step, "The end.");
  expect([0, 1, 2].map((at) => panelsAt(lesson, at).has("logs"))).toEqual([false, true, true]);
});

test("while a store is open, the table appears only on request", () => {
  const lesson = lessonOf(
    `Entry 2.${block("show inside of S1")}`,
    `Out.${block("show stage")}`,
    `In.${block("show inside of S2")}`,
    `Both.${block("show logs")}`,
  );
  expect([0, 1, 2, 3].map((at) => panelsAt(lesson, at).has("logs"))).toEqual([false, true, false, true]);
});

test("a disk that only feedback mentions needs no table", () => {
  expect(panelsAt(lessonOf(question("A slow disk does that.")), 0).has("logs")).toBe(false);
});

test("feedback and hints name things only once they are shown", () => {
  const lesson = lessonOf(question("It has entry 2."), `Crash one.\n\n> Try S4.\n\n> Or S5.${block("check a store is down")}`);
  const named = (stepIndex: number, chosen: number[] | null, hints = 0): string =>
    namedAt(lesson, { stepIndex, chosen, hints }).map(nameOf).join(", ");
  expect(named(0, null)).toBe("S1, value Oslo, S2, S3");
  expect(named(0, [0])).toBe("S1, value Oslo, S2, S3, S4");
  expect(named(0, [])).toBe("S1, value Oslo, S2, S3, entry 2");
  expect([0, 1].map((hints) => named(1, null, hints))).toEqual(["", "S4"]);
});

test("of several right answers, the feedback is about the reader's mistakes, or else about the right ones", () => {
  const answers = "- [x] S1\n  One.\n- [x] S2\n  Two.\n- [ ] S3\n  Three.";
  const { steps, mistakes } = parseLesson(`# T\n\nP\n\n\`\`\`scene\n\`\`\`\n\nText\n\n## Who can win?\n\n${answers}`);
  expect(mistakes).toEqual([]);
  const [one, two, three] = ["**S1**: One.", "**S2**: Two.", "**S3**: Three."];
  const feedback = [null, [], [1, 0], [0], [0, 2], [0, 1, 2]].map((chosen) => feedbackTo(steps[0], chosen));
  expect(feedback).toEqual(["", `${one} ${two}`, `${one} ${two}`, two, `${two} ${three}`, three]);
});
