/** The sentences in the list of events (model/describe/events.ts). */
import type { EventKind } from "../../src/model/eventLog/loggedEvent";
import { isLearner } from "../../src/model/state/members";
import { entryFromProto } from "../../src/model/state/reducer/fromProto";
import { findEntry, findPeer, findPeerOn } from "../../src/model/state/regions";
import { applyEvent } from "../../src/model/state/reducer/clusterReducer";
import type { Cluster, Message } from "../../src/model/state/state";
import { describeEntry } from "../../src/model/words/describe/entries";
import type { Body } from "../../src/model/words/why/past";
import { LossReason, Role, type Event, type LogEntry } from "../../src/pb/sessionpb/v1/event_pb";
import { Bug, type Workload } from "../../src/pb/sessionpb/v1/fault_pb";
import { firstWrong, matchForms, parseStores, wrong, type Form } from "./forms";
import { contentForms } from "./messageClaims";
import type { Truth } from "./situation";
import { checksQuorum } from "./storeClaims";

interface EventContext {
  readonly truth: Truth;
  readonly event: Event;
  readonly before: Cluster;
  readonly message: Message | null;
  /** The entry that the store applied, from its log. */
  readonly applied: LogEntry | undefined;
  /** The events of the same step so far. */
  readonly sameStep: readonly Event[];
}

export interface EventForm extends Form<EventContext> {
  readonly kind: EventKind;
}

const hasClients = (workloads: readonly Workload[] = []): boolean => workloads.some(({ clients }) => clients > 0);

function checkLoad(shown: string, workloads: readonly Workload[], { before }: EventContext, wasRunning: boolean): string | null {
  const counts = workloads.flatMap(({ clients }) => clients || []).join();
  return firstWrong(
    wrong(shown.match(/\d+/g)?.join() === counts, `the clients are ${counts}`),
    wrong(hasClients(before.config?.workloads) === wasRunning, wasRunning ? "there was no load" : "there was a load"),
  );
}

/** A form of one kind of event. Its numbers and stores must be those of the event, in this order. */
function of<K extends EventKind>(kind: K, form: string, facts: (body: Body<K>, c: EventContext) => readonly unknown[], more: (args: readonly string[], c: EventContext, body: Body<K>) => string | null = () => null): EventForm {
  return {
    kind,
    form,
    check(args, c) {
      const body = c.event.body.value as Body<K>;
      const expected = facts(body, c).map(String);
      const shown = args.slice(0, expected.length).map((a) => a.replace(/^S(?=\d+$)/, ""));
      return firstWrong(wrong(shown.join() === expected.join(), `it is about ${expected.join(", ")}`), more(args.slice(expected.length), c, body));
    },
  };
}

const storeOf = (_: unknown, c: EventContext) => [c.event.storeId];
const content = (text: string) => wrong(matchForms(contentForms, text).length === 1, "the content has no known form");
const link = (c: EventContext) => [c.message!.from, c.message!.to];
const storeOfPeer = (c: EventContext, id: bigint) => c.before.peerStores.get(Number(id));
const after = (c: EventContext) => applyEvent(c.before, c.event);

function lostBecause(reason: LossReason) {
  return (_: readonly string[], c: EventContext, body: Body<"messageLost">) => {
    const { message: m } = c;
    const receiver = c.before.stores.find((s) => s.id === m!.to);
    return firstWrong(wrong(body.reason === reason, `the reason is ${LossReason[body.reason]}`), wrong(reason !== LossReason.STORE_DOWN || receiver?.up === false, "the store is up"));
  };
}

/** No store's log has the entry any longer. */
const isUnknown = (_: readonly string[], c: EventContext, body: Body<"applied">) =>
  wrong(!c.before.stores.some((s) => findEntry(findPeer(s, Number(body.regionId)), Number(body.index))?.term === Number(body.term)), "a store has the entry");

const causedByTimer = (_: readonly string[], c: EventContext) =>
  wrong(c.sameStep.some((e) => e.storeId === c.event.storeId && (e.body.case === "ticked" || e.body.case === "timedOut")), "no timer has fired");

const peerBefore = (c: EventContext, regionId: bigint) => findPeerOn(c.before, Number(c.event.storeId), Number(regionId))!;

