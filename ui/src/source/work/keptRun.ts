/** A run of the playground as a piece of work. It saves what its simulation shows, and becomes work when the user acts in it. */
import { fromBinary, toBinary } from "@bufbuild/protobuf";
import type { Cluster, Store } from "../../model/state/state";
import { Role } from "../../pb/sessionpb/v1/event_pb";
import { ActionSchema, type Action } from "../../pb/sessionpb/v1/run_pb";
import { BranchListSchema } from "../../pb/sessionpb/v1/session_pb";
import { encodeBranchList, sharedActions } from "../simulation/branchLists";
import type { BranchLabel } from "../simulation/knownRun";
import type { Simulation } from "../simulation/simulation";
import { branchesOf, type Branches, type WholeRun } from "../simulation/wholeRun";
import type { EventCache } from "./eventCache";
import { Item } from "./work";

export type StoreLook = "leader" | "up" | "down";

/** What a list shows of a run. Runs that are made from it take it over. */
export interface About {
  /** The user's own; "" if they have given it none. */
  readonly name: string;
  /** Where it comes from, such as a scene's title; "" for a new run. */
  readonly origin: string;
  /** A class must not see it before its teacher says so. */
  readonly isFromFile: boolean;
  /** The first of the user's actions, in the order in which they were taken. Each is a sessionpb.v1.Action. */
  readonly firstActions: readonly Uint8Array[];
  readonly actions: number;
}

/** As numbers, which hold those of any run exactly. */
interface Position {
  readonly steps: number;
  readonly nowMicros: number;
  readonly actionsDone: number;
  readonly byTime: boolean;
  readonly seq: number;
  readonly playing: boolean;
  readonly branchId: number;
  /** The last event of each branch. */
  readonly headSeqs: readonly number[];
}

/** What changes while a run plays. It is small, so saving it takes no time. */
export interface RunValue extends About {
  readonly seed: string;
  readonly branches: number;
  readonly stores: readonly StoreLook[];
  readonly position: Position;
  /** The name of its EventCache. */
  readonly cache: string;
}

interface EncodedBranches {
  /** A sessionpb.v1.BranchList. */
  readonly list: Uint8Array;
  readonly labels: readonly [number, BranchLabel][];
}

interface RunBody extends EncodedBranches {
  readonly other?: EncodedBranches & Omit<OtherRun, "whole"> & { readonly position: Position };
}

/** The second run of a comparison. */
export interface OtherRun {
  readonly whole: WholeRun;
  /** Both runs have the same past. */
  readonly isFork: boolean;
}

const firstActionsMax = 4;
const titleActionBytesMax = 200;
/** While only the position changes, it is saved this often. */
const saveMillis = { playing: 1_000, paused: 200 };

export class KeptRun {
  readonly item: Item<RunValue, RunBody>;
  whole: WholeRun;
  other: OtherRun | undefined;
  about: About;
  /** The name of the cache that may have its events. */
  cache = "";
  #stores: readonly StoreLook[] = [];
  /** The parts of the body as they were last saved. They never change, so they can be compared by identity. */
  #savedParts: readonly unknown[] = [];
  #simulation: Simulation | null = null;
  #events: Promise<EventCache | null> | null = null;
  #isSavingEvents = false;
  #timer: ReturnType<typeof setTimeout> | undefined;

  /** It is not saved yet. */
  constructor(whole: WholeRun, about: Partial<About> = {}, item = new Item<RunValue, RunBody>("run")) {
    this.item = item;
    this.whole = whole;
    const { name = "", origin = "", isFromFile = false, firstActions = [], actions = 0 } = about;
    this.about = { name, origin, isFromFile, firstActions, actions };
  }

