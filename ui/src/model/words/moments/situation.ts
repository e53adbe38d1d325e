/** The caption of an instant at which nothing in particular happens. */
import { t, tn } from "../../../i18n";
import { Role } from "../../../pb/sessionpb/v1/event_pb";
import { listStores, storeName } from "../describe/names";
import { findIgnoredLeader } from "../describe/oldLeader";
import { runningPeers } from "../../decisions/election";
import { joinSentences } from "../format";
import { hasQuorum, majorities, votersAll } from "../../state/members";
import { listRegions } from "../../state/regions";
import type { Cluster, Peer } from "../../state/state";

/** Beside the map of several regions, a caption has to say which of them it is about. */
export function inRegion(caption: string, cluster: Cluster, regionId: number): string {
  return listRegions(cluster).length > 1 ? t("Region {region}: {description}", { region: regionId, description: caption }) : caption;
}

export function describeSituation(cluster: Cluster, regionId: number): string {
  const peers = runningPeers(cluster, regionId);
  const leaders = peers.filter(({ role }) => role === Role.LEADER);
  const ignored = findIgnoredLeader(cluster, regionId);
  const named = leaders.filter(({ storeId }) => storeId !== ignored?.storeId);
  const down = cluster.stores.flatMap(({ id, up, outOfReach }) => (up || outOfReach ? [] : id));
  const hasMajority = ({ region }: Peer): boolean =>
    hasQuorum(
      majorities(
        region,
        votersAll(region).filter((id) => !down.includes(id)),
      ),
    );
  const caption = joinSentences([
    ...named.map(({ storeId, term }) => t("{store} leads term {term}.", { store: storeName(storeId), term })),
    ignored?.sentence,
    leaders.length === 0 && t("No store leads."),
    down.length > 0 && tn(down.length, "{stores} is down.", "{stores} are down.", { stores: listStores(down) }),
    down.length > 0 && peers.length > 0 && !peers.some(hasMajority) && t("Too few stores are left for a majority."),
  ]);
  return inRegion(caption, cluster, regionId);
}
