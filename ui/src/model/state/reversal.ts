/** The user reverses a vote by dropping it, and sending the opposite in its place. No single event says so. */
import { LossReason } from "../../pb/sessionpb/v1/event_pb";
import type { LostMessage, Message } from "./state";

/** Returns a message with its reversalOf, if it has one. seq: the event that sends it. lost: the latest loss before that. */
export function markReversal(sent: Message, seq: number, lost: LostMessage | undefined): Message {
  const followsDrop = lost?.reason === LossReason.USER && lost.seq === seq - 1 && lost.timeMicros === sent.sentMicros;
  if (!followsDrop || sent.copyOf > 0) return sent;
  const { id, type, from, to, reject } = lost.message;
  const isOpposite = sent.type === type && sent.from === from && sent.to === to && sent.reject !== reject;
  return isOpposite ? { ...sent, reversalOf: id } : sent;
}

/** Returns a message with its copyOfReversal, if it copies a reversed vote among those in flight. */
export function markCopy(sent: Message, inFlight: readonly Message[]): Message {
  const original = sent.copyOf > 0 && inFlight.find(({ id }) => id === sent.copyOf);
  const copyOfReversal = original && reversalBehind(original);
  return copyOfReversal ? { ...sent, copyOfReversal } : sent;
}

/** Returns the id of the reversal that has given a message its answer: the message itself, or one that it copies. */
export function reversalBehind({ id, reversalOf, copyOfReversal }: Message): number | undefined {
  return reversalOf ? id : copyOfReversal;
}

/** Reports whether a store has sent a message itself. Copies and reversals only have its name. */
export const isSendersOwn = ({ copyOf, reversalOf }: Message): boolean => copyOf === 0 && reversalOf === undefined;
