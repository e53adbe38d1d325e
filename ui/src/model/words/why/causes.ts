/** What made an event happen, as messages, disks and clients show it. */
import { fromBinary } from "@bufbuild/protobuf";
import { RaftCommandRequestSchema, type RequestHeader } from "../../../pb/raftcmdpb/v1/raftcmdpb_pb";
import { EntryType, Role, type LogEntry } from "../../../pb/sessionpb/v1/event_pb";
import { MessageType } from "../../../pb/sessionpb/v1/fault_pb";
import { requestTypes } from "../describe/messages";
import type { EventKind, LoggedEvent } from "../../eventLog/loggedEvent";
import { findEntry } from "../../state/regions";
import type { Entry, Message, Operation } from "../../state/state";
import { bodyOf, delivered, findSending, roleChange, startsElectionOf, type Past } from "./past";

interface Subject {
  readonly regionId: number;
  readonly index: number;
}

/** Events that nothing before them has caused: they come from clocks, clients and users. */
const firstCauses: ReadonlySet<EventKind> = new Set<EventKind>(["runStarted", "ticked", "timedOut", "operationStarted", "storeStarted", "storePaused", "storeResumed", "storeAdded", "balanceProgress", "settingsChanged", "messageRescheduled", "faultScheduled", "clockSet", "diskCorrupted", "electionTimeoutSet", "storeStateReported"]);

/**
 * Returns null for a first cause, and undefined if the cause is not known. Steps that say nothing new are left out. A write may be
 * about several regions and entries: wanted says whose cause to return.
 */
export function causeOf(past: Past, event: LoggedEvent, wanted: Subject): LoggedEvent | null | undefined {
  const { seq, storeId } = event;
  if (firstCauses.has(event.kind)) return null;
  switch (event.kind) {
    case "messageDelivered":
    case "messageLost":
    case "messageHeld": {
      const sent = findSending(past, seq, event.messageId);
      return sent && causeOf(past, sent, wanted);
    }
    case "messageSent":
      return causeOfMessage(past, event, wanted);
    case "written":
    case "synced": {
      const started = startOf(past, event);
      return started && causeOf(past, started, wanted);
    }
    case "writeStarted":
      return causeOfWrite(past, event, wanted);
    case "applied":
      return past.findLast(seq, (e) => e.storeId === storeId && e.regionId === event.regionId && (bodyOf(e, "committed")?.index ?? 0n) >= bodyOf(event, "applied")!.index);
    case "transferStarted": {
      const trigger = past.triggerOf(event);
      return trigger && isOperation(trigger) ? trigger : null;
    }
    case "storeCrashed":
      return past.storeBefore(seq, storeId)?.crashMoment ? past.findLast(seq, (e) => e.kind === "faultScheduled" && e.storeId === storeId) : null;
    case "storeStopped":
      return past.storeBefore(seq, storeId)?.diskFault ? past.findLast(seq, (e) => e.kind === "faultScheduled" && e.storeId === storeId) : null;
    default:
      return past.triggerOf(event);
  }
}

/** A store may have waited for its disk before it sent a response. */
function causeOfMessage(past: Past, event: LoggedEvent, wanted: Subject): LoggedEvent | null | undefined {
  const { type, from, to, regionId, term, index, reject, entryTerms } = event.message!;
  const trigger = past.triggerOf(event);
  if (type === MessageType.APPEND && entryTerms.length > 0) {
    const entry = wanted.index > index && wanted.index <= index + entryTerms.length ? wanted.index : index + entryTerms.length;
    const writes = (e: LoggedEvent) => e.storeId === from && writtenEntry(e, regionId, entry, entryTerms[entry - index - 1]) !== undefined;
    // A leader sends an entry just before it writes it.
    return past.findFirst(event.seq, writes, event.seq + eventsPerStep) ?? past.findLast(event.seq, writes);
  }
  if (type === MessageType.VOTE || type === MessageType.PRE_VOTE) return past.findLast(event.seq, (e) => startsElectionOf(e, event.message!));
  if (type === MessageType.TIMEOUT_NOW) return past.findLast(event.seq, (e) => e.kind === "transferStarted" && e.storeId === from && e.regionId === regionId);
  const request = requestTypes[type];
  if (!request || trigger?.kind === "messageDelivered") return trigger;
  const isGrant = !reject && (type === MessageType.VOTE_RESPONSE || type === MessageType.PRE_VOTE_RESPONSE);
  // One write may hold back the votes of several terms, and it saves only the last of them.
  const isOfTerm = (other: number | bigint) => !isGrant || Number(other) === term;
  const write = trigger?.kind === "synced" ? startOf(past, trigger) : undefined;
  const promises = bodyOf(write, "writeStarted")?.peers.some((p) => Number(p.regionId) === regionId && isOfTerm(p.term) && (p.entries.length > 0 || p.vote > 0n));
  // A leader of an older term gets an append response to a heartbeat, too.
  const corrects = type === MessageType.APPEND_RESPONSE && !reject && index === 0;
  if (promises && !reject && !corrects) return trigger;
  // A store also confirms a snapshot with an append response.
  const isRequest = (m: Message) =>
    corrects ? m.term < term && (m.type === request || m.type === MessageType.HEARTBEAT) : m.type === request || (type === MessageType.APPEND_RESPONSE && m.type === MessageType.SNAPSHOT);
  return past.findLast(event.seq, (e) => e.message !== null && isRequest(e.message) && isOfTerm(e.message.term) && delivered(e)?.from === to && e.message.to === from && e.regionId === regionId);
}

