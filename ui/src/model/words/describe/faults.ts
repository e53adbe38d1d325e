/** Describes faults of links, messages, disks, clocks and processes. */
import { t, tc, tn } from "../../../i18n";
import { HoldReason, type DiskCorrupted, type FaultScheduled, type MessageHeld, type StoreCrashed } from "../../../pb/sessionpb/v1/event_pb";
import {
  CrashDurability,
  CrashMoment,
  DiskFault,
  FilterAction,
  MessageType,
  PartitionKind,
  type Disk,
  type Filter,
  type Network,
} from "../../../pb/sessionpb/v1/fault_pb";
import { formatBytes } from "../../state/bytes";
import { formatClockRate, runsOnTrueTime, skewMicros, trueTime } from "../../state/clock";
import { formatDuration, formatSize, joinClauses, joinFacts } from "../format";
import type { LinkState, NetworkPartition } from "../../state/linkState";
import type { Message, Store, StoreClock } from "../../state/state";
import { messageSubject, messagesLabel } from "./messages";
import { formatPercent, storeName, storeNames } from "./names";

export function linkLabel(from: number, to: number): string {
  return `${storeName(from)} → ${storeName(to)}`;
}

// Messages.

export function describeHold(m: Message | null, held: MessageHeld): string {
  const message = messageSubject(m, held.id);
  switch (held.reason) {
    case HoldReason.CLOGGED:
      return m ? t("{message} waits: the link {link} is clogged", { message, link: linkLabel(m.from, m.to) }) : t("{message} waits: the link is clogged", { message });
    case HoldReason.PAUSED:
      return m ? t("{message} waits: {store} is paused", { message, store: storeName(m.to) }) : t("{message} waits: the store is paused", { message });
    case HoldReason.FILTER:
      return t("{message} is held by a filter", { message });
    default:
      return t("{message} is held manually", { message });
  }
}

export function describeReschedule(m: Message | null, id: bigint, dueMicros: number, nowMicros: number): string {
  const values = { message: messageSubject(m, id), duration: formatDuration(Math.max(0, dueMicros - nowMicros)) };
  return m && m.holdReason === HoldReason.UNSPECIFIED ? t("{message} is delayed: it arrives in {duration}", values) : t("{message} is released and arrives in {duration}", values);
}

// Stores.

export function describeCrash(store: string, crash: StoreCrashed): string {
  const kept = crash.batchesKept > 0 && tn(crash.batchesKept, "{count} unsynced batch survives", "{count} unsynced batches survive");
  return joinClauses([t("{store} crashes", { store }), describeLostBatches(crash), kept]);
}

function describeLostBatches({ batchesLost, bytesLost, durability }: StoreCrashed): string {
  if (batchesLost === 0) return t("no writes are lost");
  const size = formatSize(bytesLost);
  if (durability !== CrashDurability.ALL_BUT_TORN) return tn(batchesLost, "{count} unsynced batch ({size}) is lost", "{count} unsynced batches ({size}) are lost", { size });
  return tn(batchesLost, "{count} unsynced batch ({size}) is lost, having been written only in part", "{count} unsynced batches ({size}) are lost, having been written only in part", { size });
}

export function describeScheduledFault(store: string, fault: FaultScheduled, before: Store | null): string {
  const parts: string[] = [];
  if (!before || fault.diskFault !== before.diskFault) {
    if (fault.diskFault !== DiskFault.UNSPECIFIED) parts.push(describeDiskFault(store, fault.diskFault));
    else if (before) parts.push(t("{store}'s disk is repaired", { store }));
  }
  if (!before || fault.crashMoment !== before.crashMoment || fault.crashDurability !== before.crashDurability) {
    if (fault.crashMoment !== CrashMoment.UNSPECIFIED) parts.push(describeScheduledCrash(store, fault.crashDurability));
    else if (before && before.crashMoment !== CrashMoment.UNSPECIFIED) parts.push(t("{store} will no longer crash before its next sync", { store }));
  }
  return joinClauses(parts) || t("{store} has no scheduled faults any more", { store });
}

/** store: its name, or null if the reader knows which it is: "its next write will fail". */
export function describeDiskFault(store: string | null, fault: DiskFault): string {
  switch (fault) {
    case DiskFault.WRITE_ERROR:
      return store ? t("{store}'s next write will fail", { store }) : t("its next write will fail");
    case DiskFault.SYNC_ERROR:
      return store ? t("{store}'s next sync will fail", { store }) : t("its next sync will fail");
    case DiskFault.FULL:
      return store ? t("{store}'s disk is full: every write fails", { store }) : t("its disk is full: every write fails");
    default:
      return store ? t("{store}'s disk has no faults", { store }) : t("its disk has no faults");
  }
}

