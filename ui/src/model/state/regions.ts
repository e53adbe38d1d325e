/** The regions of a cluster in key order, each as its leader knows it, or else the peer with the newest epoch. */
import { PeerRole, type Region as PbRegion } from "../../pb/metapb/v1/metapb_pb";
import { ProgressState } from "../../pb/raftcmdpb/v1/raftcmdpb_pb";
import { Role } from "../../pb/sessionpb/v1/event_pb";
import { compareBytes } from "./bytes";
import type { Cluster, Entry, LogPosition, Message, Peer, Region, RegionView, SnapshotTransfer, Store } from "./state";

export type { RegionView };

export function findPeer(store: Store | null | undefined, regionId: number): Peer | undefined {
  return store?.peers.find((p) => p.regionId === regionId);
}

export function findPeerOn(cluster: Cluster, storeId: number, regionId: number): Peer | undefined {
  return findPeer(cluster.stores.find((s) => s.id === storeId), regionId);
}

/** The peers of a region on all stores, up or down. */
export function listPeers(cluster: Cluster, regionId: number): Peer[] {
  return cluster.stores.flatMap((store) => findPeer(store, regionId) ?? []);
}

export function findEntry(peer: Peer | undefined, index: number): Entry | undefined {
  return peer?.entries[peer.entries.length - 1 - (peer.lastIndex - index)];
}

/** The term of an entry of a peer's log, or of the last one in its snapshot; undefined if it has none there, or that is not known. */
export function termAt(peer: Peer, index: number): number | undefined {
  if (index === 0) return 0;
  return index === peer.firstIndex - 1 ? peer.snapshotTerm || undefined : findEntry(peer, index)?.term;
}

/** Where a peer's log ends; undefined if that is not known. A log that is only a snapshot ends where the snapshot does. */
export function logEnd(peer: Peer): LogPosition | undefined {
  const isUnreported = peer.firstIndex === 0 && peer.entries.length === 0;
  // A store may have applied and compacted entries before it writes them.
  const index = Math.max(peer.lastIndex, peer.firstIndex - 1);
  const term = isUnreported ? undefined : termAt(peer, index);
  return term === undefined ? undefined : { index, term };
}

export function storesWithEntry(cluster: Cluster, regionId: number, { index, term }: Entry): readonly Store[] {
  return cluster.stores.filter((store) => findEntry(findPeer(store, regionId), index)?.term === term);
}

/** The leader with the highest term whose store is up. */
export function findLeader(cluster: Cluster, regionId: number): Peer | undefined {
  let leader: Peer | undefined;
  for (const store of cluster.stores) {
    const peer = findPeer(store, regionId);
    if (store.up && peer?.role === Role.LEADER && (!leader || peer.term > leader.term)) leader = peer;
  }
  return leader;
}

export function listRegions(cluster: Cluster): readonly RegionView[] {
  if (cluster.allRegions) return cluster.allRegions;
  const found = new Map<number, { best: Peer; leader: Peer | undefined }>();
  for (const store of cluster.stores) {
    for (const peer of store.peers) {
      if (peer.uninitialized) continue;
      const leads = store.up && peer.role === Role.LEADER;
      const known = found.get(peer.regionId);
      if (!known) {
        found.set(peer.regionId, { best: peer, leader: leads ? peer : undefined });
        continue;
      }
      if (isNewerEpoch(peer.region, known.best.region)) known.best = peer;
      if (leads && (!known.leader || peer.term > known.leader.term)) known.leader = peer;
    }
  }
  return [...found]
    .map(([id, { best, leader }]): RegionView => ({ id, region: (leader ?? best).region, leader }))
    .sort((a, b) => compareBytes(a.region.start, b.region.start) || a.id - b.id);
}

function isNewerEpoch(a: Region, b: Region): boolean {
  return a.version !== b.version ? a.version > b.version : a.confVer > b.confVer;
}

export function containsKey(region: Region, key: Uint8Array): boolean {
  return compareBytes(key, region.start) >= 0 && (region.end.length === 0 || compareBytes(key, region.end) < 0);
}

/** The region that contains a key. */
export function findRegionByKey(regions: readonly RegionView[], key: Uint8Array): RegionView | undefined {
  return regions.find((r) => containsKey(r.region, key));
}

/** The messages of a region and those of no region. Returns the same list if that is all of them. */
export function messagesOfRegion(cluster: Cluster, regionId: number): readonly Message[] {
  const all = cluster.messages;
  const shown = (m: Message) => m.regionId === regionId || m.regionId === 0;
  return all.every(shown) ? all : all.filter(shown);
}

/**
 * Reports whether a store follows a leader, as far as that one knows. The states of busy live stores are not from the same instant, so a
 * store may lack a peer that its leader is about to remove.
 */
export function replicatesTo(leader: Peer | undefined, storeId: number): boolean {
  return leader?.progress.some((p) => p.storeId === storeId && p.state === ProgressState.REPLICATE) ?? false;
}

/** The snapshot being sent to a store's peer of a region. */
export function findSnapshotTo(cluster: Cluster, regionId: number, storeId: number): SnapshotTransfer | undefined {
  for (const store of cluster.stores) {
    const found = store.snapshots.findLast((s) => s.regionId === regionId && s.to === storeId);
    if (store.up && found) return found;
  }
  return undefined;
}

/** The snapshot that a store has yet to install. Its sender learns only later that the transfer has ended. */
export function findAwaitedSnapshot(cluster: Cluster, regionId: number, storeId: number): SnapshotTransfer | undefined {
  const snapshot = findSnapshotTo(cluster, regionId, storeId);
  return snapshot && (findPeerOn(cluster, storeId, regionId)?.applied ?? 0) < snapshot.index ? snapshot : undefined;
}

/** How much of a snapshot has arrived, in percent; null if its size is unknown. The size is an estimate, and may be exceeded. */
export function percentArrived({ bytesDone, bytesTotal }: SnapshotTransfer): number | null {
  return bytesTotal > 0 ? Math.min(100, Math.floor((100 * bytesDone) / bytesTotal)) : null;
}

/** The size of all keys and values; null if not all of them are known. */
export function peerSizeBytes(peer: Peer): number | null {
  if (!listsAllKeys(peer)) return null;
  return peer.keys.reduce((sum, k) => sum + k.keyBytes.length + k.valueSizeBytes, 0);
}

export function regionFromProto(r: PbRegion | undefined): Region {
  return {
    id: Number(r?.id ?? 0n),
    start: r?.startKey ?? new Uint8Array(),
    end: r?.endKey ?? new Uint8Array(),
    confVer: Number(r?.regionEpoch?.confVer ?? 0n),
    version: Number(r?.regionEpoch?.version ?? 0n),
    members: (r?.peers ?? [])
      .map((m) => ({
        peerId: Number(m.id),
        storeId: Number(m.storeId),
        role: m.role === PeerRole.UNSPECIFIED ? PeerRole.VOTER : m.role,
      }))
      .sort((a, b) => a.storeId - b.storeId),
  };
}

/** Reports whether the page knows all keys of a peer, and not only the first ones. */
export function listsAllKeys({ keys, keysTotal, hasMoreKeys }: Peer): boolean {
  return keysTotal <= keys.length && !hasMoreKeys;
}
