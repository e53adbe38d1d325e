/** Chooses the indexes that get a column in the table of logs. Each run of other indexes shares one narrow column. */
import { firstConflict, nearestKept, newestIndex, type StoreLog } from "./storeLogs";

/** The columns of a table cover every index from 1 to the newest one, each once. */
export interface Column {
  readonly first: number;
  readonly last: number;
  /** It stands for entries that are not shown. Otherwise first and last are the same. */
  readonly elided: boolean;
  /** Two stores have different entries at one of its indexes. */
  readonly conflict: boolean;
}

export interface Room {
  /** How many columns of entries fit; it need not be a whole number. */
  readonly columns: number;
  /** The width of an elided column, as a part of the width of the others. */
  readonly elidedWidth: number;
}

export interface Wanted {
  /** Indexes that have to be shown, the most important one first. */
  readonly indexes?: readonly number[];
  /** The user has gone back to the entries up to this index. 0: the table follows the newest entries. */
  readonly until?: number;
}

/** For indexes that have to be shown, the columns may become narrower by this factor. */
const squeezeMax = 1.5;

export function chooseColumns(logs: readonly StoreLog[], room: Room, { indexes = [], until = 0 }: Wanted = {}): Column[] {
  const newest = newestIndex(logs);
  const required = indexes.filter((index) => index >= 1 && index <= newest);
  // Selecting an entry that is shown anyway must not move any column.
  let shown = chooseIndexes(logs, room, [], until);
  if (!required.every((index) => shown.includes(index))) shown = chooseIndexes(logs, room, required, until);
  return withElided(shown, newest).map((column) => ({ ...column, conflict: firstConflict(logs, column.first, column.last) > 0 }));
}

function chooseIndexes(logs: readonly StoreLog[], room: Room, required: readonly number[], until: number): readonly number[] {
  const newest = newestIndex(logs);
  if (newest <= room.columns) return Array.from({ length: newest }, (_, i) => i + 1);
  let shown: readonly number[] = [];
  const add = (index: number, columnsMax = room.columns): boolean => {
    if (index < 1 || index > newest) return false;
    if (shown.includes(index)) return true;
    const more = [...shown, index].sort((a, b) => a - b);
    const width = withElided(more, newest).reduce((sum, column) => sum + (column.elided ? room.elidedWidth : 1), 0);
    if (width > columnsMax && shown.length > 0) return false;
    shown = more;
    return true;
  };
  const follows = until === 0 || until >= newest;
  const end = follows ? newest : until;
  for (const index of follows ? required : [end, ...required]) add(index, room.columns * squeezeMax);
  if (follows) {
    add(newest);
    add(firstConflict(logs, 1, newest));
    // Neighbours come first, because they need no elided column between them.
    for (const last of logs.map((log) => log.lastIndex).sort((a, b) => b - a)) add(last);
  }
  for (let index = end; add(index);) index = nearestKept(logs, index - 1, -1);
  if (!follows) for (let index = end; add(index);) index = nearestKept(logs, index + 1, 1);
  return shown;
}

function withElided(shown: readonly number[], newest: number): Omit<Column, "conflict">[] {
  const columns: Omit<Column, "conflict">[] = [];
  let next = 1;
  for (const index of shown) {
    if (index > next) columns.push({ first: next, last: index - 1, elided: true });
    columns.push({ first: index, last: index, elided: false });
    next = index + 1;
  }
  if (next <= newest) columns.push({ first: next, last: newest, elided: true });
  return columns;
}

/** The value of `until` that shows the entries before or after those around `until`; null if the page has none. */
export function turnPage(logs: readonly StoreLog[], columns: readonly Column[], until: number, direction: -1 | 1): number | null {
  const newest = newestIndex(logs);
  const end = until > 0 ? Math.min(until, newest) : newest;
  const kept = (column: Column): number => {
    const index = nearestKept(logs, direction < 0 ? column.last : column.first, direction);
    return column.elided && index >= column.first && index <= column.last ? index : 0;
  };
  if (direction < 0)
    return (
      columns
        .filter((column) => column.first <= end)
        .map(kept)
        .findLast((index) => index > 0) ?? null
    );
  if (end === newest) return null;
  const next =
    columns
      .filter((column) => column.first > end)
      .map(kept)
      .find((index) => index > 0) ?? newest;
  // One column of the next page may go to an entry that has to be shown.
  const last = next + Math.max(0, columns.filter((column) => !column.elided).length - 2);
  return next >= newest ? 0 : Math.min(last, newest - 1);
}
