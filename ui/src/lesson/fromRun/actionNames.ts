/** Names an action that has no command, so that the teacher can recognize it. */
import { t } from "../../i18n";
import { storeName } from "../../model/words/describe/names";
import type { Action } from "../../pb/sessionpb/v1/run_pb";

export function nameAction({ action }: Action): string {
  const { value } = action;
  const store = value && "storeId" in value && value.storeId > 0n ? storeName(Number(value.storeId)) : "";
  switch (action.case) {
    case "propose":
      return t("a request of the client");
    case "setElectionTimeout":
      return t("a new election timeout for {store}", { store });
    case "setDisk":
      return store ? t("a new speed for the disk of {store}", { store }) : t("a new speed for all disks");
    case "corruptDisk":
      return t("damage to the disk of {store}", { store });
    case "reverseVote":
      return t("a reversed vote");
    case "setWorkloads":
      return t("new settings for the clients");
    case "setNetwork":
    case "setLinks":
    case "setFilters":
    case "partition":
      return t("a change to the network");
  }
  if (value && "messageId" in value) return t("an action on message {id}", { id: String(value.messageId) });
  return store ? t("an action on {store}", { store }) : t("an action on the cluster");
}
