import { readdirSync, readFileSync } from "node:fs";
import { describe, expect, test } from "vitest";
import { numberedLessons, parseCatalog } from "./catalog";
import type { Step } from "./lesson";
import { parseLesson } from "./parseLesson";

const folder = "public/lessons/en/";
const course = readdirSync(folder)
  .filter((name) => name.endsWith(".md") && !["README.md", "lecture.md"].includes(name))
  .map((name) => readFileSync(folder + name, "utf8"));

const withoutLines = (source: string): string =>
  JSON.stringify(parseLesson(source), (key, value: unknown) => (key === "line" ? 0 : value), 1);

const styles: Record<string, (source: string) => string> = {
  "CRLF and a BOM": (s) => `\ufeff${s.replaceAll("\n", "\r\n")}`,
  CR: (s) => s.replaceAll("\n", "\r"),
  "no last line end": (s) => s.trimEnd(),
  "a space after each line": (s) => s.replaceAll("\n", " \n"),
  "front matter": (s) => `---\ntitle: Other\ntags:\n  - raft\n---\n${s}`,
  "an underlined title": (s) => s.replace(/^# (.*)/, "$1\n====="),
  "*** between steps": (s) => s.replace(/^---$/gm, "***"),
  "* * * between steps": (s) => s.replace(/^---$/gm, "* * *"),
  "___ between steps": (s) => s.replace(/^---$/gm, "___"),
  "--- directly under text": (s) => s.replaceAll("\n\n---\n\n", "\n---\n"),
  "*** directly under text": (s) => s.replaceAll("\n\n---\n\n", "\n***\n"),
  "~~~ fences": (s) => s.replace(/^```/gm, "~~~"),
  "indented fences": (s) => s.replace(/^```scene\n[^`]*```/m, (block) => block.replace(/^/gm, "  ")),
  "something after a closing fence": (s) => s.replace(/^(```[^`]*```)$/gm, "$1."),
  "numbered answers": (s) => s.replace(/^- \[/gm, "1. ["),
  "answers with 2)": (s) => s.replace(/^- \[/gm, "2) ["),
  "answers with * and X": (s) => s.replace(/^- \[/gm, "* [").replaceAll("[x]", "[X]"),
  "answers with +": (s) => s.replace(/^- \[/gm, "+ ["),
  "indented answers": (s) => s.replace(/^(- \[| {2})/gm, "  $1"),
  tabs: (s) => s.replace(/^- (\[.\]) /gm, "-\t$1\t").replace(/^ {2}/gm, "\t"),
  "a blank line before feedback": (s) => s.replace(/^ {2}/gm, "\n  "),
  "a blank line between answers": (s) => s.replace(/^- \[/gm, "\n- ["),
  "a comment before feedback": (s) => s.replace(/^ {2}/gm, "<!-- to do -->\n  "),
  "no-break spaces": (s) => s.replace(/^(#+|-| ) /gm, "$1\u00a0").replaceAll("\n\n", "\n\u00a0\n"),
  "indented text": (s) => s.replace(/^---\n\n(?=\w)/gm, "$&    "),
  "wrapped text": (s) => s.replace(/^(---\n\n\w+) (?=[a-z])/gm, "$1\n"),
  "notes with __": (s) => s.replace(/^\*\*(.*?):\*\*/gm, "__$1__:"),
  comments: (s) => s.replace(/^---$/gm, "<!--\n---\n```\n-->\n--- <!-- next -->").replaceAll("seed 68", "seed 68 <!-- any -->"),
};

test.each(Object.entries(styles))("the course has the same steps with %s", (_, restyle) => {
  expect(course.some((source) => restyle(source) !== source)).toBe(true);
  for (const source of course) expect(withoutLines(restyle(source))).toBe(withoutLines(source));
});

const start = "# Title\n\nPromise.\n\n```scene\nseed 68\n```\n\n";
function step(text: string): Step {
  const { steps, mistakes } = parseLesson(start + text);
  expect(mistakes).toEqual([]);
  return steps[0];
}

describe("unlike on GitHub", () => {
  test("a hint ends at the first line without >", () => {
    expect(step("> One\n> hint\nText\n> Another\n```\ncheck S1 leads\n```")).toMatchObject({
      text: "Text",
      task: { hints: ["One hint", "Another"] },
    });
  });

  test("an answer ends at the first line that is not indented", () => {
    expect(step("## Who?\n- [x] S3\n Yes,\n indeed.\nText")).toMatchObject({
      text: "Text",
      question: { answers: [{ text: "S3", feedback: "Yes, indeed." }] },
    });
  });

  test.each(["Type `partition S1 | S2`", "S1 \\| S2", "Text"])("--- under %s ends the step", (text) => {
    expect(parseLesson(`${start}${text}\n---\nNext`).steps.map((s) => s.text)).toEqual([text, "Next"]);
  });

  test("two dashes under text do not make it a question", () => {
    expect(step("Text\n--").question).toBeNull();
  });
});

test("tables, lists and small headings are text, and those below a note belong to it", () => {
  const text = "Text\n\n| a |\n|---|\n| 1 |\n\n### More\n\n- one\n  1. two";
  expect(step(`${text}\n\n**For teachers:** Ask\n- why`)).toMatchObject({ text, notes: [{ text: "Ask\n\n- why" }] });
});

test.each([
  ["**Read on** the paper", "Read on"],
  ["**Careful** This is slow", "Careful"],
  ["***For teachers:*** ask", "For teachers"],
  ["**提示：**再试一次", "提示"],
  ["**Raft** elects a leader.", undefined],
  ["**S1**, the leader, is down.", undefined],
  ["**All is well.**", undefined],
])("%s has the label %s", (paragraph, label) => {
  expect(step(`Text\n\n${paragraph}`).notes[0]?.label).toBe(label);
});

test.each([
  ["Text\n\n- [x] S3", 11, "An answer needs a question"],
  ["Text\n\n## Who?\n\n- S1\n- [x] S3", 13, "Begin each answer with"],
  ["Text\n\n## Who?\n\n1. S1\n2. S3", 11, "mark each right one"],
  ["Text\n\n## Who?\n- [x] S1\n## Why?\n- [ ] So", 13, "one question"],
  ["Text\n\n<!--\n\n-->\n~~~\n1 s", 14, "is missing"],
])("%j has a mistake in line %i", (text, line, words) => {
  expect(parseLesson(start + text).mistakes).toEqual([{ line, sentence: expect.stringContaining(words) as string }]);
});

test("lessons and challenges that a teacher's chapter lists again keep their numbers", () => {
  const sections = { Course: ["a", "b"], Challenges: ["challenge-1"], "Week 1": ["b", "mine", "challenge-1"], "Week 2": ["challenge-1"] };
  const lines = Object.entries(sections).flatMap(([title, names]) => [`## ${title}`, ...names.map((name) => `- [T](${name}.md)`)]);
  const catalog = parseCatalog(lines.join("\n"));
  expect(catalog.chapters.map(({ title, lessons }) => `${title}: ${lessons.length}`)).toEqual(["Course: 2", "Week 1: 3", "Week 2: 1"]);
  expect(numberedLessons(catalog).map(({ name }) => name)).toEqual(["a", "b", "mine"]);
  expect(catalog.challenges).toHaveLength(1);
});

test("a list of lessons may use any Markdown, and names have one spelling", () => {
  const { chapters } = parseCatalog(
    "Week *1*\n---\n\n1. **[Why `x`?](<Week 3 (a).MD>)** · 3 min\n2. [B][b]\n   + [C](U%CC%88bung%20%23%3F%25.markdown)\n" +
      "3. See [the paper](raft.md)\n4. [Outside](https://example.org/a.md)\n<!--\n5. [Hidden](exam.md)\n-->\n\n[b]: ./第一课.md",
  );
  expect(chapters).toEqual([
    {
      title: "Week 1",
      lessons: [
        { name: encodeURIComponent("Week 3 (a)"), title: "Why x?", note: "3 min", step: 0 },
        { name: encodeURIComponent("第一课"), title: "B", note: "", step: 0 },
        { name: encodeURIComponent("Übung #?%"), title: "C", note: "", step: 0 },
      ],
    },
  ]);
});
