/** Breaks rows into lines, and shortens them until they fit their room. */
import { closing, han, opening } from "../../../i18n/scripts";
import type { Row, Span } from "../../../model/inside/rows";
import { cutText } from "../../../model/state/bytes";
import type { Box } from "../stage/layout/geometry";

/** x and y are within the row; y is the top of the line. */
export interface PlacedSpan extends Omit<Box, "height"> {
  readonly span: Span;
  readonly text: string;
}

export interface PlacedRow extends Box {
  readonly row: Row;
  readonly spans: readonly PlacedSpan[];
}

/** The width of a text of 12 px. */
export type Measure = (text: string, isMono: boolean) => number;

export const lineHeight = 18;
const roleWidth = 6;
const pillPadding = 4;
const symbolWidth = 12;

export const heightOf = (rows: readonly PlacedRow[]): number => rows.reduce((sum, row) => sum + row.height, 0);

/** Leaves out optional rows, then takes the brief forms, and at last ends with an ellipsis. */
export function fitRows(all: readonly Row[], width: number, height: number, measure: Measure): PlacedRow[] {
  const linesMax = Math.floor(height / lineHeight);
  const place = (row: Row, spans = row.spans, lines = Infinity, hasMore = false): PlacedRow => {
    const inset = row.role ? roleWidth : 0;
    let placed = flow(spans, width - inset - (hasMore ? measure(" …", false) : 0), measure).filter((s) => s.y < lines * lineHeight);
    const last = placed.at(-1)!;
    if (hasMore)
      placed.push({
        span: { kind: "words", text: "…" },
        text: "…",
        x: last.x + last.width + measure(" ", false),
        y: last.y,
        width: measure("…", false),
      });
    placed = placed.map((s) => ({ ...s, x: s.x + inset }));
    return { row, spans: placed, x: 0, y: 0, width: Math.max(...placed.map((s) => s.x + s.width)), height: last.y + lineHeight };
  };
  const rows = linesMax > 0 ? all.map((row) => place(row)) : [];
  const overflows = (): boolean => heightOf(rows) > height;
  for (let at = rows.length - 1; at >= 0 && overflows(); at--) if (rows[at].row.isOptional) rows.splice(at, 1);
  for (let at = rows.length - 1; at >= 0 && overflows(); at--) rows[at] = place(rows[at].row, rows[at].row.brief);
  if (rows.length > 0 && overflows()) {
    while (rows.length > 1 && overflows() && !(rows.length === 2 && rows[0].row.isHeading && rows[0].height < linesMax * lineHeight))
      rows.pop();
    const { row } = rows.pop()!;
    rows.push(place(row, row.brief, linesMax - heightOf(rows) / lineHeight, true));
  }
  return rows.map((row, at) => ({ ...row, y: heightOf(rows.slice(0, at)) }));
}

/** Spaces, but not before a number. Chinese has none: its lines break between characters, and after closing punctuation. */
const breaks = new RegExp(String.raw`( (?!\d)|\n|(?<=${han})(?=[${han}${opening}])|(?<=[${closing}])(?![${closing} ]))`, "u");

/** Breaks spans into lines. What is wider than a line is cut. */
export function flow(spans: readonly Span[], width: number, measure: Measure): PlacedSpan[] {
  const placed: PlacedSpan[] = [];
  let [x, y, space] = [0, 0, 0];
  for (const span of spans) {
    const isText = span.kind === "words" || span.kind === "code";
    const widthOf = (text: string): number =>
      span.kind === "message" ? symbolWidth : measure(text, span.kind === "code" || span.kind === "value") + (isText ? 0 : 2 * pillPadding);
    for (let text of isText ? span.text.split(breaks).filter((word) => word !== "") : [span.text]) {
      if (text === " " || text === "\n") {
        [x, y, space] = text === " " ? [x, y, widthOf(" ")] : [0, y + lineHeight, 0];
        continue;
      }
      while (text.length > 2 && widthOf(text) > width) text = `${cutText(text, text.length - 2)}…`;
      if (x > 0 && x + space + widthOf(text) > width) [x, y] = [0, y + lineHeight];
      const from = x > 0 ? x + space : 0;
      const gap = space > 0 ? " " : "";
      [x, space] = [from + widthOf(text), 0];
      const last = placed.at(-1);
      if (last?.span === span && last.y === y) placed[placed.length - 1] = { ...last, text: last.text + gap + text, width: x - last.x };
      else placed.push({ span, text, x: from, y, width: x - from });
    }
  }
  return placed;
}
