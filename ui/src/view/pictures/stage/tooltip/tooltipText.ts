/** Text for the stage's tooltips. */
import { t, tc, tn } from "../../../../i18n";
import { formatClockRate, skewMicros } from "../../../../model/state/clock";
import { describeDiskFault, describeMissingState, describeScheduledCrash, describeStopped, describeStoreClock, messageDetail, messageStatus, storeName } from "../../../../model/words/describe";
import { peerCountdown, type PeerCountdown } from "../../../../model/decisions/election";
import { formatDecimal, formatDuration, formatSize, joinFacts } from "../../../../model/words/format";
import { isLearner, majorities, type Majority } from "../../../../model/state/members";
import type { Cluster, Message, Peer, SnapshotTransfer, Store, StoreClock } from "../../../../model/state/state";
import { isQuorumKnown } from "../../../../model/decisions/ruleId";
import { describeVoteCount } from "../../../../model/words/labels/countLabels";
import { Role } from "../../../../pb/sessionpb/v1/event_pb";
import { CrashMoment, DiskFault } from "../../../../pb/sessionpb/v1/fault_pb";
import type { Config } from "../../../../pb/sessionpb/v1/run_pb";

export function messageLines(cluster: Cluster, message: Message, nowMicros: number): readonly string[] {
  const detail = messageDetail(message);
  if (message.summary) return [detail];
  const status = messageStatus(cluster, message, nowMicros);
  const term = t("term {term}", { term: message.term });
  const copy = message.copyOf > 0 ? [t("copy of message {number}", { number: message.copyOf })] : [];
  return [...copy, detail, detail.includes(term) ? status : `${term} · ${status}`];
}

/** Describes a disk's active and scheduled faults. */
export function describeStoreFaults(store: Store): readonly string[] {
  return [
    ...(store.diskFault !== DiskFault.UNSPECIFIED ? [describeDiskFault(null, store.diskFault)] : []),
    ...(store.crashMoment !== CrashMoment.UNSPECIFIED ? [describeScheduledCrash(null, store.crashDurability)] : []),
  ];
}

export function storeLines(store: Store, peer: Peer | undefined, regionId: number, nowMicros: number, config: Config | null): readonly string[] {
  if (store.inferred) return [t("inferred from its messages")];
  if (!store.up || store.outOfReach) return [describeStopped(store, Date.now() * 1000), ...describeStoreFaults(store)];
  const lines = [...(store.paused ? [t("paused: it does not tick, receive or send")] : []), ...describeStoreFaults(store)];
  if (store.journalMissing) lines.push(t("its journal has nothing about this time: only what the others know of it is shown"));
  if (store.logMissing) lines.push(t("its log has nothing about this time: its role is what the others’ logs suggest"));
  const clock = describeStoreClock(null, store.clock, nowMicros);
  if (clock) lines.push(clock);
  if (!peer || peer.uninitialized) return [describeMissingState(store, peer, regionId)];
  const countdown = peerCountdown(store, regionId, config);
  if (peer.role === Role.PRE_CANDIDATE) lines.push(t("asks whether it could win an election, and starts one only then"));
  if (isLearner(peer)) lines.push(t("a learner, which has no vote"));
  else if (countdown) lines.push(describeTimer(countdown));
  if (peer.role === Role.CANDIDATE || peer.role === Role.PRE_CANDIDATE) {
    lines.push(describeVotes(majorities(peer.region, peer.votes), peer.role === Role.PRE_CANDIDATE, config));
  }
  if (peer.vote > 0) lines.push(t("voted for {store} in term {term}", { store: storeName(peer.vote), term: peer.term }));
  if (peer.firstIndex > 0) lines.push(describeLog(peer));
  for (const write of store.writes) {
    const due = Math.max(0, (write.syncedDueMicros || write.writtenDueMicros) - nowMicros);
    const values = { size: formatSize(write.sizeBytes), duration: formatDuration(due) };
    lines.push(write.written ? t("{size} written, to be synced in {duration}", values) : t("{size} being written, to be synced in {duration}", values));
  }
  return lines;
}

function describeTimer({ kind, elapsedTicks: elapsed, timeoutTicks }: PeerCountdown): string {
  return kind === "quorum check"
    ? tn(timeoutTicks, "quorum check at {elapsed} of {count} tick", "quorum check at {elapsed} of {count} ticks", { elapsed })
    : tn(timeoutTicks, "election timer at {elapsed} of {count} tick", "election timer at {elapsed} of {count} ticks", { elapsed });
}

function describeLog({ firstIndex: first, lastIndex: last, commit, applied }: Peer): string {
  return first > 1
    ? t("log from {first} to {last}, committed {commit}, applied {applied}", { first, last, commit, applied })
    : t("log to {last}, committed {commit}, applied {applied}", { last, commit, applied });
}

/** "2 of 5 votes, needs 3", or in a joint configuration "2 of 3 old and 1 of 5 new votes, needs 2 and 3". */
export function describeVotes(halves: readonly Majority[], pre: boolean, config: Config | null): string {
  if (!isQuorumKnown(config?.bugs)) return joinFacts(halves.map((half) => describeVoteCount(half, pre)));
  const [first, second] = halves;
  // Translators: {tally} is "2 of 5 votes", where 5 is the number of all voters.
  if (!second) return t("{tally}, needs {needed}", { tally: describeVoteCount(first, pre), needed: first.needed });
  const values = {
    oldVotes: first.got.length,
    oldTotal: first.stores.length,
    oldNeeded: first.needed,
    newVotes: second.got.length,
    newTotal: second.stores.length,
    newNeeded: second.needed,
  };
  return pre
    ? t("{oldVotes} of {oldTotal} old and {newVotes} of {newTotal} new pre-votes, needs {oldNeeded} and {newNeeded}", values)
    : t("{oldVotes} of {oldTotal} old and {newVotes} of {newTotal} new votes, needs {oldNeeded} and {newNeeded}", values);
}

/** "2×, +1.2 s" for a clock that is wrong. */
export function formatClock(clock: StoreClock, nowMicros: number): string {
  const skew = skewMicros(clock, nowMicros);
  const parts = [
    ...(clock.ratePpm !== 1_000_000 ? [formatClockRate(clock.ratePpm)] : []),
    ...(Math.abs(skew) >= 50_000 ? [`${skew > 0 ? "+" : "−"}${formatDecimal(Math.abs(skew) / 1e6, 1)} s`] : []),
  ];
  return joinFacts(parts) || tc("a clock", "late");
}

/** "4 of 12 KiB": the received part of a snapshot. */
export function describeTransfer(transfer: SnapshotTransfer): string {
  return t("snapshot: {size} of {total}", { size: formatSize(transfer.bytesDone), total: formatSize(transfer.bytesTotal) });
}
