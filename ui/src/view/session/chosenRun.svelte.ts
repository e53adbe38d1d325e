/**
 * The run that `commands` reaches. It is the one on the screen, unless the user compares two runs
 * and has chosen the other one. A control reads here whatever goes into its action.
 */
import { listRegions } from "../../model/state/regions";
import type { Config } from "../../pb/sessionpb/v1/run_pb";
import type { RunChoice } from "./activity";
import { current } from "./current.svelte";
import { onScreen } from "./onScreen.svelte";

class ChosenRun {
  readonly #other = $derived(current.last("otherRun"));
  readonly choice = $derived(this.#other?.choice ?? "this");
  readonly isOther = $derived(this.choice === "other");
  /** What the other run shows, whether or not it is chosen. */
  readonly otherState = $derived(this.#other?.state);
  readonly cluster = $derived(this.isOther ? this.#other!.state.cluster : onScreen.cluster);
  readonly eventLog = $derived(this.isOther ? this.#other!.state.eventLog : onScreen.eventLog);
  readonly regions = $derived(this.isOther ? listRegions(this.cluster) : onScreen.regions);
  readonly balance = $derived(this.isOther ? this.cluster.balance : onScreen.balance);
  readonly config = $derived(this.cluster.config);

  choose(run: RunChoice): void {
    if (this.#other) this.#other.choice = run;
  }

  /** The settings of each run that is reached. */
  get configs(): (Config | null)[] {
    const isBoth = this.choice === "both";
    return isBoth ? [this.config, this.#other!.state.cluster.config] : [this.config];
  }
}

export const chosenRun = new ChosenRun();
