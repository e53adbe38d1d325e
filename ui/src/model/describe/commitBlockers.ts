/** Explains why an entry is not committed yet, from the cluster's state alone. The claims checker verifies every sentence. */
import { describeFilter, linkLabel, storeName } from ".";
import { CrashMoment, DiskFault, MessageType, type Filter } from "../../pb/sessionpb/v1/fault_pb";
import { formatDuration, formatList } from "../format";
import { linkState } from "../linkState";
import { hasQuorum, learners, majorities, votersAll, type Majority } from "../members";
import { findBlockingFilter, messageFate } from "../messageFate";
import { findEntry, findLeader, findPeer, findSnapshotTo } from "../regions";
import type { Cluster, Entry, Message, Peer, Store, Write } from "../state";

export interface CommitBlockers {
  readonly title: string;
  /** The decisive reason comes first. */
  readonly sentences: readonly string[];
  /** The messages that would make progress. */
  readonly messageIds: readonly number[];
  /** The section of the Raft paper that explains more. */
  readonly section: string;
}

/** The first uncommitted entry of the chosen store, or else of the leader; null if all are committed. */
export function firstUncommitted(cluster: Cluster, regionId: number, storeId = 0): { storeId: number; index: number } | null {
  const chosen = findPeer(
    cluster.stores.find((s) => s.id === storeId),
    regionId,
  );
  const peer = chosen && chosen.lastIndex > chosen.commit ? chosen : findLeader(cluster, regionId);
  if (!peer || peer.lastIndex <= peer.commit) return null;
  return { storeId: peer.storeId, index: peer.commit + 1 };
}

/** Returns null if the store does not have the entry. */
export function findCommitBlockers(cluster: Cluster, nowMicros: number, regionId: number, storeId: number, index: number): CommitBlockers | null {
  const store = cluster.stores.find((s) => s.id === storeId);
  const peer = findPeer(store, regionId);
  const entry = findEntry(peer, index);
  if (!store || !peer || !entry) return null;
  const leader = findLeader(cluster, regionId);
  if (index <= peer.commit) {
    return { title: `Why is entry ${index} committed?`, sentences: [describeCommitted(cluster, leader ?? peer, entry)], messageIds: [], section: "§5.3" };
  }
  const committedBy = findCommittedPeer(cluster, regionId, index, leader);
  if (committedBy) return explainUnawareStore(cluster, nowMicros, store, peer, entry, committedBy, leader);

  const title = `Why is entry ${index} not committed?`;
  if (!leader) return { title, sentences: ["There is no leader, and only a leader can commit an entry.", ...describeMissingVoters(cluster, peer)], messageIds: [], section: "§5.2" };
  if (findEntry(leader, index)?.term !== entry.term) {
    const sentences = [`${storeName(leader.storeId)} leads term ${leader.term} and does not have it. ${storeName(storeId)} will drop it when it receives ${storeName(leader.storeId)}'s log.`];
    return { title, sentences, messageIds: [], section: "§5.3" };
  }
  return { title, ...explainReplication(cluster, nowMicros, leader, entry) };
}

/** A peer that knows that the entry with this index is committed; the leader, if it does. */
function findCommittedPeer(cluster: Cluster, regionId: number, index: number, leader: Peer | undefined): Peer | undefined {
  if (leader && leader.commit >= index) return leader;
  const peers = cluster.stores.flatMap((s) => findPeer(s, regionId) ?? []);
  return peers.find((p) => p.commit >= index && findEntry(p, index)) ?? peers.find((p) => p.commit >= index);
}

/** "S1 and S3 have it on disk, which is a majority of the 3 voters." */
function describeCommitted(cluster: Cluster, { region }: Peer, entry: Entry): string {
  const durable = storesWithDurableEntry(cluster, region.id, entry);
  const halves = majorities(region, durable);
  if (!hasQuorum(halves)) return "A majority of the voters had it on disk when it was committed.";
  const holders = durable.filter((id) => halves.some((h) => h.stores.includes(id)));
  const have = `${listStores(holders)} ${holders.length === 1 ? "has" : "have"} it on disk`;
  if (halves.length > 1) return `${have}, which is a majority of both the old and the new voters.`;
  const [{ stores }] = halves;
  return stores.length === 1 ? `${have}, the only voter.` : `${have}, which is a majority of the ${stores.length} voters.`;
}

