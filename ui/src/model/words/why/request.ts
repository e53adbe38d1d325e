/** The part of a run that belongs to one command of a client. */
import { Role } from "../../../pb/sessionpb/v1/event_pb";
import { MessageType } from "../../../pb/sessionpb/v1/fault_pb";
import type { LoggedEvent } from "../../eventLog/loggedEvent";
import type { Message, Operation } from "../../state/state";
import { carries, requestId, requestIdOf } from "./causes";
import { bodyOf, type Past } from "./past";

/** The entry that a leader has made of a command. If its client retries the command, each attempt may have an entry of its own. */
export interface Proposal {
  /** The leader writes it. */
  readonly event: LoggedEvent;
  readonly index: number;
  readonly term: number;
}

export function findProposal(past: Past, operation: Operation, regionId: number, after: number, before: number): Proposal | undefined {
  const id = requestIdOf(operation);
  if (id === "") return undefined;
  const entryIn = (e: LoggedEvent) => bodyOf(e, "writeStarted")?.peers.find((p) => Number(p.regionId) === regionId)?.entries.findLast((entry) => requestId(entry) === id);
  // A leader that was paused may write the entries of earlier attempts only now.
  const event = past.findLast(before, (e) => entryIn(e) !== undefined && past.peerBefore(e.seq, e.storeId, regionId)?.role === Role.LEADER, after);
  const entry = event && entryIn(event);
  return entry && { event, index: Number(entry.index), term: Number(entry.term) };
}

/** The messages that replicate an entry, or that confirm the leader for a read, and the answers to them. */
export function requestMessages(past: Past, leader: number, regionId: number, after: number, proposal: Proposal | undefined): readonly Message[] {
  const found = new Map<number, Message>();
  const asked = new Set<number>();
  const reached = new Set<number>();
  for (const e of past.findAll(after, (e) => e.regionId === regionId && e.message !== null)) {
    const m = e.message!;
    const sent = e.kind === "messageSent";
    if (sent && m.from === leader && (proposal ? carries(m, m.to, regionId, proposal.index, proposal.term) : m.type === MessageType.HEARTBEAT && m.readContext && !asked.has(m.to))) {
      found.set(m.id, m);
      asked.add(m.to);
    } else if (sent && m.to === leader && reached.has(m.from) && m.type === (proposal ? MessageType.APPEND_RESPONSE : MessageType.HEARTBEAT_RESPONSE)) {
      found.set(m.id, m);
      reached.delete(m.from);
    } else if (e.kind === "messageDelivered" && found.has(m.id) && m.from === leader) {
      reached.add(m.to);
    }
  }
  return [...found.values()];
}
