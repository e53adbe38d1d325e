/**
 * The page's texts in the user's language. The English text is the key to its translation, and the fallback. tools/gettext collects the
 * calls of t, tc, tn, msg and msgn, so their texts are literals. See docs/translating.md.
 */
import { anyOf, fullWidth, han } from "./scripts";
import { inSentence } from "./userText";

/** Translations by English text, or by context, U+0004 and text, as in gettext. A text with a count has one for each plural form. */
export type Translations = Readonly<Record<string, string | readonly string[] | undefined>>;

export interface Catalog {
  /** BCP 47, such as zh-CN. */
  readonly tag: string;
  readonly page: Translations;
  /** By Go's format strings. */
  readonly core: Translations;
  /** The texts of each lesson; see lesson/translation.ts. */
  readonly lessons: Readonly<Record<string, readonly string[] | undefined>>;
  /** The titles and notes in the list of lessons. */
  readonly list: Readonly<Record<string, string | undefined>>;
}

/** As the page loads it. The sentences of Go are a file of their own, because the first click does not need them. */
export interface CatalogFile extends Omit<Catalog, "core"> {
  readonly coreAddress: string;
}

type Value = string | number | bigint | Message;
export type Values = Readonly<Record<string, Value>>;

/** A text that is put into words later, by say() or Rich.svelte. It can be kept while the language changes, and sent to another thread. */
export interface Message {
  readonly text: string;
  readonly plural?: string;
  readonly values?: Values;
}

type Names<Text> = Text extends `${string}{${infer Name}}${infer Rest}` ? Name | Names<Rest> : never;
type Needed<Name extends string> = [Name] extends [never] ? [values?: Values] : [values: Readonly<Record<Name, Value>>];
type Read<Field> = Field extends () => infer Text ? Text : Field;

export const english: Catalog = { tag: "en", page: {}, core: {}, lessons: {}, list: {} };

interface Formats {
  readonly plural: Intl.PluralRules;
  /** The plural categories of the language, in the order of a PO file's forms. */
  readonly forms: readonly string[];
  readonly number: Intl.NumberFormat;
}

let active = english;
let formats: Formats | null = null;
let onRead = (): void => {};

/** Svelte computes again whatever has called this, once the language changes. A cache of texts must compare it. */
export function catalog(): Catalog {
  onRead();
  return active;
}

/** @param subscribe is called whenever a text is made. */
export function activate(next: Catalog, subscribe: () => void = onRead): void {
  active = next;
  formats = null;
  onRead = subscribe;
}

/** The locale for Intl. The page's English has no comma before "and". */
export function locale(): string {
  const { tag } = catalog();
  return tag.startsWith("en") ? "en-GB" : tag;
}

function formatsOfLanguage(): Formats {
  const tag = locale();
  if (formats) return formats;
  const plural = new Intl.PluralRules(tag);
  const used: readonly string[] = plural.resolvedOptions().pluralCategories;
  const forms = ["zero", "one", "two", "few", "many", "other"].filter((form) => used.includes(form));
  return (formats = { plural, forms, number: new Intl.NumberFormat(tag, { maximumFractionDigits: 6 }) });
}

/** "1,284", with the separators of the language. */
export function formatNumber(n: number | bigint): string {
  return formatsOfLanguage().number.format(n);
}

/** t("{store} votes for {candidate}", { store, candidate }). Numbers get no separators, because most are terms and indexes. */
export function t<Text extends string>(text: Text, ...[values]: Needed<Names<Text>>): string {
  return fill(translate(text, text), values);
}

/** For a text that means different things in different places: tc("verb", "Split"). */
export function tc<Text extends string>(context: string, text: Text, ...[values]: Needed<Names<Text>>): string {
  return fill(translate(`${context}\u0004${text}`, text), values);
}

/** tn(3, "{count} entry is lost", "{count} entries are lost"). {count} is the number with separators, unless values has it. */
export function tn<One extends string, Other extends string>(
  count: number | bigint,
  one: One,
  other: Other,
  ...[values]: Needed<Exclude<Names<One | Other>, "count">>
): string {
  return fill(translatePlural(count, one, other), { count: formatNumber(count), ...values });
}