/** The entry is committed, but the store does not know that. */
function explainUnawareStore(cluster: Cluster, nowMicros: number, store: Store, peer: Peer, entry: Entry, committedBy: Peer, leader: Peer | undefined): CommitBlockers {
  const name = storeName(store.id);
  const result = { messageIds: [] as readonly number[], section: "§5.3" };
  const committed = findEntry(committedBy, entry.index);
  const notCommitted = `Why is entry ${entry.index} not committed on ${name}?`;
  if (!committed) {
    return { ...result, title: notCommitted, sentences: [`An entry ${entry.index} is committed, but ${name} does not know yet whether its own is the same.`] };
  }
  if (committed.term !== entry.term) {
    return { ...result, title: notCommitted, sentences: [`Another entry ${entry.index} is committed, of term ${committed.term}. ${name} will drop this one.`] };
  }
  const title = `Why does ${name} not know that entry ${entry.index} is committed?`;
  const with_ = (...sentences: string[]) => ({ ...result, title, sentences });
  if (!store.up) return with_(`${name} is down, and stores do not have to save what is committed. A leader will tell it again.`);
  if (store.paused) return with_(`${name} is paused.`);
  if (!leader) return with_("There is no leader that could tell it.");
  const obstacle = findObstacle(cluster, leader.storeId, store.id, [MessageType.APPEND, MessageType.HEARTBEAT], leader.regionId);
  const messages = cluster.messages
    .filter((m) => m.to === store.id && m.regionId === leader.regionId && m.term >= peer.term && informs(m, peer, entry.index) && messageFate(cluster, m) === "arrives")
    .sort((a, b) => a.dueMicros - b.dueMicros);
  const accepted = messages.find((m) => continuesLog(m, peer));
  const message = accepted ?? messages[0];
  if (message) {
    const reaches = `A message that says so reaches ${name} in ${formatDelay(message.dueMicros, nowMicros)}`;
    // The entry before may be on its way, or have arrived and wait for the disk.
    const sentence = accepted ? `${reaches}.` : `${reaches}, and counts if ${name} has entry ${message.index} of term ${message.logTerm} by then.`;
    return { ...with_(sentence), messageIds: [message.id] };
  }
  return with_(obstacle ? describeObstacle(obstacle, [store.id]) : `${storeName(leader.storeId)} will tell it with one of its next messages.`);
}

/** Whether a store that accepts the message learns from it that the entry with this index is committed. */
function informs(m: Message, peer: Peer, index: number): boolean {
  if (m.commit < index) return false;
  // Raft ignores an append that begins before the commit index.
  return m.type === MessageType.HEARTBEAT || (m.type === MessageType.APPEND && m.index >= peer.commit && m.index + m.entryTerms.length >= index);
}

/** Whether the store's log already has the entry before those in the message. */
function continuesLog(m: Message, peer: Peer): boolean {
  return m.type === MessageType.HEARTBEAT || m.index === peer.commit || findEntry(peer, m.index)?.term === m.logTerm;
}

