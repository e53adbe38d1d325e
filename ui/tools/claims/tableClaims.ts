/** Compares every cell and mark of the table of logs with the logs of the simulated stores. */
import { turnPage } from "../../src/model/logTable/logColumns";
import type { Cell, LogTable, Row } from "../../src/model/logTable/logTable";
import { readLogs } from "../../src/model/logTable/storeLogs";
import { findEntry, findPeerOn, listPeers, listRegions } from "../../src/model/state/regions";
import type { Cluster, Peer } from "../../src/model/state/state";
import { describeEntry } from "../../src/model/words/describe/entries";
import { ProgressState } from "../../src/pb/raftcmdpb/v1/raftcmdpb_pb";
import { Role } from "../../src/pb/sessionpb/v1/event_pb";
import { layoutTable } from "../../src/view/pictures/logTable/tableLayout";
import { firstWrong, wrong, type Form } from "./forms";
import { hasEntry, type Truth } from "./situation";
import type { Note } from "./stateClaims";

interface Context {
  readonly truth: Truth;
  readonly regionId: number;
  readonly storeId: number;
  /** The true peer. */
  readonly peer: Peer | undefined;
  /** The cell's first index. */
  readonly index: number;
}

type CheckSentences = (what: string, sentences: readonly string[], forms: readonly Form<Context>[], context: Context) => void;

/** A phone, and a laptop. */
const widths = [380, 1100];

export function compareTables(page: Cluster, truth: Truth, note: Note, checkSentences: CheckSentences): void {
  for (const { id: regionId } of listRegions(truth.now)) {
    const logs = readLogs(page, regionId);
    for (const width of widths) {
      const newest = layoutTable(logs, width);
      const until = turnPage(logs, newest.columns, 0, -1);
      for (const table of until === null ? [newest] : [newest, layoutTable(logs, width, { until })]) {
        compareColumns(table, truth, regionId, note);
        for (const row of table.rows) {
          const context = { truth, regionId, storeId: row.storeId, peer: truth.peer(row.storeId, regionId), index: 0 };
          const what = `region ${regionId} on S${row.storeId}`;
          compareRow(table, row, context, (form, holds) =>
            note(form, holds, () => `${what}: ${JSON.stringify({ ...row, cells: undefined })}`),
          );
          checkSentences(
            what,
            row.progress.flatMap((of) => of?.text ?? []),
            progressForms,
            context,
          );
          for (const cell of row.cells) {
            const ofCell = { ...context, index: cell.first };
            compareCell(cell, ofCell, (form, holds) => note(form, holds, () => `${what}: ${JSON.stringify(cell)}`));
            checkSentences(what, splitText(cell), cellForms, ofCell);
          }
        }
      }
    }
  }
}

function truePeers(truth: Truth, regionId: number): Peer[] {
  return listPeers(truth.now, regionId).filter((peer) => !peer.uninitialized);
}

function trueLeaders(truth: Truth, regionId: number): Peer[] {
  return truePeers(truth, regionId)
    .filter((peer) => peer.role === Role.LEADER && truth.store(peer.storeId).up)
    .sort((a, b) => b.term - a.term);
}

function compareColumns({ columns, leaders, rows }: LogTable, truth: Truth, regionId: number, note: Note): void {
  const detail = (): string => `region ${regionId}: ${JSON.stringify({ columns, leaders })}`;
  const peers = truePeers(truth, regionId);
  const newest = Math.max(0, ...peers.map((peer) => peer.lastIndex));
  note("every store has a row", rows.map((row) => row.storeId).join() === truth.now.stores.map((store) => store.id).join(), detail);
  note(
    "the leaders",
    leaders.join() ===
      trueLeaders(truth, regionId)
        .map((peer) => peer.storeId)
        .join(),
    detail,
  );
  note(
    "the columns cover all indexes",
    columns.every((column, i) => column.first === (columns[i - 1]?.last ?? 0) + 1) && (columns.at(-1)?.last ?? 0) === newest,
    detail,
  );
  for (const { first, last, conflict } of columns) {
    let differs = false;
    for (let index = first; index <= last && !differs; index++) {
      differs =
        new Set(peers.flatMap((peer) => findEntry(peer, index) ?? []).map((entry) => `${entry.term} ${describeEntry(entry)}`)).size > 1;
    }
    note(conflict ? "the logs differ in a column" : "the logs agree in a column", conflict === differs, detail);
  }
}

