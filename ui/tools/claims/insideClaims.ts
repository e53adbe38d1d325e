/**
 * Compares the inside of a store, after every event, with what the events say before and after it. The events come from the network, the disk
 * and the clients, which know nothing of the query.
 */
import { isDeepStrictEqual } from "node:util";
import { formatRequest } from "../../src/model/state/requests";
import { messageTypeLabel } from "../../src/model/words/describe";
import { insideModel } from "../../src/model/inside/insideModel";
import {
  envelope,
  loopFromEvents,
  loopFromItems,
  isInput,
  sendingPart,
  type Envelope,
  type Input,
  type Loop,
} from "../../src/model/inside/loop";
import { itemsAt, positionOf, type PastEvents } from "../../src/model/inside/position";
import { latestRound } from "../../src/model/inside/round";
import { rowText } from "../../src/model/inside/rows";
import type { Status } from "../../src/model/inside/status";
import { applyEvent, clusterFromKeyframe } from "../../src/model/state/reducer/clusterReducer";
import { findEntry, findPeer } from "../../src/model/state/regions";
import type { Cluster, Operation, Store } from "../../src/model/state/state";
import { EntryType, HoldReason, Role, type Event } from "../../src/pb/sessionpb/v1/event_pb";
import { MessageType } from "../../src/pb/sessionpb/v1/fault_pb";
import type { Situation } from "./situation";
import type { Note } from "./stateClaims";

/** The store just after an event. */
interface Moment {
  readonly event: Event;
  readonly cluster: Cluster;
  readonly store: Store;
  readonly loop: Loop;
  /** The store's own events from this one on, and whether this one is among them. */
  readonly later: readonly Event[];
  readonly isOwn: boolean;
  same(form: string, shown: unknown, truth: unknown): void;
}

const name = ({ type, from, to, regionId }: Envelope): string => `${messageTypeLabel(type)} S${from}>S${to} #${regionId}`;
const inputName = (input: Input | null): string | undefined =>
  input?.kind === "message" ? name(input.message) : input?.kind === "command" ? formatRequest(input.request) : input?.kind;
const sentBy = ({ body }: Event): Envelope[] =>
  body.case === "messageSent" && !body.value.message!.copyOf ? [envelope(body.value.message!)] : [];
/** These promise what is on the disk. */
const promises = [MessageType.APPEND_RESPONSE, MessageType.VOTE, MessageType.VOTE_RESPONSE];

export function compareInside({ storeId, frame, insides }: NonNullable<Situation["inside"]>, note: Note): void {
  const { events } = frame;
  const clusters = [clusterFromKeyframe(frame.keyframe!)];
  for (const event of events) clusters.push(applyEvent(clusters.at(-1)!, event));
  const startSeq = clusters[0].seq;
  const past: PastEvents = { startSeq, eventsBetween: (after, through) => events.slice(after - startSeq, through - startSeq) };
  const own = events.filter((e) => Number(e.storeId) === storeId);
  /** The commands that the store has got since it started, if they are sent only once. */
  const received = new Set<number>();

  for (const [at, event] of events.entries()) {
    const cluster = clusters[at + 1];
    const store = cluster.stores.find((s) => s.id === storeId);
    const position = positionOf(past, cluster.seq);
    if (!store?.up) received.clear();
    if (!store || !position) continue;
    const items = itemsAt(insides, position);
    const loop = loopFromItems(items);
    const same = (form: string, shown: unknown, truth: unknown): void =>
      note(
        form,
        isDeepStrictEqual(shown, truth),
        () => `S${storeId} after event ${cluster.seq} (${event.body.case}): ${String(shown)}, but ${String(truth)}`,
      );
    const later = own.filter((e) => e.seq >= event.seq);
    const moment: Moment = { event, cluster, store, loop, later, isOwn: later[0] === event, same };
    const round = latestRound(past, cluster.seq, storeId, true);
    const { rows, waiting } = insideModel({ cluster, store, regionId: 1, round, loop, missing: null });
    if (!store.up) {
      same("a store that is down holds nothing", items.length, 0);
      continue;
    }
    if (moment.isOwn && event.body.case === "operationStarted" && !event.body.value.operation!.anyStore)
      received.add(Number(event.body.value.operation!.id));
    if (moment.isOwn && isInput(event) && !store.paused) {
      const told = loopFromEvents(store, round.recent, (e) => clusters[Number(e.seq) - 1 - startSeq]).input;
      // A command can follow in the same step without an event.
      if (told && (told.kind === "command" || loop.input?.kind !== "command"))
        same("the input is that of the event", inputName(loop.input), inputName(told));
    }
    if (events[at + 1] && events[at + 1].step !== event.step && !store.paused) compareWaiting(moment, waiting);
    compareQueue(moment);
    compareBatch(moment);
    compareMessages(moment, rows.held.map(rowText));
    compareCallbacks(moment, received);
  }
}

/** Between two steps. */
function compareWaiting({ loop, same }: Moment, { at }: Status): void {
  same("a store waits for its disk until Advance, and then for an input", at, loop.ready && !loop.ready.isAdvanced ? "disk" : "inputs");
}

function compareQueue({ cluster, store, loop, same }: Moment): void {
  if (!store.paused || loop.queued.more > 0) return;
  const held = cluster.messages.filter((m) => m.to === store.id && m.holdReason === HoldReason.PAUSED);
  const queued = loop.queued.items.flatMap((input) => (input.kind === "message" ? [input.message] : []));
  same("the queued messages are those that wait for the paused store", queued.map(name).sort(), held.map(name).sort());
}

