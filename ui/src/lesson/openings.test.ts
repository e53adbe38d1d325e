/** The openings that `make wasm` has recorded, with the real core. To repeat a failure: npx vitest run openings -t "NAME OF THE TEST" */
import { readdirSync, readFileSync } from "node:fs";
import { toBinary } from "@bufbuild/protobuf";
import { beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { crashStore } from "../model/actions/builders";
import { EventSchema, type Event } from "../pb/sessionpb/v1/event_pb";
import { Pace, StepUnit } from "../pb/sessionpb/v1/session_pb";
import { splitFrame } from "../source/events/encodedEvents";
import { coreDownload } from "../source/simulation/coreDownload";
import { decodeOpening, Opening, type Exchange } from "../source/simulation/opening";
import { compileWasm, imitateBrowser, ProcessWorker, until } from "../../tools/testing/processWorker";
import { Simulation } from "../source/simulation/simulation";
import { StandIn } from "../source/simulation/standIn";
import type { CommandInit } from "../source/source";
import { StateViewer } from "../source/stateViewer";
import { loadIncluded } from "./includeSteps";
import { LessonPlayer } from "./lessonPlayer";
import { parseLesson } from "./parseLesson";
import { WasmCluster } from "../../tools/lessons/wasmCluster";

const download = vi.hoisted(() => ({ module: undefined as Promise<WebAssembly.Module> | undefined }));
vi.mock("../source/simulation/loadWasm", () => ({ loadWasm: () => download.module }));

const build = new URL("../../build/", import.meta.url);
const core = compileWasm();
const names = readdirSync(new URL("openings", build)).map((file) => file.replace(".opening", ""));
const openingOf = (name: string): Exchange[] => decodeOpening(readFileSync(new URL(`openings/${name}.opening`, build)));
const textOf = (name: string): string => readFileSync(new URL(`../../public/lessons/en/${name}.md`, import.meta.url), "utf8");
const encoded = (event: Event): string => Buffer.from(toBinary(EventSchema, event)).toString("base64");
const story: CommandInit = { case: "play", value: { pace: Pace.STORY, flightMicros: 300_000n, speedPpm: 1_000_000n } };

/** A core that was there from the start. */
let reference: WasmCluster;

beforeAll(async () => {
  await core;
  vi.stubGlobal("document", { hidden: false });
  vi.stubGlobal("navigator", { deviceMemory: 8 });
  // Animations take an eighth of their frames.
  const stop = imitateBrowser(8);
  reference = await WasmCluster.start(build);
  return stop;
});

async function eventsOfReference(play: () => Promise<unknown>): Promise<string[]> {
  const events: string[] = [];
  reference.onEvents = (more) => events.push(...more.map(encoded));
  await play();
  return events;
}

async function playOnReference(text: string): Promise<void> {
  await loadIncluded(text, async (name) => ({ text: textOf(name) }));
  const player = new LessonPlayer(parseLesson(text), reference, () => {}, { instantly: true });
  reference.onWatchMet = (met) => player.watchMet(met);
  await player.start(player.lesson.steps.length - 1);
}

async function hashOf(cluster: Pick<WasmCluster, "send">): Promise<string> {
  const reply = await cluster.send({ case: "getHash", value: {} });
  if (reply?.result.case !== "hash") throw new Error(`there is no hash: ${reply?.failure}`);
  return reply.result.value.hash;
}

/** A visitor whose core arrives when the test says so. */
class Visitor {
  readonly viewer = new StateViewer();
  readonly simulation = new Simulation(this.viewer);
  readonly events: string[] = [];
  readonly player: LessonPlayer;
  letCoreArrive!: () => void;
  onFrame = (): void => {};

  constructor(text: string, exchanges: Exchange[] | null = openingOf("first-minute")) {
    const { viewer, simulation } = this;
    download.module = new Promise((resolve) => (this.letCoreArrive = () => resolve(core)));
    const cluster = {
      get state() {
        return viewer.state;
      },
      send: (command: CommandInit) => simulation.send(command),
      play: () => simulation.send(story),
    };
    this.player = new LessonPlayer(parseLesson(text), cluster, () => {});
    viewer.changed = ({ frame }) => {
      this.events.push(...(frame?.events.map(encoded) ?? []));
      for (const met of frame?.watchesMet ?? []) this.player.watchMet(met);
      if (frame) this.onFrame();
    };
    simulation.start((worker) => new StandIn(worker, Promise.resolve(exchanges && new Opening(exchanges))));
    onTestFinished(() => simulation.stop());
  }

  async readTo(step: number): Promise<void> {
    await until(() => this.viewer.state.hello);
    await this.player.start();
    for (let next = 1; next <= step; next++) await this.player.goTo(next);
  }

  /** The page has seen each event once, and they and the hash are those of a core that repeats its run. */
  async expectOwnRun(): Promise<void> {
    const reply = await this.simulation.send({ case: "exportRun", value: {} });
    const run = reply?.result.case === "run" ? reply.result.value : undefined;
    const events = await eventsOfReference(async () => {
      await reference.send({ case: "reset", value: { run } });
      while (reference.state.cluster.seq < this.viewer.state.cluster.seq)
        await reference.send({ case: "step", value: { unit: StepUnit.EVENT } });
    });
    expect(this.events).toEqual(events);
    await reference.send({ case: "reset", value: { run, restorePosition: true } });
    expect(await hashOf(this.simulation)).toBe(await hashOf(reference));
    expect(this.viewer.lastCondition.kind).toBe("running");
  }
}

test("every lesson of the course has an opening", () => {
  const lessons = readdirSync(new URL("../../public/lessons/en", import.meta.url)).filter(
    (file) => file.endsWith(".md") && file !== "README.md",
  );
  expect(names.map((name) => `${name}.md`)).toEqual(lessons);
});

test.each(names)("the shipped events of %s are the core's own", async (name) => {
  const shipped = openingOf(name).flatMap(({ frames }) => frames.flatMap((frame) => splitFrame(frame).events.decode().map(encoded)));
  const own = await eventsOfReference(() => playOnReference(textOf(name)));
  expect(shipped.length).toBeGreaterThan(0);
  expect(shipped).toEqual(own.slice(0, shipped.length));
});

const firstMinute = textOf("first-minute");
const lastStep = parseLesson(firstMinute).steps.length - 1;

test.each([0, 3, 12, 18, 27, Infinity])("the run is the same if the core arrives after %d frames", async (frames) => {
  const visitor = new Visitor(firstMinute);
  if (frames === 0) visitor.letCoreArrive();
  visitor.onFrame = () => --frames === 0 && visitor.letCoreArrive();
  await visitor.readTo(lastStep);
  expect(coreDownload.state.isNeeded).toBe(false);
  visitor.letCoreArrive();
  expect(visitor.events).toEqual(await eventsOfReference(() => playOnReference(firstMinute)));
  expect(await hashOf(visitor.simulation)).toBe(await hashOf(reference));
});

test.each(["plays", "is paused"])("an action in an animation that %s waits for the core, and happens where the page was", async (how) => {
  const visitor = new Visitor(firstMinute);
  const { simulation, viewer, player } = visitor;
  await visitor.readTo(1);
  const began = viewer.state.cluster.seq;
  const step = player.goTo(2);
  await new Promise<void>(
    (resolve) => (visitor.onFrame = () => viewer.state.status!.playing && viewer.state.cluster.seq > began && resolve()),
  );
  if (how === "is paused") await simulation.send({ case: "pause", value: {} });
  expect(viewer.state.status!.playing).toBe(how === "plays");
  const acted = simulation.send({ case: "act", value: { action: crashStore(5) } });
  await until(() => coreDownload.state.isNeeded);
  const { nowMicros } = viewer.state.status!;
  visitor.letCoreArrive();
  expect((await acted)?.failure).toBe("");
  if (how === "is paused") await simulation.send(story);
  await step;
  expect(player.mistakes).toEqual([]);
  expect(simulation.knownPosition!.run.actions.at(-1)!.atMicros).toBe(nowMicros);
  await until(() => !coreDownload.state.isNeeded);
  await visitor.expectOwnRun();
});

test("a pause that comes after the end of an animation does not wait for the core", async () => {
  const visitor = new Visitor(firstMinute);
  await visitor.readTo(1);
  expect((await visitor.simulation.send({ case: "pause", value: {} }))?.failure).toBe("");
  await visitor.player.goTo(2);
  visitor.letCoreArrive();
  await visitor.expectOwnRun();
});

test("a worker that is silent although the core has arrived is replaced, and the run goes on", async () => {
  const silent = class {
    postMessage(): void {}
    terminate(): void {}
  };
  vi.stubGlobal("Worker", silent);
  const visitor = new Visitor(firstMinute);
  vi.stubGlobal("Worker", ProcessWorker);
  await visitor.readTo(1);
  void visitor.simulation.send({ case: "getHash", value: {} });
  await until(() => coreDownload.state.isNeeded);
  vi.advanceTimersByTime(600_000);
  expect(visitor.viewer.lastCondition.kind).toBe("running");
  visitor.letCoreArrive();
  await until(() => visitor.viewer.lastCondition.kind !== "running");
  await until(() => visitor.viewer.lastCondition.kind === "running");
  expect(coreDownload.state.isNeeded).toBe(false);
  await visitor.player.goTo(2);
  expect(visitor.player.mistakes).toEqual([]);
});

test("a reader can skip ahead without the core, and go back with it", async () => {
  const visitor = new Visitor(firstMinute);
  const { player, viewer } = visitor;
  await visitor.readTo(1);
  const { seq } = viewer.state.cluster;
  const step = player.goTo(2);
  await until(() => viewer.state.status!.playing || !player.running);
  if (player.running) await player.next();
  await step;
  const back = player.back();
  await until(() => coreDownload.state.isNeeded);
  visitor.letCoreArrive();
  await back;
  expect(viewer.state.cluster.seq).toBe(seq);
  await player.goTo(lastStep);
  await playOnReference(firstMinute);
  expect(await hashOf(visitor.simulation)).toBe(await hashOf(reference));
});

test.each([
  ["another scene", firstMinute.replace("seed 68", "seed 69").replace("until S1 leads", "until a store leads"), openingOf("first-minute")],
  ["no opening", firstMinute, null],
])("a lesson with %s shows no event before the core has arrived", async (_name, text, exchanges) => {
  const visitor = new Visitor(text, exchanges);
  const reading = visitor.readTo(0);
  await until(() => coreDownload.state.isNeeded);
  expect(visitor.events).toEqual([]);
  visitor.letCoreArrive();
  await reading;
  await visitor.expectOwnRun();
});

test.each([new Uint8Array(), new TextEncoder().encode("<!doctype html><title>Log in</title>")])("another file is no opening", (bytes) => {
  expect(() => decodeOpening(bytes)).toThrow();
});