function compareRow(
  { columns }: LogTable,
  row: Row,
  { truth, regionId, storeId, peer }: Context,
  check: (form: string, holds: boolean) => void,
): void {
  const { up, paused, stoppedReason } = truth.store(storeId);
  const roles: Partial<Record<Role, readonly string[]>> = {
    [Role.LEADER]: ["leader"],
    [Role.CANDIDATE]: ["candidate"],
    [Role.PRE_CANDIDATE]: ["pre-candidate"],
  };
  const ofPeer = !peer || peer.uninitialized ? [""] : (roles[peer.role] ?? ["follower", "learner"]);
  check("a row's status", (!up ? [stoppedReason ? "stopped" : "down"] : paused ? ["paused"] : ofPeer).includes(row.status));
  check("a row has all columns", row.cells.reduce((sum, cell) => sum + cell.span, 0) === Math.max(1, columns.length));

  const leaders = trueLeaders(truth, regionId);
  const tracked = leaders.map((leader) =>
    leader.storeId === storeId ? undefined : leader.progress.findLast((of) => of.storeId === storeId),
  );
  check(
    "match and next as numbers",
    tracked.every((of, i) => of?.match === row.progress[i]?.match && of?.next === row.progress[i]?.next),
  );
  const followed = tracked.find((of, i) => of && leaders[i].storeId === peer?.leader) ?? tracked.find((of) => of);
  for (const cell of row.cells.filter((of) => of.kind !== "note")) {
    check(cell.matchAfter ? "the mark for match" : "no mark for match", cell.matchAfter === (followed?.match === cell.last));
    check(cell.nextAfter ? "the mark for next" : "no mark for next", cell.nextAfter === (followed?.next === cell.last + 1));
  }
}

function compareCell(cell: Cell, context: Context, check: (form: string, holds: boolean) => void): void {
  const { first, last, entry } = cell;
  const { firstIndex = 1, lastIndex = 0, commit = 0, applied = 0 } = context.peer?.uninitialized ? {} : (context.peer ?? {});
  const isHeld = first >= firstIndex && first <= lastIndex;
  const kinds = {
    entry: isHeld,
    elided: isHeld,
    unknown: isHeld,
    snapshot: first < firstIndex,
    absent: first > lastIndex,
    note: first > lastIndex,
  };
  check(`a cell of the kind ${cell.kind}`, kinds[cell.kind]);
  if (entry) {
    check("an entry's term and command", entry.index === first && JSON.stringify(entry) === JSON.stringify(findEntry(context.peer, first)));
    check(cell.committed ? "filled" : "outlined", cell.committed === first <= commit);
    if (cell.unaware) check("drawn as committed without the store knowing", first > commit && isCommitted(context));
    check(cell.applied ? "underlined" : "not underlined", cell.applied === first <= applied);
    check(cell.synced ? "not hatched" : "hatched", cell.synced === survivesCrash(context));
  } else if (cell.kind !== "note") {
    check("the end of a snapshot", cell.snapshotEnd === (firstIndex > first && firstIndex <= last + 1 ? firstIndex - 1 : 0));
    if (cell.logEnd > 0) check("the end of a log", cell.logEnd === lastIndex);
  }
}

function survivesCrash({ truth, regionId, storeId, peer, index }: Context): boolean {
  const entry = findEntry(peer, index);
  return entry !== undefined && hasEntry(findPeerOn(truth.durable, storeId, regionId), entry);
}

/** A command may contain any character, and the states after it contain no semicolon. */
function splitText({ entry, text }: Cell): string[] {
  const at = text.lastIndexOf("; ");
  return entry ? [text.slice(0, at), ...text.slice(at + 2).split(", ")] : text.split(/(?<=\.) /);
}

/** A sentence about one entry or about several. */
function rangeForms(form: string, holds: (peer: Peer, first: number, last: number) => boolean): Form<Context>[] {
  const check = ([store, first, last = first]: readonly string[], { storeId, peer }: Context): string | null =>
    wrong(store === `S${storeId}` && holds(peer!, Number(first), Number(last)), `its log is ${peer?.firstIndex} to ${peer?.lastIndex}`);
  return ["entry {n}", "entries {n} to {n}"].map((entries) => ({ form: form.replace("{entries}", entries), check }));
}

