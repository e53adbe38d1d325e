/** What a command costs must not depend on how many there were before it. These tests count bytes and calls, with the real core. */
import "fake-indexeddb/auto";
import { create, equals, fromBinary, toBinary } from "@bufbuild/protobuf";
import { afterEach, beforeAll, expect, test, vi } from "vitest";
import { ActionSchema, RunSchema, type Run } from "../../pb/sessionpb/v1/run_pb";
import { StepUnit } from "../../pb/sessionpb/v1/session_pb";
import type { CommandInit } from "../source";
import { StateViewer } from "../stateViewer";
import { followRun } from "./followRun";
import { InsideQuery } from "./insideQuery";
import { imitateBrowser, ProcessWorker, until } from "../../../tools/testing/processWorker";
import { KeptRun } from "../work/keptRun";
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

test("saving encodes each action once, and only the position while time passes", async () => {
  const page = await Page.open(actionsTotal);
  const kept = new KeptRun(page.simulation.wholeRun!);
  kept.follow(page.simulation);
  await kept.save();
  await page.put();
  expect((await costOf(async () => (kept.update(), kept.save()))).actionsEncoded).toBe(1);
  const { body } = kept.item;
  await page.passTime(5_000n);
  kept.follow(null);
  await kept.save();
  expect(kept.item.body).toBe(body);
  expect((await KeptRun.open(kept.id))!.whole.run).toEqual(page.run);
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
