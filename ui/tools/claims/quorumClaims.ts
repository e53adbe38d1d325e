/** What the voters of a region can do, and what would survive the loss of some (model/describe/quorum.ts). */
import { hasQuorum, isJoint, majorities, votersAll } from "../../src/model/state/members";
import { findEntry, findLeader, findPeer, listPeers, listRegions } from "../../src/model/state/regions";
import type { Cluster, Peer } from "../../src/model/state/state";
import { ProgressState } from "../../src/pb/raftcmdpb/v1/raftcmdpb_pb";
import { Bug, FilterAction, MessageType } from "../../src/pb/sessionpb/v1/fault_pb";
import { firstWrong, parseStores, wrong, type Form } from "./forms";
import { hasEntry, type Truth } from "./situation";
import { isBehind } from "./storeFacts";

export interface VoterContext {
  readonly truth: Truth;
  readonly regionId: number;
}

const storeOf = (c: VoterContext, store: string) => c.truth.store(parseStores(store)[0]);
const peerOf = (c: VoterContext, store: string) => findPeer(storeOf(c, store), c.regionId);

/** The leader after a while, if it was elected since then. */
function elected({ truth, regionId }: VoterContext): Peer | undefined {
  const [now, later] = [findLeader(truth.now, regionId), findLeader(truth.later, regionId)];
  return later && later.term > (now?.term ?? 0) ? later : undefined;
}

function isNotElected(c: VoterContext, store: string): string | null {
  const peer = peerOf(c, store)!;
  const winner = elected(c);
  // The sentence is about the voters that the store knows now. It may be about to apply a change that is already committed.
  const isChangeCommitted = c.truth.facts.commitsAt(c.regionId, peer.applied + 1).length > 0 && winner?.region.confVer !== peer.region.confVer;
  return wrong(winner?.storeId !== peer.storeId || isChangeCommitted, "it is elected soon, although nobody intervenes");
}

/** To find where a follower's log ends and to fill it takes a heartbeat, a probe and an append, each with its reply. */
const catchUpMessages = 6;

/** A message that the network delays for long holds up those behind it. The leader may hear from a majority only after the simulated future. */
function isSlow({ truth, regionId }: VoterContext, { storeId, region, progress }: Peer): boolean {
  if ((truth.now.config?.network?.slowPpm ?? 0) > 0) return true;
  const late = truth.now.messages.filter((m) => m.regionId === regionId && m.dueMicros > truth.later.timeMicros - 100_000).map((m) => (m.from === storeId ? m.to : m.to === storeId ? m.from : 0));
  const futureMicros = truth.later.timeMicros - truth.now.timeMicros;
  const delaysCatchUp = truth.now.config!.filters.some(({ action, delayMicros }) => action === FilterAction.DELAY && catchUpMessages * Number(delayMicros) > futureMicros);
  if (delaysCatchUp) late.push(...progress.filter(({ state }) => state === ProgressState.PROBE).map((of) => of.storeId));
  // A snapshot in small chunks may still be on its way then.
  const progressLater = findLeader(truth.later, regionId)?.progress ?? [];
  late.push(...progressLater.filter(({ state }) => state === ProgressState.SNAPSHOT).map((of) => of.storeId));
  if (truth.follows(Bug.COMMIT_NEEDS_ALL)) return votersAll(region).some((id) => late.includes(id));
  const running = votersAll(region).filter((id) => truth.store(id).up && !truth.store(id).paused);
  return hasQuorum(majorities(region, running)) && !hasQuorum(majorities(region, running.filter((id) => !late.includes(id))));
}

/** Reports whether no fault could keep a store's vote from a candidate. */
function isUndisturbed({ truth }: VoterContext, candidate: number, voter: number): boolean {
  const { links, filters } = truth.now.config!;
  const { up, paused, diskFault, crashMoment } = truth.store(voter);
  const between = links.filter((link) => [link.fromStore, link.toStore].every((id) => [candidate, voter].includes(Number(id))));
  const isConnected = filters.length === 0 && !between.some((link) => link.cut || link.clogged);
  return isConnected && up && !paused && !diskFault && !crashMoment;
}

/** Whose votes count: those by the rules of the run, or those by the paper's. */
type Votes = "supporters" | "paperSupporters";

