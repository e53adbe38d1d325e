/**
 * Shows any instant of a simulated run at once, from the events that the page has kept. The core follows when it is needed, or when the
 * user stays there: it is taken back to a snapshot of its memory, or repeats the run.
 */
import { create } from "@bufbuild/protobuf";
import { extendEventLog, firstSeq, lastSeq, startEventLog, type EventLog } from "../../model/eventLog/eventLog";
import { lastSharedSeq, noSessionState, type SessionState } from "../../model/eventLog/sessionState";
import { updateCheckResults } from "../../model/eventLog/violations";
import { applyEvent } from "../../model/state/reducer/clusterReducer";
import type { Cluster } from "../../model/state/state";
import {
  CommandSchema,
  FrameSchema,
  Future,
  SeekSchema,
  StatusSchema,
  type Branch,
  type Command,
  type Frame,
  type Hello,
  type Seek,
  type Status,
} from "../../pb/sessionpb/v1/session_pb";
import type { Action, Run } from "../../pb/sessionpb/v1/run_pb";
import { splitFrame, type EncodedEvents } from "../events/encodedEvents";
import { BranchLists } from "./branchLists";
import { KnownRun, type KnownBranch, type StoredRun } from "./knownRun";
import type { CommandInit, KnownEvents, Viewer } from "../source";
import { Summarizer } from "../events/summarizer";
import type { ToWorker } from "./workerMessages";

/** After a jump, the page first gets this many events before and after the new instant, and the others once the user stays there. */
const nearEvents = 60;
const eventsBefore = 9_000;
const eventsAfter = 3_000;
const eventsMissingMax = 2_000;
/** How many events are added in one task, which takes a few milliseconds. */
const taskEvents = 200;
const stayMillis = 150;
const progressMillis = 100;

/** The distance between snapshots. The core stops for a moment, so there are fewer while messages move slowly or somebody waits for it. */
const snapshotEvents = { paused: 300, fast: 1_000, slow: 3_000, working: 4_000 };
/** The part of the time that may be spent on snapshots, each of which counts as this long at most. */
const snapshotShareMax = 0.4;
const snapshotMillisMax = 60;
/** After a snapshot has failed, the next one will most likely fail, too. */
const snapshotRetryMillis = 30_000;

/** An instant that the page shows although the core is elsewhere. */
interface Target {
  readonly branchId: number;
  readonly seek: Seek;
  /** The seek's number; 0n until it is sent. */
  commandId: bigint;
  requested: boolean;
  /** The snapshot from which the core comes; 0 for none. */
  snapshot: number;
  /** The core only goes forward. It can be saved on its way. */
  forward: boolean;
}

/** How the core gets to the instant that the page shows. */
export interface Way {
  readonly snapshot: number;
  readonly commands: Command[];
}

export class TimeTravel {
  readonly #viewer: Viewer;
  readonly #summarizer = new Summarizer(() => (this.#state = this.#viewer.update({})));
  readonly #lists = new BranchLists();
  #run = new KnownRun();
  #state = noSessionState;
  /** Where the core is; null if it does not know the run. */
  #core: Status | null = null;
  /** The core does not know all branches. */
  #hasAdopted = false;
  #target: Target | null = null;
  /** Where the core has got to with a command that takes long. The page only shows the result. */
  #reached: Pick<SessionState, "cluster" | "checkResults"> | null = null;
  #reportedMillis = -Infinity;
  #filling = 0;
  #snapshotId = 0;
  #savedMillis = -Infinity;
  /** Older snapshots had to be dropped for new ones. */
  #isFull = false;
  #saveMillis = 0;

  constructor(viewer: Viewer) {
    this.#viewer = viewer;
  }

