/** Fits the table of logs into a width, for the page and for exported pictures. Lengths are pixels at the normal text size. */
import { t, tc } from "../../../i18n";
import type { Named, Part } from "../../../lesson/lesson";
import { describeEntry } from "../../../model/words/describe/entries";
import { displayRoleLabel, shortStoreName, isInferred, shownIndex } from "../../../model/words/describe/names";
import { chooseColumns, type Column, type Wanted } from "../../../model/logTable/logColumns";
import { buildTable, type Cell, type LogTable, type Row } from "../../../model/logTable/logTable";
import { indexesOfValue, newestIndex, type StoreLog } from "../../../model/logTable/storeLogs";
import type { Entry } from "../../../model/state/state";
import { EntryType } from "../../../pb/sessionpb/v1/event_pb";
import { countColumns, fitText } from "../../widgets/fitText";

export interface TableLayout extends LogTable {
  readonly isNarrow: boolean;
  /** Entries show their terms as bare numbers, and values only if these fit. mayBeCompact: that form shows columns which the other one hides. */
  readonly isCompact: boolean;
  readonly mayBeCompact: boolean;
  readonly headerWidth: number;
  /** Of each column. */
  readonly widths: readonly number[];
  /** How many leaders have a column with their match and next indexes, and the width of each. */
  readonly progressColumns: number;
  readonly progressWidth: number;
}

/** Of the monospace font at 12 px. */
const characterWidth = 7.25;
/** Between two cells, where the marks for match and next are. */
export const cellGap = 9;
/** A cell's border and padding, on both sides together. */
const cellInset = 8;
/** The same two for the compact form. */
export const compactGap = 4;
const compactInset = 7;
/** A value that is cut to less says nothing. */
const valueColumnsMin = 3;
const narrowWidthMax = 560;
const entryWidthMax = 168;
const statuses = ["leader", "follower", "candidate", "pre-candidate", "learner", "down", "paused", "stopped", "unknown"] as const;

export const cellWidth = (characters: number): number => Math.ceil(characters * characterWidth) + cellInset + cellGap;

function isNarrow(width: number): boolean {
  return width <= narrowWidthMax;
}

export interface Needs extends Wanted {
  /** The commands of entries are shown, even if that hides columns. */
  readonly commands?: boolean;
}

/** What a table has to show of the things that a lesson or a caption points at or names. */
export function needsOfLesson(logs: readonly StoreLog[], parts: readonly (Part | Named)[]): Required<Omit<Needs, "until">> {
  const commands = parts.some((part) => part.kind === "value" && indexesOfValue(logs, part.text).length > 0);
  return { indexes: indexesOfLesson(logs, parts), commands };
}

/** Reports whether terms alone can tell the whole of all logs. A snapshot needs room for its words. */
export const haveAllTerms = (logs: readonly StoreLog[]): boolean => logs.every((log) => log.entries.length === log.lastIndex);

/** Given logs have no commands, so the compact form loses nothing. */
const areGiven = (logs: readonly StoreLog[]): boolean =>
  !isInferred() &&
  logs.some((log) => log.entries.at(0)?.type === EntryType.UNSPECIFIED) &&
  logs.every((log) => !log.entries.some(({ puts }) => puts));

/** The indexes of the entries and values that a lesson points at or names. */
function indexesOfLesson(logs: readonly StoreLog[], parts: readonly (Part | Named)[]): number[] {
  return parts.flatMap((part) => (part.kind === "entry" ? part.index : part.kind === "value" ? indexesOfValue(logs, part.text) : []));
}

/** Reports whether a lesson or a caption points at a store's whole log, or at that cell of it. */
export function isPointedAt(pointsAt: readonly Part[], storeId: number, cell?: Cell): boolean {
  return pointsAt.some((part) =>
    part.kind === "entry"
      ? cell && (part.storeId === 0 || part.storeId === storeId) && part.index >= cell.first && part.index <= cell.last
      : part.kind === "store" && part.storeId === storeId && (part.part === "log" || part.part === "disk"),
  );
}

