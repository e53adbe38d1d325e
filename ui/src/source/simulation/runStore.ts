/**
 * Keeps the simulated run of this tab with its events, so that it is there again after a reload, a crash or a closed browser. Each tab has
 * a database of its own. It holds a lock as long as it is open, so that the others can tell which runs nobody uses any more.
 */
import { equals, fromBinary } from "@bufbuild/protobuf";
import { createStore, entries, get, promisifyRequest, set, type UseStore } from "idb-keyval";
import type { CheckResults } from "../../model/eventLog/violations";
import type { SessionState } from "../../model/eventLog/sessionState";
import { isUntouched, latestRevision, needsMigration } from "../../model/runs/revision";
import type { Cluster } from "../../model/state/state";
import type { Run } from "../../pb/sessionpb/v1/run_pb";
import { BranchListSchema, type Hello } from "../../pb/sessionpb/v1/session_pb";
import { readEvents } from "../events/encodedEvents";
import { keepFiles } from "../files/keptFiles";
import { continues, encodeBranchList, isSameRun } from "./branchLists";
import { KnownRun, type Shown, type StoredRun } from "./knownRun";
import { tabKey, type BranchesAtExit, type RunAtExit } from "./savedRun";
import type { Simulation } from "./simulation";
import { tabStorage } from "../storage";
import { lock, lockedNames } from "../tabs";

const prefix = "raftplay run ";
const storeName = "run";
/** The events of longer runs are not stored, so the simulation has to repeat them. */
const bytesMax = 64 << 20;
/** A state has the logs and keys of all stores, so it is only saved after this many events. Later ones are computed from it. */
const stateEvents = { playing: 5_000, paused: 1_000 };
/** Runs of closed tabs that wait to be offered. */
const abandonedMax = 5;

interface RunRecord {
  readonly version: string;
  /** Another tab has offered to continue the run. */
  readonly offered?: boolean;
  readonly savedMillis: number;
  readonly shown: Shown;
  /** A sessionpb.v1.BranchList. */
  readonly branches: Uint8Array;
  readonly actionSeqs: ReadonlyMap<number, readonly number[]>;
  readonly labels?: KnownRun["labels"];
}

interface EventsRecord {
  readonly branchId: number;
  readonly seq: number;
  readonly bytes: Uint8Array;
}

interface StateRecord {
  readonly branchId: number;
  readonly cluster: Cluster;
  readonly checkResults: CheckResults;
}

interface LoadedRun extends StoredRun {
  readonly savedMillis: number;
  readonly actionSeqs: RunRecord["actionSeqs"];
}

/** A stored run of another revision. Its database waits for a later visit until markMigrated is called. */
export interface UnmigratedRun extends RunAtExit {
  readonly markMigrated?: () => Promise<void>;
}

export class RunStore {
  readonly #store: UseStore;
  #records = 0;
  #bytes = 0;
  /** null if the next state has to be saved. */
  #state: StateRecord | null = null;
  #lastSaved: SessionState | null = null;
  #lastLabels: KnownRun["labels"] | null = null;
  /** The number of the run whose events are stored; see KnownRun. */
  #runs = 0;

  constructor(name: string) {
    this.#store = createStore(name, storeName);
  }

