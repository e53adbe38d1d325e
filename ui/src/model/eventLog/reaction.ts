/** What a store has done with one input. */
import { Role } from "../../pb/sessionpb/v1/event_pb";
import { MessageType } from "../../pb/sessionpb/v1/fault_pb";
import { isFromLeader, type AppendReason } from "../decisions/append";
import type { ConfirmationUse } from "../decisions/confirmations";
import type { VoteReason } from "../decisions/vote";
import type { Cluster, LostMessage, Message, Peer } from "../state/state";

export interface Reaction {
  /** 0: it is about the network. */
  readonly storeId: number;
  /** "unknown" if the events do not show the cause. */
  readonly input: "message" | "timer" | "command" | "unknown";
  readonly message?: Message;
  /** The message has not reached the store. */
  readonly lost?: LostMessage;
  /** The state just before the input. */
  readonly before: Cluster;
  readonly beganMicros: number;
  readonly effects: Effect[];
}

export interface Refusal {
  readonly request: Message;
  readonly reason: VoteReason | AppendReason;
}

export type Effect =
  | { readonly kind: "crashes" | "starts" | "pauses" | "resumes" | "links cut" | "links repaired" }
  | { readonly kind: "times out" | "asks" | "gives up" | "steps down" | "would vote" | "resets timer" }
  | { readonly kind: "counts vote" | "late vote" | "no vote" | "confirms read" | "is followed" | "answers" }
  | { readonly kind: "enters" | "stands" | "wins"; readonly term: number }
  | { readonly kind: "votes" | "follows"; readonly storeId: number }
  | { readonly kind: "refuses" | "ignores"; readonly refusal: Refusal }
  | { readonly kind: "drops" | "writes" | "stores" | "commits" | "applies"; readonly first: number; readonly last: number }
  | { readonly kind: "hears"; readonly use: ConfirmationUse; readonly index: number; readonly isEnough: boolean }
  | { readonly kind: "goes back" | "restores" | "compacts"; readonly index: number }
  | { readonly kind: "sends snapshot" | "changes members" };

export type EffectOf<Kind extends Effect["kind"]> = Effect & { readonly kind: Kind };

export function findEffect<Kind extends Effect["kind"]>({ effects }: Reaction, kind: Kind): EffectOf<Kind> | undefined {
  return effects.findLast((effect): effect is EffectOf<Kind> => effect.kind === kind);
}

/** The effects of a change of role, term, vote or leader. */
export function roleEffects(was: Peer, is: Peer, { input }: Reaction): Effect[] {
  const { term, role } = is;
  if (role !== Role.FOLLOWER) {
    if (role === was.role && term === was.term) return [];
    if (role === Role.LEADER) return [{ kind: "wins", term }];
    const begins: Effect = role === Role.CANDIDATE ? { kind: "stands", term } : { kind: "asks" };
    return input === "timer" ? [{ kind: "times out" }, begins] : [begins];
  }
  const effects: Effect[] = [];
  const isNewTerm = term > was.term;
  if (was.role !== Role.FOLLOWER) effects.push({ kind: was.role === Role.LEADER ? "steps down" : "gives up" });
  if (isNewTerm) effects.push({ kind: "enters", term });
  if (is.vote > 0 && (isNewTerm || is.vote !== was.vote)) effects.push({ kind: "votes", storeId: is.vote });
  if (is.leader > 0 && (isNewTerm || is.leader !== was.leader)) effects.push({ kind: "follows", storeId: is.leader });
  return effects;
}

export function canChangeRole({ message }: Reaction, was: Peer, is: Peer): boolean {
  if (!message) return true;
  const { type, from, term, reject } = message;
  const hasFutureTerm = type === MessageType.PRE_VOTE || (type === MessageType.PRE_VOTE_RESPONSE && !reject);
  switch (is.role) {
    case Role.LEADER:
      return type === MessageType.VOTE_RESPONSE && !reject;
    case Role.CANDIDATE:
      return type === MessageType.TIMEOUT_NOW || (type === MessageType.PRE_VOTE_RESPONSE && !reject);
    case Role.FOLLOWER:
      if (term !== is.term || hasFutureTerm) return false;
      if (is.vote > 0 && is.vote !== was.vote) return from === is.vote && type === MessageType.VOTE;
      if (is.leader > 0) return from === is.leader && (isFromLeader(message) || type === MessageType.SNAPSHOT);
      return term > was.term || (reject && was.role !== Role.LEADER);
    default:
      return false;
  }
}

/** Reports whether a reaction can make a leader add an entry: a command does, and so does winning, which adds the empty entry. */
export const canAddEntry = (reaction: Reaction): boolean => reaction.input === "command" || findEffect(reaction, "wins") !== undefined;

/** The effect of the answer to a request for a vote or a pre-vote. */
export function voteEffect({ type, reject }: Message, was: Peer, is: Peer): Effect | undefined {
  if (reject) return { kind: "no vote" };
  if (is.votes.length > was.votes.length) return { kind: "counts vote" };
  const asksAs = type === MessageType.VOTE_RESPONSE ? Role.CANDIDATE : Role.PRE_CANDIDATE;
  return was.role === asksAs ? undefined : { kind: "late vote" };
}
