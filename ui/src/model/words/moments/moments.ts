/**
 * Divides any run into the moments that matter to an audience, each with a caption. A caption depends only on the events up to its
 * moment, so every page that shows that instant says the same. Later events only decide whether the moment goes on.
 */
import type { Event } from "../../../pb/sessionpb/v1/event_pb";
import { MessageType } from "../../../pb/sessionpb/v1/fault_pb";
import { joinSentences } from "../format";
import { eventAt, firstSeq, lastSeq, stateAt, type EventLog } from "../../eventLog/eventLog";
import { eventContext, LoggedEvent, turnMicrosMax } from "../../eventLog/loggedEvent";
import { applyEvent } from "../../state/reducer/clusterReducer";
import { storesWithEntry } from "../../state/regions";
import type { Cluster } from "../../state/state";
import { electionFacts, failedElectionFact } from "./electionFacts";
import { subjectOf, type Fact, type FactFinder } from "./fact";
import { lossFacts } from "./lossFacts";
import { changesPeer, isQuiet } from "./quietEvents";
import { Recollection } from "./recollection";
import { readFacts, replyFacts } from "./replyFacts";
import { inRegion } from "./situation";
import { faultFact, loopFacts, observedFact } from "./storeFacts";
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

export function eventsOfEventLog(eventLog: EventLog): Events {
  const startSeq = firstSeq(eventLog) - 1;
  return {
    startSeq,
    lastSeq: lastSeq(eventLog),
    clusterAt: (seq) => stateAt(eventLog, seq)!,
    eventsBetween: (after, through) => eventLog.events.slice(after - startSeq, through - startSeq).map(({ event }) => event),
  };
}

/** The longest moment. Faults are only one moment if they happen together. */
export const momentMicrosMax = 80_000;
const faultMicrosMax = 1_000;
const sentencesMax = 3;
/** Reading begins this many events early, because a fact can depend on what came before it. */
const leadEvents = 600;
/** After quiet events, reading begins at least this many events early, for the tick or the message that is the cause. */
const causeEvents = 20;
/** Back looks no further, which would take seconds. */
const backEventsMax = 160_000;

/** One sentence of a caption. */
interface Topic {
  readonly fact: Fact;
  /** By the store that the sentence names. */
  readonly events: Map<number, LoggedEvent>;
}

export class Moment {
  /** The cluster just after its last fact. */
  end: Cluster;
  /** Its last event, and the time of that. By then, the store of the last fact has sent what follows from it. */
  seq: number;
  timeMicros: number;
  readonly firstSeq: number;
  readonly #beganMicros: number;
  readonly #phase: Fact["phase"];
  #regionId = 0;
  /** The store whose messages still belong to the moment; 0: none. */
  #senderId = 0;
  readonly #added: { readonly fact: Fact; readonly event: LoggedEvent; readonly at: Cluster }[] = [];
  readonly #topics = new Map<string, Topic>();

  constructor(phase: Fact["phase"], at: Cluster) {
    this.end = at;
    this.seq = at.seq;
    this.timeMicros = at.timeMicros;
    this.#phase = phase;
    this.firstSeq = at.seq;
    this.#beganMicros = at.timeMicros;
  }

  get #toldTopics(): Topic[] {
    const all = [...this.#topics.values()];
    const major = all.filter(({ fact }) => !fact.isMinor).sort((a, b) => Number(!a.fact.isCause) - Number(!b.fact.isCause));
    return major.length > 0 ? major : all.slice(-1);
  }

  get sentences(): string[] {
    return this.#toldTopics.map(({ fact, events }) => fact.say(subjectOf(events.keys()), this.end));
  }

  /** The events that the caption tells. Of a store's facts with one topic, it tells only the last. */
  get events(): LoggedEvent[] {
    return this.#toldTopics.flatMap(({ events }) => [...events.values()]);
  }