  /** Saves what has changed since the last call. */
  async save(run: KnownRun, state: SessionState): Promise<void> {
    const { status, hello, cluster, checkResults } = state;
    if ((state === this.#lastSaved && run.labels === this.#lastLabels) || !status?.branchId || !hello) return;
    this.#lastSaved = state;
    this.#lastLabels = run.labels;
    const isNewRun = run.runs !== this.#runs;
    if (isNewRun) {
      this.#runs = run.runs;
      this.#records = this.#bytes = 0;
      this.#state = null;
    }
    const { branchId, seq, nowMicros, playing } = status;
    const record: RunRecord = {
      version: hello.version,
      savedMillis: Date.now(),
      shown: { branchId, seq: Number(seq), nowMicros, playing },
      branches: encodeBranchList(run.branchList(branchId)),
      actionSeqs: new Map(run.known.map((b) => [b.id, b.actionSeqs])),
      labels: run.labels,
    };
    const changed: [IDBValidKey, unknown][] = [["run", record]];
    for (const { id, log } of run.known) {
      for (const events of this.#bytes < bytesMax ? log.takeUnsaved() : []) {
        changed.push([++this.#records, { branchId: id, seq: events.seq, bytes: events.bytes.slice() } satisfies EventsRecord]);
        this.#bytes += events.bytes.length;
        // They may replace events that have led to the state.
        if (id === this.#state?.branchId && events.seq <= this.#state.cluster.seq) this.#state = null;
      }
    }
    const saved = this.#state;
    const since = saved?.branchId === branchId && saved.checkResults === checkResults ? cluster.seq - saved.cluster.seq : -1;
    if (since < 0 || since > stateEvents[playing ? "playing" : "paused"]) {
      this.#state = { branchId, cluster, checkResults };
      changed.push(["state", copy(this.#state)]);
    }
    await this.#store("readwrite", (store) => {
      if (isNewRun) store.clear();
      for (const [key, value] of changed) store.put(value, key);
      // Otherwise, the browser would drop the transaction of a page that is being left.
      store.transaction.commit();
      return promisifyRequest(store.transaction);
    });
  }

  /** Reports whether a newer raftplay has stored the run, and can still play it exactly. */
  async hasFutureRun(hello: Hello): Promise<boolean> {
    const record = await get<RunRecord>("run", this.#store);
    return record !== undefined && isOfFutureRevision(record, hello);
  }

  /** Returns null if nothing usable is stored. */
  async load(hello: Hello): Promise<LoadedRun | null> {
    const stored = new Map<IDBValidKey, unknown>(await entries(this.#store));
    const record = stored.get("run") as RunRecord | undefined;
    const state = stored.get("state") as StateRecord | undefined;
    if (!record || !state) return null;
    // Whoever has only watched the default run of another version gets that of this one.
    if (record.version !== hello.version && !hasOwnSettings(record, hello)) return null;
    const branchList = fromBinary(BranchListSchema, record.branches);
    const run = new KnownRun(branchList);
    run.labels = record.labels ?? run.labels;
    const loaded = { run, shown: record.shown, checkResults: state.checkResults, savedMillis: record.savedMillis, actionSeqs: record.actionSeqs };
    // The events of another revision are not those that the core will give.
    if (needsMigration(runsOf(record)[0], hello)) return loaded;
    const events = [...stored].filter(([key]) => typeof key === "number").sort(([a], [b]) => Number(a) - Number(b));
    this.#records = Number(events.at(-1)?.[0] ?? 0);
    for (const { id } of branchList.branches) {
      const own = events.flatMap(([, value]) => ((value as EventsRecord).branchId === id ? [value as EventsRecord] : []));
      run.restore(id, record.actionSeqs.get(id) ?? [], own.map(({ seq, bytes }) => readEvents(seq, bytes)));
    }
    run.branch(state.branchId)?.log.save(state.cluster);
    return loaded;
  }
}

/** Copies a state. Without it, the browser would store the whole buffers that its byte strings are parts of. */
function copy<T>(value: T): T {
  if (value instanceof Uint8Array) return value.slice() as T;
  if (Array.isArray(value)) return value.map(copy) as T;
  if (value === null || typeof value !== "object" || value instanceof Map) return value;
  return Object.fromEntries(Object.entries(value).map(([key, part]) => [key, copy(part)])) as T;
}

const saveMillis = 2_000;
/** The names that this tab holds, by tabKey. */
const names = new Map<string, Promise<string>>();

/** A duplicated tab gets a new name. */
async function claimOwn(key: string): Promise<string> {
  const name = tabStorage.get(key);
  if (name && (await lock(name))) return name;
  const fresh = prefix + crypto.getRandomValues(new Uint32Array(3)).join("-");
  await lock(fresh);
  tabStorage.set(key, fresh);
  return fresh;
}

/** The name of a store of this tab. From the first call on, no other tab takes it for abandoned. */
export function holdStore(link: string): Promise<string> {
  const key = tabKey(link);
  return names.get(key) ?? names.set(key, claimOwn(key)).get(key)!;
}

/** Keeps the run of one simulation. */
export class RunKeeper {
  readonly #simulation: Simulation;
  readonly #hello: Hello;
  readonly #link: string;
  #store: Promise<RunStore> | null = null;
  #keeps = false;
  #stopped = false;

  /** link: the share link that the run comes from, or "". */
  constructor(simulation: Simulation, hello: Hello, link: string) {
    this.#simulation = simulation;
    this.#hello = hello;
    this.#link = link;
  }

  #open(): Promise<RunStore> {
    return (this.#store ??= holdStore(this.#link).then((name) => new RunStore(name)));
  }

  /** Leaves the stored run as it is, for a later visit to offer. This tab gets another store. */
  abandon(): void {
    const key = tabKey(this.#link);
    names.delete(key);
    tabStorage.set(key, "");
    this.#store = null;
  }

  /** Resolves with null if nothing usable is stored. */
  async load(): Promise<LoadedRun | null> {
    try {
      const store = await this.#open();
      if (await store.hasFutureRun(this.#hello)) this.abandon();
      return await store.load(this.#hello);
    } catch {
      // Storage is forbidden or damaged.
      return null;
    }
  }

  /** Continues the stored run. atExit: where it was, if the page could still save that. Resolves with null if the core has to repeat it. */
  async continue(stored: LoadedRun, atExit: RunAtExit | null): Promise<{ run: Run; playing: boolean } | null> {
    try {
      const run = stored.run.run(stored.shown.branchId);
      const shown = this.#instantToShow(stored, atExit);
      if (run && needsMigration(run, this.#hello)) return null;
      return run && shown && (await this.#simulation.resume({ ...stored, shown })) ? { run, playing: shown.playing } : null;
    } catch {
      // The stored run is damaged.
      return null;
    }
  }

  /**
   * What the core needs to migrate a stored run of another revision; null for any other run. atExit may have later actions, but
   * lacks the branches if it was saved before 0.4, or if they did not fit.
   */
  toMigrate(stored: LoadedRun, atExit: RunAtExit | null): RunAtExit | null {
    const { branchId } = stored.shown;
    const ofStore = stored.run.run(branchId);
    if (!ofStore || !needsMigration(ofStore, this.#hello)) return null;
    const shown = this.#instantToShow(stored, atExit);
    const hasGoneOn = !shown && atExit && !atExit.branches && continues(atExit.run, ofStore);
    if (!shown && !hasGoneOn) return null;
    if (hasGoneOn) stored.run.schedule(branchId, { ...ofStore, actions: atExit.run.actions });
    const branches = { list: stored.run.branchList(branchId), labels: stored.run.labels };
    if (atExit && (hasGoneOn || shown!.nowMicros === atExit.run.nowMicros) && continues(atExit.run, ofStore)) return { ...atExit, branches };
    const { seq, nowMicros, playing } = shown!;
    const actionsDone = stored.actionSeqs.get(branchId)?.filter((before) => before < seq).length ?? 0;
    const next = ofStore.actions.at(actionsDone);
    // The time alone would also be after an action of that instant which the user has gone back over.
    const position = next?.atMicros === nowMicros && !next.byTime ? { steps: next.afterStep, actionsDone, byTime: false } : { byTime: true };
    return { run: { ...ofStore, nowMicros, ...position }, seq: 0n, playing, branches };
  }

  #instantToShow(stored: LoadedRun, atExit: RunAtExit | null): Shown | null {
    // Only atExit says which link the stored run belongs to.
    if (!atExit) return this.#link ? null : stored.shown;
    // Hiding a tab counts as an exit. The tab may have been used again after that, and then have crashed.
    const hasGoneOn = stored.savedMillis > (atExit.savedMillis ?? Infinity) + saveMillis;
    if (hasGoneOn && !this.#link) return stored.shown;
    if (!isSameRun(stored.run.run(stored.shown.branchId)!, atExit.run)) return null;
    if (!hasGoneOn && atExit.branches && !hasSameBranches(stored, atExit.branches)) return null;
    return { ...stored.shown, seq: Number(atExit.seq), nowMicros: atExit.run.nowMicros, playing: atExit.playing };
  }

  /**
   * If a closed tab has left a run, calls offer with a function that continues it in this tab. For a run of another revision, that
   * resolves with what the core has to migrate instead. offer reports whether the user sees it.
   */
  async offerAbandoned(offer: (adopt: () => Promise<boolean | UnmigratedRun>) => boolean): Promise<void> {
    void keepFiles();
    const found = await findAbandonedRun(this.#hello);
    if (!found) return;
    const adopt = async () => {
      if (!(await lock(found.name))) return false;
      if (found.needsMigration) {
        // Its database stays as it is, and this tab stores the migrated run in its own.
        const old = await new RunStore(found.name).load(this.#hello).catch(() => null);
        const run = old && this.toMigrate(old, null);
        if (!run) return false;
        // The next visit deletes a run that has been offered, but this one is needed until its migration has succeeded.
        await found.setOffered(false);
        return { ...run, markMigrated: () => found.setOffered(true) };
      }
      tabStorage.set(tabKey(""), found.name);
      this.#store = Promise.resolve(new RunStore(found.name));
      const stored = await this.load();
      return stored !== null && (await this.continue(stored, null)) !== null;
    };
    if (offer(adopt)) await found.setOffered(true);
  }

  /** Stores the run from now on, until that fails. */
  async keep(): Promise<void> {
    if (this.#keeps) return;
    this.#keeps = true;
    const save = async () => {
      const { known } = this.#simulation;
      if (known) await (await this.#open()).save(known.run, known.state);
    };
    const onLeave = () => void save().catch(() => {});
    const listening = new AbortController();
    // A page that reloads is hidden just before it ends. A busy browser drops a transaction that begins so late.
    addEventListener("beforeunload", onLeave, { signal: listening.signal });
    document.addEventListener("visibilitychange", () => document.hidden && onLeave(), { signal: listening.signal });
    try {
      while (!this.#stopped) {
        await save();
        await new Promise((resolve) => setTimeout(resolve, saveMillis));
      }
    } catch {
      // Storage is forbidden or full. The run is still there as long as the tab is.
    }
    listening.abort();
  }

  stop(): void {
    this.#stopped = true;
  }
}

/** Reports whether the last changes to the branches were stored in time. */
function hasSameBranches({ run, shown }: StoredRun, { list, labels }: BranchesAtExit): boolean {
  const hasLabels = JSON.stringify([...run.labels]) === JSON.stringify([...labels]);
  return hasLabels && equals(BranchListSchema, run.branchList(shown.branchId), list);
}

interface AbandonedRun {
  readonly name: string;
  readonly needsMigration: boolean;
  readonly setOffered: (offered: boolean) => Promise<void>;
}

/** The newest run of a closed tab that has not been offered; null if there is none. It is deleted later, unless it is continued. */
async function findAbandonedRun(hello: Hello): Promise<AbandonedRun | null> {
  try {
    const names = (await indexedDB.databases()).flatMap(({ name }) => (name?.startsWith(prefix) ? [name] : []));
    const held = await lockedNames();
    const wanted: { name: string; record: RunRecord }[] = [];
    for (const name of names.filter((name) => !held.has(name))) {
      const record = await visit(name, (store) => get<RunRecord>("run", store));
      if (record && isOfFutureRevision(record, hello)) continue;
      if (record && !record.offered && hasOwnSettings(record, hello)) wanted.push({ name, record });
      else indexedDB.deleteDatabase(name);
    }
    wanted.sort((a, b) => b.record.savedMillis - a.record.savedMillis);
    for (const { name } of wanted.slice(abandonedMax)) indexedDB.deleteDatabase(name);
    if (wanted.length === 0) return null;
    const [{ name, record }] = wanted;
    const setOffered = (offered: boolean): Promise<void> => visit(name, (store) => set("run", { ...record, offered }, store)).catch(() => {});
    return { name, needsMigration: needsMigration(runsOf(record)[0], hello), setOffered };
  } catch {
    return null;
  }
}

/** Closes another tab's database after use. Otherwise its deletion would wait, and so would its tab if that was only reloading. */
async function visit<T>(name: string, use: (store: UseStore) => Promise<T>): Promise<T> {
  const store = createStore(name, storeName);
  return use(store).finally(() => store("readonly", ({ transaction }) => transaction.db.close()));
}

/** The page starts with the default run anyway. */
function hasOwnSettings(record: RunRecord, hello: Hello): boolean {
  return runsOf(record).some((run) => !isUntouched(run, hello));
}

function isOfFutureRevision(record: RunRecord, hello: Hello): boolean {
  return record.version !== hello.version && runsOf(record).some((run) => run.config!.revision > latestRevision(hello));
}

function runsOf({ branches }: RunRecord): Run[] {
  return fromBinary(BranchListSchema, branches).branches.map(({ run }) => run!);
}
