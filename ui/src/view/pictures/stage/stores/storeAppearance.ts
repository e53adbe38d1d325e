/** How the stage shows a store: its role in the current region, as text and as parts of its ring. */
import { t, tc } from "../../../../i18n";
import { formatClockRate } from "../../../../model/state/clock";
import { describeClock, roleLabel, displayRoleLabel, hasKnownTerm, shortStoreName, storeName } from "../../../../model/words/describe";
import { runningTimer, shownVote } from "../../../../model/decisions/election";
import { majorities, displayRole, type DisplayRole } from "../../../../model/state/members";
import { findAwaitedSnapshot, findPeer, percentArrived } from "../../../../model/state/regions";
import type { Cluster, Peer, SnapshotTransfer, Store, Timer } from "../../../../model/state/state";
import { describeVoteCount } from "../../../../model/words/labels/countLabels";
import { termName } from "../../../widgets/termName";
import { describeTransfer, describeVotes, formatClock } from "../tooltip/tooltipText";

export interface StoreAppearance {
  readonly role: DisplayRole;
  readonly roleText: string;
  /** A shorter text for small figures. */
  readonly roleTextShort: string;
  /** The text on two lines, if one is too long for the circle. */
  readonly lines: readonly string[] | null;
  /** null if the store has no peer of the region, or one without a term. */
  readonly term: number | null;
  /** It is a candidate or pre-candidate. */
  readonly isCandidate: boolean;
  /** A candidate's votes without how many it needs, for where room is short; otherwise, and in a joint configuration, empty. */
  readonly votesShort: string;
  /** The store that it has chosen, for as long as that matters; otherwise 0. */
  readonly votedFor: number;
  /** For screen readers: votes, transfer and snapshot. */
  readonly facts: readonly string[];
  /** The elapsed part of the election timer, from 0 to 1. */
  readonly timerFraction: number;
  /** The received part of a snapshot, from 0 to 1; null if none is being sent. */
  readonly snapshotFraction: number | null;
}

export function storeAppearance(cluster: Cluster, store: Store, regionId: number): StoreAppearance {
  const peer = findPeer(store, regionId);
  const snapshot = findAwaitedSnapshot(cluster, regionId, store.id);
  const votedFor = shownVote(cluster, peer);
  const role = displayRole(store, peer);
  // Programs differ in the terms of pre-votes, so these cannot be counted.
  const isCandidate = role === "candidate" || (role === "pre-candidate" && !store.inferred);
  const halves = peer ? majorities(peer.region, peer.votes) : [];
  const [only] = halves.length === 1 ? halves : [];
  const roleText = describeRole(store, peer, role, regionId);
  return {
    role,
    roleText,
    roleTextShort: describeRoleShort(store, role, roleText, snapshot),
    lines: describeMissingRole(role, regionId)?.split("\n") ?? null,
    term: peer && !peer.uninitialized && hasKnownTerm(store, peer) ? peer.term : null,
    isCandidate,
    votesShort: isCandidate && only ? describeVoteCount(only, role === "pre-candidate") : "",
    votedFor,
    facts: [
      ...(votedFor > 0 ? [t("voted {store}", { store: shortStoreName(votedFor) })] : []),
      ...(isCandidate ? [describeVotes(halves, role === "pre-candidate", cluster.config)] : []),
      ...(peer && peer.transferTo > 0 ? [t("transfers to {store}", { store: storeName(peer.transferTo) })] : []),
      ...(snapshot ? [describeTransfer(snapshot)] : []),
    ],
    timerFraction: role === "leader" ? 1 : elapsedFraction(runningTimer(store, regionId)),
    snapshotFraction: snapshot ? (percentArrived(snapshot) ?? 0) / 100 : null,
  };
}

/** What is unusual about a store, after the owner of the device that runs a store of a class. */
export function describeConditions(store: Store, nowMicros: number, owner?: string): readonly string[] {
  const clock = describeClock(store.clock, nowMicros) ? [t("clock {deviation}", { deviation: formatClock(store.clock, nowMicros) })] : [];
  return [...(owner ? [owner] : []), ...(store.paused ? [termName("paused")] : []), ...(store.logMissing ? [t("no log")] : store.outOfReach ? [t("out of reach")] : []), ...(store.journalMissing ? [t("no journal")] : []), ...clock];
}

/** A small figure has only one line. Votes take the place of its role, and a wrong clock that of its term. */
export function smallCaption(store: Store, appearance: StoreAppearance): readonly [caption: string, detail: string] {
  const { role, roleTextShort, term, votesShort, snapshotFraction } = appearance;
  const votes = appearance.votedFor > 0 ? appearance.facts[0] : votesShort;
  const caption = votes && !store.paused ? votes : roleTextShort;
  if (snapshotFraction !== null || (role === "pre-candidate" && caption !== roleTextShort)) return [caption, ""];
  if (store.clock.ratePpm !== 1_000_000) return [caption, formatClockRate(store.clock.ratePpm)];
  return [caption, term === null ? "" : `t${term}`];
}

function describeMissingRole(role: DisplayRole, region: number): string | undefined {
  // Translators: Two short lines inside a store's circle.
  if (role === "none") return t("no peer of\nregion {region}", { region });
  // Translators: Two short lines inside a store's circle.
  return role === "waiting" ? t("waits for\na snapshot") : undefined;
}

function describeRole(store: Store, peer: Peer | undefined, role: DisplayRole, regionId: number): string {
  if (store.retired) return tc("store", "retired");
  if (!store.up && store.stoppedReason) return tc("a store", "stopped");
  if (!store.up && store.outOfReach) return t("unknown");
  return peer && role !== "down" && role !== "learner" && role !== "waiting" ? roleLabel(peer.role) : displayRoleLabel(role, regionId);
}

function describeRoleShort(store: Store, role: DisplayRole, roleText: string, snapshot: SnapshotTransfer | undefined): string {
  const percent = snapshot ? percentArrived(snapshot) : null;
  if (percent !== null) return t("snapshot {percent}%", { percent });
  if (store.paused) return termName("paused");
  return role === "none" ? t("no peer") : role === "waiting" ? t("needs snapshot") : roleText;
}

function elapsedFraction(timer: Timer | null): number {
  return timer ? Math.min(1, timer.elapsedTicks / timer.timeoutTicks) : 0;
}