export function layoutTable(logs: readonly StoreLog[], width: number, needs: Needs = {}, isReported = false): TableLayout {
  const narrow = isNarrow(width);
  const newest = newestIndex(logs);
  const digits = String(newest).length;
  const termDigits = String(Math.max(...logs.map((log) => log.entries.at(-1)?.term ?? 0), 1)).length;

  const nameWidth = Math.max(2, ...logs.map((log) => shortStoreName(log.storeId).length)) * 8.5;
  // There is room for every status, so that a change of role moves nothing.
  const statusColumns = Math.max(...statuses.map((status) => countColumns(labelStatus({ status }, narrow))));
  const headerWidth = nameWidth + (narrow ? Math.max(48, 7 * statusColumns - 1) : Math.max(100, 7 * statusColumns + 9));
  // The column stays while there is no leader, so that an election moves nothing.
  const leaders = logs.filter((log) => log.role === "leader").length;
  const progressColumns = narrow || newest === 0 || isInferred() ? 0 : Math.min(Math.max(1, leaders), Math.floor(width / 320));
  const progressWidth = Math.max(8 * countColumns(t("match, next")) + (leaders > 1 ? 28 : 0), cellWidth(2 * digits + 3));
  const available = Math.max(1, width - headerWidth - Math.max(cellGap / 2, progressColumns * progressWidth));

  // "t1 Kyoto" always fits, and "t1 city Kyoto" if there is room.
  const entryWidthMin = cellWidth(termDigits + (narrow ? 7 : 12));
  const elidedWidth = cellWidth(digits + 1);
  // The first elided column has room for the word "snapshot".
  const snapshotColumns = Math.max(8, countColumns(t("snapshot"))) + (narrow ? 0 : digits + 2);
  const snapshotWidth = logs.some((log) => log.firstIndex > 1) ? Math.max(0, cellWidth(snapshotColumns) - elidedWidth) : 0;
  const fitsWhole = newest * cellWidth(termDigits + 7) <= available;
  const compactWidth = Math.floor(available / newest);
  const compactWidthMin = Math.max(termDigits * characterWidth + compactInset + compactGap, digits * characterWidth + compactGap);
  const mayBeCompact = !fitsWhole && haveAllTerms(logs) && (compactWidth >= compactWidthMin || areGiven(logs));
  const frame = { isNarrow: narrow, mayBeCompact, headerWidth, progressColumns, progressWidth };
  if (mayBeCompact && !needs.commands) {
    const each = Math.max(compactWidth, compactWidthMin);
    const columns = chooseColumns(logs, { columns: available / each, elidedWidth: elidedWidth / each }, needs);
    const widths = columns.map(({ elided }) => (elided ? elidedWidth : each));
    return { ...buildTable(logs, columns, isReported), ...frame, isCompact: true, widths };
  }

  const room = { columns: fitsWhole ? newest : (available - snapshotWidth) / entryWidthMin, elidedWidth: elidedWidth / entryWidthMin };
  const columns = chooseColumns(logs, room, needs);

  const fixedWidth = (column: Column): number => (column.elided ? elidedWidth + (column.first === 1 ? snapshotWidth : 0) : 0);
  const fixed = columns.reduce((sum, column) => sum + fixedWidth(column), 0);
  const entries = columns.filter((column) => !column.elided).length;
  // If entries have to be shown that do not fit, the elided columns give way first.
  const squeeze = fixed > 0 ? Math.min(1, Math.max(0.3, (available - entries * cellWidth(termDigits + 7)) / fixed)) : 1;
  const entryWidth = Math.min(entryWidthMax, Math.max(cellGap, Math.floor((available - fixed * squeeze) / entries)));
  const widths = columns.map((column) => (column.elided ? Math.floor(fixedWidth(column) * squeeze) : entryWidth));
  return { ...buildTable(logs, columns, isReported), ...frame, isCompact: false, widths };
}

/** What is written in a cell, in this order. */
export interface Label {
  readonly term: string;
  readonly words: string;
  /** The value that the entry writes, or its beginning. */
  readonly value: string;
}

/** The longest label that fits. The value is the last thing to go. */
export function labelCell(cell: Cell, width: number, isCompact = false): Label {
  if (isCompact && cell.entry) return labelCompactly(cell.entry, width);
  const characters = Math.floor((width - cellGap - cellInset) / characterWidth);
  if (cell.entry) return labelEntry(cell.entry, characters);
  return {
    term: "",
    words: otherLabels(cell).find((words) => countColumns(words) <= characters) ?? (cell.kind === "elided" ? "…" : ""),
    value: "",
  };
}

function labelCompactly({ term, puts }: Entry, width: number): Label {
  const room = Math.floor((width - compactGap - compactInset) / characterWidth) - String(term).length - 1;
  const value = puts?.[0].value ?? "";
  return { term: String(term), words: "", value: room >= Math.min(valueColumnsMin, countColumns(value)) ? fitText(value, room) : "" };
}

