/** What the loop of a store holds at one instant: all of it according to the core, or the part that events show. */
import type { Event, Message as PbMessage, PeerWrite, WriteStarted } from "../../pb/sessionpb/v1/event_pb";
import { LossReason } from "../../pb/sessionpb/v1/event_pb";
import { MessageType } from "../../pb/sessionpb/v1/fault_pb";
import type { RaftCommandRequest, RaftCommandResponse } from "../../pb/raftcmdpb/v1/raftcmdpb_pb";
import { InsideKind, type InsideItem } from "../../pb/insidepb/v1/insidepb_pb";
import type { Cluster, Message, Store } from "../state/state";

/** The first items of a list, and how many more there are. */
export interface Some<Item> {
  readonly items: readonly Item[];
  readonly more: number;
}

export type Envelope = Pick<Message, "type" | "from" | "to" | "regionId" | "snapshotSignal">;

export type Input =
  | { readonly kind: "tick" }
  /** The user has made an election timer fire. */
  | { readonly kind: "campaign"; readonly regionId: number }
  | { readonly kind: "message"; readonly regionId: number; readonly message: Envelope }
  | { readonly kind: "command"; readonly regionId: number; readonly request: RaftCommandRequest };

interface Outgoing extends Envelope {
  readonly isSent: boolean;
}

export interface Ready {
  readonly micros: number;
  /** null: there is nothing to write. The id is 0 until the disk has the batch. */
  readonly batch: Pick<WriteStarted, "writeId" | "mustSync" | "sizeBytes"> | null;
  readonly writes: Some<PeerWrite>;
  readonly applyStates: Some<{ readonly regionId: number; readonly index: number }>;
  readonly atOnce: Some<Outgoing>;
  readonly afterSync: Some<Outgoing>;
  readonly isAdvanced: boolean;
}

/** The last batch that the disk was given. */
export interface DiskBatch extends Pick<WriteStarted, "writeId" | "mustSync" | "sizeBytes"> {
  readonly micros: number;
  /** An encoded BatchContents. */
  readonly contents: Uint8Array;
}

export interface Callback {
  readonly awaits: "raft" | "ready" | "entry" | "quorum" | "read index" | "advance" | "nothing";
  /** 0: the store has proposed the command itself. */
  readonly operationId: number;
  readonly regionId: number;
  readonly request: RaftCommandRequest;
  readonly index: number;
  readonly term: number;
  readonly response: RaftCommandResponse | undefined;
  readonly calledMicros: number;
  /** The client has stopped waiting. */
  readonly isAbandoned: boolean;
}

export interface Loop {
  /** isLate: it waits for the next Ready. */
  readonly input: (Input & { readonly micros: number; readonly isLate: boolean }) | null;
  readonly queued: Some<Input>;
  readonly hibernating: Some<number>;
  readonly isBuilding: boolean;
  readonly ready: Ready | null;
  readonly disk: DiskBatch | null;
  readonly waiting: Some<Callback>;
  /** Oldest first. */
  readonly called: readonly Callback[];
}

const none: Some<never> = { items: [], more: 0 };

export function envelope(m: PbMessage): Envelope {
  return { type: m.type, from: Number(m.fromStore), to: Number(m.toStore), regionId: Number(m.regionId), snapshotSignal: m.snapshotSignal };
}

/** The rule of `peer.queueMessages`, for sources whose Ready does not list its messages. */
const typesAtOnce = [
  MessageType.APPEND,
  MessageType.HEARTBEAT,
  MessageType.TIMEOUT_NOW,
  MessageType.SNAPSHOT,
  MessageType.HIBERNATE,
  MessageType.STORE_HEARTBEAT,
];

/** The part of the loop that sends a message. */
export function sendingPart(type: MessageType, ready: Ready | null): "network" | "held" {
  if (ready?.atOnce.items.some((m) => m.type === type)) return "network";
  // Even appends wait if the batch reserves the region id of a split.
  if (ready?.afterSync.items.some((m) => m.type === type)) return "held";
  return typesAtOnce.includes(type) ? "network" : "held";
}

