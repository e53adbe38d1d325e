/**
 * The simulated cluster, running in a worker. It sends one request at a time, usually in an animation frame, and waits for the
 * response. A worker that hangs or dies is replaced, and the run is replayed to where it was. Instants that the page knows are shown
 * at once, and the core follows; see timeTravel.ts.
 */
import { create, fromBinary, toBinary } from "@bufbuild/protobuf";
import { fromCore, t } from "../../i18n";
import { RunSchema, type Run } from "../../pb/sessionpb/v1/run_pb";
import {
  CommandSchema,
  FrameSchema,
  ReplySchema,
  RequestSchema,
  StepUnit,
  type Branch,
  type BranchList,
  type Command,
  type Hello,
  type Reply,
  type Status,
} from "../../pb/sessionpb/v1/session_pb";
import { isSameRun } from "./branchLists";
import { loadWasm } from "./loadWasm";
import { millisPerUpdate, showUpdate, whenVisible } from "../pageUpdates";
import type { CommandInit, KnownEvents, RunPosition, Source, Viewer } from "../source";
import type { KnownRun, StoredRun } from "./knownRun";
import type { SnapshotCopy } from "./snapshots";
import type { TimeTravel } from "./timeTravel";
import type { WholeRun } from "./wholeRun";
import type { CoreWorker, CreateStandIn, FromWorker, ToWorker } from "./workerMessages";

const responseMillisMax = 4000;
const startMillisMax = 20_000;
const watchdogMillis = 1000;
const budgetMicros = 8000n;
/** Prevents a jump after the tab was in the background. */
const elapsedMillisMax = 400;
/** Up to this speed, the core has little to do. At a higher one, it works in each frame, and the page shows several responses at once. */
const calmSpeedPpmMax = 5_000_000n;
/** The core follows once the user has stayed at an instant for this long. */
const stayMillis = 150;
/** Of all lists in a run together. The core could not decode many more before it would be taken for dead. */
const listItemsMax = 500_000;

export class Simulation implements Source {
  readonly #viewer: Viewer;
  #worker: CoreWorker | null = null;
  #queued: Command[] = [];
  /** The commands of the pending request. */
  #sent: Command[] = [];
  /** The callers waiting for replies, by command id. */
  #waiting = new Map<bigint, (reply: Reply | null) => void>();
  #commandId = 0n;
  #requestPending = false;
  /** Responses that are not shown yet. */
  #unshownFrames: { readonly bytes: Uint8Array; readonly reset: boolean }[] = [];
  #shownMillis = 0;
  /** Loaded after the first frames, which it gets then. */
  #travel: TimeTravel | null = null;
  #travelLoaded = Promise.resolve();
  #firstFrames: Parameters<TimeTravel["record"]>[] = [];
  /** What the core starts from, if not from an empty session. */
  #snapshot: Promise<SnapshotCopy | null> | null = null;
  #receiveCopy: (snapshot: SnapshotCopy | null) => void = () => {};
  #staying = 0;
  /** The user has stayed at an instant, so the core follows, whether it is needed there or not. */
  #stays = false;
  /** Cancels the next request; null if there is none. */
  #scheduled: (() => void) | null = null;
  /** The next request can wait for a few frames. */
  #isWaiting = false;
  /** One timer for all requests, because there is one in each frame. It counts how long the current one has waited. */
  #watchdog = 0;
  #waitedMillis = 0;
  #waitMillisMax = Infinity;
  #lastRequestMillis = 0;
  /** What the page shows. */
  #status: Status | null = null;
  /** The core has not finished a command. */
  #working = false;
  #branches: readonly Branch[] = [];
  /** The run of the last Reset, with its position, until the core has replied. */
  #newRun: Run | null = null;
  /** The branches of that Reset. */
  #newBranches: BranchList | undefined;
  #resetId = 0n;
  #replaying = false;
  #playAfterReplay = false;
  #helloReceived = false;
  /** It moves in step with something else. */
  #isMoving = false;
  #lastPlay: CommandInit | null = null;
  #stopped = false;

  readonly #isHurried: boolean;