function otherLabels({ kind, first, last, snapshotEnd, logEnd, hasEntries }: Cell): readonly string[] {
  if (logEnd > 0) return [...(snapshotEnd > 0 ? [`≤${snapshotEnd} …${logEnd}`] : []), `…${shownIndex(logEnd)}`];
  if (snapshotEnd === 0 && kind === "snapshot" && first === 1) return [t("snapshot")];
  if (snapshotEnd > 0) {
    const upTo = `≤${snapshotEnd}`;
    // Translators: "snapshot ≤12", for a narrow cell.
    const short = t("snap ≤{index}", { index: snapshotEnd });
    // Entries follow the snapshot within the column.
    if (snapshotEnd < last && hasEntries) return [`${short} …`, `${upTo} …`, "…"];
    if (first > 1) return [t("up to {index}", { index: snapshotEnd }), upTo];
    return [t("snapshot ≤{index}", { index: snapshotEnd }), snapshotEnd === last ? t("snapshot") : short, upTo];
  }
  return kind === "unknown" ? ["?"] : [];
}

function labelEntry(entry: Entry, characters: number): Label {
  const { type, puts } = entry;
  const description = describeEntry(entry);
  const term = `t${entry.term}`;
  const room = characters - term.length - 1;
  const put = puts?.[0];
  if (!put) {
    const words = type === EntryType.EMPTY ? tc("entry", "empty") : type === EntryType.UNSPECIFIED ? "" : description;
    const forms = type === EntryType.CONF_CHANGE ? shortenChange(description) : [words, words.split(" ")[0]];
    return { term, words: forms.find((form) => countColumns(form) <= room) ?? fitText(forms.at(-1)!, room), value: "" };
  }
  const isPlain = description === `put ${put.key} ${put.value}`;
  if (!isPlain && countColumns(description) <= room) return { term, words: description, value: "" };
  // A condition or a second write is left out.
  const more = isPlain ? "" : " …";
  const value = put.value + (put.value.endsWith("…") ? "" : more);
  const words = [`put ${put.key}`, put.key].find((before) => countColumns(`${before} ${value}`) <= room) ?? "";
  return room >= Math.min(4, countColumns(value))
    ? { term, words, value: fitText(value, room) }
    : { term: "", words, value: fitText(value, characters) };
}

const changeSigns: Readonly<Record<string, string>> = { add: "+", learner: "+", promote: "↑", demote: "↓", remove: "−" };

/** Ever shorter forms of a command that changes members: "add learner S4", "learner S4", "+S4". Each keeps the stores. Commands are not translated. */
function shortenChange(command: string): string[] {
  const changes = [...command.matchAll(/\b(add|learner|promote|demote|remove) (S\d+)/g)];
  if (changes.length === 0) return [command];
  const inWords = changes.map(([words, verb, store], at) => (verb === changes[at - 1]?.[1] ? store : words));
  return [command, inWords.join(" "), changes.map(([, verb, store]) => changeSigns[verb] + store).join(" ")];
}

export function labelColumn({ first, last, elided, conflict }: Column, width: number, isCompact = false): string {
  if (isCompact && !elided) return String(shownIndex(first));
  const labels = elided && first < last ? [`${shownIndex(first)}–${shownIndex(last)}`, "…"] : [String(shownIndex(first)), "…"];
  const marked = conflict ? [`${labels[0]} ≠`, "≠"] : labels;
  return marked.find((label) => label.length * characterWidth <= width - cellGap) ?? marked[1];
}

/** A narrow table names only the roles that stand out. */
export function labelStatus({ status }: Pick<Row, "status">, narrow: boolean): string {
  switch (status) {
    case "":
      return "";
    case "paused":
      return tc("store", "paused");
    case "stopped":
      return tc("store", "stopped");
    case "unknown":
      return tc("store", "unknown");
    case "follower":
      return narrow ? "" : t("follower");
    case "candidate":
      return narrow ? tc("short for candidate", "cand.") : t("candidate");
    case "pre-candidate":
      return narrow ? tc("short for pre-candidate", "pre-c.") : t("pre-candidate");
    default:
      return displayRoleLabel(status, 0);
  }
}

export function labelProgressColumn({ leaders }: LogTable, column: number): string {
  return leaders.length > 1 ? t("{leader}: match, next", { leader: shortStoreName(leaders[column]) }) : t("match, next");
}

/** In pixels, at the normal text size. */
export const rowHeightMax = 24;
