/** The logs side by side: a row for each store, and in it a cell for each column, with its state and its text. */
import { t, tc } from "../../i18n";
import { ProgressState } from "../../pb/raftcmdpb/v1/raftcmdpb_pb";
import { EntryType } from "../../pb/sessionpb/v1/event_pb";
import { commitStatus, type CommitStatus } from "../decisions/commit";
import { describeCommitStatus, describeEntry } from "../words/describe/entries";
import { storeName, isInferred, shownIndex } from "../words/describe/names";
import { reuseEqual } from "../collections/keepEqual";
import { entriesMax } from "../state/reducer/logEvents";
import type { Entry } from "../state/state";
import type { Column } from "./logColumns";
import { entryAt, firstKept, isSameEntry, type StoreLog } from "./storeLogs";
import { joinFacts, joinSentences, withRemark } from "../words/format";

export interface LogTable {
  readonly columns: readonly Column[];
  readonly rows: readonly Row[];
  /** The stores that are up and take themselves for leaders, the one with the highest term first. */
  readonly leaders: readonly number[];
}

export interface Row {
  readonly storeId: number;
  readonly role: StoreLog["role"];
  /** The role, or what takes its place. Empty for a store whose cell says what it is. */
  readonly status: Exclude<StoreLog["role"], "none" | "waiting"> | NonNullable<StoreLog["condition"]> | "";
  readonly cells: readonly Cell[];
  /** What each of the table's leaders believes about this log; null if it does not track it. */
  readonly progress: readonly (FollowerProgress | null)[];
}

interface FollowerProgress {
  readonly leaderId: number;
  readonly match: number;
  readonly next: number;
  readonly text: string;
}

export interface Cell {
  /**
   * entry: one entry. elided: the store has entries here that the table leaves out. snapshot: a snapshot has replaced some or all of
   * them. unknown: the store has them, and the page does not. absent: the log ends before. note: its text says why there is nothing.
   */
  readonly kind: "entry" | "elided" | "snapshot" | "unknown" | "absent" | "note";
  readonly first: number;
  readonly last: number;
  /** The number of its columns. Only a note has more than one. */
  readonly span: number;
  readonly entry: Entry | null;
  /** The state of the entry at this store. */
  readonly synced: boolean;
  readonly committed: boolean;
  readonly applied: boolean;
  /** The entry is committed, but this store does not know that. */
  readonly unaware: boolean;
  /** The snapshot's last index, if it is in this cell; otherwise 0. */
  readonly snapshotEnd: number;
  /** The log's last index, if it is among this cell's elided entries; otherwise 0. */
  readonly logEnd: number;
  /** The cell stands for entries of the log that it does not show. */
  readonly hasEntries: boolean;
  /** For the leader that this store follows, the match index is this cell's last one, or the next index is the one after that. */
  readonly matchAfter: boolean;
  readonly nextAfter: boolean;
  /** All of this in sentences. */
  readonly text: string;
}

/** isReported: the logs are those of a real cluster, which reports only some of its entries. */
export function buildTable(logs: readonly StoreLog[], columns: readonly Column[], isReported = false): LogTable {
  const leaders = logs.filter((log) => log.role === "leader").sort((a, b) => b.term - a.term);
  const rows = logs.map((log): Row => {
    const progress = leaders.map((leader) => followerProgress(leader, log.storeId));
    const followed = progress.find((of) => of?.leaderId === log.leader) ?? progress.find((of) => of !== null) ?? null;
    const note = findNote(log, leaders);
    const own = note ? columns.filter((column) => column.first <= log.lastIndex) : columns;
    const cells = own.map((column) => buildCell(log, column, followed, isReported));
    const rest = columns.slice(own.length);
    if (note && (rest.length > 0 || columns.length === 0)) {
      cells.push({
        ...blank,
        kind: "note",
        first: rest[0]?.first ?? 1,
        last: rest.at(-1)?.last ?? 1,
        span: Math.max(1, rest.length),
        text: note,
      });
    }
    const status = log.condition ?? (log.role === "none" || log.role === "waiting" ? "" : log.role);
    return { storeId: log.storeId, role: log.role, status, cells, progress };
  });
  return { columns, rows, leaders: leaders.map((leader) => leader.storeId) };
}

/** Returns the rows, with the cells of earlier rows wherever they are the same. What draws these then has nothing to do. */
export function reuseCells(before: readonly Row[], rows: readonly Row[]): readonly Row[] {
  return rows.map((row, i) => ({
    ...row,
    cells: row.cells.map((cell) => {
      const old = before.at(i)?.cells.find((of) => of.first === cell.first);
      // After a step back, equal entries are other objects.
      const isSame = old?.entry && cell.entry && isSameEntry(old.entry, cell.entry) && old.entry.puts === cell.entry.puts;
      return reuseEqual(old, isSame ? { ...cell, entry: old.entry } : cell);
    }),
  }));
}

