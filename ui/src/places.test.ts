/**
 * A seeded random walk over the places of the page, with the real router, activities and core. Only the browser is imitated. After each
 * move, address, title and activity agree, and nothing of the previous place is still running.
 */
import "fake-indexeddb/auto";
import { readFileSync } from "node:fs";
import { create } from "@bufbuild/protobuf";
import { clear, createStore } from "idb-keyval";
import { expect, onTestFinished, test, vi } from "vitest";
import { crashStore, restartStore } from "./model/actions/builders";
import { parseRoute } from "./model/navigation/route";
import { RunSchema } from "./pb/sessionpb/v1/run_pb";
import { FakeSocket } from "../tools/testing/fakeSocket";
import { encodeShareLink } from "./source/runs/shareLink";
import { compileWasm, ProcessWorker } from "../tools/testing/processWorker";

const core = compileWasm();
vi.doMock("./source/simulation/loadWasm", () => ({ loadWasm: () => core }));

const read = (path: string) => readFileSync(new URL(path, import.meta.url));
const released = "../../server/raftplay/testdata/version-0.2.0-7426f54a";
const { setTimeout: realTimeout } = globalThis;
const until = (condition: () => unknown) => vi.waitUntil(condition, { timeout: 120_000, interval: 2 });

function storage() {
  const items = new Map<string, string>();
  return {
    // This is no first visit.
    raftplay: "{}",
    getItem: (key: string) => items.get(key) ?? null,
    setItem: items.set.bind(items),
    removeItem: items.delete.bind(items),
  };
}

/** One tab: its history and storage last, and everything else ends with a reload. */
class Tab {
  entries = [""];
  states: unknown[] = [null];
  at = 0;
  readonly workers = new Set<{ terminate(): void }>();
  readonly intervals = new Set<unknown>();
  /** Responses that wait until the walk lets them through. */
  held: (() => void)[] | null = null;
  page!: Awaited<ReturnType<Tab["load"]>>;
  #timeouts: NodeJS.Timeout[] = [];
  #window = new EventTarget();

  constructor() {
    const { workers, intervals } = this;
    const hash = () => this.hash;
    const state = () => this.states[this.at];
    const write = (state: unknown, url: string) => ([this.states[this.at], this.entries[this.at]] = [state, new URL(url).hash]);
    const globals = {
      window: globalThis,
      navigator: { deviceMemory: 8, locks: {} },
      sessionStorage: storage(),
      localStorage: storage(),
      WebSocket: FakeSocket,
      matchMedia: () => ({ matches: false, addEventListener() {} }),
      location: {
        search: "",
        get hash() {
          return hash();
        },
        get href() {
          return `http://raft.test/${hash()}`;
        },
      },
      history: {
        get state() {
          return state();
        },
        replaceState: (state: unknown, _title: string, url: string) => write(state, url),
        pushState: (state: unknown, _title: string, url: string) => {
          this.entries.length = ++this.at;
          write(state, url);
        },
      },
      addEventListener: (type: string, call: () => void) => this.#window.addEventListener(type, call),
      setTimeout: (call: () => void, millis: number) => this.#timeouts[this.#timeouts.push(realTimeout(call, millis)) - 1],
      // Intervals are only counted. A watchdog that ran would take the worker of a busy machine for dead.
      setInterval: () => [...intervals.add({})].at(-1),
      clearInterval: (timer: unknown) => intervals.delete(timer),
      requestAnimationFrame: (call: () => void) => setTimeout(call),
      cancelAnimationFrame: clearTimeout,
      Worker: function (_url: URL, { name }: { name: string }) {
        const worker = name === "raftplay" ? new ProcessWorker() : { postMessage() {}, terminate() {} };
        const terminate = worker.terminate.bind(worker);
        worker.terminate = () => void (workers.delete(worker) && terminate());
        workers.add(worker);
        return worker;
      },
      fetch: async (url: string) => {
        if (this.held) await new Promise<void>((resolve) => this.held!.push(resolve));
        return url.startsWith("lessons/") ? new Response(read(`../public/${url}`)) : new Response("", { status: 404 });
      },
    };
    for (const [name, value] of Object.entries(globals)) vi.stubGlobal(name, value);
  }

  get hash() {
    return this.entries[this.at];
  }

