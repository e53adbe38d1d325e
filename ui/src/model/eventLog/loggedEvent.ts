/** An event with its group, its subject and what it refers to. */
import { msg } from "../../i18n";
import type { Applied, Event } from "../../pb/sessionpb/v1/event_pb";
import { MessageType } from "../../pb/sessionpb/v1/fault_pb";
import type { Config } from "../../pb/sessionpb/v1/run_pb";
import { findFailedElection, type FailedElection } from "../decisions/election";
import { isHeartbeat } from "../state/messageFate";
import { hasGaps, hasSeed } from "../state/origin";
import { findEntry, findPeer } from "../state/regions";
import { isChanged, isQuorumKnown } from "../decisions/ruleId";
import type { Cluster, Entry, Message, Operation, Store } from "../state/state";

export type EventKind = NonNullable<Event["body"]["case"]>;

/** The groups that the filter buttons above the list of events turn on and off. */
export const eventGroups = [
  "roles",
  "regions",
  "messages",
  "snapshots",
  "heartbeats",
  "log",
  "disk",
  "client",
  "workloads",
  "faults",
  "ticks",
] as const;
export type EventGroup = (typeof eventGroups)[number];

/** The description of a delivery that only takes a message off the stage. */
export const unseenEnd = msg("What became of a message is among the events that were left out").text;

/** Events of a store that are this close count as one turn. A real cluster may leave events out, so an older input is no known cause. */
export const turnMicrosMax = 1_000;

/**
 * Reports whether an event is from a simulation. Other sources have no steps, or a step for each event. Steps of several events
 * therefore identify a simulation even if its seed is 0.
 */
export const isSimulated = ({ step, seq }: LoggedEvent, config: Config | null): boolean => step > 0 && (hasSeed(config) || step !== seq);

/** What an event refers to but does not contain. */
export interface EventContext {
  readonly message: Message | null;
  /** The store just before the event. */
  readonly store: Store | null;
  readonly operation: Operation | null;
  /** The entry that the event applies. */
  readonly entry: Entry | null;
  /** That entry is not in the store's log yet: the batch that applies it also appends it. */
  readonly isEntryInSameBatch?: boolean;
  readonly peerStores: ReadonlyMap<number, number>;
  /** The configuration before the event, if the event changes it or is a tick. */
  readonly config: Config | null;
  /** All stores, if the event changes the settings. */
  readonly storeIds: readonly number[];
  /** If a live store answers again: for how long it was shown as down; 0 if that is not known. */
  readonly silentMicros?: number;
  /** The election that has no winner from this event on. */
  readonly failedElection?: FailedElection;
}

export class LoggedEvent {
  readonly seq: number;
  readonly step: number;
  readonly timeMicros: number;
  /** 0 if the event belongs to no store. */
  readonly storeId: number;
  readonly kind: EventKind;
  readonly group: EventGroup;
  readonly event: Event;
  /** The region that the event is about; 0 for none. */
  readonly regionId: number;
  /** The message that the event is about, if any. */
  readonly message: Message | null;
  readonly context: EventContext;

  constructor(event: Event, context: EventContext) {
    this.seq = Number(event.seq);
    this.step = Number(event.step);
    this.timeMicros = Number(event.timeMicros);
    this.storeId = Number(event.storeId);
    this.kind = event.body.case ?? "runStarted";
    this.event = event;
    this.message = context.message;
    this.regionId = eventRegionId(event, context);
    this.group = eventGroup(this.kind, context);
    this.context = context;
  }

  get messageId(): number {
    return this.message?.id ?? 0;
  }
}

/** Events whose description needs the store's previous state. */
const kindsThatNeedTheStore: ReadonlySet<EventKind> = new Set<EventKind>([
  "ticked",
  "roleChanged",
  "writeStarted",
  "written",
  "synced",
  "faultScheduled",
  "clockSet",
]);

const noStores: readonly number[] = [];

/** What an event refers to, taken from the states before and after it. */
export function eventContext(before: Cluster, event: Event, after: Cluster): EventContext {
  let message: Message | null = null;
  const body = event.body;
  if (
    body.case === "messageDelivered" ||
    body.case === "messageLost" ||
    body.case === "messageHeld" ||
    body.case === "messageRescheduled"
  ) {
    const id = Number(body.value.id);
    message = before.messages.find((m) => m.id === id) ?? null;
  } else if (body.case === "messageSent" && body.value.message) {
    message = after.messages.at(-1)!;
  }
  const storeId = Number(event.storeId);
  // Only for events that need it, so that old states can be freed.
  const store = kindsThatNeedTheStore.has(body.case!) ? (before.stores.find((s) => s.id === storeId) ?? null) : null;
  let operation = null;
  if (body.case === "operationEnded" || body.case === "operationSent") {
    const id = Number(body.value.id);
    operation = before.operations.findLast((o) => o.id === id) ?? null;
  } else if (body.case === "operationStarted" && body.value.operation) {
    operation = after.operations.at(-1)!;
  }
  const config = body.case === "settingsChanged" || body.case === "ticked" ? before.config : null;
  const storeIds = body.case === "settingsChanged" ? before.stores.map((s) => s.id) : noStores;
  const entry = body.case === "applied" ? findAppliedEntry(before, storeId, body.value) : null;
  const isEntryInSameBatch = body.case === "applied" && isYetToAppend(before, storeId, body.value);
  const failedElection = showsAllVotes(after) ? findFailedElection(before, event, after, message) : undefined;
  const context = { message, store, operation, entry, isEntryInSameBatch, peerStores: before.peerStores, config, storeIds, failedElection };
  const silent = body.case === "storeStateReported" && body.value.store?.up ? before.stores.find((s) => s.id === storeId) : undefined;
  if (silent?.silentSinceMicros === undefined || silent.peers.length === 0) return context;
  return { ...context, silentMicros: silent.downMicros === undefined ? 0 : Number(event.timeMicros) - silent.downMicros };
}