function couldWin(c: VoterContext, store: string, by: Votes): string | null {
  const peer = peerOf(c, store)!;
  const { facts } = c.truth;
  const hasVoted = (id: number) => facts.ballotsOf(id, c.regionId).some((b) => b.isGranted && b.candidate === peer.storeId && b.term === peer.term);
  const votes = facts.logOf(peer)[by].filter((id) => c.truth.store(id).up || hasVoted(id));
  return firstWrong(
    wrong(storeOf(c, store).up && votersAll(peer.region).includes(peer.storeId), "it is no voter"),
    wrong(hasQuorum(majorities(peer.region, votes)), `only S${votes.join(", S")} would vote for it`),
  );
}

function isRefused(c: VoterContext, store: string, by: Votes): string | null {
  const peer = peerOf(c, store)!;
  const supporters = c.truth.facts.logOf(peer)[by];
  const votes = supporters.filter((id) => isUndisturbed(c, peer.storeId, id));
  return firstWrong(
    wrong(votersAll(peer.region).some((id) => !supporters.includes(id)), "every voter would vote for it"),
    wrong(!hasQuorum(majorities(peer.region, votes)), `S${votes.join(", S")} would vote for it`),
  );
}

function loses(c: VoterContext, store: string): string | null {
  const peer = peerOf(c, store)!;
  const isElected = elected(c)?.storeId === peer.storeId && elected(c)!.lastIndex <= peer.lastIndex;
  return firstWrong(isRefused(c, store, "supporters"), wrong(!isElected, "it is elected soon"));
}

export const voterForms: readonly Form<VoterContext>[] = [
  { form: "{store}: down", check: ([store], c) => wrong(!storeOf(c, store).up, "it is up") },
  { form: "{store}: paused", check: ([store], c) => wrong(storeOf(c, store).paused, "it is not") },
  { form: "{store}: has no data yet", check: ([store], c) => wrong(peerOf(c, store)?.uninitialized !== false, "it has") },
  {
    form: "{store}: leads and can commit",
    check([store], c) {
      const [now, later] = [peerOf(c, store), findLeader(c.truth.later, c.regionId)];
      const stays = later?.storeId === now?.storeId && later?.term === now?.term;
      return firstWrong(wrong(findLeader(c.truth.now, c.regionId) === now, "it does not lead"), wrong(!stays || isSlow(c, now!) || now!.commit === now!.lastIndex || later!.commit > now!.commit, "it commits nothing"));
    },
  },
  ...["reaches no majority", "no majority can save its entries", "too many voters are in a newer term"].map((reason): Form<VoterContext> => ({
    form: `{store}: leads, but ${reason}`,
    check([store], c) {
      const [now, later] = [peerOf(c, store)!, findLeader(c.truth.later, c.regionId)];
      const isNewer = (id: number) => (c.truth.peer(id, c.regionId)?.term ?? 0) > now.term;
      const voters = votersAll(now.region);
      const helpers = voters.filter((id) => !isNewer(id) && isUndisturbed(c, now.storeId, id));
      const termsMatter = voters.some(isNewer) && !hasQuorum(majorities(now.region, helpers));
      if (reason.includes("newer term") && !termsMatter) return "the voters' terms are not the obstacle";
      // Stores that it no longer reaches have acknowledged entries, or will after their write. These may need only one more.
      const writing = listPeers(c.truth.now, c.regionId).filter((p) => p !== now && p.leader === now.storeId && p.syncedIndex < p.lastIndex);
      const acknowledged = Math.max(now.commit, ...writing.map((p) => p.lastIndex), ...now.progress.filter((p) => p.storeId !== now.storeId).map((p) => p.match));
      const isAnswered = c.truth.now.messages.some((m) => m.to === now.storeId && m.type === MessageType.APPEND_RESPONSE);
      // A fault strikes the next write, and an earlier one may be about to be synced.
      const isSynced = reason.includes("save") && c.truth.now.stores.some((s) => s.writes.some((w) => w.written));
      return firstWrong(wrong(findLeader(c.truth.now, c.regionId) === now, "it does not lead"), wrong(isAnswered || isSynced || later?.storeId !== now.storeId || later.term !== now.term || later.commit <= acknowledged, "it commits an entry"));
    },
  })),
  {
    form: "{store}: will stop at its next sync",
    check([store], c) {
      const { id, writes } = storeOf(c, store);
      const begun = writes.filter((w) => w.written).map((w) => w.id);
      return wrong(!c.truth.future.some(({ body, storeId }) => body.case === "synced" && Number(storeId) === id && !begun.includes(Number(body.value.writeId))), "it goes on");
    },
  },
  { form: "{store}: could not lead: no majority can save its vote", check: ([store], c) => isNotElected(c, store) },
  { form: "{store}: reaches no majority", check: ([store], c) => isNotElected(c, store) },
  { form: "{store}: does not know that it is a voter", check: ([store], c) => wrong(!votersAll(peerOf(c, store)!.region).includes(storeOf(c, store).id), "it does") },
  { form: "{store}: could lead", check: ([store], c) => firstWrong(couldWin(c, store, "supporters"), couldWin(c, store, "paperSupporters")) },
  { form: "{store}: could lead, but only by the changed rule", check: ([store], c) => firstWrong(couldWin(c, store, "supporters"), isRefused(c, store, "paperSupporters")) },
  { form: "{store}: could not lead: its log is behind", check: ([store], c) => firstWrong(loses(c, store), isRefused(c, store, "paperSupporters")) },
  { form: "{store}: could not lead, because of the changed rule", check: ([store], c) => firstWrong(loses(c, store), couldWin(c, store, "paperSupporters")) },
  {
    form: "{store}: leads; not known whether it can commit",
    check([store], c) {
      const peer = peerOf(c, store)!;
      const lacksData = votersAll(peer.region).some((id) => c.truth.peer(id, c.regionId)?.uninitialized !== false);
      return firstWrong(wrong(findLeader(c.truth.now, c.regionId) === peer, "it does not lead"), wrong(c.truth.isUnsafe || lacksData, "nothing is in doubt"));
    },
  },
  { form: "{store}: not known whether it could lead", check: () => "a simulation shows where every log ends" },
  {
    form: "{store}: leads, but cannot commit: the changed rule needs every voter",
    check([store], c) {
      const now = peerOf(c, store)!;
      const later = findLeader(c.truth.later, c.regionId);
      const stays = later?.term === now.term && later.region.confVer === now.region.confVer;
      return firstWrong(
        wrong(findLeader(c.truth.now, c.regionId) === now, "it does not lead"),
        wrong(c.truth.follows(Bug.COMMIT_NEEDS_ALL), "a majority is enough"),
        wrong(!stays || later.commit <= now.lastIndex, "it commits a new entry"),
      );
    },
  },
];

