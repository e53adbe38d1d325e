/** Explains why an entry is not committed yet, or its store does not know that it is. The claims checker verifies every sentence. */
import { t, tc, tn } from "../../../i18n";
import { areCommitsFinal, commitStatus, CommittedLog, decideCommit, isHiddenBySnapshot, logsMatch, storesWithDurableEntry } from "../../decisions/commit";
import { findCommitNews, findNextStep, findObstacle, progressKinds, type NextStep, type Obstacle } from "../../decisions/commitProgress";
import { describeFilter, linkLabel, listStores, storeName } from ".";
import { MessageType } from "../../../pb/sessionpb/v1/fault_pb";
import { formatDuration, joinSentences } from "../format";
import { hasQuorum, learners, majorities, votersAll, type Majority } from "../../state/members";
import { findEntry, findLeader, findPeer, findPeerOn } from "../../state/regions";
import { findChange } from "../../decisions/ruleId";
import type { Cluster, Entry, Peer, Store } from "../../state/state";
import { bugDescriptions } from "./plantedBugs";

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
  const chosen = findPeerOn(cluster, storeId, regionId);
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
  const committed = new CommittedLog(cluster, regionId);
  const status = commitStatus(committed.boundsOf(peer), index);
  const term = committed.termAt(index);
  const hasRival = term !== undefined && term !== entry.term;
  if (status === "unaware" && !hasRival) return explainUnawareStore(cluster, nowMicros, store, peer, entry, leader);

  const values = { index, store: storeName(storeId) };
  const change = findChange("commit", cluster.config?.bugs) ?? findChange("acknowledged", cluster.config?.bugs);
  const byChange = change && [t("This run does not commit by Raft’s rule."), bugDescriptions[change].effect];
  const answer = (title: string, sentences: string[]): CommitBlockers => ({ title, sentences, messageIds: [], section: "§5.3" });
  if (status === "unaware") {
    const conflict = t("A leader has committed it, and another leader a different entry {index}, of term {term}. Raft’s rules never allow that.", { index, term: term! });
    return answer(t("Why does {store} not know that entry {index} is committed?", values), [conflict]);
  }
  if (status === "known") {
    const reason = logsMatch(cluster)
      ? describeCommitted(cluster, leader ?? peer, entry)
      : t("{store}’s commit index has reached it. With the changed rule, a leader may have committed a different entry {index}.", values);
    return answer(t("Why is entry {index} committed?", values), byChange || [reason]);
  }

  const notOnStore = t("Why is entry {index} not committed on {store}?", values);
  if (byChange) return answer(notOnStore, byChange);
  if (term !== undefined) return answer(notOnStore, [t("Another entry {index} is committed, of term {term}. {store} will drop this one.", { ...values, term })]);
  if (index <= committed.index) return answer(notOnStore, [t("An entry {index} is committed, but {store} does not know yet whether its own is the same.", values)]);

  const title = status === "unknown" ? notOnStore : t("Why is entry {index} not committed?", { index });
  if (!leader) return { title, sentences: [t("There is no leader, and only a leader can commit an entry."), ...describeMissingVoters(cluster, peer)], messageIds: [], section: "§5.2" };
  if (findEntry(leader, index)?.term !== entry.term) {
    const values = { leader: storeName(leader.storeId), term: leader.term, store: storeName(storeId) };
    const sentences = [t("{leader} leads term {term} and does not have it. {store} will drop it when it receives {leader}'s log.", values)];
    return { title, sentences, messageIds: [], section: "§5.3" };
  }
  return { title, ...explainReplication(cluster, nowMicros, leader, entry) };
}

/** "S1 and S3 have it on disk, which is a majority of the 3 voters." */
function describeCommitted(cluster: Cluster, { region }: Peer, entry: Entry): string {
  const durable = storesWithDurableEntry(cluster, region.id, entry);
  const halves = majorities(region, durable);
  const areCopiesKnown = areCommitsFinal(cluster) || !isHiddenBySnapshot(cluster, region.id, entry);
  if (!areCopiesKnown || !hasQuorum(halves)) return t("A majority of the voters had it on disk when it was committed.");
  const holders = durable.filter((id) => halves.some((h) => h.stores.includes(id)));
  const values = { stores: listStores(holders), voters: halves[0].stores.length };
  if (halves.length > 1) {
    return tn(holders.length, "{stores} has it on disk, which is a majority of both the old and the new voters.", "{stores} have it on disk, which is a majority of both the old and the new voters.", values);
  }
  if (values.voters === 1) return t("{store} has it on disk, the only voter.", { store: values.stores });
  return tn(holders.length, "{stores} has it on disk, which is a majority of the {voters} voters.", "{stores} have it on disk, which is a majority of the {voters} voters.", values);
}

