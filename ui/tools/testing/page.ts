/**
 * For component tests: the page in an imitated document, with the real session and core. Nothing is laid out or painted, and no key does
 * what a browser does by default; ui/tests has the tests that need that. Each action ends when the page has shown all that comes of it.
 */
import "fake-indexeddb/auto";
import { readFileSync } from "node:fs";
import { create, fromBinary, toBinary } from "@bufbuild/protobuf";
import { fireEvent, screen, within, type ByRoleMatcher } from "@testing-library/dom";
import { flushSync, mount, unmount } from "svelte";
import { SvelteMap } from "svelte/reactivity";
import { afterEach, beforeEach, vi } from "vitest";
import { activate, english, type Catalog } from "../../src/i18n";
import { ownRun } from "../../src/model/navigation/route";
import { RunSchema } from "../../src/pb/sessionpb/v1/run_pb";
import { RequestSchema } from "../../src/pb/sessionpb/v1/session_pb";
import type { Server } from "../../src/model/givenLogs/analysis";
import { analyzer } from "./analyzer";
import { menuOf } from "./menuOf";
import { searchInProcess } from "./processSearch";
import { compileWasm, ProcessWorker } from "./processWorker";
import { database } from "../../src/source/work/database";
import type { ToWorker } from "../../src/source/simulation/workerMessages";

/** The time that each request tells the core has passed. A run that plays stays where it is while this is 0. */
let requestMicros = 0n;
const coreClockSlowdown = 25;

class WorkerWithTestClock extends ProcessWorker {
  override postMessage(data: ToWorker): void {
    if (data.kind !== "request") return super.postMessage(data);
    const request = { ...fromBinary(RequestSchema, data.bytes), elapsedMicros: requestMicros };
    super.postMessage({ ...data, bytes: toBinary(RequestSchema, request) });
  }

  /**
   * The core ends a frame after 8 ms of real time, and the page renders each frame. While a test only waits for a pause, the core's clock
   * is slow, so that there are few frames, even on a busy machine.
   */
  protected override work(handle: () => void): void {
    if (requestMicros === 0n) return handle();
    const { now } = performance;
    const began = performance.now();
    performance.now = () => began + (now.call(performance) - began) / coreClockSlowdown;
    try {
      handle();
    } finally {
      performance.now = now;
    }
  }
}

const core = compileWasm();
vi.doMock("../../src/source/simulation/loadWasm", () => ({ loadWasm: () => core }));
vi.doMock("../../src/source/givenLogs/backgroundAnalyzer", () => ({
  analyzeInBackground: (text: string) => Promise.resolve(analyzer.analyze(text)),
  refuteInBackground: (servers: readonly Server[]) => Promise.resolve(analyzer.refute(servers)),
  makeExercise: (seed: number) => Promise.resolve(analyzer.exercise(seed)),
}));
vi.doMock("../../src/source/find/backgroundSearch", () => ({ searchInBackground: searchInProcess }));
function fetchFind(address: unknown): Promise<Response> {
  const isFind = String(address).startsWith("finds/");
  const body = isFind ? readFileSync(`${import.meta.dirname}/../../public/${address}`, "utf8") : "";
  return Promise.resolve(new Response(body, { status: isFind ? 200 : 404 }));
}
// All test files share these. They are no stubs, so that a test which removes its own stubs does not take them from later files.
Object.assign(globalThis, { Worker: WorkerWithTestClock, fetch: fetchFind, requestIdleCallback: () => 0 });
// The imitation has neither popovers nor canvases.
const blankCanvas = new Proxy({}, { get: () => (text: unknown) => ({ width: 8 * String(text).length }) });
HTMLCanvasElement.prototype.getContext = (() => blankCanvas) as never;
HTMLElement.prototype.showPopover = HTMLElement.prototype.hidePopover = () => {};
document.head.innerHTML = `<meta name="raftplay-catalogs" content="zh-CN=none">`;
localStorage.setItem("raftplay", "{}");

