import type { Action } from "../actions/builders";

/** A command that acts on the cluster itself, with the sentence that confirms it. */
export interface FaultCommand {
  readonly kind: "act";
  readonly action: Action;
  /** Further actions to send after the first. */
  readonly followUps: readonly Action[];
  readonly description: string;
}

export function newFaultCommand(action: Action, description: string, ...followUps: readonly Action[]): FaultCommand {
  return { kind: "act", action, followUps, description };
}
