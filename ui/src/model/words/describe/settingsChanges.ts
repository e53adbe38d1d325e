/** Describes which settings have changed. */
import { equals } from "@bufbuild/protobuf";
import { t, tn } from "../../../i18n";
import type { SettingsChanged } from "../../../pb/sessionpb/v1/event_pb";
import { DiskSchema, FilterSchema, LinkSchema, NetworkSchema, StoreDiskSchema, WorkloadSchema } from "../../../pb/sessionpb/v1/fault_pb";
import type { Config } from "../../../pb/sessionpb/v1/run_pb";
import { formatList, joinClauses, joinSentences, withFullStop } from "../format";
import { changedLinks, findNewPartition, type LinkState } from "../../state/linkState";
import { describeDisk, describeFilter, describeLink, describeNetwork, describePartition, linkLabel } from "./faults";
import { storeName } from "./names";
import { describeWorkloads } from "./workloads";

/** Up to this many links are described one by one. */
const linksMax = 3;

/** A sentence each for the network, the disks and the load, if they have changed. */
function listChanges(now: SettingsChanged, before: Config | null, storeIds: readonly number[]): string[] {
  const network = [...networkChanges(now, before), ...linkChanges(now, before, storeIds), ...filterChanges(now, before)];
  const disks = diskChanges(now, before);
  return [
    ...(network.length > 0 ? [t("The network changes: {changes}", { changes: joinClauses(network) })] : []),
    ...(disks.length > 0 ? [t("Disk speed changes: {changes}", { changes: joinClauses(disks) })] : []),
    ...workloadChanges(now, before),
  ];
}

export function changesSettings(now: SettingsChanged, before: Config | null, storeIds: readonly number[]): boolean {
  return listChanges(now, before, storeIds).length > 0;
}

export function describeSettingsChange(now: SettingsChanged, before: Config | null, storeIds: readonly number[]): string {
  const parts = listChanges(now, before, storeIds);
  const last = parts.pop();
  return last ? joinSentences([...parts.map(withFullStop), last]) : t("Settings are set again without a change");
}

function networkChanges(now: SettingsChanged, before: Config | null): string[] {
  const { network } = now;
  if (!network || (before?.network && equals(NetworkSchema, network, before.network))) return [];
  return [describeNetwork(network)];
}

function diskChanges(now: SettingsChanged, before: Config | null): string[] {
  const { disk } = now;
  const parts = disk && !(before?.disk && equals(DiskSchema, disk, before.disk)) ? [describeDisk(disk)] : [];
  const known = before?.disks ?? [];
  for (const own of now.disks) {
    if (own.disk && !known.some((d) => equals(StoreDiskSchema, d, own))) parts.push(t("{store}'s disk: {settings}", { store: storeName(Number(own.storeId)), settings: describeDisk(own.disk) }));
  }
  for (const gone of known) {
    if (!now.disks.some((d) => d.storeId === gone.storeId)) parts.push(t("{store}'s disk uses the common settings again", { store: storeName(Number(gone.storeId)) }));
  }
  return parts;
}

function linkChanges(now: SettingsChanged, before: Config | null, storeIds: readonly number[]): string[] {
  const known = before?.links ?? [];
  const changed = changedLinks(now.links.filter((l) => !known.some((k) => equals(LinkSchema, k, l))));
  const current = changedLinks(now.links);
  const isSame = (a: LinkState, b: LinkState) => a.from === b.from && a.to === b.to;
  const repaired = changedLinks(known).filter((k) => !current.some((l) => isSame(k, l)));
  if (changed.length === 0 && repaired.length === 0) return [];
  if (current.length === 0) return [t("all links are repaired")];
  const partition = findNewPartition(changedLinks(known), current, storeIds);
  if (partition) return [describePartition(partition)];
  if (changed.length + repaired.length > 2 * linksMax) return [t("{changed} links change, {repaired} are repaired", { changed: changed.length, repaired: repaired.length })];
  const links = formatList(repaired.map((l) => linkLabel(l.from, l.to)));
  return [...describeLinkPairs(changed), ...(links ? [tn(repaired.length, "{links} is repaired", "{links} are repaired", { links })] : [])];
}

/** Describes both directions of a link together if both are only cut. */
function describeLinkPairs(links: readonly LinkState[]): string[] {
  const parts: string[] = [];
  for (const link of links) {
    const back = links.find((l) => l.from === link.to && l.to === link.from);
    const alike = back !== undefined && back.cut && link.cut && !back.clogged && !link.clogged && !back.network && !link.network;
    if (!alike) parts.push(describeLink(link));
    else if (link.from < link.to) parts.push(t("{store} and {otherStore} cannot reach each other", { store: storeName(link.from), otherStore: storeName(link.to) }));
  }
  return parts;
}

function filterChanges(now: SettingsChanged, before: Config | null): string[] {
  const known = before?.filters ?? [];
  if (now.filters.length === 0) return known.length > 0 ? [t("all filters are removed")] : [];
  const added = now.filters.filter((f) => !known.some((k) => equals(FilterSchema, k, f)));
  const gone = known.filter((k) => !now.filters.some((f) => equals(FilterSchema, k, f)));
  return [...added.map(describeFilter), ...gone.map((f) => t("removed: {filter}", { filter: describeFilter(f) }))];
}

function workloadChanges(now: SettingsChanged, before: Config | null): string[] {
  const known = before?.workloads ?? [];
  const same = known.length === now.workloads.length && known.every((w, i) => equals(WorkloadSchema, w, now.workloads[i]));
  if (same) return [];
  if (!now.workloads.some(({ clients }) => clients > 0)) return [t("The load stops")];
  const workloads = describeWorkloads(now.workloads);
  const wasRunning = known.some(({ clients }) => clients > 0);
  return [wasRunning ? t("The load changes, and now has {workloads}", { workloads }) : t("A load starts, with {workloads}", { workloads })];
}