function compareBatch({ event, store, loop, isOwn, same }: Moment): void {
  const { ready } = loop;
  for (const write of store.writes)
    same("the Ready is in flight while the disk has its batch", [Number(ready?.batch?.writeId), ready?.isAdvanced], [write.id, false]);
  if (!isOwn || event.body.case !== "writeStarted" || !ready) return;
  const { mustSync, sizeBytes, peers } = event.body.value;
  same("the batch has the size and the sync of the write", [ready.batch?.sizeBytes, ready.batch?.mustSync], [sizeBytes, mustSync]);
  const truth = peers.slice(0, ready.writes.items.length).map((write) => ({ ...write, entries: [] }));
  same(
    "the batch has the entries and the hard state of the write",
    [ready.writes.items, ready.writes.more],
    [truth, peers.length - truth.length],
  );
  for (const { regionId, index } of ready.applyStates.items)
    same("the batch has the applied index", index, findPeer(store, regionId)?.applied);
}

function compareMessages({ event, store, loop, later, isOwn, same }: Moment, sentences: readonly string[]): void {
  const { ready } = loop;
  const [sent] = isOwn ? sentBy(event) : [];
  if (!ready || ready.atOnce.more + ready.afterSync.more > 0) return;
  if (sent) {
    const left = [...ready.atOnce.items, ...ready.afterSync.items].filter((m) => m.isSent);
    same("the last message that has left is that of the event", left.map(name).at(-1), name(sent));
    same(
      "the mark is at the part that sends the message",
      sendingPart(sent.type, ready),
      ready.afterSync.items.some((m) => m.isSent) ? "held" : "network",
    );
    same("no promise leaves at once", ready.atOnce.items.filter((m) => promises.includes(m.type)).map(name), []);
  }
  const write = store.writes.at(0);
  const waiting = write ? ready.afterSync.items.filter((m) => !m.isSent) : [];
  if (!write) return;
  const words = write.mustSync ? "waits for the sync" : "waits for the write";
  same(
    "the page says so if messages wait",
    sentences.some((s) => s.endsWith(words)),
    waiting.length > 0,
  );
  const end = later.findIndex((e) => e.body.case === (write.mustSync ? "synced" : "written") && Number(e.body.value.writeId) === write.id);
  if (end < 0) return;
  same(
    "nothing leaves while the disk works",
    later
      .slice(isOwn ? 1 : 0, end)
      .flatMap(sentBy)
      .map(name),
    [],
  );
  // The next Ready may follow in the same step, and has a write of its own if it promises anything new.
  const next = later.slice(end).filter((e) => e.step === later[end].step);
  same(
    "the messages that wait are the first to leave when the disk is done",
    waiting.map(name),
    next.flatMap(sentBy).slice(0, waiting.length).map(name),
  );
}

function compareCallbacks({ event, cluster, store, loop, isOwn, same }: Moment, received: ReadonlySet<number>): void {
  for (const callback of loop.waiting.items) {
    const { awaits, operationId, regionId, index, term, request } = callback;
    const operation = cluster.operations.find((o) => o.id === operationId);
    const peer = findPeer(store, regionId);
    if (operation) {
      if (!callback.isAbandoned) same("a client that waits for a callback has no answer", operation.response, null);
      else if (!operation.anyStore) same("a client that gave up has timed out", operation.response?.header?.error?.reason.case, "timeout");
    }
    if (awaits === "entry" && store.writes.length > 0) {
      const entry = findEntry(peer, index);
      same("a callback waits for an entry of its term, which is not applied", [entry?.term, index > peer!.applied], [term, true]);
      if (entry?.type === EntryType.COMMAND && !request.admin && request.requests.length > 0)
        same("a callback waits for the entry with its command", formatRequest(request, true), entry.description);
    }
    if (awaits === "read index") same("a read index is committed", index <= peer!.commit, true);
    if (awaits !== "advance" && store.writes.length > 0)
      same("only a leader's callbacks wait for an entry or a read", peer?.role, Role.LEADER);
  }
  const isComplete = loop.waiting.more === 0 && loop.queued.items.length === 0;
  // A transfer of leadership has events of its own before Propose has put its callback anywhere.
  const isInPropose = (o: Operation): boolean =>
    event.body.case === "operationStarted" && o === cluster.operations.at(-1) && o.request.admin?.request.case === "transferLeader";
  const open = cluster.operations.filter((o) => received.has(o.id) && !o.response && !isInPropose(o));
  const waitingIds = loop.waiting.items.map((c) => c.operationId);
  // While callbacks are being called, the store has already let go of all of them.
  if (isComplete && store.writes.length > 0 && open.length > 0)
    same(
      "every command without an answer has a callback",
      open.map((o) => o.id).filter((id) => !waitingIds.includes(id)),
      [],
    );
  if (isOwn && event.body.case === "operationEnded" && received.has(Number(event.body.value.id))) {
    const { id, response } = event.body.value;
    const last = loop.called.at(-1);
    if (response?.header?.error?.reason.case === "timeout") return;
    same(
      "an answer comes from the last callback that was called",
      [last?.operationId, last?.response?.header],
      [Number(id), response?.header],
    );
    same("a callback that was called no longer waits", waitingIds.includes(Number(id)), false);
  }
}