/** The entry is committed, but the store does not know that. */
function explainUnawareStore(cluster: Cluster, nowMicros: number, store: Store, peer: Peer, entry: Entry, leader: Peer | undefined): CommitBlockers {
  const values = { store: storeName(store.id), index: entry.index };
  const result = { messageIds: [] as readonly number[], section: "§5.3" };
  const title = t("Why does {store} not know that entry {index} is committed?", values);
  const with_ = (...sentences: string[]) => ({ ...result, title, sentences });
  if (!store.up) return with_(t("{store} is down, and stores do not have to save what is committed. A leader will tell it again.", values));
  if (store.paused) return with_(describeObstacle("paused", [store.id]));
  const news = findCommitNews(cluster, peer, entry.index);
  if (news) {
    const { message, isAccepted } = news;
    const arrival = { store: values.store, duration: formatDelay(message.dueMicros, nowMicros), index: message.index, term: message.logTerm };
    // The entry before may be on its way, or have arrived and wait for the disk.
    const sentence = isAccepted
      ? t("A message that says so reaches {store} in {duration}.", arrival)
      : t("A message that says so reaches {store} in {duration}, and counts if {store} has entry {index} of term {term} by then.", arrival);
    return { ...with_(sentence), messageIds: [message.id] };
  }
  if (!leader) return with_(t("There is no leader that could tell it."));
  if (leader.commit < entry.index) {
    const names = { leader: storeName(leader.storeId), term: leader.term };
    return with_(t("Another term’s leader has committed it. {leader} leads term {term}, and has not committed that far yet.", names));
  }
  const obstacle = findObstacle(cluster, leader.storeId, store.id, [MessageType.APPEND, MessageType.HEARTBEAT], leader.regionId);
  return with_(obstacle ? describeObstacle(obstacle, [store.id]) : t("{leader} will tell it with one of its next messages.", { leader: storeName(leader.storeId) }));
}

