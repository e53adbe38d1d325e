/** What the page knows of a simulated run: the events of all branches, and where actions were carried out. */
import { create } from "@bufbuild/protobuf";
import { firstIndexWhere } from "../../model/collections/binarySearch";
import { lastSharedSeq } from "../../model/eventLog/sessionState";
import type { CheckResults } from "../../model/eventLog/violations";
import { clusterFromKeyframe } from "../../model/state/reducer/clusterReducer";
import { noCluster, type Cluster } from "../../model/state/state";
import type { Run } from "../../pb/sessionpb/v1/run_pb";
import { BranchListSchema, BranchSchema, StatusSchema, type Branch, type BranchList, type Frame, type Status } from "../../pb/sessionpb/v1/session_pb";
import type { EncodedEvents } from "../events/encodedEvents";
import { BranchEvents } from "../events/branchEvents";
import { isSameRun, sharedActions } from "./branchLists";

/** A snapshot of the core's memory; see snapshots.ts. */
export interface SnapshotMark {
  readonly id: number;
  readonly seq: number;
  /** How many actions had been carried out. */
  readonly actions: number;
}

export interface KnownBranch {
  readonly id: number;
  log: BranchEvents;
  /** The last event that has happened. The core may not have sent it yet. */
  headSeq: number;
  /** For each action that has been carried out, the last event before it. */
  actionSeqs: readonly number[];
  /** In ascending order. */
  snapshots: readonly SnapshotMark[];
}

/** What the user says about a branch. */
export interface BranchLabel {
  readonly name?: string;
  readonly deleted?: boolean;
}

export class KnownRun {
  /** By branch. */
  labels: ReadonlyMap<number, BranchLabel> = new Map();
  #branches = new Map<number, KnownBranch>();
  #list: BranchList;

  constructor(list = create(BranchListSchema)) {
    this.#list = list;
  }

  get branches(): readonly Branch[] {
    return this.#list.branches;
  }

