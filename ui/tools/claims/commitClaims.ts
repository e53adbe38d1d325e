/** Why an entry is committed or not (model/describe/commitBlockers.ts). */
import { hasQuorum, learners, majorities, quorum, voters, votersAll, votersOld } from "../../src/model/state/members";
import { findEntry, findLeader, findPeer, findPeerOn, findSnapshotTo } from "../../src/model/state/regions";
import type { Entry, Message, Peer, Store } from "../../src/model/state/state";
import { bugDescriptions } from "../../src/model/words/describe/plantedBugs";
import { LossReason, Role } from "../../src/pb/sessionpb/v1/event_pb";
import { Bug, FilterAction, MessageType } from "../../src/pb/sessionpb/v1/fault_pb";
import { firstWrong, parseStores, sameDelay, sameStores, wrong, type Form } from "./forms";
import { hasEntry, type Truth } from "./situation";

export interface EntryContext {
  readonly truth: Truth;
  readonly regionId: number;
  /** The store and its entry that the page explains. */
  readonly store: Store;
  readonly peer: Peer;
  readonly entry: Entry;
}

const leaderOf = ({ truth, regionId }: EntryContext): Peer | undefined => findLeader(truth.now, regionId);

/** The entry whose copies count: the first one of the leader's own term. */
function goalOf(c: EntryContext): Entry {
  const leader = leaderOf(c)!;
  return c.entry.term === leader.term ? c.entry : leader.entries.find((e) => e.term === leader.term)!;
}

function isLeader(c: EntryContext, store: string): string | null {
  const leader = leaderOf(c);
  return wrong(leader?.storeId === Number(store.slice(1)), `the leader is ${leader ? `S${leader.storeId}` : "nobody"}`);
}

const isCommitted = ({ truth, regionId, entry }: EntryContext): boolean => truth.facts.isCommitted(regionId, entry);

/** An obstacle must really keep the entry from being committed: it is not committed later, unless there is another leader. */
function staysUncommitted(c: EntryContext): string | null {
  const leader = leaderOf(c);
  const later = findLeader(c.truth.later, c.regionId);
  if (isCommitted(c)) {
    // The obstacle keeps the store from learning it.
    const peer = findPeerOn(c.truth.later, c.store.id, c.regionId);
    return wrong(!peer || peer.commit < c.entry.index || later?.storeId !== leader?.storeId, `S${c.store.id} learns it soon, although nobody intervenes`);
  }
  if (!leader || later?.storeId !== leader.storeId || later.term !== leader.term) return null;
  return wrong(later.commit < c.entry.index, `S${later.storeId} commits it soon, although nobody intervenes`);
}

function durableVoters(c: EntryContext): readonly number[] {
  const voting = votersAll(leaderOf(c)!.region);
  return c.truth.holders(c.regionId, goalOf(c)).filter((id) => voting.includes(id));
}

/** When messages really reach their store. It may refuse one, if the sender is no longer a member by then. */
function deliveries(c: EntryContext, matches: (m: Message) => boolean): number[] {
  const wanted = new Set(c.truth.now.messages.filter((m) => m.regionId === c.regionId && matches(m)).map((m) => m.id));
  return c.truth.future.flatMap(({ body, timeMicros }) => {
    const arrives = body.case === "messageDelivered" || (body.case === "messageLost" && body.value.reason === LossReason.REFUSED);
    return arrives && wanted.has(Number(body.value.id)) ? [Number(timeMicros)] : [];
  });
}

/** A message may reach a store that has stopped by then, or has deleted its peer. */
function isGoneSoon(c: EntryContext, storeId: number): boolean {
  return c.truth.stopsSoon(storeId) || c.truth.future.some((e) => e.body.case === "peerDestroyed" && Number(e.storeId) === storeId && Number(e.body.value.regionId) === c.regionId);
}

function firstDelivery(c: EntryContext, shown: string, matches: (m: Message) => boolean): string | null {
  if (c.truth.isTooLate(shown)) return null;
  const times = deliveries(c, matches);
  if (c.truth.stopsSoon(leaderOf(c)!.storeId)) return null;
  if (times.length === 0) return "no such message arrives";
  return sameDelay(shown, Math.min(...times), c.truth.now.timeMicros, "it arrives");
}

const responseFrom = (c: EntryContext, stores: string) => (m: Message) =>
  m.type === MessageType.APPEND_RESPONSE && !m.reject && parseStores(stores).includes(m.from) && m.to === leaderOf(c)!.storeId && m.index >= goalOf(c).index;
