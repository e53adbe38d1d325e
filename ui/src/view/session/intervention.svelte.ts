/** The user's latest step or action, whose outcome the page describes. */
import type { Intervention } from "../../model/words/outcome/outcome";
import { notices } from "./notices.svelte";

export interface RunIntervention extends Intervention {
  /** Its events are those of the other of two compared runs. */
  readonly isOther?: boolean;
}

class LatestIntervention {
  latest = $state.raw<RunIntervention | null>(null);
  /** forget replaces it, so that views drop their own messages about earlier commands, too. */
  generation = $state.raw({});

  /** The stage no longer shows what the user has done. */
  forget(): void {
    this.latest = null;
    this.generation = {};
  }

  /** The user has done something. null: a command, whose outcome the client shows. */
  note(latest: RunIntervention | null): void {
    this.latest = latest;
    notices.dismiss(notices.all.find((notice) => notice.isPassing));
  }
}

export const intervention = new LatestIntervention();
