import { isDeepStrictEqual } from "node:util";
import { create, toBinary } from "@bufbuild/protobuf";
import { beforeAll, expect, test, vi } from "vitest";
import { Dice } from "../../../tools/testing/dice";
import { extendEventLog, startEventLog } from "../../model/eventLog/eventLog";
import { RunSummary } from "../../model/eventLog/runSummary";
import { applyFrame, noSessionState } from "../../model/eventLog/sessionState";
import { noCluster } from "../../model/state/state";
import { EventSchema, KeyframeSchema, type Event, type Keyframe } from "../../pb/sessionpb/v1/event_pb";
import { WorkloadKind, WorkloadSchema } from "../../pb/sessionpb/v1/fault_pb";
import { ActionSchema, ConfigSchema, type Action, type Config, type Run } from "../../pb/sessionpb/v1/run_pb";
import { Future, Pace, StepUnit, type Status } from "../../pb/sessionpb/v1/session_pb";
import { followRun } from "./followRun";
import { ProcessWorker, compileWasm, imitateBrowser, until } from "../../../tools/testing/processWorker";
import { Simulation } from "./simulation";
import { Snapshots } from "./snapshots";
import type { CommandInit, Condition, Viewer } from "../source";

vi.mock("./loadWasm", () => ({ loadWasm: compileWasm }));

beforeAll(() => {
  vi.stubGlobal("navigator", { deviceMemory: 8 });
  return imitateBrowser();
});

/** The same as expect(actual, story).toEqual(expected), which takes long for many objects, even if they are equal. */
function expectEqual(actual: unknown, expected: unknown, story?: string): void {
  if (!isDeepStrictEqual(actual, expected)) expect(actual, story).toEqual(expected);
}

/** A page without a view. */
class Page {
  state = noSessionState;
  simulation!: Simulation;
  readonly conditions: Condition[] = [];
  /** The events since the last call of play. */
  events = new Map<number, Event>();
  keyframe: Keyframe | undefined;
  #played: { to: number; resolve: () => void } | null = null;
  /** Every event at which it was. */
  readonly instants = new Set<number>();

  /** Resolves when the page shows something. */
  readonly ready: Promise<unknown>;

