/** What a lecturer can do by pointing. */
import { create } from "@bufbuild/protobuf";
import { t } from "../../../i18n";
import { propose, setLinks, type Action } from "../../../model/actions/builders";
import { cities } from "../../../model/command/keyForm";
import { processActions } from "../../../model/command/menus";
import { encodeText } from "../../../model/state/bytes";
import { changedLinks } from "../../../model/state/linkState";
import { containsKey, listPeers } from "../../../model/state/regions";
import { formatRequest } from "../../../model/state/requests";
import { RaftCommandRequestSchema } from "../../../pb/raftcmdpb/v1/raftcmdpb_pb";
import { Capability } from "../../../pb/sessionpb/v1/session_pb";
import { contributions } from "../../session/contributions.svelte";
import { onScreen } from "../../session/onScreen.svelte";
import { sharedSelection } from "../../session/sharedSelection.svelte";
import { insideItem, type MenuItem } from "../../widgets/menuItem";

const item = (name: string, detail: string, action: Action): MenuItem => ({ name, detail, action, refusal: "" });

/** Puts the city that has gone unused for longest, into the region that is shown. storeId 0: at its leader. */
export function writeItem(storeId = 0): MenuItem {
  const { cluster, region, regionId } = onScreen;
  const logged = listPeers(cluster, regionId).flatMap(({ entries }) => entries.slice(-cities.length).map((entry) => entry.description));
  const asked = contributions.activity.operations ?? cluster.operations.filter((o) => o.workloadClient === 0);
  const used = [...logged, ...asked.map((o) => formatRequest(o.request))].join();
  const [value] = cities.toSorted((a, b) => used.lastIndexOf(a) - used.lastIndexOf(b));
  const city = encodeText("city");
  const key = !region || containsKey(region.region, city) ? city : new Uint8Array([...region.region.start, ...encodeText("-city")]);
  const request = create(RaftCommandRequestSchema, {
    header: {},
    requests: [{ request: { case: "put", value: { key, value: encodeText(value) } } }],
  });
  return item(t("Write here"), formatRequest(request), propose(storeId, request));
}

/** null if no link has a fault. */
export function repairAction(): Action | null {
  const links = changedLinks(onScreen.config?.links ?? []);
  return links.length > 0 ? setLinks(links.map(({ from, to }) => ({ fromStore: BigInt(from), toStore: BigInt(to) }))) : null;
}

export function storeMenu(storeId: number): MenuItem[] {
  const { cluster, regionId, can, nowMicros } = onScreen;
  const store = cluster.stores.find(({ id }) => id === storeId);
  if (!store || contributions.of("awaitDevices")?.includes(storeId)) return [];
  return [
    ...processActions(cluster, store, regionId, can, nowMicros).filter(({ action }) => action),
    ...(can(Capability.PROPOSE) && store.up ? [writeItem(storeId)] : []),
    insideItem(() => (sharedSelection.opened = storeId)),
  ];
}
