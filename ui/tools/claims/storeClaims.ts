/** A store's tooltip (view/pictures/stage/tooltip/tooltipText.ts), its description, and whether the regions have all their replicas. */
import { hasQuorum, isLearner, majorities, voters } from "../../src/model/state/members";
import { describeMembers } from "../../src/model/words/describe";
import { findEntry, findPeer, findPeerOn, listRegions, type RegionView } from "../../src/model/state/regions";
import type { Peer, Store } from "../../src/model/state/state";
import { describeKeyRange } from "../../src/model/words/describe/names";
import { Role } from "../../src/pb/sessionpb/v1/event_pb";
import { Bug, CrashMoment, DiskFault } from "../../src/pb/sessionpb/v1/fault_pb";
import type { Config } from "../../src/pb/sessionpb/v1/run_pb";
import { firstWrong, parseStores, sameDelay, wrong, type Form } from "./forms";
import { hasEntry, type Truth } from "./situation";

export interface StoreContext {
  readonly truth: Truth;
  readonly regionId: number;
  readonly store: Store;
  readonly peer: Peer | undefined;
}

const equal = (shown: readonly string[], actual: readonly unknown[]) => wrong(shown.join() === actual.join(), `it is ${actual.join(", ")}`);

function votes(c: StoreContext, shown: readonly string[], role: Role): string | null {
  const halves = majorities(c.peer!.region, c.peer!.votes);
  const counts = [...halves.flatMap((m) => [m.got.length, m.stores.length]), ...halves.map((m) => m.needed)];
  return firstWrong(wrong(c.peer!.role === role, "it has another role"), equal(shown, counts));
}

export function checksQuorum(peer: Peer, config: Config | null): string | null {
  return firstWrong(
    wrong(peer.role === Role.LEADER, "it does not lead"),
    wrong(config?.raft?.checkQuorum === true && !config.bugs.includes(Bug.LEASE_WITHOUT_QUORUM), "the check is off"),
    wrong(peer.timer.elapsedTicks < (config?.raft?.electionTicksMin ?? 0), "the check was due earlier"),
  );
}

const fault = (c: StoreContext, wanted: DiskFault) => wrong(c.store.diskFault === wanted, `the fault is ${DiskFault[c.store.diskFault]}`);

/** Whether the store syncs a batch that it has yet to write. */
const syncsAnother = ({ truth, store }: StoreContext) =>
  truth.future.some(({ body, storeId }) => body.case === "synced" && Number(storeId) === store.id && !store.writes.some((w) => w.written && w.id === Number(body.value.writeId)));

