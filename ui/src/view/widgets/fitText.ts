/** Fits text into figures. SVG cannot wrap or cut it, and measuring it would make the browser lay out the page. */

/** The width of a column of monospace text, as a part of the font's size. Other text is narrower on average. */
export const columnWidth = 0.61;

const wide = /[\p{sc=Han}\p{sc=Hiragana}\p{sc=Katakana}\p{sc=Hangul}\p{Emoji_Presentation}\u3000-\u303f\uff00-\uff60]/u;
const columnsOf = (character: string): number => (wide.test(character) ? 2 : /\p{M}/u.test(character) ? 0 : 1);

export function countColumns(text: string): number {
  return [...text].reduce((sum, character) => sum + columnsOf(character), 0);
}

/** The longest beginning of a text that fits. */
function beginning(text: string, columns: number): string {
  let left = columns;
  return [...text].filter((character) => (left -= columnsOf(character)) >= 0).join("");
}

export function fitText(text: string, columns: number): string {
  if (countColumns(text) <= columns) return text;
  const kept = beginning(text, columns - 1).trimEnd();
  return kept && `${kept}…`;
}

/** Breaks a text at spaces if it can. The last line ends with "…" if there is more. */
export function wrapText(text: string, columns: number, linesMax: number): string[] {
  if (text === "") return [];
  if (linesMax === 1 || countColumns(text) <= columns) return [fitText(text, columns)];
  const space = beginning(text, columns + 1).lastIndexOf(" ");
  const first = space > columns / 3 ? text.slice(0, space) : beginning(text, columns);
  return [first, ...wrapText(text.slice(first.length).trimStart(), columns, linesMax - 1)];
}
