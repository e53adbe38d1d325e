/** The actions on a region and its members, each with the reason if it is not possible now. */
import { t, tn } from "../../i18n";
import { PeerRole } from "../../pb/metapb/v1/metapb_pb";
import type { RaftCommandRequest } from "../../pb/raftcmdpb/v1/raftcmdpb_pb";
import { EntryType } from "../../pb/sessionpb/v1/event_pb";
import { storeName } from "../words/describe/names";
import { isJoint, memberOn, voters } from "../state/members";
import { findLeader, listRegions } from "../state/regions";
import type { Cluster, Peer } from "../state/state";
import { forRegion } from "../state/commandRouting";
import { propose, replaceStore, type Action } from "./builders";
import { addLearner, addVoter, changePeers, compactLog, demotePeer, leaveJoint, promotePeer, removePeer, transferLeader } from "./regionRequests";

export interface MenuAction {
  readonly name: string;
  readonly detail: string;
  readonly danger?: boolean;
  /** Why the action is not possible now; empty if it is. */
  readonly refusal: string;
  readonly action: Action | null;
  /** The beginning of a command to type instead, for actions that need more input. */
  readonly commandPrefix?: string;
  /** The bar of regions offers this action, too. */
  readonly leavesJoint?: boolean;
  /** The details of a store have a button for it. */
  readonly isCommon?: boolean;
  /** Opens a submenu instead of doing anything. */
  readonly submenu?: readonly MenuAction[];
  /** Opens the settings of one direction of a link, or of a store's election timeout. */
  readonly opensDialog?:
    | { readonly kind: "link"; readonly from: number; readonly to: number }
    | { readonly kind: "electionTimeout"; readonly storeId: number };
}

/** Actions that change a store's role in a region. */
export function memberActions(cluster: Cluster, regionId: number, storeId: number): readonly MenuAction[] {
  const view = listRegions(cluster).find((r) => r.id === regionId);
  const store = cluster.stores.find((s) => s.id === storeId);
  if (!view || !store) return [];
  const leader = findLeader(cluster, regionId);
  const member = memberOn(view.region, storeId);
  const refusal = changeRefusal(leader);
  const at = (name: string, detail: string, request: RaftCommandRequest, reason = refusal, danger = false): MenuAction =>
    newMenuAction(name, detail, request, regionId, reason, danger);
  if (!member) {
    return [
      at(t("Add as learner"), t("it receives the data but has no vote"), changePeers([addLearner(storeId)])),
      at(t("Add as voter"), t("it counts toward the quorum at once"), changePeers([addVoter(storeId)])),
    ];
  }
  if (member.role === PeerRole.LEARNER) {
    return [
      at(t("Promote to voter"), t("it then counts toward the quorum"), changePeers([promotePeer(storeId)])),
      at(t("Remove from the region"), t("deletes its log and its keys"), changePeers([removePeer(storeId)]), refusal, true),
    ];
  }
  const only = voters(view.region).length === 1 && member.role === PeerRole.VOTER ? t("it is the only voter") : "";
  return [
    at(
      t("Transfer leadership here"),
      t("the leader brings it up to date, then tells it to start an election"),
      transferLeader(storeId),
      transferRefusal(leader, storeId, store.up),
    ),
    at(t("Demote to learner"), t("it keeps the data but loses its vote"), changePeers([demotePeer(storeId)]), only || refusal),
    at(t("Remove from the region"), t("deletes its log and its keys"), changePeers([removePeer(storeId)]), only || refusal, true),
  ];
}

/** Moves all regions from a store, which may be down, to another one. newStore: how to get one if there is none. */
export function replaceAction(cluster: Cluster, storeId: number, newStore: string): MenuAction {
  const moved = listRegions(cluster).filter((r) => memberOn(r.region, storeId));
  const submenu = cluster.stores
    .filter((s) => s.id !== storeId)
    .map((s): MenuAction => {
      const shared = moved.filter((r) => voters(r.region).includes(s.id)).length;
      const refusal = !s.up ? t("it is down") : shared === moved.length ? t("it already has a replica of each region") : "";
      const detail =
        shared === 0
          ? tn(moved.length, "receives its region", "receives its {count} regions")
          : tn(moved.length, "already has {shared} of its {count} region", "already has {shared} of its {count} regions", { shared });
      return { name: storeName(s.id), detail, refusal, action: refusal ? null : replaceStore(storeId, s.id) };
    });
  const newStoreNeeded = submenu.every((s) => s.refusal) ? newStore : "";
  return {
    name: t("Replace with…"),
    detail: t("moves its regions to another store, one after the other"),
    refusal: moved.length === 0 ? t("no region has a replica on it") : newStoreNeeded,
    action: null,
    submenu,
  };
}

/** Actions on a region as a whole. */
export function regionActions(cluster: Cluster, regionId: number): readonly MenuAction[] {
  const view = listRegions(cluster).find((r) => r.id === regionId);
  if (!view) return [];
  const leader = findLeader(cluster, regionId);
  const leaderless = leader ? "" : noLeader();
  const actions: MenuAction[] = [
    { name: t("Split…"), detail: t("at a key, which becomes the first key of a new region"), refusal: leaderless, action: null, commandPrefix: "split " },
    newMenuAction(t("Compact the log"), t("drops applied entries; a store that lags behind then needs a snapshot"), compactLog(), regionId, compactRefusal(leader)),
  ];
  if (isJoint(view.region)) {
    actions.push({ ...newMenuAction(t("Leave the joint configuration"), t("only the new members decide from then on"), leaveJoint(), regionId, leaveRefusal(leader)), leavesJoint: true });
  } else {
    actions.push({
      name: t("Change several members…"),
      detail: t("at once, through a joint configuration"),
      refusal: changeRefusal(leader),
      action: null,
      commandPrefix: "change add ",
    });
  }
  return actions;
}

const noLeader = (): string => t("there is no leader");
const changePending = (): string => t("a membership change is in progress");

function newMenuAction(name: string, detail: string, request: RaftCommandRequest, regionId: number, refusal: string, danger = false): MenuAction {
  // Store 0 means the region's leader at the time when the command arrives.
  return { name, detail, refusal, danger, action: refusal ? null : propose(0, forRegion(request, regionId)) };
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

function transferRefusal(leader: Peer | undefined, storeId: number, up: boolean): string {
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