  /** Those whose events are known, by id. A branch comes after the one that it shares its past with. */
  get known(): readonly KnownBranch[] {
    return [...this.#branches.values()].sort((a, b) => a.id - b.id);
  }

  branch(id: number): KnownBranch | undefined {
    return this.#branches.get(id);
  }

  run(branchId: number): Run | undefined {
    return this.#list.branches.find((b) => b.id === branchId)?.run;
  }

  /** All branches, for a core that does not know them. It continues on one of them. */
  branchList(branchId: number): BranchList {
    const branches = this.#list.branches.map((b) => {
      const headSeq = this.#branches.get(b.id)?.headSeq ?? 0;
      return create(BranchSchema, { ...b, headSeq: BigInt(Math.max(headSeq, Number(b.headSeq))) });
    });
    return create(BranchListSchema, { branches, branchId, watches: this.#list.watches });
  }

  /** Adds actions that are still to come on a branch. */
  schedule(branchId: number, run: Run): void {
    const branches = this.#list.branches.map((b) => (b.id === branchId ? create(BranchSchema, { ...b, run, actions: run.actions.length }) : b));
    this.#list = create(BranchListSchema, { ...this.#list, branches });
  }

  /** The same run for another core, which has one of the snapshots. */
  copy(snapshotId: number): KnownRun {
    const copy = new KnownRun(this.#list);
    copy.labels = this.labels;
    for (const branch of this.#branches.values()) {
      const snapshots = branch.snapshots.filter((s) => s.id === snapshotId);
      copy.#branches.set(branch.id, { ...branch, log: branch.log.fork(branch.log.lastSeq), snapshots });
    }
    return copy;
  }

  /**
   * Adds a branch that another core has found, which shares the events up to a point with one of these. Returns its id. known: its id, if
   * it was added before and has gone on since.
   */
  adopt({ log, headSeq, actionSeqs }: KnownBranch, run: Run, parentId: number, known = 0): number {
    const before = this.#list.branches.find((b) => b.id === known);
    const parent = this.#branches.get(before?.parentId ?? parentId)!;
    const forkSeq = parent.log.lastCommonSeq(log, log.startSeq);
    const id = before?.id ?? this.#list.branches.length + 1;
    const forkMicros = BigInt(log.clusterAt(forkSeq).timeMicros);
    const branch = create(BranchSchema, { id, parentId: parent.id, forkSeq: BigInt(forkSeq), forkMicros, actions: run.actions.length, headSeq: BigInt(headSeq), run });
    const others = this.#list.branches.filter((b) => b.id !== id);
    this.#list = create(BranchListSchema, { ...this.#list, branches: [...others, branch].sort((a, b) => a.id - b.id) });
    const own = this.#branches.get(id)?.log ?? parent.log.fork(forkSeq);
    own.truncate(own.lastCommonSeq(log, forkSeq));
    for (const events of log.encodedAfter(own.lastSeq)) own.add(events);
    this.#branches.set(id, { id, log: own, headSeq, actionSeqs, snapshots: parent.snapshots.filter((s) => s.seq < forkSeq) });
    return id;
  }

  /** Forgets everything, because another run begins. */
  clear(): void {
    this.labels = new Map();
    this.#branches.clear();
  }

  /** Adds the events of a frame. Returns false if they differ from those known. */
  addEvents(branchId: number, { keyframe, status, actionSeqs }: Frame, events: EncodedEvents): boolean {
    const branch = this.#branchOrFork(branchId);
    if (keyframe && !branch.log.has(Number(keyframe.seq))) branch.log = new BranchEvents(clusterFromKeyframe(keyframe));
    const done = status ? status.actions - status.actionsAhead : 0;
    const known = branch.actionSeqs;
    if (actionSeqs.length > 0) branch.actionSeqs = known.slice(0, done - actionSeqs.length).concat(actionSeqs.map(Number), known.slice(done));
    return branch.log.add(events);
  }

  /** Restores a branch from what was stored. */
  restore(id: number, actionSeqs: readonly number[], events: readonly EncodedEvents[]): KnownBranch {
    const branch = this.#branchOrFork(id);
    for (const chunk of events) branch.log.add(chunk);
    branch.headSeq = Number(this.#list.branches.find((b) => b.id === id)?.headSeq);
    branch.log.truncate(branch.headSeq);
    branch.actionSeqs = actionSeqs;
    return branch;
  }

  /**
   * Gives the branches their events, after the core has repeated one of them. Each gets those that it shares with that one, and those
   * that were stored. The core sends the rest when the user goes there.
   */
  fillBranches(repeatedId: number, stored: KnownRun | undefined): void {
    for (const { id, run, headSeq } of this.branches) {
      const branch = this.#branchOrFork(id);
      branch.headSeq = Math.max(branch.headSeq, Number(headSeq));
      copyPast(this.branch(repeatedId)!, branch, lastSharedSeq(this.branches, repeatedId, id));
      const storedRun = stored?.run(id);
      if (storedRun && isSameRun(storedRun, run!)) copyPast(stored!.branch(id)!, branch, branch.headSeq);
    }
  }

  /** Takes over what the core says about the branches. */
  update({ branchList, status }: Frame): void {
    if (branchList) this.#list = branchList;
    if (!status?.branchId) return;
    const branch = this.#branchOrFork(status.branchId);
    branch.headSeq = Number(status.headSeq);
    // If the future was discarded, the branch ends earlier than before.
    branch.log.truncate(branch.headSeq);
    if (branch.actionSeqs.length > status.actions) branch.actionSeqs = branch.actionSeqs.slice(0, status.actions);
    branch.snapshots = branch.snapshots.filter((s) => s.seq <= branch.headSeq);
  }

  #branchOrFork(id: number): KnownBranch {
    return this.#branches.get(id) ?? this.#fork(id);
  }

  #fork(id: number): KnownBranch {
    const listed = this.#list.branches.find((b) => b.id === id);
    const parent = this.#branches.get(listed?.parentId ?? 0);
    const forkSeq = Number(listed?.forkSeq ?? 0n);
    const branch: KnownBranch = { id, log: new BranchEvents(noCluster), headSeq: 0, actionSeqs: [], snapshots: [] };
    if (parent) {
      // One at the fork itself may already contain the other branch's next action.
      branch.snapshots = parent.snapshots.filter((s) => s.seq < forkSeq);
      // A long parent may have dropped all events that the two share.
      if (forkSeq >= parent.log.startSeq) branch.log = parent.log.fork(forkSeq);
      branch.actionSeqs = parent.actionSeqs.slice(0, sharedActions(listed?.run?.actions ?? [], this.run(parent.id)?.actions ?? []));
    }
    this.#branches.set(id, branch);
    return branch;
  }

  /** All snapshots, of all branches. */
  get snapshots(): readonly SnapshotMark[] {
    return [...this.#branches.values()].flatMap((b) => b.snapshots);
  }

  /** The last snapshot from which the core can go on to an event. */
  snapshotBefore(branchId: number, seq: number): SnapshotMark | undefined {
    return this.#branches.get(branchId)?.snapshots.findLast((s) => s.seq < seq);
  }

  forgetSnapshots(isGone: (id: number) => boolean): void {
    for (const branch of this.#branches.values()) branch.snapshots = branch.snapshots.filter((s) => !isGone(s.id));
  }

  /** The core's status just after an event, or later if a time is given. */
  statusAt({ id, log, headSeq, actionSeqs }: KnownBranch, { seq, timeMicros, messages }: Cluster, nowMicros = 0n): Status {
    const actions = this.run(id)?.actions.length ?? 0;
    return create(StatusSchema, {
      nowMicros: BigInt(Math.max(Number(nowMicros), timeMicros)),
      seq: BigInt(seq),
      headSeq: BigInt(headSeq),
      steps: log.eventsBetween(seq - 1, seq)[0]?.step,
      branchId: id,
      actions,
      actionsAhead: actions - firstIndexWhere(actionSeqs, (before) => before >= seq),
      messagesInFlight: messages.length,
    });
  }
}

/** Adds to a branch what another one knows. Both are the same up to the event `through`. */
function copyPast(from: KnownBranch, to: KnownBranch, through: number): void {
  for (const events of from.log.encodedAfter(to.log.lastSeq)) {
    if (events.seq <= through) to.log.add(events.between(0, through));
  }
  const actionSeqs = from.actionSeqs.filter((seq) => seq < through);
  if (actionSeqs.length > to.actionSeqs.length) to.actionSeqs = actionSeqs;
}

/** The last instant that the page showed. */
export interface Shown {
  readonly branchId: number;
  readonly seq: number;
  readonly nowMicros: bigint;
  readonly playing: boolean;
}

export interface StoredRun {
  readonly run: KnownRun;
  readonly shown: Shown;
  readonly checkResults: CheckResults;
}
