import { describe, expect, it } from "vitest";
import { turnPage } from "../../../model/logTable/logColumns";
import { reuseCells } from "../../../model/logTable/logTable";
import { indexesOfValue, readLogs, type StoreLog } from "../../../model/logTable/storeLogs";
import { applyEvent } from "../../../model/state/reducer/clusterReducer";
import { noCluster, type Entry, type Progress } from "../../../model/state/state";
import { EventScript } from "../../../../tools/testing/eventScript";
import { ProgressState } from "../../../pb/raftcmdpb/v1/raftcmdpb_pb";
import { EntryType } from "../../../pb/sessionpb/v1/event_pb";
import { layoutSlideTable } from "./slideTable";
import { labelCell, layoutTable, type TableLayout } from "./tableLayout";

const phone = 380;
const laptop = 1030;

function put(index: number, term: number, value: string): Entry {
  return { index, term, type: EntryType.COMMAND, description: `put city ${value}`, puts: [{ key: "city", value }], sizeBytes: 20 };
}

function empty(index: number, term: number): Entry {
  return { index, term, type: EntryType.EMPTY, description: "new term", sizeBytes: 0 };
}

function log(storeId: number, entries: readonly Entry[], more: Partial<StoreLog> = {}): StoreLog {
  const lastIndex = entries.at(-1)?.index ?? 0;
  const indexes = { firstIndex: 1, lastIndex, syncedIndex: lastIndex, commit: 0, committedThrough: 0, unknownThrough: 0, applied: 0 };
  return { storeId, role: "follower", condition: null, lack: null, term: 1, leader: 0, entries, progress: [], ...indexes, ...more };
}

/** The newest 1,000 entries of a log. */
function upTo(last: number, termAt: (index: number) => number = () => 1): Entry[] {
  const count = Math.min(last, 1000);
  return Array.from({ length: count }, (_, i) => last - count + 1 + i).map((index) => put(index, termAt(index), `v${index}`));
}

function tracks(storeId: number, match: number, next: number): Progress {
  return { peerId: storeId, storeId, match, next, state: ProgressState.PROBE, recentActive: true, learner: false, pendingSnapshot: 0 };
}

const shown = ({ columns }: TableLayout): number[] => columns.flatMap((column) => (column.elided ? [] : column.first));
const labels = ({ rows, widths, isCompact }: TableLayout, row: number): string[] =>
  rows[row].cells.map((cell, i) =>
    Object.values(labelCell(cell, widths[i], isCompact))
      .filter(Boolean)
      .join(" "),
  );
const totalWidth = (table: TableLayout): number =>
  table.widths.reduce((sum, width) => sum + width, table.headerWidth + table.progressColumns * table.progressWidth);

