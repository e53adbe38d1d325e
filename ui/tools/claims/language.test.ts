/** Plays a run with many kinds of faults, and puts all of it into words: first in English, and then in the pseudo-language. */
import { create, fromBinary, toBinary } from "@bufbuild/protobuf";
import { afterAll, beforeAll, expect, test } from "vitest";
import { eventSentence } from "../../src/model/words/describe/events";
import { readCatalog } from "../gettext/catalogs";
import { activate, english } from "../../src/i18n";
import { WasmCluster } from "../lessons/wasmCluster";
import { commandActions } from "../../src/model/command/commandActions";
import { parseCommand } from "../../src/model/command/parseCommand";
import * as words from "../../src/model/words/describe";
import { findCommitBlockers } from "../../src/model/words/describe/commitBlockers";
import { describeLoss, describeVoter } from "../../src/model/words/describe/quorum";
import { describeRegionRecovery, recoveryTitle } from "../../src/model/words/describe/recovery";
import { redundancy } from "../../src/model/words/describe/redundancy";
import { describeCluster } from "../../src/model/words/describe/summary";
import { eventContext, LoggedEvent } from "../../src/model/eventLog/loggedEvent";
import { describePart, insideModel } from "../../src/model/inside/insideModel";
import { loopFromItems } from "../../src/model/inside/loop";
import { partNames } from "../../src/model/inside/parts";
import { itemsAt, positionOf, type PastEvents } from "../../src/model/inside/position";
import { latestRound } from "../../src/model/inside/round";
import { readLogs } from "../../src/model/logTable/storeLogs";
import { applyEvent } from "../../src/model/state/reducer/clusterReducer";
import { listRegions } from "../../src/model/state/regions";
import { noCluster, type Cluster } from "../../src/model/state/state";
import type { Answer } from "../../src/model/words/why/answer";
import { Past } from "../../src/model/words/why/past";
import { questionsAbout } from "../../src/model/words/why/questions";
import { InsideSchema, type Inside } from "../../src/pb/insidepb/v1/insidepb_pb";
import { Bug } from "../../src/pb/sessionpb/v1/fault_pb";
import { ConfigSchema } from "../../src/pb/sessionpb/v1/run_pb";
import {
  HistorySchema,
  StepUnit,
  VerdictKind,
  VerdictSchema,
  type RecoveryResult,
  type Verdict,
} from "../../src/pb/sessionpb/v1/session_pb";
import { layoutTable } from "../../src/view/pictures/logTable/tableLayout";
import { analyzer } from "../testing/analyzer";

const { predict } = analyzer;

declare function raftplayCheckHistory(history: Uint8Array): Uint8Array;

/** Commands as users type them. A number lets that many milliseconds pass. */
const script = [
  [
    "get city",
    "timeout S1",
    1000,
    "put city Kyoto",
    30,
    200,
    "get city --log",
    "get city --stale",
    "scan a z",
    "seek z",
    "delete town",
    200,
  ],
  ["put city Oslo if city = Rome", "@S1 get city", "@S2 put city Kyoto", "status S2", 200],
  ["crash S2", "put city Rome", 20, 1500, "restart S2", 500, "pause S3", 500, "resume S3", "timeout S4", 1500],
  ["crash S5 before sync", "disk S4 full", "clock S1 2x +1s", "put town Oslo", 2500, "heal", 3000],
  ["cut S1 S2", "clog S3 > S4", "loss 20% S1 > S5", "lose append-response from S2", "put town Rome", 1500, "heal", 2000],
  ["add learner S6", 1000, "compact", 500, "promote S6", 1000, "change remove S5 demote S4 --explicit", 1000, "leave", 1000],
  ["split m", 1500, "put town Kyoto", "#1 put town Oslo", 500, "transfer S1", 1000, "put city Kyoto", 500],
  // With the planted bug, the old leader answers with the old value.
  ["partition S1 | S2 S3 S4 S5 S6", "timeout S2", 300, "@S2 put city Rome", 300, "@S1 get city", "@S1 put city Oslo", 300, 6000],
  ["heal", "clients registers 2", 500, "clients off", 1000, "crash S3", "restart S3 --wiped", 2000, "crash S1", "crash S2", 3000],
].flat();