const { default: App } = await import("../../src/App.svelte");
// A later test file would get the module without its replacement.
await import("../../src/view/tools/givenLogs/draft.svelte");
await import("../../src/source/givenLogs/impossibleStart");
await import("../../src/source/simulation/insideQuery");
await import("../../src/source/simulation/linearizabilityCheck");
await import("../../src/source/simulation/standIn");
// It connects the texts to Svelte as it loads, which must come before this file does so.
await import("../../src/view/session/language.svelte");
const { finder } = await import("../../src/view/playground/find/finder.svelte");
const { randomFaults } = await import("../../src/view/playground/cluster/randomFaults.svelte");
const { openAddress } = await import("../../src/places");
const { Simulation } = await import("../../src/source/simulation/simulation");
const { router } = await import("../../src/view/session/navigation/router.svelte");
const { closeDialogs } = await import("../../src/view/session/dialogs.svelte");
const { preferences } = await import("../../src/view/session/preferences.svelte");
const { current } = await import("../../src/view/session/current.svelte");
const { notices } = await import("../../src/view/session/notices.svelte");
const { onScreen } = await import("../../src/view/session/onScreen.svelte");
const { panels } = await import("../../src/view/session/panels.svelte");
const { playback } = await import("../../src/view/session/playback");
const { runs } = await import("../../src/view/session/runs");

/** The commands that wait for their replies. */
const pending = new Set<Promise<unknown>>();
const { send: sendToCore } = Simulation.prototype;
Simulation.prototype.send = function (command) {
  const reply = sendToCore.call(this, command);
  pending.add(reply);
  void reply.then(() => pending.delete(reply));
  return reply;
};

const nextTask = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

async function storageSettled(): Promise<void> {
  await (await database()).transaction(["entries", "bodies", "cache"], "readwrite").done;
  await nextTask();
}

/** Waits until the page has loaded what it needs, and the core has replied to all commands. */
export async function settle(): Promise<void> {
  do {
    await Promise.all(pending);
    flushSync();
    await vi.dynamicImportSettled();
    await nextTask();
    // A list or a run that is being read comes after all that was asked of the storage before.
    await storageSettled();
  } while (pending.size > 0);
  flushSync();
}

/** Tells Svelte of a new language, as the page does once it has fetched a catalog. */
const language = new SvelteMap([["tag", english.tag]]);
activate(english, () => void language.get("tag"));

export async function switchLanguage(catalog: Catalog): Promise<void> {
  activate(catalog);
  language.set("tag", catalog.tag);
  await settle();
}

await openAddress();
await current.activity.begun;

/** Gives each test of a file a new page with the default run, paused at its first instant. */
export function usePage(): void {
  let app: object;
  beforeEach(async () => {
    await router.navigate(ownRun);
    await runs.open(create(RunSchema, { config: onScreen.hello!.configDefault }));
    current.activity.pauseConditions!.list = [];
    notices.clear();
    preferences.reducedMotion = true;
    preferences.setEventGroups(null);
    preferences.showsAllControls = true;
    preferences.setTab("events");
    panels.reset();
    app = mount(App, { target: document.body });
    await settle();
  });
  afterEach(async () => {
    closeDialogs();
    finder.close();
    randomFaults.stop();
    await settle();
    await unmount(app);
  });
}

/** The elements with this role and accessible name. */
export function findAll(role: ByRoleMatcher, name?: string | RegExp, inside: HTMLElement = document.body): HTMLElement[] {
  return within(inside).queryAllByRole(role, { name, hidden: true });
}

/** The only one. */
export function find(role: ByRoleMatcher, name?: string | RegExp, inside: HTMLElement = document.body): HTMLElement {
  const found = findAll(role, name, inside);
  if (found.length !== 1) throw new Error(`There are ${found.length} of ${role} ${name ?? ""} in: ${textOf(inside).slice(0, 2000)}`);
  return found[0];
}

export const textOf = (element: Element = document.body): string => element.textContent!.replace(/\s+/g, " ").trim();

/** The tabs of lists that exist only while their tab is selected. */
const tabOfList: Partial<Record<string, RegExp>> = {
  Events: /^Events/,
  Pauses: /^Events/,
  Faults: /^Faults/,
};

/** The texts of a list's items; none if there is no such list. */
export function items(list: string): string[] {
  // A list in another tab must not pass for an empty one.
  const place = tabOfList[list] && find("tabpanel", tabOfList[list]);
  return findAll("list", list, place).flatMap((found) => [...found.children].map(textOf));
}

/** What a screen reader says about each store. */
export const stores = (): string[] => [...find("list", "Stores").children].map((item) => item.getAttribute("aria-label")!);

