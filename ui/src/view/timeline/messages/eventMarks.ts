/** Which events get a mark in the charts, with its label and tone. */
import { equals, type DescMessage, type MessageShape } from "@bufbuild/protobuf";
import { storeName } from "../../../model/describe/names";
import { formatBytes } from "../../../model/format";
import type { HistoryEvent } from "../../../model/history/history";
import { changedLinks, findNewPartition, findPartition, linkKey, type LinkState } from "../../../model/linkState";
import { RegionChangeReason, type FaultScheduled } from "../../../pb/sessionpb/v1/event_pb";
import { CrashMoment, DiskFault, FilterSchema, LinkSchema, NetworkSchema, StoreDiskSchema, WorkloadSchema } from "../../../pb/sessionpb/v1/fault_pb";

export type MarkTone = "bad" | "leader" | "good" | "snapshot" | "quiet";

export interface MarkDraft {
  readonly event: HistoryEvent;
  readonly label: string;
  readonly tone: MarkTone;
  readonly dashed: boolean;
  /** Lower ranks get their labels first. */
  readonly rank: number;
}

/** Whether an event is a fault or a violation, and not, for example, the end of one. */
export function isBadEvent(event: HistoryEvent): boolean {
  return draftMark(event)?.tone === "bad";
}

const drafts = new WeakMap<HistoryEvent, MarkDraft | null>();

export function draftMark(event: HistoryEvent): MarkDraft | null {
  let draft = drafts.get(event);
  if (draft === undefined) drafts.set(event, (draft = newDraft(event)));
  return draft;
}

function newDraft(event: HistoryEvent): MarkDraft | null {
  const who = storeName(event.storeId);
  const body = event.event.body;
  switch (body.case) {
    case "violation":
      return { event, label: body.value.check, tone: "bad", dashed: false, rank: 0 };
    case "assumptionViolated":
      return { event, label: "assumption violated", tone: "bad", dashed: true, rank: 1 };
    case "storeCrashed":
      return { event, label: `${who} crashes`, tone: "bad", dashed: true, rank: 1 };
    case "storeStopped":
      return { event, label: `${who} stops`, tone: "bad", dashed: true, rank: 1 };
    case "storeStateReported":
      return body.value.store?.up === false && !body.value.store.logMissing ? { event, label: `${who} is down`, tone: "bad", dashed: true, rank: 1 } : null;
    case "roleChanged":
      return { event, label: `${who} leads term ${body.value.term}`, tone: "leader", dashed: false, rank: 2 };
    case "storeStarted":
      return body.value.wiped
        ? { event, label: `${who} restarts with no data`, tone: "bad", dashed: true, rank: 1 }
        : { event, label: `${who} restarts`, tone: "good", dashed: true, rank: 3 };
    case "timedOut":
      return { event, label: `${who} timed out`, tone: "quiet", dashed: true, rank: 4 };
    case "settingsChanged":
      return settingsMark(event);
    case "storePaused":
      return { event, label: `${who} is paused`, tone: "bad", dashed: true, rank: 1 };
    case "storeResumed":
      return { event, label: `${who} is resumed`, tone: "good", dashed: true, rank: 3 };
    case "faultScheduled":
      return { event, ...scheduledFault(who, body.value), dashed: true, rank: 4 };
    case "clockSet":
      return { event, label: `${who}'s clock set`, tone: "quiet", dashed: true, rank: 4 };
    case "diskCorrupted":
      return { event, label: `${who}'s disk corrupted`, tone: "bad", dashed: true, rank: 1 };
    case "electionTimeoutSet":
      return { event, label: `${who} timeout set`, tone: "quiet", dashed: true, rank: 6 };
    case "storeAdded":
      return { event, label: `${who} joins the cluster`, tone: "quiet", dashed: true, rank: 3 };
    case "transferStarted":
      return { event, label: `${who} transfers to ${storeName(Number(body.value.toStore))}`, tone: "leader", dashed: true, rank: 3 };
    case "snapshotRestored":
      return { event, label: `${who} applies a snapshot`, tone: "snapshot", dashed: true, rank: 3 };
    case "logCompacted":
      return { event, label: `compacted to ${body.value.firstIndex - 1n}`, tone: "quiet", dashed: true, rank: 5 };
    case "regionChanged": {
      const split = body.value.reason === RegionChangeReason.SPLIT;
      const label = split ? `split at ${formatBytes(body.value.region?.endKey ?? new Uint8Array(), 16)}` : "membership change";
      return { event, label, tone: "good", dashed: true, rank: 2 };
    }
    default:
      return null;
  }
}

/** Names what has changed. */
function settingsMark(event: HistoryEvent): MarkDraft {
  const mark = (label: string, tone: MarkTone, rank: number) => ({ event, label, tone, dashed: true, rank });
  const body = event.event.body;
  if (body.case !== "settingsChanged") return mark("settings", "quiet", 5);
  const { config, storeIds } = event.context;
  const [before, now] = [changedLinks(config?.links ?? []), changedLinks(body.value.links)];
  if (findNewPartition(before, now, storeIds)) return mark("partition", "bad", 1);
  const [pairsBefore, pairsNow] = [countCutPairs(before), countCutPairs(now)];
  if (pairsNow > pairsBefore) return mark(pairsNow - pairsBefore === 1 ? "link cut" : "links cut", "bad", 2);
  if (pairsNow < pairsBefore) {
    if (pairsNow === 0 && findPartition(before, storeIds)) return mark("partition healed", "good", 2);
    return mark(pairsBefore - pairsNow === 1 ? "link repaired" : "links repaired", "good", 3);
  }
  if (now.filter((l) => l.clogged).length > before.filter((l) => l.clogged).length) return mark("link clogged", "bad", 2);
  if (body.value.filters.length > (config?.filters.length ?? 0)) return mark("filter", "bad", 2);
  const [what = "settings"] = [
    ...(isSameList(LinkSchema, config?.links, body.value.links) ? [] : ["links"]),
    ...(isSameList(FilterSchema, config?.filters, body.value.filters) ? [] : ["filters"]),
    ...(isSameList(WorkloadSchema, config?.workloads, body.value.workloads) ? [] : ["workload clients"]),
    ...(body.value.network && config?.network && !equals(NetworkSchema, config.network, body.value.network) ? ["network"] : []),
    ...(isSameList(StoreDiskSchema, config?.disks, body.value.disks) ? [] : ["disks"]),
  ];
  return mark(what, "quiet", 5);
}

function countCutPairs(links: readonly LinkState[]): number {
  return new Set(links.filter((l) => l.cut).map((l) => linkKey(Math.min(l.from, l.to), Math.max(l.from, l.to)))).size;
}

function isSameList<Desc extends DescMessage>(schema: Desc, before: readonly MessageShape<Desc>[] = [], now: readonly MessageShape<Desc>[]): boolean {
  return before.length === now.length && now.every((value, i) => equals(schema, before[i], value));
}

function scheduledFault(who: string, fault: FaultScheduled): { label: string; tone: MarkTone } {
  if (fault.diskFault === DiskFault.FULL) return { label: `${who}'s disk full`, tone: "bad" };
  if (fault.crashMoment !== CrashMoment.UNSPECIFIED) return { label: `${who} will crash`, tone: "bad" };
  return fault.diskFault === DiskFault.UNSPECIFIED ? { label: `${who}'s disk repaired`, tone: "good" } : { label: `${who}'s disk will fail`, tone: "bad" };
}