/** What is the same in every language: commands, keys and values, names and units. */
const untranslated = new Set(
  [
    "put get delete scan seek status if absent log stale split compact transfer add learner promote demote remove change leave explicit",
    "city town Kyoto Oslo Rome a m z r registers",
    "S ms s B KiB",
    // Lists come from Intl, which takes the pseudo-language for English.
    "and",
  ].flatMap((line) => line.split(" ")),
);

const events: LoggedEvent[] = [];
/** By the number of events before each. */
const states: Cluster[] = [noCluster];
/** The states at which the script has waited. */
const moments: Cluster[] = [];
const insides: Inside[] = [];
const recoveries: RecoveryResult[] = [];
let verdict: Verdict;

async function type(core: WasmCluster, line: string): Promise<void> {
  const { cluster, hello } = core.state;
  const regionIds = listRegions(cluster).map((r) => r.id);
  const parsed = parseCommand(line, {
    ...hello!.limits!,
    storeIds: cluster.stores.map((s) => s.id),
    regionIds,
    regionSelected: 1,
    cluster,
  });
  const actions = commandActions(parsed, cluster, 1);
  expect(actions, line).not.toEqual([]);
  for (const action of actions) expect((await core.send({ case: "act", value: { action } }))?.failure, line).toBe("");
}

beforeAll(async () => {
  const core = await WasmCluster.start(new URL("../../build/", import.meta.url));
  const defaults = core.state.hello!.configDefault!;
  const raft = { ...defaults.raft!, checkQuorum: false, leaseReads: false };
  const config = create(ConfigSchema, { ...defaults, raft, seed: 7n, bugs: [Bug.STALE_READ] });
  core.onEvents = (added) => {
    for (const event of added) {
      const before = states[Number(event.seq) - 1];
      const after = (states[Number(event.seq)] = applyEvent(before, event));
      events[Number(event.seq) - 1] = new LoggedEvent(event, eventContext(before, event, after));
    }
  };
  await core.send({ case: "reset", value: { run: { config } } });
  for (const line of script) {
    if (typeof line === "string") {
      await type(core, line);
    } else {
      await core.send({ case: "step", value: { unit: StepUnit.TIME, nowMicros: core.state.status!.nowMicros + BigInt(line * 1000) } });
      moments.push(core.state.cluster);
    }
  }
  for (const withoutHealing of [true, false]) {
    const { result } = (await core.send({ case: "checkRecovery", value: { withoutHealing } }))!;
    if (result.case === "recovery") recoveries.push(result.value);
  }
  const { result } = (await core.send({ case: "getHistory", value: {} }))!;
  if (result.case === "history") verdict = fromBinary(VerdictSchema, raftplayCheckHistory(toBinary(HistorySchema, result.value)));
  const reply = await core.send({ case: "getInside", value: { storeId: 1n, throughStep: BigInt(events[moments[5].seq - 1].step) } });
  insides.push(...reply!.insides.map((bytes) => fromBinary(InsideSchema, bytes)));
});

afterAll(() => activate(english));

function answers(): Answer[] {
  const known = { firstSeq: 1, lastSeq: events.length, eventAt: (seq: number) => events[seq - 1], stateAt: (seq: number) => states[seq] };
  const asked = events.filter(({ group, kind }) => group !== "ticks" && (group !== "heartbeats" || kind === "messageLost"));
  return [
    ...asked.flatMap(({ seq }) => questionsAbout(new Past(known, seq), { kind: "event", seq }, 1)),
    ...moments.flatMap(({ seq, stores }) => stores.flatMap(({ id }) => questionsAbout(new Past(known, seq), { kind: "store", id }, 1))),
  ].map((question) => question.answer());
}