/** The lines of a store's tooltip. */
export const storeForms: readonly Form<StoreContext>[] = [
  { form: "Its process is not running. Its disk keeps everything that was synced.", check: (_, c) => wrong(!c.store.up, "it runs") },
  { form: "the disk {…}", check: ([what], c) => wrong(!c.store.up && c.store.stoppedReason === `the disk ${what}`, "it has not stopped for this reason") },
  { form: "paused: it does not tick, receive or send", check: (_, c) => wrong(c.store.paused && !c.truth.future.some((e) => e.body.case === "messageDelivered" && Number(e.storeId) === c.store.id), "it receives messages") },
  { form: "its next write will fail", check: (_, c) => fault(c, DiskFault.WRITE_ERROR) },
  { form: "its next sync will fail", check: (_, c) => fault(c, DiskFault.SYNC_ERROR) },
  { form: "its disk is full: every write fails", check: (_, c) => fault(c, DiskFault.FULL) },
  ...["", "; some unsynced writes will survive", "; its last write will be incomplete"].map((more): Form<StoreContext> => ({
    form: `it will crash after its next batch is written and before it is synced${more}`,
    check: (_, c) => firstWrong(wrong(c.store.crashMoment === CrashMoment.BEFORE_SYNC, "it will not"), wrong(!syncsAnother(c), "it syncs another batch")),
  })),
  { form: "its clock {…}", check: () => null },
  { form: "It has no data.", check: (_, c) => wrong(c.store.peers.length === 0, "it has peers") },
  ...["region", "regions"].map((word): Form<StoreContext> => ({
    form: `It has no peer of region {n}, but of {n} other ${word}.`,
    check: ([region, others], c) => firstWrong(wrong(!c.peer, "it is"), equal([region, others], [c.regionId, c.store.peers.length])),
  })),
  { form: "It has no data of region {n} yet. The leader has to send it a snapshot.", check: ([region], c) => firstWrong(equal([region], [c.regionId]), wrong(c.peer?.uninitialized === true, "it has data")) },
  { form: "a learner, which has no vote", check: (_, c) => wrong(isLearner(c.peer!), "it votes") },
  { form: "election timer at {n} of {n} ticks", check: (args, c) => firstWrong(equal(args, [c.peer!.timer.elapsedTicks, c.peer!.timer.timeoutTicks]), wrong(c.peer!.role !== Role.LEADER, "it leads")) },
  { form: "quorum check at {n} of {n} ticks", check: (args, c) => firstWrong(equal(args, [c.peer!.timer.elapsedTicks, c.truth.now.config?.raft?.electionTicksMin]), checksQuorum(c.peer!, c.truth.now.config)) },
  { form: "{n} of {n} votes, needs {n}", check: (args, c) => votes(c, args, Role.CANDIDATE) },
  { form: "{n} of {n} pre-votes, needs {n}", check: (args, c) => votes(c, args, Role.PRE_CANDIDATE) },
  { form: "{n} of {n} vote, needs {n}", check: (args, c) => votes(c, args, Role.CANDIDATE) },
  { form: "{n} of {n} pre-vote, needs {n}", check: (args, c) => votes(c, args, Role.PRE_CANDIDATE) },
  { form: "{n} of {n} old and {n} of {n} new votes, needs {n} and {n}", check: (args, c) => votes(c, args, Role.CANDIDATE) },
  { form: "{n} of {n} old and {n} of {n} new pre-votes, needs {n} and {n}", check: (args, c) => votes(c, args, Role.PRE_CANDIDATE) },
  // A keyframe does not name the store of a peer that was removed since; the page may still know it.
  { form: "voted for {store} in term {n}", check: (args, c) => equal(args, [c.peer!.vote > 0 ? `S${c.peer!.vote}` : args[0], c.peer!.term]) },
  { form: "asks whether it could win an election, and starts one only then", check: (_, c) => wrong(c.peer!.role === Role.PRE_CANDIDATE && c.truth.now.config?.raft?.preVote === true, "it does not") },
  { form: "log to {n}, committed {n}, applied {n}", check: (args, c) => equal(args, [c.peer!.lastIndex, c.peer!.commit, c.peer!.applied]) },
  { form: "log from {n} to {n}, committed {n}, applied {n}", check: (args, c) => equal(args, [c.peer!.firstIndex, c.peer!.lastIndex, c.peer!.commit, c.peer!.applied]) },
  ...["written", "being written"].map((state): Form<StoreContext> => ({
    form: `{size} ${state}, to be synced in {time}`,
    check: ([, time], c) => firstWrong(wrong(c.store.writes.some((w) => w.written === (state === "written")), "it is not"), wrong(c.store.writes.some((w) => sameDelay(time, w.syncedDueMicros || w.writtenDueMicros, c.truth.now.timeMicros, "") === null), "it takes another time")),
  })),
];

function hasRole({ store, peer, regionId }: StoreContext, role: string): string | null {
  const roles: Readonly<Record<string, boolean>> = {
    leader: peer?.role === Role.LEADER,
    candidate: peer?.role === Role.CANDIDATE,
    "pre-candidate": peer?.role === Role.PRE_CANDIDATE,
    follower: peer?.role === Role.FOLLOWER && !isLearner(peer),
    learner: peer?.role === Role.FOLLOWER && isLearner(peer),
    down: !store.up,
    "waits for a snapshot": peer?.uninitialized === true,
    [`no peer of region ${regionId}`]: !peer,
  };
  return wrong(roles[role], "it has another role");
}

const isPaused = (wanted: boolean, { store }: StoreContext) => wrong(store.paused === wanted, wanted ? "it is not paused" : "it is paused");

/** The store's name, role, term and state, and its role in the list of stores. */
export const titleForms: readonly Form<StoreContext>[] = [
  ...["", ", paused"].flatMap((paused): Form<StoreContext>[] => [
    {
      form: `{store}, {…}, term {n}${paused}`,
      check: ([store, role, term], c) => firstWrong(equal([store, term], [`S${c.store.id}`, c.peer?.term]), hasRole(c, role), isPaused(paused !== "", c)),
    },
    ...["no peer of region {n}", "waits for a snapshot", "down"].map((role): Form<StoreContext> => ({
      form: `{store}, ${role}${paused}`,
      check: ([store], c) => firstWrong(equal([store], [`S${c.store.id}`]), hasRole(c, role.replace("{n}", String(c.regionId))), isPaused(paused !== "", c)),
    })),
  ]),
  { form: "{…} · term {n}", check: ([role, term], c) => firstWrong(equal([term], [c.peer?.term]), hasRole(c, role), isPaused(false, c)) },
  { form: "paused · {…}", check: ([role], c) => firstWrong(hasRole(c, role), isPaused(true, c)) },
  ...["no peer of region {n}", "waits for a snapshot", "down"].map((role): Form<StoreContext> => ({
    form: role,
    check: (_, c) => firstWrong(hasRole(c, role.replace("{n}", String(c.regionId))), isPaused(false, c)),
  })),
];

