/** Describes faults of links, messages, disks, clocks and processes. */
import { HoldReason, type Event } from "../../pb/sessionpb/v1/event_pb";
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
} from "../../pb/sessionpb/v1/fault_pb";
import { formatClockRate, runsOnTrueTime, skewMicros } from "../clock";
import { formatBytes, formatDuration, formatList, formatSize } from "../format";
import type { LinkState, NetworkPartition } from "../linkState";
import type { Message, Store, StoreClock } from "../state";
import { messageTitle, messageTypeLabel } from "./messages";
import { formatPercent, storeName, storeNames } from "./names";

type Body<K> = Extract<Event["body"], { case: K }>["value"];

export function linkLabel(from: number, to: number): string {
  return `${storeName(from)} → ${storeName(to)}`;
}

// Messages.

export function describeHold(m: Message | null, held: Body<"messageHeld">): string {
  const what = m ? `The ${messageTitle(m)}` : `Message ${held.id}`;
  switch (held.reason) {
    case HoldReason.CLOGGED:
      return `${what} waits: ${m ? `the link ${linkLabel(m.from, m.to)}` : "the link"} is clogged`;
    case HoldReason.PAUSED:
      return `${what} waits: ${m ? storeName(m.to) : "the store"} is paused`;
    case HoldReason.FILTER:
      return `${what} is held by a filter`;
    default:
      return `${what} is held manually`;
  }
}

export function describeReschedule(m: Message | null, id: bigint, dueMicros: number, nowMicros: number): string {
  const what = m ? `The ${messageTitle(m)}` : `Message ${id}`;
  const arrives = `arrives in ${formatDuration(Math.max(0, dueMicros - nowMicros))}`;
  return m && m.holdReason === HoldReason.UNSPECIFIED ? `${what} is delayed: it ${arrives}` : `${what} is released and ${arrives}`;
}

// Stores.

export function describeCrash(who: string, crash: Body<"storeCrashed">): string {
  const { batchesLost, bytesLost, batchesKept, durability: keeps } = crash;
  const lost =
    batchesLost === 0
      ? "no writes are lost"
      : `${batchesLost} unsynced ${batchesLost === 1 ? "batch" : "batches"} (${formatSize(bytesLost)}) ${batchesLost === 1 ? "is" : "are"} lost`;
  const torn = keeps === CrashDurability.ALL_BUT_TORN && batchesLost > 0 ? ", having been written only in part" : "";
  const kept = batchesKept > 0 ? `; ${batchesKept} unsynced ${batchesKept === 1 ? "batch survives" : "batches survive"}` : "";
  return `${who} crashes; ${lost}${torn}${kept}`;
}

export const wipedDiskDescription = "with an empty disk: it has lost every vote and every entry that it acknowledged";

export function describeScheduledFault(who: string, fault: Body<"faultScheduled">, before: Store | null): string {
  const parts: string[] = [];
  if (!before || fault.diskFault !== before.diskFault) {
    if (fault.diskFault !== DiskFault.UNSPECIFIED) parts.push(describeDiskFault(`${who}'s`, fault.diskFault));
    else if (before) parts.push(`${who}'s disk is repaired`);
  }
  if (!before || fault.crashMoment !== before.crashMoment || fault.crashDurability !== before.crashDurability) {
    if (fault.crashMoment !== CrashMoment.UNSPECIFIED) parts.push(describeScheduledCrash(who, fault.crashDurability));
    else if (before && before.crashMoment !== CrashMoment.UNSPECIFIED) parts.push(`${who} will no longer crash before its next sync`);
  }
  return parts.join("; ") || `${who} has no scheduled faults any more`;
}

/** whose: for example "S2's". */
export function describeDiskFault(whose: string, fault: DiskFault): string {
  switch (fault) {
    case DiskFault.WRITE_ERROR:
      return `${whose} next write will fail`;
    case DiskFault.SYNC_ERROR:
      return `${whose} next sync will fail`;
    case DiskFault.FULL:
      return `${whose} disk is full: every write fails`;
    default:
      return `${whose} disk has no faults`;
  }
}

export function describeScheduledCrash(who: string, keeps: CrashDurability): string {
  return `${who} will crash after its next batch is written and before it is synced${describeCrashDurability(keeps)}`;
}

function describeCrashDurability(keeps: CrashDurability): string {
  switch (keeps) {
    case CrashDurability.SOME:
      return "; some unsynced writes will survive";
    case CrashDurability.ALL_BUT_TORN:
      return "; its last write will be incomplete";
    default:
      return "";
  }
}

export function describeClockChange(who: string, clock: StoreClock, jumpMicros: number, before: Store | null): string {
  const parts: string[] = [];
  if (jumpMicros !== 0) parts.push(`jumps ${formatDuration(Math.abs(jumpMicros))} ${jumpMicros > 0 ? "ahead" : "back"}`);
  const changed = !before || before.clock.ratePpm !== clock.ratePpm || before.clock.tickJitterMicros !== clock.tickJitterMicros;
  if (changed || parts.length === 0) parts.push(...describeClockRun(clock));
  const skew = formatSkew(skewMicros(clock, clock.atMicros));
  return `${who}'s clock ${parts.join(" and ")}${skew ? `; it is ${skew}` : ""}`;
}

