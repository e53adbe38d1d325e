/** What the page knows of a run up to the event that it shows, to find the causes of what happened. */
import { Role, type Event, type RoleChanged } from "../../../pb/sessionpb/v1/event_pb";
import { MessageType } from "../../../pb/sessionpb/v1/fault_pb";
import { eventAt, firstSeq, lastSeq, stateAt, type EventLog } from "../../eventLog/eventLog";
import { isSimulated, unseenEnd, type EventKind, type LoggedEvent } from "../../eventLog/loggedEvent";
import { findPeer } from "../../state/regions";
import { isSendersOwn } from "../../state/reversal";
import type { Cluster, Message, Peer, Store } from "../../state/state";

/** Events without gaps, and the states between them. An event log is one source of them. */
export interface KnownEvents {
  readonly firstSeq: number;
  readonly lastSeq: number;
  eventAt(seq: number): LoggedEvent | undefined;
  /** The state just after an event, or before the first one. */
  stateAt(seq: number): Cluster | undefined;
}

export function eventsOf(eventLog: EventLog): KnownEvents {
  return { firstSeq: firstSeq(eventLog), lastSeq: lastSeq(eventLog), eventAt: (seq) => eventAt(eventLog, seq), stateAt: (seq) => stateAt(eventLog, seq) };
}

export type Body<K extends EventKind> = Extract<Event["body"], { case: K }>["value"];

/** The content of an event if it is of this kind. */
export function bodyOf<K extends EventKind>(event: LoggedEvent | undefined, kind: K): Body<K> | undefined {
  const body = event?.event.body;
  return body?.case === kind ? (body.value as never) : undefined;
}

export class Past {
  readonly firstSeq: number;
  /** Usually the event that the page shows: what lies ahead of it explains nothing. */
  readonly lastSeq: number;
  readonly #events: KnownEvents;
  readonly #states = new Map<number, Cluster>();

  constructor(events: KnownEvents, lastSeq = Infinity) {
    this.#events = events;
    this.firstSeq = events.firstSeq;
    this.lastSeq = Math.min(lastSeq, events.lastSeq);
  }

  /** The event that began the run, unless the page knows only what came later. */
  get start(): LoggedEvent | undefined {
    const first = this.#events.eventAt(this.firstSeq);
    return first?.kind === "runStarted" ? first : undefined;
  }

  /** The events are those of real stores. They may be a sample, so nothing follows from the absence of one. */
  get isSample(): boolean {
    const first = this.#events.eventAt(this.firstSeq);
    if (!first || first.step === 0 || this.start) return false;
    const { config, stores } = this.stateBefore(this.firstSeq);
    return !isSimulated(first, config) && !stores[0]?.inferred;
  }

  eventAt(seq: number): LoggedEvent | undefined {
    return seq <= this.lastSeq ? this.#events.eventAt(seq) : undefined;
  }

  /** The newest matching event before one event and after another. */
  findLast(before: number, matches: (event: LoggedEvent) => boolean, after = 0): LoggedEvent | undefined {
    for (let seq = Math.min(before - 1, this.lastSeq); seq > after && seq >= this.firstSeq; seq--) {
      const event = this.#events.eventAt(seq);
      if (event && matches(event)) return event;
    }
    return undefined;
  }

  /** The same, unless events were left out since then, among which there may have been a newer one. */
  findLatest(before: number, matches: (event: LoggedEvent) => boolean, after = 0): LoggedEvent | undefined {
    const found = this.findLast(before, (e) => matches(e) || isGap(e), after);
    return found && matches(found) ? found : undefined;
  }

  /** The oldest matching event after one event and before another. */
  findFirst(after: number, matches: (event: LoggedEvent) => boolean, before = this.lastSeq + 1): LoggedEvent | undefined {
    for (let seq = Math.max(after + 1, this.firstSeq); seq < before && seq <= this.lastSeq; seq++) {
      const event = this.#events.eventAt(seq);
      if (event && matches(event)) return event;
    }
    return undefined;
  }

  /** All matching events after one event and before another, oldest first. */
  findAll(after: number, matches: (event: LoggedEvent) => boolean, before?: number): LoggedEvent[] {
    const found: LoggedEvent[] = [];
    for (let event = this.findFirst(after, matches, before); event; event = this.findFirst(event.seq, matches, before)) found.push(event);
    return found;
  }

  /** The state just before an event. */
  stateBefore(seq: number): Cluster {
    let state = this.#states.get(seq);
    if (!state) this.#states.set(seq, (state = this.#events.stateAt(seq - 1)!));
    return state;
  }

