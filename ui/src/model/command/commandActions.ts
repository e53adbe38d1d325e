/** Turns a parsed command into the actions that carry it out. */
import { addStore, propose, setWorkloads, type Action } from "../actions/builders";
import { workloadsAfter } from "../actions/workloadSettings";
import { addressed } from "../state/commandRouting";
import type { Cluster } from "../state/state";
import type { ParsedCommand } from "./parseCommand";

/** regionSelected: the region of commands that name none and have no key. Commands that are no actions give an empty list. */
export function commandActions(parsed: ParsedCommand, cluster: Cluster, regionSelected: number): readonly Action[] {
  switch (parsed.kind) {
    case "act":
      return [parsed.action, ...parsed.followUps];
    case "clients":
      return [setWorkloads(workloadsAfter(parsed, cluster.config?.workloads ?? []))];
    case "propose": {
      const { storeId, regionId, request, addStores } = parsed;
      const added = Array.from({ length: addStores }, addStore);
      return [...added, propose(storeId, addressed(request, regionId, regionSelected))];
    }
    default:
      return [];
  }
}
