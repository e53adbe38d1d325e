/**
 * Divides any run into the moments that matter to an audience, each with a caption. A caption depends only on the events up to its
 * moment, so every page that shows that instant says the same. Later events only decide whether the moment goes on.
 */
import type { Event } from "../../../pb/sessionpb/v1/event_pb";
import { joinSentences } from "../format";
import { firstSeq, lastSeq, stateAt, type History } from "../../history/history";
import { eventContext, HistoryEvent } from "../../history/historyEvent";
import { applyEvent } from "../../state/reducer/clusterReducer";
import { storesWithEntry } from "../../state/regions";
import type { Cluster } from "../../state/state";
import { electionFacts, failedElectionFact } from "./electionFacts";
import { subjectOf, type Fact, type FactFinder } from "./fact";
import { inRegion } from "./situation";
import { faultFact, loopFacts } from "./storeFacts";
import { clientFact, replicationFacts } from "./replicationFacts";

/** What is in the picture: a region, or the inside of a store (0: none). */
export interface Viewpoint {
  readonly regionId: number;
  readonly opened: number;
  /** Single entries matter even while many clients write. */
  readonly everyEntry?: boolean;
}

/** The part of a run that is known. */
export interface Events {
  readonly startSeq: number;
  readonly lastSeq: number;
  clusterAt(seq: number): Cluster;
  eventsBetween(after: number, through: number): readonly Event[];
}

export function eventsOfHistory(history: History): Events {
  const startSeq = firstSeq(history) - 1;
  return {
    startSeq,
    lastSeq: lastSeq(history),
    clusterAt: (seq) => stateAt(history, seq)!,
    eventsBetween: (after, through) => history.events.slice(after - startSeq, through - startSeq).map(({ event }) => event),
  };
}

/** The longest moment. Faults are only one moment if they happen together. */
export const momentMicrosMax = 80_000;
const faultMicrosMax = 1_000;
const sentencesMax = 3;
/** Reading begins this many events early, because a fact can depend on what came before it. */
const leadEvents = 600;
/** Back looks no further, which would take seconds. */
const backEventsMax = 160_000;

export class Moment {
  /** The cluster just after its last event. */
  end: Cluster;
  readonly firstSeq: number;
  readonly #beganMicros: number;
  readonly #phase: Fact["phase"];
  #regionId = 0;
  readonly #topics = new Map<string, { readonly fact: Fact; readonly storeIds: Set<number> }>();

  constructor(phase: Fact["phase"], at: Cluster) {
    this.end = at;
    this.#phase = phase;
    this.firstSeq = at.seq;
    this.#beganMicros = at.timeMicros;
  }

  get seq(): number {
    return this.end.seq;
  }

  get sentences(): string[] {
    const all = [...this.#topics.values()];
    const major = all.filter(({ fact }) => !fact.isMinor);
    return (major.length > 0 ? major : all.slice(-1)).map(({ fact, storeIds }) => fact.say(subjectOf(storeIds), this.end));
  }

  get caption(): string {
    return joinSentences(this.sentences);
  }

  /** The caption with the name of the region, unless it is only about whole stores, the client or a balance. */
  get captionWithRegion(): string {
    return this.#regionId > 0 ? inRegion(this.caption, this.end, this.#regionId) : this.caption;
  }

  /** The entries that the caption is about. */
  entriesIn(regionId: number): { storeId: number; index: number }[] {
    return [...this.#topics.values()].flatMap(({ fact: { entry, highlightsOnlyNamed }, storeIds }) => {
      if (!entry) return [];
      const ids = highlightsOnlyNamed ? [...storeIds] : storesWithEntry(this.end, regionId, entry).map(({ id }) => id);
      return ids.map((storeId) => ({ storeId, index: entry.index }));
    });
  }

  /** Adds a fact, unless it begins another moment. Reports whether it has. */
  add(fact: Fact, { storeId, regionId }: HistoryEvent, at: Cluster): boolean {
    const isSoon = at.timeMicros - this.#beganMicros <= (fact.phase === "fault" ? faultMicrosMax : momentMicrosMax);
    const known = this.#topics.get(fact.topic);
    // A store that crashes twice must not be said to have crashed and then restarted.
    const hasRoom = known ? fact.phase !== "fault" || !known.storeIds.has(storeId) : this.#topics.size < sentencesMax;
    if (at !== this.end && !(fact.phase === this.#phase && fact.phase !== "loop" && isSoon && hasRoom)) return false;
    this.#topics.set(fact.topic, { fact, storeIds: (known?.storeIds ?? new Set<number>()).add(storeId) });
    this.end = at;
    // The inside of a store shows all its regions.
    if (fact.phase !== "loop") this.#regionId ||= regionId;
    return true;
  }
}

/** Reads events in their order, and collects the moments among them. The last moment may still grow. */
export class MomentReader {
  readonly moments: Moment[] = [];
  cluster: Cluster;
  readonly #regionId: number;
  readonly #finders: readonly FactFinder[];

  /** Finds the moments that end at the event `seq` or later, and possibly some earlier ones. */
  constructor(events: Events, seq: number, { regionId, opened, everyEntry = false }: Viewpoint) {
    this.cluster = events.clusterAt(Math.max(events.startSeq, seq - leadEvents));
    this.#regionId = opened > 0 ? 0 : regionId;
    this.#finders =
      opened > 0 ? [loopFacts(opened)] : [faultFact, electionFacts(), failedElectionFact, replicationFacts(everyEntry), clientFact];
  }

  readThrough(events: Events, seq: number): this {
    // A live cluster's oldest events are dropped.
    if (this.cluster.seq < events.startSeq) this.cluster = events.clusterAt(events.startSeq);
    for (const event of events.eventsBetween(this.cluster.seq, Math.min(seq, events.lastSeq))) this.#read(event);
    return this;
  }

  /** The first moment after an event, once nothing more can become part of it. isEnd: no further events will come. */
  settledAfter(seq: number, isEnd: boolean): Moment | undefined {
    const next = this.moments.find((moment) => moment.seq > seq);
    const isOpen = next && next === this.moments.at(-1) && this.cluster.timeMicros - next.end.timeMicros <= momentMicrosMax;
    return isOpen && !isEnd ? undefined : next;
  }

  #read(next: Event): void {
    const [before, regionId] = [this.cluster, this.#regionId];
    const after = (this.cluster = applyEvent(before, next));
    const event = new HistoryEvent(next, eventContext(before, next, after));
    if (regionId > 0 && event.regionId > 0 && event.regionId !== regionId) return;
    for (const find of this.#finders) {
      const fact = find({ event, before, after, regionId });
      if (!fact || this.moments.at(-1)?.add(fact, event, after)) continue;
      const moment = new Moment(fact.phase, after);
      moment.add(fact, event, after);
      this.moments.push(moment);
    }
  }
}

/** The last moment that has ended before an event. */
export function momentBefore(events: Events, seq: number, viewpoint: Viewpoint): Moment | undefined {
  for (let reach = leadEvents; ; reach *= 4) {
    const from = seq - reach;
    const found = new MomentReader(events, from, viewpoint).readThrough(events, seq).moments.findLast((m) => m.seq < seq && m.seq >= from);
    if (found || from <= events.startSeq || 4 * reach > backEventsMax) return found;
  }
}