function describeClockRun(clock: StoreClock): string[] {
  const late = clock.tickJitterMicros > 0 ? [`ticks late by up to ${formatDuration(clock.tickJitterMicros)}`] : [];
  if (runsOnTrueTime(clock)) return ["shows true time"];
  return [...(clock.ratePpm !== 1_000_000 ? [`runs at ${formatClockRate(clock.ratePpm)}`] : []), ...late];
}

/** "5 s ahead", "300 ms behind"; empty if the clock is correct. */
function formatSkew(micros: number): string {
  if (Math.abs(micros) < 500) return "";
  return `${formatDuration(Math.abs(micros))} ${micros > 0 ? "ahead" : "behind"}`;
}

/** "runs at 2× and is 1.2 s ahead"; empty if the clock is correct. */
export function describeClock(clock: StoreClock, nowMicros: number): string {
  const skew = formatSkew(skewMicros(clock, nowMicros));
  return formatList([...(runsOnTrueTime(clock) ? [] : describeClockRun(clock)), ...(skew ? [`is ${skew}`] : [])]);
}

// Settings.

/** "latency 20 ms ± 5 ms, loss 2 %", followed by the less common settings that are in use. */
export function describeNetwork(n: Network): string {
  const parts = [
    `latency ${formatDuration(Number(n.latencyMicros))} ± ${formatDuration(Number(n.jitterMicros))}`,
    `loss ${formatPercent(n.lossPpm)}`,
  ];
  if (n.slowPpm > 0) parts.push(`${formatPercent(n.slowPpm)} delayed by ${formatDuration(Number(n.slowMicros))}`);
  if (n.duplicatePpm > 0) parts.push(`${formatPercent(n.duplicatePpm)} arrive twice`);
  if (n.reorderPpm > 0) parts.push(`${formatPercent(n.reorderPpm)} out of order`);
  if (n.bytesPerSecond > 0n) parts.push(`${formatSize(Number(n.bytesPerSecond))}/s`);
  return parts.join(", ");
}

export function describeDisk(d: Disk): string {
  const jitter = d.jitterMicros > 0n ? `, up to ${formatDuration(Number(d.jitterMicros))} more` : "";
  return `write ${formatDuration(Number(d.writeMicros))}, fsync ${formatDuration(Number(d.fsyncMicros))}${jitter}`;
}

export function describeLink(link: LinkState): string {
  const parts = [
    ...(link.cut ? ["is cut"] : []),
    ...(link.clogged ? ["is clogged"] : []),
    ...(link.network ? [`has ${describeNetwork(link.network)}`] : []),
  ];
  return `${linkLabel(link.from, link.to)} ${formatList(parts) || "is like every other link"}`;
}

/** "partition: S1, S2 | S3, S4, S5". */
export function describePartition(partition: NetworkPartition): string {
  const [first] = partition.sides;
  switch (partition.kind) {
    case PartitionKind.ONE_WAY:
      return `${storeNames(first)} ${first.length === 1 ? "receives" : "receive"} messages from the others, but cannot send to them`;
    case PartitionKind.RING:
      return `ring: each store reaches only its two neighbours (${first.map(storeName).join(" – ")})`;
    case PartitionKind.BRIDGE:
      return `${storeNames(first)} ${first.length === 1 ? "connects" : "connect"} the sides ${formatSides(partition.sides.slice(1))}`;
    default:
      return `partition: ${formatSides(partition.sides)}`;
  }
}

function formatSides(sides: readonly (readonly number[])[]): string {
  return sides.map(storeNames).join(" | ");
}

/** "append responses from S2 to S1 are lost". */
export function describeFilter(filter: Filter): string {
  const type = filter.type === MessageType.UNSPECIFIED ? "messages" : `${messageTypeLabel(filter.type)}s`;
  const region = filter.regionId > 0n ? ` of region ${filter.regionId}` : "";
  const from = filter.fromStore > 0n ? ` from ${storeName(Number(filter.fromStore))}` : "";
  const to = filter.toStore > 0n ? ` to ${storeName(Number(filter.toStore))}` : "";
  const every = region + from + to === "" && filter.type === MessageType.UNSPECIFIED ? "all " : "";
  return `${every}${type}${region}${from}${to} are ${filterActionLabel(filter)}`;
}

function filterActionLabel(filter: Filter): string {
  switch (filter.action) {
    case FilterAction.HOLD:
      return "held";
    case FilterAction.DELAY:
      return `delayed by ${formatDuration(Number(filter.delayMicros))}`;
    case FilterAction.DUPLICATE:
      return "duplicated";
    default:
      return "lost";
  }
}

export function describeCorruption(who: string, corrupted: Body<"diskCorrupted">): string {
  return `A byte of ${formatBytes(corrupted.key, 60)}'s value on ${who}'s disk changes without an error`;
}
