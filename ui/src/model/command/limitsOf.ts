/** Apart from limits.ts, so that the page's first load does not need the parsers. */
import type { Hello } from "../../pb/sessionpb/v1/session_pb";
import { listRegions } from "../state/regions";
import type { Cluster } from "../state/state";
import type { CommandLimits } from "./limits";

/** What commands may name in a cluster, within the limits that its source has announced. */
export function limitsOf(cluster: Cluster, hello: Hello | null): CommandLimits {
  const regionIds = listRegions(cluster).map(({ id }) => id);
  const limits = hello?.limits;
  return {
    storeIds: cluster.stores.map(({ id }) => id),
    regionIds,
    regionSelected: regionIds[0] ?? 1,
    storesMax: limits?.storesMax ?? 0,
    keyBytesMax: limits?.keyBytesMax ?? 1024,
    valueBytesMax: limits?.valueBytesMax ?? 65536,
    requestsMax: limits?.requestsMax ?? 16,
    clientsMax: limits?.clientsMax ?? 0,
    commandsPerSecondMax: limits?.operationsPerSecondMax,
    cluster,
  };
}
