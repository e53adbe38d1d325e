/** The sentences of a live cluster's history, and what must have happened for each to be true. */
import { PeerRole } from "../../../src/pb/metapb/v1/metapb_pb";
import { PeerOrigin, Role, SnapshotStage } from "../../../src/pb/sessionpb/v1/event_pb";
import { parseStores, wrong, type Form } from "../forms";
import type { Fact, Outage, RunTruth, Span } from "./runTruth";

export interface HistoryContext {
  readonly truth: RunTruth;
  /** When the entry begins and ends, and the time that the sentence names; 0 if it names none. */
  readonly from: number;
  readonly to: number;
  readonly namedMicros: number;
  /** When the last one of its repetitions begins. */
  readonly lastFrom: number;
  /** The stores that did not run or answer. */
  readonly storeIds: readonly number[];
  readonly isOngoing: boolean;
  /** How far a time may be off: Infinity if clocks were set. */
  readonly errorMicros: number;
}

/** Outages that begin, or end, this close together share an entry. */
const togetherMicros = 10_000_000;
/** A store that has no reason to send is only missed when it is next asked, and only heard again then. */
const noticeMicros = 3_000_000;
/** The shortest election timeout of the generated runs is longer. */
const silenceMicrosMin = 200_000;

const around = ({ errorMicros }: HistoryContext, from: number, to = from): Span => [from - errorMicros, to + errorMicros];
const during = (c: HistoryContext): Span => around(c, c.from, c.to);
const storeOf = (text: string): number => parseStores(text)[0];
const regionOf = (where: string): number => Number(/region (\d+)/.exec(where)?.[1] ?? 0);
const unitMicros: Readonly<Record<string, number>> = { ms: 1e3, s: 1e6, min: 60e6, h: 3600e6 };
export const spanOf = (text: string): number =>
  [...text.matchAll(/([\d.]+) (\w+)/g)].reduce((sum, [, n, unit]) => sum + Number(n) * unitMicros[unit], 0);

const each = (stores: readonly number[], holds: (id: number) => boolean, problem: string): string | null =>
  wrong(stores.every(holds), `that is not true of S${stores.find((id) => !holds(id))}: ${problem}`);

const hadOutage = (c: HistoryContext, id: number, span: Span, kind?: Outage["kind"]): boolean =>
  c.truth.outagesIn(id, span).some((o) => !kind || o.kind === kind);

function happened(c: HistoryContext, matches: (fact: Fact) => boolean): string | null {
  const [from, to] = during(c);
  return wrong(
    c.truth.facts.some((fact) => fact.micros >= from && fact.micros <= to && matches(fact)),
    "nothing like it has happened then",
  );
}

function checkStart([stores]: readonly string[], c: HistoryContext): string | null {
  const [from, to] = around(c, c.from, c.from + togetherMicros);
  return each(
    parseStores(stores),
    (id) => c.truth.starts.some((s) => s.storeId === id && s.micros >= from && s.micros <= to),
    "it did not start then",
  );
}

function checkSilence([stores]: readonly string[], c: HistoryContext): string | null {
  const span = around(c, c.from, c.from + noticeMicros);
  return each(
    parseStores(stores),
    (id) => hadOutage(c, id, span) || c.truth.wasSilent(id, 0, span, silenceMicrosMin),
    "it was heard by all",
  );
}

/** when: the time of the sentence, if it has one. */
function checkElection(store: string, where: string, c: HistoryContext, when?: number): string | null {
  // If the winner's journal is missing, the time is that at which another store has learned of it.
  const [from, to] = when === undefined ? during(c) : around(c, when - roundingMicros, when + roundingMicros);
  return wrong(
    c.truth.became(Role.LEADER, storeOf(store), regionOf(where), [from - noticeMicros, to]).length > 0,
    "it was not elected then",
  );
}

/** Durations of ten seconds and more are whole seconds. */
const roundingMicros = 500_000;

