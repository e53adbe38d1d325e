/** What a command's definition needs to make its menu items. */
import type { RaftCommandRequest } from "../../pb/raftcmdpb/v1/raftcmdpb_pb";
import type { Action } from "../actions/builders";
import { refusalReason, type HasCapability } from "../actions/capabilities";
import { changeRefusal, requestAction, type MenuAction } from "../actions/membershipActions";
import { changePeers, type PeerChange } from "../actions/regionRequests";
import { findLeader } from "../state/regions";
import type { Cluster, Peer, Region } from "../state/state";

/** Marks an item that a plain click offers. */
export const common = (item: MenuAction): MenuAction => ({ ...item, isCommon: true });

export class MenuBuilder {
  readonly cluster: Cluster;
  readonly can: HasCapability;
  readonly nowMicros: number;
  readonly regionId: number;

  constructor(cluster: Cluster, can: HasCapability, nowMicros = 0, regionId = 0) {
    this.cluster = cluster;
    this.can = can;
    this.nowMicros = nowMicros;
    this.regionId = regionId;
  }

  action(name: string, detail: string, action: Action, refusal = "", danger = false): MenuAction {
    const reason = refusalReason(action, this.can) || refusal;
    return { name, detail, action: reason ? null : action, refusal: reason, danger };
  }

  /** Several actions in a submenu. When all of them are refused, so is the group. */
  group(name: string, detail: string, submenu: readonly MenuAction[]): MenuAction {
    const [first] = submenu;
    const refusal = submenu.every((d) => d.refusal !== "") ? first.refusal : "";
    return { name, detail, action: null, refusal, submenu };
  }
}

export class RegionMenuBuilder {
  readonly cluster: Cluster;
  readonly can: HasCapability;
  readonly region: Region;
  readonly leader: Peer | undefined;

  constructor(cluster: Cluster, can: HasCapability, region: Region) {
    this.cluster = cluster;
    this.can = can;
    this.region = region;
    this.leader = findLeader(cluster, region.id);
  }

  request(name: string, detail: string, request: RaftCommandRequest, refusal: string): MenuAction {
    return requestAction(name, detail, request, this.region.id, refusal);
  }

  change(name: string, detail: string, change: PeerChange, refusal = ""): MenuAction {
    return this.request(name, detail, changePeers([change]), refusal || changeRefusal(this.leader));
  }
}
