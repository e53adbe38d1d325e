/** Finds the stores, entries and values that a lesson's text names. Authors need no syntax for them. */
import { hangul, unspaced } from "../i18n/scripts";
import { tokenize } from "../model/command/tokenizer";
import { encodeText, formatBytes } from "../model/state/bytes";
import type { Named } from "./lesson";
import type { RichNode } from "./richText";

/** What a put writes. */
export interface Written {
  readonly key: string;
  readonly value: string;
}

interface Mention {
  readonly start: number;
  readonly end: number;
  /** The words stand for the first of these. The end of "entries 3 to 5" also names entry 4. */
  readonly things: readonly Named[];
}

export type LinkedNode = string | LinkedWords | LinkedElement;

export interface LinkedWords {
  readonly text: string;
  readonly things: readonly Named[];
}

interface LinkedElement {
  readonly tag: string;
  readonly attributes: Readonly<Record<string, string | undefined>>;
  readonly children: readonly LinkedNode[];
}

/** These scripts put no space between a word and what follows it. */
const joined = String.raw`[${unspaced}${hangul}\p{sc=Thai}]`;
const letter = String.raw`(?!${joined})[\p{L}\p{N}\p{M}_]`;
const wordStart = `(?<!${letter})`;
const wordEnd = `(?!${letter})`;
const number = String.raw`(?:\d{1,3}(?:,\d{3})+|\d+)${wordEnd}(?!\.\d)`;
const through = String.raw`\s+(?:to|through)\s+|\s*[-–到至]\s*`;
const numbers = String.raw`${number}(?:(?:,\s+${number})*(?:,?\s+(?:and|or)\s+|\s*[、和或与]\s*|${through})${number})*`;

