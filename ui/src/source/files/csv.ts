/** Writes a table for a spreadsheet, which computes none of its texts. */

/** What a spreadsheet may take for a formula. */
const formula = /^[\s\p{Z}\p{C}]*[\t\r=+\-@＝＋－＠]/u;

function asText(value: string | number): string {
  const cell = formula.test(`${value}`) ? `'${value}` : `${value}`;
  return /^\s|[",\r\n]/.test(cell) ? `"${cell.replaceAll('"', '""')}"` : cell;
}

/** Without the byte order mark, Excel would not read it as UTF-8. */
export function toCsv(rows: readonly (readonly (string | number)[])[]): string {
  return `\ufeff${rows.map((row) => row.map(asText).join(",")).join("\r\n")}\r\n`;
}
