/** The built-in lessons, and a run with what they lack, are played in the instrumented build. */
import { readdirSync } from "node:fs";
import { toBinary } from "@bufbuild/protobuf";
import { beforeAll, expect, test } from "vitest";
import "../testing/analyzer";
import { LessonPlayer } from "../../src/lesson/lessonPlayer";
import { keyLines, keyLinesFor, spotsOf, type KeyLine } from "../../src/model/code/keyLines";
import { countAlikeBefore, openEvent, openLatest } from "../../src/model/code/opening";
import { groupBy } from "../../src/model/collections/groupBy";
import type { LoggedEvent } from "../../src/model/eventLog/loggedEvent";
import { partDescriptions } from "../../src/model/inside/parts";
import { LossReason, Role } from "../../src/pb/sessionpb/v1/event_pb";
import { Bug, MessageType } from "../../src/pb/sessionpb/v1/fault_pb";
import { RunSchema, type Run } from "../../src/pb/sessionpb/v1/run_pb";
import type { Tracer } from "../../src/source/code/tracer";
import { readLesson } from "../lessons/lessonFiles";
import { exportRun } from "../lessons/playedRuns";
import type { WasmCluster } from "../lessons/wasmCluster";
import { sources, startTracer, tracesOf } from "../testing/processTracer";
import { TypedRun } from "../testing/typedRun";

const folder = "public/lessons/en";
const lessons = readdirSync(folder).filter((name) => name.endsWith(".md") && name !== "README.md");
const nameOf = (key: KeyLine | undefined): string | undefined => Object.entries(keyLines).find(([, each]) => each === key)?.[0];

let tracer: Tracer;
let typed: TypedRun;
/** For each kind of event, the key lines at which it has opened. */
const opened = new Map<string, Set<string>>();
const ran = new Set<KeyLine>();

beforeAll(async () => {
  tracer = await startTracer();
  typed = await TypedRun.start();
});

function kindOf({ kind, message, event: { body } }: LoggedEvent): string {
  if (body.case === "roleChanged") return `${kind} ${body.value.role === body.value.roleBefore ? "same" : Role[body.value.role]}`;
  if (body.case === "messageLost") return `${kind} ${body.value.reason === LossReason.REFUSED ? "refused" : "on the way"}`;
  return message && (kind === "messageDelivered" || kind === "messageSent") ? `${kind} ${MessageType[message.type]}` : kind;
}

/** Opens the first and the last event of each kind. */
async function openEvents(core: WasmCluster, run: Run): Promise<void> {
  const { eventLog, cluster } = core.state;
  const events = eventLog.events.filter(({ seq, storeId, kind }) => seq <= cluster.seq && storeId > 0 && kind !== "violation");
  const chosen = [...groupBy(events, kindOf).values()].flatMap((alike) => [alike[0], ...alike.slice(1).slice(-1)]);
  const traces = tracesOf(tracer, run);
  for (const event of chosen.sort((a, b) => a.seq - b.seq)) {
    const about = `event ${event.seq}, ${kindOf(event)}`;
    const { events: measured } = (await traces.of(event.step)).measured;
    const alikeBefore = countAlikeBefore(eventLog, event);
    expect(measured.filter((e) => e.kind === event.kind && e.storeId === event.storeId).length, about).toBeGreaterThan(alikeBefore);
    const { trace, turn, storeId, spot, key } = await openEvent(event, alikeBefore, traces);
    expect(storeId, about).toBe(event.storeId);
    const line = nameOf(key) ?? (key ? "origin" : spot ? `in ${spot.call.name}` : "none");
    opened.set(kindOf(event), (opened.get(kindOf(event)) ?? new Set<string>()).add(line));
    for (const each of Object.values(keyLines)) if (spotsOf(each, trace.callsIn(turn, storeId)).length > 0) ran.add(each);
    if (nameOf(key)) expect(keyLinesFor(event), about).toContain(key);
  }
}