describe("the table of logs", () => {
  it.each([
    ["add learner S4", ["add learner S4", "learner S4", "+S4"]],
    ["change promote S4 promote S5", ["promote S4 S5", "↑S4 ↑S5", "↑S4…"]],
    ["change promote S4 remove S2 --explicit", ["↑S4 −S2", "↑S4 −S2", "↑S4…"]],
  ])("keeps the store when it shortens %s", (description, expected) => {
    const [cell] = layoutTable([log(1, [{ ...empty(1, 1), type: EntryType.CONF_CHANGE, description }])], laptop).rows[0].cells;
    expect([168, 120, 75].map((width) => labelCell(cell, width).words)).toEqual(expected);
  });

  it("shows on a phone who has Oslo in Figure 8, and what S5 has instead", () => {
    const start = [empty(1, 1), put(2, 1, "Kyoto")];
    const oslo = [...start, put(3, 1, "Oslo")];
    const table = layoutTable([log(1, [...oslo, empty(4, 3)]), log(2, oslo), log(4, start), log(5, [...start, empty(3, 2)])], phone);
    expect([0, 1, 2, 3].map((row) => labels(table, row)[2])).toEqual(["t1 Oslo", "t1 Oslo", "", "t2 empty"]);
    expect(table.columns.map((column) => column.conflict)).toEqual([false, false, true, false]);
  });

  it("keeps the first difference and the end of each log in view when stores are far apart", () => {
    const logs = [
      log(
        1,
        upTo(100_000, (i) => (i < 99_500 ? 1 : 3)),
      ),
      log(
        2,
        upTo(99_700, (i) => (i < 99_500 ? 1 : 2)),
      ),
      log(3, upTo(4000)),
    ];
    expect(shown(layoutTable(logs, laptop))).toEqual(expect.arrayContaining([4000, 99_500, 99_700, 100_000]));
    // On a phone, an elided cell says where the log ends.
    expect(labels(layoutTable(logs, phone), 2)).toContain("…4000");
  });

  it("tells a snapshot from entries that the page has dropped, and from those that were not reported", () => {
    const logs = [log(1, upTo(5000), { firstIndex: 3001 }), log(2, upTo(5000).slice(-2))];
    const text = (row: number, isReported: boolean): string => layoutTable(logs, laptop, {}, isReported).rows[row].cells[0].text;
    expect(text(0, true)).toMatch(
      /^On S1, a snapshot has replaced entries 1 to 3000\. S1 has entries 3001 to 4000, but the page keeps only newer ones\./,
    );
    expect(text(1, true)).toMatch(/^S2 has not reported entries 1 to/);
    expect(labels(layoutTable(logs, laptop), 0)[0]).toBe("snap ≤3000 …");
  });

  it("marks the progress of the leader that a store follows, and lists that of both leaders", () => {
    const old = log(1, upTo(3), { role: "leader", progress: [tracks(2, 1, 2), tracks(3, 1, 4)] });
    const logs = [
      old,
      log(2, upTo(3), { leader: 1 }),
      log(3, upTo(3), { leader: 4 }),
      log(4, upTo(3), { role: "leader", term: 2, progress: [tracks(2, 0, 4), tracks(3, 2, 3)] }),
    ];
    const { leaders, rows } = layoutTable(logs, laptop);
    expect(leaders).toEqual([4, 1]);
    expect([1, 2].map((row) => rows[row].cells.find((cell) => cell.matchAfter)?.last)).toEqual([1, 2]);
    expect(rows[2].progress.map((of) => of?.next)).toEqual([3, 4]);
  });

  it("says of each entry whether it is committed, and whether its store knows", () => {
    const { rows } = layoutTable([log(1, upTo(4), { commit: 1, committedThrough: 2, unknownThrough: 3 })], laptop);
    const states = rows[0].cells.slice(0, 4).map(({ text }) => text.split(/[;,] /).at(-2));
    expect(states).toEqual(["committed", "committed (not known here)", "not known to be committed", "not committed"]);
  });

  it("says why a store has no log", () => {
    const logs = [
      log(1, upTo(2)),
      log(2, [], { lack: "no peer" }),
      log(3, [], { lack: "uninitialized" }),
      log(4, [], { lack: "not reported" }),
    ];
    const texts = layoutTable(logs, phone).rows.map((row) => row.cells.map((cell) => cell.text).join());
    expect(texts.slice(1)).toEqual(["No peer of this region", "Waits for a snapshot", "No log is known"]);
  });

  it("shows the entry that writes a named value, and the beginning of a long value", () => {
    const logs = [log(1, [put(1, 1, '"New York, where it began"'), ...upTo(500).slice(1)])];
    const table = layoutTable(logs, phone, { indexes: indexesOfValue(logs, "New York, where it began") });
    expect(labels(table, 0)[0]).toMatch(/^t1 "New.*…$/);
  });

  it("moves no column when an entry is selected that is shown anyway", () => {
    const logs = [log(1, upTo(300)), log(2, upTo(100)), log(3, upTo(298))];
    for (const width of [phone, laptop]) {
      const before = shown(layoutTable(logs, width));
      for (const index of before) expect(shown(layoutTable(logs, width, { indexes: [index] }))).toEqual(before);
    }
  });

  it.each([320, phone, 600, laptop])("fits %d px, and leads through all entries that the page has and back", (width) => {
    const logs = Array.from({ length: 9 }, (_, i) => log(i + 1, upTo(100_000 + 7000 * i, () => 123_456).slice(-12)));
    const kept = logs.flatMap((of) => of.entries.map((entry) => entry.index));
    let until = 0;
    for (const direction of [-1, 1] as const) {
      const seen = new Set<number>();
      for (let next: number | null = until, pages = 0; next !== null; pages++) {
        expect(pages).toBeLessThanOrEqual(kept.length);
        until = next;
        const table = layoutTable(logs, width, { until });
        expect(totalWidth(table)).toBeLessThanOrEqual(width);
        for (const index of shown(table)) seen.add(index);
        next = turnPage(logs, table.columns, until, direction);
      }
      expect(kept.filter((index) => !seen.has(index))).toEqual([]);
    }
    expect(until).toBe(0);
  });

  it("replaces only the cells that have changed", () => {
    const rows = (commit: number): TableLayout["rows"] => layoutTable([log(1, [empty(1, 1), empty(2, 1)], { commit })], laptop).rows;
    const before = rows(2);
    const after = reuseCells(before, rows(1));
    expect(after).toEqual(rows(1));
    expect(after[0].cells[0]).toBe(before[0].cells[0]);
  });

  it("has nothing to do for an event that changes no log", () => {
    const script = new EventScript();
    script.add(1, { case: "ticked", value: { timers: [{ regionId: 1n, elapsedTicks: 3, timeoutTicks: 11 }] } });
    const started = applyEvent(noCluster, script.events[0]);
    const logs = readLogs(started, 1);
    expect(readLogs(applyEvent(started, script.events[1]), 1, logs)).toBe(logs);
  });
});

describe("the compact form", () => {
  const terms = ["1114455666", "111445566", "1114", "11144556666", "111445566677", "1114444", "11122233333"];
  const figure7 = terms.map((row, at) =>
    log(
      at + 1,
      [...row].map((term, i) => put(i + 1, Number(term), "Kyoto")),
    ),
  );

  it("shows all of Figure 7 on a phone and on a slide", () => {
    const table = layoutTable(figure7, phone);
    expect(terms.map((_, row) => labels(table, row).join(""))).toEqual(terms);
    expect(totalWidth(table)).toBeLessThanOrEqual(phone);
    expect(layoutSlideTable(figure7, 28, {}, false).labels.map((row) => row.join(""))).toEqual(terms);
  });

  it("is taken only if that avoids hiding columns", () => {
    expect(layoutTable(figure7, 1400).mayBeCompact).toBe(false);
    expect(layoutTable([log(1, upTo(40))], phone).mayBeCompact).toBe(false);
    expect(layoutSlideTable([log(1, upTo(3))], 28, {}, false).isCompact).toBe(false);
  });

  it.each([4, 5, 7, 12])("of %i entries uses its width, and drops the values only where three letters do not fit", (entries) => {
    const logs = [
      log(
        1,
        upTo(entries, () => 2).map(({ index }) => put(index, 2, "Oslo")),
      ),
    ];
    for (let width = 320; width <= laptop; width += 10) {
      const table = layoutTable(logs, width);
      if (!table.isCompact) continue;
      expect(width - totalWidth(table)).toBeLessThanOrEqual(entries + 5);
      expect(labels(table, 0)[0]).toMatch(table.widths[0] >= 48 ? /^2 Os/ : /^2$/);
    }
  });

  it("shows as many given entries as fit", () => {
    const given = upTo(50).map(({ index, term }) => ({ ...empty(index, term), type: EntryType.UNSPECIFIED }));
    const table = layoutTable([log(1, given)], phone);
    expect(shown(table).length).toBeGreaterThan(8);
    expect(totalWidth(table)).toBeLessThanOrEqual(phone);
  });

  it("gives way if commands are needed", () => {
    expect(labels(layoutTable(figure7, phone, { commands: true }), 4)).toContain("t7 Kyoto");
    expect(layoutSlideTable(figure7, 28, { commands: true }, false).isCompact).toBe(false);
  });
});
