/** What an entry waits for: until a leader counts each voter's copy, and until a store hears that it is committed. */
import { CrashMoment, DiskFault, MessageType, type Filter } from "../../pb/sessionpb/v1/fault_pb";
import { linkState } from "../state/linkState";
import { findBlockingFilter, messageFate } from "../state/messageFate";
import { findEntry, findPeer, findSnapshotTo } from "../state/regions";
import type { Cluster, Entry, Message, Peer, Store, Write } from "../state/state";
import { decideAppend, isFromLeader, lastIndexOf } from "./append";
import { countedVoters } from "./commit";

/** What keeps a store from confirming an entry to the leader. */
export type Obstacle =
  | "down"
  | "paused"
  | "stopping"
  | { readonly kind: "cut" | "clogged"; readonly from: number; readonly to: number }
  | { readonly kind: "filter"; readonly filter: Filter }
  | { readonly kind: "lost entry"; readonly index: number };

/** The obstacle for all of these types of messages, if there is one. */
export function findObstacle(
  cluster: Cluster,
  from: number,
  to: number,
  types: readonly MessageType[],
  regionId: number,
): Obstacle | undefined {
  const link = linkState(cluster.config, from, to);
  if (link.cut || link.clogged) return { kind: link.cut ? "cut" : "clogged", from, to };
  const filters = types.map((type) => findBlockingFilter(cluster.config, from, to, type, regionId));
  return filters.every((filter) => filter !== undefined) ? { kind: "filter", filter: filters[0] } : undefined;
}

/** What must happen before the leader counts a voter's copy, the last step first. */
export const progressKinds = ["response", "writing", "sent", "busy", "snapshot", "rejected", "empty", "other append", "next"] as const;

export interface NextStep {
  readonly storeId: number;
  readonly kind: "counted" | "blocked" | (typeof progressKinds)[number];
  readonly dueMicros: number;
  readonly message?: Message;
  readonly obstacle?: Obstacle;
}

export function findNextStep(cluster: Cluster, leader: Peer, storeId: number, goal: Entry): NextStep {
  const step = (kind: NextStep["kind"], dueMicros = 0, more: Partial<NextStep> = {}): NextStep => ({ storeId, kind, dueMicros, ...more });
  const own = storeId === leader.storeId;
  const store = cluster.stores.find((s) => s.id === storeId);
  const peer = findPeer(store, leader.regionId);
  const progress = leader.progress.find((p) => p.storeId === storeId);
  if (countedVoters(leader, goal.index).includes(storeId)) return step("counted");
  const write =
    findEntry(peer, goal.index)?.term === goal.term
      ? store?.writes.find((w) => w.logs.some((l) => l.regionId === leader.regionId && l.firstIndex > 0 && l.lastIndex >= goal.index))
      : undefined;
  const stops = store && failsBeforeSync(store, write) ? step("blocked", 0, { obstacle: "stopping" }) : null;
  if (own) return stops ?? (write ? step("writing", write.syncedDueMicros) : step("busy"));

  const arriving = cluster.messages
    .filter((m) => isReplication(m, storeId, leader) && messageFate(cluster, m) === "arrives")
    .sort((a, b) => a.dueMicros - b.dueMicros);
  const response = arriving.find((m) => m.from === storeId && !m.reject && m.index >= goal.index);
  if (response) return step("response", response.dueMicros, { message: response });
  if (stops) return stops;
  if (!store?.up) return step("blocked", 0, { obstacle: "down" });
  if (store.paused) return step("blocked", 0, { obstacle: "paused" });
  if (lacksAcknowledged(leader, peer)) return step("blocked", 0, { obstacle: { kind: "lost entry", index: progress!.match } });
  const back = findObstacle(cluster, storeId, leader.storeId, [MessageType.APPEND_RESPONSE], leader.regionId);
  if (back) return step("blocked", 0, { obstacle: back });
  if (write) return step("writing", write.syncedDueMicros);
  const isSkipped = (m: Message): boolean => peer !== undefined && decideAppend(m, peer, cluster.config).answer === "skipped";
  const sent = arriving.find((m) => m.to === storeId && carries(m, goal) && !isSkipped(m));
  const isEmpty = !peer || peer.uninitialized;
  if (sent && !isEmpty) return step("sent", sent.dueMicros, { message: sent });
  const snapshot = findSnapshotTo(cluster, leader.regionId, storeId);
  const there = findObstacle(cluster, leader.storeId, storeId, [snapshot ? MessageType.SNAPSHOT : MessageType.APPEND], leader.regionId);
  if (there) return step("blocked", 0, { obstacle: there });
  if (snapshot) return step("snapshot");
  if (sent) return step("empty");
  const isUnsent = (progress?.next ?? 0) <= goal.index;
  if (store.writes.length > 0 && !isUnsent) return step("busy");
  const rejection = arriving.find((m) => m.reject);
  if (rejection) return step("rejected", rejection.dueMicros, { message: rejection });
  // A leader sends again what was lost once a heartbeat is answered.
  const heartbeat =
    findObstacle(cluster, leader.storeId, storeId, [MessageType.HEARTBEAT], leader.regionId) ??
    findObstacle(cluster, storeId, leader.storeId, [MessageType.HEARTBEAT_RESPONSE], leader.regionId);
  // The response to another append can also make it send the entry. That response may still wait for the store's disk.
  const other = arriving.at(0);
  if (other && (heartbeat || isUnsent)) return step("other append", other.dueMicros, { message: other });
  if (store.writes.length > 0) return step("busy");
  return heartbeat ? step("blocked", 0, { obstacle: heartbeat }) : step("next");
}

