/** Compares the state that the page has reduced from events with the state of the simulated stores. */
import { localMicros } from "../../src/model/state/clock";
import { Role } from "../../src/pb/sessionpb/v1/event_pb";
import { findEntry, findPeer, logEnd } from "../../src/model/state/regions";
import type { Cluster, Peer } from "../../src/model/state/state";
import type { Truth } from "./situation";

export type Note = (form: string, holds: boolean, detail: () => string) => void;

const peerFields = [
  "uninitialized", "peerId", "role", "term", "vote", "leader", "commit", "applied", "firstIndex", "lastIndex", "timer", "progress", "region", "keysTotal", "keys", "syncedIndex",
] as const satisfies readonly (keyof Peer)[];

const storeFields = ["up", "stoppedReason", "paused", "diskFault", "crashMoment", "crashDurability", "snapshots"] as const;

const text = (value: unknown) => JSON.stringify(value, (_key, v) => (typeof v === "bigint" ? String(v) : v instanceof Uint8Array ? Buffer.from(v).toString("hex") : v));

export function compareState(page: Cluster, truth: Truth, note: Note): void {
  const compare = (what: string, form: string, shown: unknown, actual: unknown) =>
    note(form, text(shown) === text(actual), () => {
      // Of a long list, only the first difference.
      const at = Array.isArray(shown) && Array.isArray(actual) ? actual.findIndex((item, i) => text(item) !== text(shown[i])) : -1;
      const [page, truth] = at >= 0 ? [(shown as unknown[])[at], (actual as unknown[])[at]] : [shown, actual];
      return `${what}: the page has ${text(page)}, but it is ${text(truth)}`;
    });
  compare("stores", "stores", page.stores.map((s) => s.id), truth.now.stores.map((s) => s.id));
  compare("messages", "messages in flight", page.messages.map((m) => m.id), truth.now.messages.map((m) => m.id));
  for (const store of truth.now.stores) {
    const shown = page.stores.find((s) => s.id === store.id);
    if (!shown) continue;
    for (const field of storeFields) compare(`S${store.id}`, `store ${field}`, shown[field], store[field]);
    const now = truth.now.timeMicros;
    note("store clock", Math.abs(localMicros(shown.clock, now) - localMicros(store.clock, now)) <= 1, () => `S${store.id}: ${text(shown.clock)}, but ${text(store.clock)}`);
    compare(`S${store.id}`, "store peers", shown.peers.map((p) => p.regionId), store.peers.map((p) => p.regionId));
    for (const peer of store.peers) {
      const shownPeer = findPeer(shown, peer.regionId);
      if (!shownPeer) continue;
      const where = `region ${peer.regionId} on S${store.id}`;
      for (const field of peerFields) {
        // A keyframe does not name the store of a peer that was removed since; the page may still know it.
        const isUnknown = (field === "vote" || field === "leader") && peer[field] === 0 && shownPeer[field] > 0 && !peer.region.members.some((m) => m.storeId === shownPeer[field]);
        if (!isUnknown) compare(where, `peer ${field}`, shownPeer[field], peer[field]);
      }
      if (!peer.uninitialized) compare(where, "the end of a log", logEnd(shownPeer), truth.facts.logOf(peer).end);
      const isCandidate = peer.role === Role.CANDIDATE || peer.role === Role.PRE_CANDIDATE;
      if (isCandidate) compare(where, "peer votes", shownPeer.votes, peer.votes);
      const differs = shownPeer.entries.find((e) => text(e) !== text(findEntry(peer, e.index)));
      compare(where, "peer entries", differs, undefined);
    }
  }
}
