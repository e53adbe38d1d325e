/** Which events get a mark in the charts, with its label and tone. */
import { equals, type DescMessage, type MessageShape } from "@bufbuild/protobuf";
import { fromCore, t, tc, tn } from "../../../../i18n";
import { formatBytes } from "../../../../model/state/bytes";
import { storeName, isInferred } from "../../../../model/words/describe/names";
import type { LoggedEvent } from "../../../../model/eventLog/eventLog";
import { changedLinks, findNewPartition, findPartition, linkKey, type LinkState } from "../../../../model/state/linkState";
import { RegionChangeReason, type FaultScheduled } from "../../../../pb/sessionpb/v1/event_pb";
import { CrashMoment, DiskFault, FilterSchema, LinkSchema, NetworkSchema, StoreDiskSchema, WorkloadSchema } from "../../../../pb/sessionpb/v1/fault_pb";
import { cacheTexts } from "../../../widgets/cacheTexts";

export type MarkTone = "bad" | "leader" | "good" | "snapshot" | "quiet";

export interface MarkDraft {
  readonly event: LoggedEvent;
  readonly label: string;
  readonly tone: MarkTone;
  readonly dashed: boolean;
  /** Lower ranks get their labels first. */
  readonly rank: number;
}

/** Whether an event is a fault or a violation, and not, for example, the end of one. */
export function isBadEvent(event: LoggedEvent): boolean {
  return draftMark(event)?.tone === "bad";
}

export const draftMark = cacheTexts(newDraft);

function newDraft(event: LoggedEvent): MarkDraft | null {
  const who = storeName(event.storeId);
  const body = event.event.body;
  switch (body.case) {
    case "violation":
      return { event, label: isInferred() ? t("The first mistake") : fromCore(body.value.check), tone: "bad", dashed: false, rank: 0 };
    case "assumptionViolated":
      return { event, label: t("assumption violated"), tone: "bad", dashed: true, rank: 1 };
    case "storeCrashed":
      return { event, label: t("{store} crashes", { store: who }), tone: "bad", dashed: true, rank: 1 };
    case "storeStopped":
      return { event, label: t("{store} stops", { store: who }), tone: "bad", dashed: true, rank: 1 };
    case "storeStateReported":
      return body.value.store?.up === false && !body.value.store.logMissing ? { event, label: t("{store} is down", { store: who }), tone: "bad", dashed: true, rank: 1 } : null;
    case "roleChanged":
      return { event, label: t("{store} leads term {term}", { store: who, term: body.value.term }), tone: "leader", dashed: false, rank: 2 };
    case "storeStarted":
      return body.value.wiped
        ? { event, label: t("{store} restarts with no data", { store: who }), tone: "bad", dashed: true, rank: 1 }
        : { event, label: t("{store} restarts", { store: who }), tone: "good", dashed: true, rank: 3 };
    case "timedOut":
      return { event, label: t("{store} timed out", { store: who }), tone: "quiet", dashed: true, rank: 4 };
    case "settingsChanged":
      return settingsMark(event);
    case "storePaused":
      return { event, label: t("{store} is paused", { store: who }), tone: "bad", dashed: true, rank: 1 };
    case "storeResumed":
      return { event, label: t("{store} is resumed", { store: who }), tone: "good", dashed: true, rank: 3 };
    case "faultScheduled":
      return { event, ...scheduledFault(who, body.value), dashed: true, rank: 4 };
    case "clockSet":
      return { event, label: t("{store}'s clock set", { store: who }), tone: "quiet", dashed: true, rank: 4 };
    case "diskCorrupted":
      return { event, label: t("{store}'s disk corrupted", { store: who }), tone: "bad", dashed: true, rank: 1 };
    case "electionTimeoutSet":
      return { event, label: t("{store} timeout set", { store: who }), tone: "quiet", dashed: true, rank: 6 };
    case "storeAdded":
      return { event, label: t("{store} joins the cluster", { store: who }), tone: "quiet", dashed: true, rank: 3 };
    case "transferStarted":
      return { event, label: t("{store} transfers to {target}", { store: who, target: storeName(Number(body.value.toStore)) }), tone: "leader", dashed: true, rank: 3 };
    case "snapshotRestored":
      return { event, label: t("{store} applies a snapshot", { store: who }), tone: "snapshot", dashed: true, rank: 3 };
    case "logCompacted":
      return { event, label: t("compacted to {index}", { index: body.value.firstIndex - 1n }), tone: "quiet", dashed: true, rank: 5 };
    case "regionChanged": {
      const split = body.value.reason === RegionChangeReason.SPLIT;
      const label = split ? t("split at {key}", { key: formatBytes(body.value.region?.endKey ?? new Uint8Array(), 16) }) : t("membership change");
      return { event, label, tone: "good", dashed: true, rank: 2 };
    }
    default:
      return null;
  }
}

/** Names what has changed. */
function settingsMark(event: LoggedEvent): MarkDraft {
  const mark = (label: string, tone: MarkTone, rank: number) => ({ event, label, tone, dashed: true, rank });
  const body = event.event.body;
  if (body.case !== "settingsChanged") return mark(t("settings"), "quiet", 5);
  const { config, storeIds } = event.context;
  const [before, now] = [changedLinks(config?.links ?? []), changedLinks(body.value.links)];
  if (findNewPartition(before, now, storeIds)) return mark(tc("noun", "partition"), "bad", 1);
  const [pairsBefore, pairsNow] = [countCutPairs(before), countCutPairs(now)];
  if (pairsNow > pairsBefore) return mark(tn(pairsNow - pairsBefore, "link cut", "links cut"), "bad", 2);
  if (pairsNow < pairsBefore) {
    if (pairsNow === 0 && findPartition(before, storeIds)) return mark(t("partition healed"), "good", 2);
    return mark(tn(pairsBefore - pairsNow, "link repaired", "links repaired"), "good", 3);
  }
  if (now.filter((l) => l.clogged).length > before.filter((l) => l.clogged).length) return mark(t("link clogged"), "bad", 2);
  if (body.value.filters.length > (config?.filters.length ?? 0)) return mark(tc("noun", "filter"), "bad", 2);
  const [what = t("settings")] = [
    ...(isSameList(LinkSchema, config?.links, body.value.links) ? [] : [t("links")]),
    ...(isSameList(FilterSchema, config?.filters, body.value.filters) ? [] : [t("filters")]),
    ...(isSameList(WorkloadSchema, config?.workloads, body.value.workloads) ? [] : [t("workload clients")]),
    ...(body.value.network && config?.network && !equals(NetworkSchema, config.network, body.value.network) ? [t("network")] : []),
    ...(isSameList(StoreDiskSchema, config?.disks, body.value.disks) ? [] : [t("disks")]),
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
  if (fault.diskFault === DiskFault.FULL) return { label: t("{store}'s disk full", { store: who }), tone: "bad" };
  if (fault.crashMoment !== CrashMoment.UNSPECIFIED) return { label: t("{store} will crash", { store: who }), tone: "bad" };
  return fault.diskFault === DiskFault.UNSPECIFIED ? { label: t("{store}'s disk repaired", { store: who }), tone: "good" } : { label: t("{store}'s disk will fail", { store: who }), tone: "bad" };
}
