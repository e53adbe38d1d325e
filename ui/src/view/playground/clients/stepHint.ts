/** What a user who steps through a run can do next, where the controls do not show it. */
import { t } from "../../../i18n";
import { isVoteRequest } from "../../../model/words/describe";
import { runningTimer } from "../../../model/decisions/election";
import { findLeader, messagesOfRegion } from "../../../model/state/regions";
import type { Cluster } from "../../../model/state/state";

/** hasTicked: the user's latest step was a tick. */
export function stepHint(cluster: Cluster, regionId: number, hasTicked: boolean): string {
  const messages = messagesOfRegion(cluster, regionId);
  if (hasTicked && messages.some(isVoteRequest)) return t("Step shows the election one moment at a time.");
  // The row has room for only one hint, and a waiting command has its own.
  const isCommandWaiting = cluster.operations.some(({ response, workloadClient }) => !response && workloadClient === 0);
  if (messages.length > 0) return isCommandWaiting ? "" : t("Click a message to drop or delay it.");
  const awaitsElection = !findLeader(cluster, regionId) && cluster.stores.some((store) => !store.paused && runningTimer(store, regionId));
  if (!awaitsElection) return "";
  return hasTicked
    ? t("Hold Tick to go on, or press Step.")
    : t("Each store counts the ticks until its election timeout. Press Step or Tick.");
}