  get caption(): string {
    const notes = new Set(this.#toldTopics.map(({ fact }) => fact.note?.()));
    return joinSentences([...this.sentences, ...notes]);
  }

  /** The caption with the name of the region, unless it is only about whole stores, the client or a balance. */
  get captionWithRegion(): string {
    return this.#regionId > 0 ? inRegion(this.caption, this.end, this.#regionId) : this.caption;
  }

  /** The entries that the caption is about. */
  entriesIn(regionId: number): { storeId: number; index: number }[] {
    return [...this.#topics.values()].flatMap(({ fact: { entry, highlightsOnlyNamed }, events }) => {
      if (!entry) return [];
      const ids = highlightsOnlyNamed ? [...events.keys()] : storesWithEntry(this.end, regionId, entry).map(({ id }) => id);
      return ids.map((storeId) => ({ storeId, index: entry.index }));
    });
  }

  /** Adds a fact, unless it begins another moment. Reports whether it has. */
  add(fact: Fact, event: LoggedEvent, at: Cluster): boolean {
    const storeId = fact.storeId ?? event.storeId;
    const isSoon = at.timeMicros - this.#beganMicros <= (fact.phase === "fault" ? faultMicrosMax : momentMicrosMax);
    const known = this.#topics.get(fact.topic);
    // A store that crashes twice must not be said to have crashed and then restarted.
    const hasRoom = known ? fact.phase !== "fault" || !known.events.has(storeId) : this.#topics.size < sentencesMax;
    if (at !== this.end && !(fact.phase === this.#phase && fact.phase !== "loop" && isSoon && hasRoom)) return false;
    this.#topics.set(fact.topic, { fact, events: (known?.events ?? new Map<number, LoggedEvent>()).set(storeId, event) });
    this.end = at;
    this.seq = at.seq;
    this.timeMicros = at.timeMicros;
    this.#added.push({ fact, event, at });
    const isFinal = fact.phase === "loop" || fact.phase === "fault";
    if (event.kind !== "messageLost" || isFinal) this.#senderId = isFinal ? 0 : event.storeId;
    // The inside of a store shows all its regions.
    if (fact.phase !== "loop") this.#regionId ||= event.regionId;
    return true;
  }

  /** Takes in an event without a fact, if it completes what the store of the last fact has begun. */
  extend({ seq, timeMicros, kind, group, storeId, message }: LoggedEvent): void {
    // A new candidate gets the last pre-votes while its requests wait for its disk.
    const isLatePreVote = this.#phase === "campaign" && message?.type === MessageType.PRE_VOTE_RESPONSE;
    if ((kind === "messageDelivered" && !isLatePreVote) || timeMicros - this.end.timeMicros > momentMicrosMax) this.#senderId = 0;
    if (this.#senderId === 0 || storeId !== this.#senderId) return;
    const isSameTurn = timeMicros - this.timeMicros < turnMicrosMax;
    const completesTurn = kind === "progressChanged" || kind === "writeStarted" || message?.readContext;
    const isSent = kind === "messageSent" && group !== "heartbeats";
    if (!isSent && !(isSameTurn && completesTurn)) return;
    this.seq = seq;
    this.timeMicros = timeMicros;
  }

  /** The moment without the facts after an event. */
  copyThrough(seq: number): Moment {
    const copy = new Moment(this.#phase, this.#added[0].at);
    for (const { fact, event, at } of this.#added) if (event.seq <= seq) copy.add(fact, event, at);
    if (this.seq <= seq) {
      copy.seq = this.seq;
      copy.timeMicros = this.timeMicros;
    }
    return copy;
  }
}

function regionFinders(recollection: Recollection): FactFinder[] {
  return [
    faultFact,
    electionFacts(recollection),
    replyFacts(recollection),
    lossFacts(recollection),
    failedElectionFact,
    replicationFacts(recollection),
    readFacts(recollection),
    clientFact,
  ];
}

/** Reads events in their order, and collects the moments among them. The last moment may still grow. */
export class MomentReader {
  readonly moments: Moment[] = [];
  cluster: Cluster;
  /** The last event that has changed what the page shows of a peer, whether or not a moment tells it; 0: none. */
  lastChangeSeq = 0;
  readonly #regionId: number;
  readonly #finders: readonly FactFinder[];
  readonly #recollection: Recollection;
  #skimmedSeq = 0;
  /** Until this time, even a quiet event may complete a moment. */
  #alertUntilMicros = 0;

  /** Finds the moments that end at the event `seq` or later, and possibly some earlier ones. */
  constructor(events: Events, seq: number, { regionId, opened, everyEntry = false }: Viewpoint) {
    this.cluster = events.clusterAt(Math.max(events.startSeq, seq - leadEvents));
    this.#regionId = opened > 0 ? 0 : regionId;
    this.#recollection = new Recollection(everyEntry);
    this.#finders = opened > 0 ? [loopFacts(opened)] : regionFinders(this.#recollection);
  }

  readThrough(events: Events, seq: number): this {
    // A live cluster's oldest events are dropped.
    if (this.cluster.seq < events.startSeq) this.cluster = events.clusterAt(events.startSeq);
    for (const event of events.eventsBetween(this.cluster.seq, Math.min(seq, events.lastSeq))) {
      const after = applyEvent(this.cluster, event);
      this.#read(new LoggedEvent(event, eventContext(this.cluster, event, after)), after);
    }
    this.#alertUntilMicros = findSyncedMicros(this.cluster) + momentMicrosMax;
    return this;
  }

  /** The last event that was read or skipped. */
  get seq(): number {
    return Math.max(this.cluster.seq, this.#skimmedSeq);
  }

  /** Like readThrough, but cheap enough for playback: it computes no states for quiet stretches. The event log must have all unread events. */
  skimThrough(eventLog: EventLog, seq: number): this {
    const first = firstSeq(eventLog);
    for (let next = this.seq + 1; next <= seq; next++) {
      const event = eventLog.events[next - first];
      const hasLoad = Boolean(this.cluster.config?.workloads.length);
      const mayMatter = this.#regionId === 0 || !isQuiet(event, this.#regionId, hasLoad);
      if (mayMatter || event.timeMicros <= this.#alertUntilMicros) this.#catchUp(eventLog, next);
      if (mayMatter) this.#alertUntilMicros = findSyncedMicros(this.cluster) + momentMicrosMax;
      this.#skimmedSeq = next;
    }
    return this;
  }

  #catchUp(eventLog: EventLog, seq: number): void {
    const saved = eventLog.states.findLast((state) => state.seq < seq - causeEvents) ?? eventLog.states[0];
    if (saved.seq > this.cluster.seq) {
      this.cluster = saved;
      this.#recollection.noteSkip();
    }
    for (let next = this.cluster.seq + 1; next <= seq; next++) {
      const event = eventAt(eventLog, next)!;
      this.#read(event, applyEvent(this.cluster, event.event));
    }
  }

  /** The first moment after an event, once nothing more can become part of it. isEnd: no further events will come. */
  settledAfter(seq: number, isEnd: boolean): Moment | undefined {
    const next = this.moments.find((moment) => moment.seq > seq);
    const isOpen = next && next === this.moments.at(-1) && this.cluster.timeMicros - next.end.timeMicros <= momentMicrosMax;
    return isOpen && !isEnd ? undefined : next;
  }

  #read(event: LoggedEvent, after: Cluster): void {
    const [before, regionId] = [this.cluster, this.#regionId];
    this.cluster = after;
    if (regionId > 0 && event.regionId > 0 && event.regionId !== regionId) return;
    const change = { event, before, after, regionId };
    this.#recollection.note(change);
    if (changesPeer(change)) this.lastChangeSeq = event.seq;
    for (const find of after.stores[0]?.inferred ? [observedFact] : this.#finders) {
      const fact = find(change);
      if (!fact || this.moments.at(-1)?.add(fact, event, after)) continue;
      const moment = new Moment(fact.phase, after);
      moment.add(fact, event, after);
      this.moments.push(moment);
    }
    const last = this.moments.at(-1);
    if (last && last.end !== after) last.extend(event);
  }
}

/** When the disks will have finished all that they are writing. */
function findSyncedMicros({ stores, timeMicros }: Cluster): number {
  return stores.reduce((latest, { writes }) => Math.max(latest, writes.at(-1)?.syncedDueMicros ?? 0), timeMicros);
}

/** The last moment that has ended before an event. */
export function momentBefore(events: Events, seq: number, viewpoint: Viewpoint): Moment | undefined {
  for (let reach = leadEvents; ; reach *= 4) {
    const from = seq - reach;
    const found = new MomentReader(events, from, viewpoint).readThrough(events, seq).moments.findLast((m) => m.seq < seq && m.seq >= from);
    if (found || from <= events.startSeq || 4 * reach > backEventsMax) return found;
  }
}