export interface LossContext extends VoterContext {
  readonly lost: readonly number[];
  readonly after: Cluster;
}

const leaderAfter = (c: LossContext) => findLeader(c.after, c.regionId);
const regionOf = (c: LossContext) => listRegions(c.truth.now).find((r) => r.id === c.regionId)!.region;

/** Whether the leader after the loss has the entry that the newest log has now. */
function survives(c: LossContext, index: number): boolean {
  const peers = listPeers(c.truth.now, c.regionId);
  const endOf = (peer: Peer) => c.truth.facts.logOf(peer).end;
  const newest = findLeader(c.truth.now, c.regionId) ?? peers.reduce((a, b) => (isBehind(endOf(a), endOf(b)) ? b : a));
  const entry = findEntry(newest, index);
  // A keyframe has only the end of a long log.
  return !entry || index < (leaderAfter(c)?.entries[0]?.index ?? 0) || hasEntry(leaderAfter(c), entry);
}

/** Whether the leader after the loss has an entry that a store has now; null if that cannot be seen. */
function survivesOf(c: LossContext, store: string, index: number): boolean | null {
  const peer = peerOf(c, store);
  const entry = peer && findEntry(peer, index);
  const leader = leaderAfter(c);
  return !entry || !leader || index < (leader.entries[0]?.index ?? leader.firstIndex) ? null : hasEntry(leader, entry);
}

const isDoomed = (c: LossContext, store: string, index: number) => wrong(c.truth.isUnsafe || survivesOf(c, store, index) !== true, "it survives");

function areLost(c: LossContext, first: number, last: number, holders: string): string | null {
  // What the new leader has compacted since then is not known.
  const indexes = Array.from({ length: last - first + 1 }, (_, i) => first + i).filter((i) => i >= leaderAfter(c)!.firstIndex);
  return firstWrong(wrong(parseStores(holders).every((id) => c.lost.includes(id)), "another store has it"), wrong(indexes.every((i) => !survives(c, i)), "it survives"));
}

