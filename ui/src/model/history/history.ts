/**
 * The part of a run that the page remembers, arranged so that the diagram and the list of events can draw from it
 * directly. Immutable: extendHistory and truncateHistory return new values that share what has not changed. Events
 * have no gaps between firstSeq and lastSeq. After going back in time, those after the cluster's own seq lie ahead
 * and are drawn dimmed.
 */
import type { Event } from "../../pb/sessionpb/v1/event_pb";
import { Role } from "../../pb/sessionpb/v1/event_pb";
import { applyEvent } from "../reducer/clusterReducer";
import type { Cluster } from "../state";
import { eventContext, HistoryEvent, type EventKind } from "./historyEvent";
import { FlightDraft, flightsAt, newFlight, type Flight } from "./messageFlights";
import { OperationDraft, operationsAt, newOperationSpan, type OperationSpan } from "./operationSpans";
import { RoleDraft, roleSpansAt, startRoleSpans, type RoleSpans } from "./roleSpans";

export { eventGroups, HistoryEvent, type EventGroup } from "./historyEvent";
export type { Flight } from "./messageFlights";
export type { OperationSpan } from "./operationSpans";
export { roleSpanKey, type RoleSpan } from "./roleSpans";

export interface History {
  /** Ascending by seq, without gaps. */
  readonly events: readonly HistoryEvent[];
  /** Ascending by message id, which is the order of sending. */
  readonly flights: readonly Flight[];
  /** Ascending by operation id, which is the order of their starts. */
  readonly operations: readonly OperationSpan[];
  readonly roleSpans: RoleSpans;
  /** Crashes, restarts, pauses, election timeouts, changed settings and violations: the diagram's vertical marks. */
  readonly marks: readonly HistoryEvent[];
  /** Role changes to leader. */
  readonly elections: readonly HistoryEvent[];
  /** The state before the first event, and after every hundred events, for stateAt. */
  readonly states: readonly Cluster[];
  /** The state after the last event. */
  readonly end: Cluster;
}

/** How many events to keep, unless the caller needs fewer. Older ones are dropped a quarter of that at a time. */
export const historyEventsMax = 12_000;
const eventsBetweenStates = 100;

const markKinds: ReadonlySet<EventKind> = new Set<EventKind>([
  "storeCrashed",
  "storeStarted",
  "storeStopped",
  "timedOut",
  "settingsChanged",
  "electionTimeoutSet",
  "violation",
  "storeAdded",
  "regionChanged",
  "logCompacted",
  "snapshotRestored",
  "transferStarted",
  "assumptionViolated",
  "storePaused",
  "storeResumed",
  "faultScheduled",
  "foundInLog",
  "clockSet",
  "diskCorrupted",
]);

/** Starts a history with the state from a keyframe. later: one of the same branch that ends later. */
export function startHistory(cluster: Cluster, later?: History): History {
  return {
    events: [],
    flights: cluster.messages.map((m) => newFlight(m, cluster.seq)),
    operations: cluster.operations.map((o) => newOperationSpan(o, cluster.seq)),
    roleSpans: startRoleSpans(cluster.stores, cluster.timeMicros, cluster.seq, later?.roleSpans),
    marks: [],
    elections: [],
    states: [cluster],
    end: cluster,
  };
}

export function firstSeq(history: History): number {
  return history.events.length > 0 ? history.events[0].seq : history.end.seq + 1;
}

export function lastSeq(history: History): number {
  return history.end.seq;
}

/** The event with this number, if the history still has it. */
export function eventAt(history: History, seq: number): HistoryEvent | undefined {
  return history.events[seq - firstSeq(history)];
}

/** The state just after an event, if the history reaches back to it. */
export function stateAt(history: History, seq: number): Cluster | undefined {
  const known = history.states.findLast((s) => s.seq <= seq);
  return known && history.events.slice(known.seq + 1 - firstSeq(history), seq + 1 - firstSeq(history)).reduce((state, e) => applyEvent(state, e.event), known);
}

/**
 * Appends the events that follow the last one and skips those already known. `end` of the result is the state after the
 * last event.
 */
export function extendHistory(history: History, events: readonly Event[], eventsMax = historyEventsMax): History {
  const last = lastSeq(history);
  const fresh = events.length > 0 && Number(events[0].seq) > last ? events : events.filter((e) => Number(e.seq) > last);
  if (fresh.length === 0) return history;
  const draft = new HistoryDraft(history);
  for (const event of fresh) draft.add(event);
  return draft.finish(eventsMax);
}

/** Drops everything after an event, because a branch begins there. `at` is the state just after that event. */
export function truncateHistory(history: History, at: Cluster): History {
  if (at.seq >= lastSeq(history)) return history;
  if (at.seq < firstSeq(history) - 1) return startHistory(at);
  const keep = (e: HistoryEvent) => e.seq <= at.seq;
  return {
    events: history.events.slice(0, at.seq - firstSeq(history) + 1),
    flights: flightsAt(history.flights, at.seq),
    operations: operationsAt(history.operations, at.seq),
    roleSpans: roleSpansAt(history.roleSpans, at.seq),
    marks: history.marks.filter(keep),
    elections: history.elections.filter(keep),
    states: history.states.filter((s) => s.seq <= at.seq),
    end: at,
  };
}