const appendTo = (c: EntryContext, stores: string) => (m: Message) =>
  m.type === MessageType.APPEND && parseStores(stores).includes(m.to) && m.index >= (c.truth.peer(m.to, c.regionId)?.commit ?? 0) && m.from === leaderOf(c)!.storeId && m.index < goalOf(c).index && goalOf(c).index <= m.index + m.entryTerms.length;

function firstSync(c: EntryContext, shown: string, stores: string): string | null {
  if (c.truth.isTooLate(shown)) return null;
  const ids = parseStores(stores);
  const times = ids.flatMap((id) => {
    const writes = new Set(c.truth.store(id).writes.filter((w) => w.logs.some((l) => l.regionId === c.regionId && l.lastIndex >= goalOf(c).index)).map((w) => w.id));
    return c.truth.future.flatMap((e) => (e.body.case === "synced" && writes.has(Number(e.body.value.writeId)) ? [Number(e.timeMicros)] : []));
  });
  if (times.length === 0) return "no such write is synced";
  return sameDelay(shown, Math.min(...times), c.truth.now.timeMicros, "it is synced");
}

/** The leader sends the goal to these stores, if it goes on to lead the same members. */
function isSent(c: EntryContext, stores: string): string | null {
  const leader = leaderOf(c)!;
  const later = findPeerOn(c.truth.later, leader.storeId, c.regionId);
  const goal = goalOf(c);
  const unsent = parseStores(stores).filter((id) => {
    const sends = c.truth.future.some((e) => {
      const m = e.body.case === "messageSent" ? e.body.value.message : undefined;
      return m && Number(m.regionId) === c.regionId && Number(m.fromStore) === leader.storeId && Number(m.toStore) === id && Number(m.index) < goal.index && goal.index <= Number(m.index) + m.entryTerms.length;
    });
    return !sends && later?.role === Role.LEADER && later.term === leader.term && later.region === leader.region;
  });
  return wrong(unsent.length === 0, `it is not sent to S${unsent.join(", S")}`);
}

/** The goal has the name "it" or "entry 8". */
const isGoal = (c: EntryContext, it: string) => wrong(it === "it" ? goalOf(c) === c.entry : it === `entry ${goalOf(c).index}`, `the entry to wait for is ${goalOf(c).index}`);

/** The sentence has the size of a quorum, and the number of voters. */
function isQuorum(c: EntryContext, needed: string, count: string): string | null {
  const all = voters(leaderOf(c)!.region).length;
  return wrong(Number(needed) === quorum(all) && Number(count) === all, `${quorum(all)} of ${all}`);
}

const hasDurableQuorum = (c: EntryContext) => hasQuorum(majorities(leaderOf(c)!.region, durableVoters(c)));

/** Only these stores of one half of a joint configuration have the goal on disk, and they are too few. */
function lacksQuorum(c: EntryContext, half: string, [stores, all, entry, needed]: readonly string[]): string | null {
  const m = majorities(leaderOf(c)!.region, durableVoters(c)).find((one) => one.half === half);
  return firstWrong(isGoal(c, entry), wrong(m?.stores.length === Number(all) && m.needed === Number(needed) && m.got.length < m.needed, `${m?.needed} of ${m?.stores.length}`), sameStores(stores, m!.got, "on disk"));
}

const isDown = (c: EntryContext, id: number) => !c.truth.store(id).up;

const commitChanges = [Bug.COMMIT_OLDER_TERMS, Bug.COMMIT_NEEDS_ALL, Bug.ACCEPT_OLD_REPLIES, Bug.RAISE_MATCH_INDEX] as const;

const isKnown = (c: EntryContext): boolean => c.entry.index <= c.peer.commit;

