/** Draws the table of logs for pictures, with the same columns and labels as on the page. */
import { t } from "../../../i18n";
import { hasEntryOf, type EntryRange } from "../../../model/eventLog/recent";
import { describeCommitStatus } from "../../../model/words/describe/entries";
import { shortStoreName, storeName } from "../../../model/words/describe/names";
import { joinSentences, withDetail, withFullStop } from "../../../model/words/format";
import type { Cell, Row } from "../../../model/logTable/logTable";
import { hasUnaware, hollowStatus, type StoreLog } from "../../../model/logTable/storeLogs";
import {
  cellGap,
  compactGap,
  labelCell,
  labelColumn,
  labelProgressColumn,
  labelStatus,
  layoutTable,
  type TableLayout,
} from "../../pictures/logTable/tableLayout";
import type { Theme } from "../../session/preferences.svelte";
import { canvasTheme } from "../../widgets/canvasTheme.svelte";
import { termColour } from "../../widgets/termColour";
import { termName } from "../../widgets/termName";
import type { Figure } from "./picture";
import { newElement, portableFonts } from "./standaloneSvg";

/** The value of a custom property in a theme, such as "--text". */
export type ThemeValues = (name: string) => string;

export function readTheme(theme: Theme): ThemeValues {
  const values = new Map<string, string>();
  return (name) => {
    if (!values.has(name)) {
      const themed = document.body.appendChild(document.createElement("div"));
      themed.dataset.theme = theme;
      values.set(name, getComputedStyle(themed).getPropertyValue(name).trim());
      themed.remove();
    }
    return values.get(name)!;
  };
}

const margin = 12;
const rowHeight = 24;
const boxHeight = 20;
/** From the top of a row. */
const baseline = 16;

interface Options {
  /** The figure has room for this many rows, so that all frames of an animation have the same size. */
  readonly rowsReserved?: number;
  readonly isReported?: boolean;
  /** What the last step has changed. */
  readonly changed?: readonly EntryRange[];
}

export function drawLogs(
  logs: readonly StoreLog[],
  width: number,
  theme: ThemeValues,
  { rowsReserved = 0, isReported = false, changed = [] }: Options = {},
): Figure {
  const layout = layoutTable(logs, width - 2 * margin, {}, isReported);
  const { columns, rows, widths, headerWidth, progressColumns, progressWidth, isCompact } = layout;
  const height = (Math.max(rows.length, rowsReserved) + 2) * rowHeight + 10;
  const lefts = widths.map((_, i) => widths.slice(0, i).reduce((sum, of) => sum + of, margin + headerWidth));
  const progressRight = (i: number): number => width - margin - (progressColumns - 1 - i) * progressWidth;
  const line = (i: number, ...parts: SVGElement[]): SVGElement => newElement("g", { transform: `translate(0 ${i * rowHeight})` }, ...parts);
  const muted = theme("--muted");

  const header = [
    text(margin, muted, t("Log entry")),
    ...columns.map((column, i) =>
      text(lefts[i] + widths[i] / 2, column.conflict ? theme("--text") : muted, labelColumn(column, widths[i], isCompact), {
        "text-anchor": "middle",
      }),
    ),
    ...Array.from({ length: progressColumns }, (_, i) =>
      text(progressRight(i), muted, labelProgressColumn(layout, i), { "text-anchor": "end" }),
    ),
  ];
  const drawRow = (row: Row): SVGElement[] => {
    const name = shortStoreName(row.storeId);
    return [
      text(margin, theme("--text"), name, { "font-weight": 700 }),
      text(margin + name.length * 8.5 + 5, theme(row.role === "leader" ? "--leader" : "--muted"), labelStatus(row, layout.isNarrow)),
      ...row.cells.flatMap((cell, i) => drawCell(cell, lefts[i] ?? margin + headerWidth, widths[i] ?? 0, isCompact, theme)),
      ...row.cells.flatMap((cell, i) =>
        cell.kind !== "note" && hasEntryOf(changed, row.storeId, cell) ? drawHalo(lefts[i], widths[i], theme) : [],
      ),
      ...row.progress
        .slice(0, progressColumns)
        .flatMap((of, i) =>
          of ? text(progressRight(i), i === 0 ? theme("--leader") : muted, `${of.match}, ${of.next}`, { "text-anchor": "end" }) : [],
        ),
    ];
  };
  const content = newElement(
    "g",
    { "font-family": portableFonts(theme("--font")), "font-size": 12 },
    line(0, ...header),
    ...rows.map((row, i) => line(i + 1, ...drawRow(row))),
    ...(columns.length > 0 ? [line(Math.max(rows.length, rowsReserved) + 1, ...drawKey(logs, width, theme))] : []),
  );
  return {
    content,
    width,
    height,
    background: theme("--bg"),
    colour: theme("--text"),
    font: theme("--font"),
    description: describeLogs(layout),
  };
}

function text(x: number, fill: string, words: string, more: Readonly<Record<string, unknown>> = {}): SVGElement {
  return newElement("text", { x, y: baseline, fill, ...more }, words);
}