  /** Resolves with null if this browser does not have it. Rejects if it is damaged. */
  static async open(id: string): Promise<KeptRun | null> {
    const item = await Item.open<RunValue, RunBody>("run", id);
    if (!item) return null;
    const { value } = item.entry!;
    const { other } = item.body!;
    const kept = new KeptRun(decode(item.body!, value.position), value, item);
    kept.other = other && { whole: decode(other, other.position), isFork: other.isFork };
    [kept.#stores, kept.cache, kept.#savedParts] = [value.stores, value.cache, kept.#parts()];
    return kept;
  }

  get id(): string {
    return this.item.id;
  }

  get isWork(): boolean {
    return this.item.entry?.isWork === true;
  }

  /** The same under another id. It is not saved yet. */
  copy(about: Partial<About> = {}): KeptRun {
    const copy = new KeptRun(this.whole, { ...this.about, ...about });
    [copy.other, copy.cache, copy.#stores] = [this.other, this.cache, this.#stores];
    return copy;
  }

  /** Counts the actions that it has come with as the user's. */
  claimActions(): this {
    this.#noteActions(addedActions(undefined, this.whole));
    return this;
  }

  /** Saves what a simulation shows from now on, or with null no longer. given: what it has got meanwhile without the user's doing. */
  follow(simulation: Simulation | null, given?: WholeRun | null): void {
    this.update();
    if (this.#timer) void this.save();
    this.#simulation = simulation;
    this.whole = given ?? this.whole;
    this.update();
  }

  /** Is called after each change of the simulation. The user's changes are saved at once, and the position a moment later. */
  update(): void {
    const whole = this.#simulation?.wholeRun;
    if (!whole?.branches) return;
    const before = this.whole;
    this.whole = whole;
    this.#stores = looksOf(this.#simulation!.known!.state.cluster);
    const added = addedActions(before, whole);
    const [was, is] = [branchesOf(before), whole.branches];
    const isRelabeled = was.labels !== is.labels && JSON.stringify([...was.labels]) !== JSON.stringify([...is.labels]);
    // A branch that comes from the other run of a comparison has had its actions counted there.
    if (is.list.branches.length === was.list.branches.length || !this.other?.isFork) this.#noteActions(added);
    if (added.length > 0 || isRelabeled || is.list.branches.length > was.list.branches.length) void this.save(true);
    else this.#timer ??= setTimeout(() => void this.save(), saveMillis[whole.playing ? "playing" : "paused"]);
  }

  /** isOnlyThere: the other run has got an action that this one has not. */
  setOther(other: OtherRun | undefined, isOnlyThere = false): void {
    const added = isOnlyThere && other ? addedActions(undefined, other.whole).slice(-1) : [];
    this.other = other;
    this.#noteActions(added);
    if (isOnlyThere || this.#hasNewParts()) void this.save(isOnlyThere);
  }

  /** Saves at once what would be saved a moment later. */
  flush(): void {
    if (this.#timer) void this.save();
  }

  /** isChange: the user has changed it, which makes it work. Resolves with whether the browser has stored it. */
  save(isChange = false): Promise<boolean> {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    void this.#saveEvents();
    return this.item.save(this.value(), { isChange, body: this.#hasNewParts() ? this.body() : undefined });
  }

  value(): RunValue {
    const { whole, about, cache } = this;
    const position = positionOf(whole);
    const branches = position.headSeqs.length - [...branchesOf(whole).labels.values()].filter(({ deleted }) => deleted).length;
    return { ...about, seed: String(whole.run.config!.seed), branches, stores: this.#stores, position, cache };
  }

  body(): RunBody {
    const { whole, other } = this;
    this.#savedParts = this.#parts();
    return { ...encode(whole), other: other && { ...encode(other.whole), position: positionOf(other.whole), isFork: other.isFork } };
  }

  #parts(): readonly unknown[] {
    const partsOf = ({ run, branches }: WholeRun): unknown[] => branches?.list.branches.map((branch) => branch.run) ?? [run];
    const { whole, other } = this;
    return [
      ...partsOf(whole),
      whole.branches?.labels,
      ...(other ? [...partsOf(other.whole), other.whole.branches?.list.branchId, other.isFork] : []),
    ];
  }

  #hasNewParts(): boolean {
    const parts = this.#parts();
    return parts.length !== this.#savedParts.length || parts.some((part, at) => part !== this.#savedParts[at]);
  }

  #noteActions(added: readonly Action[]): void {
    if (added.length === 0) return;
    const { firstActions, actions } = this.about;
    const room = actions === firstActions.length ? firstActionsMax - actions : 0;
    const encoded = added.slice(0, room).map((action) => toBinary(ActionSchema, action));
    const short = encoded.filter(({ length }) => length <= titleActionBytesMax);
    this.about = { ...this.about, firstActions: [...firstActions, ...short], actions: actions + added.length };
  }

  async #saveEvents(): Promise<void> {
    const simulation = this.#simulation;
    if (!simulation || this.#isSavingEvents) return;
    this.#isSavingEvents = true;
    try {
      const events = await (this.#events ??= import("./eventCache").then(({ EventCache }) => new EventCache()));
      let isAll = false;
      while (events && !isAll && this.#simulation?.wholeRun?.branches)
        isAll = await events.save(simulation.known!.run, simulation.known!.state);
      if (!isAll || this.cache === events!.name) return;
      this.cache = events!.name;
      this.update();
    } catch {
      // Storage is full or refused, or there is no network. The run opens without its events.
      this.#events = Promise.resolve(null);
    } finally {
      this.#isSavingEvents = false;
    }
  }
}

/** The actions of a run that an earlier version of it lacks. A new branch has those that it does not share with its parent. */
function addedActions(before: WholeRun | undefined, now: WholeRun): Action[] {
  const known = before ? branchesOf(before).list.branches : [];
  const { branches } = branchesOf(now).list;
  return branches.flatMap(({ parentId, run }, at) => {
    const { actions } = run!;
    return actions.slice(known[at]?.run!.actions.length ?? sharedActions(actions, branches[parentId - 1]?.run!.actions ?? []));
  });
}

function looksOf({ stores }: Cluster): StoreLook[] {
  return stores.map(({ up, peers }: Store) => (!up ? "down" : peers[0]?.role === Role.LEADER ? "leader" : "up"));
}

function positionOf(whole: WholeRun): Position {
  const { steps, nowMicros, actionsDone, byTime } = whole.run;
  const { branchId, branches } = branchesOf(whole).list;
  const headSeqs = branches.map(({ headSeq }) => Number(headSeq));
  const [seq, playing] = [Number(whole.seq), whole.playing];
  return { steps: Number(steps), nowMicros: Number(nowMicros), actionsDone, byTime, seq, playing, branchId, headSeqs };
}

function encode(whole: WholeRun): EncodedBranches {
  const { list, labels } = branchesOf(whole);
  return { list: encodeBranchList(list), labels: [...labels] };
}

function decode(encoded: EncodedBranches, { steps, nowMicros, actionsDone, byTime, seq, playing, branchId, headSeqs }: Position): WholeRun {
  const list = { ...fromBinary(BranchListSchema, encoded.list), branchId, watches: [] };
  for (const [at, branch] of list.branches.entries()) branch.headSeq = BigInt(headSeqs[at]);
  const run = { ...list.branches[branchId - 1].run!, steps: BigInt(steps), nowMicros: BigInt(nowMicros), actionsDone, byTime };
  const branches: Branches = { list, labels: new Map(encoded.labels) };
  // The core takes no list without events, which is that of a run that has never been open.
  return { run, seq: BigInt(seq), playing, branches: headSeqs[0] > 0 ? branches : undefined };
}
