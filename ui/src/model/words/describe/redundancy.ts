/** Whether the regions have all their replicas. */
import { t } from "../../../i18n";
import { storeNames } from "./names";
import { hasQuorum, isVoter, majorities, memberOn, voters } from "../../state/members";
import type { Cluster, Region, RegionStatus, ReplicaState } from "../../state/state";
import { findPeer, findPeerOn, replicatesTo, type RegionView } from "../../state/regions";
import { formatSize, joinClauses, withDetail } from "../format";
import type { LostReplicas } from "../../../pb/sessionpb/v1/session_pb";

export interface Redundancy {
  /** All regions have as many working replicas as they should. */
  readonly full: boolean;
  /** Every region has a leader, as far as is known. */
  readonly available: boolean;
  /** "All 5 regions are fully replicated", "2 of 5 regions lack a replica". */
  readonly label: string;
  /** The number of replicas, or what is missing. */
  readonly detail: string;
}

const detailsMax = 5;

/** A region that lacks a replica. */
export interface Shortage {
  readonly view: RegionView;
  /** Stores of the voters that do not work, or still wait for their data. If there are none, the region has too few voters. */
  readonly lost: readonly number[];
}

/**
 * Returns the regions that lack a replica: all voters should work, and a region should survive as many failures as most
 * others. Learners do not count, because they do not help when a store is lost. `raftplay ctl status` has the same rule
 * (shortages in server/internal/live/health); server/internal/live/health/testdata/redundancy.json tests both. Only the stores know which replicas are cut off or
 * behind, and they have `reported` those.
 */
export function lackingReplicas(cluster: Cluster, regions: readonly RegionView[], reported: readonly LostReplicas[] = []): readonly Shortage[] {
  if (cluster.allRegions) return lackingInOverview(cluster.overview!, regions);
  const named = new Set(reported.flatMap(({ storeId, regionIds }) => regionIds.map((id) => `${id} ${storeId}`)));
  const usual = usualVoters(regions);
  return regions.flatMap((view) => {
    const all = voters(view.region);
    const lost = all.filter((storeId) => !hasReplica(cluster, view, storeId) || named.has(`${view.id} ${storeId}`));
    return lost.length > 0 || failuresSurvived(all.length) < failuresSurvived(usual) ? [{ view, lost }] : [];
  });
}

function lackingInOverview(overview: readonly RegionStatus[], regions: readonly RegionView[]): readonly Shortage[] {
  const usual = failuresSurvived(usualVoters(regions));
  const works = (state: ReplicaState): boolean => state === "leader" || state === "follower";
  const shortages: Shortage[] = [];
  overview.forEach(({ region, replicas }, at) => {
    const lost = replicas.every(works) ? [] : region.members.filter((m, i) => isVoter(m) && !works(replicas[i])).map((m) => m.storeId);
    if (lost.length > 0 || failuresSurvived(countVoters(region)) < usual) shortages.push({ view: regions[at], lost });
  });
  return shortages;
}

const countVoters = ({ members }: Region): number => members.reduce((sum, member) => sum + Number(isVoter(member)), 0);

function votersSorted(regions: readonly RegionView[]): readonly number[] {
  return regions.map((r) => countVoters(r.region)).sort((a, b) => a - b);
}

function usualVoters(regions: readonly RegionView[]): number {
  return votersSorted(regions)[Math.floor(regions.length / 2)];
}