/** Like t(), but for later. */
export function msg(text: string, values?: Values): Message {
  return { text, values };
}

/** Like tn(), but for later. */
export function msgn(count: number, one: string, other: string, values?: Values): Message {
  return { text: one, plural: other, values: { ...values, count } };
}

/** A string is taken to be in the user's language already, or to be the user's own. */
export function say(message: Message | string): string {
  return typeof message === "string" ? message : fill(...translateMessage(message));
}

/** A title or note in the list of lessons, in the page's language. What a teacher has added stays as it is written. */
export function translateListed(text: string): string {
  const { list } = catalog();
  return (Object.hasOwn(list, text) && list[text]) || text;
}

/** Makes a getter of each field that is a function, so that a table is built once and its texts still follow the language. */
export function lazyTexts<Fields extends object>(fields: Fields): { readonly [Name in keyof Fields]: Read<Fields[Name]> } {
  const table = { ...fields };
  for (const [name, get] of Object.entries(fields)) if (typeof get === "function") Object.defineProperty(table, name, { get });
  return table as never;
}

/** The translation with its placeholders, and their values. */
export function translateMessage({ text, plural, values }: Message): [string, Values | undefined] {
  if (plural === undefined) return [translate(text, text), values];
  const count = Number(values?.count);
  return [translatePlural(count, text, plural), { ...values, count: formatNumber(count) }];
}

function translate(key: string, text: string): string {
  const found = catalog().page[key];
  return typeof found === "string" ? found : text;
}

function translatePlural(count: number | bigint, one: string, other: string): string {
  const found = catalog().page[one];
  return typeof found === "object" ? pluralForm(count, found) : Number(count) === 1 ? one : other;
}

/** Chooses among the plural forms of a translation. */
export function pluralForm(count: number | bigint, found: readonly string[]): string {
  const { plural, forms } = formatsOfLanguage();
  // PO files have no form for fractions, which is the last.
  return found[Math.min(forms.indexOf(plural.select(Number(count))), found.length - 1)];
}

/** Puts the values into a text. What looks like a placeholder in a value stays as it is. */
export function fill(text: string, values: Values | undefined): string {
  if (!values) return text;
  const parts = text.split(/\{(\w+)\}/);
  for (let at = 1; at < parts.length; at += 2) {
    const value = values[parts[at]] ?? `{${parts[at]}}`;
    parts[at] = typeof value === "object" ? say(value) : inSentence(String(value));
  }
  return joinParts(parts);
}

/**
 * Joins a text's own words, at even positions, and its values. Chinese has a space between its own characters and Latin ones or digits,
 * and nowhere else, but a translator cannot know how a value begins or ends. Values are never changed.
 */
export function joinParts(parts: readonly string[]): string {
  if (!catalog().tag.startsWith("zh")) return parts.join("");
  let text = "";
  let gap = "";
  for (const [at, part] of parts.entries()) {
    const own = at % 2 === 0;
    const words = own ? part.replace(/^ +| +$/g, "") : part;
    if (own && part.startsWith(" ")) gap = " ";
    if (words === "") continue;
    // Two values with a space between them stay two.
    const separatesValues = !own && gap !== "" && parts[at - 1] === " ";
    text += gapBetween(text.slice(-1), words[0], gap, separatesValues) + words;
    gap = own && part.endsWith(" ") ? " " : "";
  }
  return text + gap;
}

const chinese = anyOf(han);
const fullWidthPunctuation = anyOf(fullWidth, "“”");
const latin = /[\p{Script=Latin}\p{Nd}"'$%@#]/u;

function gapBetween(before: string, after: string, written: string, separatesValues: boolean): string {
  if (fullWidthPunctuation.test(before) || fullWidthPunctuation.test(after)) return "";
  if (chinese.test(before) && chinese.test(after)) return separatesValues ? written : "";
  return (chinese.test(before) && latin.test(after)) || (latin.test(before) && chinese.test(after)) ? " " : written;
}
