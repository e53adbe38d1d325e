/** Fits text into figures, because SVG cannot wrap or cut it. Widths are in columns of monospace text, or in the unit of widthOf. */
import { anyOf, cjkLetters, fullWidth } from "../../i18n/scripts";

/** The width of a column of monospace text, as a part of the font's size. */
export const columnWidth = 0.61;

type WidthOf = (text: string) => number;

const wide = anyOf(cjkLetters, fullWidth, String.raw`\u3000\p{Emoji_Presentation}`);
const neverFirst = /[\p{Pe}\p{Pf}\p{M}、。，：；！？,.:;!?%…]/u;
const neverLast = /[\p{Ps}\p{Pi}]/u;
const columnsOf = (character: string): number => (wide.test(character) ? 2 : /\p{M}/u.test(character) ? 0 : 1);

export function countColumns(text: string): number {
  return [...text].reduce((sum, character) => sum + columnsOf(character), 0);
}

/** How many of the first characters fit. */
function countFitting(characters: readonly string[], width: number, widthOf: WidthOf): number {
  let left = width;
  const first = characters.findIndex((character) => (left -= widthOf(character)) < 0);
  return first < 0 ? characters.length : first;
}

export function fitText(text: string, width: number, widthOf: WidthOf = countColumns): string {
  if (widthOf(text) <= width) return text;
  const characters = [...text];
  const kept = characters.slice(0, countFitting(characters, width - widthOf("…"), widthOf)).join("");
  return kept.trimEnd() && `${kept.trimEnd()}…`;
}

/** Chinese has no spaces between words, and breaks wherever that leaves punctuation with its text. */
function canBreak(before: string, after = " "): boolean {
  return after === " " || ((wide.test(before) || wide.test(after)) && !neverLast.test(before) && !neverFirst.test(after));
}

/** Breaks a text between words if it can. The last line ends with "…" if there is more. */
export function wrapText(text: string, width: number, linesMax: number, widthOf: WidthOf = countColumns): string[] {
  if (text === "") return [];
  if (linesMax === 1 || widthOf(text) <= width) return [fitText(text, width, widthOf)];
  const characters = [...text];
  const fitting = Math.max(1, countFitting(characters, width, widthOf));
  const last = characters.slice(0, fitting).findLastIndex((character, at) => canBreak(character, characters[at + 1])) + 1;
  // A word is only split if it is too long for a line of its own, and then fills this line first.
  const wordEnd = characters.findIndex((character, at) => at >= last && character !== " " && canBreak(character, characters[at + 1])) + 1;
  const fitsBelow = last > 0 && widthOf(characters.slice(last, wordEnd).join("").trimStart()) <= width;
  const first = characters.slice(0, fitsBelow || last > fitting / 3 ? last : fitting).join("");
  return [first.trimEnd(), ...wrapText(text.slice(first.length).trimStart(), width, linesMax - 1, widthOf)];
}

/** The attributes that make an SVG text narrower if it is wider than its room. */
export function squeeze(width: number, room: number): { textLength?: number; lengthAdjust?: "spacingAndGlyphs" } {
  return width > room ? { textLength: room, lengthAdjust: "spacingAndGlyphs" } : {};
}