/** Why an entry that the leader has is not committed. */
function explainReplication(cluster: Cluster, nowMicros: number, leader: Peer, entry: Entry): Omit<CommitBlockers, "title"> {
  const name = storeName(leader.storeId);
  const sentences: string[] = [];
  let goal: Entry | undefined = entry;
  let it = "it";
  if (entry.term < leader.term) {
    goal = leader.entries.find((e) => e.term === leader.term);
    const rule = `It is from term ${entry.term}, and a leader counts copies only for entries of its own term.`;
    if (!goal) return { sentences: [`${rule} ${name} has yet to write its first entry of term ${leader.term}.`], messageIds: [], section: "§5.4.2" };
    it = `entry ${goal.index}`;
    sentences.push(`${rule} ${name} will commit it together with ${it}, its first of term ${leader.term}.`);
  }
  const { region } = leader;
  const steps = votersAll(region).map((id) => findNextStep(cluster, leader, id, goal));
  const storesIn = (some: readonly NextStep[]) => some.map((s) => s.storeId);
  const counted = steps.filter((s) => s.kind === "counted");
  const suffice = (some: readonly NextStep[]) => hasQuorum(majorities(region, storesIn(some)));
  const copies = describeCopies(cluster, leader, goal, it);
  const section = majorities(region, []).length > 1 ? "§6" : entry.term < leader.term ? "§5.4.2" : "§5.3";
  if (cluster.stores.find((s) => s.id === leader.storeId)?.paused) return { sentences: [...sentences, `The leader, ${name}, is paused.`], messageIds: [], section };

  if (!suffice(steps.filter((s) => s.kind !== "blocked"))) {
    const blocked = steps.filter((s) => s.kind === "blocked");
    const obstacles = [...new Set(blocked.map((s) => s.obstacle!.key))].map((key) => blocked.filter((s) => s.obstacle!.key === key));
    sentences.push(...obstacles.map((same) => describeObstacle(same[0].obstacle!, storesIn(same))), ...copies);
    return { sentences, messageIds: [], section };
  }
  sentences.push(...copies);
  // The shortest way to a quorum.
  const needed = [...counted];
  const messageIds: number[] = [];
  for (const kind of progressKinds) {
    if (suffice(needed)) break;
    const same = steps.filter((s) => s.kind === kind);
    if (same.length === 0) continue;
    needed.push(...same);
    messageIds.push(...same.flatMap((s) => (s.message ? [s.message.id] : [])));
    sentences.push(describeProgress(kind, same, name, it, nowMicros));
  }
  return { sentences, messageIds, section };
}

/** What must happen before the leader counts a voter's copy, the last step first. */
const progressKinds = ["response", "writing", "sent", "busy", "snapshot", "rejected", "empty", "next"] as const;

interface NextStep {
  readonly storeId: number;
  readonly kind: "counted" | "blocked" | (typeof progressKinds)[number];
  readonly dueMicros: number;
  readonly message?: Message;
  readonly obstacle?: Obstacle;
}

function findNextStep(cluster: Cluster, leader: Peer, storeId: number, goal: Entry): NextStep {
  const step = (kind: NextStep["kind"], dueMicros = 0, more: Partial<NextStep> = {}): NextStep => ({ storeId, kind, dueMicros, ...more });
  const own = storeId === leader.storeId;
  const store = cluster.stores.find((s) => s.id === storeId);
  const peer = findPeer(store, leader.regionId);
  const progress = leader.progress.find((p) => p.storeId === storeId);
  if ((own ? leader.syncedIndex : (progress?.match ?? 0)) >= goal.index) return step("counted");
  const write = findEntry(peer, goal.index)?.term === goal.term ? store?.writes.find((w) => w.logs.some((l) => l.regionId === leader.regionId && l.firstIndex > 0 && l.lastIndex >= goal.index)) : undefined;
  const stops = store && failsBeforeSync(store, write) ? step("blocked", 0, { obstacle: { key: "about to stop, because of a scheduled fault" } }) : null;
  if (own) return stops ?? (write ? step("writing", write.syncedDueMicros) : step("busy"));

  const messages = cluster.messages.filter((m) => m.regionId === leader.regionId && m.term === leader.term && (acknowledges(m, storeId, leader, goal) || carries(m, storeId, leader, goal)));
  const arriving = messages.filter((m) => messageFate(cluster, m) === "arrives").sort((a, b) => a.dueMicros - b.dueMicros);
  const response = arriving.find((m) => m.from === storeId);
  if (response) return step("response", response.dueMicros, { message: response });
  if (stops) return stops;
  if (!store?.up) return step("blocked", 0, { obstacle: { key: "down" } });
  if (store.paused) return step("blocked", 0, { obstacle: { key: "paused" } });
  if (lacksAcknowledged(leader, peer)) return step("blocked", 0, { obstacle: { key: `${storeName(storeId)} acknowledged entry ${progress!.match} but does not have it, so it rejects later ones.` } });
  const back = findObstacle(cluster, storeId, leader.storeId, [MessageType.APPEND_RESPONSE], leader.regionId);
  if (back) return step("blocked", 0, { obstacle: back });
  if (write) return step("writing", write.syncedDueMicros);
  // Raft ignores an append that begins before the commit index.
  const sent = arriving.find((m) => m.to === storeId && m.index >= (peer?.commit ?? 0));
  const isEmpty = !peer || peer.uninitialized;
  if (sent && !isEmpty) return step("sent", sent.dueMicros, { message: sent });
  const snapshot = findSnapshotTo(cluster, leader.regionId, storeId);
  const there = findObstacle(cluster, leader.storeId, storeId, [snapshot ? MessageType.SNAPSHOT : MessageType.APPEND], leader.regionId);
  if (there) return step("blocked", 0, { obstacle: there });
  if (snapshot) return step("snapshot");
  if (sent) return step("empty");
  if (store.writes.length > 0 && (progress?.next ?? 0) > goal.index) return step("busy");
  const rejection = cluster.messages.find((m) => m.regionId === leader.regionId && m.term === leader.term && rejects(m, storeId, leader) && messageFate(cluster, m) === "arrives");
  if (rejection) return step("rejected", rejection.dueMicros, { message: rejection });
  // A leader sends again what was lost once a heartbeat is answered.
  const heartbeat = findObstacle(cluster, leader.storeId, storeId, [MessageType.HEARTBEAT], leader.regionId) ?? findObstacle(cluster, storeId, leader.storeId, [MessageType.HEARTBEAT_RESPONSE], leader.regionId);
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
  const failsToWrite = store.diskFault === DiskFault.WRITE_ERROR || store.diskFault === DiskFault.FULL || store.crashMoment === CrashMoment.BEFORE_SYNC;
  return store.diskFault === DiskFault.SYNC_ERROR || (failsToWrite && !write?.written);
}

