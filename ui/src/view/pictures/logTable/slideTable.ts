/** The table of logs for a slide: few columns, each as wide as its words, in the largest font that fits. Widths are in em. */
import { shortStoreName } from "../../../model/words/describe/names";
import { chooseColumns } from "../../../model/logTable/logColumns";
import { buildTable, type Cell, type LogTable } from "../../../model/logTable/logTable";
import { newestIndex, type StoreLog } from "../../../model/logTable/storeLogs";
import { EntryType } from "../../../pb/sessionpb/v1/event_pb";
import { columnWidth, countColumns } from "../../widgets/fitText";
import { cellWidth, haveAllTerms, labelCell, type Needs } from "./tableLayout";

export interface SlideTable extends LogTable {
  /** The words in each cell of each row. */
  readonly labels: readonly (readonly string[])[];
  /** Entries show only their terms. */
  readonly isCompact: boolean;
  readonly nameWidth: number;
  readonly widths: readonly number[];
  readonly width: number;
}

const columnsMax = 10;
/** Enough for a term and the longest verb of a command. */
const wholeWordCharacters = 14;
/** A cell's border and padding, and the gap to the next one. */
const cellInset = 0.85;
/** Between two indexes of the compact form. */
const indexGap = 0.4;

function label(cell: Cell, characters: number): string {
  if (cell.entry?.type === EntryType.EMPTY && characters < 12) return `t${cell.entry.term}`;
  const fitted = labelCell(cell, cellWidth(characters));
  // A word that is cut says nothing from the back of a room, so the column gets wider instead.
  const isCut = cell.entry && fitted.words.endsWith("…");
  const { term, words, value } = isCut ? labelCell(cell, cellWidth(wholeWordCharacters)) : fitted;
  return [term, value.length < 3 && words, value].filter(Boolean).join(" ");
}

/** It is compact if that avoids hiding columns. Otherwise it has the entries that are needed, as far as there is room for them. */
export function layoutSlideTable(logs: readonly StoreLog[], room: number, needs: Needs, isReported: boolean): SlideTable {
  const full = layoutWithCommands(logs, room, needs, isReported);
  if (needs.commands || !full.columns.some(({ elided }) => elided) || !haveAllTerms(logs) || newestIndex(logs) > room) return full;
  const table = buildTable(logs, chooseColumns(logs, { columns: Infinity, elidedWidth: 0 }), isReported);
  const labels = table.rows.map(({ cells }) => cells.map((cell) => labelCell(cell, 0, true).term));
  const termWidth = cellInset + columnWidth * Math.max(...labels.flat().map(countColumns));
  const each = Math.max(termWidth, indexGap + columnWidth * String(newestIndex(logs)).length);
  const width = full.nameWidth + each * table.columns.length;
  return width > room ? full : { ...full, ...table, labels, isCompact: true, widths: table.columns.map(() => each), width };
}

function layoutWithCommands(logs: readonly StoreLog[], room: number, { indexes }: Needs, isReported: boolean): SlideTable {
  const nameWidth = 0.5 + 0.75 * Math.max(2, ...logs.map((log) => countColumns(shortStoreName(log.storeId))));
  const termDigits = String(Math.max(1, ...logs.map((log) => log.entries.at(-1)?.term ?? 0))).length;
  const layout = (columns: number, characters: number): SlideTable => {
    const table = buildTable(logs, chooseColumns(logs, { columns, elidedWidth: 0.4 }, { indexes }), isReported);
    const labels = table.rows.map(({ cells }) => cells.map((cell) => label(cell, characters + termDigits)));
    const widths = table.columns.map(({ first, elided }, at) => {
      const texts = [elided ? "…" : String(first), ...labels.map((row) => row[at] ?? "")];
      return cellInset + columnWidth * Math.max(...texts.map(countColumns));
    });
    return { ...table, labels, isCompact: false, nameWidth, widths, width: widths.reduce((sum, width) => sum + width, nameWidth) };
  };
  for (let columns = Math.min(columnsMax, newestIndex(logs)); columns >= 1; columns -= 0.5) {
    for (const characters of [12, 7]) {
      const table = layout(columns, characters);
      if (table.width <= room) return table;
    }
  }
  return layout(1, 7);
}
