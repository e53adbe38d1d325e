import { beforeAll, expect, test } from "vitest";
import { foldsOf } from "../../src/model/code/folds";
import { countAlikeBefore, offeredLines, openEvent, type Opening } from "../../src/model/code/opening";
import { lineOf, linesRun, pathTo } from "../../src/model/code/trace";
import type { LoggedEvent } from "../../src/model/eventLog/loggedEvent";
import { parseRoute } from "../../src/model/navigation/route";
import { Bug, MessageType } from "../../src/pb/sessionpb/v1/fault_pb";
import type { Tracer } from "../../src/source/code/tracer";
import { exportRun } from "../lessons/playedRuns";
import { sources, startTracer, tracesOf } from "../testing/processTracer";
import { TypedRun } from "../testing/typedRun";

let tracer: Tracer;
let typed: TypedRun;

beforeAll(async () => {
  tracer = await startTracer();
  typed = await TypedRun.start();
});

async function openLast(isWanted: (event: LoggedEvent) => boolean): Promise<Opening> {
  const { eventLog } = typed.core.state;
  const event = eventLog.events.findLast(isWanted)!;
  return openEvent(event, countAlikeBefore(eventLog, event), tracesOf(tracer, await exportRun(typed.core)));
}

const textOf = (file: number, line: number): string => sources.index.files[file].text.split("\n")[line - 1].trim();

/** The line at which it opens, and the lines that ran in that call. */
function read({ spot }: Opening): { line: string; ran: string } {
  const { file, line } = lineOf(spot!, sources);
  return { line: textOf(file, line), ran: [...linesRun([spot!.call], file, sources)].map((each) => textOf(file, each)).join("\n") };
}

/** S5 has missed a write, and asks for votes when the leader is gone. */
async function campaignWithShortLog(bugs: Bug[]): Promise<Opening> {
  await typed.elect((config) =>
    Object.assign(config, { bugs, raft: { ...config.raft, preVote: false, checkQuorum: false, leaseReads: false } }),
  );
  for (const line of ["crash S5", "put a 1", "crash S1", "restart S5", "timeout S5"]) {
    await typed.type(line);
    await typed.pass(100_000);
  }
  return openLast(({ kind, message }) => kind === "messageSent" && message?.type === MessageType.VOTE_RESPONSE);
}

test("a refusal that has waited for the disk opens at the comparison of the logs, with only the branch that refuses", async () => {
  const opening = await campaignWithShortLog([]);
  const { line, ran } = read(opening);
  expect(line).toBe("if canVote && r.raftLog.isUpToDate(candLastID) {");
  expect(ran).toContain("Reject: new(true)");
  expect(ran).not.toContain("r.Vote = m.GetFrom()");
  expect(pathTo(opening.spot!).map(({ call }) => call.name)).toEqual([
    "Store.Step",
    "peer.step",
    "peer.stepRaft",
    "raftNode.stepFromPeer",
    "RawNode.Step",
    "raft.Step",
  ]);
});

test("folds hide what did not run and long comments, but no line that ran", async () => {
  const { call } = (await campaignWithShortLog([])).spot!;
  const { file } = lineOf({ call }, sources);
  const folded = foldsOf(call, sources).flatMap(({ first, last }) => Array.from({ length: last - first + 1 }, (_, at) => first + at));
  expect(folded.filter((line) => linesRun([call], file, sources).has(line))).toEqual([]);
  expect(folded.map((line) => textOf(file, line))).toContain("r.Vote = m.GetFrom()");
  expect(new Set(folded).size).toBe(folded.length);
});

test("with a changed rule, the same request opens at that rule, and raft grants the vote", async () => {
  const opening = await campaignWithShortLog([Bug.IGNORE_LOGS_IN_VOTES]);
  expect(read(opening).ran).toContain("case c.Changes.Has(IgnoreLogsInVotes):\nreturn true");
  const { spot } = offeredLines(opening).find(({ label }) => label() === "Compares the logs")!;
  expect(read({ ...opening, spot }).ran).toContain("r.Vote = m.GetFrom()");
});

test.each([
  [[Bug.SEND_BEFORE_SYNC], true],
  [[], false],
])("with the bugs %j, the line of a planted one is offered: %s", async (bugs, isOffered) => {
  await typed.elect((config) => (config.bugs = bugs));
  const opening = await openLast(({ kind, storeId }) => kind === "writeStarted" && storeId === 2);
  const offered = offeredLines(opening).filter(({ label }) => label() === "Planted bug or changed rule");
  expect(offered.map(({ spot }) => read({ ...opening, spot }).line)).toEqual(isOffered ? ["if m.bugs.Has(store.BugSendBeforeSync) {"] : []);
});

test("a step is the same from a snapshot, after another branch, and from the start", async () => {
  await typed.elect();
  await typed.pass(25_000_000);
  const quiet = await exportRun(typed.core);
  await typed.type("crash S1");
  await typed.pass(25_000_000);
  const crashed = await exportRun(typed.core);
  const [fork, end] = [Number(quiet.steps), Number(crashed.steps)];
  expect(fork).toBeGreaterThan(1_500);
  const reference = await startTracer();
  let before;
  for (const [run, step] of [
    [crashed, end],
    [crashed, end - 1],
    [quiet, end - 1],
    [quiet, fork],
    [crashed, fork],
    [crashed, 700],
    [crashed, fork + 600],
  ] as const) {
    const traces = tracesOf(tracer, run, before);
    before = run;
    const fresh = tracesOf(reference, run);
    await fresh.of(0);
    const [got, want] = [await traces.of(step), await fresh.of(step)];
    // Raft ranges over maps, so the order varies.
    const worked = ({ calls }: typeof got): unknown[] =>
      calls
        .filter((c) => c.input && !c.isForViewers)
        .map((c) => [c.storeId, c.name, c.statements.toSorted()])
        .sort();
    expect(worked(got), `step ${step}`).toEqual(worked(want));
    expect(got.measured.turns.map(({ micros }) => micros)).toEqual(want.measured.turns.map(({ micros }) => micros));
  }
});

test.each([
  ["#code/raft/log.go:20", "raft/log.go:20"],
  ["#code/raft/log.go%3A20).", "raft/log.go:20"],
  ["#code/core/store/peer.go", "core/store/peer.go:1"],
  ["#code/raft/log.go:0", "raft/log.go:1"],
  ["#code/raft/nothing.go:3", undefined],
  ["#code/constructor", undefined],
])("the address %s leads to %s", (hash, wanted) => {
  const route = parseRoute(hash);
  const line = route.kind === "code" ? sources.lineAt(route.address) : null;
  expect(line && sources.addressOf(line)).toBe(wanted);
});

test("a function's name is an address, and a method leads to the definition of its own type", () => {
  const { file, line } = sources.lineAt("raftLog.maybeAppend")!;
  expect(textOf(file, line)).toMatch(/^func \(l \*raftLog\) maybeAppend\(/);
  // The store has a raftLog.append, too.
  const { definition } = sources.referenceAt(file, sources.index.files[file].text.indexOf("l.append(a.entries") + 4)!;
  expect(sources.index.files[definition.file].name).toBe("raft/log.go");
  expect(textOf(definition.file, definition.line)).toMatch(/^func \(l \*raftLog\) append\(/);
});
