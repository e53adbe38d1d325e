import { readFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, expect, test } from "vitest";
import { activate, english } from "../../src/i18n";
import { parseCatalog, translateCatalog } from "../../src/lesson/catalog";
import { isForTeachers, type Lesson } from "../../src/lesson/lesson";
import { nameOf } from "../../src/lesson/named";
import { parseLesson, parseTranslatedLesson } from "../../src/lesson/parseLesson";
import { parseBlocks, plainText } from "../../src/lesson/richText";
import { namedIn, writtenInLesson } from "../../src/lesson/stepFocus";
import { readLesson } from "../lessons/lessonFiles";
import { readCatalog, readLessons } from "./catalogs";
import { listFile, matchTranslation, originalsFolder } from "./lessons";

const chinese = readCatalog("zh-CN");
const read = (file: string) => readFileSync(join(originalsFolder, file), "utf8");
const lessons = readLessons("zh-CN").filter(({ file }) => file !== listFile);
afterEach(() => activate(english));

const withoutTexts = ({ steps, mistakes }: Lesson) => ({
  mistakes,
  steps: steps.map(({ notes, question, prompt, task, button, ...step }) => ({
    ...step,
    text: "",
    button: button !== "",
    prompt: prompt !== null,
    notes: notes.map(isForTeachers),
    right: question?.answers.map(({ right }) => right),
    task: task && { ...task, hints: task.hints.length, failures: task.failures.map((failure) => ({ ...failure, reason: "" })) },
  })),
});

test.each(lessons)(
  "$file in Chinese plays as the original does, and names the same things and commands",
  async ({ file, original, texts }) => {
    await readLesson(join(originalsFolder, file));
    activate(chinese);
    const [lesson, translated] = [parseLesson(read(file)), parseTranslatedLesson(read(file))];
    expect(withoutTexts(translated)).toEqual(withoutTexts(lesson));
    for (const { text } of translated.steps) expect(text).toMatch(/\p{sc=Han}/u);
    const code = (text: string) => [...new Set(text.match(/`[^`]*`/g))].sort();
    const named = (text: string) => [
      ...new Set(namedIn([text], lesson, writtenInLesson(lesson)).map((thing) => nameOf(thing).replace(/ of .*/, ""))),
    ];
    for (const [at, { text }] of original.entries()) {
      expect.soft(code(texts[at]), texts[at]).toEqual(code(text));
      expect
        .soft(
          named(texts[at])
            .filter((name) => !name.startsWith("S"))
            .sort(),
          texts[at],
        )
        .toEqual(
          named(text)
            .filter((name) => !name.startsWith("S"))
            .sort(),
        );
      expect.soft(plainText(parseBlocks(texts[at])), "emphasis").not.toContain("*");
    }
  },
);

test("the Chinese list has the titles of the Chinese lessons", () => {
  activate(chinese);
  const { chapters, challenges } = translateCatalog(parseCatalog(read(listFile)));
  for (const { name, title } of [...chapters.flatMap((chapter) => chapter.lessons), ...challenges]) {
    expect(title).toBe(parseTranslatedLesson(read(`${name}.md`)).title);
  }
});

test("a lesson that a teacher has reworded appears as it is written, and one with another script stays translated", () => {
  activate(chinese);
  const source = read("05-tie.md");
  const reworded = source.replace("By bad luck", "By chance");
  expect(parseTranslatedLesson(reworded)).toEqual(parseLesson(reworded));
  const { title, steps } = parseTranslatedLesson(source.replace(/seed \d+/, "seed 12345"));
  expect(title).toMatch(/\p{sc=Han}/u);
  expect(steps[0].scene?.settings[0].text).toBe("seed 12345");
});

test("a translation is refused if its original has changed, or if its blocks differ", () => {
  const original = "# Who?\n\nYou see.\n\nAsk.\n\n## Which?\n\n- [x] This\n- [ ] That\n";
  const body = "# 谁？\n\n你看。\n\n问。\n\n## 哪个？\n\n- [x] 这个\n- [ ] 那个\n";
  const [stamp] = /<!--.*-->/.exec(matchTranslation("a.md", original, body).problem)!;
  const source = `${stamp}\n\n${body}`;
  expect(matchTranslation("a.md", original, `\ufeff${source.replaceAll("\n", "\r\n")}`).texts).toContain("哪个？");
  expect(matchTranslation("a.md", original.replace("Ask.", "Ask again."), source).problem).toContain("a.md is older than its original");
  expect(matchTranslation("a.md", original, source.replace("[x]", "[ ]")).problem).toBe(
    'a.md has wrong answer "这个" where its original has right answer "This"',
  );
  expect(matchTranslation("a.md", original, null)).toMatchObject({ texts: [], problem: "" });
});

test.each([
  ["节点崩溃\n以后", "节点崩溃以后"],
  ["崩溃了，\nS1 退位", "崩溃了，S1 退位"],
  ["这是*任期*\n编号", "这是任期编号"],
  ["他说\n“成功”", "他说“成功”"],
  ["节点\nS1 崩溃", "节点 S1 崩溃"],
  ["one\n“two”", "one “two”"],
  ["한국\n말", "한국 말"],
])("the lines %j are joined as %j", (lines, joined) => {
  expect(plainText(parseBlocks(lines)).trim()).toBe(joined);
  expect(plainText(parseBlocks(parseLesson(`# T\n\n${lines}\n`).promise)).trim()).toBe(joined);
});

test.each([
  ["S1 的条目 3 和 4 会怎样？", ["S1", "entry 3 of S1", "entry 4 of S1"]],
  ["S1 和 S2 的条目 3", ["S1", "S2", "entry 3"]],
  ["条目 2 到 4，任期 5", ["entry 2", "entry 4", "entry 3"]],
])("%s names %j", (text, names) => {
  expect(namedIn([text], parseLesson(""), []).map(nameOf)).toEqual(names);
});