const isInLog = (peer: Peer, first: number, last: number): boolean => first >= peer.firstIndex && last <= peer.lastIndex;

const isCommitted = ({ truth, regionId, peer, index }: Context): boolean => truth.facts.isCommitted(regionId, findEntry(peer, index)!);

const cellForms: readonly Form<Context>[] = [
  {
    form: "Entry {n} on {store}, term {n}: {…}",
    check: ([index, store, term, command], c) => {
      const entry = findEntry(c.peer, Number(index));
      const content = entry && describeEntry(entry);
      const isCommand = command === content || command === `empty (${content})`;
      return wrong(
        Number(index) === c.index && store === `S${c.storeId}` && Number(term) === entry?.term && isCommand,
        `it is ${JSON.stringify(entry)}`,
      );
    },
  },
  {
    form: "committed",
    check: (_, c) =>
      firstWrong(
        wrong(c.index <= c.peer!.commit, "the store does not know it"),
        wrong(c.truth.isUnsafe || isCommitted(c), "no leader has committed it"),
      ),
  },
  { form: "not committed", check: (_, c) => wrong(!isCommitted(c), "a leader has committed it") },
  {
    form: "committed (not known here)",
    check: (_, c) => firstWrong(wrong(c.peer!.commit < c.index, "the store knows it"), wrong(isCommitted(c), "no leader has committed it")),
  },
  { form: "not known to be committed", check: (_, c) => wrong(c.peer!.commit < c.index, "the store knows it") },
  { form: "applied", check: (_, c) => wrong(c.index <= c.peer!.applied, "it is not") },
  { form: "synced", check: (_, c) => wrong(survivesCrash(c), "a crash would lose it") },
  { form: "not synced: a crash would lose it", check: (_, c) => wrong(!survivesCrash(c), "a crash would keep it") },
  ...rangeForms("On {store}, a snapshot has replaced {entries}.", (peer, _, last) => last < peer.firstIndex),
  ...rangeForms("{store} has {entries}, not shown here.", isInLog),
  ...rangeForms("{store} has {entries}, but the page keeps only newer ones.", isInLog),
  ...rangeForms("{store} does not have {entries}.", (peer, first) => first > peer.lastIndex),
  { form: "No peer of this region", check: (_, c) => wrong(!c.peer, "it has one") },
  { form: "No log is known", check: (_, c) => wrong(!c.peer && !c.truth.store(c.storeId).up, "it has a peer, or is up") },
  { form: "No entries yet", check: (_, c) => wrong(c.peer?.lastIndex === 0, "it has some") },
  {
    form: "Waits for a snapshot",
    check: (_, { truth, regionId, storeId, peer }) => {
      const isSent = trueLeaders(truth, regionId).some((leader) =>
        leader.progress.some((of) => of.storeId === storeId && of.state === ProgressState.SNAPSHOT),
      );
      return wrong(peer!.uninitialized || isSent, "it has a log, and no leader sends it a snapshot");
    },
  },
];

function checkProgress(
  leader: string,
  follower: string,
  match: string,
  next: string,
  { truth, regionId, storeId }: Context,
): string | null {
  const actual = truth.peer(Number(leader.slice(1)), regionId)?.progress.findLast((of) => of.storeId === storeId);
  return wrong(
    follower === `S${storeId}` && actual?.match === Number(match) && actual.next === Number(next),
    `it has ${JSON.stringify(actual)}`,
  );
}

const progressForms: readonly Form<Context>[] = [
  {
    form: "{store} knows that {store}'s log matches its own up to entry {n}. The next entry to send is {n}.",
    check: ([leader, follower, match, next], c) => checkProgress(leader, follower, match, next, c),
  },
  {
    form: "{store} does not know yet how far {store}'s log matches its own. The next entry to send is {n}.",
    check: ([leader, follower, next], c) => checkProgress(leader, follower, "0", next, c),
  },
];

export const tableForms = [...cellForms, ...progressForms];
