/** What a picture of the cluster shows at one instant, for its caption and for people who cannot see it. */
import { t, tn } from "../../../i18n";
import { describeClient } from "./client";
import { formatCount, formatList, joinSentences, withDetail, withFullStop, withRemark } from "../format";
import { changedLinks, findSides } from "../../state/linkState";
import { displayRole, type DisplayRole } from "../../state/members";
import { findLeader, findPeer, listPeers, messagesOfRegion } from "../../state/regions";
import { chooseKeys, valueAt } from "../../state/shownKeys";
import type { Cluster } from "../../state/state";
import { formatSides } from "./faults";
import { messageKindLabel } from "./messages";
import { displayRoleLabel, storeName, storeNames } from "./names";

const messagesMax = 6;

/** "S2 leads in term 3", "S4 is a candidate in term 5", "No store leads". */
export function describeLeadership(cluster: Cluster, region: number): string {
  const hasSeveral = cluster.stores.some((s) => (s.peersTotal ?? s.peers.length) > 1);
  const leader = findLeader(cluster, region);
  if (leader) {
    const values = { store: storeName(leader.storeId), region, term: leader.term };
    return hasSeveral ? t("{store} leads region {region} in term {term}", values) : t("{store} leads in term {term}", values);
  }
  const candidate = cluster.stores.find((s) => displayRole(s, findPeer(s, region)) === "candidate");
  if (candidate) return t("{store} is a candidate in term {term}", { store: storeName(candidate.id), term: findPeer(candidate, region)!.term });
  return hasSeveral ? t("No store leads region {region}", { region }) : t("No store leads");
}

/** "city = Kyoto at S1, S2", for each value that the stage shows. */
function describeValues(cluster: Cluster, regionId: number): string[] {
  const peers = listPeers(cluster, regionId);
  return chooseKeys(peers, cluster.operations.filter((o) => o.workloadClient === 0), [], 2).flatMap((key) => {
    const holders = (value: string) => storeNames(peers.filter((peer) => valueAt(peer, key) === value).map((peer) => peer.storeId));
    return [...new Set(peers.map((peer) => valueAt(peer, key)))].flatMap((value) => (value ? t("{key} = {value} at {stores}", { key: key.key, value, stores: holders(value) }) : []));
  });
}

/** A few sentences: the role of every store, the leader's log, the values, the client, and what is on its way. */
export function describeCluster(cluster: Cluster, regionId: number): string {
  const roles = new Map<DisplayRole, string[]>();
  for (const store of cluster.stores) {
    const role = displayRole(store, findPeer(store, regionId));
    roles.set(role, [...(roles.get(role) ?? []), storeName(store.id)]);
  }
  const leader = findLeader(cluster, regionId);
  const messages = messagesOfRegion(cluster, regionId);
  const named = messages
    .slice(0, messagesMax)
    .map((m) => t("{messageType} from {sender} to {receiver}", { messageType: messageKindLabel(m), sender: storeName(m.from), receiver: storeName(m.to) }));
  if (messages.length > messagesMax) named.push(t("{number} more", { number: formatCount(messages.length - messagesMax) }));
  const partition = findSides(changedLinks(cluster.config?.links ?? []), cluster.stores.map((s) => s.id));
  const sides = formatSides(partition?.sides ?? []);
  const { command, answer, note } = describeClient(cluster, undefined, cluster.timeMicros);
  const statements = [
    tn(cluster.stores.length, "A Raft cluster with one store", "A Raft cluster with {count} stores"),
    describeLeadership(cluster, regionId),
    ...[...roles].flatMap(([role, stores]) => (role === "leader" ? [] : withDetail(formatList(stores), displayRoleLabel(role, regionId)))),
    ...(leader && leader.firstIndex > 0 ? [t("The leader's log ends at entry {last}, and entries up to {commit} are committed", { last: leader.lastIndex, commit: leader.commit })] : []),
    ...describeValues(cluster, regionId),
    ...(partition ? [partition.oneWay ? t("The network is partitioned one way: {sides}", { sides }) : t("The network is partitioned: {sides}", { sides })] : []),
    ...(command ? [t("The client has sent {command}: {answer}", { command, answer: withRemark(answer, note) })] : []),
    messages.length === 0 ? t("No message is in flight") : t("In flight: {messages}", { messages: formatList(named) }),
  ];
  return joinSentences(statements.map(withFullStop));
}
