/** Applies changes of regions: new peers, changed members and ranges, and snapshots. */
import type { Region as PbRegion } from "../../../pb/metapb/v1/metapb_pb";
import {
  PeerOrigin,
  RegionChangeReason,
  SnapshotStage,
  type PeerCreated,
  type PeerState,
  type RegionChanged,
  type SnapshotProgress,
  type StoreState,
} from "../../../pb/sessionpb/v1/event_pb";
import { listsAllKeys, regionFromProto } from "../regions";
import type { Cluster, Store } from "../state";
import { peerFromProto, snapshotTransferFromProto } from "./fromProto";
import { replaceAt, withPeer, withStore } from "./immutableUpdates";
import { keysBefore } from "./logEvents";
import { withLostVote } from "./remembered";

export function withCreatedPeer(cluster: Cluster, storeId: number, event: PeerCreated): Cluster {
  if (!event.peer) return cluster;
  const next = withPeerState(cluster, storeId, event.peer);
  if (event.origin !== PeerOrigin.SPLIT) return next;
  const { keysTotal: taken, hasMoreKeys } = event.peer;
  return withPeer(next, storeId, event.parentRegionId, (parent) => {
    if (listsAllKeys(parent)) return parent;
    // If it is not known how many were taken, only those that are listed are known to be left.
    if (hasMoreKeys) return { ...parent, keysTotal: parent.keys.length, hasMoreKeys };
    return { ...parent, keysTotal: Math.max(parent.keys.length, parent.keysTotal - Number(taken)) };
  });
}

export function withChangedRegion(cluster: Cluster, storeId: number, event: RegionChanged): Cluster {
  if (!event.region) return cluster;
  const region = regionFromProto(event.region);
  const peerStores = addPeerStores(cluster.peerStores, [event.region]);
  const members = new Set(region.members.map((m) => m.peerId));
  return withPeer({ ...cluster, peerStores }, storeId, event.region.id, (peer) => ({
    ...peer,
    region,
    progress: peer.progress
      .filter((p) => members.has(p.peerId))
      .map((p) => (p.storeId > 0 ? p : { ...p, storeId: peerStores.get(p.peerId) ?? 0 })),
    ...(event.reason === RegionChangeReason.SPLIT && region.end.length > 0 ? keysBefore(peer, region.end) : {}),
  }));
}

export function withSnapshotProgress(store: Store, event: SnapshotProgress): Store {
  const transfer = snapshotTransferFromProto(event, store.id);
  const others = store.snapshots.filter((s) => s.id !== transfer.id);
  if (event.stage === SnapshotStage.DONE || event.stage === SnapshotStage.FAILED) return { ...store, snapshots: others };
  const at = store.snapshots.findIndex((s) => s.id === transfer.id);
  return { ...store, snapshots: at < 0 ? [...others, transfer] : replaceAt(store.snapshots, at, transfer) };
}

export function withPeerState(cluster: Cluster, storeId: number, state: PeerState): Cluster {
  const peerStores = addPeerStores(cluster.peerStores, state.region ? [state.region] : [], [[state.peerId, storeId]]);
  const peer = withLostVote(cluster, peerFromProto(state, storeId, peerStores));
  return withStore({ ...cluster, peerStores }, storeId, (store) => ({
    ...store,
    peers: [...store.peers.filter((p) => p.regionId !== peer.regionId), peer].sort((a, b) => a.regionId - b.regionId),
  }));
}

/** Maps peers to stores, from the states of stores. */
export function mapPeerStores(known: ReadonlyMap<number, number>, states: readonly StoreState[]): ReadonlyMap<number, number> {
  const peers = states.flatMap((state) => state.peers.map((peer) => ({ peer, storeId: Number(state.id) })));
  return addPeerStores(
    known,
    peers.flatMap(({ peer }) => peer.region ?? []),
    peers.map(({ peer, storeId }) => [peer.peerId, storeId] as const),
  );
}

/** Returns the same map if nothing in it is new. */
function addPeerStores(
  known: ReadonlyMap<number, number>,
  regions: readonly PbRegion[],
  more: readonly (readonly [peerId: bigint, storeId: number])[] = [],
): ReadonlyMap<number, number> {
  const found = more.map(([id, store]) => [Number(id), store] as const);
  for (const region of regions) for (const m of region.peers) found.push([Number(m.id), Number(m.storeId)]);
  const valid = found.filter(([id, store]) => id > 0 && store > 0);
  return valid.every(([id, store]) => known.get(id) === store) ? known : new Map([...known, ...valid]);
}
