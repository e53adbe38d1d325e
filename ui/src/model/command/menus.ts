/** The menus of stores, regions, links and messages. Their items come from the definitions. */
import { t } from "../../i18n";
import { MessageType } from "../../pb/sessionpb/v1/fault_pb";
import { Capability } from "../../pb/sessionpb/v1/session_pb";
import { reverseVote } from "../actions/builders";
import type { HasCapability } from "../actions/capabilities";
import type { MenuAction } from "../actions/membershipActions";
import type { Selection } from "../navigation/selection";
import { linkState } from "../state/linkState";
import { listRegions } from "../state/regions";
import { noCluster, type Cluster, type Message, type Store } from "../state/state";
import { storeName } from "../words/describe/names";
import type { CommandDefinition, MenuItems } from "./definition";
import { definitions } from "./definitions";
import { MenuBuilder, RegionMenuBuilder } from "./menuBuilder";

const storeFaults = [Capability.CRASH_STORES, Capability.PAUSE_STORES, Capability.CHANGE_DISK, Capability.FAIL_DISKS, Capability.CHANGE_CLOCKS];

function collect(itemsOf: (definition: CommandDefinition) => MenuItems | undefined): MenuAction[] {
  return definitions.flatMap((definition) => itemsOf(definition) || []);
}

export function menuActions(of: Selection, cluster: Cluster, regionId: number, can: HasCapability, nowMicros: number, awaitDevices?: readonly number[]): readonly MenuAction[] {
  switch (of.kind) {
    case "store": {
      const store = cluster.stores.find((s) => s.id === of.id);
      return store ? storeActions(cluster, store, regionId, can, nowMicros, awaitDevices) : [];
    }
    case "message": {
      const message = cluster.messages.find((m) => m.id === of.id);
      return message ? messageActions(message, can, nowMicros) : [];
    }
    case "link":
      return linkActions(cluster, of.a, of.b, can);
    default:
      return [];
  }
}

/** awaitDevices: the stores that only their devices can start again. */
export function storeActions(cluster: Cluster, store: Store, regionId: number, can: HasCapability, nowMicros: number, awaitDevices: readonly number[] = []): readonly MenuAction[] {
  if (awaitDevices.includes(store.id)) return can(Capability.CHANGE_REGIONS) ? memberActions(cluster, regionId, store.id) : [];
  const menu = new MenuBuilder(cluster, can, nowMicros, regionId);
  // Where no store can be harmed, as in an etcd cluster, nothing of that is offered.
  const faults = storeFaults.some(can) ? collect(({ faultMenu }) => faultMenu?.(menu, store)) : [];
  return [...processActions(cluster, store, regionId, can, nowMicros), ...faults, ...memberActions(cluster, regionId, store.id, can)];
}

/** What stops and starts a store, its elections and its links. */
export function processActions(cluster: Cluster, store: Store, regionId: number, can: HasCapability, nowMicros: number): readonly MenuAction[] {
  const menu = new MenuBuilder(cluster, can, nowMicros, regionId);
  return collect(({ needs, processMenu }) => can(needs) && processMenu?.(menu, store));
}

const onlyRegions: HasCapability = (capability) => capability === Capability.CHANGE_REGIONS;

function builderFor(cluster: Cluster, regionId: number, can: HasCapability): RegionMenuBuilder | undefined {
  const view = listRegions(cluster).find(({ id }) => id === regionId);
  return view && new RegionMenuBuilder(cluster, can, view.region);
}

/** Actions that change a store's role in a region. */
export function memberActions(cluster: Cluster, regionId: number, storeId: number, can = onlyRegions): readonly MenuAction[] {
  const menu = builderFor(cluster, regionId, can);
  const store = cluster.stores.find(({ id }) => id === storeId);
  if (!menu || !store) return [];
  return collect(({ needs, memberMenu }) => can(needs) && memberMenu?.(menu, store));
}

/** Actions on a region as a whole. */
export function regionActions(cluster: Cluster, regionId: number): readonly MenuAction[] {
  const menu = builderFor(cluster, regionId, onlyRegions);
  return menu ? collect(({ regionMenu }) => regionMenu?.(menu)) : [];
}

/** Actions on both directions of a link. */
export function linkActions(cluster: Cluster, a: number, b: number, can: HasCapability): readonly MenuAction[] {
  const menu = new MenuBuilder(cluster, can);
  const directions = [linkState(cluster.config, a, b), linkState(cluster.config, b, a)];
  return collect(({ linkMenu }) => linkMenu?.(menu, directions));
}

export function messageActions(message: Message, can: HasCapability, nowMicros: number): readonly MenuAction[] {
  const menu = new MenuBuilder(noCluster, can, nowMicros);
  return [...collect(({ messageMenu }) => messageMenu?.(menu, message)), ...voteActions(menu, message)];
}

/** No command reverses a vote. */
function voteActions(menu: MenuBuilder, { id, type, to, reject, holdReason }: Message): MenuAction[] {
  if (type !== MessageType.VOTE_RESPONSE && type !== MessageType.PRE_VOTE_RESPONSE) return [];
  const store = storeName(to);
  const detail = reject
    ? t("{store} gets a yes instead of a no", { store })
    : t("{store} gets a no instead of a yes", { store });
  return [menu.action(t("Reverse the vote"), detail, reverseVote(id), holdReason ? t("it is held") : "", true)];
}