function checkStepDown(store: string, where: string, c: HistoryContext): string | null {
  const stepDowns = c.truth.became(Role.FOLLOWER, storeOf(store), regionOf(where), during(c));
  return wrong(
    stepDowns.some(({ change, trigger }) => change.roleBefore === Role.LEADER && trigger === "timer"),
    "it did not step down for that reason",
  );
}

function checkCount(count: string, c: HistoryContext): string | null {
  const elected = c.truth.became(Role.LEADER, 0, 0, [-Infinity, c.to + c.errorMicros]).length;
  return wrong(elected >= Number(count), `there were only ${elected}`);
}

function checkMember(store: string, region: string, c: HistoryContext, roles: readonly (PeerRole | undefined)[]): string | null {
  // A store that was down applies a change late, and its journal may be the only one.
  return happened({ ...c, from: -Infinity }, ({ event: { body } }) => {
    const changed = body.case === "regionChanged" ? body.value.region : undefined;
    return changed?.id === BigInt(region) && roles.includes(changed.peers.find((p) => Number(p.storeId) === storeOf(store))?.role);
  });
}

const voterRoles = [PeerRole.VOTER, PeerRole.INCOMING_VOTER];
const learnerRoles = [PeerRole.LEARNER, PeerRole.DEMOTING_VOTER];
const goneRoles = [undefined, PeerRole.LEAVING_VOTER];

/** Each of the stores must have got one of the roles, in so many regions altogether. */
function checkMembers(stores: string, count: string, c: HistoryContext, roles: readonly (PeerRole | undefined)[]): string | null {
  const regionIds = [...new Set(c.truth.roles.map(({ regionId }) => String(regionId)))];
  const counts = parseStores(stores).map((id) => regionIds.filter((region) => !checkMember(`S${id}`, region, c, roles)).length);
  return wrong(!counts.includes(0) && counts.reduce((sum, n) => sum + n) >= Number(count), `they did in ${counts.join()} regions`);
}

const checkMoves = (count: string, from: string, to: string, c: HistoryContext): string | null =>
  checkMembers(from, count, c, goneRoles) ?? checkMembers(to, count, c, voterRoles);

function checkRetired(store: string, c: HistoryContext): string | null {
  const changes = c.truth.facts.flatMap(({ event: { body } }) => (body.case === "regionChanged" ? [body.value.region!] : []));
  const ascending = changes.toSorted((a, b) => Number(a.regionEpoch!.confVer - b.regionEpoch!.confVer));
  const members = [...new Map(ascending.map((region) => [region.id, region.peers])).values()].flat();
  return wrong(!members.some((p) => Number(p.storeId) === storeOf(store)), "it has a replica");
}

function checkAnySilence(c: HistoryContext, span: Span): string | null {
  const wasSilent = c.truth.starts.some(({ storeId }) => c.truth.wasSilent(storeId, 0, span, silenceMicrosMin));
  return wrong(wasSilent, "all stores were heard");
}

/** A journal must have ended, or a change of leaders or members must have left two stores with nothing to say to each other. */
function checkUnseenEnd(_: readonly string[], c: HistoryContext): string | null {
  const hasEnded = c.truth.outages.some((o) => o.to >= c.from - c.errorMicros);
  const hasNewRoles = c.truth.became(Role.FOLLOWER, 0, 0, during(c)).length > 0;
  const hasNewMembers = happened(c, ({ event }) => event.body.case === "regionChanged") === null;
  return wrong(hasEnded || hasNewRoles || hasNewMembers, "all journals go on, with the same leaders and members");
}

function checkRepetitions([count]: readonly string[], c: HistoryContext): string | null {
  if (c.storeIds.length === 0) return checkAnySilence(c, around(c, c.namedMicros));
  return each(c.storeIds, (id) => c.truth.outagesIn(id, during(c)).length >= Number(count), "it had fewer outages");
}

