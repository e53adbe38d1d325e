/** Converts protobuf messages to the types of state.ts. */
import type { PeerProgress } from "../../../pb/raftcmdpb/v1/raftcmdpb_pb";
import type {
  Event,
  LogEntry,
  Message as PbMessage,
  Operation as PbOperation,
  KeyChange,
  PeerState,
  PeerTimer,
  SnapshotProgress,
  StoreState,
  Violation as PbViolation,
  WriteStarted,
} from "../../../pb/sessionpb/v1/event_pb";
import { HoldReason, Role } from "../../../pb/sessionpb/v1/event_pb";
import { formatBytes, compareBytes } from "../bytes";
import { entryContent } from "../requests";
import { firstPosition } from "../messagePosition";
import { regionFromProto } from "../regions";
import type {
  Entry,
  KeyRecord,
  Message,
  Operation,
  Peer,
  Progress,
  SnapshotTransfer,
  Store,
  StoreClock,
  Timer,
  Violation,
  Write,
} from "../state";

export function messageFromProto(m: PbMessage): Message {
  return {
    id: Number(m.id),
    regionId: Number(m.regionId),
    from: Number(m.fromStore),
    to: Number(m.toStore),
    type: m.type,
    term: Number(m.term),
    logTerm: Number(m.logTerm),
    index: Number(m.index),
    commit: Number(m.commit),
    reject: m.reject,
    rejectHint: Number(m.rejectHint),
    entryTerms: m.entryTerms.map(Number),
    readContext: m.readContext,
    snapshotIndex: Number(m.snapshotIndex),
    chunk: m.chunk,
    lastChunk: m.lastChunk,
    snapshotSignal: m.snapshotSignal,
    snapshotBytes: Number(m.snapshotBytes),
    snapshotBytesTotal: Number(m.snapshotBytesTotal),
    sizeBytes: m.sizeBytes,
    sentMicros: Number(m.sentMicros),
    dueMicros: Number(m.dueMicros),
    willBeLost: m.willBeLost,
    copyOf: Number(m.copyOf),
    holdReason: m.held,
    ...(m.held === HoldReason.PAUSED ? { queuedAtStore: true } : {}),
    ...(m.summary ? { summary: m.summary } : {}),
    ...(m.isWatched ? { isWatched: true } : {}),
    delayed: false,
    segmentStartMicros: Number(m.sentMicros),
    segmentStartPosition: firstPosition(m.held),
  };
}

export function operationFromProto(o: PbOperation): Operation {
  return {
    id: Number(o.id),
    toStore: Number(o.toStore),
    anyStore: o.anyStore,
    // Proposals always have a request.
    request: o.request!,
    startedMicros: Number(o.startedMicros),
    response: o.response ?? null,
    endedMicros: Number(o.endedMicros),
    workloadClient: o.workloadClient,
    retryOf: Number(o.retryOf),
  };
}

export function violationFromProto(event: Event, v: PbViolation): Violation {
  return {
    seq: Number(event.seq),
    timeMicros: Number(event.timeMicros),
    check: v.check,
    message: v.message,
    regionId: Number(v.regionId),
    storeIds: v.storeIds.map(Number),
    index: Number(v.index),
    term: Number(v.term),
    evidenceSeqs: v.evidenceSeqs.map(Number),
  };
}

export function timerFromProto(t: PeerTimer): Timer {
  return { elapsedTicks: t.elapsedTicks, timeoutTicks: t.timeoutTicks };
}

export function entryFromProto(e: LogEntry): Entry {
  const { description, puts } = entryContent(e);
  const entry = { index: Number(e.index), term: Number(e.term), type: e.type, description, puts, sizeBytes: e.sizeBytes };
  return e.text ? { ...entry, sourceText: e.text } : entry;
}

export function keyRecordFromProto(change: KeyChange): KeyRecord {
  return {
    key: formatBytes(change.key),
    keyBytes: change.key,
    value: formatBytes(change.value),
    valueSizeBytes: change.valueSizeBytes,
    revision: Number(change.revision),
  };
}

export function writeFromProto(w: WriteStarted, startedMicros: number): Write {
  return {
    id: Number(w.writeId),
    mustSync: w.mustSync,
    sizeBytes: w.sizeBytes,
    startedMicros,
    writtenDueMicros: Number(w.writtenDueMicros),
    syncedDueMicros: Number(w.syncedDueMicros),
    written: false,
    logs: w.peers.map((p) => ({
      regionId: Number(p.regionId),
      firstIndex: p.entries.length > 0 ? Number(p.firstIndex) : 0,
      lastIndex: Number(p.lastIndex),
    })),
  };
}

