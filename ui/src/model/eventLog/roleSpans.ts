/** The roles of peers over time. A span ends when any part of the role changes. */
import type { Role } from "../../pb/sessionpb/v1/event_pb";
import { isLearner } from "../state/members";
import { findPeer } from "../state/regions";
import type { Peer, Store } from "../state/state";

export interface RoleSpan {
  readonly storeId: number;
  readonly regionId: number;
  readonly role: Role;
  readonly term: number;
  readonly up: boolean;
  readonly learner: boolean;
  /** It is waiting for its first snapshot. */
  readonly waiting: boolean;
  readonly paused: boolean;
  readonly logMissing: boolean;
  readonly fromMicros: number;
  readonly fromSeq: number;
  /** null while the span lasts. */
  readonly toMicros: number | null;
  readonly toSeq: number | null;
}

/** The spans of each peer in ascending order of time, by roleSpanKey. */
export type RoleSpans = ReadonlyMap<string, readonly RoleSpan[]>;

export function roleSpanKey(storeId: number, regionId: number): string {
  return `${storeId}/${regionId}`;
}

/** Starts a span for each peer of a keyframe. later: what is known at a later event, which can say when a role began. */
export function startRoleSpans(stores: readonly Store[], micros: number, seq: number, later: RoleSpans = new Map()): RoleSpans {
  const spanOf = (peer: Peer, store: Store): readonly [string, readonly RoleSpan[]] => {
    const key = roleSpanKey(store.id, peer.regionId);
    const known = later.get(key)?.find((s) => s.fromSeq <= seq && (s.toSeq === null || s.toSeq > seq));
    return [key, [known ? { ...known, toMicros: null, toSeq: null } : openSpan(peer, store, micros, seq)]];
  };
  return new Map(stores.flatMap((store) => store.peers.map((peer) => spanOf(peer, store))));
}

/** The roles as they were known at an event. */
export function roleSpansAt(spans: RoleSpans, seq: number): RoleSpans {
  const open = (s: RoleSpan) => (s.toSeq !== null && s.toSeq > seq ? { ...s, toMicros: null, toSeq: null } : s);
  return new Map([...spans].map(([key, list]) => [key, list.filter((s) => s.fromSeq <= seq).map(open)] as const));
}

function openSpan(peer: Peer, { up, paused, logMissing = false }: Store, fromMicros: number, fromSeq: number): RoleSpan {
  return {
    storeId: peer.storeId,
    regionId: peer.regionId,
    role: peer.role,
    term: peer.term,
    up,
    learner: isLearner(peer),
    waiting: peer.uninitialized,
    paused,
    logMissing,
    fromMicros,
    fromSeq,
    toMicros: null,
    toSeq: null,
  };
}

function sameState(a: RoleSpan, b: RoleSpan): boolean {
  return a.role === b.role && a.term === b.term && a.up === b.up && a.learner === b.learner && a.waiting === b.waiting && a.paused === b.paused && a.logMissing === b.logMissing;
}

/** Ends the spans of a store's peers that have another role or no longer exist, and opens one for each peer that then has none. */
export function updateRoleSpans(spans: Map<string, readonly RoleSpan[]>, store: Store, micros: number, seq: number): void {
  for (const [key, list] of spans) {
    const last = list.at(-1);
    if (last?.storeId !== store.id || last.toSeq !== null) continue;
    const peer = findPeer(store, last.regionId);
    if (!peer || !sameState(last, openSpan(peer, store, micros, seq))) spans.set(key, [...list.slice(0, -1), { ...last, toMicros: micros, toSeq: seq }]);
  }
  for (const peer of store.peers) {
    const key = roleSpanKey(store.id, peer.regionId);
    const list = spans.get(key) ?? [];
    if (list.at(-1)?.toSeq !== null) spans.set(key, [...list, openSpan(peer, store, micros, seq)]);
  }
}

/** Leaves out the spans that had ended at an event. */
export function roleSpansAfter(spans: RoleSpans, seq: number): RoleSpans {
  return new Map([...spans].map(([key, list]) => [key, list.filter((s) => s.toSeq === null || s.toSeq > seq)]));
}