/** From the core's answer. */
export function loopFromItems(all: readonly InsideItem[]): Loop {
  function some<Item>(read: (item: InsideItem) => Item, ...kinds: InsideKind[]): Some<Item> {
    const items = kinds.flatMap((kind) => all.filter((item) => item.kind === kind));
    return { items: items.map(read), more: items.reduce((sum, item) => sum + item.more, 0) };
  }
  const outgoing = (item: InsideItem): Outgoing => ({ ...envelope(item.message!), isSent: item.done });
  const input = all.find((item) => item.kind === InsideKind.INPUT);
  const ready = all.find((item) => item.kind === InsideKind.READY);
  const disk = all.find((item) => item.kind === InsideKind.DISK);
  return {
    input: input ? { ...readInput(input), micros: Number(input.timeMicros), isLate: !input.done } : null,
    queued: some(readInput, InsideKind.QUEUED),
    hibernating: some((item) => Number(item.regionId), InsideKind.HIBERNATING),
    isBuilding: all.some((item) => item.kind === InsideKind.BUILDING),
    ready: ready
      ? {
          micros: Number(ready.timeMicros),
          batch: ready.batch ?? null,
          writes: some((item) => item.write!, InsideKind.WRITE),
          applyStates: some((item) => ({ regionId: Number(item.regionId), index: Number(item.index) }), InsideKind.APPLY_STATE),
          atOnce: some(outgoing, InsideKind.MESSAGE),
          afterSync: some(outgoing, InsideKind.MESSAGE_AFTER_SYNC),
          isAdvanced: ready.done,
        }
      : null,
    disk: disk ? { ...disk.batch!, micros: Number(disk.timeMicros), contents: disk.contents } : null,
    waiting: some(readCallback, InsideKind.RESPONSE, InsideKind.PROPOSAL, InsideKind.READ),
    called: some(readCallback, InsideKind.CALLED).items,
  };
}

function readInput(item: InsideItem): Input {
  const regionId = Number(item.regionId);
  if (item.message) return { kind: "message", regionId, message: envelope(item.message) };
  if (item.operation) return { kind: "command", regionId, request: item.operation.request! };
  return regionId > 0 ? { kind: "campaign", regionId } : { kind: "tick" };
}

function readCallback(item: InsideItem): Callback {
  const { id, request, response } = item.operation!;
  return {
    awaits: awaited(item),
    operationId: Number(id),
    regionId: Number(item.regionId),
    request: request!,
    index: Number(item.index),
    term: Number(item.term),
    response,
    calledMicros: Number(item.timeMicros),
    isAbandoned: item.abandoned,
  };
}

function awaited({ kind, index, term, done }: InsideItem): Callback["awaits"] {
  if (kind === InsideKind.PROPOSAL) return index > 0n ? "entry" : term > 0n ? "ready" : "raft";
  if (kind === InsideKind.READ) return done ? "read index" : "quorum";
  return kind === InsideKind.RESPONSE ? "advance" : "nothing";
}

export function isInput({ body }: Event): boolean {
  if (body.case === "messageLost") return body.value.reason === LossReason.REFUSED;
  return (
    body.case === "ticked" ||
    body.case === "timedOut" ||
    body.case === "messageDelivered" ||
    body.case === "operationStarted" ||
    body.case === "operationSent"
  );
}

/**
 * From the store's own events since it started, oldest first. They do not say what waits, nor which Ready a message belongs to.
 * before: the state before an event.
 */
export function loopFromEvents(store: Store, events: readonly Event[], before: (event: Event) => Cluster): Loop {
  // What is sent to a paused store has not come in yet.
  const last = store.paused ? undefined : events.findLast(isInput);
  const input = last && inputOf(last, before);
  const started = events.findLast((e) => e.body.case === "writeStarted");
  const batch = started?.body.case === "writeStarted" ? started.body.value : null;
  const ready: Ready | null = batch && {
    micros: Number(started!.timeMicros),
    batch,
    writes: { items: batch.peers, more: 0 },
    applyStates: none,
    atOnce: none,
    afterSync: none,
    isAdvanced: !store.writes.some((w) => w.id === Number(batch.writeId)),
  };
  return {
    input: input ? { ...input, micros: Number(last.timeMicros), isLate: false } : null,
    queued: none,
    hibernating: none,
    isBuilding: false,
    ready,
    disk: null,
    waiting: none,
    called: [],
  };
}

function inputOf(event: Event, before: (event: Event) => Cluster): Input | undefined {
  const { body } = event;
  const command = (request?: RaftCommandRequest): Input | undefined =>
    request && { kind: "command", regionId: Number(request.header?.regionId ?? 0n), request };
  switch (body.case) {
    case "timedOut":
      return { kind: "campaign", regionId: Number(body.value.regionId) };
    case "operationStarted":
      return command(body.value.operation?.request);
    case "operationSent":
      return command(before(event).operations.find((o) => o.id === Number(body.value.id))?.request);
    case "messageDelivered":
    case "messageLost": {
      const message = before(event).messages.find((m) => m.id === Number(body.value.id));
      return message && { kind: "message", regionId: message.regionId, message };
    }
    default:
      return { kind: "tick" };
  }
}