function mayCampaign(_: readonly string[], c: EventContext, body: Body<"ticked">): string | null {
  const peer = peerBefore(c, body.timers[0].regionId);
  return wrong(peer.role !== Role.LEADER && !peer.uninitialized && !isLearner(peer), "it has no election timer");
}

/** The store's log has the entry that it applies, or had it before it was compacted. */
function hasAppended(c: EventContext, { regionId, index, term }: Body<"applied">): boolean {
  const peer = peerBefore(c, regionId);
  return Number(index) <= peer.lastIndex && (findEntry(peer, Number(index))?.term ?? Number(term)) === Number(term);
}

/** The forms of an applied entry, with and without its command. */
function appliedForms(when: string, isAppended: boolean): EventForm[] {
  const facts = (b: Body<"applied">, c: EventContext) => [c.event.storeId, b.index];
  const order = (c: EventContext, b: Body<"applied">) =>
    wrong(hasAppended(c, b) === isAppended, isAppended ? "it has not appended it yet" : "it has appended it before");
  const form = `{store} applies entry {n}${when}`;
  return [
    of("applied", `${form}: {…}`, facts, ([what], c, b) => {
      const command = b.refused ? what.slice(0, what.lastIndexOf(" (no change: ")) : what;
      const actual = c.applied ? describeEntry(entryFromProto(c.applied)) : command;
      return firstWrong(wrong(command === actual, `the entry is "${actual}"`), order(c, b));
    }),
    ...["", " (no change: {…})"].map((refused) =>
      of("applied", form + refused, facts, (args, c, b) => firstWrong(isUnknown(args, c, b), order(c, b))),
    ),
  ];
}

