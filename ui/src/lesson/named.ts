/** The stores, entries and values that a text names, as they are in the picture. */
import { writesValue } from "../model/logTable/storeLogs";
import { formatBytes } from "../model/state/bytes";
import { displayRole, type DisplayRole } from "../model/state/members";
import { findEntry, findPeer } from "../model/state/regions";
import type { Cluster } from "../model/state/state";
import type { Named } from "./lesson";

/** Equal things have equal names: "S3", "entry 3", "entry 3 of S2", "value Kyoto". */
export function nameOf(thing: Named): string {
  if (thing.kind === "store") return `S${thing.storeId}`;
  return thing.kind === "value" ? `value ${thing.text}` : `entry ${thing.index}${thing.storeId ? ` of S${thing.storeId}` : ""}`;
}

/** How a thing looks in the picture. */
export interface Look {
  readonly role?: DisplayRole;
  /** Of an entry; none if the logs have different entries at its index. */
  readonly term?: number;
  readonly committed?: boolean;
}

/** null if the thing does not exist at this instant. A value exists at a store, in a log, or in the client's latest command. */
export function lookOf(thing: Named, cluster: Cluster, regionId: number): Look | null {
  const stores = cluster.stores.filter(({ id }) => thing.kind === "value" || thing.storeId === 0 || thing.storeId === id);
  const peers = stores.flatMap((store) => findPeer(store, regionId) ?? []);
  if (thing.kind === "store") return stores[0] ? { role: displayRole(stores[0], peers[0]) } : null;
  if (thing.kind === "entry") {
    const holders = peers.filter((peer) => findEntry(peer, thing.index));
    const [term, other] = new Set(holders.map((peer) => findEntry(peer, thing.index)!.term));
    if (holders.length === 0) return null;
    return other === undefined ? { term, committed: holders.some(({ commit }) => commit >= thing.index) } : {};
  }
  const requests = cluster.operations.findLast(({ workloadClient }) => workloadClient === 0)?.request.requests ?? [];
  const exists =
    peers.some(({ keys, entries }) => keys.some(({ value }) => value === thing.text) || entries.some((e) => writesValue(e, thing.text))) ||
    requests.some(({ request }) => request.case === "put" && formatBytes(request.value.value) === thing.text);
  return exists ? {} : null;
}