  /** isHurried: nothing shows it, so it waits neither for animation frames nor for a hidden tab, and keeps no events. */
  constructor(viewer: Viewer, { isHurried = false } = {}) {
    this.#viewer = viewer;
    this.#isHurried = isHurried;
  }

  /** Loads and starts the core. The first frame has its Hello. standIn: answers in place of the worker until its core is there. */
  start(standIn?: CreateStandIn): void {
    this.#viewer.condition({ kind: "loading" });
    if (typeof WebAssembly !== "object" || typeof Worker !== "function") {
      this.#fail(t("This browser has no WebAssembly, which the simulation needs. Open the page in a current browser."), false);
      return;
    }
    // The worker's script loads in parallel with the core.
    const worker = this.#startWorker(standIn);
    if (standIn) return;
    void Promise.all([loadWasm(), this.#snapshot]).then(([module, snapshot]) => {
      if (worker !== this.#worker) return;
      this.#startWatchdog(startMillisMax);
      this.#post({ kind: "start", module, snapshot });
      this.#snapshot = null;
    });
  }

  /** Queues a command for the next animation frame. Resolves with its reply, or with null if the core was gone before. */
  send(command: CommandInit): Promise<Reply | null> {
    if (this.#stopped) return Promise.resolve(null);
    if (command.case === "reset" && countListItems(command.value) > listItemsMax) {
      return Promise.resolve(create(ReplySchema, { failure: t("a run can have at most 500,000 actions, requests and settings together") }));
    }
    if (this.#unshownFrames.length > 0 && !this.#requestPending && command.case !== "pause") this.#showFrames();
    const queued = this.#command(command);
    const { id } = queued;
    const reply = new Promise<Reply | null>((resolve) => this.#waiting.set(id, resolve));
    this.#queued.push(queued);
    if (command.case === "play") this.#lastPlay = command;
    this.#isMoving = command.case === "step" && command.value.unit === StepUnit.TIME;
    this.#noteReset(queued);
    this.#showInstants();
    this.#schedule();
    // Pause does not wait for the next animation frame, nor does a command for which the core has to go elsewhere first. Other queued
    // commands are sent with them.
    queueMicrotask(() => {
      const free = this.#worker !== null && this.#helloReceived && !this.#requestPending && !this.#replaying;
      if (free && (this.#pauseQueued() || (this.#travel?.away && this.#queued.length > 0))) this.#sendNext();
    });
    return reply;
  }

  get knownPosition(): RunPosition | null {
    const status = this.#status;
    if (this.#newRun) return { run: create(RunSchema, this.#newRun), seq: 0n, playing: false };
    const known = this.#branches.find((b) => b.id === status?.branchId)?.run;
    if (!status || !known) return null;
    const { steps, nowMicros, actions, actionsAhead, seq, playing } = status;
    return { run: create(RunSchema, { ...known, steps, nowMicros, actionsDone: actions - actionsAhead }), seq, playing };
  }

  /** null if no run has begun. It lacks the branches until the page knows them. */
  get wholeRun(): WholeRun | null {
    const position = this.knownPosition;
    const run = this.known?.run;
    if (!position || !run || this.#newRun) return position;
    return { ...position, branches: { list: run.branchList(this.#status!.branchId), labels: run.labels } };
  }

  /** The core still repeats the run that is being opened, so its branches lack their labels and events. */
  get isRestoringBranches(): boolean {
    return this.#newRun !== null && this.#newBranches !== undefined;
  }

  /** Restores what a Reset cannot: the labels, the events of other branches (from `stored`), and a position within a step. */
  async completeRestore({ run, seq, branches }: Pick<WholeRun, "run" | "seq" | "branches">, stored: KnownRun | undefined): Promise<void> {
    // Without a network, the run continues without that part of the page.
    await this.#travelLoaded.catch(() => {});
    const reached = this.knownPosition;
    if (!reached) return;
    if (branches) this.#travel?.restoreBranches(branches.labels, stored);
    const isThere = run.byTime ? reached.run.nowMicros === run.nowMicros : reached.run.steps === run.steps && reached.run.actionsDone === run.actionsDone;
    const userHasMoved = !this.isIdle || !isThere;
    const wasWithinStep = seq > 0n && seq < reached.seq;
    if (wasWithinStep && !userHasMoved) await this.send({ case: "seek", value: { seq } });
  }

  /** Starts a new worker after a failure. The caller then sends Reset. */
  restart(): void {
    this.#travel?.stop();
    this.#branches = [];
    this.#newRun = this.#status = this.#travel = null;
    this.#firstFrames = [];
    this.#replaying = false;
    this.#dropWorker();
    this.#abandonCommands();
    this.start();
  }

  stop(): void {
    this.#stopped = true;
    this.#travel?.stop();
    this.#dropWorker();
    this.#abandonCommands();
  }

  /** No command waits for its reply, and the run does not play. */
  get isIdle(): boolean {
    return this.#waiting.size === 0 && !this.#status?.playing;
  }

  /** What is known of the run; null at the start. */
  get known(): TimeTravel["known"] | null {
    return this.#travel?.known ?? null;
  }

  /** Is resume for a run and some events, which may be those of an earlier version of it. */
  async resumeWith({ run, seq, branches }: WholeRun, known: Omit<StoredRun, "shown">): Promise<boolean> {
    const listed = branches?.list.branches ?? [];
    const isKnown = ({ id, run, headSeq }: Branch): boolean => isSameRun(run!, known.run.run(id)!) && headSeq <= known.run.branch(id)!.headSeq;
    if (seq === 0n || listed.length !== known.run.branches.length || !listed.every(isKnown)) return false;
    known.run.labels = branches!.labels;
    return this.resume({ ...known, shown: { branchId: branches!.list.branchId, seq: Number(seq), nowMicros: run.nowMicros, playing: false } });
  }

  /** Shows a stored run where it was, before the core has repeated it. Resolves with false if that is not possible. */
  async resume(stored: StoredRun, hello?: Hello): Promise<boolean> {
    const { TimeTravel } = await import("./timeTravel");
    if (!stored.run.branch(stored.shown.branchId)?.log.has(stored.shown.seq)) return false;
    this.#travel?.stop();
    this.#travel = new TimeTravel(this.#viewer);
    this.#firstFrames = [];
    this.#travel.resume(stored, hello);
    this.#status = this.#travel.status;
    this.#branches = this.#travel.branches;
    this.#stays = true;
    this.#schedule();
    return true;
  }

  /**
   * A second world at the instant that this one shows, in a worker of its own. From there, both can go different ways. Resolves with null
   * if no run has begun.
   */
  async fork(viewer: Viewer): Promise<Simulation | null> {
    const { run, state } = this.known ?? {};
    if (!run || !state?.status || !state.hello) return null;
    const { branchId, seq, nowMicros } = state.status;
    const id = run.snapshotBefore(branchId, Number(seq))?.id ?? 0;
    const fork = new Simulation(viewer);
    this.#receiveCopy(null);
    fork.#snapshot = new Promise((resolve) => (this.#receiveCopy = resolve));
    this.#post({ kind: "copy", id });
    fork.start();
    const copy = run.copy(id);
    if ((await fork.#snapshot) === null) copy.forgetSnapshots(() => true);
    const shown = { branchId, seq: Number(seq), nowMicros, playing: false };
    await fork.resume({ run: copy, shown, checkResults: state.checkResults }, state.hello);
    return fork;
  }

  /**
   * Keeps the future that another simulation has found for this run as a branch. Returns its id. known: its id, if it was kept before and has
   * gone on since. Both must be idle.
   */
  adopt(other: Simulation, known = 0): number {
    const id = this.#travel!.adopt(other.known!, known);
    this.#informCore();
    return id;
  }

  /** Adds actions to the end of the current branch, at positions that it has not reached. run: the branch with them. The core must be idle. */
  schedule(run: Run): void {
    this.#travel!.schedule(run);
    this.#informCore();
  }

  /** The page has changed the branches. */
  #informCore(): void {
    this.#branches = this.#travel!.branches;
    this.#stays = true;
    this.#schedule();
  }

  get events(): KnownEvents | null {
    return this.#travel?.events ?? null;
  }

  /** Shows the instants that queued commands ask for, if the page knows them. */
  #showInstants(): void {
    // The core must not be taken away from a command.
    const isBusy = this.#waiting.size > this.#queued.length;
    while (this.#travel && !isBusy && !this.#replaying) {
      // To go elsewhere is to pause.
      const at = this.#queued.findIndex((c) => c.command.case !== "pause");
      const isDone = at < 0 ? null : this.#travel.show(this.#queued[at]);
      if (isDone === null) return;
      const done = this.#queued.splice(0, at + 1).slice(0, isDone ? at + 1 : at);
      for (const { id } of done) this.#reply(create(ReplySchema, { commandId: id }));
      this.#status = this.#travel.status;
      clearTimeout(this.#staying);
      this.#stays = false;
      this.#staying = window.setTimeout(() => {
        this.#stays = true;
        this.#schedule();
      }, stayMillis);
    }
  }

  #noteReset({ id, command }: Command): void {
    if (command.case !== "reset" || !command.value.run) return;
    this.#resetId = id;
    this.#newRun = command.value.run;
    this.#newBranches = command.value.branches;
  }

  #reply(reply: Reply): void {
    if (reply.commandId === this.#resetId) this.#newRun = null;
    this.#waiting.get(reply.commandId)?.(reply);
    this.#waiting.delete(reply.commandId);
  }

  #startWorker(standIn?: CreateStandIn): CoreWorker {
    const real = new Worker(new URL("./worker.ts", import.meta.url), { type: "module", name: "raftplay" });
    const worker = standIn?.(real) ?? real;
    this.#worker = worker;
    worker.onmessage = ({ data }: MessageEvent<FromWorker>) => {
      if (worker === this.#worker) this.#receive(data);
    };
    real.onerror = (event) => {
      event.preventDefault();
      if (worker === this.#worker) this.#onWorkerDeath(event.message || t("its script could not run"));
    };
    return worker;
  }

  #post(message: ToWorker): void {
    const large = message.kind === "request" ? message.bytes : message.kind === "start" ? message.snapshot?.words : undefined;
    this.#worker?.postMessage(message, large ? [large.buffer as ArrayBuffer] : []);
  }

  #receive(message: FromWorker): void {
    switch (message.kind) {
      case "ready":
        this.#waitMillisMax = Infinity;
        this.#lastRequestMillis = performance.now();
        if (this.#replaying) this.#replay();
        else this.#sendNext();
        break;
      case "waiting":
        this.#startWatchdog(message.hasArrived ? startMillisMax : Infinity);
        break;
      case "frame":
        this.#waitMillisMax = Infinity;
        this.#requestPending = false;
        this.#unshownFrames.push({ bytes: message.bytes, reset: this.#newRun !== null });
        // Pause does not wait: the frame before it is drawn together with its response.
        if (this.#pauseQueued() && !this.#replaying && !this.#travel?.away) this.#request(this.#queued.splice(0));
        else if (this.#onlyPlays() && performance.now() - this.#shownMillis < millisPerUpdate()) this.#schedule();
        else this.#showFrames();
        break;
      case "saved":
        this.#waitMillisMax = Infinity;
        this.#requestPending = false;
        this.#travel?.snapshotSaved(message.dropped);
        this.#schedule();
        break;
      case "copied":
        this.#receiveCopy(message.snapshot);
        break;
      case "died":
        this.#onWorkerDeath(message.reason);
        break;
    }
  }

  #pauseQueued(): boolean {
    return this.#queued.some((c) => c.command.case === "pause");
  }

  #showFrames(): void {
    const wasFollowing = this.#travel?.following;
    const show = () => {
      for (const { bytes, reset } of this.#unshownFrames.splice(0)) this.#showFrame(bytes, reset);
    };
    if (this.#onlyPlays()) showUpdate(show);
    else show();
    this.#shownMillis = performance.now();
    this.#showInstants();
    if (this.#requestPending) return;
    const snapshot = (this.#waiting.size === 0 || this.#travel?.following) && this.#travel?.nextSnapshot(this.#isMoving);
    if (snapshot) {
      this.#requestPending = true;
      this.#startWatchdog(responseMillisMax);
      this.#post(snapshot);
    } else if (wasFollowing && this.#needsRequest()) this.#sendNext();
    else this.#schedule();
  }

  #showFrame(bytes: Uint8Array, reset: boolean): void {
    const frame = this.#travel?.receive(bytes, reset, this.#waiting.size > 0, () => this.#requestPending || this.#sendNext()) ?? fromBinary(FrameSchema, bytes);
    if (!this.#travel) this.#keepFirstFrame([bytes, reset, this.#viewer.frame(frame, reset)]);
    this.#status = this.#travel?.status ?? frame.status ?? this.#status;
    this.#working = frame.status?.work !== undefined;
    this.#branches = this.#travel?.branches ?? frame.branchList?.branches ?? this.#branches;
    if (this.#replaying && !this.#working) {
      this.#replaying = false;
      this.#viewer.condition({ kind: "running" });
      this.#viewer.replayed();
    } else if (!this.#helloReceived) {
      this.#viewer.condition({ kind: "running" });
    }
    this.#helloReceived = true;
    for (const reply of frame.replies) this.#reply(reply);
  }

  #keepFirstFrame(frame: Parameters<TimeTravel["record"]>): void {
    if (this.#isHurried || this.#firstFrames.push(frame) > 1) return;
    const frames = this.#firstFrames;
    this.#travelLoaded = import("./timeTravel").then(({ TimeTravel }) => {
      // Another run has begun after a failure.
      if (frames !== this.#firstFrames) return;
      this.#travel = new TimeTravel(this.#viewer);
      for (const first of frames.splice(0)) this.#travel.record(...first);
      this.#viewer.update({});
    });
  }

  #needsRequest(): boolean {
    if (this.#queued.length > 0 || this.#waiting.size > 0 || this.#travel?.following) return true;
    return this.#travel?.away ? this.#stays : this.#working || this.#status?.playing === true;
  }

  /** Nobody waits for the core: the run only plays. */
  #onlyPlays(): boolean {
    const isCalled = this.#queued.length > 0 || this.#waiting.size > 0 || this.#working || this.#replaying || this.#travel?.following || this.#travel?.away;
    return !isCalled && this.#status?.playing === true;
  }

  #schedule(): void {
    if (!this.#needsRequest()) return;
    const canWait = this.#onlyPlays() && this.#status!.speedPpm <= calmSpeedPpmMax;
    if (this.#scheduled && (canWait || !this.#isWaiting)) return;
    this.#scheduled?.();
    this.#isWaiting = canWait;
    const waitMillis = canWait ? this.#lastRequestMillis + millisPerUpdate() - performance.now() : 0;
    this.#scheduled = (this.#isHurried ? atOnce : whenVisible)(() => {
      this.#scheduled = null;
      if (this.#requestPending || !this.#worker || !this.#helloReceived) return;
      if (this.#replaying && !this.#working) return;
      this.#sendNext();
    }, waitMillis);
  }

  /** Before anything else, the core goes to where the page is. Only a new run does not need that. */
  #sendNext(): void {
    const isReset = this.#queued[0]?.command.case === "reset";
    const way = isReset ? null : this.#travel?.follow(() => ++this.#commandId);
    if (way) this.#request(way.commands, way.snapshot);
    else this.#request(this.#travel?.following ? [] : this.#queued.splice(0));
  }

  #request(commands: Command[], snapshot = 0): void {
    const now = performance.now();
    const elapsedMillis = Math.min(now - this.#lastRequestMillis, elapsedMillisMax);
    this.#lastRequestMillis = now;
    this.#sent = commands;
    const elapsedMicros = BigInt(Math.round(elapsedMillis * 1000));
    // TimeTravel completes the lists.
    const omitKnownActions = this.#travel !== null;
    const bytes = toBinary(RequestSchema, create(RequestSchema, { commands, elapsedMicros, budgetMicros, omitKnownActions }));
    this.#requestPending = true;
    this.#startWatchdog(responseMillisMax);
    this.#post({ kind: "request", bytes, snapshot });
  }

  #startWatchdog(millisMax: number): void {
    this.#waitedMillis = 0;
    this.#waitMillisMax = millisMax;
    this.#watchdog ||= window.setInterval(() => {
      this.#waitedMillis += watchdogMillis;
      if (this.#waitedMillis > this.#waitMillisMax) this.#onWorkerDeath(t("no response for {seconds} s", { seconds: this.#waitMillisMax / 1000 }));
    }, watchdogMillis);
  }

  #dropWorker(): void {
    this.#receiveCopy(null);
    clearInterval(this.#watchdog);
    this.#watchdog = 0;
    this.#scheduled?.();
    this.#scheduled = null;
    this.#worker?.terminate();
    this.#worker = null;
    this.#requestPending = false;
    clearTimeout(this.#staying);
    this.#unshownFrames = [];
    this.#helloReceived = false;
    // Commands that were sent get no reply; those that are only queued go to the next worker.
    const queued = new Set(this.#queued.map((c) => c.id));
    for (const [id, resolve] of this.#waiting) {
      if (queued.has(id)) continue;
      this.#waiting.delete(id);
      resolve(null);
    }
  }

  #abandonCommands(): void {
    for (const resolve of this.#waiting.values()) resolve(null);
    this.#waiting.clear();
    this.#queued = [];
  }

  #onWorkerDeath(reason: string): void {
    const position = this.knownPosition;
    const again = this.#replaying;
    // Whether the new worker plays depends on the user's last request, answered or not.
    const lastPlayOrPause = this.#requestPending ? this.#sent.findLast((c) => c.command.case === "play" || c.command.case === "pause") : undefined;
    this.#dropWorker();
    if (!position || again) {
      this.#abandonCommands();
      const config = position?.run.config;
      this.#replaying = false;
      this.#fail(describeStop(fromCore(reason), again, config?.seed), true);
      return;
    }
    this.#replaying = true;
    this.#playAfterReplay = lastPlayOrPause ? lastPlayOrPause.command.case === "play" : this.#status?.playing === true;
    this.#viewer.condition({
      kind: "replaying",
      sentence: t("The simulation stopped ({reason}). It is being replayed to the same event.", { reason: fromCore(reason) }),
    });
    this.start();
  }

  /** Replays the run's actions in a new worker, up to the last event shown. */
  #replay(): void {
    if (this.#playAfterReplay && this.#lastPlay) this.#queued.unshift(this.#command(this.#lastPlay));
    if (this.#travel && !this.#newRun) {
      this.#travel.coreLost();
      this.#sendNext();
      return;
    }
    const { run, seq } = this.knownPosition!;
    const branches = this.#newRun ? this.#newBranches : undefined;
    const commands = [this.#command({ case: "reset", value: { run, restorePosition: true, branches } })];
    if (seq > 0n) commands.push(this.#command({ case: "seek", value: { seq } }));
    this.#noteReset(commands[0]);
    this.#request([...commands, ...this.#queued.splice(0)]);
  }

  #command(command: CommandInit): Command {
    return create(CommandSchema, { id: ++this.#commandId, command });
  }

  #fail(sentence: string, canReset: boolean): void {
    this.#viewer.condition({ kind: "failed", sentence, canReset });
  }
}

/** Returns a function that cancels the call. */
function atOnce(call: () => void): () => void {
  let isDue = true;
  queueMicrotask(() => isDue && call());
  return () => (isDue = false);
}

function countListItems(value: unknown): number {
  if (typeof value !== "object" || !value || value instanceof Uint8Array) return 0;
  let count = Array.isArray(value) ? value.length : 0;
  for (const part of Object.values(value)) {
    if (count > listItemsMax) break;
    count += countListItems(part);
  }
  return count;
}

function describeStop(reason: string, again: boolean, seed: bigint | undefined): string {
  if (seed === undefined) return t("The simulation stopped ({reason}). To continue, restart the run.", { reason });
  return again
    ? t("The simulation stopped again while it was being replayed at seed {seed} ({reason}). To continue, restart the run.", { seed, reason })
    : t("The simulation stopped at seed {seed} ({reason}). To continue, restart the run.", { seed, reason });
}