export const eventForms: readonly EventForm[] = [
  of("runStarted", "The run starts with {n} stores and seed {n}", (b) => [b.stores.length, b.config?.seed]),
  of("ticked", "{store} ticks", storeOf),
  of("ticked", "{store} ticks in {n} regions", (b, c) => [c.event.storeId, b.timers.length]),
  of("ticked", "{store} ticks: election timer {n} of {n}", (b, c) => [c.event.storeId, b.timers[0].elapsedTicks, b.timers[0].timeoutTicks], mayCampaign),
  of(
    "ticked",
    "{store} ticks: leader, quorum check {n} of {n}",
    (b, c) => [c.event.storeId, b.timers[0].elapsedTicks, c.before.config?.raft?.electionTicksMin],
    (_, c, b) => checksQuorum(peerBefore(c, b.timers[0].regionId), c.before.config),
  ),
  // Messages.
  ...["a", "an"].map((article) => of("messageSent", `{store} sends {store} ${article} {…}: {…}`, (_, c) => link(c), ([, detail]) => content(detail))),
  of("messageSent", "A copy of the {…} {store} → {store} is sent: {…}", () => [], ([, from, to, detail], c) => firstWrong(wrong(`${from},${to}` === link(c).map((s) => `S${s}`).join(), "other stores"), content(detail))),
  of("messageDelivered", "{store} receives {store}'s {…}: {…}", (_, c) => [...link(c)].reverse(), ([, detail]) => content(detail.replace(/ \(delivered manually\)$/, ""))),
  of("messageLost", "The {…} {store} → {store} is lost: {store} is down", () => [], lostBecause(LossReason.STORE_DOWN)),
  of("messageLost", "The {…} {store} → {store} is lost: the link {store} → {store} is cut", () => [], lostBecause(LossReason.CUT)),
  of("messageLost", "The {…} {store} → {store} is lost because of a filter", () => [], lostBecause(LossReason.FILTER)),
  of("messageLost", "The {…} {store} → {store} is lost by the network", () => [], lostBecause(LossReason.NETWORK)),
  of("messageLost", "The {…} {store} → {store} is refused: {…}", () => [], lostBecause(LossReason.REFUSED)),
  of("messageHeld", "The {…} {store} → {store} waits: the link {store} → {store} is clogged", () => [], (_, c) => wrong(after(c).config!.links.some((l) => l.clogged && link(c).join() === `${l.fromStore},${l.toStore}`), "it is not")),
  of("messageHeld", "The {…} {store} → {store} waits: {store} is paused", () => [], (_, c) => wrong(c.before.stores.find((s) => s.id === c.message!.to)?.paused === true, "it is not")),
  of("messageHeld", "The {…} {store} → {store} is held by a filter", () => []),
  of("messageHeld", "The {…} {store} → {store} is held manually", () => []),
  of("messageRescheduled", "The {…} {store} → {store} is released and arrives in {time}", () => []),
  of("messageRescheduled", "The {…} {store} → {store} is delayed: it arrives in {time}", () => []),
  // Roles.
  of("roleChanged", "{store} becomes leader of term {n}", (b, c) => [c.event.storeId, b.term]),
  of("roleChanged", "{store} becomes leader of term {n} with votes from {…}", (b, c) => [c.event.storeId, b.term], ([votes], c, b) => wrong(parseStores(votes).join() === b.votes.map((id) => storeOfPeer(c, id)!).sort((x, y) => x - y).join(), "other votes")),
  of("roleChanged", "{store} becomes candidate in term {n} and votes for itself", (b, c) => [c.event.storeId, b.term], (_, c, b) => wrong(storeOfPeer(c, b.vote) === Number(c.event.storeId), "it votes for another")),
  of("roleChanged", "{store} starts another election, in term {n}, and votes for itself", (b, c) => [c.event.storeId, b.term], (_, c, b) =>
    wrong(b.roleBefore === Role.CANDIDATE && storeOfPeer(c, b.vote) === Number(c.event.storeId), "it was no candidate, or votes for another"),
  ),
  of("roleChanged", "{store} becomes candidate in term {n} after pre-votes from {…} and votes for itself", (b, c) => [c.event.storeId, b.term]),
  of("roleChanged", "{store}'s election timer fires: it requests pre-votes for term {n}", (b, c) => [c.event.storeId, b.term + 1n], causedByTimer),
  of("roleChanged", "{store} requests pre-votes for term {n}", (b, c) => [c.event.storeId, b.term + 1n]),
  ...["steps down", "returns"].flatMap((verb) => [
    of("roleChanged", `{store} ${verb} to follower in term {n}`, (b, c) => [c.event.storeId, b.term], (_, _c, b) => wrong(b.role === Role.FOLLOWER && (b.roleBefore === Role.LEADER) === (verb === "steps down"), "it had another role")),
    of("roleChanged", `{store} ${verb} to follower in term {n}, with {store} as leader`, (b, c) => [c.event.storeId, b.term, storeOfPeer(c, b.leader)]),
  ]),
  of("roleChanged", "{store} moves to term {n}", (b, c) => [c.event.storeId, b.term]),
  of("roleChanged", "{store} moves to term {n} and votes for {store}", (b, c) => [c.event.storeId, b.term, storeOfPeer(c, b.vote)]),
  of("roleChanged", "{store} moves to term {n}, with {store} as leader", (b, c) => [c.event.storeId, b.term, storeOfPeer(c, b.leader)]),
  of("roleChanged", "{store} learns that {store} leads term {n}", (b, c) => [c.event.storeId, storeOfPeer(c, b.leader), b.term]),
  of("roleChanged", "{store} no longer knows the leader of term {n}", (b, c) => [c.event.storeId, b.term]),
  of("roleChanged", "{store} votes for {store} in term {n}", (b, c) => [c.event.storeId, storeOfPeer(c, b.vote), b.term]),
  of("roleChanged", "{store} clears its vote in term {n}", (b, c) => [c.event.storeId, b.term], (_, c, b) =>
    wrong(b.vote === 0n && b.term === b.termBefore && c.truth.follows(Bug.APPEND_CLEARS_THE_VOTE), "it keeps its vote"),
  ),
  of("roleChanged", "{store} stays {…} in term {n}", (_, c) => [c.event.storeId]),
  // Disks.
  of("writeStarted", "{store} writes {…}", storeOf, (_, _c, b) => wrong(b.peers.length === 0, "it writes raft state")),
  of("writeStarted", "{store} saves term {n}{…}", (b, c) => [c.event.storeId, b.peers[0].term], ([rest], _c, b) => {
    const [{ entries, vote, commit }] = b.peers;
    const [, votes, index] = /^(, its vote)? and commit index (\d+)/.exec(rest) ?? [];
    return wrong(entries.length === 0 && Boolean(votes) === vote > 0n && index === String(commit), "it writes something else");
  }),
  of("writeStarted", "{store} appends {…}", storeOf, ([what], _c, b) => {
    const [first] = b.peers[0].entries;
    return wrong(!first || what.startsWith("entries") || what.startsWith(`entry ${first.index} of term ${first.term}: ${describeEntry(entryFromProto(first))}`), `the first entry is ${first?.index}`);
  }),
  of("written", "{store}'s disk has finished a write that needs no sync", storeOf),
  of("written", "{store}'s disk has finished a write, which a crash before the sync would lose", storeOf, (_, c) => wrong(c.before.stores.find((s) => s.id === Number(c.event.storeId))!.writes[0].syncedDueMicros > 0, "no sync follows")),
  of("synced", "{store}'s disk has synced: {…} are durable", storeOf, ([what], c) => {
    const store = after(c).stores.find((s) => s.id === Number(c.event.storeId))!;
    const parts = [...what.matchAll(/entries up to (\d+)(?: of region (\d+))?/g)];
    return wrong(parts.length > 0 && parts.every(([, index, region]) => findPeer(store, region ? Number(region) : store.peers[0].regionId)?.syncedIndex === Number(index)), "other entries are durable");
  }),
  of("synced", "{store}'s disk has synced, and what it wrote before is durable", storeOf),
  // Logs.
  of("committed", "{store} learns that entry {n} is committed", (b, c) => [c.event.storeId, b.index], (_, _c, b) => wrong(b.index === b.indexBefore + 1n, "several are")),
  of("committed", "{store} learns that entries up to {n} are committed", (b, c) => [c.event.storeId, b.index]),
  ...appliedForms("", true),
  ...appliedForms(" in the same batch that appends it", false),
  of("progressChanged", "{store} updates replication progress: {…}", storeOf),
  ...["matchIndex", "nextIndex"].map((field) =>
    of(
      "progressCorrupted",
      `Somebody changes {store}’s ${field} for {store} from {n} to {n}`,
      (b, c) => [c.event.storeId, b.followerStore, b.indexBefore, b.index],
      (_, _c, b) => wrong(b.isMatch === (field === "matchIndex"), "it is the other index"),
    ),
  ),
  of("logCompacted", "{store} compacts its log: entry {n} is dropped, and the log begins at entry {n}", (b, c) => [c.event.storeId, b.firstIndexBefore, b.firstIndex]),
  of("logCompacted", "{store} compacts its log: entries {n} to {n} are dropped, and the log begins at entry {n}", (b, c) => [c.event.storeId, b.firstIndexBefore, b.firstIndex - 1n, b.firstIndex]),
  // Clients.
  of("operationStarted", "{…} sends {store}: {…}", () => [], ([, to], _c, b) => wrong(to === `S${b.operation!.toStore}` && b.operation!.retryOf === 0n, "another store")),
  of("operationStarted", "{…} retries at {store}: {…}", () => [], ([, to], _c, b) => wrong(to === `S${b.operation!.toStore}` && b.operation!.retryOf > 0n, "another store")),
  of("operationStarted", "{…} waits for a leader: {…}", () => [], (_, _c, b) => wrong(b.operation!.toStore === 0n, "it has a store")),
  of("operationSent", "Client sends {store}: {…}", (b) => [b.toStore]),
  of("operationSent", "Client waits for a leader: {…}", () => [], (_, { before }, b) => {
    const running = before.stores.filter((s) => s.up && !s.paused).flatMap((s) => s.peers);
    const led = running.filter((p) => p.role === Role.LEADER).map((p) => p.regionId);
    const lacksLeader = before.stores.some((s) => s.peers.some((p) => !led.includes(p.regionId)));
    return wrong(b.toStore === 0n && (new Set(led).size !== 1 || lacksLeader), "a store leads the only region");
  }),
  of("operationEnded", "{…} receives the response to {…}", () => []),
  // Stores and regions.
  of("storeCrashed", "{store} crashes; {…}", storeOf, ([what], _c, b) => wrong(what.startsWith("no writes are lost") === (b.batchesLost === 0), `${b.batchesLost} batches are lost`)),
  of("storeStarted", "{store} restarts", storeOf, (_, _c, b) => wrong(b.store!.peers.length === 0, "it has peers")),
  of("storeStarted", "{store} restarts with an empty disk: it has lost every vote and every entry that it acknowledged", storeOf, (_, _c, b) => wrong(b.wiped, "its disk is not empty")),
  of("storeStarted", "{store} restarts, with peers of {n} regions", (b, c) => [c.event.storeId, b.store!.peers.length]),
  of("storeStarted", "{store} restarts with term {n} and its log up to entry {n}", (b, c) => [c.event.storeId, b.store!.peers[0].term, b.store!.peers[0].lastIndex]),
  of("storeStopped", "{store} stops: {…}", storeOf),
  of("storeAdded", "{store} joins the cluster without any peers", storeOf, (_, _c, b) => wrong(b.store!.peers.length === 0, "it has peers")),
  of("storePaused", "{store} is paused: it does not tick, receive or send", storeOf),
  of("storeResumed", "{store} is resumed", storeOf),
  of("timedOut", "{store}'s election timer is fired manually", storeOf),
  of("electionTimeoutSet", "{store}'s election timeout is set to {n} ticks", (b, c) => [c.event.storeId, b.timer?.timeoutTicks]),
  of("faultScheduled", "{store}{…}", storeOf),
  of("clockSet", "{store}'s clock {…}", storeOf),
  of("diskCorrupted", "A byte of {…}'s value on {store}'s disk changes without an error", () => []),
  of("settingsChanged", "Settings {…}", () => []),
  of("settingsChanged", "The network changes: {…}", () => []),
  of("settingsChanged", "Disk speed changes: {…}", () => []),
  of("settingsChanged", "The load stops", () => [], (_, __, { workloads }) => wrong(!hasClients(workloads), "there are clients")),
  of("settingsChanged", "A load starts, with {…}", () => [], ([shown], c, { workloads }) => checkLoad(shown, workloads, c, false)),
  of("settingsChanged", "The load changes, and now has {…}", () => [], ([shown], c, { workloads }) => checkLoad(shown, workloads, c, true)),
  of("violation", "Violation of {…}", () => []),
  of("assumptionViolated", "From here on, Raft's guarantees no longer apply: {…}", () => []),
  of("peerCreated", "{store} creates a peer of region {n}, which waits for a snapshot", (b, c) => [c.event.storeId, b.peer!.region!.id], (_, _c, b) => wrong(b.peer!.uninitialized, "it does not")),
  of("peerCreated", "{store} creates a peer of the new region {n} ({…}), which was split from region {n}", (b, c) => [c.event.storeId, b.peer!.region!.id], ([, parent], _c, b) => wrong(parent === String(b.parentRegionId), "another region")),
  of("peerDestroyed", "{store} deletes its peer of region {n} with its log and keys: {…}", (b, c) => [c.event.storeId, b.regionId]),
  of("regionChanged", "{store} splits region {n} at {…} (entry {n}): it keeps the keys {…}", (b, c) => [c.event.storeId, b.region!.id]),
  of("regionChanged", "{store} changes the members of region {n} (entry {n}): {…}", (b, c) => [c.event.storeId, b.region!.id, b.index]),
  of("snapshotProgress", "{store} starts to send {store} a snapshot of region {n} at entry {n}, {…}", (b, c) => [c.event.storeId, b.toStore, b.regionId, b.index]),
  of("snapshotProgress", "{store} learns that {store} has received {…}", (b, c) => [c.event.storeId, b.toStore]),
  of("snapshotProgress", "{store}'s snapshot to {store} fails after {…}", (b, c) => [c.event.storeId, b.toStore]),
  of("snapshotRestored", "{store} applies the snapshot of region {n} at entry {n}: {…}", (b, c) => [c.event.storeId, b.peer!.region!.id, b.peer!.applied]),
  of("transferStarted", "{store} starts to transfer leadership to {store} and accepts no commands meanwhile", (b, c) => [c.event.storeId, b.toStore]),
];