/** Says whether all regions are fully replicated. Returns null if there are no regions. */
export function redundancy(cluster: Cluster, regions: readonly RegionView[], reported: readonly LostReplicas[] = []): Redundancy | null {
  if (regions.length === 0) return null;
  const counts = votersSorted(regions);
  const usual = usualVoters(regions);
  const missing = lackingReplicas(cluster, regions, reported);
  const details = missing.slice(0, detailsMax).map(({ view, lost }) =>
    lost.length > 0
      ? t("region {region}: {stores}", { region: view.id, stores: storeNames(lost) })
      : t("region {region}: only {voters} of {usual} voters", { region: view.id, voters: voters(view.region).length, usual }),
  );
  const total = regions.length;
  const leaderless = leaderlessLabel(cluster, regions, reported);
  if (missing.length > 0) {
    const values = { regions: joinClauses(details), more: missing.length - detailsMax };
    return {
      full: false,
      available: leaderless === null,
      label: leaderless ?? lackingLabel(missing.length, total, reported),
      detail: values.more > 0 ? t("Missing in {regions} and {more} more", values) : t("Missing in {regions}", values),
    };
  }
  if (leaderless !== null) return { full: false, available: false, label: leaderless, detail: "" };
  const [fewest, most] = [counts[0], counts[counts.length - 1]];
  if (failuresSurvived(usual) === 0) return { full: true, available: true, label: fewReplicasLabel(total, fewest, most), detail: t("No store may fail") };
  if (total === 1) return { full: true, available: true, label: t("The region is fully replicated"), detail: t("{replicas} replicas, all on stores that are running", { replicas: most }) };
  return {
    full: true,
    available: true,
    label: t("All {total} regions are fully replicated", { total }),
    detail: fewest === most ? t("{replicas} replicas each, all on stores that are running", { replicas: most }) : t("{fewest} to {most} replicas each, all on stores that are running", { fewest, most }),
  };
}

/** Counts the regions in which no majority has contact with a leader. Returns null if there are none. */
function leaderlessLabel(cluster: Cluster, regions: readonly RegionView[], reported: readonly LostReplicas[]): string | null {
  const cutOff = new Set(reported.flatMap(({ behind, storeId, regionIds }) => (behind ? [] : regionIds.map((id) => `${id} ${storeId}`))));
  const isLed = ({ id, region }: RegionView): boolean => {
    // A member of etcd that is out of reach may well be running.
    const running = cluster.stores.filter((s) => (s.up || s.outOfReach) && !cutOff.has(`${id} ${s.id}`));
    // Followers still name a leader that has removed itself.
    const hasReplica = (storeId: number) => memberOn(region, storeId) ?? findPeerOn(cluster, storeId, id);
    const knowsLeader = running.some((s) => s.up && hasReplica(findPeer(s, id)?.leader ?? 0));
    return knowsLeader && hasQuorum(majorities(region, running.map((s) => s.id)));
  };
  const leaderless = cluster.allRegions
    ? cluster.overview!.filter(({ health }) => health === "noLeader" || health === "noQuorum").length
    : regions.filter((view) => !isLed(view)).length;
  if (leaderless === 0) return null;
  return regions.length > 1 ? t("No leader in {leaderless} of {total} regions", { leaderless, total: regions.length }) : t("The region has no leader");
}

function lackingLabel(lacking: number, total: number, reported: readonly LostReplicas[]): string {
  const label = total > 1 ? t("{lacking} of {total} regions lack a replica", { lacking, total }) : t("The region lacks a replica");
  const behind = reported.filter((r) => r.behind && r.bytesLeft > 0n);
  if (behind.length === 0) return label;
  const stores = storeNames([...new Set(behind.map((r) => Number(r.storeId)))].sort((a, b) => a - b));
  return withDetail(label, t("{size} left to copy to {stores}", { stores, size: formatSize(behind.reduce((sum, r) => sum + Number(r.bytesLeft), 0)) }));
}

function fewReplicasLabel(total: number, fewest: number, most: number): string {
  if (most >= 3) return t("Most regions have fewer than 3 replicas");
  if (total === 1) return most === 1 ? t("The region has a single replica") : t("The region has only 2 replicas");
  if (most === 1) return t("All {total} regions have a single replica", { total });
  return fewest === 2 ? t("All {total} regions have only 2 replicas", { total }) : t("All {total} regions have fewer than 3 replicas", { total });
}

function failuresSurvived(voters: number): number {
  return Math.floor((voters - 1) / 2);
}

function hasReplica(cluster: Cluster, { id, leader }: RegionView, storeId: number): boolean {
  const store = cluster.stores.find((s) => s.id === storeId);
  const peer = findPeer(store, id);
  return store?.up === true && (peer ? !peer.uninitialized : cluster.overview !== undefined && replicatesTo(leader, storeId));
}