  storeBefore(seq: number, storeId: number): Store | undefined {
    // Some events know their store as it was.
    const known = this.eventAt(seq)?.context.store;
    return known?.id === storeId ? known : this.stateBefore(seq).stores.find((s) => s.id === storeId);
  }

  peerBefore(seq: number, storeId: number, regionId: number): Peer | undefined {
    return findPeer(this.storeBefore(seq, storeId), regionId);
  }

  /**
   * What made a store act: the message, tick, finished write or command just before an event of that store. In a simulation, they
   * belong to the same step; commands that reach a store after a pause are not shown.
   */
  triggerOf(event: LoggedEvent): LoggedEvent | undefined {
    const trigger = this.findLatest(event.seq, (e) => e.storeId === event.storeId && inputKinds.has(e.kind));
    return trigger && this.isSameStep(trigger, event) ? trigger : undefined;
  }

  /** Real stores have no steps, so there it is a matter of time. */
  isSameStep(earlier: LoggedEvent, later: LoggedEvent): boolean {
    return this.isSample ? later.timeMicros - earlier.timeMicros <= stepMicrosMax : earlier.step === later.step;
  }
}

/** A real store acts on an input within this time. */
const stepMicrosMax = 100_000;

/** A store's state is reported in place of events. */
function isGap(event: LoggedEvent): boolean {
  const report = bodyOf(event, "storeStateReported");
  return report !== undefined && (report.eventsLeftOut > 0n || (report.reason !== "" && report.store?.up === true));
}

const inputKinds: ReadonlySet<EventKind> = new Set<EventKind>([
  "ticked",
  "timedOut",
  "messageDelivered",
  "written",
  "synced",
  "storeStarted",
  "operationStarted",
  "operationSent",
]);

/** The message that an event delivers, if it does. */
export function delivered(event: LoggedEvent | undefined): Message | undefined {
  return event?.kind === "messageDelivered" && event.event.description !== unseenEnd ? (event.message ?? undefined) : undefined;
}

/** A change of a store's role in a region. */
export function roleChange(event: LoggedEvent | undefined, regionId: number, storeId = 0): RoleChanged | undefined {
  const change = bodyOf(event, "roleChanged");
  return change && event!.regionId === regionId && (storeId === 0 || event!.storeId === storeId) ? change : undefined;
}

/** A store takes another role. A candidate that times out does so, too: it becomes the candidate of the next term. */
export function takesRole({ role, roleBefore, term, termBefore }: RoleChanged): boolean {
  return role !== roleBefore || (role === Role.CANDIDATE && term !== termBefore);
}

export function becomes(event: LoggedEvent, role: Role, regionId: number, storeId = 0): boolean {
  const change = roleChange(event, regionId, storeId);
  return change !== undefined && change.role === role && takesRole(change);
}

/** The event starts the election that a vote or pre-vote request belongs to. Its sender may have started others since. */
export function startsElectionOf(event: LoggedEvent, { type, regionId, from, term }: Message): boolean {
  if (type === MessageType.VOTE) {
    return becomes(event, Role.CANDIDATE, regionId, from) && Number(roleChange(event, regionId)!.term) === term;
  }
  if (!becomes(event, Role.PRE_CANDIDATE, regionId, from)) return false;
  // A pre-candidate asks for the term after its own, but other programs differ in that.
  return event.context.store?.inferred !== undefined || Number(roleChange(event, regionId)!.term) < term;
}

export function stepsDown(event: LoggedEvent, regionId: number, storeId = 0): boolean {
  const change = roleChange(event, regionId, storeId);
  return change !== undefined && change.roleBefore === Role.LEADER && change.role !== Role.LEADER;
}

/** A store sends a refusal of its vote or pre-vote. */
export function isRefusal({ kind, message }: LoggedEvent): boolean {
  const type = kind === "messageSent" && message?.reject && isSendersOwn(message) ? message.type : undefined;
  return type === MessageType.VOTE_RESPONSE || type === MessageType.PRE_VOTE_RESPONSE;
}

export function sendsCopyOrReversal({ kind, message }: LoggedEvent): boolean {
  return kind === "messageSent" && message !== null && !isSendersOwn(message);
}

export function findSending(past: Past, before: number, messageId: number | undefined): LoggedEvent | undefined {
  return past.findLast(before, (event) => event.kind === "messageSent" && event.messageId === messageId);
}