const storePattern = new RegExp(`${wordStart}S([1-9])${wordEnd}`, "gu");
const entryPattern = new RegExp(String.raw`${wordStart}(?:[Ee]ntry\s+${number}|[Ee]ntries\s+${numbers})|条目\s*${numbers}`, "gu");
const numberPattern = new RegExp(`(${through})?(${number})`, "gu");
const possessive =
  /(?:S([1-9])['’]s|\b[Ii]ts)\s+(?:(?:own|new|newer|old|older|empty)\s+)?$|(?<!S\d\s*[、和或与]\s*)S([1-9])\s*(?:自己|磁盘上|上)?的[新旧空]?(?:日志)?$|自己的(?:日志)?$/;
/** Of "entry 3 on S1 and S2", neither is the only owner. */
const ownerAfter = /^\s+(?:of|on|in|at)\s+S([1-9])(?!\w|(?:['’]s(?: \w+)?)?(?:,| and| or) S\d)/;
const rangeLengthMax = 20;
/** These bound the time that any lesson takes. */
const searchedLengthMax = 5_000;
const valueLengthMax = 200;
const valuesMax = 40;

/** Values that a sentence would also contain by chance: numbers, one or two letters, and words that every lesson uses. */
const ordinary =
  /^(?:[\P{L}]*|.|\p{sc=Latin}{2}|the|and|but|for|not|yes|off|one|two|three|all|any|new|old|now|you|are|has|can|its|that|this|with|log|term|entry|store|leader|value)$/iu;

/** What a command writes. */
export function writtenBy(command: string): Written[] {
  try {
    const words = tokenize(command);
    return words.flatMap(({ text, quoted }, at) => {
      const [key, value] = words.slice(at + 1, at + 3).map((word) => word.typed ?? word.text);
      const begins = at === 0 || /^(;|[@#]\w+|\d+)$/.test(words[at - 1].text);
      return begins && !quoted && text.toLowerCase() === "put" && value ? [{ key, value }] : [];
    });
  } catch {
    return []; // The lesson reports the mistake when it gets there.
  }
}

/** A value is named as the page shows it: "New York" has its quotes. */
const namedValue = (value: string): Named => ({ kind: "value", text: formatBytes(encodeText(value)) });

const escape = (text: string): string => text.replace(/[\\^$.*+?()[\]{}|/]/g, "\\$&");

function findValues(text: string, { key, value }: Written): Mention[] {
  const before = ordinary.test(value) ? String.raw`(?<=${wordStart}${escape(key)}(?:\s*[=是为]\s*| is ))` : "";
  const [start, end] = [new RegExp(`^${joined}`, "u").test(value) ? "" : wordStart, new RegExp(`${joined}$`, "u").test(value)];
  const pattern = new RegExp(before + start + escape(value) + (end ? "" : String.raw`${wordEnd}(?![.,]\d)`), "gu");
  return [...text.matchAll(pattern)].map(({ index }) => ({ start: index, end: index + value.length, things: [namedValue(value)] }));
}

/** "S5's entry 3", or "its entry 3" in a sentence that has named only one store. */
function ownerBefore(text: string): string | undefined {
  const sentence = text.split(/[.!?。！？\0]/).at(-1)!;
  const [words, english, named = english] = possessive.exec(sentence) ?? [];
  const [first, second] = new Set([...sentence.matchAll(storePattern)].map(([, id]) => id));
  return named ?? (words && !second ? first : undefined);
}

function findEntries(text: string): Mention[] {
  return [...text.matchAll(entryPattern)].flatMap(({ 0: phrase, index: start }) => {
    const owner = ownerAfter.exec(text.slice(start + phrase.length))?.[1] ?? ownerBefore(text.slice(0, start));
    const storeId = Number(owner ?? 0);
    let previous = 0;
    return [...phrase.matchAll(numberPattern)].map(({ 0: whole, 1: isRange, 2: digits, index: at }, place) => {
      const last = Number(digits.replaceAll(",", ""));
      const length = isRange && last > previous && last - previous <= rangeLengthMax ? last - previous : 1;
      previous = last;
      const end = start + at + whole.length;
      const things = Array.from({ length }, (_, back): Named => ({ kind: "entry", index: last - back, storeId }));
      return { start: place === 0 ? start : end - digits.length, end, things };
    });
  });
}

/** In the order of the text. Of two that overlap, the one that begins first is kept, or else the longer one. */
function findMentions(whole: string, written: readonly Written[]): Mention[] {
  const text = whole.slice(0, searchedLengthMax);
  const candidates = written.filter(
    ({ key, value }) => Math.max(key.length, value.length) <= valueLengthMax && value.trim() && text.includes(value),
  );
  const values = [...new Map(candidates.map((put) => [`${put.key}\0${put.value}`, put])).values()].slice(0, valuesMax);
  const stores = [...text.matchAll(storePattern)].map(({ 1: id, index }): Mention => ({
    start: index,
    end: index + 2,
    things: [{ kind: "store", storeId: Number(id), part: null }],
  }));
  const all = [...stores, ...findEntries(text), ...values.flatMap((put) => findValues(text, put))];
  const kept: Mention[] = [];
  for (const mention of all.sort((a, b) => a.start - b.start || b.end - a.end)) {
    if (mention.start >= (kept.at(-1)?.end ?? 0)) kept.push(mention);
  }
  return kept;
}

const isVerbatim = (tag: string): boolean => /^(a|img|pre|code)$/.test(tag);
const isEmphasis = (tag: string): boolean => /^(em|strong|s)$/.test(tag);

/** A mention can continue through emphasis, but not into another element. */
function readableText(node: RichNode): string {
  if (typeof node === "string") return node;
  const inner = isVerbatim(node.tag) ? "" : node.children.map(readableText).join("");
  return isEmphasis(node.tag) ? inner : `\0${inner}\0`;
}

/** Marks the mentions in parsed text, and changes none of its characters. Code is a mention only if all of it is a value. */
export function linkMentions(nodes: readonly RichNode[], written: readonly Written[]): LinkedNode[] {
  const mentions = findMentions(nodes.map(readableText).join(""), written);
  let offset = 0;
  const link = (node: RichNode): LinkedNode[] => {
    const from = offset;
    if (typeof node === "string") {
      offset += node.length;
      const parts: LinkedNode[] = [];
      let done = 0;
      for (const { start, end, things } of mentions.filter((m) => m.start < offset && m.end > from)) {
        const begin = Math.max(0, start - from);
        parts.push(node.slice(done, begin), { text: node.slice(begin, (done = end - from)), things });
      }
      return [...parts, node.slice(done)].filter((part) => part !== "");
    }
    const [text] = node.children;
    offset += isEmphasis(node.tag) ? 0 : 1;
    const children = isVerbatim(node.tag) ? node.children : joinText(node.children).flatMap(link);
    offset += isEmphasis(node.tag) ? 0 : 1;
    const isValue = node.tag === "code" && typeof text === "string" && written.some(({ value }) => value === text);
    return [{ ...node, children: isValue ? [{ text, things: [namedValue(text)] }] : children }];
  };
  return joinText(nodes).flatMap(link);
}

/** The lines of a paragraph are separate nodes, and a mention can continue on the next line. */
function joinText(nodes: readonly RichNode[]): RichNode[] {
  const joined: RichNode[] = [];
  for (const node of nodes) {
    const last = joined.at(-1);
    if (typeof node === "string" && typeof last === "string") joined[joined.length - 1] = last + node;
    else joined.push(node);
  }
  return joined;
}

export function linkedWords(nodes: readonly LinkedNode[]): LinkedWords[] {
  return nodes.flatMap((node) => (typeof node === "string" ? [] : "things" in node ? [node] : linkedWords(node.children)));
}
