/**
 * The part of a run that the page remembers, arranged so that the diagram and the list of events can draw from it
 * directly. Immutable: extendEventLog and truncateEventLog return new values that share what has not changed. Events
 * have no gaps between firstSeq and lastSeq. After going back in time, those after the cluster's own seq lie ahead
 * and are drawn dimmed.
 */
import type { Event } from "../../pb/sessionpb/v1/event_pb";
import { Role } from "../../pb/sessionpb/v1/event_pb";
import { replaceById } from "../collections/binarySearch";
import { applyEvent } from "../state/reducer/clusterReducer";
import type { Cluster } from "../state/state";
import { eventContext, LoggedEvent, type EventKind } from "./loggedEvent";
import { flightsAt, newFlight, withNewPath, type Flight } from "./messageFlights";
import { newOperationSpan, operationsAt, withoutAbandoned, type OperationSpan } from "./operationSpans";
import { roleSpansAfter, roleSpansAt, startRoleSpans, updateRoleSpans, type RoleSpan, type RoleSpans } from "./roleSpans";

export { eventGroups, LoggedEvent, type EventGroup } from "./loggedEvent";
export type { Flight } from "./messageFlights";
export type { OperationSpan } from "./operationSpans";
export { roleSpanKey, type RoleSpan } from "./roleSpans";

export interface EventLog {
  /** Ascending by seq, without gaps. */
  readonly events: readonly LoggedEvent[];
  /** Ascending by message id, which is the order of sending. */
  readonly flights: readonly Flight[];
  /** Ascending by operation id, which is the order of their starts. */
  readonly operations: readonly OperationSpan[];
  readonly roleSpans: RoleSpans;
  /** Crashes, restarts, pauses, election timeouts, changed settings and violations: the diagram's vertical marks. */
  readonly marks: readonly LoggedEvent[];
  /** Role changes to leader. */
  readonly elections: readonly LoggedEvent[];
  /** The state before the first event, and after every hundred events, for stateAt. */
  readonly states: readonly Cluster[];
  /** The state after the last event. */
  readonly end: Cluster;
}

/** How many events to keep, unless the caller needs fewer. Older ones are dropped a quarter of that at a time. */
export const loggedEventsMax = 12_000;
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

