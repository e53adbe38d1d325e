/** Draws the map for pictures, with the same columns and labels as on the page. */
import { shortStoreName } from "../../../model/words/describe/names";
import { describeMap, formatTotals, totalNames } from "../../../model/regionMap/mapWords";
import type { Cluster } from "../../../model/state/state";
import { commandsName, healthLooks, isStopped, layoutMap, lookOfCell, totalWidths, type Look } from "../../pictures/regionMap/mapLayout";
import { canvasTheme } from "../../widgets/canvasTheme.svelte";
import type { ThemeValues } from "./logsFigure";
import type { Figure } from "./picture";
import { newElement, portableFonts } from "./standaloneSvg";

const width = 720;
const margin = 12;
const rowHeight = 20;
const boxHeight = 18;
/** The bars, the keys, and the health of the regions. */
const headerRows = 3;
const legendRowsMax = 3;

interface Options {
  readonly isReported: boolean;
  /** The region on the stage, if the picture has one. */
  readonly regionId?: number;
  /** The figure has room for this many stores and any legend, so that all frames of an animation have the same size. */
  readonly rowsReserved?: number;
}

export function drawMap(cluster: Cluster, theme: ThemeValues, { isReported, regionId, rowsReserved }: Options): Figure {
  const layout = layoutMap(cluster, isReported, width - 2 * margin);
  const { columns, rows, columnWidth } = layout;
  const content = newElement("g", { "font-family": portableFonts(theme("--font")), "font-size": 12 });
  const left = (column: number): number => margin + layout.nameWidth + column * columnWidth;
  const top = (row: number): number => margin + row * rowHeight;
  const boxWidth = columnWidth - 2;

  function write(x: number, row: number, colour: string, words: string, more = {}): void {
    content.append(newElement("text", { x, y: top(row) + 13, fill: theme(colour), ...more }, words));
  }
  /** Fills a box from the bottom, up to a part of its height. */
  function fill(x: number, row: number, wide: number, colour: string, part: number, opacity = 1): void {
    const place = { x, y: top(row) + boxHeight * (1 - part), width: wide, height: boxHeight * part, rx: 2 };
    if (part > 0 && opacity > 0) content.append(newElement("rect", { ...place, fill: theme(colour), opacity }));
  }
  function drawBox(x: number, row: number, wide: number, look: Look, text = ""): void {
    fill(x, row, wide, look.colour, 1, look.fill);
    if (text) return write(x + wide / 2, row, look.colour, text, { "text-anchor": "middle" });
    const transform = `translate(${x + wide / 2} ${top(row) + boxHeight / 2}) scale(${Math.min(13, wide) / 12}) translate(-6 -6)`;
    const pen = {
      stroke: theme(look.fill === 1 ? "--panel" : look.colour),
      "stroke-width": 1.6,
      "stroke-linecap": "round",
      "stroke-linejoin": "round",
    };
    if (look.symbol) content.append(newElement("path", { d: look.symbol, transform, fill: "none", ...pen }));
  }
  function writeTotals(row: number, colour: string, totals: readonly (string | null)[]): void {
    let right = left(columns.length);
    totals.forEach((total, i) => write((right += totalWidths[i]), row, colour, total ?? "?", { "text-anchor": "end" }));
  }

  columns.forEach((column, i) => {
    const whole = { x: left(i) - 1, y: top(2) - 1, width: columnWidth, height: (rows.length + 1) * rowHeight, rx: 3 };
    if (isStopped(column)) content.append(newElement("rect", { ...whole, fill: theme("--bad"), opacity: 0.3 }));
    if (column.regions.some(({ region }) => region.id === regionId)) {
      content.append(newElement("rect", { ...whole, fill: "none", stroke: theme("--focus"), "stroke-width": 2 }));
    }
    fill(left(i), 0, boxWidth, "--edge", layout.bars[i]);
    drawBox(left(i), 2, boxWidth, healthLooks[column.health]);
  });
  write(left(columns.length) + 8, 0, "--muted", commandsName());
  layout.keys.forEach(({ text }, i) =>
    write(left(i * layout.keys[0].span), 1, "--text", text, { "font-family": portableFonts(theme("--mono")) }),
  );
  writeTotals(2, "--muted", totalNames());
  rows.forEach((row, at) => {
    const [line, colour] = [headerRows + at, row.up ? "--text" : "--muted"];
    write(margin, line, colour, shortStoreName(row.storeId), { "font-weight": 700, "text-decoration": row.up ? "none" : "line-through" });
    row.cells.forEach((cell, i) => {
      const { look, led, text } = lookOfCell(cell, layout);
      drawBox(left(i), line, boxWidth, look, text);
      fill(left(i), line, boxWidth, "--leader", led);
    });
    writeTotals(line, colour, formatTotals(row));
  });

  let [x, line] = [margin, headerRows + rows.length + 0.4];
  for (const { look, text, isTrouble } of layout.legend) {
    const indent = look ? boxHeight + 4 : 0;
    const needed = indent + canvasTheme.measure(text, 12);
    if (x + needed > width - margin) [x, line] = [margin, line + 1];
    if (look) drawBox(x, line, boxHeight, look);
    write(x + indent, line, isTrouble ? "--text" : "--muted", text);
    x += needed + 14;
  }
  const height = Math.round(top(rowsReserved ? headerRows + rowsReserved + legendRowsMax : line + 1)) + margin;
  return {
    content,
    width,
    height,
    background: theme("--bg"),
    colour: theme("--text"),
    font: theme("--font"),
    description: describeMap(layout),
  };
}
