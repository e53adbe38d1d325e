/** Selects the events that the list of events shows. */
import { isInteresting } from "./interestingEvents";
import { eventGroups, type EventGroup, type EventLog, type LoggedEvent } from "./eventLog";

export interface EventFilter {
  /** null: elections, commands, faults, violations, and changes of members and regions. */
  readonly groups: ReadonlySet<EventGroup> | null;
  /** Shows only events of this region, and those of no region; 0 shows all regions. */
  readonly regionId: number;
  /** With groups null: the list also has the cluster's history, which tells of elections, outages and changes. */
  readonly hasHistory?: boolean;
  /** Shows only the events of this store's loop, and violations. */
  readonly openedStore?: number;
}

/** Everything that a reader can follow step by step. */
export const groupsInDetail: ReadonlySet<EventGroup> = new Set(eventGroups.filter((g) => g !== "ticks" && g !== "workloads"));

export function matchesFilter(event: LoggedEvent, { groups, regionId, hasHistory, openedStore }: EventFilter): boolean {
  if (openedStore && event.kind !== "violation" && !isInLoopOf(event, openedStore)) return false;
  const isImportant = matters(event) && (!hasHistory || addsToHistory(event));
  const listed = groups ? groups.has(event.group) : isImportant;
  const endsElection = event.context.failedElection !== undefined && (groups?.has("roles") ?? !hasHistory);
  return (listed || endsElection) && (regionId === 0 || event.regionId === 0 || event.regionId === regionId);
}

/** What a leader notes about its followers, and what the network does with its messages, happens at no place of its loop. */
function isInLoopOf({ storeId, kind }: LoggedEvent, openedStore: number): boolean {
  return storeId === openedStore && kind !== "progressChanged" && kind !== "messageLost";
}

/** Reports whether an event is one of those that a reader should see in any case. */
export function matters({ group, kind, event, context }: LoggedEvent): boolean {
  // That events were left out is said once, on the stage.
  if (event.body.case === "storeStateReported") return !event.body.value.store?.up || context.silentMicros !== undefined;
  return group === "client" || kind === "runStarted" || (group !== "workloads" && isInteresting(event));
}

/** No journal has the commands and faults that come from a page, or what etcd has logged. */
function addsToHistory({ group, kind }: LoggedEvent): boolean {
  return group === "client" || kind === "settingsChanged" || kind === "storePaused" || kind === "storeResumed" || kind === "foundInLog";
}

/** Matching events up to seq and not before seqMin, newest first; at most `max`. */
export function filterEventsBefore(eventLog: EventLog, filter: EventFilter, seq: number, max = 2, seqMin = 0): LoggedEvent[] {
  const events = eventLog.events;
  const listed: LoggedEvent[] = [];
  if (events.length === 0) return listed;
  const from = Math.max(0, seqMin - events[0].seq);
  for (let at = Math.min(events.length - 1, seq - events[0].seq); at >= from && listed.length < max; at--) {
    if (matchesFilter(events[at], filter)) listed.push(events[at]);
  }
  return listed;
}

/** The list is counted after every command, so the counts of whole blocks of events are kept, by the last event of each. */
const blockEvents = 256;
const blockCounts = new WeakMap<LoggedEvent, EventFilter & { readonly count: number }>();

function countBlock(events: readonly LoggedEvent[], from: number, to: number, filter: EventFilter): number {
  const { groups, regionId, hasHistory } = filter;
  const last = events[to - 1];
  const isWhole = to - from === blockEvents;
  const known = isWhole ? blockCounts.get(last) : undefined;
  const isSame = known?.groups === groups && known.regionId === regionId && known.hasHistory === hasHistory;
  if (isSame) return known.count;
  let count = 0;
  for (let at = from; at < to; at++) if (matchesFilter(events[at], filter)) count++;
  if (isWhole) blockCounts.set(last, { groups, regionId, hasHistory, count });
  return count;
}

export function countFilteredEvents({ events }: EventLog, filter: EventFilter, seq: number): number {
  const end = Math.min(events.length, seq + 1 - (events[0]?.seq ?? 0));
  let total = 0;
  for (let from = 0, to = 0; from < end; from = to) {
    to = Math.min(end, from + blockEvents - (events[from].seq % blockEvents));
    total += countBlock(events, from, to, filter);
  }
  return total;
}

/** Reports whether a message of the region was delivered or lost after an event. */
export function hasMessageEnded(events: readonly LoggedEvent[], after: number, regionId: number): boolean {
  for (let at = events.length - 1; at >= 0 && events[at].seq > after; at--) {
    const event = events[at];
    if ((event.kind === "messageDelivered" || event.kind === "messageLost") && event.regionId === regionId) return true;
  }
  return false;
}