/** Why an entry that the leader has is not committed. */
function explainReplication(cluster: Cluster, nowMicros: number, leader: Peer, entry: Entry): Omit<CommitBlockers, "title"> {
  const name = storeName(leader.storeId);
  const sentences: string[] = [];
  let goal: Entry | undefined = entry;
  // Translators: The entry in question. It takes the place of "entry 7" in "No voter has {entry} on disk yet" and the like.
  let it = tc("the entry, as an object", "it");
  const isOlder = decideCommit(leader, entry.term, votersAll(leader.region)).reason === "older term";
  if (isOlder) {
    goal = leader.entries.find((e) => e.term === leader.term);
    const rule = t("It is from term {term}, and a leader counts copies only for entries of its own term.", { term: entry.term });
    const values = { leader: name, term: leader.term };
    if (!goal) return { sentences: [joinSentences([rule, t("{leader} has yet to write its first entry of term {term}.", values)])], messageIds: [], section: "§5.4.2" };
    it = t("entry {index}", { index: goal.index });
    sentences.push(joinSentences([rule, t("{leader} will commit it together with entry {index}, its first of term {term}.", { ...values, index: goal.index })]));
  }
  const { region } = leader;
  const steps = votersAll(region).map((id) => findNextStep(cluster, leader, id, goal));
  const storesIn = (some: readonly NextStep[]) => some.map((s) => s.storeId);
  const counted = steps.filter((s) => s.kind === "counted");
  const suffice = (some: readonly NextStep[]) => decideCommit(leader, goal.term, storesIn(some)).commits;
  const copies = describeCopies(cluster, leader, goal, it);
  const section = majorities(region, []).length > 1 ? "§6" : isOlder ? "§5.4.2" : "§5.3";
  if (cluster.stores.find((s) => s.id === leader.storeId)?.paused) return { sentences: [...sentences, t("The leader, {leader}, is paused.", { leader: name })], messageIds: [], section };

  if (!suffice(steps.filter((s) => s.kind !== "blocked"))) {
    const blocked = steps.filter((s) => s.kind === "blocked");
    const obstacles = [...new Set(blocked.map((s) => s.obstacle!))];
    const described = obstacles.map((obstacle) => describeObstacle(obstacle, storesIn(blocked.filter((s) => s.obstacle === obstacle))));
    // One filter may be in the way of several stores.
    sentences.push(...new Set(described), ...copies);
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

function describeProgress(kind: (typeof progressKinds)[number], steps: readonly NextStep[], leader: string, entry: string, nowMicros: number): string {
  const count = steps.length;
  const duration = formatDelay(Math.min(...steps.map((s) => s.dueMicros)), nowMicros);
  const values = { stores: listStores(steps.map((s) => s.storeId)), leader, entry, duration };
  const one = { ...values, store: values.stores };
  switch (kind) {
    case "response":
      return count === 1 ? t("{store}'s response reaches {leader} in {duration}.", one) : t("The responses from {stores} are on their way; the first arrives in {duration}.", values);
    case "writing":
      return count === 1 ? t("{store} is writing it to disk, which takes another {duration}.", one) : t("{stores} are writing it to disk; the first is done in {duration}.", values);
    case "sent":
      return count === 1 ? t("It reaches {store} in {duration}.", one) : t("It is on its way to {stores}; the first copy arrives in {duration}.", values);
    case "busy":
      return tn(count, "{stores} has yet to finish an earlier write to disk.", "{stores} have yet to finish an earlier write to disk.", values);
    case "snapshot":
      return tn(count, "{stores} first needs a snapshot, which is being sent.", "{stores} first need a snapshot, which is being sent.", values);
    case "empty":
      return tn(count, "{stores} has no data of the region yet, and cannot take entries before that arrives.", "{stores} have no data of the region yet, and cannot take entries before that arrives.", values);
    case "rejected":
      return tn(count, "{leader} learns in {duration} where {stores}'s log differs, and then sends the right entries.", "{leader} learns in {duration} where the logs of {stores} differ, and then sends the right entries.", values);
    case "other append":
      return t("{leader} is waiting to hear from {stores} about another append, which shows what to send next.", values);
    default:
      return t("{leader} will send {entry} to {stores} after the next heartbeat.", values);
  }
}

/** Stores in the same state share a sentence. */
function describeObstacle(obstacle: Obstacle, ids: readonly number[]): string {
  const stores = listStores(ids);
  switch (obstacle) {
    case "down":
      return tn(ids.length, "{stores} is down.", "{stores} are down.", { stores });
    case "paused":
      return tn(ids.length, "{stores} is paused.", "{stores} are paused.", { stores });
    case "stopping":
      return tn(ids.length, "{stores} is about to stop, because of a scheduled fault.", "{stores} are about to stop, because of a scheduled fault.", { stores });
  }
  switch (obstacle.kind) {
    case "cut":
      return t("The link {link} is cut.", { link: linkLabel(obstacle.from, obstacle.to) });
    case "clogged":
      return t("The link {link} is clogged.", { link: linkLabel(obstacle.from, obstacle.to) });
    case "filter":
      return t("A filter is in the way: {filter}.", { filter: describeFilter(obstacle.filter) });
    case "lost entry":
      return t("{store} acknowledged entry {index} but does not have it, so it rejects later ones.", { store: stores, index: obstacle.index });
  }
}

/** Which voters have the entry on disk, and how many must. */
function describeCopies(cluster: Cluster, leader: Peer, goal: Entry, entry: string): string[] {
  const durable = storesWithDurableEntry(cluster, leader.regionId, goal);
  const halves = majorities(leader.region, durable);
  if (halves.length > 1) return describeJointCopies(halves, entry, storeName(leader.storeId));
  const [{ stores, needed, got }] = halves;
  const values = { stores: listStores(got), entry, leader: storeName(leader.storeId), needed, voters: stores.length };
  if (got.length >= needed) {
    return got.length === 1 ? [] : [t("{stores} have {entry} on disk. That is a majority, but {leader} does not know it yet.", values)];
  }
  const sentences = [
    got.length === 0
      ? t("No voter has {entry} on disk yet; {needed} of {voters} voters must.", values)
      : tn(got.length, "Only {stores} has {entry} on disk; {needed} of {voters} voters must.", "Only {stores} have {entry} on disk; {needed} of {voters} voters must.", values),
  ];
  const extra = learners(leader.region).filter((id) => durable.includes(id));
  if (extra.length > 0 && got.length + extra.length >= needed) {
    sentences.push(tn(extra.length, "{stores} has it too, but is a learner, which does not count.", "{stores} have it too, but are learners, which do not count.", { stores: listStores(extra) }));
  }
  return sentences;
}

function describeJointCopies(halves: readonly Majority[], entry: string, leader: string): string[] {
  const missing = halves.filter((m) => m.got.length < m.needed);
  if (missing.length === 0) return [t("A majority of both the old and the new voters has {entry} on disk, but {leader} does not know it yet.", { entry, leader })];
  const have = missing.map(({ half, stores, needed, got }) => {
    const values = { stores: listStores(got), voters: stores.length, entry, needed };
    if (half === "old") {
      if (got.length === 0) return t("None of the {voters} old voters has {entry} on disk; {needed} must.", values);
      return tn(got.length, "Only {stores} of the {voters} old voters has {entry} on disk; {needed} must.", "Only {stores} of the {voters} old voters have {entry} on disk; {needed} must.", values);
    }
    if (got.length === 0) return t("None of the {voters} new voters has {entry} on disk; {needed} must.", values);
    return tn(got.length, "Only {stores} of the {voters} new voters has {entry} on disk; {needed} must.", "Only {stores} of the {voters} new voters have {entry} on disk; {needed} must.", values);
  });
  return [t("The members are changing, so a majority of both the old and the new voters is needed."), ...have];
}

function describeMissingVoters(cluster: Cluster, { region }: Peer): string[] {
  const running = cluster.stores.filter((s) => s.up && !s.paused).map((s) => s.id);
  if (hasQuorum(majorities(region, running))) return [];
  const missing = votersAll(region).filter((id) => !running.includes(id));
  const stores = listStores(missing);
  return [tn(missing.length, "{stores} is not running, and without a majority of the voters there can be none.", "{stores} are not running, and without a majority of the voters there can be none.", { stores })];
}

function formatDelay(dueMicros: number, nowMicros: number): string {
  return formatDuration(Math.max(0, dueMicros - nowMicros));
}