const onDisk = ({ truth, store }: StoreContext, regionId: number) => findPeerOn(truth.durable, store.id, regionId);

/** How many entries a crash would lose. */
const countUnsynced = (c: StoreContext, peer: Peer) => peer.entries.filter((e) => !hasEntry(onDisk(c, peer.regionId), e)).length;

/** What a crash would lose, in the store's menu. */
export const crashForms: readonly Form<StoreContext>[] = [
  {
    form: "loses no entry or vote: all are synced",
    check: (_, c) =>
      wrong(
        c.store.peers.every((p) => {
          const disk = onDisk(c, p.regionId);
          // A restarted store splits a region again if only the log says so.
          // A vote is never withdrawn within a term. If only the disk seems to have one, it is for a peer that was removed since,
          // whose store the keyframe does not name.
          return !disk || (countUnsynced(c, p) === 0 && disk.term === p.term && (disk.vote === p.vote || p.vote === 0));
        }),
        "it loses something",
      ),
  },
  ...["entry {n}", "entries {n}–{n}", "entries of {n} regions", "its latest term, vote or commit index"].map((what): Form<StoreContext> => ({
    form: `loses ${what} ({size}), which will be synced in {time}`,
    check(args, c) {
      const losing = c.store.peers.filter((p) => countUnsynced(c, p) > 0);
      const firstLost = (p: Peer) => {
        const firstInLog = p.lastIndex - countUnsynced(c, p) + 1;
        const firstMissing = (findPeerOn(c.truth.durable, p.storeId, p.regionId)?.lastIndex ?? 0) + 1;
        // A batch may append entries, and compact them at once.
        return firstMissing < firstInLog && Number(args[0]) === firstMissing ? firstMissing : firstInLog;
      };
      const indexes = losing.flatMap((p) => [firstLost(p), p.lastIndex]);
      const time = args[args.length - 1];
      return firstWrong(
        equal(args.slice(0, -2), what.includes("regions") ? [losing.length] : [...new Set(what.startsWith("entr") ? indexes : [])]),
        wrong(c.store.writes.some((w) => sameDelay(time, w.syncedDueMicros || w.writtenDueMicros, c.truth.now.timeMicros, "") === null), "it takes another time"),
      );
    },
  })),
];

/** A peer's log and the members that it knows, in the inspector. */
export const logForms: readonly Form<StoreContext>[] = [
  { form: "{n}", check: ([synced], c) => equal([synced, "0"], [c.peer!.lastIndex, countUnsynced(c, c.peer!)]) },
  { form: "none", check: (_, c) => equal(["0"], [c.peer!.entries.length]) },
  ...["entry", "entries"].flatMap((word): Form<StoreContext>[] => [
    {
      form: `{n} (a crash would lose {n} ${word})`,
      check: ([synced, lost], c) => equal([synced, lost], [c.peer!.lastIndex - countUnsynced(c, c.peer!), countUnsynced(c, c.peer!)]),
    },
    { form: `none (a crash would lose {n} ${word})`, check: ([lost], c) => equal([lost, lost], [c.peer!.entries.length, countUnsynced(c, c.peer!)]) },
  ]),
  { form: "{store} has compacted entry {n}. Its log begins at entry {n}.", check: (args, c) => equal(args, [`S${c.store.id}`, c.peer!.firstIndex - 1, c.peer!.firstIndex]) },
  { form: "{store} does not have entry {n} at this time.", check: ([, index], c) => wrong(!findEntry(c.peer, Number(index)), "it has it") },
  { form: "Entry 1 compacted on {store}", check: (_, c) => equal(["2"], [c.peer!.firstIndex]) },
  { form: "Entries 1–{n} compacted on {store}", check: ([last], c) => equal([last], [c.peer!.firstIndex - 1]) },
  { form: "The log is empty. A new leader writes the first entry.", check: (_, c) => equal(["0"], [c.peer!.lastIndex]) },
  { form: "The log is empty. Everything up to entry {n} is applied, and compacted.", check: ([last], c) => equal([last, last], [c.peer!.lastIndex, c.peer!.applied]) },
  { form: "{store}: ", check: ([member], c) => wrong(memberPeer(c, member)?.uninitialized === false, "it does not work") },
  { form: "{store}: down", check: ([member], c) => wrong(!c.truth.store(parseStores(member)[0])?.up, "it is up") },
  { form: "{store}: has no peer", check: ([member], c) => wrong(!memberPeer(c, member), "it has one") },
  { form: "{store}: waits for a snapshot", check: ([member], c) => wrong(memberPeer(c, member)?.uninitialized === true, "it has data") },
];

