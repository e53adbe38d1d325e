/** Text for the stage's tooltips. */
import { formatClockRate, skewMicros } from "../../model/clock";
import { describeDiskFault, describeMissingState, describeScheduledCrash, describeStopped, describeStoreClock, messageDetail, messageStatus, storeName } from "../../model/describe";
import { formatDuration, formatSize } from "../../model/format";
import { isLearner, majorities, type Majority } from "../../model/members";
import type { Cluster, Message, Peer, SnapshotTransfer, Store, StoreClock } from "../../model/state";
import { Role } from "../../pb/sessionpb/v1/event_pb";
import { CrashMoment, DiskFault } from "../../pb/sessionpb/v1/fault_pb";

export function messageLines(cluster: Cluster, message: Message, nowMicros: number): readonly string[] {
  const detail = messageDetail(message);
  const status = messageStatus(cluster, message, nowMicros);
  const term = `term ${message.term}`;
  const copy = message.copyOf > 0 ? [`copy of message ${message.copyOf}`] : [];
  return [...copy, detail, detail.includes(term) ? status : `${term} · ${status}`];
}

/** Describes a disk's active and scheduled faults. */
export function describeStoreFaults(store: Store): readonly string[] {
  return [
    ...(store.diskFault !== DiskFault.UNSPECIFIED ? [describeDiskFault(null, store.diskFault)] : []),
    ...(store.crashMoment !== CrashMoment.UNSPECIFIED ? [describeScheduledCrash(null, store.crashDurability)] : []),
  ];
}

export function storeLines(store: Store, peer: Peer | undefined, regionId: number, nowMicros: number): readonly string[] {
  if (!store.up || store.outOfReach) return [describeStopped(store), ...describeStoreFaults(store)];
  const lines = [...(store.paused ? ["paused: it does not tick, receive or send"] : []), ...describeStoreFaults(store)];
  if (store.logMissing) lines.push("its log has nothing about this time: its role is what the others’ logs suggest");
  const clock = describeStoreClock(null, store.clock, nowMicros);
  if (clock) lines.push(clock);
  if (!peer || peer.uninitialized) return [describeMissingState(store, peer, regionId)];
  const { elapsedTicks, timeoutTicks } = peer.timer;
  if (peer.role === Role.PRE_CANDIDATE) lines.push("asks whether it could win an election, and starts one only then");
  if (isLearner(peer)) lines.push("a learner, which has no vote");
  else if (timeoutTicks > 0) lines.push(`${peer.role === Role.LEADER ? "quorum check" : "election timer"} at ${elapsedTicks} of ${timeoutTicks} ticks`);
  if (peer.role === Role.CANDIDATE || peer.role === Role.PRE_CANDIDATE) {
    lines.push(describeVotes(majorities(peer.region, peer.votes), peer.role === Role.PRE_CANDIDATE));
  }
  if (peer.vote > 0) lines.push(`voted for ${storeName(peer.vote)} in term ${peer.term}`);
  if (peer.firstIndex > 0) lines.push(`log ${peer.firstIndex > 1 ? `from ${peer.firstIndex} ` : ""}to ${peer.lastIndex}, committed ${peer.commit}, applied ${peer.applied}`);
  for (const write of store.writes) {
    const due = Math.max(0, (write.syncedDueMicros || write.writtenDueMicros) - nowMicros);
    const doing = write.written ? "written" : "being written";
    lines.push(`${formatSize(write.sizeBytes)} ${doing}, to be synced in ${formatDuration(due)}`);
  }
  return lines;
}

/** "2 of 3 votes", or in a joint configuration "2 of 2 old, 1 of 2 new votes". */
export function describeVotes(halves: readonly Majority[], pre: boolean): string {
  const kind = pre ? "pre-votes" : "votes";
  const parts = halves.map((m) => `${Math.min(m.got.length, m.needed)} of ${m.needed}${m.half === "only" ? "" : ` ${m.half}`}`);
  return `${parts.join(", ")} ${kind}`;
}

/** "2×, +1.2 s" for a clock that is wrong. */
export function formatClock(clock: StoreClock, nowMicros: number): string {
  const skew = skewMicros(clock, nowMicros);
  const parts = [
    ...(clock.ratePpm !== 1_000_000 ? [formatClockRate(clock.ratePpm)] : []),
    ...(Math.abs(skew) >= 50_000 ? [`${skew > 0 ? "+" : "−"}${(Math.abs(skew) / 1e6).toFixed(1)} s`] : []),
  ];
  return parts.join(", ") || "late";
}

/** "4 of 12 KiB": the received part of a snapshot. */
export function describeTransfer(transfer: SnapshotTransfer): string {
  return `snapshot: ${formatSize(transfer.bytesDone)} of ${formatSize(transfer.bytesTotal)}`;
}
