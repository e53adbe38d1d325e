/**
 * Translates a finished text again after the language has changed, by finding the catalog entries
 * that it was made from. It is for sentences that arrive as strings, such as an Error's message.
 */
import { catalog, fill, joinParts, tc, type Catalog } from "./text";

interface Entry {
  /** In the old language: words at even positions, and placeholder names between them. */
  readonly parts: readonly string[];
  readonly translation: string;
  /** Too short to be told from a name, or from a part of an unknown sentence. */
  readonly isShort: boolean;
  /** The length without placeholders. */
  readonly specificity: number;
}

const placeholder = /\{(\w+)\}/;
const sentenceEnd = /[.!?] |[。！？](?=.)/;
const wordsMin = 3;
/** These limit the search in a text that quotes a file. */
const sentencesMax = 12;
const depthMax = 4;

/** Takes a text in the current language. Sentences that are not found stay as they are. */
export function followLanguage(text: string): () => string {
  const original = catalog();
  let latest = { language: original, text };
  return () => {
    const language = catalog();
    if (language.tag === original.tag) return text;
    if (language !== latest.language) {
      latest = { language, text: translateText(text, listEntries(original, language), 0) };
    }
    return latest.text;
  };
}

/** The most specific first. Plurals are left out, because a catalog lacks their English form. */
function listEntries(from: Catalog, to: Catalog): Entry[] {
  const entries: Entry[] = [];
  for (const domain of ["page", "core", "list"] as const) {
    for (const key of Object.keys({ ...from[domain], ...to[domain] })) {
      const english = key.slice(key.indexOf("\u0004") + 1);
      const source = from[domain][key] ?? english;
      const translation = to[domain][key] ?? english;
      if (typeof source !== "string" || typeof translation !== "string") continue;
      const words = withoutPlaceholders(english).match(/\w+/g) ?? [];
      entries.push({
        parts: source.split(placeholder),
        translation,
        isShort: words.length < wordsMin,
        specificity: withoutPlaceholders(source).length,
      });
    }
  }
  return entries.sort((a, b) => b.specificity - a.specificity);
}

const withoutPlaceholders = (text: string): string => text.replace(/\{\w+\}/g, "");

/** An entry can have several sentences, so the longest known beginning is translated first. */
function translateText(text: string, entries: readonly Entry[], depth: number): string {
  const sentences = text.replace(new RegExp(sentenceEnd, "g"), "$&\0").split("\0");
  if (sentences.length > sentencesMax || depth > depthMax) return text;
  for (let count = sentences.length; ; count--) {
    const beginning = sentences.slice(0, count).join("").trim();
    const entry = translateEntry(beginning, entries, depth);
    const found = entry ?? translateClause(beginning, entries, depth);
    if (found === null && count > 1) continue;
    const rest = sentences.slice(count).join("");
    if (!rest) return found ?? text;
    return joinParts(["", found ?? beginning, " ", translateText(rest, entries, depth)]);
  }
}

/** For an entry that was made into a sentence, with a capital letter and a full stop. */
function translateClause(text: string, entries: readonly Entry[], depth: number): string | null {
  if (!/[.。]$/.test(text)) return null;
  const clause = text.slice(0, -1);
  const lowerCase = clause.charAt(0).toLowerCase() + clause.slice(1);
  const found = translateEntry(clause, entries, depth) ?? translateEntry(lowerCase, entries, depth);
  if (!found) return null;
  return tc("full stop", "{sentence}.", { sentence: found[0].toUpperCase() + found.slice(1) });
}

function translateEntry(text: string, entries: readonly Entry[], depth: number): string | null {
  for (const { parts, translation, isShort } of entries) {
    if (isShort && (depth > 0 || parts.length > 1)) continue;
    const values = findValues(text, parts);
    if (!values) continue;
    for (let at = 1; at < parts.length; at += 2) {
      const name = parts[at];
      const isQuoted = /^["”]/.test(parts[at + 1]) || values[name].startsWith('"');
      if (!isQuoted) values[name] = translateText(values[name], entries, depth + 1);
    }
    return fill(translation, values);
  }
  return null;
}

/** null if the text was not made from these parts. */
function findValues(text: string, parts: readonly string[]): Record<string, string> | null {
  // In Chinese, the spaces around a value depend on the value.
  const wordsAt = (at: number): string => (text.includes(parts[at]) ? parts[at] : parts[at].trim());
  if (!text.startsWith(parts[0].trim())) return null;
  const values: Record<string, string> = {};
  let rest = text.slice(parts[0].trim().length);
  for (let at = 1; at < parts.length; at += 2) {
    const after = wordsAt(at + 1);
    const isLast = at === parts.length - 2;
    const end = isLast ? rest.lastIndexOf(after) : rest.indexOf(after);
    if (end < 0) return null;
    const value = rest.slice(0, end).trim();
    // Only a value at the very end, such as advice, can be empty or have sentences of its own.
    if (after !== "" && (value === "" || sentenceEnd.test(value))) return null;
    values[parts[at]] = value;
    rest = rest.slice(end + after.length);
  }
  return rest === "" ? values : null;
}
