/** The rules that were followed last, at the instant that the page shows. */
import { RuleReader, type RuleViewpoint, type Turn } from "../../../model/words/rules/ruleReader";
import { onScreen } from "../../session/onScreen.svelte";

/** After a longer jump, reading begins anew. */
const continuedEventsMax = 3_000;

export const ruleViewpoint = (): RuleViewpoint => ({ regionId: onScreen.regionId, isSimulated: onScreen.isSimulated });

export class ShownRules {
  #reader: RuleReader | null = null;
  #readerOf = "";

  /** The latest turn of each store, oldest first. */
  readonly turns: readonly Turn[] = $derived.by(() => {
    const { seq, run, runNumber, status } = onScreen;
    if (!run.events || seq > run.events.lastSeq) return [];
    const of = `${runNumber} ${status?.branchId} ${JSON.stringify(ruleViewpoint())}`;
    const ahead = seq - (this.#reader?.cluster.seq ?? 0);
    if (!this.#reader || of !== this.#readerOf || ahead < 0 || ahead > continuedEventsMax) {
      this.#reader = new RuleReader(run.events, seq, ruleViewpoint());
    }
    this.#readerOf = of;
    return this.#reader.readThrough(run.events, seq).keepLatestTurns();
  });
}
