/** The faults that are active in a cluster now, each with a description and the actions that repair it. */
import { create } from "@bufbuild/protobuf";
import { t, tc, tn } from "../../i18n";
import { HoldReason } from "../../pb/sessionpb/v1/event_pb";
import { CrashMoment, DiskFault, NetworkSchema, PartitionKind } from "../../pb/sessionpb/v1/fault_pb";
import { skewMicros } from "../state/clock";
import { describeScheduledCrash, describeStoreClock, describeDiskFault, describeDisk, describeFilter, describeNetwork, describePartition, linkLabel } from "../words/describe/faults";
import { formatPercent, fromCoreWithNames, storeName } from "../words/describe/names";
import { capitalize, formatDuration, formatList } from "../words/format";
import { changedLinks, findPartition, type LinkState } from "../state/linkState";
import type { Cluster, Store } from "../state/state";
import {
  failDisk,
  heal,
  releaseMessage,
  restartStore,
  resumeStore,
  setClock,
  setDisk,
  setFilters,
  setLinks,
  setNetwork,
  type Action,
} from "./builders";

export interface Fault {
  /** Does not change while the fault lasts. */
  readonly key: string;
  readonly description: string;
  /** "Repair", "Restart", "Release". */
  readonly repairLabel: string;
  /** To be sent in this order; empty when the fault cannot be repaired on its own. */
  readonly actions: readonly Action[];
  /** The store to highlight; 0 for none. */
  readonly storeId: number;
}

/** isLive: links and disks have their own speed, so that any common delay is a fault. */
export function listActiveFaults(cluster: Cluster, nowMicros: number, isLive = false): readonly Fault[] {
  return [
    ...(isLive ? commonDelays(cluster) : []),
    ...networkFaults(cluster),
    ...linkFaults(cluster),
    ...filterFaults(cluster),
    ...heldMessageFaults(cluster),
    ...cluster.stores.flatMap((store) => storeFaults(cluster, store, nowMicros)),
  ];
}

function commonDelays({ config }: Cluster): Fault[] {
  const faults: Fault[] = [];
  const add = (key: string, description: string, repair: Action): void =>
    void faults.push({ key, description, repairLabel: t("Repair"), actions: [repair], storeId: 0 });
  const latency = Number(config?.network?.latencyMicros ?? 0n);
  if (latency > 0) add("latency", t("All links take {duration} longer", { duration: formatDuration(latency) }), setNetwork(create(NetworkSchema)));
  const disk = config?.disk;
  if (disk && disk.writeMicros + disk.fsyncMicros > 0n) add("disks", t("All disks take longer: {settings}", { settings: describeDisk(disk) }), setDisk({}));
  return faults;
}

function networkFaults(cluster: Cluster): Fault[] {
  const network = cluster.config?.network;
  if (!network) return [];
  const parts = [
    ...(network.lossPpm > 0 ? [t("{percent} of all messages are lost", { percent: formatPercent(network.lossPpm) })] : []),
    ...(network.duplicatePpm > 0 ? [t("{percent} arrive twice", { percent: formatPercent(network.duplicatePpm) })] : []),
    ...(network.reorderPpm > 0 ? [t("{percent} arrive out of order", { percent: formatPercent(network.reorderPpm) })] : []),
    ...(network.slowPpm > 0 ? [t("{percent} are slow", { percent: formatPercent(network.slowPpm) })] : []),
  ];
  if (parts.length === 0) return [];
  const repaired = create(NetworkSchema, { ...network, lossPpm: 0, duplicatePpm: 0, reorderPpm: 0, slowPpm: 0, slowMicros: 0n });
  return [{ key: "network", description: formatList(parts), repairLabel: t("Repair"), actions: [setNetwork(repaired)], storeId: 0 }];
}