export const lossForms: readonly Form<LossContext>[] = [
  {
    form: "Any {n} of the {n} voters can be lost: the others still elect a leader, and committed entries survive.",
    check([spare, count], c) {
      const voters = votersAll(regionOf(c));
      const lost = voters.filter((id) => c.lost.includes(id)).length;
      const commit = Math.max(0, ...c.truth.facts.commits.flatMap(({ region, index }) => (region === c.regionId ? index : [])));
      return firstWrong(wrong(voters.length === Number(count), `there are ${voters.length}`), wrong(lost > Number(spare) || leaderAfter(c) !== undefined, "there is no leader"), wrong(lost > Number(spare) || c.truth.isUnsafe || (leaderAfter(c)?.commit ?? 0) >= commit, "a committed entry is lost"));
    },
  },
  { form: "The region has only one voter, which must not be lost.", check: (_, c) => wrong(votersAll(regionOf(c)).length === 1, "there are others") },
  { form: "The region has only two voters, and neither must be lost.", check: (_, c) => wrong(votersAll(regionOf(c)).length === 2, "there are others") },
  {
    form: "No leader can be elected: only {n} of {n} voters are left, and {n} are needed.",
    check([left, count, needed], c) {
      const voters = votersAll(regionOf(c));
      const others = voters.filter((id) => !c.lost.includes(id));
      return firstWrong(wrong(others.length === Number(left) && voters.length === Number(count) && Number(needed) > Number(left), "there are others"), wrong(!leaderAfter(c) || c.truth.isUnsafe || leaderAfter(c)!.term <= (findLeader(c.truth.now, c.regionId)?.term ?? 0), "there is a new leader"));
    },
  },
  ...["has", "have"].map((have): Form<LossContext> => ({
    form: `It depends on {stores}, which ${have} no data of the region yet.`,
    check: ([stores], c) => wrong(parseStores(stores).every((id) => c.truth.peer(id, c.regionId)?.uninitialized !== false), "it has"),
  })),
  { form: "The members are changing. What the other stores can do depends on how far the change gets.", check: (_, c) => wrong(isUnsettled(c), "they are not") },
  { form: "The other stores still elect a leader.", check: (_, c) => wrong(leaderAfter(c) !== undefined && !c.lost.includes(leaderAfter(c)!.storeId), "there is no leader") },
  { form: "All entries survive.", check: (_, c) => wrong(c.truth.isUnsafe || votersAll(regionOf(c)).every((id) => survivesOf(c, `S${id}`, c.truth.peer(id, c.regionId)?.lastIndex ?? 0) !== false), "the last one of a store is lost") },
  { form: "No entry is sure to survive.", check: () => null },
  { form: "Entries up to {n} survive.", check: ([index], c) => wrong(c.truth.isUnsafe || survives(c, Number(index)), "it is lost") },
  { form: "Entry {n} may be lost: not every store that could be elected has it.", check: () => null },
  { form: "Entries {n} to {n} may be lost: not every store that could be elected has them.", check: () => null },
  { form: "Committed entries survive. The page does not know enough of the logs to judge the others.", check: () => null },
  { form: "The entries of {store} up to {n} survive.", check: ([store, index], c) => wrong(c.truth.isUnsafe || survivesOf(c, store, Number(index)) !== false, "it is lost") },
  { form: "Entry {n} of {store} may be lost: not every store that could be elected has it.", check: () => null },
  { form: "Entries {n} to {n} of {store} may be lost: not every store that could be elected has them.", check: () => null },
  { form: "Entry {n} of {store} is lost: no store that has it can be elected.", check: ([index, store], c) => isDoomed(c, store, Number(index)) },
  { form: "Entries {n} to {n} of {store} are lost: no store that has them can be elected.", check: ([index, , store], c) => isDoomed(c, store, Number(index)) },
  ...["has", "have"].flatMap((have): Form<LossContext>[] => [
    { form: `Entry {n} is lost: only {stores} ${have} it.`, check: ([index, holders], c) => areLost(c, Number(index), Number(index), holders) },
    { form: `Entries {n} to {n} are lost: only {stores} ${have} them.`, check: ([first, last, holders], c) => areLost(c, Number(first), Number(last), holders) },
  ]),
];

function isUnsettled(c: LossContext): boolean {
  const peers = listPeers(c.truth.now, c.regionId);
  const versions = new Set(peers.map((p) => (p.uninitialized ? -1 : p.region.confVer)));
  return isJoint(regionOf(c)) || versions.size > 1 || peers.some((p) => p.entries.some((e) => e.index > p.applied));
}
