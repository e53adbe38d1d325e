/** Describes the results of the recovery check. */
import { fromCore, t, tn } from "../../../i18n";
import { DiskFault } from "../../../pb/sessionpb/v1/fault_pb";
import type { RecoveryResult, RegionRecovery } from "../../../pb/sessionpb/v1/session_pb";
import { runsOnTrueTime } from "../../state/clock";
import { formatDuration, formatList } from "../format";
import { changedLinks } from "../../state/linkState";
import type { Cluster, Store } from "../../state/state";
import { listStores } from "./names";

/**
 * "No, not as things stand"; "Yes, if S2 comes back". cluster: the state that was checked, before the repairs that the check
 * made in its copy.
 */
export function recoveryTitle(result: RecoveryResult, cluster: Cluster): string {
  const storeIds = result.storeIds.map(Number);
  if (storeIds.length === 0) return result.recovers ? t("Yes, as things stand") : t("No, not as things stand");
  const repairs = describeRepairs(cluster, storeIds);
  const stores = listStores(storeIds);
  // These stores work already.
  if (repairs === "") return result.recovers ? t("Yes, with {stores}", { stores }) : t("No, not with {stores}", { stores });
  return result.recovers ? t("Yes, if {repairs}", { repairs }) : t("No, not even if {repairs}", { repairs });
}

export function describeRegionRecovery(region: RegionRecovery): string {
  if (region.serves) return t("available after {duration}", { duration: formatDuration(Number(region.afterMicros)) });
  return fromCore(region.reason) || t("does not respond within the time limit");
}

/** What has to be repaired so that some stores, and the network between them, have no faults: "S2 comes back". */
function describeRepairs(cluster: Cluster, storeIds: readonly number[]): string {
  const { config } = cluster;
  const stores = cluster.stores.filter((s) => storeIds.includes(s.id));
  const clause = (affected: (store: Store) => boolean, describe: (count: number, stores: string) => string): string[] => {
    const ids = stores.filter(affected).map((s) => s.id);
    return ids.length > 0 ? [describe(ids.length, listStores(ids))] : [];
  };
  const hasDiskFault = (s: Store) => s.diskFault !== DiskFault.UNSPECIFIED || config?.disks.some((d) => Number(d.storeId) === s.id) === true;
  const concerns = (from: number, to: number) => (from === 0 || storeIds.includes(from)) && (to === 0 || storeIds.includes(to));
  const network = config?.network;
  const networkFault =
    (network !== undefined && network.lossPpm + network.duplicatePpm + network.reorderPpm + network.slowPpm > 0) ||
    changedLinks(config?.links ?? []).some((l) => concerns(l.from, l.to)) ||
    config?.filters.some((f) => concerns(Number(f.fromStore), Number(f.toStore))) === true;
  return formatList([
    // Translators: This and the next four are conditions after "Yes, if" or "No, not even if".
    ...clause((s) => !s.up, (count, stores) => tn(count, "{stores} comes back", "{stores} come back", { stores })),
    ...clause((s) => s.paused, (count, stores) => tn(count, "{stores} is resumed", "{stores} are resumed", { stores })),
    ...clause(hasDiskFault, (count, stores) => tn(count, "{stores} gets a working disk", "{stores} get working disks", { stores })),
    ...clause((s) => !runsOnTrueTime(s.clock), (count, stores) => tn(count, "{stores} gets a correct clock", "{stores} get correct clocks", { stores })),
    ...(networkFault && stores.length > 1 ? [t("the network between {stores} is repaired", { stores: listStores(stores.map((s) => s.id)) })] : []),
  ]);
}
