/** Applies disk writes to logs, and log entries to keys. */
import type { DiskCorrupted, KeyChange, LogCompacted, LogEntry, PeerWrite, WriteStarted } from "../../../pb/sessionpb/v1/event_pb";
import { firstIndexWhere } from "../../collections/binarySearch";
import { compareBytes, formatBytes } from "../bytes";
import { listsAllKeys, termAt } from "../regions";
import type { Entry, KeyRecord, Peer, Store } from "../state";
import { entryFromProto, keyRecordFromProto, writeFromProto } from "./fromProto";
import { replaceAt } from "./immutableUpdates";

export const entriesMax = 1000;
const keysMax = 1000;

export function withWriteStarted(store: Store, started: WriteStarted, timeMicros: number): Store {
  let peers = store.peers;
  for (const part of started.peers) {
    if (part.entries.length === 0) continue;
    const at = peers.findIndex((p) => p.regionId === Number(part.regionId));
    if (at >= 0) peers = replaceAt(peers, at, withEntries(peers[at], Number(part.firstIndex), part.entries));
  }
  return { ...store, peers, writes: [...store.writes, writeFromProto(started, timeMicros)] };
}

function withEntries(peer: Peer, firstIndex: number, added: readonly LogEntry[]): Peer {
  const last = firstIndex + added.length - 1;
  const keptFrom = Math.max(0, peer.entries.length + added.length - entriesMax);
  const keep = peer.entries.length - (peer.lastIndex - (firstIndex - 1));
  const kept = keep > 0 ? peer.entries.slice(Math.min(keptFrom, keep), keep) : [];
  const entries = kept as Entry[];
  // A store may have applied and compacted entries before it writes them.
  for (const entry of added) if (Number(entry.index) >= peer.firstIndex) entries.push(entryFromProto(entry));
  return { ...peer, entries, lastIndex: last, syncedIndex: Math.min(peer.syncedIndex, firstIndex - 1) };
}

export function withInferredLog(peer: Peer, log: PeerWrite): Peer {
  const lastIndex = Number(log.lastIndex);
  return { ...withEntries(peer, Number(log.firstIndex), log.entries), firstIndex: 1, lastIndex, syncedIndex: lastIndex };
}

export function withWritten(store: Store, writeId: number): Store {
  const at = store.writes.findIndex((w) => w.id === writeId);
  if (at < 0) return store;
  const write = store.writes[at];
  // A write that needs no sync is finished now, although only the next sync makes it durable.
  if (!write.mustSync && write.syncedDueMicros === 0) {
    return { ...store, writes: store.writes.filter((w) => w !== write) };
  }
  return { ...store, writes: replaceAt(store.writes, at, { ...write, written: true }) };
}

/** Everything up to the write is durable, except entries that a later write replaces. */
export function withSynced(store: Store, writeId: number): Store {
  const finished = store.writes.filter((w) => w.id <= writeId);
  const waiting = store.writes.filter((w) => w.id > writeId);
  const peers = store.peers.map((peer) => {
    let index = peer.syncedIndex;
    for (const write of finished) {
      for (const log of write.logs) if (log.regionId === peer.regionId) index = log.lastIndex;
    }
    for (const write of waiting) {
      for (const log of write.logs) {
        if (log.regionId === peer.regionId && log.firstIndex > 0) index = Math.min(index, log.firstIndex - 1);
      }
    }
    return index === peer.syncedIndex ? peer : { ...peer, syncedIndex: index };
  });
  return { ...store, peers, writes: waiting };
}

type Keys = Pick<Peer, "keys" | "keysTotal" | "hasMoreKeys">;

export function applyKeyChanges(peer: Peer, changes: readonly KeyChange[]): Keys {
  const keys = peer.keys.slice();
  let { keysTotal, hasMoreKeys } = peer;
  const listsAll = listsAllKeys(peer);
  for (const change of changes) {
    const record = keyRecordFromProto(change);
    const at = keyIndex(keys, record.keyBytes);
    const found = at < keys.length && compareBytes(keys[at].keyBytes, record.keyBytes) === 0;
    if (at === keys.length && !listsAll) {
      // Whether the key was there is not known.
      hasMoreKeys = true;
      if (change.deleted) keysTotal = Math.max(keys.length, keysTotal - 1);
    } else if (change.deleted) {
      if (found) {
        keys.splice(at, 1);
        keysTotal--;
      }
    } else if (found) {
      keys[at] = record;
    } else {
      keys.splice(at, 0, record);
      keysTotal++;
    }
  }
  return { keys: keys.length > keysMax ? keys.slice(0, keysMax) : keys, keysTotal, ...(hasMoreKeys ? { hasMoreKeys } : {}) };
}

/** From now on, the store reads the value that is on its disk. */
export function withCorruptedValue(peer: Peer, { key, value }: DiskCorrupted): Peer {
  const at = keyIndex(peer.keys, key);
  const known = peer.keys[at];
  if (!known || compareBytes(known.keyBytes, key) !== 0) return peer;
  return { ...peer, keys: replaceAt(peer.keys, at, { ...known, value: formatBytes(value) }) };
}

/** The index of a key, or where it would be inserted. */
function keyIndex(keys: readonly KeyRecord[], key: Uint8Array): number {
  return firstIndexWhere(keys, (known) => compareBytes(known.keyBytes, key) >= 0);
}

/** The keys that remain when the peer's region now ends at `end`. Later keys belong to another region. */
export function keysBefore(peer: Peer, end: Uint8Array): Keys {
  const at = keyIndex(peer.keys, end);
  // Keys beyond those listed are subtracted when the other region reports how many it has.
  if (at === peer.keys.length) return { keys: peer.keys, keysTotal: peer.keysTotal };
  return { keys: peer.keys.slice(0, at), keysTotal: at, ...(peer.hasMoreKeys ? { hasMoreKeys: false } : {}) };
}

/** The log now begins at firstIndex. */
export function withCompactedLog(peer: Peer, compacted: LogCompacted): Peer {
  const firstIndex = Number(compacted.firstIndex);
  // A recording may lack the term.
  const snapshotTerm = Number(compacted.snapshotTerm) || termAt(peer, firstIndex - 1);
  const gone = peer.entries.length - (peer.lastIndex - (firstIndex - 1));
  return { ...peer, firstIndex, snapshotTerm, entries: gone > 0 ? peer.entries.slice(gone) : peer.entries };
}
