/** What a live cluster reports about all its regions once a second; see RegionOverview in session.proto. */
import { create } from "@bufbuild/protobuf";
import { PeerRole, type Region as PbRegion } from "../../pb/metapb/v1/metapb_pb";
import { PeerStateSchema, Role } from "../../pb/sessionpb/v1/event_pb";
import { memberOn } from "../state/members";
import { peerFromProto } from "../state/reducer/fromProto";
import { findLeader, findPeer, type RegionView } from "../state/regions";
import type { Cluster, Peer, Region, RegionStatus, ReplicaState, Store } from "../state/state";
import { findFaults, healthOf } from "./regionStatus";

export interface ListedRegion {
  readonly received: PbRegion;
  readonly region: Region;
}

export interface EncodedOverview {
  /** In key order. */
  readonly regions: readonly ListedRegion[];
  readonly table: Uint8Array;
  readonly selective: boolean;
}

interface ReportedStatus extends RegionStatus {
  readonly term: number;
}

/** By their numbers in the table, from 1. */
const troubles: readonly ReplicaState[] = ["lagging", "snapshot", "cutOff", "down"];

/** Crashes and cut links count at once, although the table has them only a second later. */
function readTable({ regions, table }: EncodedOverview, cluster: Cluster): ReportedStatus[] {
  let at = 0;
  function read(): number {
    let value = 0;
    for (let scale = 1; at < table.length; scale *= 128) {
      value += (table[at] & 127) * scale;
      if (table[at++] < 128) break;
    }
    return value;
  }
  const faultOf = findFaults(cluster);
  return regions.map(({ received, region }) => {
    const named = read();
    const term = read();
    const size = read();
    const commands = read();
    const leader = faultOf(named, named) === "down" ? 0 : named;
    const replicas = region.members.map(({ storeId, role }): ReplicaState => {
      return faultOf(storeId, leader) ?? (storeId === leader ? "leader" : role === PeerRole.LEARNER ? "learner" : "follower");
    });
    for (const { storeId } of received.peers) {
      const trouble = read();
      if (trouble === 0) continue;
      const member = region.members.findIndex((m) => m.storeId === Number(storeId));
      if (replicas[member] === "follower" || replicas[member] === "learner") replicas[member] = troubles[trouble - 1] ?? "unknown";
    }
    return { region, leader, term, replicas, health: healthOf(region, leader, replicas), sizeBytes: size > 0 ? size - 1 : null, commands };
  });
}

/** A peer whose log and keys are not known, like that of a member of etcd. */
function outlinePeer({ region, leader, term }: ReportedStatus, storeId: number): Peer {
  const empty = peerFromProto(create(PeerStateSchema), storeId, new Map());
  const role = storeId === leader ? Role.LEADER : Role.FOLLOWER;
  return { ...empty, regionId: region.id, region, peerId: memberOn(region, storeId)?.peerId ?? 0, role, term, leader };
}

/** It makes its leader's peer on demand, because few of thousands are ever asked for it. */
class OutlineView implements RegionView {
  readonly id: number;
  readonly region: Region;
  readonly #status: ReportedStatus;

  constructor(status: ReportedStatus) {
    this.id = status.region.id;
    this.region = status.region;
    this.#status = status;
  }

  get leader(): Peer | undefined {
    return this.#status.leader ? outlinePeer(this.#status, this.#status.leader) : undefined;
  }
}

/** It keeps its results for as long as they hold, so that the page does not compute again what depends on them. */
export class Overview {
  readonly encoded: EncodedOverview;
  #statuses: readonly ReportedStatus[] = [];
  #views: readonly RegionView[] = [];
  /** By store. */
  readonly #replicas = new Map<number, number>();
  readonly #counted = new WeakMap<Store, Store>();
  #last: { readonly cluster: Cluster; readonly regionId: number; readonly result: Cluster } | undefined;

  constructor(encoded: EncodedOverview) {
    this.encoded = encoded;
    for (const { region } of encoded.regions) {
      for (const { storeId } of region.members) this.#replicas.set(storeId, (this.#replicas.get(storeId) ?? 0) + 1);
    }
  }

  /** regionId: the one on the stage; 0 for the first. */
  addTo(cluster: Cluster, regionId: number): Cluster {
    const last = this.#last;
    if (last?.cluster === cluster && last.regionId === regionId) return last.result;
    if (!last || !hasSameFaults(last.cluster, cluster)) {
      this.#statuses = readTable(this.encoded, cluster);
      this.#views = this.#statuses.map((status) => new OutlineView(status));
    }
    const result = { ...cluster, overview: this.#statuses, ...(this.encoded.selective && this.#completeRegion(cluster, regionId)) };
    this.#last = { cluster, regionId, result };
    return result;
  }

  /** Gives the region on the stage a peer on each member whose details have not been received. */
  #completeRegion(cluster: Cluster, regionId: number): Pick<Cluster, "stores" | "allRegions" | "lacksDetails"> {
    const at = Math.max(
      0,
      this.#views.findIndex(({ id }) => id === regionId),
    );
    const status = this.#statuses[at];
    const { id } = status.region;
    const region = findLeader(cluster, id)?.region ?? status.region;
    const hasData = (storeId: number): boolean =>
      !["lagging", "snapshot", undefined].includes(status.replicas[status.region.members.findIndex((m) => m.storeId === storeId)]);
    const lacksDetails = !cluster.stores.some((store) => store.up && findPeer(store, id));
    const stores = cluster.stores.map((known) => {
      const store = this.#counted.get(known) ?? { ...known, peersTotal: this.#replicas.get(known.id) ?? 0 };
      this.#counted.set(known, store);
      if (!memberOn(region, store.id) || findPeer(store, id) || !(lacksDetails || hasData(store.id))) return store;
      return { ...store, peers: [...store.peers, outlinePeer(status, store.id)].sort((a, b) => a.regionId - b.regionId) };
    });
    const leader = findLeader({ ...cluster, stores }, id);
    const before = this.#last?.result;
    const isSame = before?.overview === this.#statuses && this.#last?.regionId === regionId && before.allRegions?.[at].leader === leader;
    return { stores, lacksDetails, allRegions: isSame ? before.allRegions : this.#views.with(at, { id, region, leader }) };
  }
}

function hasSameFaults(a: Cluster, b: Cluster): boolean {
  return (
    a.config === b.config &&
    a.stores.length === b.stores.length &&
    a.stores.every((s, i) => s.up === b.stores[i].up && s.paused === b.stores[i].paused)
  );
}