function drawCell(cell: Cell, left: number, width: number, isCompact: boolean, theme: ThemeValues): SVGElement[] {
  const gap = isCompact ? compactGap : cellGap;
  const x = left + gap / 2;
  if (cell.kind === "note") return [text(x, theme("--muted"), cell.text)];
  const { term, words, value } = labelCell(cell, width, isCompact);
  const font = { "font-family": portableFonts(theme("--mono")) };
  const parts: SVGElement[] = [];
  if (cell.entry) {
    const tint = theme(termColour(cell.entry.term).slice("var(".length, -1));
    const ink = theme(cell.committed ? "--on-term" : "--text");
    const before = words ? `${term} ${words}` : term;
    const label = isCompact ? text(left + width / 2, ink, term, { ...font, "text-anchor": "middle" }) : text(x + 4, ink, before, font);
    if (value) label.append(before && " ", newElement("tspan", { "font-weight": 700 }, value));
    parts.push(...drawEntry(cell, x, width - gap, tint, theme), label);
  } else if (cell.kind !== "absent") {
    const [colour, dashes] =
      cell.kind === "snapshot" ? ["--snapshot", "4 2"] : cell.kind === "unknown" ? ["--edge", "1 2"] : ["--line-strong", "none"];
    parts.push(
      box(x, width - gap, { fill: "none", stroke: theme(colour), "stroke-dasharray": dashes }),
      text(left + width / 2, theme("--muted"), words, { ...font, "text-anchor": "middle" }),
    );
  }
  return [...parts, ...drawMarks(cell, left + width, theme)];
}

function box(x: number, width: number, looks: Readonly<Record<string, unknown>>): SVGElement {
  return newElement("rect", { x, y: 2, width: Math.max(0, width), height: boxHeight, rx: 4, "stroke-width": 1.25, ...looks });
}

/** Marks a cell that the last step has changed, as the page does. */
function drawHalo(left: number, width: number, theme: ThemeValues): SVGElement {
  const looks = { fill: "none", stroke: theme("--focus"), "stroke-width": 3, opacity: 0.55 };
  return box(left, width, { ...looks, y: 0, height: rowHeight, rx: 6 });
}

type EntryLook = Pick<Cell, "committed" | "unaware" | "applied" | "synced">;

function drawEntry(
  { committed, unaware, applied, synced }: EntryLook,
  x: number,
  width: number,
  tint: string,
  theme: ThemeValues,
): SVGElement[] {
  const stripes = Array.from(
    { length: Math.max(0, Math.floor((width - 6) / 6)) },
    (_, i) => `M${x + 2 + i * 6} ${boxHeight}l8 ${4 - boxHeight}`,
  );
  return [
    box(x, width, { fill: committed ? tint : theme("--panel"), stroke: tint }),
    ...(unaware ? [newElement("path", { d: `M${x + width - 10} 2h6a4 4 0 0 1 4 4v6z`, fill: tint })] : []),
    ...(synced
      ? []
      : [newElement("path", { d: stripes.join(""), stroke: committed ? theme("--text") : tint, "stroke-width": 1.5, opacity: 0.35 })]),
    ...(applied
      ? [theme("--bg"), theme("--good")].map((fill, i) =>
          newElement("rect", { x: x - 0.5, y: boxHeight + i, width: width + 1, height: 3 - i, fill }),
        )
      : []),
  ];
}

function drawMarks({ matchAfter, nextAfter }: Pick<Cell, "matchAfter" | "nextAfter">, right: number, theme: ThemeValues): SVGElement[] {
  const paths = [...(matchAfter ? [`M${right - 3} 2h2v${boxHeight}h-2z`] : []), ...(nextAfter ? [`M${right - 1} 7.5l5 4.5l-5 4.5z`] : [])];
  return paths.map((d) => newElement("path", { d, fill: theme("--leader") }));
}

/** Items that do not fit are left out whole. */
function drawKey(logs: readonly StoreLog[], width: number, theme: ThemeValues): SVGElement[] {
  const muted = theme("--muted");
  const entry = (look: Partial<EntryLook>) => (x: number) =>
    drawEntry({ committed: false, unaware: false, applied: false, synced: true, ...look }, x, 18, muted, theme);
  const mark = (matchAfter: boolean) => (x: number) => drawMarks({ matchAfter, nextAfter: !matchAfter }, x + 15, theme);
  const items = [
    [describeCommitStatus(hollowStatus(logs)), entry({})],
    ...(hasUnaware(logs) ? [[describeCommitStatus("unaware"), entry({ unaware: true })] as const] : []),
    [termName("committed"), entry({ committed: true })],
    [termName("applied"), entry({ committed: true, applied: true })],
    [termName("not synced"), entry({ synced: false })],
    [termName("match"), mark(true)],
    [termName("next"), mark(false)],
  ] as const;
  let next = margin;
  return items.flatMap(([words, draw]) => {
    const x = next;
    const right = x + 20 + canvasTheme.measure(words, 12);
    next = right + 18;
    if (right > width) return [];
    return [newElement("g", { transform: `translate(${x} 5) scale(0.7)` }, ...draw(4)), text(x + 20, muted, words)];
  });
}

/** The end of each log. */
function describeLogs({ rows }: TableLayout): string {
  const ends = rows.map(({ storeId, cells }) => {
    const cell = cells.findLast((of) => of.kind !== "absent");
    if (!cell) return "";
    return cell.kind === "note"
      ? withFullStop(withDetail(storeName(storeId), cell.text))
      : cell.entry
        ? withFullStop(cell.text)
        : cell.text;
  });
  return joinSentences([t("A table shows the logs side by side. They end as follows."), ...ends]);
}

/** One figure below another, in the colours of the upper one. */
export function stackFigures(upper: Figure, lower: Figure): Figure {
  const below = newElement("g", { transform: `translate(0 ${upper.height})` }, lower.content ?? "");
  return {
    ...upper,
    content: newElement("g", {}, upper.content ?? "", below),
    height: upper.height + lower.height,
    description: joinSentences([upper.description, lower.description]),
  };
}
