import { readdirSync, readFileSync } from "node:fs";
import { describe, expect, test } from "vitest";
import { playLesson } from "../../tools/lessons/simulatedRun";
import { loadIncluded } from "./includeSteps";
import { parseLesson } from "./parseLesson";
import { withIncluded } from "./writeLesson";

const folder = new URL("../../public/lessons/en/", import.meta.url);
const course = (name: string) => readFileSync(new URL(`${name}.md`, folder), "utf8");
const include = (line: string) => "```include\n" + line + "\n```";

async function lessonOf(steps: string[], others: Record<string, string> = {}) {
  const text = `# Mine\n\nIt includes.\n\n${steps.join("\n\n---\n\n")}\n`;
  await loadIncluded(text, async (name) => {
    if (name in others) return { text: others[name] };
    return readdirSync(folder).includes(`${name}.md`) ? { text: course(name) } : "";
  });
  return { text, lesson: parseLesson(text) };
}

const instant = async (text: string, step: number) => {
  const { cluster, status } = await playLesson(text, step);
  return { seq: status!.seq, now: status!.nowMicros, logs: cluster.stores.map(({ peers }) => peers[0]?.entries) };
};
const withoutLines = (value: unknown) => JSON.parse(JSON.stringify(value, (key, part) => (key === "line" ? undefined : part)));

describe("a lesson that includes steps", () => {
  test("has every lesson of the course as it is, also when it is written as one text", async () => {
    for (const file of readdirSync(folder).filter((name) => name !== "README.md" && name.endsWith(".md"))) {
      const { text, lesson } = await lessonOf([include(file)]);
      const original = withoutLines(parseLesson(course(file.slice(0, -3))).steps);
      // A line such as "back to step 4" may name a later step that ends at the same instant.
      const words = (steps: object[]) => steps.map((step) => ({ ...step, script: null, scene: null }));
      expect(lesson.mistakes, file).toEqual([]);
      expect(words(withoutLines(lesson.steps)), file).toEqual(words(original));
      expect(withoutLines(parseLesson(withIncluded(text)).steps), file).toEqual(withoutLines(lesson.steps));
    }
  });

  test.each([
    ["12-figure-8", 4, 6],
    ["12-figure-8", 8, 8],
    ["07-healthy-leader", 1, 7],
  ])("ends where %s ends with steps %i to %i", async (name, first, last) => {
    const { text } = await lessonOf(["A slide.", include(`${name}.md steps ${first} to ${last}`)]);
    expect(await instant(text, last - first + 1)).toEqual(await instant(course(name), last - 1));
  });

  test("plays several steps as one under its own words, and continues the cluster after a slide", async () => {
    const { text, lesson } = await lessonOf([
      `My words.\n\n${include("12-figure-8.md steps 1 to 4")}`,
      "- a slide",
      `More.\n\n${include("12-figure-8.md step 5")}`,
    ]);
    expect(lesson.steps.map(({ text, question, scene }) => [text, question, !!scene])).toEqual([
      ["My words.", null, true],
      ["- a slide", null, false],
      ["More.", null, false],
    ]);
    expect(await instant(text, 2)).toEqual(await instant(course("12-figure-8"), 4));
  });

  test.each([
    ["none.md", "There is no lesson none.md to include"],
    ["05-tie.md steps 2 to 99", "05-tie.md has the steps 1 to"],
    ["loop.md", "loop.md includes itself"],
    ["07-healthy-leader.md step 7", "so include that before them"],
    ["the tie", "A step can include one lesson"],
  ])("says at its own line why it cannot include %s", async (line, sentence) => {
    const { lesson } = await lessonOf(["A slide.", include(line)], { loop: `# Loop\n\nIt loops.\n\n${include("loop.md")}` });
    expect(lesson.mistakes).toEqual([{ line: 9, sentence: expect.stringContaining(sentence) }]);
  });
});

test("a step is a slide if nothing happens in it, and its words are not about the stage", async () => {
  const steps = {
    "Before any cluster, S1 is only a word.": true,
    "It starts.\n\n```scene\nseed 1\n```": false,
    "S1 waits.": false,
    "That is all.": true,
    "## Rules\n\nS1 has them.": true,
    "| a | b |\n|---|---|\n| S1 | 2 |": true,
    "- one\n- two\n\n```\n1 s\n```": false,
    "## Who wins?\n\n- [x] Nobody": false,
  };
  const { lesson } = await lessonOf(Object.keys(steps));
  expect(lesson.mistakes).toEqual([]);
  expect(lesson.steps.map(({ isSlide }) => isSlide)).toEqual(Object.values(steps));
});