/** That an election has failed follows from the absence of votes. A store whose log is not known is not seen whole. */
function showsAllVotes(cluster: Cluster): boolean {
  const { stores, config } = cluster;
  // With another rule for votes, it is not known who can still get one.
  if (isChanged("up-to-date", config?.bugs) || isChanged("one-vote", config?.bugs)) return false;
  if (!isQuorumKnown(config?.bugs)) return false;
  return !hasGaps(cluster) && !stores[0]?.inferred && stores.some(({ peers }) => peers.some(({ firstIndex }) => firstIndex > 0));
}

/**
 * The entry that a store applies. Its log may still hold another with the same index, which the next write replaces; then the
 * entry is in the log of the store that sent it.
 */
function findAppliedEntry(before: Cluster, storeId: number, applied: Applied): Entry | null {
  const entryOn = (store: Store | undefined) => {
    const entry = findEntry(findPeer(store, Number(applied.regionId)), Number(applied.index));
    return applied.term === 0n || entry?.term === Number(applied.term) ? entry : undefined;
  };
  const own = entryOn(before.stores.find((s) => s.id === storeId));
  if (own) return own;
  for (const store of before.stores) {
    const entry = entryOn(store);
    if (entry) return entry;
  }
  return null;
}

/** A store applies entries while it builds a batch, and its log changes only when that batch goes to the disk. */
function isYetToAppend(cluster: Cluster, storeId: number, { regionId, index, term }: Applied): boolean {
  const store = cluster.stores.find((s) => s.id === storeId);
  const peer = findPeer(store, Number(regionId));
  if (!peer || peer.firstIndex === 0 || store?.inferred || hasGaps(cluster)) return false;
  const own = findEntry(peer, Number(index));
  const replacesOwn = own !== undefined && term > 0n && own.term !== Number(term);
  return replacesOwn || Number(index) > peer.lastIndex;
}

/** 0 for events about a store or about nothing in particular. */
function eventRegionId(event: Event, context: EventContext): number {
  if (context.message) return context.message.regionId;
  const body = event.body;
  switch (body.case) {
    case "regionChanged":
      return Number(body.value.region?.id ?? 0n);
    case "peerCreated":
    case "snapshotRestored":
      return Number(body.value.peer?.region?.id ?? 0n);
    case "electionTimeoutSet":
      return Number(body.value.timer?.regionId ?? 0n);
    case "roleChanged":
    case "committed":
    case "applied":
    case "progressChanged":
    case "timedOut":
    case "violation":
    case "peerDestroyed":
    case "logCompacted":
    case "snapshotProgress":
    case "transferStarted":
    case "diskCorrupted":
    case "progressCorrupted":
      return Number(body.value.regionId);
    default:
      return 0;
  }
}

function eventGroup(kind: EventKind, { message, operation }: EventContext): EventGroup {
  switch (kind) {
    case "ticked":
      return "ticks";
    case "messageSent":
    case "messageDelivered":
    case "messageLost":
    case "messageHeld":
    case "messageRescheduled":
      return message ? messageGroup(message) : "messages";
    case "roleChanged":
      return "roles";
    case "writeStarted":
    case "written":
    case "synced":
      return "disk";
    case "committed":
    case "applied":
    case "progressChanged":
    case "logCompacted":
    case "logInferred":
    case "observed":
      return "log";
    case "balanceProgress":
    case "storeAdded":
    case "storeStateReported":
    case "peerCreated":
    case "peerDestroyed":
    case "regionChanged":
    case "transferStarted":
      return "regions";
    case "snapshotProgress":
    case "snapshotRestored":
      return "snapshots";
    case "operationStarted":
    case "operationSent":
    case "operationEnded":
      // A busy live cluster may report the end of a command whose start was left out.
      return !operation || operation.workloadClient > 0 ? "workloads" : "client";
    default:
      return "faults";
  }
}

function messageGroup(message: Message): EventGroup {
  if (isHeartbeat(message.type)) return "heartbeats";
  return message.type === MessageType.SNAPSHOT || message.type === MessageType.SNAPSHOT_ACK ? "snapshots" : "messages";
}
