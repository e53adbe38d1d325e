/** What a picture of the cluster shows at one instant, for its caption and for people who cannot see it. */
import { describeClient } from "./client";
import { formatCount, formatList } from "../format";
import { changedLinks, findSides } from "../linkState";
import { displayRole, type DisplayRole } from "../members";
import { findLeader, findPeer, messagesOfRegion } from "../regions";
import { chooseKeys, valueAt } from "../shownKeys";
import type { Cluster } from "../state";
import { messageTypeLabel } from "./messages";
import { displayRoleLabel, storeName, storeNames } from "./names";

const messagesMax = 6;

/** "S2 leads in term 3", "S4 is a candidate in term 5", "No store leads". */
export function describeLeadership(cluster: Cluster, regionId: number): string {
  const of = cluster.stores.some((s) => s.peers.length > 1) ? ` region ${regionId}` : "";
  const leader = findLeader(cluster, regionId);
  if (leader) return `${storeName(leader.storeId)} leads${of} in term ${leader.term}`;
  const candidate = cluster.stores.find((s) => displayRole(s, findPeer(s, regionId)) === "candidate");
  if (candidate) return `${storeName(candidate.id)} is a candidate in term ${findPeer(candidate, regionId)!.term}`;
  return `No store leads${of}`;
}

/** "city = Kyoto at S1, S2", for each value that the stage shows. */
function describeValues(cluster: Cluster, regionId: number): string[] {
  const peers = cluster.stores.flatMap((store) => findPeer(store, regionId) ?? []);
  return chooseKeys(peers, cluster.operations.filter((o) => o.workloadClient === 0), [], 2).flatMap((key) => {
    const holders = (value: string) => storeNames(peers.filter((peer) => valueAt(peer, key) === value).map((peer) => peer.storeId));
    return [...new Set(peers.map((peer) => valueAt(peer, key)))].flatMap((value) => (value ? `${key.key} = ${value} at ${holders(value)}` : []));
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
  const named = messages.slice(0, messagesMax).map((m) => `${messageTypeLabel(m.type)} from ${storeName(m.from)} to ${storeName(m.to)}`);
  const more = messages.length - named.length;
  const partition = findSides(changedLinks(cluster.config?.links ?? []), cluster.stores.map((s) => s.id));
  const { command, answer, note } = describeClient(cluster, undefined, cluster.timeMicros);
  return [
    `A Raft cluster with ${cluster.stores.length === 1 ? "one store" : `${cluster.stores.length} stores`}`,
    describeLeadership(cluster, regionId),
    ...[...roles].flatMap(([role, stores]) => (role === "leader" ? [] : `${formatList(stores)}: ${displayRoleLabel(role, regionId)}`)),
    ...(leader && leader.firstIndex > 0 ? [`The leader's log ends at entry ${leader.lastIndex}, and entries up to ${leader.commit} are committed`] : []),
    ...describeValues(cluster, regionId),
    ...(partition ? [`The network is partitioned${partition.oneWay ? " one way" : ""}: ${partition.sides.map((side) => storeNames(side)).join(" | ")}`] : []),
    ...(command ? [`The client has sent ${command}: ${answer}${note && ` (${note})`}`] : []),
    messages.length === 0 ? "No message is in flight" : `In flight: ${formatList(more > 0 ? [...named, `${formatCount(more)} more`] : named)}`,
  ]
    .map((sentence) => `${sentence}.`) // Names of members stay as they are.
    .join(" ");
}