function carries(m: Message, to: number, leader: Peer, { index }: Entry): boolean {
  return m.from === leader.storeId && m.to === to && m.type === MessageType.APPEND && m.index < index && index <= m.index + m.entryTerms.length;
}

function acknowledges(m: Message, from: number, leader: Peer, { index }: Entry): boolean {
  return m.from === from && m.to === leader.storeId && m.type === MessageType.APPEND_RESPONSE && !m.reject && m.index >= index;
}

function rejects(m: Message, from: number, leader: Peer): boolean {
  return m.from === from && m.to === leader.storeId && m.type === MessageType.APPEND_RESPONSE && m.reject;
}

function describeProgress(kind: (typeof progressKinds)[number], steps: readonly NextStep[], leader: string, it: string, nowMicros: number): string {
  const stores = listStores(steps.map((s) => s.storeId));
  const one = steps.length === 1;
  const delay = formatDelay(Math.min(...steps.map((s) => s.dueMicros)), nowMicros);
  switch (kind) {
    case "response":
      return one ? `${stores}'s response reaches ${leader} in ${delay}.` : `The responses from ${stores} are on their way; the first arrives in ${delay}.`;
    case "writing":
      return one ? `${stores} is writing it to disk, which takes another ${delay}.` : `${stores} are writing it to disk; the first is done in ${delay}.`;
    case "sent":
      return one ? `It reaches ${stores} in ${delay}.` : `It is on its way to ${stores}; the first copy arrives in ${delay}.`;
    case "busy":
      return `${stores} ${one ? "has" : "have"} yet to finish an earlier write to disk.`;
    case "snapshot":
      return `${stores} first ${one ? "needs" : "need"} a snapshot, which is being sent.`;
    case "empty":
      return `${stores} ${one ? "has" : "have"} no data of the region yet, and cannot take entries before that arrives.`;
    case "rejected":
      return `${leader} learns in ${delay} where ${one ? `${stores}'s log differs` : `the logs of ${stores} differ`}, and then sends the right entries.`;
    default:
      return `${leader} will send ${it} to ${stores} after the next heartbeat.`;
  }
}