function progressFromProto(p: PeerProgress, peerStores: ReadonlyMap<number, number>): Progress {
  return {
    peerId: Number(p.peerId),
    storeId: peerStores.get(Number(p.peerId)) ?? 0,
    match: Number(p.match),
    next: Number(p.next),
    state: p.state,
    recentActive: p.recentActive,
    learner: p.learner,
    pendingSnapshot: Number(p.pendingSnapshot),
  };
}

export function storeFromProto(s: StoreState, peerStores: ReadonlyMap<number, number>, clock: StoreClock): Store {
  const id = Number(s.id);
  const writtenIds = new Set(s.writtenIds.map(Number));
  return {
    id,
    name: s.name,
    up: s.up,
    stoppedReason: s.stoppedReason,
    peers: s.peers.map((p) => peerFromProto(p, id, peerStores, s.inferred || s.journalMissing)).sort((a, b) => a.regionId - b.regionId),
    writes: s.writes.map((w) => ({ ...writeFromProto(w, 0), written: writtenIds.has(Number(w.writeId)) })),
    snapshots: s.snapshots.map((t) => snapshotTransferFromProto(t, id)),
    paused: s.paused,
    logMissing: s.logMissing,
    outOfReach: s.outOfReach,
    ...(s.silentSinceMicros === undefined ? {} : { silentSinceMicros: Number(s.silentSinceMicros) }),
    ...(s.journalMissing ? { journalMissing: true } : {}),
    inferred: s.inferred ? { indexOffset: Number(s.indexOffset) } : undefined,
    diskFault: s.diskFault,
    crashMoment: s.crashMoment,
    crashDurability: s.crashDurability,
    clock,
  };
}

export function snapshotTransferFromProto(t: SnapshotProgress, from: number): SnapshotTransfer {
  return {
    id: Number(t.snapshotId),
    regionId: Number(t.regionId),
    from,
    to: Number(t.toStore),
    index: Number(t.index),
    term: Number(t.term),
    bytesDone: Number(t.bytesDone),
    bytesTotal: Number(t.bytesTotal),
  };
}

/** How many keys a peer has; if the store has stopped counting them, how many it has at least. */
const countKeys = ({ keysTotal, hasMoreKeys }: PeerState): number => Number(keysTotal) + Number(hasMoreKeys);

export function peerFromProto(p: PeerState, storeId: number, peerStores: ReadonlyMap<number, number>, mayLackRole = false): Peer {
  const store = (id: bigint) => peerStores.get(Number(id)) ?? 0;
  return {
    regionId: Number(p.region?.id ?? 0n),
    region: regionFromProto(p.region),
    uninitialized: p.uninitialized,
    peerId: Number(p.peerId),
    storeId,
    role: p.role === Role.UNSPECIFIED && !mayLackRole ? Role.FOLLOWER : p.role,
    term: Number(p.term),
    vote: store(p.vote),
    leader: store(p.leader),
    commit: Number(p.commit),
    applied: Number(p.applied),
    firstIndex: Number(p.firstIndex),
    snapshotTerm: Number(p.snapshotTerm),
    lastIndex: Number(p.lastIndex),
    syncedIndex: Number(p.syncedIndex),
    entries: p.entries.map(entryFromProto),
    timer: p.timer ? timerFromProto(p.timer) : { elapsedTicks: 0, timeoutTicks: 0 },
    votes: p.votes.map(store).sort((a, b) => a - b),
    progress: mergeProgress([], p.progress, peerStores),
    keys: p.keys.map(keyRecordFromProto).sort((a, b) => compareBytes(a.keyBytes, b.keyBytes)),
    keysTotal: countKeys(p),
    ...(p.hasMoreKeys ? { hasMoreKeys: true } : {}),
    transferTo: 0,
  };
}

export function mergeProgress(
  known: readonly Progress[],
  changed: readonly PeerProgress[],
  peerStores: ReadonlyMap<number, number>,
): readonly Progress[] {
  const merged = known.slice();
  for (const progress of changed) {
    const next = progressFromProto(progress, peerStores);
    const at = merged.findIndex((p) => p.peerId === next.peerId);
    merged[at < 0 ? merged.length : at] = next;
  }
  return merged.sort((a, b) => a.storeId - b.storeId);
}
