import { describe, expect, test } from "vitest";
import { readLessons, readPoFile, templatePath, translatedTags, translationPath } from "./catalogs";
import { extract, readSources } from "./extract";
import { domains, isTranslated, keyOf, merge, readPo, writePo } from "./poFile";
import { pseudoText } from "./pseudoLanguage";

const marks = (text: string) => [...new Set(text.match(/\{\w+\}|<\/?\w+>/g))].sort();

/** A plural form may leave out the count, or add it. */
function hasWrongMarks({ text, plural, translations = [] }: ReturnType<typeof readPo>["entries"][number]) {
  const needed = (form: string) => marks(form).filter((mark) => !plural || mark !== "{count}");
  return translations.some((form) => form !== "" && ![text, plural || text].some((own) => needed(own).join() === needed(form).join()));
}

test("the template has the texts of the source, and all of them can be translated", () => {
  const { entries, mistakes } = extract(readSources("src"));
  expect(mistakes).toEqual([]);
  const texts = (all: typeof entries) => all.map((entry) => `${keyOf(entry)} ${entry.plural}`).sort();
  expect(texts(readPoFile(templatePath("page")).entries), "run `npm --prefix ui run texts`").toEqual(texts(entries));
});

describe.each(translatedTags())("%s", (tag) => {
  test.each(domains)("the translations in %s.po have the placeholders and tags of their originals", (domain) => {
    expect(readPoFile(translationPath(tag, domain)).entries.filter(hasWrongMarks)).toEqual([]);
  });

  test("no translation of a lesson is older than its original, or has other steps", () => {
    expect(readLessons(tag).flatMap(({ problem }) => problem || [])).toEqual([]);
  });
});

describe("Chinese", () => {
  const entries = domains.flatMap(
    (domain) => merge(readPoFile(templatePath(domain)).entries, readPoFile(translationPath("zh-CN", domain))).entries,
  );
  const lessons = readLessons("zh-CN");
  const texts = [...entries.flatMap(({ translations = [] }) => translations), ...lessons.flatMap(({ texts }) => texts)];

  test("has every text and every lesson", () => {
    expect(entries.filter((entry) => !isTranslated(entry)).map(keyOf)).toEqual([]);
    expect(lessons.filter(({ texts }) => texts.length === 0).map(({ file }) => file)).toEqual([]);
  });

  test("has spaces between Chinese and Latin text, and full-width punctuation", () => {
    const wrong = /\p{sc=Han}[A-Za-z\d,;:?!(]|[A-Za-z\d,;?!]\p{sc=Han}|\p{sc=Han}\.(\s|$)/u;
    expect(texts.filter((text) => wrong.test(text.replace(/\]\(.*?\)/g, "]")))).toEqual([]);
  });
});

test("a wrong placeholder and a lost tag are found", () => {
  const entry = { context: "", text: "<b>{store}</b> leads", plural: "", files: [], note: "" };
  expect(hasWrongMarks({ ...entry, translations: ["Leader 是 <b>{store}</b>"] })).toBe(false);
  expect(hasWrongMarks({ ...entry, translations: ["Leader 是 <b>{节点}</b>"] })).toBe(true);
  expect(hasWrongMarks({ ...entry, translations: ["Leader 是 {store}"] })).toBe(true);
});

test("texts are found in scripts and in markup, and calls that cannot follow the language are refused", () => {
  const component = `<script lang="ts">
    const once = t("Once");
    const label = $derived(tc("verb", "Split"));
  </script>
  <p title={tn(n, "{count} vote", "{count} votes")}>{#if n}{t(label)}{/if}</p>`;
  const { entries, mistakes } = extract(new Map([["A.svelte", component]]));
  expect(entries.map(keyOf)).toEqual(["Once", "verb\u0004Split", "{count} vote"]);
  expect(mistakes).toEqual([
    expect.stringContaining('t("Once") would keep the first language'),
    expect.stringContaining("must be a literal"),
  ]);
});

test("a text cannot be a plural in one place only", () => {
  const source = 'const f = () => [tn(n, "{count} done", "{count} done"), t("{count} done", { count })];';
  expect(extract(new Map([["a.ts", source]])).mistakes).toEqual(['"{count} done" has a count in one place, and none in another']);
});

test("a file from a translator's editor is read with its mark, line ends and folded lines, and keeps its comments", () => {
  const saved =
    '\ufeffmsgid ""\r\nmsgstr ""\r\n\r\n# unsure\r\n#, fuzzy\r\nmsgid "Play"\r\nmsgstr "播放"\r\n\r\nmsgid ""\r\n"Step "\r\n"back"\r\nmsgstr "回退"\r\n';
  const file = readPo(saved);
  expect(file.entries.filter(isTranslated).map(keyOf)).toEqual(["Step back"]);
  expect(writePo(merge(file.entries, file))).toContain('# unsure\n#, fuzzy\nmsgid "Play"\nmsgstr "播放"');
});

test("the pseudo-language is a third longer, and keeps what is not text", () => {
  expect(pseudoText("leader")).toBe("ĺéááđéŕŕ");
  expect(pseudoText("S1 {store} <code>put a</code> `get a`")).toBe("S1 {store} <code>put a</code> `get a`");
});
