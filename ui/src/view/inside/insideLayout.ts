/** Where the parts of a store, their text and the arrows between them are, for a given size. */
import { closing, han, opening } from "../../i18n/scripts";
import type { InsideModel } from "../../model/inside/insideModel";
import { partNames, type PartName } from "../../model/inside/parts";
import type { Row, Span } from "../../model/inside/rows";
import { cutText } from "../../model/format";
import type { Box } from "../stage/layout/geometry";

/** x and y are within the part; y is the top of the line. */
export interface PlacedSpan extends Omit<Box, "height"> {
  readonly span: Span;
  readonly text: string;
}

export interface PlacedRow extends Box {
  readonly row: Row;
  readonly spans: readonly PlacedSpan[];
}

export interface PlacedPart extends Box {
  readonly name: PartName;
  readonly rows: readonly PlacedRow[];
}

export interface Arrow {
  readonly from: PartName;
  readonly to: PartName;
  readonly path: string;
  readonly isActive: boolean;
}

export interface InsideLayout {
  readonly width: number;
  readonly height: number;
  /** There is room for all rows, and for a function's name below each title. */
  readonly hasNames: boolean;
  readonly parts: readonly PlacedPart[];
  readonly arrows: readonly Arrow[];
  /** The height that each row of the grid needs. */
  readonly needed: readonly number[];
}

/** The width of a text of 12 px. */
export type Measure = (text: string, isMono: boolean) => number;

export const lineHeight = 18;
export const padding = 8;
const margin = 3;
const cardPadding = 5;
const pillPadding = 5;
const symbolWidth = 12;

interface Grid {
  readonly widthMin: number;
  readonly gap: number;
  readonly cells: readonly (readonly PartName[])[];
  /** The least height of each row. */
  readonly heights: readonly number[];
}

/** In each of them, the parts that an arrow connects are neighbours, except peers and callbacks on a phone. */
const grids: readonly Grid[] = [
  {
    widthMin: 700,
    gap: 22,
    cells: [
      ["inputs", "peers", "ready", "network"],
      ["inputs", "peers", "ready", "disk"],
      ["callbacks", "callbacks", "apply", "apply"],
    ],
    heights: [96, 80, 110],
  },
  {
    widthMin: 470,
    gap: 14,
    cells: [
      ["inputs", "peers", "callbacks"],
      ["network", "ready", "apply"],
      ["disk", "ready", "apply"],
    ],
    heights: [122, 64, 64],
  },
  {
    widthMin: 0,
    gap: 14,
    cells: [
      ["inputs", "peers"],
      ["network", "ready"],
      ["disk", "ready"],
      ["callbacks", "apply"],
    ],
    heights: [122, 64, 64, 90],
  },
];

const flows: readonly (readonly [PartName, PartName])[] = [
  ["inputs", "peers"],
  ["peers", "ready"],
  ["peers", "callbacks"],
  ["ready", "network"],
  ["ready", "disk"],
  ["ready", "apply"],
  ["apply", "callbacks"],
];

/** The layout fills the height, and is higher if its text needs that. before: `needed` of an earlier layout, below which no row shrinks. */
export function layoutInside(
  model: InsideModel,
  width: number,
  height: number,
  measure: Measure,
  before: readonly number[] = [],
): InsideLayout {
  const { cells, gap, heights } = grids.find((g) => width >= g.widthMin)!;
  const hasNames = cells === grids[0].cells;
  const columnWidth = (width - 2 * margin + gap) / cells[0].length;
  const needed = heights.map((least, at) => Math.max(least, before[at] ?? 0));
  const sum = (list: readonly number[], from: number, to: number): number => list.slice(from, to).reduce((total, h) => total + h + gap, 0);
  const filled = partNames.map((name) => {
    const [top, bottom] = [cells.findIndex((row) => row.includes(name)), cells.findLastIndex((row) => row.includes(name)) + 1];
    const [left, right] = [cells[top].indexOf(name), cells[top].lastIndexOf(name) + 1];
    const partWidth = (right - left) * columnWidth - gap;
    const rows = placeRows(
      model.rows[name].filter((row) => row.only !== (hasNames ? "tight" : "roomy")),
      partWidth,
      hasNames ? 44 : 27,
      measure,
    );
    return { name, top, bottom, x: margin + left * columnWidth, width: partWidth, rows };
  });
  for (const { top, bottom, rows } of filled.toSorted((a, b) => a.bottom - a.top - (b.bottom - b.top))) {
    const last = rows.at(-1)!;
    needed[bottom - 1] += Math.max(0, last.y + last.height + padding - 2 - (sum(needed, top, bottom) - gap));
  }
  const spare = Math.max(0, height - 2 * margin - (sum(needed, 0, needed.length) - gap));
  const final = needed.map((h) => h + Math.floor(spare / needed.length));
  const parts = filled.map(({ top, bottom, ...part }) => ({
    ...part,
    y: margin + sum(final, 0, top),
    height: sum(final, top, bottom) - gap,
  }));
  const arrows = flows.flatMap(([from, to]) => {
    const [a, b] = [from, to].map((name) => parts.find((p) => p.name === name)!);
    const path = arrowBetween(a, b, gap);
    const isActive =
      model.active.includes(from) && model.active.includes(to) && (from !== "peers" || to !== "callbacks" || model.isProposing);
    return path ? [{ from, to, path, isActive }] : [];
  });
  return { width, height: 2 * margin + sum(final, 0, final.length) - gap, hasNames, parts, arrows, needed };
}

/** Empty unless the boxes are neighbours. */
function arrowBetween(a: Box, b: Box, gap: number): string {
  const [left, right] = [Math.max(a.x, b.x), Math.min(a.x + a.width, b.x + b.width)];
  const [top, bottom] = [Math.max(a.y, b.y), Math.min(a.y + a.height, b.y + b.height)];
  const length = gap - 4;
  if (top < bottom && left - right < gap + 1) {
    const way = Math.sign(b.x - a.x);
    return `M${way > 0 ? right + 2 : left - 2} ${(top + bottom) / 2}h${way * length}m${-way * 5} -5l${way * 5} 5l${-way * 5} 5`;
  }
  if (left < right && top - bottom < gap + 1) {
    const way = Math.sign(b.y - a.y);
    return `M${(left + right) / 2} ${way > 0 ? bottom + 2 : top - 2}v${way * length}m-5 ${-way * 5}l5 ${way * 5}l5 ${-way * 5}`;
  }
  return "";
}

function placeRows(rows: readonly Row[], partWidth: number, top: number, measure: Measure): PlacedRow[] {
  let y = top;
  return rows.map((row) => {
    const inset = row.card ? cardPadding : 0;
    const width = partWidth - 2 * padding;
    const spans = flow(row.spans, width - 2 * inset, measure).map((s) => ({
      ...s,
      x: s.x + padding + inset,
      y: s.y + y + (row.card ? 2 : 0),
    }));
    const placed = { row, spans, x: padding, y, width, height: spans.at(-1)!.y + lineHeight + (row.card ? 2 : 0) - y };
    y += placed.height + (row.card ? 3 : 1);
    return placed;
  });
}

/** Spaces, but not before a number. Chinese has none: its lines break between characters, and after closing punctuation. */
const breaks = new RegExp(String.raw`( (?!\d)|\n|(?<=${han})(?=[${han}${opening}])|(?<=[${closing}])(?![${closing} ]))`, "u");

/** Breaks spans into lines. What is wider than a line is cut. */
function flow(spans: readonly Span[], width: number, measure: Measure): PlacedSpan[] {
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