/** What keeps a store from confirming an entry to the leader. Stores with equal keys share a sentence, unless the key is one. */
interface Obstacle {
  readonly key: string;
  readonly filter?: Filter;
}

/** The obstacle for all of these types of messages, if there is one. */
function findObstacle(cluster: Cluster, from: number, to: number, types: readonly MessageType[], regionId: number): Obstacle | undefined {
  const link = linkState(cluster.config, from, to);
  if (link.cut || link.clogged) return { key: `${linkLabel(from, to)} is ${link.cut ? "cut" : "clogged"}` };
  const filters = types.map((type) => findBlockingFilter(cluster.config, from, to, type, regionId));
  return filters.every((f) => f !== undefined) ? { key: describeFilter(filters[0]!), filter: filters[0] } : undefined;
}

function describeObstacle({ key, filter }: Obstacle, stores: readonly number[]): string {
  if (filter) return `A filter is in the way: ${key}.`;
  if (key.endsWith(".")) return key;
  if (!key.startsWith("S")) return `${listStores(stores)} ${stores.length === 1 ? "is" : "are"} ${key}.`;
  return `The link ${key}.`;
}

/** Which voters have the entry on disk, and how many must. */
function describeCopies(cluster: Cluster, leader: Peer, goal: Entry, it: string): string[] {
  const durable = storesWithDurableEntry(cluster, leader.regionId, goal);
  const halves = majorities(leader.region, durable);
  if (halves.length > 1) return describeJointCopies(halves, it, storeName(leader.storeId));
  const [{ stores, needed, got }] = halves;
  if (got.length >= needed) {
    return got.length === 1 ? [] : [`${listStores(got)} have ${it} on disk. That is a majority, but ${storeName(leader.storeId)} does not know it yet.`];
  }
  const must = `${needed} of ${stores.length} voters must`;
  const sentences = [got.length === 0 ? `No voter has ${it} on disk yet; ${must}.` : `Only ${listStores(got)} ${got.length === 1 ? "has" : "have"} ${it} on disk; ${must}.`];
  const extra = learners(leader.region).filter((id) => durable.includes(id));
  if (extra.length > 0 && got.length + extra.length >= needed) {
    sentences.push(`${listStores(extra)} ${extra.length === 1 ? "has it too, but is a learner, which does" : "have it too, but are learners, which do"} not count.`);
  }
  return sentences;
}

function describeJointCopies(halves: readonly Majority[], it: string, leader: string): string[] {
  const missing = halves.filter((m) => m.got.length < m.needed);
  if (missing.length === 0) return [`A majority of both the old and the new voters has ${it} on disk, but ${leader} does not know it yet.`];
  const have = missing.map(({ half, stores, needed, got }) => {
    const who = got.length === 0 ? "None" : `Only ${listStores(got)}`;
    return `${who} of the ${stores.length} ${half} voters ${got.length > 1 ? "have" : "has"} ${it} on disk; ${needed} must.`;
  });
  return ["The members are changing, so a majority of both the old and the new voters is needed.", ...have];
}

function describeMissingVoters(cluster: Cluster, { region }: Peer): string[] {
  const running = cluster.stores.filter((s) => s.up && !s.paused).map((s) => s.id);
  if (hasQuorum(majorities(region, running))) return [];
  const missing = votersAll(region).filter((id) => !running.includes(id));
  return [`${listStores(missing)} ${missing.length === 1 ? "is" : "are"} not running, and without a majority of the voters there can be none.`];
}

/** Stores whose disk has the entry, or a snapshot that includes it. */
function storesWithDurableEntry(cluster: Cluster, regionId: number, { index, term }: Entry): readonly number[] {
  return cluster.stores
    .filter((s) => {
      const peer = findPeer(s, regionId);
      return peer && !peer.uninitialized && peer.syncedIndex >= index && (index < peer.firstIndex || findEntry(peer, index)?.term === term);
    })
    .map((s) => s.id);
}

function formatDelay(dueMicros: number, nowMicros: number): string {
  return formatDuration(Math.max(0, dueMicros - nowMicros));
}

function listStores(ids: readonly number[]): string {
  return formatList(ids.map(storeName));
}
