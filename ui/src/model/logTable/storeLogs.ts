/** The logs of one region, reduced to what the table of logs shows. Ticks and messages change nothing in them. */
import { reuseEqual } from "../collections/keepEqual";
import { CommittedLog, type CommitBounds, type CommitStatus } from "../decisions/commit";
import { displayRole, type DisplayRole } from "../state/members";
import { findPeer } from "../state/regions";
import { isValue } from "../state/shownKeys";
import type { Cluster, Entry, Peer, Store } from "../state/state";
import { Role } from "../../pb/sessionpb/v1/event_pb";

type LogState = Pick<Peer, "term" | "leader" | "entries" | "firstIndex" | "lastIndex" | "syncedIndex" | "applied" | "progress">;

export interface StoreLog extends LogState, CommitBounds {
  readonly storeId: number;
  readonly role: DisplayRole;
  /** What is to be said in place of the role. */
  readonly condition: "paused" | "stopped" | "unknown" | null;
  /** Why there is no log to show; null if there is one. */
  readonly lack: "no peer" | "uninitialized" | "not reported" | null;
  /** Its commit and applied indexes must not be shown, and are 0. */
  readonly hidesCommit?: boolean;
}

const noLog: LogState = {
  term: 0,
  leader: 0,
  entries: [],
  firstIndex: 1,
  lastIndex: 0,
  syncedIndex: 0,
  applied: 0,
  progress: [],
};

/** Returns `before` if nothing has changed. */
export function readLogs(cluster: Cluster, regionId: number, before: readonly StoreLog[] = [], hidesCommits = false): readonly StoreLog[] {
  const committed = hidesCommits ? null : new CommittedLog(cluster, regionId);
  const logs = cluster.stores.map((store, i) => reuseEqual(before[i], readLog(store, findPeer(store, regionId), committed)));
  return logs.length === before.length && logs.every((log, i) => log === before[i]) ? before : logs;
}

const noCommits: CommitBounds = { commit: 0, committedThrough: 0, unknownThrough: 0 };

/** committed: null if commits are hidden. */
function readLog(store: Store, peer: Peer | undefined, committed: CommittedLog | null): StoreLog {
  const hidesCommit = committed === null;
  const role = displayRole(store, peer);
  const running = store.paused ? "paused" : peer?.role === Role.UNSPECIFIED ? "unknown" : null;
  const lack = findLack(store, peer);
  const { term, leader, entries, firstIndex, lastIndex, syncedIndex, applied, progress } = peer && !lack ? peer : noLog;
  return {
    storeId: store.id,
    role,
    condition: store.up ? running : store.stoppedReason ? "stopped" : store.outOfReach ? "unknown" : null,
    lack,
    term,
    leader,
    entries,
    firstIndex,
    lastIndex,
    syncedIndex,
    ...(committed && peer && !lack ? committed.boundsOf(peer) : noCommits),
    applied: hidesCommit ? 0 : applied,
    hidesCommit,
    progress: role === "leader" ? progress : noLog.progress,
  };
}

function findLack(store: Store, peer: Peer | undefined): StoreLog["lack"] {
  // A store of a live cluster that has been down all along has said nothing about its peers.
  if (!peer) return store.up || (store.peersTotal ?? store.peers.length) > 0 ? "no peer" : "not reported";
  if (peer.uninitialized) return "uninitialized";
  // Even an empty log begins at index 1.
  return peer.firstIndex === 0 && peer.lastIndex === 0 ? "not reported" : null;
}

/** The index of the oldest entry that the page has of a log; lastIndex + 1 if it has none. */
export function firstKept(log: StoreLog): number {
  return log.lastIndex - log.entries.length + 1;
}

export function entryAt(log: StoreLog, index: number): Entry | undefined {
  return index >= firstKept(log) ? log.entries[index - firstKept(log)] : undefined;
}

export function newestIndex(logs: readonly StoreLog[]): number {
  return Math.max(0, ...logs.map((log) => log.lastIndex));
}

/** The nearest index in a direction, from `index` on, of which the page has an entry; 0 if there is none. */
export function nearestKept(logs: readonly StoreLog[], index: number, direction: -1 | 1): number {
  const found = logs
    .filter((log) => log.entries.length > 0 && (direction < 0 ? firstKept(log) <= index : log.lastIndex >= index))
    .map((log) => Math.min(Math.max(index, firstKept(log)), log.lastIndex));
  return found.length === 0 ? 0 : direction < 0 ? Math.max(...found) : Math.min(...found);
}

/** With a planted bug, two entries can have the same index and term, and different commands. */
export function isSameEntry(a: Entry, b: Entry): boolean {
  return a.term === b.term && a.type === b.type && a.description === b.description && a.sourceText === b.sourceText;
}

/** The first index from `first` to `last` at which two stores have different entries; 0 if there is none. */
export function firstConflict(logs: readonly StoreLog[], first: number, last: number): number {
  let found = Infinity;
  for (const [i, a] of logs.entries()) {
    for (const b of logs.slice(0, i)) {
      const [firstOfA, firstOfB] = [firstKept(a), firstKept(b)];
      const end = Math.min(last, a.lastIndex, b.lastIndex, found);
      for (let index = Math.max(first, firstOfA, firstOfB); index <= end; index++) {
        if (isSameEntry(a.entries[index - firstOfA], b.entries[index - firstOfB])) continue;
        found = index;
        break;
      }
    }
  }
  return found === Infinity ? 0 : found;
}

export function writesValue(entry: Entry | null | undefined, value: string): boolean {
  return entry?.puts?.some((put) => isValue(put.value, value)) ?? false;
}

/** The newest entry of each log that writes a value. */
export function indexesOfValue(logs: readonly StoreLog[], value: string): number[] {
  return logs.flatMap((log) => log.entries.findLast((entry) => writesValue(entry, value))?.index ?? []);
}

/** What can be said of all the entries that are drawn hollow. */
export function hollowStatus(logs: readonly StoreLog[]): CommitStatus {
  return logs.some((log) => log.unknownThrough > log.committedThrough) ? "unknown" : "uncommitted";
}

/** Reports whether a store has a committed entry without knowing that. */
export function hasUnaware(logs: readonly StoreLog[]): boolean {
  return logs.some((log) => log.committedThrough > log.commit);
}
