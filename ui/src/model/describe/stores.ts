/** Sentences about a store: what it has of a region, its log, and what it knows about the members. */
import { displayRole } from "../members";
import { findPeer, describeKeyRange, type RegionView } from "../regions";
import type { Cluster, Peer, Store } from "../state";
import { describeMembers, displayRoleLabel, storeName } from "./names";

/** "follower · term 3", "paused · leader", "no peer of region 2". */
export function describeRole(store: Store, regionId: number): string {
  const peer = findPeer(store, regionId);
  const role = displayRole(store, peer);
  const label = displayRoleLabel(role, regionId);
  if (store.paused) return `paused · ${label}`;
  const hasNoTerm = store.logMissing && peer?.term === 0;
  return peer && role !== "waiting" && !hasNoTerm ? `${label} · term ${peer.term}` : label;
}

export function describeStopped(store: Store): string {
  if (store.outOfReach) return "It cannot be reached from here.";
  return store.stoppedReason || "Its process is not running. Its disk keeps everything that was synced.";
}

/** Why there is nothing to show of a region on a store; empty if there is. */
export function describeMissingState(store: Store, peer: Peer | undefined, regionId: number): string {
  if (peer) return peer.uninitialized ? `It has no data of region ${regionId} yet. The leader has to send it a snapshot.` : "";
  const others = store.peers.length;
  return others === 0 ? "It has no data." : `It has no peer of region ${regionId}, but of ${others} other ${others === 1 ? "region" : "regions"}.`;
}

/** Up to which entry a log is synced: "12", "none", "12 (a crash would lose 2 entries)". */
export function describeSynced({ firstIndex, syncedIndex, lastIndex }: Peer): string {
  const unsynced = lastIndex - Math.max(syncedIndex, firstIndex - 1);
  const synced = syncedIndex >= firstIndex ? String(syncedIndex) : "none";
  return unsynced > 0 ? `${synced} (a crash would lose ${unsynced} ${unsynced === 1 ? "entry" : "entries"})` : synced;
}

/** Describes a log without entries. */
export function describeEmptyLog({ firstIndex }: Peer): string {
  if (firstIndex === 1) return "The log is empty. A new leader writes the first entry.";
  return `The log is empty. Everything up to entry ${firstIndex - 1} is applied, and compacted.`;
}

/** What a store has done with an entry of its log. */
export function describeEntryState({ applied, commit, syncedIndex }: Peer, index: number): { readonly label: string; readonly tone: "good" | "wait" | "bad" } {
  if (index <= applied) return { label: "applied", tone: "good" };
  if (index <= commit) return { label: "committed", tone: "good" };
  if (index <= syncedIndex) return { label: "synced here", tone: "wait" };
  return { label: "not synced", tone: "bad" };
}

/** Why a store's log does not have an entry. */
export function describeMissingEntry(storeId: number, peer: Peer | undefined, index: number): string {
  if (peer && index < peer.firstIndex) return `${storeName(storeId)} has compacted entry ${index}. Its log begins at entry ${peer.firstIndex}.`;
  return `${storeName(storeId)} does not have entry ${index} at this time.`;
}

/** "Entries 1–8 compacted on S2". */
export function describeCompacted(storeId: number, last: number): string {
  return `${last > 1 ? `Entries 1–${last}` : "Entry 1"} compacted on ${storeName(storeId)}`;
}

/** Why a member does not work at present; empty if it does. */
export function describeMemberProblem(cluster: Cluster, regionId: number, storeId: number): string {
  const store = cluster.stores.find((s) => s.id === storeId);
  if (!store?.up) return "down";
  const peer = findPeer(store, regionId);
  return !peer ? "has no peer" : peer.uninitialized ? "waits for a snapshot" : "";
}

/** "Region 2, m to t, leader S3, voters S1, S2, S3, epoch 5.2". */
export function describeRegion({ id, region, leader }: RegionView): string {
  const leads = leader ? `leader ${storeName(leader.storeId)}` : "no leader";
  return `Region ${id}, ${describeKeyRange(region)}, ${leads}, ${describeMembers(region)}, epoch ${region.confVer}.${region.version}`;
}
