/** The actions on a store, a link or a message on the stage, each with the reason if it is not possible. */
import { t, tc, tn } from "../../i18n";
import { crashStore, restartStore, timeOutStore, type Action } from "../../model/actions/builders";
import type { HasCapability } from "../../model/actions/capabilities";
import { linkActions, messageActions, storeFaultActions } from "../../model/actions/faultActions";
import { memberActions, replaceAction, type MenuAction } from "../../model/actions/membershipActions";
import { formatDuration, formatSize } from "../../model/words/format";
import { isLearner } from "../../model/state/members";
import { findPeer } from "../../model/state/regions";
import type { Selection } from "../../model/navigation/selection";
import type { Cluster, Store, Write } from "../../model/state/state";
import { Role } from "../../pb/sessionpb/v1/event_pb";
import { Capability } from "../../pb/sessionpb/v1/session_pb";

const storeFaults = [Capability.CRASH_STORES, Capability.PAUSE_STORES, Capability.CHANGE_DISK, Capability.FAIL_DISKS, Capability.CHANGE_CLOCKS];

function newMenuAction(name: string, detail: string, action: Action, danger = false): MenuAction {
  return { name, detail, action, danger, refusal: "" };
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
  const members = can(Capability.CHANGE_REGIONS) ? memberActions(cluster, regionId, store.id) : [];
  if (awaitDevices.includes(store.id)) return members;
  const replace = can(Capability.REPLACE_STORES) ? [replaceAction(cluster, store.id, can(Capability.ADD_STORES) ? t("add a store first") : t("start a new store first, with {command}", { command: "raftplay store --join" }))] : [];
  // Where no store can be harmed, as in an etcd cluster, nothing of that is offered.
  const faults = storeFaults.some(can) ? storeFaultActions(cluster, store, can, nowMicros) : [];
  const process = processActions(store, regionId, can, nowMicros).map((item) => ({ ...item, isCommon: item.action !== null }));
  return [...process, ...faults, ...members, ...replace];
}

export function processActions(store: Store, regionId: number, can: HasCapability, nowMicros: number): readonly MenuAction[] {
  const items: MenuAction[] = [];
  if (can(Capability.CRASH_STORES)) {
    items.push(
      store.up
        ? newMenuAction(tc("verb", "Crash"), describeCrashLoss(store, nowMicros), crashStore(store.id), true)
        : newMenuAction(t("Restart"), t("with everything that its disk had synced"), restartStore(store.id)),
    );
  }
  const peer = findPeer(store, regionId);
  if (store.up && can(Capability.TIME_OUT_STORES) && peer && peer.role !== Role.LEADER && !peer.uninitialized) {
    const refusal = isLearner(peer) ? t("a learner does not stand for election") : store.paused ? t("it is paused") : "";
    items.push(
      { ...newMenuAction(t("Time out now"), t("its election timer fires"), timeOutStore(store.id, peer.regionId)), refusal },
      { name: t("Set election timeout…"), detail: t("how soon it starts an election"), refusal, action: null, opensDialog: { kind: "electionTimeout", storeId: store.id } },
    );
  }
  return items;
}

export function describeCrashLoss(store: Store, nowMicros: number): string {
  const unsynced = store.writes.filter((w) => w.mustSync || !w.written);
  if (unsynced.length === 0) return t("loses nothing: everything is synced");
  const bytes = unsynced.reduce((sum, w) => sum + w.sizeBytes, 0);
  const due = Math.max(...unsynced.map((w) => w.syncedDueMicros || w.writtenDueMicros)) - nowMicros;
  return t("loses {unsynced} ({size}), which will be synced in {duration}", { unsynced: describeUnsyncedEntries(unsynced), size: formatSize(bytes), duration: formatDuration(Math.max(0, due)) });
}

/** "entry 9", "entries 7–9", "entries of 2 regions", "its latest term, vote or commit index". */
function describeUnsyncedEntries(writes: readonly Write[]): string {
  const logs = writes.flatMap((w) => w.logs).filter((l) => l.firstIndex > 0);
  if (logs.length === 0) return t("its latest term, vote or commit index");
  const regions = new Set(logs.map((l) => l.regionId)).size;
  if (regions > 1) return tn(regions, "entries of {count} region", "entries of {count} regions");
  const first = Math.min(...logs.map((l) => l.firstIndex));
  const last = Math.max(...logs.map((l) => l.lastIndex));
  return first === last ? t("entry {index}", { index: first }) : t("entries {first}–{last}", { first, last });
}