function describeMoment(cluster: Cluster): (string | undefined)[] {
  const { timeMicros, stores } = cluster;
  const regions = listRegions(cluster);
  const { label, detail } = redundancy(cluster, regions)!;
  return [
    label,
    detail,
    describeCluster(cluster, 1),
    ...regions.map(({ region, leader }) => words.describeRegion(region, leader?.storeId ?? 0)),
    ...cluster.messages.flatMap((m) => [words.messageTitle(m), words.messageDetail(m), words.messageStatus(cluster, m, timeMicros)]),
    ...cluster.operations.flatMap((o) => [
      words.describeOperation(o, timeMicros, true),
      o.response ? words.describeResponse(o.response).readDetail : "",
    ]),
    ...stores.flatMap((store) => [
      words.describeStore(store, 1),
      words.describeStoreClock(words.storeName(store.id), store.clock, timeMicros),
      describeVoter(cluster, 1, store.id),
      ...describeLoss(cluster, 1, [1, store.id], predict),
      ...store.peers.flatMap(({ regionId, lastIndex }) => {
        const blockers = findCommitBlockers(cluster, timeMicros, regionId, store.id, lastIndex);
        return blockers ? [blockers.title, ...blockers.sentences] : [];
      }),
    ]),
    ...layoutTable(readLogs(cluster, 1), 1200).rows.flatMap((row) => [...row.cells, ...row.progress].map((cell) => cell?.text)),
  ];
}

function describeInside(cluster: Cluster): string[] {
  const past: PastEvents = { startSeq: 0, eventsBetween: (after, through) => events.slice(after, through).map((e) => e.event) };
  const loop = loopFromItems(itemsAt(insides, positionOf(past, cluster.seq)!));
  const round = latestRound(past, cluster.seq, 1, true);
  const model = insideModel({ cluster, store: cluster.stores[0], regionId: 1, round, loop, missing: null });
  return partNames.map((part) => describePart(model, part));
}

function describeVerdict(): string[] {
  const ofKeys = verdict.keyVerdicts.flatMap((key) => [
    words.formatKeys(key),
    words.describeKeyVerdict(key),
    ...words.splitAtOperations(key.message).map((part) => part.text),
  ]);
  return [words.verdictTitle(verdict.kind), words.describeScope(verdict), ...ofKeys];
}

test("the run has the events that users can cause, and is not linearizable", () => {
  expect(new Set(events.map((e) => e.kind)).size).toBeGreaterThanOrEqual(28);
  expect(verdict.kind).toBe(VerdictKind.VIOLATED);
  expect(recoveries.map((r) => r.recovers)).toEqual([false, true]);
});

test.each<[string, () => (string | undefined)[]]>([
  ["events", () => events.map((e) => eventSentence(e))],
  ["messages, responses, stores, quorums and logs", () => moments.flatMap(describeMoment)],
  ["the inside of a store", () => states.slice(1, moments[5].seq).flatMap(describeInside)],
  ["answers to why", () => answers().flatMap((answer) => [answer.question, ...answer.steps.map((step) => step.sentence)])],
  ["the verdict", describeVerdict],
  ["recoveries", () => recoveries.flatMap((r) => [recoveryTitle(r, moments.at(-1)!), ...r.regions.map(describeRegionRecovery)])],
])("no English word is left in %s after a change of language", (_, describe) => {
  /** A text for each English word. */
  const findEnglish = (): Map<string, string> => {
    const found = describe().flatMap((text = "") => (text.match(/[A-Za-z]+/g) ?? []).map((word): [string, string] => [word, text]));
    return new Map(found.filter(([word]) => !untranslated.has(word)));
  };
  activate(english);
  expect(findEnglish().size).toBeGreaterThan(5);
  activate(readCatalog("en-XA"));
  expect(Object.fromEntries(findEnglish())).toEqual({});
});

test("an answer points at the same stores in English and in Chinese", () => {
  const findStores = (): number[][][] => answers().map((answer) => answer.steps.map((step) => [...new Set(step.storeIds)].sort()));
  activate(english);
  const inEnglish = findStores();
  activate(readCatalog("zh-CN"));
  expect(findStores()).toEqual(inEnglish);
});

test.each(["en-XA", "zh-CN"])("a verdict links to the same operations in English and in %s", (tag) => {
  const findLinks = (): number[] => words.splitAtOperations(verdict.message).flatMap((part) => part.operationId || []);
  activate(english);
  const inEnglish = findLinks();
  expect(inEnglish).not.toEqual([]);
  activate(readCatalog(tag));
  expect(findLinks().sort()).toEqual(inEnglish.sort());
});
