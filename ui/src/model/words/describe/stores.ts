/** Sentences about a store: what it has of a region, its log, and what it knows about the members. */
import { t, tc, tn } from "../../../i18n";
import { displayRole } from "../../state/members";
import { findPeer } from "../../state/regions";
import type { Cluster, Peer, Region, Store } from "../../state/state";
import { describeKeyRange, describeMembers, formatEpoch, fromCoreWithNames, hasKnownTerm, storeName, storeRoleLabel } from "./names";
import { formatMoment, joinFacts, withRemark } from "../format";

/** "follower · term 3", "paused · leader", "no peer of region 2". */
export function describeRole(store: Store, regionId: number): string {
  const peer = findPeer(store, regionId);
  const role = displayRole(store, peer);
  const label = storeRoleLabel(store, regionId);
  if (store.paused) return `${tc("store", "paused")} · ${label}`;
  return peer && role !== "waiting" && hasKnownTerm(store, peer) ? `${label} · ${t("term {term}", { term: peer.term })}` : label;
}

/** todayMicros is the present, counted from 1970. A time of another day gets its date. */
export function describeStopped(store: Store, todayMicros: number): string {
  if (store.outOfReach) return t("It cannot be reached from here.");
  if (store.retired) return t("It is retired: it does not answer, and no region needs it.");
  if (store.stoppedReason) return fromCoreWithNames(store.stoppedReason);
  if (store.silentSinceMicros === undefined) return t("Its process is not running. Its disk keeps everything that was synced.");
  if (store.silentSinceMicros === 0) return t("It does not answer.");
  return t("It has not answered since {time}.", { time: formatMoment(store.silentSinceMicros, todayMicros) });
}

/** "and 3,940 more", after some of a peer's keys; empty if those are all. */
export function describeMoreKeys({ keysTotal, hasMoreKeys }: Peer, shown: number): string {
  const more = keysTotal - shown;
  if (!hasMoreKeys) return more > 0 ? tn(more, "and {count} more", "and {count} more") : "";
  return more > 0 ? tn(more, "and at least {count} more", "and at least {count} more") : t("and perhaps more");
}

/** Why there is nothing to show of a region on a store; empty if there is. */
export function describeMissingState(store: Store, peer: Peer | undefined, region: number): string {
  if (peer) return peer.uninitialized ? t("It has no data of region {region} yet. The leader has to send it a snapshot.", { region }) : "";
  const others = store.peersTotal ?? store.peers.length;
  if (others === 0) return t("It has no data.");
  return tn(others, "It has no peer of region {region}, but of {count} other region.", "It has no peer of region {region}, but of {count} other regions.", { region });
}

/** Up to which entry a log is synced: "12", "none", "12 (a crash would lose 2 entries)". */
export function describeSynced({ firstIndex, syncedIndex, lastIndex }: Peer): string {
  const unsynced = lastIndex - Math.max(syncedIndex, firstIndex - 1);
  const synced = syncedIndex >= firstIndex ? String(syncedIndex) : tc("synced entries", "none");
  return withRemark(synced, unsynced > 0 ? tn(unsynced, "a crash would lose {count} entry", "a crash would lose {count} entries") : "");
}

/** Describes a log without entries. */
export function describeEmptyLog({ firstIndex }: Peer): string {
  if (firstIndex === 1) return t("The log is empty. A new leader writes the first entry.");
  return t("The log is empty. Everything up to entry {index} is applied, and compacted.", { index: firstIndex - 1 });
}

/** What a store has done with an entry of its log. */
export function describeEntryState({ applied, commit, syncedIndex }: Peer, index: number): { readonly label: string; readonly tone: "good" | "wait" | "bad" } {
  if (index <= applied) return { label: t("applied"), tone: "good" };
  if (index <= commit) return { label: t("committed"), tone: "good" };
  if (index <= syncedIndex) return { label: t("synced here"), tone: "wait" };
  return { label: t("not synced"), tone: "bad" };
}

/** Why a store's log does not have an entry. */
export function describeMissingEntry(storeId: number, peer: Peer | undefined, index: number): string {
  const store = storeName(storeId);
  if (peer && index < peer.firstIndex) return t("{store} has compacted entry {index}. Its log begins at entry {first}.", { store, index, first: peer.firstIndex });
  return t("{store} does not have entry {index} at this time.", { store, index });
}

/** "Entries 1–8 compacted on S2". */
export function describeCompacted(storeId: number, last: number): string {
  const store = storeName(storeId);
  return last > 1 ? t("Entries 1–{last} compacted on {store}", { last, store }) : t("Entry 1 compacted on {store}", { store });
}

/** Why a member does not work at present; empty if it does. */
export function describeMemberProblem(cluster: Cluster, regionId: number, storeId: number): string {
  const store = cluster.stores.find((s) => s.id === storeId);
  if (!store?.up) return tc("store", "down");
  const peer = findPeer(store, regionId);
  return !peer ? t("has no peer") : peer.uninitialized ? t("waits for a snapshot") : "";
}

/** "Region 2, m to t, leader S3, voters S1, S2, S3, epoch 5.2". leader: its store, or 0. */
export function describeRegion(region: Region, leader: number): string {
  return joinFacts([
    t("Region {region}", { region: region.id }),
    describeKeyRange(region),
    leader ? t("leader {store}", { store: storeName(leader) }) : t("no leader"),
    describeMembers(region),
    t("epoch {epoch}", { epoch: formatEpoch(region) }),
  ]);
}

/** successorId is 0 if the replacement has been stopped. */
export function describeReplacing(storeId: number, successorId: number): string {
  const store = storeName(storeId);
  if (successorId === 0) return t("{store} is no longer being replaced", { store });
  return t("{store} is being replaced with {successor}", { store, successor: storeName(successorId) });
}