export const commitForms: readonly Form<EntryContext>[] = [
  // Titles.
  { form: "Why is entry {n} committed?", check: (_, c) => wrong(isKnown(c) && (c.truth.isUnsafe || isCommitted(c)), "it is not") },
  { form: "Why is entry {n} not committed?", check: (_, c) => wrong(!isCommitted(c), "a leader has committed it") },
  { form: "Why is entry {n} not committed on {store}?", check: (_, c) => wrong(!isKnown(c), "it is") },
  {
    form: "Why does {store} not know that entry {n} is committed?",
    check: (_, c) => firstWrong(wrong(!isKnown(c), "it knows"), wrong(isCommitted(c), "no leader has committed it")),
  },
  // Changed rules.
  { form: "This run does not commit by Raft’s rule.", check: (_, c) => wrong(commitChanges.some((change) => c.truth.follows(change)), "it does") },
  {
    form: "{store}’s commit index has reached it. With the changed rule, a leader may have committed a different entry {n}.",
    check: (_, c) => firstWrong(wrong(isKnown(c), "it has not"), wrong(c.truth.follows(Bug.IGNORE_PREV_LOG_TERM), "the logs match")),
  },
  ...commitChanges.map((change): Form<EntryContext> => ({
    form: bugDescriptions[change].effect,
    check: (_, c) => wrong(c.truth.follows(change), "that rule is not changed"),
  })),
  // Committed.
  ...(["has", "have"] as const).flatMap((verb) => [
    {
      form: `{stores} ${verb} it on disk, which is a majority of the {n} voters.`,
      check(args: readonly string[], c: EntryContext) {
        const region = (leaderOf(c) ?? c.peer).region;
        // After a disk was lost, another entry with this index may have been committed and compacted.
        if (c.truth.isUnsafe && c.truth.now.stores.some((s) => (findPeer(s, c.regionId)?.firstIndex ?? 0) > c.entry.index)) return null;
        // A store that has just deleted its peer may still have it on disk.
        const durable = c.truth.holders(c.regionId, c.entry).filter((id) => voters(region).includes(id) && parseStores(args[0]).includes(id));
        return firstWrong(sameStores(args[0], durable, "on disk"), wrong(Number(args[1]) === voters(region).length, `${voters(region).length} voters`), wrong(durable.length >= quorum(voters(region).length), "no majority"));
      },
    },
    {
      form: `{stores} ${verb} it on disk, which is a majority of both the old and the new voters.`,
      check(args: readonly string[], c: EntryContext) {
        const region = (leaderOf(c) ?? c.peer).region;
        const durable = c.truth.holders(c.regionId, c.entry).filter((id) => votersAll(region).includes(id) && parseStores(args[0]).includes(id));
        return firstWrong(sameStores(args[0], durable, "on disk"), wrong(votersOld(region).length > 0 && hasQuorum(majorities(region, durable)), "no majority of both"));
      },
    },
  ]),
  {
    form: "{store} has it on disk, the only voter.",
    check: ([store], c) => firstWrong(sameStores(store, voters((leaderOf(c) ?? c.peer).region), "voters"), wrong(c.truth.holders(c.regionId, c.entry).includes(Number(store.slice(1))), "not on disk")),
  },
  {
    form: "A majority of the voters had it on disk when it was committed.",
    // Invariants are checked by core/check; here, the entry must really be committed.
    check: (_, c) => wrong(isCommitted(c), "it is not committed"),
  },
  // Committed, but unknown to the store.
  {
    form: "An entry {n} is committed, but {store} does not know yet whether its own is the same.",
    check: ([n], c) => wrong(c.truth.facts.commitsAt(c.regionId, Number(n)).length > 0 && c.peer.commit < c.entry.index, "it is not committed"),
  },
  {
    form: "Another entry {n} is committed, of term {n}. {store} will drop this one.",
    check([n, term, store], c) {
      const later = findPeer(c.truth.later.stores.find((s) => `S${s.id}` === store), c.regionId);
      return firstWrong(
        wrong(c.truth.facts.isCommitted(c.regionId, { index: Number(n), term: Number(term) }) && Number(term) !== c.entry.term, "no such entry is committed"),
        wrong(c.truth.isUnsafe || !later || later.commit < Number(n) || findEntry(later, Number(n))?.term !== c.entry.term, `${store} commits its own entry`),
      );
    },
  },
  {
    form: "A leader has committed it, and another leader a different entry {n}, of term {n}. Raft’s rules never allow that.",
    check([n, term], c) {
      const other = { index: Number(n), term: Number(term) };
      return firstWrong(
        wrong(isCommitted(c), "it is not committed"),
        wrong(other.term !== c.entry.term && c.truth.facts.isCommitted(c.regionId, other), "no such entry is committed"),
      );
    },
  },
  {
    form: "{store} is down, and stores do not have to save what is committed. A leader will tell it again.",
    check: ([store], c) => firstWrong(wrong(isDown(c, Number(store.slice(1))), "it is up"), wrong(isCommitted(c), "it is not committed")),
  },
  {
    form: "Another term’s leader has committed it. {store} leads term {n}, and has not committed that far yet.",
    check: ([store, term], c) =>
      firstWrong(
        isLeader(c, store),
        wrong(isCommitted(c), "it is not committed"),
        wrong(leaderOf(c)?.term === Number(term) && leaderOf(c)!.commit < c.entry.index, "the leader has another term or commit index"),
      ),
  },
  { form: "There is no leader that could tell it.", check: (_, c) => firstWrong(wrong(!leaderOf(c), "there is a leader"), wrong(isCommitted(c), "it is not committed")) },
  {
    form: "A message that says so reaches {store} in {time}.",
    check([store, time], c) {
      const id = Number(store.slice(1));
      if (c.truth.isTooLate(time) || isGoneSoon(c, id)) return null;
      const due = c.truth.future.find((e) => e.body.case === "committed" && Number(e.storeId) === id && Number(e.body.value.regionId) === c.regionId && Number(e.body.value.index) >= c.entry.index);
      const sent = deliveries(c, (m) => m.to === id && m.commit >= c.entry.index);
      return firstWrong(
        wrong(isCommitted(c), "it is not committed"),
        wrong(sent.some((t) => sameDelay(time, t, c.truth.now.timeMicros, "") === null), "no such message arrives then"),
        // In a newer term, the message would be ignored.
        wrong(due !== undefined || findPeerOn(c.truth.later, id, c.regionId)?.term !== c.peer.term, `${store} does not learn it`),
      );
    },
  },
  {
    form: "A message that says so reaches {store} in {time}, and counts if {store} has entry {n} of term {n} by then.",
    check([store, time, , index, term], c) {
      const id = Number(store.slice(1));
      if (c.truth.isTooLate(time) || isGoneSoon(c, id)) return null;
      const sent = deliveries(c, (m) => m.to === id && m.commit >= c.entry.index && m.index === Number(index) && m.logTerm === Number(term));
      return firstWrong(
        wrong(isCommitted(c), "it is not committed"),
        wrong(sent.some((t) => sameDelay(time, t, c.truth.now.timeMicros, "") === null), "no such message arrives then"),
        wrong(findEntry(c.peer, Number(index))?.term !== Number(term), `${store} has that entry already`),
      );
    },
  },
  {
    form: "{store} will tell it with one of its next messages.",
    check: ([store], c) => firstWrong(isLeader(c, store), wrong(isCommitted(c), "it is not committed")),
  },
  // Not committed.
  { form: "There is no leader, and only a leader can commit an entry.", check: (_, c) => wrong(!leaderOf(c), `S${leaderOf(c)?.storeId} leads`) },
  ...["is", "are"].map((verb): Form<EntryContext> => ({
    form: `{stores} ${verb} not running, and without a majority of the voters there can be none.`,
    check: ([stores], c) =>
      firstWrong(
        wrong(parseStores(stores).every((id) => isDown(c, id) || c.truth.store(id).paused), "one of them runs"),
        wrong(!findLeader(c.truth.later, c.regionId), "there is a leader soon, although nobody intervenes"),
      ),
  })),
  {
    form: "{store} leads term {n} and does not have it. {store} will drop it when it receives {store}'s log.",
    check([leads, term, , ], c) {
      const leader = leaderOf(c);
      return firstWrong(isLeader(c, leads), wrong(leader?.term === Number(term), `the term is ${leader?.term}`), wrong(!hasEntry(leader, c.entry), `${leads} has it`));
    },
  },
  {
    form: "It is from term {n}, and a leader counts copies only for entries of its own term. {store} will commit it together with entry {n}, its first of term {n}.",
    check([term, store, index, leads], c) {
      const leader = leaderOf(c)!;
      const goal = goalOf(c);
      // The commit index must jump over the entry to this one, or further.
      const commit = c.truth.future.find((e) => e.body.case === "committed" && Number(e.storeId) === leader.storeId && Number(e.body.value.regionId) === c.regionId && Number(e.body.value.index) >= c.entry.index);
      const reached = commit?.body.case === "committed" ? Number(commit.body.value.index) : Infinity;
      const later = findPeerOn(c.truth.later, leader.storeId, c.regionId);
      return firstWrong(
        isLeader(c, store),
        wrong(c.entry.term === Number(term) && leader.term === Number(leads) && leader.term > c.entry.term, "the terms differ"),
        wrong(goal.index === Number(index), `the first entry of the leader's term is ${goal.index}`),
        wrong(reached >= goal.index || later?.term !== leader.term, `${store} commits only up to ${reached}`),
      );
    },
  },
  {
    form: "It is from term {n}, and a leader counts copies only for entries of its own term. {store} has yet to write its first entry of term {n}.",
    check: ([term, store, leads], c) =>
      firstWrong(isLeader(c, store), wrong(c.entry.term === Number(term) && leaderOf(c)!.term === Number(leads), "the terms differ"), wrong(!goalOf(c), `it has written entry ${goalOf(c)?.index}`)),
  },
  { form: "The leader, {store}, is paused.", check: ([store], c) => firstWrong(isLeader(c, store), wrong(c.truth.store(Number(store.slice(1))).paused, "it is not"), staysUncommitted(c)) },
  // Copies.
  {
    form: "{stores} have {entry} on disk. That is a majority, but {store} does not know it yet.",
    check: ([stores, entry, leader], c) => firstWrong(isGoal(c, entry), sameStores(stores, durableVoters(c), "on disk"), isLeader(c, leader), wrong(hasDurableQuorum(c), "no majority")),
  },
  {
    form: "No voter has {entry} on disk yet; {n} of {n} voters must.",
    check: ([entry, needed, all], c) => firstWrong(isGoal(c, entry), sameStores("", durableVoters(c), "on disk"), isQuorum(c, needed, all)),
  },
  ...["has", "have"].map((verb): Form<EntryContext> => ({
    form: `Only {stores} ${verb} {entry} on disk; {n} of {n} voters must.`,
    check: ([stores, entry, needed, all], c) =>
      firstWrong(isGoal(c, entry), sameStores(stores, durableVoters(c), "on disk"), wrong(!hasDurableQuorum(c), "a majority has it on disk"), isQuorum(c, needed, all)),
  })),
  ...["old", "new"].flatMap((half): Form<EntryContext>[] => [
    { form: `Only {stores} of the {n} ${half} voters have {entry} on disk; {n} must.`, check: (args, c) => lacksQuorum(c, half, args) },
    { form: `Only {stores} of the {n} ${half} voters has {entry} on disk; {n} must.`, check: (args, c) => lacksQuorum(c, half, args) },
    { form: `None of the {n} ${half} voters has {entry} on disk; {n} must.`, check: (args, c) => lacksQuorum(c, half, ["", ...args]) },
  ]),
  {
    form: "A majority of both the old and the new voters has {entry} on disk, but {store} does not know it yet.",
    check: ([entry, leader], c) => firstWrong(isGoal(c, entry), isLeader(c, leader), wrong(hasDurableQuorum(c), "no majority")),
  },
  { form: "{store} will send {entry} to {stores} after the next heartbeat.", check: ([leader, entry, stores], c) => firstWrong(isGoal(c, entry), isLeader(c, leader), isSent(c, stores)) },
  ...["has it too, but is a learner, which does", "have it too, but are learners, which do"].map((words): Form<EntryContext> => ({
    form: `{stores} ${words} not count.`,
    check([stores], c) {
      const region = leaderOf(c)!.region;
      return firstWrong(wrong(parseStores(stores).every((id) => learners(region).includes(id)), "one of them votes"), wrong(parseStores(stores).every((id) => c.truth.holders(c.regionId, goalOf(c)).includes(id)), "one of them does not have it"));
    },
  })),
  {
    form: "The members are changing, so a majority of both the old and the new voters is needed.",
    check: (_, c) => wrong(votersOld(leaderOf(c)!.region).length > 0, "they are not"),
  },
  // The way to a majority.
  { form: "{store}'s response reaches {store} in {time}.", check: ([from, to, time], c) => firstWrong(isLeader(c, to), firstDelivery(c, time, responseFrom(c, from))) },
  { form: "The responses from {stores} are on their way; the first arrives in {time}.", check: ([from, time], c) => firstDelivery(c, time, responseFrom(c, from)) },
  { form: "{store} is writing it to disk, which takes another {time}.", check: ([store, time], c) => firstSync(c, time, store) },
  { form: "{stores} are writing it to disk; the first is done in {time}.", check: ([stores, time], c) => firstSync(c, time, stores) },
  { form: "It reaches {store} in {time}.", check: ([store, time], c) => firstDelivery(c, time, appendTo(c, store)) },
  { form: "It is on its way to {stores}; the first copy arrives in {time}.", check: ([stores, time], c) => firstDelivery(c, time, appendTo(c, stores)) },
  ...["has", "have"].map((verb): Form<EntryContext> => ({
    form: `{stores} ${verb} yet to finish an earlier write to disk.`,
    check: ([stores], c) => wrong(parseStores(stores).every((id) => c.truth.store(id).writes.length > 0), "a disk is idle"),
  })),
  ...["has", "have"].map((verb): Form<EntryContext> => ({
    form: `{stores} ${verb} no data of the region yet, and cannot take entries before that arrives.`,
    check: ([stores], c) => wrong(parseStores(stores).every((id) => c.truth.peer(id, c.regionId)?.uninitialized ?? true), "a store has data"),
  })),
  ...["needs", "need"].map((verb): Form<EntryContext> => ({
    form: `{stores} first ${verb} a snapshot, which is being sent.`,
    check: ([stores], c) => wrong(parseStores(stores).every((id) => findSnapshotTo(c.truth.now, c.regionId, id)), "none is being sent"),
  })),
  ...["{store}'s log differs", "the logs of {stores} differ"].map((logs): Form<EntryContext> => ({
    form: `{store} learns in {time} where ${logs}, and then sends the right entries.`,
    check([leader, time, stores], c) {
      const rejection = (m: Message) => m.type === MessageType.APPEND_RESPONSE && m.reject && parseStores(stores).includes(m.from);
      return firstWrong(isLeader(c, leader), firstDelivery(c, time, rejection), isSent(c, stores));
    },
  })),
  {
    form: "{store} is waiting to hear from {stores} about another append, which shows what to send next.",
    check([leader, stores], c) {
      const messages = c.truth.now.messages.filter((m) => m.regionId === c.regionId && m.term === leaderOf(c)?.term);
      const isUnderway = (type: MessageType, from: string, to: string) =>
        messages.some((m) => m.type === type && `S${m.from}` === from && `S${m.to}` === to);
      const isAwaited = (id: number) =>
        isUnderway(MessageType.APPEND, leader, `S${id}`) || isUnderway(MessageType.APPEND_RESPONSE, `S${id}`, leader);
      return firstWrong(isLeader(c, leader), wrong(parseStores(stores).every(isAwaited), "no such message is on its way"));
    },
  },
  // Obstacles.
  {
    form: "{store} acknowledged entry {n} but does not have it, so it rejects later ones.",
    check([store, n], c) {
      const [id] = parseStores(store);
      const wanted = findEntry(leaderOf(c), Number(n));
      return firstWrong(wrong(leaderOf(c)!.progress.some((p) => p.storeId === id && p.match === Number(n)), "it has not"), wrong(!wanted || !hasEntry(c.truth.peer(id, c.regionId), wanted), "it has it"), staysUncommitted(c));
    },
  },
  ...["is", "are"].flatMap((verb): Form<EntryContext>[] => [
    {
      form: `{stores} ${verb} about to stop, because of a scheduled fault.`,
      check: ([stores], c) =>
        firstWrong(wrong(!c.truth.future.some((e) => e.body.case === "synced" && parseStores(stores).includes(Number(e.storeId)) && !c.truth.stopsSoon(Number(e.storeId))), "it goes on to write"), staysUncommitted(c)),
    },
    { form: `{stores} ${verb} down.`, check: ([stores], c) => firstWrong(wrong(parseStores(stores).every((id) => isDown(c, id)), "one of them is up"), staysUncommitted(c)) },
    { form: `{stores} ${verb} paused.`, check: ([stores], c) => firstWrong(wrong(parseStores(stores).every((id) => c.truth.store(id).paused), "one of them runs"), staysUncommitted(c)) },
  ]),
  ...["cut", "clogged"].map((state): Form<EntryContext> => ({
    form: `The link {store} → {store} is ${state}.`,
    check([from, to], c) {
      const link = c.truth.now.config?.links.find((l) => `S${l.fromStore}` === from && `S${l.toStore}` === to);
      return firstWrong(wrong(state === "cut" ? link?.cut === true : link?.clogged === true, "it is not"), staysUncommitted(c));
    },
  })),
  {
    form: "A filter is in the way: {…} are {…}.",
    check([messages, action], c) {
      const exists = c.truth.now.config!.filters.some((f) => f.action === (action === "held" ? FilterAction.HOLD : FilterAction.DROP));
      // The append for a client's next command does what the heartbeat would have done.
      const addsEntry = (findLeader(c.truth.later, c.regionId)?.lastIndex ?? 0) > leaderOf(c)!.lastIndex;
      const isBypassed = messages.startsWith("heartbeat") && addsEntry;
      return firstWrong(wrong(exists, "there is no such filter"), isBypassed ? null : staysUncommitted(c));
    },
  },
];
