/** What a command costs must not depend on how many there were before it. These tests count bytes and calls, with the real core. */
import "fake-indexeddb/auto";
import { create, equals, fromBinary, toBinary } from "@bufbuild/protobuf";
import { createStore, get } from "idb-keyval";
import { afterEach, beforeAll, expect, test, vi } from "vitest";
import { ActionSchema, RunSchema, type Run } from "../../pb/sessionpb/v1/run_pb";
import { BranchListSchema, StepUnit } from "../../pb/sessionpb/v1/session_pb";
import type { CommandInit } from "../source";
import { StateViewer } from "../stateViewer";
import { followRun } from "./followRun";
import { InsideQuery } from "./insideQuery";
import { imitateBrowser, ProcessWorker, until } from "../../../tools/testing/processWorker";
import { RunKeeper, RunStore } from "./runStore";
import { Simulation } from "./simulation";
import { Snapshots, type Program } from "./snapshots";

vi.hoisted(() => vi.stubGlobal("navigator", { deviceMemory: 8, locks: {} }));
vi.mock("./loadWasm", async () => ({ loadWasm: (await import("../../../tools/testing/processWorker")).compileWasm }));
vi.mock("@bufbuild/protobuf", async (original) => {
  const real = await original<typeof import("@bufbuild/protobuf")>();
  return { ...real, equals: vi.fn(real.equals), fromBinary: vi.fn(real.fromBinary), toBinary: vi.fn(real.toBinary) };
});

beforeAll(() => imitateBrowser());

const pages: Page[] = [];
afterEach(() => pages.splice(0).forEach((page) => page.simulation.stop()));

const actionsTotal = 150;
/** All actions together have more than 4,500 bytes. */
const bytesMax = 1_000;

class Page {
  readonly viewer = new StateViewer();
  readonly simulation = new Simulation(this.viewer);

  static async open(actions = 0): Promise<Page> {
    const page = new Page();
    pages.push(page);
    page.simulation.start();
    await until(() => page.simulation.known);
    await page.send({ case: "reset", value: { run: { config: page.viewer.state.hello!.configDefault } } });
    await page.passTime(4_000_000n);
    for (let i = 0; i < actions; i++) await page.put();
    return page;
  }

  get run(): Run {
    return this.simulation.knownPosition!.run;
  }

  async send(command: CommandInit): Promise<void> {
    expect((await this.simulation.send(command))?.failure).toBe("");
  }

  passTime(micros: bigint): Promise<void> {
    return this.send({ case: "step", value: { unit: StepUnit.TIME, nowMicros: this.run.nowMicros + micros } });
  }

  /** Writes a key, and lets some time pass. */
  async put(): Promise<void> {
    const key = new TextEncoder().encode(`key ${this.run.actions.length}`);
    const request = { requests: [{ request: { case: "put" as const, value: { key, value: key } } }] };
    await this.send({ case: "act", value: { action: { action: { case: "propose", value: { request, retry: true } } } } });
    await this.passTime(5_000n);
  }

  async expectRunOfCore(): Promise<void> {
    const reply = await this.simulation.send({ case: "exportRun", value: {} });
    expect(this.run.actions).toEqual((reply!.result.value as Run).actions);
  }
}

interface Cost {
  /** To and from workers, without events. */
  readonly bytes: number;
  readonly actionsCompared: number;
  readonly actionsEncoded: number;
}

async function costOf(work: () => Promise<unknown>): Promise<Cost> {
  vi.clearAllMocks();
  ProcessWorker.sent = [];
  await work();
  const sent = ProcessWorker.sent.map((message) => (message.kind === "request" ? message.bytes.length : 0));
  const decoded = vi.mocked(fromBinary).mock.calls.flatMap(([schema, bytes]) => (schema.name === "Frame" ? [bytes.length] : []));
  return {
    bytes: [...sent, ...decoded].reduce((sum, bytes) => sum + bytes, 0),
    actionsCompared: vi.mocked(equals).mock.calls.filter(([schema]) => schema === ActionSchema).length,
    actionsEncoded: vi.mocked(toBinary).mock.calls.filter(([schema]) => schema === ActionSchema).length,
  };
}