  /** fork: creates the simulation from another one. */
  constructor(fork?: (viewer: Viewer) => Promise<Simulation | null>) {
    const viewer: Viewer = {
      frame: (frame, reset, at) => {
        this.keyframe = frame.keyframe ?? this.keyframe;
        for (const event of frame.events) this.events.set(Number(event.seq), event);
        this.state = applyFrame(this.state, frame, reset, at);
        if (this.#played && this.seq >= this.#played.to) this.#played.resolve();
        this.instants.add(this.seq);
        return this.state;
      },
      update: (known) => (this.state = { ...this.state, ...known }),
      condition: (condition) => this.conditions.push(condition),
      replayed: () => {},
    };
    if (fork) this.ready = fork(viewer).then((simulation) => (this.simulation = simulation!));
    else {
      this.simulation = new Simulation(viewer);
      this.simulation.start();
      this.ready = until(() => this.state.hello);
    }
  }

  static async open(): Promise<Page> {
    const page = new Page();
    await page.ready;
    return page;
  }

  async send(command: CommandInit): Promise<void> {
    const reply = await this.simulation.send(command);
    expect(reply?.failure).toBe("");
  }

  get seq(): number {
    return this.state.cluster.seq;
  }

  /** Plays at least this many events, and pauses. */
  async play(events: number): Promise<void> {
    const to = this.seq + events;
    this.events.clear();
    const played = new Promise<void>((resolve) => (this.#played = { to, resolve }));
    await this.send({ case: "play", value: { pace: Pace.FIXED, speedPpm: 10_000_000n } });
    await played;
    this.#played = null;
    await this.send({ case: "pause", value: {} });
  }

  /** The complete state of the core. */
  async takeKeyframe(): Promise<Uint8Array> {
    const { nowMicros } = this.state.status!;
    await this.send({ case: "getKeyframe", value: {} });
    // The page goes on with the state that it has computed.
    await this.send({ case: "seek", value: { seq: BigInt(this.seq), nowMicros } });
    return toBinary(KeyframeSchema, this.keyframe!);
  }
}

const crash = (storeId: number): Action => create(ActionSchema, { action: { case: "crashStore", value: { storeId: BigInt(storeId) } } });
const restart = (storeId: number): Action => create(ActionSchema, { action: { case: "restartStore", value: { storeId: BigInt(storeId) } } });
const latency = (micros: number): Action =>
  create(ActionSchema, { action: { case: "setNetwork", value: { network: { latencyMicros: BigInt(micros) } } } });

/** Clients keep the cluster busy. */
function busyConfig(page: Page, seed: number, thinkMicros = 100_000n): Config {
  const workload = { kind: WorkloadKind.REGISTERS, clients: 4, objects: 3, thinkMicros, timeoutMicros: 500_000n, attemptsMax: 5 };
  return create(ConfigSchema, { ...page.state.hello!.configDefault!, seed: BigInt(seed), workloads: [create(WorkloadSchema, workload)] });
}

/** Does one of the things that users do. */
async function wander(page: Page, dice: Dice): Promise<string> {
  const { branches, cluster, status } = page.state;
  const seq = 1 + dice.below(Number(status!.headSeq));
  switch (dice.below(10)) {
    case 0:
    case 1:
      await page.play(dice.below(3000));
      return `play to ${page.seq}`;
    case 2: {
      // Reply or not: some actions are not possible now.
      const action = [crash, restart][dice.below(2)](1 + dice.below(5));
      await page.simulation.send({ case: "act", value: { action: dice.below(3) > 0 ? action : latency(1000 * (1 + dice.below(40))) } });
      return `act at ${cluster.seq}`;
    }
    case 3: {
      const branchId = 1 + dice.below(branches.length);
      await page.send({ case: "switchBranch", value: { branchId } });
      return `switch to branch ${branchId}`;
    }
    case 4:
      await page.simulation.send({ case: "step", value: { unit: StepUnit.INTERESTING } });
      return `step to ${page.seq}`;
    case 5: {
      const future = [Future.KEEP, Future.DISCARD, Future.BRANCH][dice.below(3)];
      await page.simulation.send({ case: "seek", value: { seq: BigInt(seq), future } });
      return `seek ${seq}, future ${future}`;
    }
    case 6:
      // Scrubs, faster than the core can follow.
      for (let i = 0; i < 20; i++) void page.send({ case: "seek", value: { seq: BigInt(Math.max(1, seq - i)) } });
      return `scrub from ${seq}`;
    case 7: {
      const second = new Page((viewer) => page.simulation.fork(viewer));
      await second.ready;
      await second.simulation.send({ case: "act", value: { action: crash(1 + dice.below(5)) } });
      await second.play(dice.below(500));
      const id = page.simulation.adopt(second.simulation);
      second.simulation.stop();
      return `compare, and keep branch ${id}`;
    }
    default:
      await page.send({ case: "seek", value: { seq: BigInt(seq) } });
      if (dice.below(2) > 0) await new Promise((resolve) => setTimeout(resolve, 250));
      return `seek ${seq}`;
  }
}

/** Repeats a page's run from its start in another simulation, up to the same instant. */
async function replay(page: Page, reference: Page): Promise<void> {
  const reply = await page.simulation.send({ case: "exportRun", value: {} });
  const run = reply!.result.value as Run;
  await reference.send({ case: "reset", value: { run, restorePosition: true } });
  await reference.send({ case: "seek", value: { seq: BigInt(page.seq), nowMicros: run.nowMicros } });
}

/** The summary of the shown branch is the same as if it had been made of all its events at once. */
async function expectCompleteSummary(page: Page, story: string): Promise<void> {
  const events = page.simulation.events!;
  await until(() => events.summary.lastSeq === events.lastSeq);
  const expected = new RunSummary(noCluster);
  for (let eventLog = startEventLog(noCluster); expected.lastSeq < events.lastSeq; expected.extend(eventLog)) {
    eventLog = extendEventLog(eventLog, events.eventsBetween(expected.lastSeq, expected.lastSeq + 5000));
  }
  const { messages, operations, roleSpans, commits, marks, elections, end } = events.summary;
  const { messages: m, operations: o, roleSpans: r, commits: c, end: e } = expected;
  expectEqual({ messages, operations, roleSpans, commits, end }, { messages: m, operations: o, roleSpans: r, commits: c, end: e }, story);
  expectEqual([marks, elections].map((list) => list.map((e) => e.seq)), [expected.marks, expected.elections].map((list) => list.map((e) => e.seq)), story);
}

const seeds = (process.env.SEEDS ?? "1").split(" ").map(Number);
const steps = Number(process.env.STEPS ?? 24);
const seeks = Number(process.env.SEEKS ?? 50);

test.each(seeds)("wherever a user has been, the run goes on as if it had been repeated from its start (seed %d)", async (seed) => {
  const dice = new Dice(seed);
  const page = await Page.open();
  const reference = await Page.open();
  // The clients are slow, because a step to the next interesting event may last ten seconds.
  await page.send({ case: "reset", value: { run: { config: busyConfig(page, seed, 800_000n) } } });
  await page.play(3000);
  const done: string[] = [];
  for (let i = 1; i <= steps; i++) {
    done.push(await wander(page, dice));
    if (i % 8 > 0) continue;
    const story = `after ${done.join(", ")}`;
    const shown = page.state;
    await replay(page, reference);
    expect(comparable(page.state.status!), story).toEqual(comparable(shown.status!));
    for (const part of ["stores", "messages"] as const) expectEqual(shown.cluster[part], reference.state.cluster[part], story);
    await expectCompleteSummary(page, story);
    expectEqual(await page.takeKeyframe(), await reference.takeKeyframe(), story);
    await Promise.all([page.play(1000), reference.play(1000)]);
    const both = [...page.events.keys()].filter((seq) => reference.events.has(seq));
    expect(both.length).toBeGreaterThanOrEqual(1000);
    // Vitest takes long to compare many objects.
    const encode = (of: Page, seq: number) => toBinary(EventSchema, of.events.get(seq)!);
    const other = both.find((seq) => Buffer.compare(encode(page, seq), encode(reference, seq)) !== 0);
    if (other) expect(encode(page, other), `event ${other} ${story}`).toEqual(encode(reference, other));
  }
  const restored = ProcessWorker.sent.filter((m) => m.kind === "request" && m.snapshot > 0).length;
  expect(restored).toBeGreaterThan(steps / 10);
  expect(page.conditions.filter((c) => c.kind !== "loading" && c.kind !== "running")).toEqual([]);
  page.simulation.stop();
  reference.simulation.stop();
});

function comparable({ nowMicros, seq, headSeq, steps, branchId, actions, actionsAhead }: Status) {
  return { nowMicros, seq, headSeq, steps, branchId, actions, actionsAhead };
}

test("a worker that dies is replaced, and the run continues where the page was", async () => {
  const page = await Page.open();
  await page.send({ case: "reset", value: { run: { config: busyConfig(page, 5) } } });
  await page.play(4000);
  await page.send({ case: "act", value: { action: crash(2) } });
  await page.play(1000);
  await page.send({ case: "seek", value: { seq: 3000n } });
  await page.send({ case: "act", value: { action: crash(3) } });
  await page.play(500);
  const { status, branches } = page.state;
  const keyframe = await page.takeKeyframe();
  ProcessWorker.last!.onmessage({ data: { kind: "died", reason: "test" } });
  await until(() => page.conditions.at(-1)?.kind === "running");
  expect(comparable(page.state.status!)).toEqual(comparable(status!));
  expectEqual(await page.takeKeyframe(), keyframe);
  // The other branch is still there.
  await page.send({ case: "switchBranch", value: { branchId: 1 } });
  await page.simulation.send({ case: "exportRun", value: {} });
  expect(page.seq).toBe(Number(branches[0].headSeq));
  page.simulation.stop();
});

test("while a long run is repeated, only its beginning and its end are shown", async () => {
  const page = await Page.open();
  const other = await Page.open();
  const goTo = (p: Page, seconds: number) => p.send({ case: "step", value: { unit: StepUnit.TIME, nowMicros: BigInt(seconds * 1_000_000) } });
  await page.send({ case: "reset", value: { run: { config: busyConfig(page, 3) } } });
  await goTo(page, 1);
  await page.send({ case: "act", value: { action: crash(2) } });
  // Raft assumes that disks keep what was synced.
  await page.send({ case: "act", value: { action: create(ActionSchema, { action: { case: "restartStore", value: { storeId: 2n, wiped: true } } }) } });
  await goTo(page, 8);
  other.instants.clear();
  await replay(page, other);
  expect(other.instants.size).toBeLessThan(8);
  expect(comparable(other.state.status!)).toEqual(comparable(page.state.status!));
  for (const part of ["stores", "messages", "operations"] as const) expect(other.state.cluster[part]).toEqual(page.state.cluster[part]);
  expect(other.state.checkResults.assumptionsViolated).toHaveLength(1);
  expect(other.state.checkResults).toEqual(page.state.checkResults);
  // The same is true on the way to a later time.
  other.instants.clear();
  await Promise.all([goTo(page, 12), goTo(other, 12)]);
  expect(other.instants.size).toBeLessThan(8);
  expect(await other.takeKeyframe()).toEqual(await page.takeKeyframe());
  page.simulation.stop();
  other.simulation.stop();
});

test("a user who returns before the core has followed stays there", async () => {
  const page = await Page.open();
  await page.send({ case: "reset", value: { run: { config: busyConfig(page, 9) } } });
  await page.play(2000);
  const { seq } = page;
  const requests = ProcessWorker.sent.length;
  await page.send({ case: "seek", value: { seq: 1n } });
  await until(() => ProcessWorker.sent.length > requests);
  await page.send({ case: "seek", value: { seq: 0n } });
  await page.simulation.send({ case: "exportRun", value: {} });
  expect(page.seq).toBe(seq);
  page.simulation.stop();
});

test("a second world begins at the same instant and goes its own way", async () => {
  const page = await Page.open();
  await page.send({ case: "reset", value: { run: { config: busyConfig(page, 6) } } });
  await page.play(8000);
  await page.send({ case: "seek", value: { seq: 5000n } });
  const requests = ProcessWorker.sent.length;
  const second = new Page((viewer) => page.simulation.fork(viewer));
  await second.ready;
  expect(comparable(second.state.status!)).toEqual(comparable(page.state.status!));
  expect(second.state.cluster.stores).toEqual(page.state.cluster.stores);
  expectEqual(await second.takeKeyframe(), await page.takeKeyframe());
  expect(ProcessWorker.sent.slice(requests).filter((m) => m.kind === "request" && m.snapshot > 0)).toHaveLength(2);
  await second.send({ case: "act", value: { action: crash(1) } });
  await Promise.all([page.play(1000), second.play(1000)]);
  expect(second.state.cluster.stores[0].up).toBe(false);
  expect(page.state.cluster.stores[0].up).toBe(true);
  expect(page.state.branches).toHaveLength(1);
  expect(second.state.branches).toHaveLength(2);
  page.simulation.stop();
  second.simulation.stop();
});

test("what has happened in a second world is kept as a branch", async () => {
  const page = await Page.open();
  await page.send({ case: "reset", value: { run: { config: busyConfig(page, 8) } } });
  await page.play(4000);
  const second = new Page((viewer) => page.simulation.fork(viewer));
  await second.ready;
  await second.send({ case: "act", value: { action: crash(1) } });
  await second.play(1000);
  await page.play(500);
  const { seq } = second;
  // The page will show the other branch's last event, and not how much time has passed since.
  await second.send({ case: "seek", value: { seq: BigInt(seq) } });
  const keyframe = await second.takeKeyframe();
  const id = page.simulation.adopt(second.simulation);
  expect(page.state.branches.map((b) => b.parentId)).toEqual([0, 1]);
  // The core learns of it before it begins another branch.
  await page.send({ case: "seek", value: { seq: 2000n } });
  await page.send({ case: "act", value: { action: crash(2) } });
  expect(page.state.status!.branchId).toBe(3);
  await page.send({ case: "switchBranch", value: { branchId: id } });
  expect(page.seq).toBe(seq);
  expectEqual(await page.takeKeyframe(), keyframe);
  await page.play(500);
  expect(page.state.cluster.stores[0].up).toBe(false);
  page.simulation.stop();
  second.simulation.stop();
});

test("another page carries out the same actions, wherever it is", async () => {
  const page = await Page.open();
  const other = await Page.open();
  const run = { config: busyConfig(page, 4) };
  for (const p of [page, other]) await p.send({ case: "reset", value: { run } });
  const exportRun = async (of: Page) => (await of.simulation.send({ case: "exportRun", value: {} }))!.result.value as Run;
  // It is behind, then ahead, and then at the same instant.
  for (const [own, others, action] of [[900, 300, crash(2)], [300, 1500, restart(2)], [400, 0, latency(3000)], [0, 0, crash(1)]] as const) {
    if (own > 0) await page.play(own);
    if (others > 0) await other.play(others);
    await page.send({ case: "act", value: { action } });
    await page.send({ case: "act", value: { action: crash(5) } }).catch(() => {}); // It is only up at first.
    expect(await followRun(other.simulation, await exportRun(page))).toBe(true);
    const { seq, nowMicros } = page.state.status!;
    await other.send({ case: "seek", value: { seq, nowMicros } });
    expect(comparable({ ...other.state.status!, headSeq: seq })).toEqual(comparable(page.state.status!));
    expectEqual(await other.takeKeyframe(), await page.takeKeyframe());
  }
  expect(other.state.branches).toHaveLength(1);
  // A run with another past has to be replaced.
  await page.send({ case: "seek", value: { seq: 100n } });
  await page.send({ case: "act", value: { action: crash(3) } });
  expect(await followRun(other.simulation, await exportRun(page))).toBe(false);
  page.simulation.stop();
  other.simulation.stop();
});

test("snapshots stay within their budget, however often the user goes back", async () => {
  vi.stubGlobal("navigator", { deviceMemory: 1.6 });
  const save = vi.spyOn(Snapshots.prototype, "save");
  const page = await Page.open();
  await page.send({ case: "reset", value: { run: { config: busyConfig(page, 7) } } });
  await page.play(20_000);
  const dice = new Dice(7);
  for (let i = 0; i < seeks; i++) {
    await page.send({ case: "seek", value: { seq: BigInt(1 + dice.below(20_000)) } });
    await page.simulation.send({ case: "exportRun", value: {} });
  }
  const [snapshots] = save.mock.contexts as Snapshots[];
  expect(save.mock.calls.length).toBeGreaterThan(10);
  expect(snapshots.bytes).toBeGreaterThan(20_000_000);
  expect(snapshots.bytes).toBeLessThanOrEqual(44_000_000);
  expect(snapshots.memoryBytes).toBeLessThan(200_000_000);
  page.simulation.stop();
});