test.each(lessons)("%s has the same hash with probes, and each function that it points at has run", async (name) => {
  const lesson = await readLesson(`${folder}/${name}`);
  const { core } = typed;
  const pointing = lesson.steps.flatMap(({ pointsAt }, at) => (pointsAt.some(({ kind }) => kind === "function") ? [at] : []));
  for (const at of new Set([...pointing, lesson.steps.length - 1])) {
    const player = new LessonPlayer(lesson, core, () => {}, { instantly: true });
    core.onWatchMet = (met) => player.watchMet(met);
    await player.start(at);
    player.stop();
    const run = await exportRun(core);
    for (const part of lesson.steps[at].pointsAt.filter((each) => each.kind === "function")) {
      const key: KeyLine = part.isCallSite ? { calls: part.name } : { in: part.name };
      const instant = { step: Number(run.steps), micros: Number(run.nowMicros) + 1 };
      expect(
        await openLatest([key], part.storeId, instant, tracesOf(tracer, run), sources),
        `${part.name} in step ${at + 1}`,
      ).not.toBeNull();
    }
  }
  const run = await exportRun(core);
  const reply = await core.send({ case: "getHash", value: {} });
  expect(reply?.result.value).toMatchObject({ hash: tracer.hash(toBinary(RunSchema, run)) });
  await openEvents(core, run);
});

test("a run with the rarer events opens, too", async () => {
  await typed.elect((config) => (config.bugs = [Bug.PREFER_THE_LONGER_LOG]));
  for (const line of ["put a 1", "transfer S2", "remove S5", "split m", "get a", "disk S3 write-error", "put a 2"]) {
    await typed.type(line);
    await typed.pass(1_500_000);
  }
  await openEvents(typed.core, await exportRun(typed.core));
});

test.each(
  Object.entries({
    ticked: "electionTimer",
    timedOut: "hup",
    "roleChanged PRE_CANDIDATE": "preCandidate",
    "roleChanged CANDIDATE": "candidate",
    "roleChanged LEADER": "leader",
    "roleChanged FOLLOWER": "follower",
    "roleChanged same": "logComparison",
    "messageDelivered PRE_VOTE": "logComparison",
    "messageDelivered VOTE": "logComparison",
    "messageDelivered PRE_VOTE_RESPONSE": "voteCount",
    "messageDelivered VOTE_RESPONSE": "voteCount",
    "messageDelivered APPEND": "previousEntry",
    "messageDelivered APPEND_RESPONSE": "acknowledgement",
    "messageDelivered HEARTBEAT": "heartbeat",
    "messageDelivered HEARTBEAT_RESPONSE": "leaderStep",
    "messageDelivered TIMEOUT_NOW": "hup",
    "messageDelivered SNAPSHOT": "chunkArrival",
    "messageDelivered SNAPSHOT_ACK": "chunkAck",
    "messageSent VOTE": "origin",
    "messageSent APPEND": "origin",
    "messageSent SNAPSHOT": "origin",
    "messageSent PRE_VOTE_RESPONSE": "logComparison",
    "messageSent VOTE_RESPONSE": "logComparison",
    "messageSent APPEND_RESPONSE": "previousEntry",
    "messageLost refused": "admit",
    operationStarted: "proposal",
    operationEnded: "callback",
    progressChanged: "acknowledgement",
    committed: "quorum",
    applied: "apply",
    writeStarted: "batch",
    written: "write",
    synced: "sync",
    regionChanged: "split",
    peerCreated: "newPeer",
    peerDestroyed: "destroy",
    logCompacted: "compaction",
    snapshotProgress: "sender",
    snapshotRestored: "install",
    transferStarted: "transfer",
    storeStarted: "open",
    storeAdded: "open",
    storeCrashed: "stop",
    storeStopped: "stop",
  }),
)("%s has opened at %s", (kind, line) => {
  expect(opened.get(kind)).toContain(line);
});

test("only what happens outside of a store has opened at no line", () => {
  const outside = /^(clockSet|message(Held|Rescheduled|Lost on the way)|store(Paused|Resumed)|operation\w+)$/;
  expect([...opened].flatMap(([kind, lines]) => (lines.has("none") && !outside.test(kind) ? [kind] : []))).toEqual([]);
});

test("each key line has run", () => {
  expect(
    Object.values(keyLines)
      .filter((key) => !ran.has(key))
      .map(nameOf),
  ).toEqual([]);
});

test("the functions that the inside of a store names are in the source", () => {
  const names = Object.values(partDescriptions).flatMap(({ here }) => here);
  expect(names.filter((name) => sources.functionsNamed(name).length === 0)).toEqual([]);
});
