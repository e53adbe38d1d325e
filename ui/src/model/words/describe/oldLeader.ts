/** A leader that does not learn that its term is over. No event shows it, because the stores that know better send nothing. */
import { t, tn } from "../../../i18n";
import { Role } from "../../../pb/sessionpb/v1/event_pb";
import { ignoresOldLeaders } from "../../decisions/append";
import { runningPeers } from "../../decisions/election";
import { linkState } from "../../state/linkState";
import { isForeign } from "../../state/members";
import type { Cluster, Peer } from "../../state/state";
import { listStores, storeName } from "./names";

/** A leader whose messages reach a store of a later term, while no message of such a term will reach it. */
export function findIgnoredLeader(cluster: Cluster, regionId: number): { readonly storeId: number; readonly sentence: string } | undefined {
  const { config, stores } = cluster;
  if (!ignoresOldLeaders(config) || isForeign(cluster)) return undefined;
  const peers = runningPeers(cluster, regionId).filter(({ storeId }) => stores.some(({ id, paused }) => id === storeId && !paused));
  const reaches = (from: Peer, to: Peer): boolean => !linkState(config, from.storeId, to.storeId).cut;
  for (const leader of peers.filter(({ role }) => role === Role.LEADER)) {
    const later = peers.filter(({ term }) => term > leader.term);
    const ignoring = later.filter((peer) => reaches(leader, peer)).map(({ storeId }) => storeId);
    // A follower that hears from a leader never speaks first. Any other store will.
    const willTell = later.some((peer) => reaches(peer, leader) && (peer.role !== Role.FOLLOWER || peer.leader === 0));
    if (ignoring.length === 0 || willTell) continue;
    const sentence = tn(
      ignoring.length,
      "{leader} still leads term {term}: {stores} is in a later term, and ignores its heartbeats without a reply.",
      "{leader} still leads term {term}: {stores} are in a later term, and ignore its heartbeats without a reply.",
      { leader: storeName(leader.storeId), term: leader.term, stores: listStores(ignoring) },
    );
    return { storeId: leader.storeId, sentence };
  }
  return undefined;
}

export const whyLeadersAreIgnored = (): string =>
  t("That is what etcd’s raft does without pre-vote and check quorum. In the paper, a reply would make the leader step down.");