export const leaders = (): string[] => stores().flatMap((store) => /^(\w+), leader/.exec(store)?.[1] ?? []);

export const alert = (): string => findAll("alert").map(textOf).join("\n");

/** Where playback is: "event 12 of 40". */
export const position = (): string => textOf(screen.getByText(/^event [\d,]+ of /));

export const commandLine = (): HTMLInputElement => find("textbox", "Command") as HTMLInputElement;

/** Looks at the page after every frame of an action. Returns each text that `look` has found, once. */
export async function seenDuring(action: () => Promise<void>, look: () => string): Promise<string[]> {
  const { viewer } = current.activity;
  const { changed } = viewer;
  const seen = new Set<string>();
  viewer.changed = (change) => {
    changed(change);
    flushSync();
    seen.add(look());
  };
  await action().finally(() => (viewer.changed = changed));
  return [...seen];
}

/** Clicks an element, or the button with a name, which may be in a menu. */
export async function click(target: HTMLElement | string | RegExp, menu = menuOf(target)): Promise<void> {
  if (menu === "Cluster") await click(menu);
  if (menu === "Menu") {
    // The imitation opens no popover.
    document.getElementById("page-menu")!.dispatchEvent(new Event("beforetoggle"));
    await settle();
  }
  (target instanceof HTMLElement ? target : find(menu === "Cluster" ? "menuitem" : "button", target)).click();
  await settle();
}

/** Presses the browser's Back. */
export async function goBack(): Promise<void> {
  const before = router.route;
  history.back();
  await vi.waitUntil(() => router.route !== before, { timeout: 60_000, interval: 2 });
  await current.activity.begun;
  await settle();
}

/** Selects a tab of the panel. Only the content of the selected tab exists. */
export async function tab(name: string): Promise<void> {
  await click(find("tab", name));
}

/**
 * The page's text with each tab in turn, to check that something is said nowhere. Rules is left
 * out, because it has the paper's words, whatever the cluster.
 */
export async function textWithEachTab(): Promise<string> {
  const tabs = findAll("tab").filter((each) => textOf(each) !== "Rules");
  const selected = tabs.find((each) => each.getAttribute("aria-selected") === "true");
  const texts = [textOf()];
  for (const each of tabs) {
    await click(each);
    texts.push(textOf());
  }
  if (selected) await click(selected);
  return texts.join("\n");
}

export async function closeDialog(title: string): Promise<void> {
  await click(findAll("button", "Close", find("dialog", title))[0]);
}

/** Chooses from a store's menu. Several items lead through submenus. */
export async function choose(store: string, ...path: (string | RegExp)[]): Promise<void> {
  await click(`Actions for ${store}`);
  for (const item of path) await click(find("menuitem", item));
}

export async function fill(field: HTMLElement, value: string): Promise<void> {
  fireEvent.input(field, { target: { value } });
  await settle();
}

export async function select(name: string, label: string): Promise<void> {
  const field = find("combobox", name) as HTMLSelectElement;
  const option = [...field.options].find((option) => textOf(option) === label)!;
  option.selected = true;
  // Svelte looks for the option that is :checked, which the imitation does not know.
  field.querySelector = () => option;
  fireEvent.change(field);
  await settle();
}

/** Types a command, and sends it. */
export async function send(line: string): Promise<void> {
  const field = commandLine();
  await fill(field, line);
  fireEvent.submit(field.form!);
  await settle();
}

/** Lets time pass at full speed, until playback pauses by itself. */
export async function playOn(): Promise<void> {
  playback.setSpeed(Infinity);
  requestMicros = 400_000n;
  const microsMax = onScreen.nowMicros + 120e6;
  while (onScreen.playing && onScreen.nowMicros < microsMax) await nextTask();
  requestMicros = 0n;
  await settle();
  if (onScreen.playing) throw new Error("Playback has not paused within two simulated minutes.");
}

export async function until(condition: string): Promise<void> {
  await send(`until ${condition}`);
  if (alert()) throw new Error(alert());
  await playOn();
}

/** Plays until S1 leads, and all stores know that. */
export async function elect(): Promise<void> {
  await until("all stores have applied entry 1");
}

/** Sends a command, plays until it has ended, and returns it with its response. */
export async function ask(line: string): Promise<string> {
  await send(line);
  if (alert()) throw new Error(alert());
  await until("the client is answered");
  return items("Responses")[0];
}