class HistoryDraft {
  #events: readonly HistoryEvent[];
  /** They are appended all at once, because there are thousands before them. */
  readonly #added: HistoryEvent[] = [];
  #flights: FlightDraft;
  #operations: OperationDraft;
  #roles: RoleDraft;
  #marks: HistoryEvent[];
  #elections: HistoryEvent[];
  #states: readonly Cluster[];
  #end: Cluster;

  constructor(history: History) {
    this.#events = history.events;
    this.#flights = new FlightDraft(history.flights);
    this.#operations = new OperationDraft(history.operations);
    this.#roles = new RoleDraft(history.roleSpans);
    this.#marks = history.marks.slice();
    this.#elections = history.elections.slice();
    this.#states = history.states;
    this.#end = history.end;
  }

  add(event: Event): void {
    const before = this.#end;
    if (before.seq >= this.#states[this.#states.length - 1].seq + eventsBetweenStates) this.#states = [...this.#states, before];
    const after = applyEvent(before, event);
    this.#end = after;
    const historyEvent = new HistoryEvent(event, eventContext(before, event, after));
    const { seq, timeMicros } = historyEvent;
    this.#added.push(historyEvent);
    switch (event.body.case) {
      case "messageSent": {
        const message = after.messages[after.messages.length - 1];
        if (message) this.#flights.send(message, seq);
        break;
      }
      case "messageHeld":
      case "messageRescheduled": {
        const id = Number(event.body.value.id);
        const message = after.messages.find((m) => m.id === id);
        if (message) this.#flights.changePath(message, seq);
        break;
      }
      case "messageDelivered":
      case "messageLost":
        this.#flights.end(Number(event.body.value.id), timeMicros, seq, event.body.case === "messageLost" ? "lost" : "delivered");
        break;
      case "operationStarted": {
        const operation = after.operations[after.operations.length - 1];
        if (operation) this.#operations.start(operation, seq);
        break;
      }
      case "operationSent":
        this.#operations.sendTo(Number(event.body.value.id), Number(event.body.value.toStore));
        break;
      case "operationEnded":
        this.#operations.end(Number(event.body.value.id), event.body.value.response ?? null, timeMicros, seq);
        break;
      case "roleChanged":
        if (event.body.value.role === Role.LEADER && event.body.value.roleBefore !== Role.LEADER) this.#elections.push(historyEvent);
        this.#updateRoles(after, historyEvent);
        break;
      case "storeStateReported":
        if (event.body.value.eventsLeftOut > 0n) this.#endFlightsTo(before, historyEvent);
        // A store of a live cluster cannot report its own crash: the page is only told that it is down.
        if (event.body.value.store?.up === false && before.stores.some((s) => s.id === historyEvent.storeId && s.up)) this.#marks.push(historyEvent);
        this.#updateRoles(after, historyEvent);
        break;
      case "runStarted":
        for (const store of after.stores) this.#roles.update(store, timeMicros, seq);
        break;
      case "storeCrashed":
      case "storeStarted":
      case "storeStopped":
      case "storePaused":
      case "storeResumed":
      case "peerCreated":
      case "peerDestroyed":
      case "regionChanged":
      case "snapshotRestored":
        this.#updateRoles(after, historyEvent);
        break;
    }
    if (markKinds.has(historyEvent.kind)) this.#marks.push(historyEvent);
  }

  /** Ends messages to a store whose events were left out. */
  #endFlightsTo(before: Cluster, { storeId, timeMicros, seq }: HistoryEvent): void {
    for (const message of before.messages) if (message.to === storeId) this.#flights.end(message.id, timeMicros, seq, "delivered");
  }

  #updateRoles(after: Cluster, { storeId, timeMicros, seq }: HistoryEvent): void {
    const store = after.stores.find((s) => s.id === storeId);
    if (store) this.#roles.update(store, timeMicros, seq);
  }

  finish(eventsMax: number): History {
    this.#events = this.#events.concat(this.#added);
    if (this.#events.length > 1.25 * eventsMax) this.#dropOldest(eventsMax);
    return {
      events: this.#events,
      flights: this.#flights.flights,
      operations: this.#operations.operations,
      roleSpans: this.#roles.spans,
      marks: this.#marks,
      elections: this.#elections,
      states: this.#states,
      end: this.#end,
    };
  }

  #dropOldest(eventsMax: number): void {
    const oldest = this.#events[this.#events.length - eventsMax].seq;
    this.#states = this.#states.slice(this.#states.findLastIndex((s) => s.seq < oldest));
    const from = this.#states[0].seq + 1;
    if (this.#events.some((e) => e.kind === "storeStateReported")) this.#operations.dropAbandoned(this.#states[0]);
    this.#events = this.#events.slice(from - this.#events[0].seq);
    const keep = (e: HistoryEvent) => e.seq >= from;
    this.#flights.dropBefore(from);
    this.#operations.dropBefore(from);
    this.#roles.dropBefore(from);
    this.#marks = this.#marks.filter(keep);
    this.#elections = this.#elections.filter(keep);
  }
}