const memberPeer = ({ truth, regionId }: StoreContext, member: string) => truth.peer(parseStores(member)[0], regionId);

/** A region's column in the map. */
export const regionForms: readonly Form<Truth>[] = ["leader {store}", "no leader"].map((leads) => ({
  form: `Region {n}, {…}, ${leads}, {…}, epoch {n}.{n}`,
  check(args, truth) {
    const view = listRegions(truth.now).find((r) => r.id === Number(args[0]));
    if (!view) return "there is no such region";
    const { region, leader } = view;
    return equal(args, [view.id, describeKeyRange(region), ...(leader ? [`S${leader.storeId}`] : []), describeMembers(region), region.version, region.confVer]);
  },
}));

/** Replicas of each region: voters whose store runs and has the region's data. */
function replicas(truth: Truth): readonly { needed: number; got: number }[] {
  return listRegions(truth.now).map(({ id, region }) => ({
    needed: voters(region).length,
    got: voters(region).filter((storeId) => truth.store(storeId).up && findPeer(truth.store(storeId), id)?.uninitialized === false).length,
  }));
}

/** Regions in which no store that runs knows a leader, or too few run to keep one. */
function countLeaderless({ now }: Truth): number {
  const running = now.stores.filter(({ up }) => up);
  const isLed = ({ id, region }: RegionView): boolean => {
    const remaining = now.stores.filter((store) => findPeer(store, id) || region.members.some((m) => m.storeId === store.id));
    const isFollowed = remaining.some((leader) => running.some((store) => findPeer(store, id)?.leader === leader.id));
    return isFollowed && hasQuorum(majorities(region, running.map((store) => store.id)));
  };
  return listRegions(now).filter((view) => !isLed(view)).length;
}

const isFull = (truth: Truth) => wrong(replicas(truth).every((r) => r.got === r.needed), "a replica is missing");

/** Every replica works, and each region has a number of replicas that fits. */
const isFullWith = (fits: (count: number) => boolean) => (_: readonly string[], truth: Truth) =>
  isFull(truth) ?? wrong(replicas(truth).every((r) => fits(r.needed)), "a region has another number of replicas");

export const redundancyForms: readonly Form<Truth>[] = [
  ...["The region is", "All {n} regions are"].map((which) => ({ form: `${which} fully replicated`, check: isFullWith((count) => count >= 3) })),
  ...["The region has", "All {n} regions have"].flatMap((which) => [
    { form: `${which} a single replica`, check: isFullWith((count) => count === 1) },
    { form: `${which} only 2 replicas`, check: isFullWith((count) => count === 2) },
    { form: `${which} fewer than 3 replicas`, check: isFullWith((count) => count < 3) },
  ]),
  {
    form: "Most regions have fewer than 3 replicas",
    check: (_, truth) => isFull(truth) ?? wrong(2 * replicas(truth).filter((r) => r.needed < 3).length > replicas(truth).length, "most have more"),
  },
  { form: "The region has no leader", check: (_, truth) => wrong(countLeaderless(truth) === 1, "it has one") },
  { form: "No leader in {n} of {n} regions", check: (args, truth) => equal(args, [countLeaderless(truth), replicas(truth).length]) },
  { form: "The region lacks a replica", check: (_, truth) => wrong(isFull(truth) !== null, "it does not") },
  {
    form: "{n} of {n} regions lack a replica",
    check([lacking, all], truth) {
      const counts = replicas(truth);
      const usual = counts.map((r) => r.needed).sort((a, b) => a - b)[Math.floor(counts.length / 2)];
      const survived = (count: number) => Math.ceil(count / 2) - 1;
      const missing = counts.filter((r) => r.got < r.needed || survived(r.needed) < survived(usual)).length;
      return equal([lacking, all], [missing, counts.length]);
    },
  },
];
