/** Writes an action as a command. */
import { create, equals } from "@bufbuild/protobuf";
import { ActionSchema, type Action } from "../../pb/sessionpb/v1/run_pb";
import { noCluster, type Cluster } from "../state/state";
import { commandActions } from "./commandActions";
import type { CommandDefinition } from "./definition";
import { definitions } from "./definitions";
import { storeWord, type CommandLimits } from "./limits";
import { parseCommand } from "./parseCommand";

/**
 * The shortest line that gives exactly this action, apart from its position in a run; "" if there
 * is none. limits must have the cluster as it was just before the action, because a command such
 * as loss changes one setting, while its action has them all.
 */
export function printAction(action: Action, limits: CommandLimits, among = definitions): string {
  const cluster = limits.cluster ?? noCluster;
  const wanted = create(ActionSchema, { action: action.action });
  const isExact = (line: string): boolean => {
    const actions = commandActions(parseCommand(line, limits), cluster, limits.regionSelected);
    return actions.length === 1 && equals(ActionSchema, actions[0], wanted);
  };
  const printFor = (named: Cluster): string | undefined => {
    const lines = among.flatMap((definition) => guessLines(definition, action, named));
    return lines.sort((a, b) => a.length - b.length).find(isExact);
  };
  // A store's name can be a word of the language, such as "others". Its number always works.
  const numbered = cluster.stores.map((store) => ({ ...store, name: "" }));
  return printFor(cluster) ?? printFor({ ...cluster, stores: numbered }) ?? "";
}

/** The lines that a command prints for an action, exact or not. */
export function guessLines({ print }: CommandDefinition, { action }: Action, cluster: Cluster): string[] {
  const lines = [print?.(action, cluster) || []].flat();
  if (action.case !== "propose") return lines;
  const { storeId, request } = action.value;
  const store = storeId > 0n ? `@${storeWord(storeId, cluster)} ` : "";
  const regionId = request?.header?.regionId;
  const addresses = regionId ? [store, `${store}#${regionId} `] : [store];
  return addresses.flatMap((address) => lines.map((line) => address + line));
}
