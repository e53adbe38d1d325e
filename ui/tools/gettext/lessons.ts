/** Reads the translations of the lessons, and of their list, from ui/locales/TAG/lessons. */
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { listedTexts, parseCatalog } from "../../src/lesson/catalog";
import { splitMarkdown } from "../../src/lesson/markdown";
import { fingerprint, textsOf, type LessonText } from "../../src/lesson/translation";

export const originalsFolder = join(fileURLToPath(import.meta.url), "../../../public/lessons/en");
export const listFile = "README.md";

export interface LessonTranslation {
  readonly file: string;
  readonly original: readonly LessonText[];
  /** Empty if there is no translation, or none that can be used. */
  readonly texts: readonly string[];
  /** Why it cannot be used, and what to do; "" if it can, or if there is none. */
  readonly problem: string;
}

function readTexts(source: string, file: string): LessonText[] {
  return file === listFile ? listedTexts(parseCatalog(source)) : textsOf(splitMarkdown(source).blocks);
}

/** source: null if there is no translation. */
export function matchTranslation(file: string, originalSource: string, source: string | null): LessonTranslation {
  const original = readTexts(originalSource, file);
  const unused = (problem: string): LessonTranslation => ({ file, original, texts: [], problem });
  if (source === null) return unused("");
  const texts = readTexts(source, file);
  const at = Array.from({ length: Math.max(texts.length, original.length) }).findIndex((_, i) => texts[i]?.kind !== original[i]?.kind);
  const stamp = `<!-- original: ${fingerprint(original)} -->`;
  if (!source.includes(stamp)) return unused(`${file} is older than its original: bring it up to date, and begin it with ${stamp}`);
  if (at < 0) return { file, original, texts: texts.map(({ text }) => text), problem: "" };
  const describe = (text: LessonText | undefined): string => (text ? `${text.kind} "${text.text.slice(0, 40)}"` : "nothing more");
  return unused(`${file} has ${describe(texts[at])} where its original has ${describe(original[at])}`);
}

/** One for each original. */
export function readTranslations(folder: string): LessonTranslation[] {
  const read = (path: string): string | null => (existsSync(path) ? readFileSync(path, "utf8") : null);
  const files = readdirSync(originalsFolder).filter((file) => file.endsWith(".md"));
  return files.sort().map((file) => matchTranslation(file, read(join(originalsFolder, file))!, read(join(folder, file))));
}
