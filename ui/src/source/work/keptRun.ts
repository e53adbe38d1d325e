/** A run of the playground as a piece of work. It saves what its simulation shows, and becomes work when the user acts in it. */
import type { Cluster, Store } from "../../model/state/state";
import { Role } from "../../pb/sessionpb/v1/event_pb";
import type { Simulation } from "../simulation/simulation";
import { branchesOf, runsOf, type WholeRun } from "../simulation/wholeRun";
import type { EventCache } from "./eventCache";
import { decode, encode, positionOf, summarizeActions, textOf } from "./runRecord";
import type { About, ActionSummary, OtherRun, RunBody, RunValue, StoreLook } from "./runRecord";
import { Item } from "./work";
import { toText } from "./workText";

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
  #summary: ActionSummary = { firstActions: [], actions: 0 };
  #simulation: Simulation | null = null;
  #events: Promise<EventCache | null> | null = null;
  #isSavingEvents = false;
  #timer: ReturnType<typeof setTimeout> | undefined;

  /** It is not saved yet. */
  constructor(whole: WholeRun, about: Partial<About> = {}, item = new Item<RunValue, RunBody>("run")) {
    this.item = item;
    this.whole = whole;
    const { name, origin, isFromFile = false, givenActions = runsOf(whole)[0].actions.length } = about;
    this.about = { name: textOf(name), origin: textOf(origin), isFromFile, givenActions };
  }

  /** Resolves with null if this browser does not have it. Rejects if it is damaged. */
  static async open(id: string): Promise<KeptRun | null> {
    const item = await Item.open<RunValue, RunBody>("run", id);
    if (!item) return null;
    const { value } = item.entry!;
    const { other } = item.body!;
    const kept = new KeptRun(decode(item.body!, value.position), value, item);
    kept.other = other && { whole: decode(other, value.otherPosition!), isFork: other.isFork, keptId: other.keptId };
    [kept.#stores, kept.cache] = [value.stores, textOf(value.cache)];
    return kept;
  }

  get id(): string {
    return this.item.id;
  }

  get isWork(): boolean {
    return this.item.entry?.isWork === true;
  }

  /** The same under another id. It is not saved yet. */
  copy(): KeptRun {
    const copy = new KeptRun(this.whole, this.about);
    [copy.other, copy.cache, copy.#stores] = [this.other, this.cache, this.#stores];
    return copy;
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
    const [was, is] = [branchesOf(before), whole.branches];
    const isRelabeled = was.labels !== is.labels && JSON.stringify([...was.labels]) !== JSON.stringify([...is.labels]);
    const hasGrown = runsOf(whole).some(({ actions }, at) => actions.length > (was.list.branches[at]?.run!.actions.length ?? -1));
    if (hasGrown || isRelabeled) void this.save(true);
    else this.#timer ??= setTimeout(() => void this.save(), saveMillis[whole.playing ? "playing" : "paused"]);
  }

  /** isOnlyThere: the other run has got an action that this one has not. */
  setOther(other: OtherRun | undefined, isOnlyThere = false): void {
    this.other = other;
    if (isOnlyThere || this.#hasNewParts()) void this.save(isOnlyThere);
  }

  /** isChange: the user has changed it, which makes it work. Resolves with whether the browser has stored it. */
  save(isChange = false): Promise<boolean> {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    void this.#saveEvents();
    let body = this.#hasNewParts() ? this.body() : undefined;
    // A run that was only opened has other parts, but the same content.
    if (body && !isChange && toText(body) === toText(this.item.body ?? null)) body = undefined;
    return this.item.save(this.value(), { isChange, body });
  }

  /** It belongs to the latest body. */
  value(): RunValue {
    const { whole, other, about, cache } = this;
    const [position, otherPosition] = [positionOf(whole), other && positionOf(other.whole)];
    const branches = position.headSeqs.length - [...branchesOf(whole).labels.values()].filter(({ deleted }) => deleted).length;
    const seed = String(whole.run.config!.seed);
    return { ...about, ...this.#summary, seed, branches, stores: this.#stores, position, otherPosition, cache };
  }

  body(): RunBody {
    const { whole, other } = this;
    this.#savedParts = this.#parts();
    this.#summary = summarizeActions(whole, other?.whole, this.about.givenActions);
    return { ...encode(whole), other: other && { ...encode(other.whole), isFork: other.isFork, keptId: other.keptId } };
  }

  #parts(): readonly unknown[] {
    const partsOf = ({ run, branches }: WholeRun): unknown[] => branches?.list.branches.map((branch) => branch.run) ?? [run];
    const { whole, other } = this;
    return [
      ...partsOf(whole),
      whole.branches?.labels,
      ...(other ? [...partsOf(other.whole), other.whole.branches?.list.branchId, other.isFork, other.keptId] : []),
    ];
  }

  #hasNewParts(): boolean {
    const parts = this.#parts();
    return parts.length !== this.#savedParts.length || parts.some((part, at) => part !== this.#savedParts[at]);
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

function looksOf({ stores }: Cluster): StoreLook[] {
  return stores.map(({ up, peers }: Store) => (!up ? "down" : peers[0]?.role === Role.LEADER ? "leader" : "up"));
}