  /** What is known of the run, and what the page shows of it. */
  get known(): { readonly run: KnownRun; readonly state: SessionState } {
    return { run: this.#run, state: this.#state };
  }

  /** Shows a run where it was. The core is not there yet. hello: for a viewer that has none. */
  resume({ run, shown, checkResults }: StoredRun, hello?: Hello): void {
    const branch = run.branch(shown.branchId)!;
    this.#run = run;
    this.#snapshotId = Math.max(0, ...run.snapshots.map((s) => s.id));
    const cluster = branch.log.clusterAt(shown.seq);
    // The viewer also learns how far the run has come.
    const atHead = run.statusAt(branch, { ...cluster, seq: branch.log.lastSeq });
    this.#show(create(FrameSchema, { hello, status: atHead, branchList: run.branchList(branch.id) }), true, cluster);
    this.#show(create(FrameSchema, { status: run.statusAt(branch, cluster, shown.nowMicros) }), false, cluster);
    this.#state = this.#viewer.update({ checkResults });
    this.#target = this.#shownTarget();
    this.#fill();
  }

  /** What is still going on in the background no longer changes what the viewer shows. */
  stop(): void {
    clearTimeout(this.#filling);
    this.#summarizer.stop();
  }

  /** What the page shows. */
  get status(): Status | null {
    return this.#state.status;
  }

  get branches(): readonly Branch[] {
    return this.#run.branches;
  }

  /** The page shows an instant at which the core is not. */
  get away(): boolean {
    return this.#target !== null;
  }

  /** The core is on its way to the instant that the page shows. */
  get following(): boolean {
    return this.#target?.requested === true;
  }

  /** The events of the branch that the page shows. */
  get events(): KnownEvents | null {
    return this.#shownBranch()?.log ?? null;
  }

  /** Adds a frame that the viewer has received, with the state that it led to. */
  record(bytes: Uint8Array, reset: boolean, state: SessionState): void {
    const { frame, events } = splitFrame(bytes);
    this.#lists.complete(frame);
    this.#add(frame, events, reset);
    this.#state = state;
    this.#summarize();
    this.#keepState();
  }

  /**
   * Passes a frame to the viewer, except for what the page knows already. isAwaited: the user waits for the core. goOn: lets the core
   * continue its work while the page reads the frame.
   */
  receive(bytes: Uint8Array, reset: boolean, isAwaited: boolean, goOn: () => void): Frame {
    const { frame, events } = splitFrame(bytes);
    this.#lists.complete(frame);
    const target = this.#target;
    const isBeginning = begins(events, frame, reset);
    if (!target || isBeginning) {
      this.#target = null;
      const isWorking = frame.status?.work !== undefined;
      if (isWorking) goOn();
      if (isBeginning) this.#reached = null;
      this.#add(frame, events, reset);
      frame.events = events.decode();
      if (this.#reached || (isWorking && !isBeginning && frame.events.length > 0)) {
        this.#read(frame);
        return frame;
      }
      this.#show(frame, reset);
      // A keyframe lacks some of what events say.
      if (!frame.keyframe) this.#keepState();
      return frame;
    }
    // A new core, or one that still has another run, has nothing to add.
    if (!this.#core && !target.requested) return frame;
    if (!target.requested) this.#add(frame, events, false);
    this.#core = frame.status ?? this.#core;
    const isSame = !target.requested || this.#run.addEvents(target.branchId, frame, events);
    if (target.snapshot > 0 && (!isSame || frame.replies.some((r) => r.failure && r.commandId > 0n))) {
      // This should never happen. Repeating the run from its start always works.
      this.coreLost();
    } else if (target.requested && frame.replies.some((r) => r.commandId === target.commandId)) {
      this.#target = null;
      this.#run.update(frame);
      // The core cannot stop among the events with which a run starts.
      const { seq, nowMicros } = frame.status ?? target.seek;
      if (seq > target.seek.seq) this.#present(this.#shownBranch()!, Number(seq), nowMicros);
      this.#show(create(FrameSchema, { ...frame, keyframe: undefined }));
      return frame;
    }
    const shown = this.#state.status!;
    const headSeq = BigInt(this.#shownBranch()!.headSeq);
    const work = isAwaited ? frame.status?.work : undefined;
    if (work || shown.work || headSeq !== shown.headSeq || frame.watchesMet.length > 0) {
      this.#show(create(FrameSchema, { status: create(StatusSchema, { ...shown, headSeq, work }), watchesMet: frame.watchesMet }));
    }
    return frame;
  }

  /** Computes the state after a frame, and shows it if the core has finished its work. */
  #read(frame: Frame): void {
    const { events, keyframe, status } = frame;
    const branch = this.#run.branch(status!.branchId)!;
    const { cluster: before, checkResults } = this.#reached ?? this.#state;
    const cluster = events.reduce(applyEvent, keyframe ? branch.log.clusterAt(Number(keyframe.seq)) : before);
    branch.log.save(cluster);
    const branchBefore = this.#state.status?.branchId ?? status!.branchId;
    const staysOnBranch = this.#reached !== null || branchBefore === status!.branchId;
    const sharedSeq = staysOnBranch ? Infinity : lastSharedSeq(this.#run.branches, branchBefore, status!.branchId);
    this.#reached = { cluster, checkResults: updateCheckResults(checkResults, frame, sharedSeq) };
    const rest = create(FrameSchema, { ...frame, events: [], keyframe: undefined });
    if (status!.work) {
      const now = performance.now();
      if (now - this.#reportedMillis < progressMillis && !frame.branchList && frame.replies.length + frame.watchesMet.length === 0) return;
      this.#reportedMillis = now;
      this.#show(create(FrameSchema, { ...rest, status: create(StatusSchema, { ...this.#state.status!, work: status!.work }) }));
      return;
    }
    const reached = this.#reached;
    this.#reached = null;
    this.#present(branch, cluster.seq, status!.nowMicros);
    this.#show(rest);
    this.#state = this.#viewer.update({ checkResults: reached.checkResults });
  }

  /** Shows the instant that a command asks for. Returns whether the command is done then, or null if the page does not know the instant. */
  show({ id, command }: Command): boolean | null {
    const shown = this.#state.status;
    if (!shown || (command.case !== "seek" && command.case !== "switchBranch")) return null;
    const branch = this.#run.branch(command.case === "seek" ? shown.branchId : command.value.branchId);
    const { seq, nowMicros, future } = command.case === "seek" ? command.value : create(SeekSchema);
    const to = Number(seq) || branch?.headSeq;
    if (!branch || !to || !branch.log.has(to)) return null;
    this.#present(branch, to, nowMicros);
    const endsFuture = future > Future.KEEP;
    const isLeaving = this.following;
    const seek = create(SeekSchema, { seq: BigInt(to), nowMicros, future });
    this.#target = { branchId: branch.id, seek, commandId: endsFuture ? id : 0n, requested: false, snapshot: 0, forward: false };
    if (!endsFuture && !isLeaving && this.#core && isSamePosition(this.#core, this.#state.status!)) this.#target = null;
    return !endsFuture;
  }

  /** How the core gets to where the page is; null if it is there, or on its way. */
  follow(nextId: () => bigint): Way | null {
    const target = this.#target;
    if (!target || target.requested) return null;
    const { branchId, seek } = target;
    const core = this.#core;
    const snapshot = this.#run.snapshotBefore(branchId, Number(seek.seq));
    const isBefore = core?.branchId === branchId && !core.work && (core.seq < seek.seq || isSamePosition(core, this.#state.status!));
    const commands: CommandInit[] = [];
    if (snapshot && !(isBefore && snapshot.seq <= Number(core.seq))) target.snapshot = snapshot.id;
    else if (!core) commands.push({ case: "reset", value: { run: this.#run.run(branchId)! } });
    else {
      if (this.#hasAdopted) commands.push({ case: "setBranches", value: this.#run.branchList(core.branchId) });
      if (core.branchId !== branchId) commands.push({ case: "switchBranch", value: { branchId } });
    }
    this.#hasAdopted = false;
    if (!core || target.snapshot > 0) commands.push({ case: "setBranches", value: this.#run.branchList(branchId) });
    commands.push({ case: "seek", value: seek });
    const all = commands.map((command) => create(CommandSchema, { id: nextId(), command }));
    const done = target.snapshot > 0 ? this.#run.run(branchId)!.actions.slice(0, snapshot!.actions) : this.#actionsDone();
    for (const { id, command } of all) if (command.case === "setBranches") command.value = this.#lists.offer(id, command.value, done);
    // A seek that ends the future is the user's command itself.
    if (target.commandId > 0n) all[all.length - 1].id = target.commandId;
    target.commandId = all[all.length - 1].id;
    target.requested = true;
    target.forward = !core || target.snapshot > 0 || isBefore;
    return { snapshot: target.snapshot, commands: all };
  }

  #actionsDone(): readonly Action[] {
    const core = this.#core;
    return core && !core.work ? this.#lists.actionsOf(core.branchId).slice(0, core.actions - core.actionsAhead) : [];
  }

  /** See Simulation.adopt. */
  adopt({ run, state }: TimeTravel["known"], known: number): number {
    const { branchId } = state.status!;
    const id = this.#run.adopt(run.branch(branchId)!, run.run(branchId)!, this.#state.status!.branchId, known);
    this.#show(create(FrameSchema, { branchList: this.#run.branchList(this.#state.status!.branchId) }));
    this.#hasAdopted = true;
    this.#target = this.#shownTarget();
    return id;
  }

  /** See Simulation.schedule. */
  schedule(run: Run): void {
    const { branchId } = this.#state.status!;
    this.#run.schedule(branchId, run);
    this.#show(create(FrameSchema, { branchList: this.#run.branchList(branchId) }));
    this.#hasAdopted = true;
    this.#target = this.#shownTarget();
  }

  /** See Simulation.completeRestore. */
  restoreBranches(labels: KnownRun["labels"], stored: KnownRun | undefined): void {
    const { branchId } = this.#state.status!;
    this.#run.labels = labels;
    this.#run.fillBranches(branchId, stored);
    this.#show(create(FrameSchema, { branchList: this.#run.branchList(branchId) }));
  }

  /** The core has been replaced by a new one, or no longer knows the run. */
  coreLost(): void {
    this.#core = this.#reached = null;
    this.#run.forgetSnapshots(() => true);
    this.#target = this.#shownTarget();
  }

  #shownTarget(): Target {
    const { branchId, seq, nowMicros } = this.#state.status!;
    return { branchId, seek: create(SeekSchema, { seq, nowMicros }), commandId: 0n, requested: false, snapshot: 0, forward: false };
  }

  /** The snapshot that the core should save now; null for none. isMoving: the run goes on, in steps. */
  nextSnapshot(isMoving: boolean): Extract<ToWorker, { kind: "save" }> | null {
    const core = this.#core;
    const branch = this.#run.branch(core?.branchId ?? 0);
    const canSave = this.#target ? this.#target.requested && this.#target.forward : !core?.work;
    if (!core || !branch || !canSave) return null;
    const seq = Number(core.seq);
    const since = seq - (branch.snapshots.findLast((s) => s.seq <= seq)?.seq ?? 0);
    // When there is no room for more, they are far apart everywhere.
    const { length } = this.#run.snapshots;
    const { startSeq } = branch.log;
    const apart = this.#isFull && length > 0 ? (branch.log.lastSeq - startSeq) / length / 2 : 0;
    const now = performance.now();
    const pace = core.work ? "working" : !core.playing && !isMoving ? "paused" : core.fastForward || core.speedPpm >= 1_000_000n ? "fast" : "slow";
    if (since < Math.max(snapshotEvents[pace], apart) || now - this.#savedMillis < this.#saveMillis / snapshotShareMax) return null;
    // The page cannot show what is before its first event, so one snapshot is enough there.
    branch.snapshots = branch.snapshots.filter((_, i, all) => (all[i + 1]?.seq ?? Infinity) >= startSeq);
    const others = this.#run.snapshots.map((s) => s.id);
    const id = ++this.#snapshotId;
    branch.snapshots = [...branch.snapshots, { id, seq, actions: core.actions - core.actionsAhead }].sort((a, b) => a.seq - b.seq);
    this.#savedMillis = now;
    return { kind: "save", id, branchId: branch.id, seq, others };
  }

  /** The snapshot was saved, and others were dropped for it. */
  snapshotSaved(dropped: readonly number[]): void {
    this.#saveMillis = Math.min(performance.now() - this.#savedMillis, snapshotMillisMax);
    this.#savedMillis = performance.now() + (dropped.includes(this.#snapshotId) ? snapshotRetryMillis : 0);
    this.#isFull = dropped.length > 0;
    this.#run.forgetSnapshots((id) => dropped.includes(id));
  }

  #add(frame: Frame, events: EncodedEvents, reset: boolean): void {
    if (begins(events, frame, reset)) this.#run.clear();
    this.#core = frame.status ?? this.#core;
    if (!this.#core?.branchId) return;
    if (frame.branchList) this.#run.update(frame);
    this.#run.addEvents(this.#core.branchId, frame, events);
    this.#run.update(frame);
  }

  #shownBranch(): KnownBranch | undefined {
    return this.#run.branch(this.#state.status?.branchId ?? 0);
  }

  #keepState(): void {
    this.#shownBranch()?.log.save(this.#state.cluster);
  }

  #show(frame: Frame, reset = false, at?: Cluster): void {
    this.#state = this.#viewer.frame(frame, reset, at);
    this.#summarize();
  }

  #summarize(): void {
    const log = this.#shownBranch()?.log;
    if (log) this.#summarizer.update(log, this.#state.eventLog, (this.#state.status!.playing && !this.#target) || this.#reached !== null);
  }

  /** Shows an instant, and at least a few events around it. */
  #present(branch: KnownBranch, seq: number, nowMicros: bigint): void {
    const { log } = branch;
    const { eventLog, status, branches } = this.#state;
    const first = firstSeq(eventLog) - 1;
    const last = Math.min(lastSeq(eventLog), status!.branchId === branch.id ? Infinity : lastSharedSeq(branches, status!.branchId, branch.id));
    const isNear = seq >= first && seq <= last + nearEvents && first <= last;
    const from = isNear ? last : Math.max(log.startSeq, seq - nearEvents);
    const through = isNear ? Math.max(seq, last) : Math.min(log.lastSeq, seq + nearEvents);
    if (through > from || status!.branchId !== branch.id) {
      const before = log.clusterAt(from);
      const events = log.eventsBetween(from, through);
      const end = { ...before, seq: through, timeMicros: Number(events.at(-1)?.timeMicros ?? before.timeMicros) };
      this.#show(create(FrameSchema, { events, status: this.#run.statusAt(branch, end) }), false, before);
    }
    const cluster = log.clusterAt(seq);
    this.#show(create(FrameSchema, { status: this.#run.statusAt(branch, cluster, nowMicros) }), false, cluster);
    clearTimeout(this.#filling);
    this.#filling = window.setTimeout(() => this.#fill(), stayMillis);
  }

  /** Gives the viewer the events around the instant that it shows, if many are missing. */
  #fill(): void {
    const branch = this.#shownBranch();
    if (!branch) return;
    const { eventLog, cluster } = this.#state;
    const { log } = branch;
    const isComplete =
      firstSeq(eventLog) - 1 <= Math.max(log.startSeq, cluster.seq - eventsMissingMax) &&
      lastSeq(eventLog) >= Math.min(log.lastSeq, cluster.seq + eventsMissingMax);
    if (!isComplete) this.#extend(branch, startEventLog(log.clusterAt(Math.max(log.startSeq, cluster.seq - eventsBefore)), eventLog));
  }

  #extend(branch: KnownBranch, eventLog: EventLog): void {
    if (branch !== this.#shownBranch()) return this.#fill();
    const { cluster, eventLog: shown } = this.#state;
    const through = Math.min(branch.log.lastSeq, Math.max(cluster.seq + eventsAfter, lastSeq(shown)));
    const last = lastSeq(eventLog);
    if (last >= through) {
      this.#state = this.#viewer.update({ eventLog });
      return;
    }
    const next = extendEventLog(eventLog, branch.log.eventsBetween(last, Math.min(through, last + taskEvents)));
    this.#filling = window.setTimeout(() => this.#extend(branch, next));
  }
}

function isSamePosition(a: Status, b: Status): boolean {
  const isIdle = !a.playing && !a.work;
  return isIdle && a.branchId === b.branchId && a.seq === b.seq && a.nowMicros === b.nowMicros && a.actionsAhead === b.actionsAhead;
}

/** Whether another run begins in a frame. */
function begins(events: EncodedEvents, { keyframe }: Frame, reset: boolean): boolean {
  return reset && (keyframe !== undefined || (events.seq === 1 && events.count > 0));
}