function followerProgress(leader: StoreLog, storeId: number): FollowerProgress | null {
  const found = leader.progress.findLast((of) => of.storeId === storeId);
  if (!found || storeId === leader.storeId) return null;
  const { match, next } = found;
  const values = { leader: storeName(leader.storeId), store: storeName(storeId), match: shownIndex(match), next };
  if (isInferred())
    return { leaderId: leader.storeId, match, next, text: t("{leader} has heard {store} acknowledge entry {match}.", values) };
  const text =
    match > 0
      ? t("{leader} knows that {store}'s log matches its own up to entry {match}. The next entry to send is {next}.", values)
      : t("{leader} does not know yet how far {store}'s log matches its own. The next entry to send is {next}.", values);
  return { leaderId: leader.storeId, match, next, text };
}

function findNote(log: StoreLog, leaders: readonly StoreLog[]): string {
  if (log.lack === "no peer") return t("No peer of this region");
  if (isInferred() && log.lastIndex === 0) return t("Its messages show no entries");
  if (log.lack === "not reported") return t("No log is known");
  const isSent = leaders[0]?.progress.some(
    (of) => of.storeId === log.storeId && of.state === ProgressState.SNAPSHOT && of.pendingSnapshot > log.lastIndex,
  );
  if (log.lack === "uninitialized" || (isSent && log.role !== "down")) return t("Waits for a snapshot");
  return log.lastIndex === 0 ? t("No entries yet") : "";
}

const blank = {
  span: 1,
  entry: null,
  synced: false,
  committed: false,
  applied: false,
  unaware: false,
  snapshotEnd: 0,
  logEnd: 0,
  hasEntries: false,
  matchAfter: false,
  nextAfter: false,
};

function buildCell(log: StoreLog, { first, last, elided }: Column, progress: FollowerProgress | null, isReported: boolean): Cell {
  const isHere = (index: number): boolean => index >= first && index <= last;
  const place = { ...blank, first, last, matchAfter: progress?.match === last, nextAfter: progress?.next === last + 1 };
  const entry = elided ? undefined : entryAt(log, first);
  if (entry) {
    const status = commitStatus(log, first);
    const state = { entry, synced: first <= log.syncedIndex, committed: status === "known", applied: first <= log.applied };
    return { ...place, ...state, kind: "entry", unaware: status === "unaware", text: describeEntryCell(log, state, status) };
  }
  const store = storeName(log.storeId);
  const isDropped = !isReported || log.entries.length >= entriesMax;
  const parts: readonly [Cell["kind"], number, number, (entries: string) => string][] = [
    ["snapshot", 1, log.firstIndex - 1, (entries) => t("On {store}, a snapshot has replaced {entries}.", { store, entries })],
    [
      "unknown",
      log.firstIndex,
      firstKept(log) - 1,
      (entries) =>
        isDropped
          ? t("{store} has {entries}, but the page keeps only newer ones.", { store, entries })
          : t("{store} has not reported {entries}.", { store, entries }),
    ],
    ["elided", firstKept(log), log.lastIndex, (entries) => t("{store} has {entries}, not shown here.", { store, entries })],
    [
      "absent",
      log.lastIndex + 1,
      last,
      (entries) =>
        isInferred()
          ? t("The messages of {store} do not show {entries}.", { store, entries })
          : t("{store} does not have {entries}.", { store, entries }),
    ],
  ];
  const present = parts.flatMap(([kind, from, to, describe]) => {
    const [a, b] = [Math.max(first, from), Math.min(last, to)];
    return a <= b ? [{ kind, text: describe(nameEntries(a, b)) }] : [];
  });
  const kinds = present.map((part) => part.kind);
  return {
    ...place,
    kind: kinds[0] === "unknown" && kinds.includes("elided") ? "elided" : kinds[0],
    snapshotEnd: isHere(log.firstIndex - 1) ? log.firstIndex - 1 : 0,
    logEnd: elided && isHere(log.lastIndex) && log.lastIndex >= log.firstIndex ? log.lastIndex : 0,
    hasEntries: kinds.includes("elided") || kinds.includes("unknown"),
    text: joinSentences(present.map((part) => part.text)),
  };
}

export function nameEntries(first: number, last: number): string {
  return first === last
    ? t("entry {index}", { index: shownIndex(first) })
    : t("entries {first} to {last}", { first: shownIndex(first), last: shownIndex(last) });
}

type EntryState = Pick<Cell, "synced" | "committed" | "applied"> & { readonly entry: Entry };

/** "Entry 9 on S3, term 4: put city Kyoto; committed, applied, synced". */
function describeEntryCell({ storeId, hidesCommit }: StoreLog, state: EntryState, status: CommitStatus): string {
  const { entry, synced, committed, applied } = state;
  const facts = isInferred()
    ? joinFacts([t("inferred"), committed && t("committed, says this leader"), applied && t("applied")])
    : joinFacts([
        !hidesCommit && describeCommitStatus(status),
        applied && t("applied"),
        synced ? t("synced") : t("not synced: a crash would lose it"),
      ]);
  const command = entry.type === EntryType.EMPTY ? withRemark(tc("entry", "empty"), describeEntry(entry)) : describeEntry(entry);
  return t("Entry {index} on {store}, term {term}: {command}; {state}", {
    index: shownIndex(entry.index),
    store: storeName(storeId),
    term: entry.term,
    command,
    state: facts,
  });
}