/** store: as for describeDiskFault. */
export function describeScheduledCrash(store: string | null, keeps: CrashDurability): string {
  return joinClauses([
    store ? t("{store} will crash after its next batch is written and before it is synced", { store }) : t("it will crash after its next batch is written and before it is synced"),
    keeps === CrashDurability.SOME && t("some unsynced writes will survive"),
    keeps === CrashDurability.ALL_BUT_TORN && t("its last write will be incomplete"),
  ]);
}

export function describeClockChange(store: string, now: StoreClock, jumpMicros: number, before: Store | null): string {
  const jump = { clock: clockName(store), duration: formatDuration(Math.abs(jumpMicros)) };
  const changed = !before || before.clock.ratePpm !== now.ratePpm || before.clock.tickJitterMicros !== now.tickJitterMicros;
  const skew = shownSkew(now, now.atMicros);
  const duration = formatDuration(Math.abs(skew));
  return joinClauses([
    jumpMicros > 0 && t("{clock} jumps {duration} ahead", jump),
    jumpMicros < 0 && t("{clock} jumps {duration} back", jump),
    (changed || jumpMicros === 0) && describeClockRun(clockName(jumpMicros === 0 ? store : null), now),
    skew > 0 && tc("a clock", "it is {duration} ahead", { duration }),
    skew < 0 && tc("a clock", "it is {duration} behind", { duration }),
  ]);
}

function clockName(store: string | null): string {
  return store ? t("{store}'s clock", { store }) : t("its clock");
}

function describeClockRun(clock: string, { ratePpm, tickJitterMicros }: StoreClock): string {
  const values = { clock, rate: formatClockRate(ratePpm), duration: formatDuration(tickJitterMicros) };
  if (ratePpm === trueTime.ratePpm) return tickJitterMicros > 0 ? t("{clock} ticks late by up to {duration}", values) : t("{clock} shows true time", values);
  return tickJitterMicros > 0 ? t("{clock} runs at {rate} and ticks late by up to {duration}", values) : t("{clock} runs at {rate}", values);
}

/** 0 if the clock is as good as correct. */
function shownSkew(clock: StoreClock, nowMicros: number): number {
  const micros = skewMicros(clock, nowMicros);
  return Math.abs(micros) < 500 ? 0 : micros;
}

/** "S2's clock runs at 2× and is 1.2 s ahead"; empty if the clock is correct. store: as for describeDiskFault. */
export function describeStoreClock(store: string | null, now: StoreClock, nowMicros: number): string {
  const skew = shownSkew(now, nowMicros);
  if (skew === 0) return runsOnTrueTime(now) ? "" : describeClockRun(clockName(store), now);
  const values = { clock: clockName(store), rate: formatClockRate(now.ratePpm), duration: formatDuration(Math.abs(skew)) };
  if (runsOnTrueTime(now)) return skew > 0 ? t("{clock} is {duration} ahead", values) : t("{clock} is {duration} behind", values);
  if (now.tickJitterMicros === 0) return skew > 0 ? t("{clock} runs at {rate} and is {duration} ahead", values) : t("{clock} runs at {rate} and is {duration} behind", values);
  return joinClauses([describeClockRun(values.clock, now), skew > 0 ? tc("a clock", "it is {duration} ahead", values) : tc("a clock", "it is {duration} behind", values)]);
}

/** Facts to show beside the word "Clock", and not a part of a sentence: "runs at 2×, is 1.2 s ahead". Empty if the clock is correct. */
export function describeClock(clock: StoreClock, nowMicros: number): string {
  const skew = shownSkew(clock, nowMicros);
  return joinFacts([
    clock.ratePpm !== trueTime.ratePpm && tc("a clock", "runs at {rate}", { rate: formatClockRate(clock.ratePpm) }),
    clock.tickJitterMicros > 0 && tc("a clock", "ticks late by up to {duration}", { duration: formatDuration(clock.tickJitterMicros) }),
    skew > 0 && tc("a clock", "is {duration} ahead", { duration: formatDuration(skew) }),
    skew < 0 && tc("a clock", "is {duration} behind", { duration: formatDuration(-skew) }),
  ]);
}

// Settings.

