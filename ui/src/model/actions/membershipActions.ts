/** Menu items, and the reasons why a region cannot be changed now. */
import { t } from "../../i18n";
import type { RaftCommandRequest } from "../../pb/raftcmdpb/v1/raftcmdpb_pb";
import { EntryType } from "../../pb/sessionpb/v1/event_pb";
import { storeName } from "../words/describe/names";
import { isJoint } from "../state/members";
import { findLeader } from "../state/regions";
import type { Cluster, Peer } from "../state/state";
import { forRegion } from "../state/commandRouting";
import { propose, type Action } from "./builders";
import { leaveJoint } from "./regionRequests";

export interface MenuAction {
  readonly name: string;
  readonly detail: string;
  readonly danger?: boolean;
  /** Why the action is not possible now; empty if it is. */
  readonly refusal: string;
  readonly action: Action | null;
  /** For an action that needs more input: what to put into the command line, and a sentence that says how to go on. */
  readonly draft?: { readonly line: string; readonly hint: string };
  /** A plain click on the store or the message offers it. */
  readonly isCommon?: boolean;
  /** Opens a submenu instead of doing anything. */
  readonly submenu?: readonly MenuAction[];
  /** Opens the settings of one direction of a link, or of a store's election timeout. */
  readonly opensDialog?:
    | { readonly kind: "link"; readonly from: number; readonly to: number }
    | { readonly kind: "electionTimeout"; readonly storeId: number };
}

/** The bar of regions offers this before the definitions of commands have loaded. */
export function leaveAction(cluster: Cluster, regionId: number): MenuAction {
  const refusal = leaveRefusal(findLeader(cluster, regionId));
  return requestAction(t("Leave the joint configuration"), t("only the new members decide from then on"), leaveJoint(), regionId, refusal);
}

export const noLeader = (): string => t("there is no leader");
const changePending = (): string => t("a membership change is in progress");

export function requestAction(name: string, detail: string, request: RaftCommandRequest, regionId: number, refusal: string): MenuAction {
  // Store 0 means the region's leader at the time when the command arrives.
  return { name, detail, refusal, action: refusal ? null : propose(0, forRegion(request, regionId)) };
}

export function compactRefusal(leader: Peer | undefined): string {
  if (!leader) return noLeader();
  return leader.firstIndex > leader.applied ? t("all applied entries are already compacted") : "";
}

export function leaveRefusal(leader: Peer | undefined): string {
  if (!leader) return noLeader();
  if (hasPendingChange(leader)) return changePending();
  return isJoint(leader.region) ? "" : t("the configuration is not joint");
}

export function changeRefusal(leader: Peer | undefined): string {
  if (!leader) return noLeader();
  if (leader.transferTo > 0) return transferPending(leader);
  if (isJoint(leader.region)) return t("the configuration is joint: leave it first");
  return hasPendingChange(leader) ? changePending() : "";
}

export function transferRefusal(leader: Peer | undefined, storeId: number, up: boolean): string {
  if (!leader) return noLeader();
  if (leader.storeId === storeId) return t("it is already the leader");
  if (leader.transferTo > 0) return transferPending(leader);
  return up ? "" : t("it is down");
}

function transferPending(leader: Peer): string {
  return t("leadership is being transferred to {store}", { store: storeName(leader.transferTo) });
}

/** Reports whether the leader's log has a membership change that is not applied yet. */
function hasPendingChange(leader: Peer): boolean {
  for (let at = leader.entries.length - 1; at >= 0 && leader.entries[at].index > leader.applied; at--) {
    if (leader.entries[at].type === EntryType.CONF_CHANGE) return true;
  }
  return false;
}
