/** The two sets of voters that a region has during a change of its members, each of which needs a majority of its own. */
import { isJoint, quorum, voters, votersOld } from "../state/members";
import { findEntry, findPeer } from "../state/regions";
import type { Cluster, Peer, Region } from "../state/state";
import { isCounted } from "./commit";

export interface VoterSet {
  readonly half: "old" | "new";
  readonly voters: readonly number[];
  readonly needed: number;
  /** The most voters that are up and on one side of the network. */
  readonly together: readonly number[];
  /** The stores that count only these voters. Empty in a joint configuration, in which they count both sets. */
  readonly countedBy: readonly number[];
}

/**
 * The old and the new voters of a joint configuration. Without one, the voters that different stores count, if each set could decide
 * without the other, which Raft must prevent. Otherwise none.
 */
export function findVoterSets(cluster: Cluster, regionId: number, sides: readonly (readonly number[])[]): readonly VoterSet[] {
  const views = cluster.stores.flatMap((store) => {
    const peer = findPeer(store, regionId);
    return peer && !peer.uninitialized ? [{ storeId: store.id, peer, region: peer.region }] : [];
  });
  if (views.length === 0) return [];
  const newest = views.reduce((a, b) => (b.region.confVer > a.region.confVer ? b : a)).region;
  const setOf = (half: VoterSet["half"], ids: readonly number[], countedBy: readonly number[] = []): VoterSet => {
    const up = ids.filter((id) => cluster.stores.some((s) => s.id === id && s.up));
    const groups = sides.length > 0 ? sides.map((side) => up.filter((id) => side.includes(id))) : [up];
    return { half, voters: ids, needed: quorum(ids.length), together: groups.reduce((a, b) => (b.length > a.length ? b : a)), countedBy };
  };
  if (isJoint(newest)) return [setOf("old", votersOld(newest)), setOf("new", voters(newest))];

  const counting = (region: Region): number[] =>
    views.filter((v) => !isJoint(v.region) && voters(v.region).join() === voters(region).join()).map((v) => v.storeId);
  const now = voters(newest);
  // A leader learns of the new voters as soon as it has committed with the old ones. Its followers still count those.
  const bypassing = views.filter(({ storeId, peer }) => hasCommittedWithout(storeId, peer, now)).map(({ storeId }) => storeId);
  const rival = views.find(({ region, peer }) => {
    const old = voters(region);
    const canDiffer = quorum(old.length) + quorum(now.length) <= new Set([...old, ...now]).size;
    const canDecide = counting(region).filter((id) => old.includes(id)).length >= quorum(old.length) || bypassing.includes(peer.leader);
    return region.confVer < newest.confVer && canDiffer && canDecide;
  })?.region;
  return rival ? [setOf("old", voters(rival), counting(rival)), setOf("new", now, counting(newest))] : [];
}

/** Reports whether a leader has committed an entry of its term that no majority of these voters has. */
function hasCommittedWithout(storeId: number, peer: Peer, voterIds: readonly number[]): boolean {
  if (peer.leader !== storeId || peer.progress.length === 0 || findEntry(peer, peer.commit)?.term !== peer.term) return false;
  const holders = voterIds.filter((id) => id === storeId || isCounted(peer, id, peer.commit));
  return holders.length < quorum(voterIds.length);
}