/** A store lacks an entry that the leader counts on, after a fault that Raft does not promise to survive. A leader never sends such an entry again. */
export function lacksAcknowledged(leader: Peer, peer: Peer | undefined): boolean {
  const match = leader.progress.find((p) => p.storeId === peer?.storeId)?.match ?? 0;
  if (!peer || peer.term !== leader.term || match < peer.firstIndex) return false;
  const entry = findEntry(peer, match);
  return !entry || entry.term !== (findEntry(leader, match) ?? entry).term;
}

/** A scheduled fault stops the store before it has another entry on disk. */
export function failsBeforeSync(store: Store, write?: Write): boolean {
  if (!store.up || store.paused) return false;
  const failsToWrite =
    store.diskFault === DiskFault.WRITE_ERROR || store.diskFault === DiskFault.FULL || store.crashMoment === CrashMoment.BEFORE_SYNC;
  return store.diskFault === DiskFault.SYNC_ERROR || (failsToWrite && !write?.written);
}

/** An append from a leader to a store, or the response to one. */
function isReplication({ type, from, to, regionId, term }: Message, storeId: number, leader: Peer): boolean {
  if (regionId !== leader.regionId || term !== leader.term) return false;
  if (type === MessageType.APPEND) return from === leader.storeId && to === storeId;
  return type === MessageType.APPEND_RESPONSE && from === storeId && to === leader.storeId;
}

const carries = (append: Message, { index }: Entry): boolean => append.index < index && index <= lastIndexOf(append);

/** The first message on its way that tells a peer of an entry's commit. isAccepted: the peer already has the entry before it. */
export function findCommitNews(cluster: Cluster, peer: Peer, index: number): { message: Message; isAccepted: boolean } | undefined {
  // A store refuses a heartbeat that commits more than it has.
  const fits = (m: Message): boolean => (m.type === MessageType.HEARTBEAT ? m.commit <= peer.lastIndex : lastIndexOf(m) >= index);
  const tells = (m: Message): boolean => m.commit >= index && fits(m);
  const news = cluster.messages
    .filter((m) => m.to === peer.storeId && m.regionId === peer.regionId && isFromLeader(m))
    .filter((m) => tells(m) && messageFate(cluster, m) === "arrives")
    .sort((a, b) => a.dueMicros - b.dueMicros)
    .flatMap((message) => {
      const { answer, reason } = decideAppend(message, peer, cluster.config);
      const isAccepted = answer === "accepted";
      const dependsOnLog = !reason || reason.rule === "previous-entry";
      return isAccepted || dependsOnLog ? { message, isAccepted } : [];
    });
  return news.find(({ isAccepted }) => isAccepted) ?? news.at(0);
}