/** Starts an event log with the state from a keyframe. later: one of the same branch that ends later. */
export function startEventLog(cluster: Cluster, later?: EventLog): EventLog {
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

export function firstSeq(eventLog: EventLog): number {
  return eventLog.events.length > 0 ? eventLog.events[0].seq : eventLog.end.seq + 1;
}

export function lastSeq(eventLog: EventLog): number {
  return eventLog.end.seq;
}

/** The event with this number, if the event log still has it. */
export function eventAt(eventLog: EventLog, seq: number): LoggedEvent | undefined {
  return eventLog.events[seq - firstSeq(eventLog)];
}

/** The state just after an event, if the event log reaches back to it. */
export function stateAt(eventLog: EventLog, seq: number): Cluster | undefined {
  const known = eventLog.states.findLast((s) => s.seq <= seq);
  return known && eventLog.events.slice(known.seq + 1 - firstSeq(eventLog), seq + 1 - firstSeq(eventLog)).reduce((state, e) => applyEvent(state, e.event), known);
}

/**
 * Appends the events that follow the last one and skips those already known. `end` of the result is the state after the
 * last event.
 */
export function extendEventLog(eventLog: EventLog, events: readonly Event[], eventsMax = loggedEventsMax): EventLog {
  const last = lastSeq(eventLog);
  const fresh = events.length > 0 && Number(events[0].seq) > last ? events : events.filter((e) => Number(e.seq) > last);
  if (fresh.length === 0) return eventLog;
  const draft: Draft = {
    ...eventLog,
    flights: eventLog.flights.slice(),
    operations: eventLog.operations.slice(),
    roleSpans: new Map(eventLog.roleSpans),
    marks: eventLog.marks.slice(),
    elections: eventLog.elections.slice(),
  };
  // They are appended all at once, because there are thousands before them.
  draft.events = eventLog.events.concat(fresh.map((event) => addEvent(draft, event)));
  return draft.events.length > 1.25 * eventsMax ? dropOldest(draft, eventsMax) : draft;
}

/** Drops everything after an event, because a branch begins there. `at` is the state just after that event. */
export function truncateEventLog(eventLog: EventLog, at: Cluster): EventLog {
  if (at.seq >= lastSeq(eventLog)) return eventLog;
  if (at.seq < firstSeq(eventLog) - 1) return startEventLog(at);
  const keep = (e: LoggedEvent) => e.seq <= at.seq;
  return {
    events: eventLog.events.slice(0, at.seq - firstSeq(eventLog) + 1),
    flights: flightsAt(eventLog.flights, at.seq),
    operations: operationsAt(eventLog.operations, at.seq),
    roleSpans: roleSpansAt(eventLog.roleSpans, at.seq),
    marks: eventLog.marks.filter(keep),
    elections: eventLog.elections.filter(keep),
    states: eventLog.states.filter((s) => s.seq <= at.seq),
    end: at,
  };
}

/** An event log that nobody else has seen yet, so it can be changed. */
interface Draft extends EventLog {
  events: readonly LoggedEvent[];
  readonly flights: Flight[];
  readonly operations: OperationSpan[];
  readonly roleSpans: Map<string, readonly RoleSpan[]>;
  readonly marks: LoggedEvent[];
  readonly elections: LoggedEvent[];
  states: readonly Cluster[];
  end: Cluster;
}

/** Applies an event to all parts of a draft but its list of events, and returns it for that list. */
function addEvent(draft: Draft, event: Event): LoggedEvent {
  const { flights, operations, states, end: before } = draft;
  if (before.seq >= states[states.length - 1].seq + eventsBetweenStates) draft.states = [...states, before];
  const after = (draft.end = applyEvent(before, event));
  const added = new LoggedEvent(event, eventContext(before, event, after));
  const { seq, timeMicros, storeId } = added;
  const { body } = event;
  switch (body.case) {
    case "messageSent":
      if (added.message) flights.push(newFlight(added.message, seq));
      if (added.message?.reversalOf) replaceById(flights, added.message.reversalOf, (flight) => ({ ...flight, isReplaced: true }));
      break;
    case "messageHeld":
    case "messageRescheduled": {
      const message = after.messages.find((m) => m.id === added.messageId);
      if (message) replaceById(flights, message.id, (flight) => withNewPath(flight, message, seq));
      break;
    }
    case "messageDelivered":
    case "messageLost":
      endFlight(flights, Number(body.value.id), added);
      break;
    case "operationStarted": {
      const { operation } = added.context;
      if (operation) operations.push({ id: operation.id, operation, startedSeq: seq, endedSeq: 0 });
      break;
    }
    case "operationSent":
      replaceById(operations, Number(body.value.id), (span) => ({ ...span, operation: { ...span.operation, toStore: Number(body.value.toStore) } }));
      break;
    case "operationEnded": {
      const response = body.value.response ?? null;
      replaceById(operations, Number(body.value.id), (span) => ({ ...span, operation: { ...span.operation, response, endedMicros: timeMicros }, endedSeq: seq }));
      break;
    }
    case "roleChanged":
      if (body.value.role === Role.LEADER && body.value.roleBefore !== Role.LEADER) draft.elections.push(added);
      updateRoles(draft, added);
      break;
    case "storeStateReported":
      // Messages to the store ended in the events that were left out.
      if (body.value.eventsLeftOut > 0n) for (const { id, to } of before.messages) if (to === storeId) endFlight(flights, id, added);
      // A store of a live cluster cannot report its own crash: the page is only told that it is down.
      if (body.value.store?.up === false && before.stores.some((s) => s.id === storeId && s.up)) draft.marks.push(added);
      updateRoles(draft, added);
      break;
    case "runStarted":
      for (const store of after.stores) updateRoleSpans(draft.roleSpans, store, timeMicros, seq);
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
      updateRoles(draft, added);
      break;
  }
  if (markKinds.has(added.kind)) draft.marks.push(added);
  return added;
}

function endFlight(flights: Flight[], id: number, { kind, timeMicros, seq }: LoggedEvent): void {
  replaceById(flights, id, (flight): Flight => ({ ...flight, endMicros: timeMicros, endSeq: seq, outcome: kind === "messageLost" ? "lost" : "delivered" }));
}

function updateRoles({ end, roleSpans }: Draft, { storeId, timeMicros, seq }: LoggedEvent): void {
  const store = end.stores.find((s) => s.id === storeId);
  if (store) updateRoleSpans(roleSpans, store, timeMicros, seq);
}

/** Keeps the newest events, and those before them back to a state. What had not ended at that state stays, too. */
function dropOldest({ events, flights, operations, roleSpans, marks, elections, states, end }: EventLog, eventsMax: number): EventLog {
  const oldest = events[events.length - eventsMax].seq;
  const keptStates = states.slice(states.findLastIndex((s) => s.seq < oldest));
  const [start] = keptStates;
  const awaited = events.some((e) => e.kind === "storeStateReported") ? withoutAbandoned(operations, start) : operations;
  const keep = (e: LoggedEvent) => e.seq > start.seq;
  return {
    events: events.slice(start.seq + 1 - events[0].seq),
    flights: flights.filter((f) => f.outcome === "flying" || f.endSeq > start.seq),
    operations: awaited.filter((o) => o.endedSeq === 0 || o.endedSeq > start.seq),
    roleSpans: roleSpansAfter(roleSpans, start.seq),
    marks: marks.filter(keep),
    elections: elections.filter(keep),
    states: keptStates,
    end,
  };
}