function checkSnapshot(from: string, to: string, region: string, stage: SnapshotStage, c: HistoryContext): string | null {
  return happened(c, ({ storeId, event: { body } }) => {
    const progress = body.case === "snapshotProgress" ? body.value : undefined;
    return (
      storeId === storeOf(from) &&
      progress?.stage === stage &&
      Number(progress.toStore) === storeOf(to) &&
      progress.regionId === BigInt(region)
    );
  });
}

/** If the journal of the old leader is missing, the time is that at which its order has arrived. */
const isTransfer = ({ storeId, event: { body } }: Fact, from: string, to: string): boolean =>
  body.case === "transferStarted" && storeId === storeOf(from) && Number(body.value.toStore) === storeOf(to);

const isSplit = ({ event: { body } }: Fact, regionId = 0n): boolean =>
  body.case === "peerCreated" && body.value.origin === PeerOrigin.SPLIT && (regionId === 0n || body.value.peer?.region?.id === regionId);

/** A journal that ends with a crash may lack the stop that an error has caused. */
const checkCrash = ([stores]: readonly string[], c: HistoryContext): string | null =>
  each(parseStores(stores), (id) => c.truth.outagesIn(id, around(c, c.from, c.to)).some((o) => o.kind !== "paused"), "it has not crashed");

const checkReturn = (stores: string, c: HistoryContext, at: number): string | null =>
  each(parseStores(stores), (id) => c.truth.ran(id, around(c, at - togetherMicros, at)), "it was not running");

const checkAbsence = ([stores]: readonly string[], c: HistoryContext): string | null =>
  wrong(
    parseStores(stores).some((id) => hadOutage(c, id, [Number.MAX_SAFE_INTEGER, Infinity])),
    "it is running",
  );

const checkCampaigns = (store: string, count: number, where: string, c: HistoryContext): string | null =>
  wrong(c.truth.campaigns(storeOf(store), regionOf(where)) >= count, "it did not campaign so often");

function checkAtLeast(count: string, c: HistoryContext, kind: string): string | null {
  const times = c.truth.facts.filter(({ event }) => event.body.case === kind).length;
  return wrong(times >= Number(count), `there were only ${times}`);
}

