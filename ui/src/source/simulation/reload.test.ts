/** A reload keeps all branches, however far the stored events lag behind. These tests use the real core. */
import "fake-indexeddb/auto";
import { afterEach, beforeAll, expect, test, vi } from "vitest";
import { imitateBrowser, until } from "../../../tools/testing/processWorker";
import { StepUnit, type Reply } from "../../pb/sessionpb/v1/session_pb";
import type { CommandInit } from "../source";
import { StateViewer } from "../stateViewer";
import { EventCache, loadEvents } from "../work/eventCache";
import { KeptRun } from "../work/keptRun";
import { Simulation } from "./simulation";

vi.hoisted(() => vi.stubGlobal("navigator", { deviceMemory: 8 }));
vi.mock("./loadWasm", async () => ({ loadWasm: (await import("../../../tools/testing/processWorker")).compileWasm }));

beforeAll(() => imitateBrowser());

const pages: Page[] = [];
afterEach(() => pages.splice(0).forEach((page) => page.simulation.stop()));

class Page {
  readonly viewer = new StateViewer();
  readonly simulation = new Simulation(this.viewer);
  readonly #events = new EventCache();

  static async open(): Promise<Page> {
    const page = new Page();
    pages.push(page);
    page.simulation.start();
    await until(() => page.simulation.known);
    return page;
  }

  /** It is on the second of two branches. */
  static async withBranches(): Promise<Page> {
    const page = await Page.open();
    await page.send({ case: "reset", value: { run: { config: page.viewer.state.hello!.configDefault } } });
    await page.pass(2_000_000n);
    await page.crash(5n);
    await page.goBack(20);
    await page.crash(4n);
    return page;
  }

  async send(command: CommandInit): Promise<Reply> {
    const reply = await this.simulation.send(command);
    expect(reply?.failure).toBe("");
    return reply!;
  }

  pass(micros: bigint) {
    return this.send({ case: "step", value: { unit: StepUnit.TIME, nowMicros: this.viewer.state.status!.nowMicros + micros } });
  }

  goBack(events: number) {
    return this.send({ case: "seek", value: { seq: BigInt(this.viewer.state.cluster.seq - events) } });
  }

  switchTo(branchId: number) {
    return this.send({ case: "switchBranch", value: { branchId } });
  }

  async crash(storeId: bigint) {
    await this.send({ case: "act", value: { action: { action: { case: "crashStore", value: { storeId } } } } });
    await this.pass(500_000n);
  }

  async store() {
    while (!(await this.#events.save(this.simulation.known!.run, this.viewer.state)));
  }

  /** Opens another page as the playground does, with only those events that store has written. */
  async reload() {
    const saved = new KeptRun(this.simulation.wholeRun!);
    await saved.save(true);
    const { whole } = (await KeptRun.open(saved.id))!;
    const page = await Page.open();
    const known = await loadEvents(this.#events.name);
    const isRepeated = !known || !(await page.simulation.resumeWith(whole, known));
    if (isRepeated) {
      const repeating = page.send({ case: "reset", value: { run: whole.run, restorePosition: true, branches: whole.branches?.list } });
      expect(page.simulation.isRestoringBranches).toBe(true);
      await repeating;
      await page.simulation.completeRestore(whole, known?.run);
    }
    expect(page.simulation.isRestoringBranches).toBe(false);
    return { page, isRepeated };
  }

  /** What the page shows, and what it finds on each branch. It ends on the first one. */
  async explore() {
    const { run, state } = this.simulation.known!;
    const { branchId, seq, nowMicros, actionsAhead } = state.status!;
    const branches = [];
    for (const { id, parentId, forkSeq } of run.branches.toReversed()) {
      await this.switchTo(id);
      await this.send({ case: "seek", value: {} });
      const { log, actionSeqs } = run.branch(id)!;
      const events = Buffer.concat(log.encodeThrough(log.lastSeq)!).toString("base64");
      const hash = (await this.send({ case: "getHash", value: {} })).result.value;
      branches.push({ id, parentId, forkSeq, actionSeqs, events, hash });
    }
    return { branchId, seq, nowMicros, actionsAhead, labels: run.labels, branches };
  }
}

test("a run that was stored in time is shown without being repeated", async () => {
  const before = await Page.withBranches();
  await before.store();
  const { page, isRepeated } = await before.reload();
  expect(isRepeated).toBe(false);
  expect(await page.explore()).toEqual(await before.explore());
});

test.each<[string, (page: Page) => unknown]>([
  ["events", (page) => page.pass(300_000n)],
  ["name", (page) => (page.simulation.known!.run.labels = new Map([[1, { name: "calm" }]]))],
  [
    "branch",
    async (page) => {
      await page.goBack(10);
      await page.crash(3n);
      await page.switchTo(2);
      await page.goBack(30);
    },
  ],
])("nothing is lost if the browser has not stored the last %s", async (_, change) => {
  const before = await Page.withBranches();
  await before.store();
  await change(before);
  const { page } = await before.reload();
  const first = page.simulation.known!.run.branch(1)!;
  expect(first.log.lastSeq, "the stored events are used").toBe(first.headSeq);
  expect(await page.explore()).toEqual(await before.explore());
});

test("branches whose events were never stored are still there after a second reload", async () => {
  const before = await Page.withBranches();
  const { page: between } = await before.reload();
  await between.store();
  const { page, isRepeated } = await between.reload();
  expect(isRepeated).toBe(false);
  expect(await page.explore()).toEqual(await before.explore());
});

test("a run is repeated to any instant of its past, also within a step and between two events", async () => {
  const before = await Page.withBranches();
  const page = await Page.open();
  const log = before.simulation.events!;
  for (let seq = log.lastSeq - 60; seq < log.lastSeq; seq++) {
    const [event, next] = log.eventsBetween(seq - 1, seq + 1);
    const instant = { seq: event.seq, nowMicros: (event.timeMicros + next.timeMicros) / 2n };
    await before.send({ case: "seek", value: instant });
    const atExit = before.simulation.wholeRun!;
    await page.send({ case: "reset", value: { run: atExit.run, restorePosition: true, branches: atExit.branches!.list } });
    await page.simulation.completeRestore(atExit, undefined);
    expect(page.viewer.state.status).toMatchObject({ ...instant, branchId: 2 });
  }
});
