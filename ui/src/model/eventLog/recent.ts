/** What has just happened in a region. It depends only on the events up to an instant, so every page that shows the instant agrees. */
import { MessageType } from "../../pb/sessionpb/v1/fault_pb";
import type { NewMatches } from "../decisions/confirmations";
import { onlyReads } from "../state/commandRouting";
import { hasGaps } from "../state/origin";
import { applyEvent } from "../state/reducer/clusterReducer";
import type { Cluster, Message, Peer } from "../state/state";
import { eventAt, firstSeq, stateAt, type EventLog } from "./eventLog";
import { findEffect, type Reaction, type Refusal } from "./reaction";
import { ReactionReader } from "./reactionReader";

export interface Recent {
  /** The last step comes first. After it come other stores' reactions to the same message, if they were just before it. */
  readonly steps: readonly Reaction[];
  /** Why a response refuses, by its id. */
  readonly refusals: ReadonlyMap<number, Refusal>;
  newMatches(leaderId: number): NewMatches;
  /** The stores that have confirmed a leader for the read that it serves or has just answered. Undefined if there is none, or that is not known. */
  readRound(leader: Peer): readonly number[] | undefined;
}

export const nothingRecent: Recent = { steps: [], refusals: new Map(), newMatches: () => undefined, readRound: () => undefined };

/** Enough for the election timeout of nine stores that only tick. */
export const recentEvents = 400;
/** For this long, a step matters more than the heartbeats after it. */
const notableMicrosMin = 100_000;

/** A busy cluster shows the events just after each gap, for about a second at most; see server/internal/view/gateway/sampling.go. */
const afterGapMicros = 2_000_000;

/** Reports whether an instant may be part of a sample, however calm the cluster is now. */
export const followsGap = ({ gapMicros, timeMicros }: Cluster): boolean =>
  gapMicros !== undefined && timeMicros - gapMicros < afterGapMicros;

/** The stage and the log table ask about the same instant. */
const known = new WeakMap<Cluster, { readonly eventLog: EventLog; readonly regionId: number; readonly recent: Recent }>();

export function readRecent(eventLog: EventLog | null, cluster: Cluster, regionId: number): Recent {
  // Of another program, only messages are seen, and its rules may be any.
  if (!eventLog || !eventAt(eventLog, cluster.seq) || cluster.stores.at(0)?.inferred) return nothingRecent;
  if (followsGap(cluster)) return nothingRecent;
  const kept = known.get(cluster);
  if (kept?.eventLog === eventLog && kept.regionId === regionId) return kept.recent;

  const reader = new ReactionReader(regionId);
  const start = stateAt(eventLog, Math.max(firstSeq(eventLog) - 1, cluster.seq - recentEvents))!;
  for (let before = start; before.seq < cluster.seq;) {
    const event = eventAt(eventLog, before.seq + 1)!;
    const after = applyEvent(before, event.event);
    reader.read(event, before, after);
    before = after;
  }
  const recent: Recent = {
    steps: lastSteps(reader, cluster),
    refusals: reader.refusals,
    newMatches: (leaderId) => reader.memories.get(leaderId)?.newMatches,
    readRound: (leader) => findReadRound(reader, cluster, leader),
  };
  known.set(cluster, { eventLog, regionId, recent });
  return recent;
}

function lastSteps({ notable, notableMicros, routine }: ReactionReader, { timeMicros }: Cluster): readonly Reaction[] {
  const last = notable.at(-1);
  const isStale = !last || timeMicros - notableMicros > notableMicrosMin;
  if (routine && (isStale || routine.beganMicros === timeMicros)) return [routine];
  if (!last) return [];
  const latestOfEach = new Map(notable.map((reaction) => [reaction.storeId, reaction]));
  const isJustBefore = ({ beganMicros }: Reaction): boolean => last.beganMicros - beganMicros <= notableMicrosMin;
  const alike = [...latestOfEach.values()].filter(
    (other) => other !== last && isSameBroadcast(other.message, last.message) && isJustBefore(other),
  );
  return [last, ...alike];
}

function isSameBroadcast(a: Message | undefined, b: Message | undefined): boolean {
  if (!a || !b || a.from !== b.from || a.type !== b.type || a.term !== b.term) return false;
  return a.index === b.index && a.commit === b.commit && a.entryTerms.length === b.entryTerms.length && a.sentMicros === b.sentMicros;
}

/** Messages do not say which read they confirm, so there is a count only while the leader has had no other command. */
function findReadRound(reader: ReactionReader, cluster: Cluster, leader: Peer): readonly number[] | undefined {
  const { storeId, regionId, term } = leader;
  const own = cluster.operations.filter(({ toStore }) => toStore === storeId);
  const last = reader.notable.at(-1);
  const hasJustAnswered = last?.storeId === storeId && findEffect(last, "answers") && findEffect(last, "is followed") && !reader.routine;
  const read = own.find(({ response }) => !response) ?? (hasJustAnswered ? own.at(-1) : undefined);
  if (!read || !onlyReads(read.request) || Number(read.request.header?.regionId) !== regionId) return undefined;
  const isAlone = own.every((other) => other === read || (other.response && other.endedMicros <= read.startedMicros));
  const reactions = reader.memories.get(storeId)?.reactions ?? [];
  const asked = reactions.findLast(({ input }) => input === "command");
  if (!isAlone || !asked || hasGaps(cluster)) return undefined;

  const isOfRound = (m: Message | undefined): boolean =>
    m?.type === MessageType.HEARTBEAT && m.readContext && m.regionId === regionId && m.term === term && m.sentMicros >= asked.beganMicros;
  const sent = [...cluster.messages, ...reader.notable.map(({ message }) => message)];
  if (!sent.some(isOfRound)) return undefined;
  const counted = reactions.filter(
    (reaction) => findEffect(reaction, "is followed") && isOfRound(reader.requests.get(reaction.message!.id)),
  );
  return [storeId, ...counted.map(({ message }) => message!.from)];
}

export interface EntryRange {
  readonly storeId: number;
  readonly first: number;
  readonly last: number;
}

/** The entries that the last step has written, committed, confirmed or refused, each in the log where that shows. */
export function changedEntries({ steps }: Pick<Recent, "steps">): EntryRange[] {
  const entry = (storeId: number, index: number): EntryRange => ({ storeId, first: index, last: index });
  return steps.flatMap(({ storeId, message, effects }) =>
    effects.flatMap((effect) => {
      if ("last" in effect) return effect.kind === "drops" ? [] : { storeId, first: effect.first, last: effect.last };
      if (!message) return [];
      const isMismatch = effect.kind === "refuses" && effect.refusal.reason.rule === "previous-entry";
      if (isMismatch) return [entry(message.from, message.index), entry(storeId, message.index)];
      const isNews = effect.kind === "hears" && effect.use !== "known" && effect.use !== "ignored";
      return isNews ? entry(message.from, effect.index) : [];
    }),
  );
}

/** Reports whether a store's entries from first to last overlap any of the ranges. */
export function hasEntryOf(ranges: readonly EntryRange[], storeId: number, { first, last }: Omit<EntryRange, "storeId">): boolean {
  return ranges.some((range) => range.storeId === storeId && range.first <= last && first <= range.last);
}
