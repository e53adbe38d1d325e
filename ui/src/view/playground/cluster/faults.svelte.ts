/** The active faults of the chosen run, and their repair. */
import { listActiveFaults, type Fault } from "../../../model/actions/activeFaults";
import { heal } from "../../../model/actions/builders";
import type { Cluster } from "../../../model/state/state";
import { chosenRun } from "../../session/chosenRun.svelte";
import { commands } from "../../session/commands";
import { contributions } from "../../session/contributions.svelte";
import { onScreen } from "../../session/onScreen.svelte";

const faultsIn = (cluster: Cluster): readonly Fault[] => listActiveFaults(cluster, onScreen.nowMicros, onScreen.hello?.live !== undefined);

class ActiveFaults {
  readonly list: readonly Fault[] = $derived(faultsIn(chosenRun.cluster));
}

export const activeFaults = new ActiveFaults();

export const canRepair = (fault: Fault): boolean => !contributions.of("awaitDevices")?.includes(fault.storeId);

/** Another run is repaired only if it has the same fault. */
export async function repair({ description }: Fault): Promise<void> {
  const isSame = (fault: Fault): boolean => fault.description === description;
  await commands.actAsNeeded((cluster) => faultsIn(cluster).find(isSame)?.actions ?? []);
}

/**
 * Heal does not reset clock jumps, common network settings and messages held by the user, so these
 * are repaired one by one.
 */
export async function healAll(): Promise<void> {
  if ((await commands.act(heal())) === null) return;
  // A live cluster has none of these, and its picture may not show the healing yet.
  if (onScreen.hello?.live) return;
  const remainingIn = (cluster: Cluster): Fault[] => faultsIn(cluster).filter(canRepair);
  await commands.actAsNeeded((cluster) => remainingIn(cluster).flatMap(({ actions }) => actions));
}
