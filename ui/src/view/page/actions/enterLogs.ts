import { dialogs } from "../../session/dialogs.svelte";
import { extensions } from "../../session/extensions";
import { onScreen } from "../../session/onScreen.svelte";

/** Opens the editor for given logs. fromStage: it begins with the logs on the stage. */
export function enterLogs(fromStage: boolean): void {
  const { config, hello } = onScreen;
  // Faults, clients and the number of stores belong to the run that ends.
  const settings = config && hello?.configDefault && { ...hello.configDefault, seed: config.seed, raft: config.raft, bugs: config.bugs };
  if (!extensions.isHeld()) dialogs.givenLogs = { fromStage, settings: settings ?? undefined };
}
