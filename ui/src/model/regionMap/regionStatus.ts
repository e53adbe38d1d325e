/** The state of each replica of each region, and whether the regions work. The map is made of this. */
import { PeerRole } from "../../pb/metapb/v1/metapb_pb";
import { ProgressState } from "../../pb/raftcmdpb/v1/raftcmdpb_pb";
import { HoldReason } from "../../pb/sessionpb/v1/event_pb";
import { MessageType } from "../../pb/sessionpb/v1/fault_pb";
import { firstKey } from "../state/commandRouting";
import { changedLinks, linkKey } from "../state/linkState";
import { quorum } from "../state/members";
import { findRegionByKey, listRegions, peerSizeBytes, replicatesTo, type RegionView } from "../state/regions";
import type { Cluster, Health, Member, Peer, Region, RegionStatus, ReplicaState, Store } from "../state/state";

/** A keyframe has this many, so the count is the same after a jump in time. */
const recentCommands = 100;
/** A replica does not lag for a few entries that will reach it soon. */
const normalLagEntries = 16;
const normalLagMicros = 500_000;
/** A live store's state has only its first regions. */
const reportedPeersMax = 1024;

export const mayOmitPeers = (store: Store): boolean => store.peers.length >= reportedPeersMax;

/** In key order. isReported: the stores are real, so their states have only some keys, and are not from the same instant. */
export function readRegions(cluster: Cluster, isReported: boolean): readonly RegionStatus[] {
  const { overview, allRegions } = cluster;
  if (overview && allRegions) return overview;
  const reports = new Map(overview?.map((status) => [status.region.id, status]));
  const views = listRegions(cluster);
  const commands = overview ? new Map(overview.map((status) => [status.region.id, status.commands])) : countCommands(cluster, views);
  const faultOf = findFaults(cluster);
  const peers = new Map(cluster.stores.map((store) => [store.id, new Map(store.peers.map((peer) => [peer.regionId, peer]))]));

  function stateOf({ id, leader }: RegionView, { storeId, peerId, role }: Member): ReplicaState {
    const store = cluster.stores.find((s) => s.id === storeId)!;
    const peer = peers.get(storeId)!.get(id);
    if (storeId === leader?.storeId) return "leader";
    if (store.logMissing || store.outOfReach || (!peer && isReported && mayOmitPeers(store))) return "unknown";
    const progress = leader?.progress.find((p) => p.peerId === peerId);
    if (peer?.uninitialized || progress?.state === ProgressState.SNAPSHOT) return "snapshot";
    if (peer?.peerId !== peerId && !(isReported && replicatesTo(leader, storeId))) return "lagging";
    const report = reports.get(id);
    const reported = report?.leader === leader?.storeId && report?.replicas[report.region.members.findIndex((m) => m.peerId === peerId)];
    if (reported === "lagging" || reported === "cutOff") return reported;
    if (leader && peer && peer.lastIndex < leader.commit) {
      if (progress?.state === ProgressState.PROBE || (!isReported && !catchesUpSoon(cluster, leader, peer))) return "lagging";
    }
    return role === PeerRole.LEARNER ? "learner" : "follower";
  }

  return views.map((view) => {
    const { id, region } = view;
    const leader = view.leader?.storeId ?? 0;
    const replicas = region.members.map((member) => faultOf(member.storeId, leader) ?? stateOf(view, member));
    const [newest] = [...peers.values()].flatMap((of) => of.get(id) ?? []).sort((a, b) => b.applied - a.applied);
    const sizeBytes = isReported ? (reports.get(id)?.sizeBytes ?? null) : peerSizeBytes(newest);
    return { region, leader, replicas, health: healthOf(region, leader, replicas), sizeBytes, commands: commands.get(id) ?? 0 };
  });
}

/** Returns a function that says what keeps a store from working with a leader, if anything. */
export function findFaults({ stores, config }: Cluster): (storeId: number, leader: number) => ReplicaState | undefined {
  const byId = new Map(stores.map((store) => [store.id, store]));
  const blocked = changedLinks(config?.links ?? []).filter(({ cut, clogged }) => cut || clogged);
  const apart = new Set(blocked.flatMap(({ from, to }) => [linkKey(from, to), linkKey(to, from)]));
  return (storeId, leader) => {
    const store = byId.get(storeId);
    if (!store?.up) return "down";
    return store.paused ? "paused" : apart.has(linkKey(storeId, leader)) ? "cutOff" : undefined;
  };
}

function catchesUpSoon({ messages, stores }: Cluster, leader: Peer, { storeId, regionId, lastIndex }: Peer): boolean {
  if (leader.commit - lastIndex > normalLagEntries) return false;
  const appends = messages.filter((m) => m.type === MessageType.APPEND && m.to === storeId && m.regionId === regionId);
  // A store takes no new entries until its disk has finished.
  const isWriting = stores.some(({ id, writes }) => id === storeId && writes.length > 0);
  return isWriting || appends.some((m) => m.holdReason === HoldReason.UNSPECIFIED && m.dueMicros - m.sentMicros <= normalLagMicros);
}

function countCommands({ operations }: Cluster, views: readonly RegionView[]): ReadonlyMap<number, number> {
  const counts = new Map<number, number>();
  for (const { request } of operations.slice(-recentCommands)) {
    const key = request.admin ? null : firstKey(request);
    const id = key && findRegionByKey(views, key)?.id;
    if (id) counts.set(id, (counts.get(id) ?? 0) + 1);
  }
  return counts;
}

const isInContact = (state: ReplicaState): boolean => state !== "down" && state !== "paused" && state !== "cutOff";
const mayWork = (state: ReplicaState): boolean => state === "leader" || state === "follower" || state === "unknown";

/** As in `raftplay ctl status`, a voter that lacks committed data does not help to survive a crash. */
export function healthOf(region: Region, leader: number, replicas: readonly ReplicaState[]): Health {
  const hasUnknown = replicas.includes("unknown");
  const hasQuorum = spareVoters(region, replicas, isInContact) >= 0;
  if (leader === 0) return hasUnknown && hasQuorum ? "unknown" : "noLeader";
  if (!hasQuorum || !replicas.includes("leader")) return "noQuorum";
  if (spareVoters(region, replicas, mayWork) < 1) return "fragile";
  return hasUnknown ? "unknown" : "healthy";
}

/** How many more voters count than a quorum needs, in the weaker half of a joint configuration. It runs for thousands of regions. */
function spareVoters({ members }: Region, replicas: readonly ReplicaState[], counts: (state: ReplicaState) => boolean): number {
  const inHalf = (role: PeerRole, otherRole = role): number => {
    let all = 0;
    let counted = 0;
    for (let i = 0; i < members.length; i++) {
      const own = members[i].role;
      if (own !== PeerRole.VOTER && own !== role && own !== otherRole) continue;
      all++;
      if (counts(replicas[i])) counted++;
    }
    return counted - quorum(all);
  };
  return Math.min(inHalf(PeerRole.INCOMING_VOTER), inHalf(PeerRole.DEMOTING_VOTER, PeerRole.LEAVING_VOTER));
}