/** "latency 20 ms ± 5 ms, loss 2 %", followed by the less common settings that are in use. */
export function describeNetwork(n: Network): string {
  if (isUndelayedLiveLink(n)) return t("no added delay");
  return joinFacts([
    t("latency {latency} ± {jitter}", { latency: formatDuration(Number(n.latencyMicros)), jitter: formatDuration(Number(n.jitterMicros)) }),
    t("loss {percent}", { percent: formatPercent(n.lossPpm) }),
    ...describeRareSettings(n),
  ]);
}

/** The settings in use other than latency and loss. */
export function describeRareSettings(n: Network): string[] {
  return [
    n.slowPpm > 0 && t("{percent} delayed by {duration}", { percent: formatPercent(n.slowPpm), duration: formatDuration(Number(n.slowMicros)) }),
    n.duplicatePpm > 0 && t("{percent} arrive twice", { percent: formatPercent(n.duplicatePpm) }),
    n.reorderPpm > 0 && t("{percent} out of order", { percent: formatPercent(n.reorderPpm) }),
    n.bytesPerSecond > 0n && `${formatSize(Number(n.bytesPerSecond))}/s`,
  ].filter((setting) => setting !== false);
}

export function describeDisk(d: Disk): string {
  const values = { write: formatDuration(Number(d.writeMicros)), fsync: formatDuration(Number(d.fsyncMicros)), jitter: formatDuration(Number(d.jitterMicros)) };
  return d.jitterMicros > 0n ? t("write {write}, fsync {fsync}, up to {jitter} more", values) : t("write {write}, fsync {fsync}", values);
}

export function describeLink({ from, to, cut, clogged, network }: LinkState): string {
  const link = linkLabel(from, to);
  const clauses = [
    cut && t("{link} is cut", { link }),
    clogged && t("{link} is clogged", { link }),
    network && t("{link} has {settings}", { link, settings: describeNetwork(network) }),
  ];
  return joinClauses(clauses) || t("{link} is like every other link", { link });
}

/** "partition: S1, S2 | S3, S4, S5". */
export function describePartition(partition: NetworkPartition): string {
  const [first, second] = partition.sides;
  const stores = storeNames(first);
  switch (partition.kind) {
    case PartitionKind.ONE_WAY:
      if (second.length < first.length) {
        return tn(second.length, "{stores} can send to the others, but receives nothing from them", "{stores} can send to the others, but receive nothing from them", { stores: storeNames(second) });
      }
      return tn(first.length, "{stores} receives messages from the others, but cannot send to them", "{stores} receive messages from the others, but cannot send to them", { stores });
    case PartitionKind.RING:
      return t("ring: each store reaches only its two neighbours ({stores})", { stores: first.map(storeName).join(" – ") });
    case PartitionKind.BRIDGE:
      return tn(first.length, "{stores} connects the sides {sides}", "{stores} connect the sides {sides}", { stores, sides: formatSides(partition.sides.slice(1)) });
    default:
      return t("partition: {sides}", { sides: formatSides(partition.sides) });
  }
}

export function formatSides(sides: readonly (readonly number[])[]): string {
  return sides.map(storeNames).join(" | ");
}

/** "append responses from S2 to S1 are lost". */
export function describeFilter(filter: Filter): string {
  const messages = filteredMessages(filter);
  switch (filter.action) {
    case FilterAction.HOLD:
      return t("{messages} are held", { messages });
    case FilterAction.DELAY:
      return t("{messages} are delayed by {duration}", { messages, duration: formatDuration(Number(filter.delayMicros)) });
    case FilterAction.DUPLICATE:
      return t("{messages} are duplicated", { messages });
    default:
      return t("{messages} are lost", { messages });
  }
}

function filteredMessages({ type, regionId, fromStore, toStore }: Filter): string {
  const messages = regionId > 0n ? t("{messages} of region {region}", { messages: messagesLabel(type), region: regionId }) : messagesLabel(type);
  const values = { messages, sender: storeName(Number(fromStore)), receiver: storeName(Number(toStore)) };
  if (fromStore > 0n) return toStore > 0n ? t("{messages} from {sender} to {receiver}", values) : t("{messages} from {sender}", values);
  if (toStore > 0n) return t("{messages} to {receiver}", values);
  return regionId === 0n && type === MessageType.UNSPECIFIED ? t("all messages") : messages;
}

export function describeCorruption(store: string, corrupted: DiskCorrupted): string {
  return t("A byte of {key}'s value on {store}'s disk changes without an error", { key: formatBytes(corrupted.key, 60), store });
}

/** Reports whether a link is one of a live cluster that nobody has slowed down. Its true latency is not known; a simulated one is never 0. */
export function isUndelayedLiveLink({ latencyMicros }: Network): boolean {
  return latencyMicros === 0n;
}
