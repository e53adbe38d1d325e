/**
 * Reads what phones, word processors and input methods make of plain characters. Commands, conditions, class codes and the fields for
 * durations all go through this file. Keys and values do not: they stay as they were typed, without the quotes around them.
 */

/** A class code as the server knows it: only its letters and digits, in upper case. */
export function classCode(typed: string): string {
  return typed
    .normalize("NFKC")
    .replace(/[^\p{L}\p{N}]|[\p{Lm}\p{DI}]/gu, "")
    .toUpperCase();
}

/** What Unicode's compatibility form leaves alone. Japanese input methods write ー for a hyphen, and Word writes U+F0E0 for -->. */
const replacements: readonly (readonly [RegExp, string])[] = [
  [/\p{DI}/gu, ""],
  [/[‘’ʼ]/g, "'"],
  [/。/g, "."],
  [/[、،]/g, ","],
  [/[丨¦]/g, "|"],
  [/μ/g, "µ"],
  [/(?<=^|\s)(?!-\p{L})[\p{Pd}−ー]{1,2}(?=[a-z]{2})/giu, "--"],
  [/(?<![\p{sc=Katakana}\p{sc=Hiragana}])[\p{Pd}−ー]/gu, "-"],
  [/<[-=]+>|[↔⟷⇔⇄\uf0f3]/g, ","],
  [/--+>|=+>|[⟶⇒⟹➔➜➝➞➡》〉\uf0e0\uf0e8]/g, ">"],
  // Phones add a full stop for two spaces.
  [/(?<=[\p{L}\p{N}%×)])[.!?](?=\s|$)/gu, ""],
];

/** Command words, store names, numbers, units and separators in the characters that the parsers know. The case stays. */
export function plainText(typed: string): string {
  // The Arabic and Persian digits begin at multiples of 16.
  const text = typed.replace(/[٠-٩۰-۹]/g, (digit) => String(digit.charCodeAt(0) % 16)).replace(/´/g, "'");
  return replacements.reduce((plain, [from, to]) => plain.replace(from, to), text.normalize("NFKC"));
}

/** A number with its unit, such as "５０ ｍｓ", as one plain word. */
export function plainQuantity(typed: string): string {
  return plainText(typed)
    .trim()
    .replace(/(?<=\d)\s+(?![\s\d])/, "");
}

/** The quotes that can close each opening quote. Autocorrection often curls only one of a pair, or curls it the wrong way. */
const closingQuotes: Readonly<Record<string, string>> = {
  '"': '"”“',
  "'": "'’‘",
  "“": '”“"',
  "”": '”"',
  "„": '“”"',
  "‘": "’‘'",
  "’": "’",
  "‚": "‘’'",
  "«": "»",
  "»": "«»",
  "‹": "›",
  "›": "‹›",
  "「": "」",
  "『": "』",
  "｢": "｣",
  "＂": '＂”"',
  "＇": "＇’'",
};

export interface Quotation {
  /** What stands between the quotes. */
  readonly text: string;
  /** The position after the closing quote. */
  readonly end: number;
}

/**
 * Reads the text between the quote at start and its closing quote; null if there is no such pair. A straight quote ends at the next
 * one. Any other ends only where endsWord accepts what follows, so the apostrophe in ‘O’Brien’ stays. With escapes, a backslash hides the
 * next character.
 */
export function readQuotation(line: string, start: number, endsWord: (rest: string) => boolean, escapes = false): Quotation | null {
  const opening = line[start];
  const closing = closingQuotes[opening];
  if (!closing) return null;
  const find = (closes: (at: number) => boolean): number => {
    for (let at = start + 1; at < line.length; at += escapes && line[at] === "\\" ? 2 : 1) if (closes(at)) return at;
    return -1;
  };
  const among = (quotes: string): number => find((at) => quotes.includes(line[at]) && endsWord(line.slice(at + 1)));
  const usual = `"'`.includes(opening) ? find((at) => line[at] === opening) : among(closing[0]);
  const end = usual >= 0 ? usual : among(closing);
  if (end < 0) return null;
  const text = line.slice(start + 1, end);
  // French puts a space inside each guillemet.
  return { text: opening === "«" ? text.replace(/^\s([^]*)\s$/, "$1") : text, end: end + 1 };
}