function expectSmall({ bytes, actionsCompared, actionsEncoded }: Cost, bytesMore = 0): void {
  expect(bytes).toBeLessThan(bytesMax + bytesMore);
  expect(actionsCompared + actionsEncoded).toBeLessThan(10);
}

test("after many actions, another one costs little, also on a new branch", async () => {
  const page = await Page.open(actionsTotal);
  expectSmall(await costOf(() => page.put()));
  await page.expectRunOfCore();
  // The core comes from a snapshot, and only needs the actions since then.
  await until(async () => {
    await page.passTime(1_000_000n);
    const { seq } = page.simulation.knownPosition!;
    return page.simulation.known!.run.snapshotBefore(1, Number(seq))?.actions === actionsTotal + 1;
  });
  await page.passTime(1_000_000n);
  for (let branches = 2; branches < 5; branches++) {
    const { seq } = page.simulation.knownPosition!;
    await page.put();
    await page.send({ case: "seek", value: { seq } });
    expectSmall(await costOf(() => page.put()), 200 * branches);
    expect(page.viewer.state.branches).toHaveLength(branches);
    await page.expectRunOfCore();
  }
});

test("saving encodes each action once, and a reload finds the last command", async () => {
  const page = await Page.open(actionsTotal);
  const store = new RunStore("long");
  const { run } = page.simulation.known!;
  const stored = <T>(key: string): Promise<T | undefined> => get<T>(key, createStore("long", "run"));
  await store.save(run, page.viewer.state);
  const state = await stored("state");
  await page.put();
  expect((await costOf(() => store.save(run, page.viewer.state))).actionsEncoded).toBe(1);
  expect(await stored("state")).toEqual(state);
  expect((await stored<{ branches: Uint8Array }>("run"))!.branches).toEqual(toBinary(BranchListSchema, run.branchList(1)));
  const loaded = (await new RunStore("long").load(page.viewer.state.hello!))!;
  expect(loaded.run.run(1)!.actions).toEqual(page.run.actions);
  expect(loaded.run.branch(1)!.log.clusterAt(loaded.shown.seq)).toEqual(page.viewer.state.cluster);
});

test("a page that follows a long run only handles the new action", async () => {
  const [teacher, student] = [await Page.open(actionsTotal), await Page.open()];
  let run = fromBinary(RunSchema, toBinary(RunSchema, teacher.run));
  await student.send({ case: "reset", value: { run, restorePosition: true } });
  const follow = async (): Promise<Cost> => {
    await teacher.put();
    run = create(RunSchema, { ...run, actions: [...run.actions, teacher.run.actions.at(-1)!] });
    return costOf(async () => expect(await followRun(student.simulation, run)).toBe(true));
  };
  await follow();
  expectSmall(await follow());
  await student.passTime(5_000n);
  const hashOf = async ({ simulation }: Page): Promise<unknown> => (await simulation.send({ case: "getHash", value: {} }))!.result;
  expect(await hashOf(student)).toEqual(await hashOf(teacher));
});

test("the core that shows the inside of a store only gets the new action", async () => {
  const page = await Page.open(actionsTotal);
  const [query, fresh] = [new InsideQuery(), new InsideQuery()];
  const ask = (of: InsideQuery): Promise<unknown> => {
    const run = page.simulation.known!.run.run(1)!;
    return of.ask({ run, storeId: 1, step: Number(page.run.steps), events: Infinity });
  };
  await ask(query);
  await page.put();
  const { actionsCompared } = await costOf(() => ask(query));
  expect(actionsCompared).toBe(0);
  const sent = ProcessWorker.sent.flatMap((message) => (message.kind === "request" ? [...message.bytes] : []));
  expect(sent.length).toBeGreaterThan(0);
  expect(sent.length).toBeLessThan(bytesMax);
  expect(await ask(query)).toEqual(await ask(fresh));
  for (const each of [query, fresh]) each.stop();
});

