/** Which voters of a region could lead it now, and what would survive the loss of some of them. The claims checker verifies every sentence. */
import { lazyTexts, t, tc, tn } from "../../../i18n";
import { EntryType } from "../../../pb/sessionpb/v1/event_pb";
import type { Predict } from "../../decisions/forecast";
import { decideProspect, type Prospect } from "../../decisions/prospect";
import { decideSurvival, haveConflict } from "../../decisions/survival";
import { isJoint, quorum, votersAll } from "../../state/members";
import { findLeader, findPeerOn, listRegions } from "../../state/regions";
import type { Cluster, Peer, Region } from "../../state/state";
import { listStores } from "./names";
import { describeSurvival } from "./survival";

const prospects: Readonly<Record<Prospect, string>> = lazyTexts({
  down: () => tc("store", "down"),
  paused: () => tc("store", "paused"),
  empty: () => t("has no data yet"),
  stopping: () => t("will stop at its next sync"),
  commits: () => t("leads and can commit"),
  "leads a minority": () => t("leads, but reaches no majority"),
  outdated: () => t("leads, but too many voters are in a newer term"),
  "entries unsaved": () => t("leads, but no majority can save its entries"),
  "needs all": () => t("leads, but cannot commit: the changed rule needs every voter"),
  "commit unknown": () => t("leads; not known whether it can commit"),
  "in a minority": () => t("reaches no majority"),
  "votes unsaved": () => t("could not lead: no majority can save its vote"),
  "no voter": () => t("does not know that it is a voter"),
  wins: () => t("could lead"),
  "wins by change": () => t("could lead, but only by the changed rule"),
  behind: () => t("could not lead: its log is behind"),
  "loses by change": () => t("could not lead, because of the changed rule"),
  unknown: () => t("not known whether it could lead"),
});

/** What a voter could do now: "leads and can commit", "could lead", "its log is behind". */
export function describeVoter(cluster: Cluster, regionId: number, storeId: number): string {
  return prospects[decideProspect(cluster, regionId, storeId)];
}

/** What would happen if some stores were lost for good, and the others had no faults. */
export function describeLoss(cluster: Cluster, regionId: number, lost: readonly number[], predict: Predict): readonly string[] {
  const region = listRegions(cluster).find((r) => r.id === regionId)?.region;
  if (!region) return [];
  const voters = votersAll(region);
  const left = voters.filter((id) => !lost.includes(id));
  const empty = left.filter((id) => findPeerOn(cluster, id, regionId)?.uninitialized !== false);
  if (empty.length > 0) {
    return [tn(empty.length, "It depends on {stores}, which has no data of the region yet.", "It depends on {stores}, which have no data of the region yet.", { stores: listStores(empty) })];
  }
  if (isChanging(cluster, region, left)) return [t("The members are changing. What the other stores can do depends on how far the change gets.")];
  const gone = voters.filter((id) => lost.includes(id));
  const needed = quorum(voters.length);
  if (left.length < needed) return [t("No leader can be elected: only {left} of {voters} voters are left, and {needed} are needed.", { left: left.length, voters: voters.length, needed })];
  const peers = voters.flatMap((id) => findPeerOn(cluster, id, regionId) ?? []).filter((p) => !p.uninitialized);
  const survival = () => describeSurvival(decideSurvival(cluster, peers, peers.filter((p) => left.includes(p.storeId)), needed, predict));
  if (gone.length > 0) return [t("The other stores still elect a leader."), ...survival()];
  return [describeTolerance(voters.length), ...(haveConflict(peers) ? survival() : [])];
}

function describeTolerance(voters: number): string {
  const spare = voters - quorum(voters);
  if (spare === 0) return voters === 1 ? t("The region has only one voter, which must not be lost.") : t("The region has only two voters, and neither must be lost.");
  return t("Any {spare} of the {voters} voters can be lost: the others still elect a leader, and committed entries survive.", { spare, voters });
}

/** Whether some stores know different members, or have an entry that will change them. */
function isChanging(cluster: Cluster, region: Region, storeIds: readonly number[]): boolean {
  const peers = storeIds.flatMap((id) => findPeerOn(cluster, id, region.id) ?? []);
  const hasChange = (p: Peer) => p.entries.some((e) => e.index > p.applied && e.type === EntryType.CONF_CHANGE);
  // Even if the leader is lost, its entry may be on its way to the others.
  const leader = findLeader(cluster, region.id);
  if (isJoint(region) || (leader && hasChange(leader))) return true;
  return peers.some((p) => p.region.confVer !== region.confVer || hasChange(p));
}
