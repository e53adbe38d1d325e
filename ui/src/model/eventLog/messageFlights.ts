/** Messages as the diagram draws them, from sending to delivery or loss. */
import type { MessageType } from "../../pb/sessionpb/v1/fault_pb";
import { findById } from "../collections/binarySearch";
import { currentSegment, withSegment, type PathSegment } from "../state/messagePosition";
import type { Cluster, Message } from "../state/state";

export interface Flight {
  readonly id: number;
  readonly from: number;
  readonly to: number;
  readonly type: MessageType;
  readonly sentMicros: number;
  readonly sentSeq: number;
  /** The due time while the message is in flight. */
  readonly endMicros: number;
  /** 0 while the message is in flight. */
  readonly endSeq: number;
  readonly outcome: "flying" | "delivered" | "lost";
  /** It has not arrived because its reversal has taken its place. */
  readonly isReplaced?: boolean;
  /** The message as it was sent. */
  readonly message: Message;
  /** Changes of its path since then: it was held, released or delayed. In ascending order; empty for most messages. */
  readonly pathSegments: readonly PathSegment[];
}

export function newFlight(message: Message, sentSeq: number): Flight {
  return {
    id: message.id,
    from: message.from,
    to: message.to,
    type: message.type,
    sentMicros: message.sentMicros,
    sentSeq,
    endMicros: message.dueMicros,
    endSeq: 0,
    outcome: "flying",
    message,
    pathSegments: [],
  };
}

/** The flights as they were known at an event. */
export function flightsAt(flights: readonly Flight[], seq: number): readonly Flight[] {
  return flights.filter((f) => f.sentSeq <= seq).map((f) => reopened(f, seq));
}

function reopened(flight: Flight, seq: number): Flight {
  const pathSegments = flight.pathSegments.filter((segment) => segment.seq <= seq);
  if (flight.endSeq <= seq && flight.endSeq > 0) return flight;
  if (flight.endSeq === 0 && pathSegments.length === flight.pathSegments.length) return flight;
  return { ...newFlight(flight.message, flight.sentSeq), endMicros: pathSegments.at(-1)?.dueMicros ?? flight.message.dueMicros, pathSegments };
}

/** A keyframe does not say how a message got to where it is held; the event log does. */
export function withPathSegments(cluster: Cluster, flights: readonly Flight[]): Cluster {
  let changed = false;
  const messages = cluster.messages.map((message) => {
    const segment = findById(flights, message.id)?.pathSegments.findLast((l) => l.seq <= cluster.seq);
    if (!segment) return message;
    changed = true;
    return withSegment(message, segment);
  });
  return changed ? { ...cluster, messages } : cluster;
}

/** The flight after its message was held, released or delayed. */
export function withNewPath(flight: Flight, message: Message, seq: number): Flight {
  return { ...flight, endMicros: message.dueMicros, pathSegments: [...flight.pathSegments, currentSegment(message, seq)] };
}