export const entryForms: readonly Form<HistoryContext>[] = [
  { form: "{stores} started.", check: checkStart },
  {
    form: "{stores} stopped answering at some time before {clock}.",
    check: ([stores], c) => each(parseStores(stores), (id) => hadOutage(c, id, around(c, c.from, c.namedMicros)), "it was running"),
  },
  { form: "{stores} stopped answering.", check: checkSilence },
  {
    form: "{stores} stopped answering this server.",
    check: ([stores], c) => each(parseStores(stores), (id) => hadOutage(c, id, around(c, c.from, c.from + noticeMicros)), "it was running"),
  },
  {
    form: "{stores} stopped running.",
    check: ([stores], c) =>
      each(parseStores(stores), (id) => hadOutage(c, id, around(c, c.from, c.from + noticeMicros), "paused"), "it was not paused"),
  },
  { form: "{stores} came back at {clock}, after {…}.", check: ([stores], c) => checkReturn(stores, c, c.namedMicros) },
  { form: "{store} is back after {…}.", check: ([store], c) => checkReturn(store, c, c.from) },
  { form: "{stores} are back after {…}.", check: ([stores], c) => checkReturn(stores, c, c.from) },
  { form: "{store} has not come back.", check: checkAbsence },
  { form: "{stores} have not come back.", check: checkAbsence },
  { form: "{store} had probably crashed or been killed: its journal records no shutdown.", check: checkCrash },
  { form: "{stores} had probably crashed or been killed: their journals record no shutdown.", check: checkCrash },
  { form: "{stores} may be down, suspended or cut off.", check: checkAbsence },
  { form: "That happened {n} times, most recently at {clock}.", check: checkRepetitions },
  { form: "That happened at least {n} times, most recently at {clock}.", check: checkRepetitions },
  {
    form: "That overlapped with an outage of {stores}.",
    check: ([stores], c) =>
      each(parseStores(stores), (id) => hadOutage(c, id, around(c, c.from, c.isOngoing ? Infinity : c.to)), "it was running"),
  },
  { form: "That overlapped with a loss of contact between running stores.", check: (_, c) => checkAnySilence(c, during(c)) },
  { form: "The journals do not show how long the contact stayed lost.", check: checkUnseenEnd },
  { form: "No region needs {store}.", check: ([store], c) => checkRetired(store, c) },
  { form: "{store} left its last region at {clock}.", check: ([store], c) => checkRetired(store, c) },
  {
    form: "{store} was replaced by {stores} at {clock}.",
    check: ([store, others], c) => checkRetired(store, c) ?? checkMembers(others, "1", c, voterRoles),
  },
  {
    form: "{stores} had been suspended, or the machine was asleep or overloaded.",
    check: (_, c) => each(c.storeIds, (id) => hadOutage(c, id, during(c), "paused"), "it was not paused"),
  },
  {
    form: "{store} lost contact with {stores}, although they were running.",
    check([store, others], c) {
      const span = around(c, c.from, c.from + togetherMicros);
      const isCut = (id: number): boolean =>
        c.truth.wasSilent(id, storeOf(store), span, silenceMicrosMin) || c.truth.wasSilent(storeOf(store), id, span, silenceMicrosMin);
      return each(
        parseStores(others),
        (id) => isCut(id) && c.truth.ran(id, span) && c.truth.ran(storeOf(store), span),
        "they were in contact, or not running",
      );
    },
  },
  {
    form: "Contact was restored at {clock}, after {span}.",
    check: ([, span], c) =>
      wrong(Math.abs(c.namedMicros - c.lastFrom - spanOf(span)) <= roundingMicros + c.errorMicros, "the times do not fit"),
  },
  { form: "Contact has not been restored.", check: (_, c) => wrong(c.isOngoing, "the entry has ended") },

  { form: "{store} was elected{where}.", check: ([store, where], c) => checkElection(store, where, c) },
  {
    form: "{store} was elected in place of {store}{where}.",
    check: ([store, before, where], c) => checkElection(store, where, c) ?? checkElection(before, where, { ...c, from: -Infinity }),
  },
  {
    form: "{store} was elected {span} later{where}.",
    check: ([store, span, where], c) => checkElection(store, where, c, c.from + spanOf(span)),
  },
  { form: "{store} was elected at {clock}{where}.", check: ([store, , where], c) => checkElection(store, where, c, c.namedMicros) },
  { form: "{store} was seen to lead{where}.", check: ([store, where], c) => checkElection(store, where, { ...c, from: -Infinity }) },
  {
    form: "{store} was seen to lead {span} later{where}.",
    check: ([store, , where], c) => checkElection(store, where, { ...c, from: -Infinity }),
  },
  {
    form: "{store} was seen to lead at {clock}{where}.",
    check: ([store, , where], c) => checkElection(store, where, { ...c, from: -Infinity }),
  },
  {
    form: "{store} handed the leadership to {store}{where}.",
    check: ([from, to, where], c) =>
      happened({ ...c, from: -Infinity }, (fact) => isTransfer(fact, from, to)) ?? checkElection(to, where, c),
  },
  {
    form: "{store} began to hand the leadership of region {n} to {store}, which is not known to have taken over.",
    check: ([from, , to], c) => happened({ ...c, from: -Infinity }, (fact) => isTransfer(fact, from, to)),
  },
  { form: "{store}, which heard from no majority, stepped down{where}.", check: ([store, where], c) => checkStepDown(store, where, c) },
  {
    form: "{store}, which heard from no majority, stepped down {span} later{where}.",
    check: ([store, , where], c) => checkStepDown(store, where, c),
  },
  {
    form: "{store}, which heard from no majority, stepped down at {clock}{where}.",
    check: ([store, , where], c) => checkStepDown(store, where, { ...c, from: c.namedMicros, to: c.namedMicros }),
  },
  { form: "{store} campaigned once without success{where}.", check: ([store, where], c) => checkCampaigns(store, 1, where, c) },
  {
    form: "{store} campaigned {n} times without success{where}.",
    check: ([store, count, where], c) => checkCampaigns(store, Number(count), where, c),
  },
  { form: "There were {n} changes of leader until {clock}.", check: ([count], c) => checkCount(count, c) },
  { form: "{stores} handed the leadership of {n} regions to {stores}.", check: ([, count], c) => checkCount(count, c) },
  { form: "The leaders of {n} regions were seen, but not their elections.", check: ([count], c) => checkCount(count, c) },
  { form: "{n} regions had new leaders within {span}.", check: ([count], c) => checkCount(count, c) },
  { form: "{n} regions had new leaders by {clock}.", check: ([count], c) => checkCount(count, c) },
  {
    form: "Leaders heard from no majority, and stepped down {n} times.",
    check: ([count], c) => wrong(c.truth.became(Role.FOLLOWER, 0, 0, during(c)).length >= Number(count), "fewer did"),
  },

  {
    form: "{store} became a voter of region {n}.",
    check: ([store, region], c) => checkMember(store, region, c, voterRoles),
  },
  {
    form: "{store} became a learner of region {n}.",
    check: ([store, region], c) => checkMember(store, region, c, learnerRoles),
  },
  { form: "{store} left region {n}.", check: ([store, region], c) => checkMember(store, region, c, goneRoles) },
  {
    form: "Region {n} was split at {…}, where the new region {n} begins.",
    check: ([, , region], c) => happened(c, (fact) => isSplit(fact, BigInt(region))),
  },
  { form: "There were {n} splits within {span}.", check: (_, c) => happened(c, (fact) => isSplit(fact)) },
  {
    form: "{store} sent {store} a snapshot of region {n}.",
    check: ([from, to, region], c) => checkSnapshot(from, to, region, SnapshotStage.DONE, c),
  },
  {
    form: "A snapshot of region {n} from {store} to {store} failed: {…}.",
    check: ([region, from, to], c) => checkSnapshot(from, to, region, SnapshotStage.FAILED, c),
  },
  { form: "{store} became a voter of {n} regions.", check: ([store, count], c) => checkMembers(store, count, c, voterRoles) },
  { form: "{store} became a learner of {n} regions.", check: ([store, count], c) => checkMembers(store, count, c, learnerRoles) },
  { form: "{store} left {n} regions.", check: ([store, count], c) => checkMembers(store, count, c, goneRoles) },
  {
    form: "{store} has replaced {store}{where}.",
    check: ([to, from, where], c) => checkMoves(/(\d+) regions/.exec(where)?.[1] ?? "1", from, to, c),
  },
  { form: "A balance moved {n} replicas from {stores} to {stores}.", check: ([count, from, to], c) => checkMoves(count, from, to, c) },
  {
    form: "A balance moved a replica of region {n} from {store} to {store}.",
    check: ([region, from, to], c) => checkMember(from, region, c, goneRoles) ?? checkMember(to, region, c, voterRoles),
  },
  { form: "A balance added {n} replicas on {stores}.", check: ([count, stores], c) => checkMembers(stores, count, c, voterRoles) },
  { form: "A balance added a replica of region {n} on {store}.", check: ([region, store], c) => checkMember(store, region, c, voterRoles) },
  { form: "That took {span}.", check: ([span], c) => wrong(spanOf(span) <= c.to - c.from + roundingMicros, "the entry is shorter") },
  { form: "{n} membership changes undid each other.", check: ([count], c) => checkAtLeast(count, c, "regionChanged") },
  { form: "{n} snapshots were sent to {stores}.", check: ([count], c) => checkAtLeast(count, c, "snapshotProgress") },
  { form: "{n} snapshots for {stores} failed.", check: ([count], c) => checkAtLeast(count, c, "snapshotProgress") },
  {
    form: "{n} transfers of a leadership are not known to have succeeded.",
    check: ([count], c) => checkAtLeast(count, c, "transferStarted"),
  },
];
