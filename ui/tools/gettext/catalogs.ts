/** Makes the catalogues that the page loads from the PO files in ui/locales. */
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { pseudoTag } from "../../src/i18n/choice";
import type { Catalog, Translations } from "../../src/i18n/text";
import { fingerprint } from "../../src/lesson/translation";
import { listFile, readTranslations, type LessonTranslation } from "./lessons";
import { isTranslated, keyOf, readPo, type Domain, type Entry, type PoFile } from "./poFile";
import { pseudoText } from "./pseudoLanguage";

const localesFolder = join(fileURLToPath(import.meta.url), "../../../locales");

export const templatePath = (domain: Domain): string => join(localesFolder, `${domain}.pot`);
export const translationPath = (tag: string, domain: Domain): string => join(localesFolder, tag, `${domain}.po`);

export function readPoFile(path: string): PoFile {
  return existsSync(path) ? readPo(readFileSync(path, "utf8")) : { headers: {}, entries: [] };
}

/** The languages that have a folder. */
export function translatedTags(): string[] {
  const folders = readdirSync(localesFolder, { withFileTypes: true }).filter((file) => file.isDirectory());
  return folders.map((folder) => folder.name).sort();
}

export function readLessons(tag: string): LessonTranslation[] {
  const lessons = readTranslations(join(localesFolder, tag, "lessons"));
  return tag === pseudoTag ? lessons.map((lesson) => ({ ...lesson, texts: lesson.original.map(({ text }) => pseudoText(text)) })) : lessons;
}

export function readCatalog(tag: string): Catalog {
  const pseudo = (entry: Entry): Entry => ({ ...entry, translations: [entry.text, entry.plural].filter(Boolean).map(pseudoText) });
  const read = (domain: Domain): Translations => {
    const entries =
      tag === pseudoTag ? readPoFile(templatePath(domain)).entries.map(pseudo) : readPoFile(translationPath(tag, domain)).entries;
    return Object.fromEntries(entries.filter(isTranslated).map((e) => [keyOf(e), e.plural ? e.translations : e.translations![0]]));
  };
  const translations = readLessons(tag).filter(({ texts }) => texts.length > 0);
  const lessons = translations
    .filter(({ file }) => file !== listFile)
    .map(({ original, texts }) => [fingerprint(original), texts] as const);
  const list = translations
    .filter(({ file }) => file === listFile)
    .flatMap(({ original, texts }) => original.map(({ text }, at) => [text, texts[at]] as const));
  return { tag, page: read("page"), core: read("core"), lessons: Object.fromEntries(lessons), list: Object.fromEntries(list) };
}