/** The most events that usually follow from one. */
const eventsPerStep = 60;

/** The beginning of the write that an event finishes. */
function startOf(past: Past, event: LoggedEvent): LoggedEvent | undefined {
  const id = (bodyOf(event, "written") ?? bodyOf(event, "synced"))?.writeId;
  return past.findLast(event.seq, (e) => bodyOf(e, "writeStarted")?.writeId === id);
}

/** A leader writes what a client has sent, or the first entry of its term; a follower, what a leader has sent. */
function causeOfWrite(past: Past, event: LoggedEvent, { regionId, index }: Subject): LoggedEvent | null | undefined {
  const entries = bodyOf(event, "writeStarted")!.peers.find((p) => Number(p.regionId) === regionId)?.entries ?? [];
  const entry = entries.find((e) => Number(e.index) === index) ?? entries.at(-1);
  const { seq, storeId } = event;
  if (!entry) return past.triggerOf(savedRoleChange(past, event, regionId) ?? event);
  if (past.peerBefore(seq, storeId, regionId)?.role !== Role.LEADER) {
    return past.findLast(seq, (e) => carries(delivered(e), storeId, regionId, Number(entry.index), Number(entry.term)));
  }
  if (entry.type === EntryType.EMPTY) return past.findLast(seq, (e) => e.regionId === regionId && e.storeId === storeId && bodyOf(e, "roleChanged")?.role === Role.LEADER);
  const id = requestId(entry);
  const trigger = past.triggerOf(event);
  // Some changes of a region are made by the store itself.
  return id ? past.findLast(seq, (e) => isOperation(e) && e.storeId === storeId && requestIdOf(e.context.operation) === id) : trigger && isOperation(trigger) ? trigger : null;
}

/** The change of term or vote that a write saves. It may have happened while the disk was busy with the write before. */
function savedRoleChange(past: Past, write: LoggedEvent, regionId: number): LoggedEvent | undefined {
  const isOwn = (e: LoggedEvent) => e.storeId === write.storeId;
  const changesTermOrVote = (e: LoggedEvent): boolean => {
    const change = roleChange(e, regionId);
    const before = change && past.peerBefore(e.seq, e.storeId, regionId);
    return before !== undefined && (Number(change!.term) !== before.term || (change!.vote > 0n && before.vote === 0));
  };
  const found = past.findLatest(write.seq, (e) => isOwn(e) && (e.kind === "writeStarted" || e.kind === "storeStarted" || changesTermOrVote(e)));
  return found?.kind === "roleChanged" ? found : undefined;
}

/** A store receives a command. */
function isOperation(event: LoggedEvent): boolean {
  return event.kind === "operationStarted" || event.kind === "operationSent";
}

/** Whether a message brings a store an entry. */
export function carries(message: Message | undefined, to: number, regionId: number, index: number, term: number): boolean {
  if (message?.type !== MessageType.APPEND || message.to !== to || message.regionId !== regionId) return false;
  return message.entryTerms[index - message.index - 1] === term;
}

export function writtenEntry(event: LoggedEvent, regionId: number, index: number, term: number): LogEntry | undefined {
  const part = bodyOf(event, "writeStarted")?.peers.find((p) => Number(p.regionId) === regionId);
  const entry = part?.entries[index - Number(part.firstIndex)];
  return entry && Number(entry.term) === term ? entry : undefined;
}

/** The client and the sequence of a command, which stay the same when it is retried; "" if it has none. */
export function requestId({ command }: LogEntry): string {
  return idOf(fromBinary(RaftCommandRequestSchema, command).header);
}

export const requestIdOf = (operation: Operation | null): string => idOf(operation?.request.header);

const idOf = (header: RequestHeader | undefined): string => (header && header.client > 0n ? `${header.client}/${header.sequence}` : "");

/** The entries of other terms that a store's write replaces. */
export function replacedEntries(past: Past, event: LoggedEvent, regionId: number): readonly Entry[] {
  const part = bodyOf(event, "writeStarted")?.peers.find((p) => Number(p.regionId) === regionId && p.entries.length > 0);
  if (!part) return [];
  const peer = past.peerBefore(event.seq, event.storeId, regionId);
  const first = findEntry(peer, Number(part.firstIndex));
  return peer && first && first.term !== Number(part.entries[0].term) ? peer.entries.slice(peer.entries.indexOf(first)) : [];
}