test("a snapshot that is too large for the budget does not replace the others", () => {
  const memory = new WebAssembly.Memory({ initial: 4 });
  const go = { _values: [], _goRefCounts: [], _idPool: [], _scheduledTimeouts: new Map() };
  const program = { go, memory, globals: [], ownValues: [] } as unknown as Program;
  const snapshots = new Snapshots(program, () => Promise.resolve(program), 2 << 16);
  new Uint8Array(memory.buffer).fill(1, 0, 1 << 16);
  expect(snapshots.save(1, 1, 100)).toEqual([]);
  new Uint8Array(memory.buffer).fill(2);
  expect(snapshots.save(2, 1, 200)).toEqual([2]);
  expect(snapshots.copy(1)?.pagesUsed).toHaveLength(16);
});

test("another version finds a stored run, unless it is untouched, and recognizes a revision that it lacks", async () => {
  const page = await Page.open();
  const store = new RunStore("versions");
  const save = (): Promise<void> => store.save(page.simulation.known!.run, page.viewer.state);
  const hello = page.viewer.state.hello!;
  const config = hello.configDefault!;
  const newer = { ...hello, version: "9.0.0", configDefault: { ...config, revision: config.revision + 1 } };
  const older = { ...hello, version: "0.2.0", configDefault: { ...config, revision: config.revision - 1 } };
  await save();
  expect(await store.load(hello)).not.toBeNull();
  expect(await store.load(newer)).toBeNull();
  await page.put();
  await save();
  expect((await store.load(newer))?.run.run(1)?.config).toEqual(config);
  expect(await store.hasFutureRun(newer)).toBe(false);
  expect(await store.hasFutureRun(older)).toBe(true);
});

test("a stored run of another revision is migrated with all its branches and their names", async () => {
  const page = await Page.open();
  await page.put();
  const { seq } = page.viewer.state.status!;
  await page.put();
  await page.simulation.send({ case: "seek", value: { seq } });
  await page.put();
  const { run: known } = page.simulation.known!;
  known.labels = new Map([[1, { name: "first try" }]]);
  await new RunStore("migrated").save(known, page.viewer.state);

  const hello = page.viewer.state.hello!;
  const newer = { ...hello, version: "9.0.0", configDefault: { ...hello.configDefault!, revision: hello.configDefault!.revision + 1 } };
  const stored = (await new RunStore("migrated").load(newer))!;
  expect(new RunKeeper(page.simulation, hello, "").toMigrate(stored, null)).toBeNull();
  const keeper = new RunKeeper(page.simulation, newer, "");
  expect(await keeper.continue(stored, null)).toBeNull();
  // Before 0.4, a tab saved no branches when it was left.
  for (const atExit of [null, { ...page.simulation.toRunAtExit()!, branches: undefined }]) {
    const { run, branches } = keeper.toMigrate(stored, atExit)!;
    expect(run).toMatchObject({ actions: known.run(2)!.actions, nowMicros: page.viewer.state.status!.nowMicros });
    expect(branches!.list.branches.map((branch) => branch.run!.actions.length)).toEqual([2, 2]);
    expect(branches!.labels).toEqual(known.labels);
  }

  const last = known.run(2)!.actions[1];
  const beforeLast = { ...stored.shown, seq: Number(seq), nowMicros: last.atMicros };
  const { run } = keeper.toMigrate({ ...stored, shown: beforeLast }, null)!;
  expect(run).toMatchObject({ actionsDone: 1, steps: last.afterStep, nowMicros: last.atMicros, byTime: false });
});

test("a tab can open its store after another one has taken it for abandoned", async () => {
  const page = await Page.open();
  const hello = page.viewer.state.hello!;
  const name = "raftplay run of a tab that reloads";
  await createStore(name, "run")("readonly", ({ transaction }) => transaction.db.close());
  Object.assign(navigator.locks, { query: () => Promise.resolve({ held: [], pending: [] }) });
  const deletion = vi.spyOn(indexedDB, "deleteDatabase");
  await new RunKeeper(page.simulation, hello, "").offerAbandoned(() => false);
  expect(deletion).toHaveBeenCalledWith(name);
  expect(await new RunStore(name).load(hello)).toBeNull();
});