  close() {
    this.#window.dispatchEvent(new Event("beforeunload"));
    this.#window = new EventTarget();
    // What the old page was loading ends with it.
    const [hash, state] = [this.hash, this.states[this.at]];
    this.page?.router.stay();
    // Its writes to the storage go on here, but a page that has ended cannot change the address.
    if (this.page) this.page.router.update = () => {};
    [this.entries[this.at], this.states[this.at]] = [hash, state];
    this.held &&= [];
    for (const worker of this.workers) worker.terminate();
    this.intervals.clear();
    for (const timer of this.#timeouts.splice(0)) clearTimeout(timer);
    FakeSocket.all = [];
  }

  async load() {
    this.close();
    vi.resetModules();
    vi.stubGlobal(
      "document",
      Object.assign(new EventTarget(), { baseURI: "http://raft.test/", documentElement: { dataset: {} }, querySelector: () => null }),
    );
    const page = {
      ...(await import("./places")),
      ...(await import("./view/session/navigation/router.svelte")),
      ...(await import("./view/session/navigation/openFiles")),
      ...(await import("./view/session/commands")),
      ...(await import("./view/session/current.svelte")),
      ...(await import("./view/session/notices.svelte")),
      ...(await import("./view/session/onScreen.svelte")),
      ...(await import("./view/session/playback")),
      ...(await import("./view/session/runs")),
      ...(await import("./view/session/dialogs.svelte")),
      ...(await import("./view/session/contributions.svelte")),
      ...(await import("./view/session/sharedSelection.svelte")),
    };
    page.openAddress();
    return page;
  }

  go(by: number) {
    if (this.entries[this.at + by] === undefined) return;
    this.at += by;
    this.#window.dispatchEvent(new Event("popstate"));
  }

  paste(hash: string) {
    history[hash === this.hash ? "replaceState" : "pushState"](null, "", `http://raft.test/${hash}`);
    this.#window.dispatchEvent(new Event("popstate"));
  }
}

interface Place {
  readonly title: string;
  /** Of its simulated run. */
  readonly seed?: bigint;
}

const linkTo = async (seed: bigint) => {
  const { config } = JSON.parse(read(`${released}/run.json`).toString()) as { config: object };
  const { parseRun } = await import("./source/runs/runFile");
  const run = parseRun(JSON.stringify({ config }));
  return encodeShareLink(create(RunSchema, { config: { ...run.config!, seed } }));
};

const places = new Map<string, Place>([
  ["", { title: "", seed: 68n }],
  [await linkTo(101n), { title: "Shared run", seed: 101n }],
  [await linkTo(102n), { title: "Shared run", seed: 102n }],
  ["#learn", { title: "Learn" }],
  ["#learn/03-network-splits", { title: "The network splits. Who is right?", seed: 3653n }],
  ["#learn/03-network-splits/2", { title: "The network splits. Who is right?", seed: 3653n }],
  ["#live", { title: "Live cluster" }],
]);
const nowhere = ["#nothing", "#run=Y2RgYGBg", "#recording/gone", "#file/gone/2"];
const files: readonly [File, Place | null][] = [
  [new File([read(`${released}/recording.raftplay`)], "monday.raftplay"), { title: "monday.raftplay" }],
  [new File(["# Mine\n\nA promise.\n\n```scene\nseed 7\n```\n\nA step.\n"], "mine.md"), { title: "Mine", seed: 7n }],
  [new File(["no recording"], "broken.raftplay"), null],
];

async function walk(seed: number, moves: number, tab: Tab, story: string[]) {
  let state = seed;
  const random = (below: number) => Math.floor(((state = (Math.imul(state, 1664525) + 1013904223) >>> 0) / 2 ** 32) * below);
  const oneOf = <T>(list: readonly T[]) => list[random(list.length)];
  tab.page = await tab.load();
  const known = new Map(places);
  /** How many actions each of the playground's runs has. */
  const actions = new Map<string, number>();
  const leftOver = "From the previous place.";
  let used: unknown = null;

  for (let move = 0; move < moves; move++) {
    const { router, openFiles } = tab.page;
    // Some users move on before a place has loaded.
    const hurries = random(4) === 0;
    if (hurries) tab.held ??= [];
    const way = oneOf(["click", "click", "click", "paste", "paste", "nowhere", "back", "back", "forward", "drop", "reload"] as const);
    let wanted: string | Place | null = oneOf([...places.keys()]);
    let moving: Promise<unknown> = Promise.resolve();
    if (way === "click") moving = router.navigate(parseRoute(wanted));
    else if (way === "paste") tab.paste(wanted);
    else if (way === "nowhere") tab.paste((wanted = oneOf(nowhere)));
    else if (way === "drop") {
      const [file, place] = oneOf(files);
      wanted = place;
      moving = openFiles([file]).then(() => place && tab.page.current.activity.title === place.title && known.set(tab.hash, place));
    } else if (way === "reload") {
      // This browser forgets files.
      for (const hash of known.keys()) if (!places.has(hash)) known.delete(hash);
      await clear(createStore("raftplay files", "files"));
      wanted = tab.hash;
      tab.page = await tab.load();
    } else {
      const by = way === "back" ? -1 : 1;
      if (tab.entries[tab.at + by] === undefined) continue;
      tab.go(by);
      wanted = tab.hash;
    }
    story.push(`${way} ${typeof wanted === "string" ? wanted.slice(0, 30) : wanted?.title}${hurries ? ", hurried" : ""}`);
    if (hurries && way !== "drop") continue;

    for (const respond of tab.held?.reverse() ?? []) respond();
    tab.held = null;
    await moving;
    const { commands, contributions, current, dialogs, notices, onScreen, playback, runs, sharedSelection } = tab.page;
    await until(
      () => tab.page.router.target === tab.page.router.route && current.activity.enter.length + current.activity.title.length > 0,
    );
    const place = typeof wanted === "string" ? known.get(wanted) : wanted;
    if (!place) await until(() => notices.current?.tone === "bad");
    const shown = place ?? known.get(tab.hash)!;
    await until(() => onScreen.config?.seed === shown.seed || !shown.seed);
    await current.activity.begun;
    expect(current.activity.title).toBe(shown.title);
    if (place && typeof wanted === "string") expect(tab.hash).toBe(wanted);
    expect(parseRoute(tab.hash)).toEqual({ ...tab.page.router.route, run: undefined });

    const { kind } = tab.page.router.route;
    const isLesson = kind === "learn" && shown.seed !== undefined;
    if (isLesson) {
      // The check of a dropped lesson has a worker, which must end with it.
      const { learn } = await import("./view/learning/lessons/learn.svelte");
      await until(() => learn.check !== "running");
    }
    expect(FakeSocket.all.filter((socket) => !socket.closed)).toHaveLength(kind === "live" ? 1 : 0);
    // The playground's run waits in its worker. Each has a watchdog, and a socket has a worker for its timer.
    const simulations = [...tab.workers].filter((worker) => worker instanceof ProcessWorker).length;
    expect(simulations).toBeLessThanOrEqual(isLesson ? 2 : 1);
    expect(tab.workers.size - simulations).toBe(kind === "live" ? 1 : 0);
    // The live view has a timer for the age of its picture.
    expect(tab.intervals.size).toBeLessThanOrEqual(simulations + (kind === "live" ? 1 : 0));
    expect(contributions.focus.panels !== null).toBe(isLesson);
    expect(current.parts).toEqual([current.activity]);
    if (current.activity !== used) {
      expect(notices.all.map(({ sentence }) => sentence)).not.toContain(leftOver);
      expect([sharedSelection.selected.kind, dialogs.share]).toEqual(["none", false]);
    }

    if (kind === "playground") {
      await playback.paused();
      await playback.newest();
      const { id } = runs.kept!;
      const before = actions.get(id) ?? 0;
      expect((await runs.exportRun())!.actions).toHaveLength(before);
      expect(await commands.act((before % 2 === 0 ? crashStore : restartStore)(2))).not.toBeNull();
      actions.set(id, before + 1);
    }
    used = current.activity;
    notices.inform(() => leftOver);
    sharedSelection.select({ kind: "store", id: 2 });
    dialogs.share = true;
  }
}

test.each((process.env.SEEDS ?? "1").split(" ").map(Number))("a walk over places, seed %i", async (seed) => {
  const story: string[] = [];
  const tab = new Tab();
  onTestFinished(() => tab.close());
  await walk(seed, 60, tab, story).catch((error: Error) => {
    error.message += `\nafter:\n  ${story.join("\n  ")}\nreplay: SEEDS=${seed} npx vitest run src/places.test.ts`;
    throw error;
  });
});
