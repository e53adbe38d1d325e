/**
 * Splits a command line into tokens. What is typed is what is stored:
 *
 *   Kyoto · C:\new · it's · a=b      a word means itself; it ends at a space or ;
 *   "New York" · 'say "hi"'          so does everything between two quotes of the same kind
 *   $'two\nlines' · $'\xff'          only here does a backslash mean something: \n \t \r \\ \' and \x with two hex digits
 *
 * Curly and other national quotes work like straight ones; typedText.ts lists them.
 * After the word if, = is a token of its own. formatBytes writes keys and values in the same notation.
 */
import { t } from "../../i18n";
import { encodeText } from "../state/bytes";
import { formatSeries } from "../words/format";
import { plainText, readQuotation } from "./typedText";

export interface Token {
  /** In plain characters, unless it is quoted. */
  readonly text: string;
  /** A word as it was typed, which is what it means as a key or value. */
  readonly typed?: string;
  readonly quoted: boolean;
  /** What the token stands for if that need not be text. */
  readonly bytes?: Uint8Array;
}

/** A syntax error, described in one sentence. */
export class CommandSyntaxError extends Error {}

/** Zero-width characters and marks of direction, which come along when text is copied. */
const invisible = /^[\u200b\u200e\u200f\u202a-\u202e\u2060-\u2069]+(?=[\s\p{QMark}]|$)/u;

/** With literally, only quotes are read in other forms than the plain one. */
export function tokenize(line: string, literally = false): Token[] {
  const out: Token[] = [];
  let inConditions = false;
  const endsWord = (rest: string): boolean => (inConditions ? /^(?:[\s;=]|[.!]?$)/ : /^(?:[\s;]|[.!]?$)/).test(plainText(rest.slice(0, 4)));
  for (let rest = line.trim(); rest !== ""; rest = rest.trimStart()) {
    const quoted = readQuoted(rest, endsWord);
    const hidden = literally ? null : invisible.exec(rest);
    if (quoted) {
      out.push(quoted.token);
      rest = rest.slice(quoted.end).replace(/^[.!。．！]$/, "").replace(/^；/, ";");
    } else if (hidden) {
      rest = rest.slice(hidden[0].length);
    } else {
      let typed: string = (inConditions ? (literally ? /^[;=]|^[^\s;=]+/ : /^[;=＝]|^[^\s;=＝]+/) : /^;|^[^\s;]+/).exec(rest)![0];
      if (!literally && typed.includes("；")) typed = beforeSemicolon(typed, rest, out.some((t) => t.text === ";" && !t.quoted));
      const text = literally ? typed : plainText(typed);
      out.push({ text, typed, quoted: false });
      inConditions ||= text.toLowerCase() === "if";
      rest = rest.slice(typed.length);
    }
  }
  return out;
}

/** Chinese and Japanese values may contain ；. It separates requests only before another one, or after the last of several. */
function beforeSemicolon(word: string, rest: string, ofSeveral: boolean): string {
  for (const { index } of word.matchAll(/；/g)) {
    const next = plainText(rest.slice(index + 1, index + 20));
    if (/^\s*(put|get|seek|scan|delete)\s/i.test(next) || (ofSeveral && next === "")) return word.slice(0, index || 1);
  }
  return word;
}

/** Reads the quoted key or value at the beginning of text; null if there is none. */
export function readQuoted(text: string, endsWord: (rest: string) => boolean): { token: Token; end: number } | null {
  const escapes = /^[$＄]['‘’＇]/.test(text);
  const quote = text[escapes ? 1 : 0];
  const quotation = readQuotation(text, escapes ? 1 : 0, endsWord, escapes);
  if (!quotation) {
    // Other quotes also begin ordinary words: ’90s, 「東京」は.
    if (`"'`.includes(quote) || /^[“„][^\s”“"][^”“"]*$/.test(text)) throw new CommandSyntaxError(t("The closing {quote} is missing", { quote: quote === "“" ? "”" : quote === "„" ? "“" : quote }));
    return null;
  }
  if (!endsWord(text.slice(quotation.end))) {
    throw new CommandSyntaxError(t("A space must follow the closing {quote}. To store a {quote}, use the other kind of quotes around it", { quote }));
  }
  const token = { text: quotation.text, quoted: true, bytes: escapes ? unescape(quotation.text) : undefined };
  return { token, end: quotation.end };
}

const escapedBytes: Readonly<Record<string, number>> = { n: 10, t: 9, r: 13, "\\": 92, "'": 39, "’": 39 };

function unescape(text: string): Uint8Array {
  const bytes: number[] = [];
  for (const [part, escape, hex] of text.matchAll(/\\(x([0-9a-f]{2})|[^])|[^\\]+/gi)) {
    if (!escape) bytes.push(...encodeText(part));
    else if (hex) bytes.push(parseInt(hex, 16));
    else if (escape in escapedBytes) bytes.push(escapedBytes[escape]);
    else throw new CommandSyntaxError(t("Between $' and ', a backslash begins one of \\n, \\t, \\r, \\\\, \\' and \\xff, not {text}", { text: part }));
  }
  return Uint8Array.from(bytes);
}

/** Separates the known options, which begin with --, from the other words. */
export function takeFlags(words: readonly Token[], known: readonly string[]): { rest: readonly Token[]; flags: ReadonlySet<string> } {
  const flags = new Set<string>();
  const rest = words.filter((w) => {
    if (w.quoted || !w.text.startsWith("--")) return true;
    const flag = w.text.toLowerCase();
    if (!known.includes(flag)) {
      // A value may begin with a dash.
      if (w.typed?.startsWith("--") === false) return true;
      const values = { text: w.text, options: formatSeries(known) };
      throw new CommandSyntaxError(known.length > 0 ? t("This command has no option {text}; possible here: {options}", values) : t("This command has no option {text}", values));
    }
    flags.add(flag);
    return false;
  });
  return { rest, flags };
}

/** Reports whether a token is a word of the language, in any case. Quotes make it a key or value instead. */
export const isWord = ({ text, quoted }: Token, word: string): boolean => !quoted && text.toLowerCase() === word;

/** The words between the separators. There is always one part more than there are separators. */
export function splitAt<Word>(words: readonly Word[], separates: (word: Word) => boolean): Word[][] {
  const parts: Word[][] = [[]];
  for (const word of words) {
    if (separates(word)) parts.push([]);
    else parts[parts.length - 1].push(word);
  }
  return parts;
}

/** A line of those words that are present. */
export function joinWords(...words: readonly (string | false | undefined)[]): string {
  return words.filter(Boolean).join(" ");
}

/** The word that has a meaning in a parser's table. */
export function wordFor<Meaning>(table: ReadonlyMap<string, Meaning>, meaning: Meaning): string | undefined {
  return [...table.keys()].find((word) => table.get(word) === meaning);
}