function linkFaults(cluster: Cluster): Fault[] {
  const links = changedLinks(cluster.config?.links ?? []);
  const faults: Fault[] = [];
  const cuts = links.filter((l) => l.cut);
  const partition = findPartition(links, cluster.stores.map((s) => s.id));
  if (partition && cuts.length > 2) {
    const isInTwo = partition.kind === PartitionKind.SYMMETRIC && partition.sides.length === 2;
    const [alone] = (isInTwo && partition.sides.find((side) => side.length === 1)) || [];
    const description = alone ? t("{store} is cut off from the others", { store: storeName(alone) }) : capitalize(describePartition(partition));
    faults.push(linkFault("split", description, cuts, (l) => ({ ...l, cut: false })));
  } else {
    for (const link of cuts) {
      const back = cuts.find((l) => l.from === link.to && l.to === link.from);
      if (back && link.from > link.to) continue;
      const description = back
        ? t("{from} and {to} cannot reach each other", { from: storeName(link.from), to: storeName(link.to) })
        : t("{to} receives nothing from {from}: {link} is cut", { to: storeName(link.to), from: storeName(link.from), link: linkLabel(link.from, link.to) });
      faults.push(linkFault(`cut ${link.from} ${link.to}`, description, back ? [link, back] : [link], (l) => ({ ...l, cut: false })));
    }
  }
  for (const link of links.filter((l) => l.clogged)) {
    const description = t("{link} is clogged: messages wait until it is repaired", { link: linkLabel(link.from, link.to) });
    faults.push(linkFault(`clog ${link.from} ${link.to}`, description, [link], (l) => ({ ...l, clogged: false })));
  }
  for (const link of links.filter((l) => l.network)) {
    const description = t("{link} has {settings}", { link: linkLabel(link.from, link.to), settings: describeNetwork(link.network!) });
    faults.push(linkFault(`own ${link.from} ${link.to}`, description, [link], (l) => ({ ...l, network: null })));
  }
  return faults;
}

function linkFault(key: string, description: string, links: readonly LinkState[], repaired: (link: LinkState) => LinkState): Fault {
  return { key, description, repairLabel: t("Repair"), actions: [setLinks(links.map((l) => linkToProto(repaired(l))))], storeId: 0 };
}

/** Converts a link to its protobuf form. */
export function linkToProto(link: LinkState) {
  return {
    fromStore: BigInt(link.from),
    toStore: BigInt(link.to),
    cut: link.cut,
    clogged: link.clogged,
    network: link.network ?? undefined,
  };
}

function filterFaults(cluster: Cluster): Fault[] {
  const filters = cluster.config?.filters ?? [];
  return filters.map((filter, at) => ({
    key: `filter ${at}`,
    description: capitalize(describeFilter(filter)),
    repairLabel: t("Remove"),
    actions: [setFilters(filters.filter((f) => f !== filter))],
    storeId: 0,
  }));
}

function heldMessageFaults(cluster: Cluster): Fault[] {
  const held = cluster.messages.filter((m) => m.holdReason === HoldReason.USER || m.holdReason === HoldReason.FILTER);
  if (held.length === 0) return [];
  const description = held.length === 1 ? t("One message is held") : tn(held.length, "{count} message is held", "{count} messages are held");
  return [{ key: "held", description, repairLabel: t("Release"), actions: held.map((m) => releaseMessage(m.id)), storeId: 0 }];
}

export function storeFaults(cluster: Cluster, store: Store, nowMicros: number): Fault[] {
  const who = storeName(store.id);
  const fault = (key: string, description: string, repairLabel: string, ...actions: Action[]): Fault => ({
    key: `${key} ${store.id}`,
    description,
    repairLabel,
    actions,
    storeId: store.id,
  });
  const faults: Fault[] = [];
  if (!store.up) faults.push(fault("down", store.stoppedReason ? t("{store} has stopped: {reason}", { store: who, reason: fromCoreWithNames(store.stoppedReason) }) : t("{store} is down", { store: who }), t("Restart"), restartStore(store.id)));
  if (store.paused) faults.push(fault("paused", t("{store} is paused", { store: who }), tc("a store", "Resume"), resumeStore(store.id)));
  if (store.diskFault !== DiskFault.UNSPECIFIED) {
    faults.push(fault("disk", describeDiskFault(who, store.diskFault), t("Repair"), failDisk(store.id, DiskFault.UNSPECIFIED)));
  }
  if (store.crashMoment !== CrashMoment.UNSPECIFIED) {
    faults.push(fault("armed", describeScheduledCrash(who, store.crashDurability), t("Cancel"), heal([store.id])));
  }
  const own = cluster.config?.disks.find((d) => Number(d.storeId) === store.id)?.disk;
  if (own) faults.push(fault("own disk", t("{store}'s disk has its own settings: {settings}", { store: who, settings: describeDisk(own) }), t("Repair"), setDisk(undefined, store.id)));
  const clock = describeStoreClock(who, store.clock, nowMicros);
  // Sets the rate and corrects the clock by the amount that it is ahead.
  if (clock) faults.push(fault("clock", clock, tc("a clock", "Correct"), setClock(store.id, {}, -skewMicros(store.clock, nowMicros))));
  return faults;
}
