/** While the switch is on, it takes an ordinary action from time to time, unless the run is in its past. */
import { untrack } from "svelte";
import type { Action } from "../../../model/actions/builders";
import { drawNextAction, nextDueMicros } from "../../../model/actions/randomFaults";
import { commands } from "../../session/commands";
import { contributions } from "../../session/contributions.svelte";
import { extensions } from "../../session/extensions";
import { onScreen } from "../../session/onScreen.svelte";
import { playback } from "../../session/playback";
import { stepping } from "../../session/stepping.svelte";
import RandomFaultsBadge from "./RandomFaultsBadge.svelte";

const violation = "a check fails";

class RandomFaults {
  #end = $state.raw<(() => void) | null>(null);
  #isActing = false;

  readonly isOn = $derived(this.#end !== null);
  /** Two runs side by side would no longer have the same actions. */
  readonly isPossible = $derived(contributions.offersSearch && !contributions.of("compared") && !contributions.of("holds"));

  readonly #doneCount = $derived((onScreen.status?.actions ?? 0) - (onScreen.status?.actionsAhead ?? 0));
  readonly #branchId = $derived(onScreen.status?.branchId);
  /** The actions of the run up to the instant on the stage. */
  readonly done: readonly Action[] = $derived(
    onScreen.branches.find(({ id }) => id === this.#branchId)?.run?.actions.slice(0, this.#doneCount) ?? [],
  );

  async start(): Promise<void> {
    if (this.isOn || !this.isPossible) return;
    const { signal, runNumber } = onScreen;
    const conditions = contributions.activity.pauseConditions!;
    const wasWatched = conditions.list.some(({ text, once }) => text === violation && !once);
    const removeExtension = extensions.use({ badge: RandomFaultsBadge, atRest: () => this.#act() });
    const stopEffects = $effect.root(() => {
      $effect(() => {
        // The next run may be a scene, which these faults would spoil.
        if (!this.isPossible || onScreen.runNumber !== runNumber) return untrack(() => this.stop());
        const isPlaying = onScreen.playing && !stepping.isMoving;
        if (isPlaying && onScreen.nowMicros >= nextDueMicros(this.done, onScreen.cluster)) untrack(() => void this.#act());
      });
    });
    const stop = (): void => this.stop();
    signal.addEventListener("abort", stop);
    this.#end = () => {
      signal.removeEventListener("abort", stop);
      stopEffects();
      removeExtension();
      const watch = conditions.list.find(({ text, once }) => text === violation && !once);
      if (watch && !wasWatched) playback.removePauseCondition(watch.id);
    };
    await playback.pauseWhen(violation, false);
    if (this.isOn && !onScreen.playing) playback.play();
  }

  /** The faults that there are stay. */
  stop(): void {
    const end = this.#end;
    this.#end = null;
    end?.();
  }

  /** Reports whether it has acted. In the past, an action would begin a branch. Within a find, it would change the end. */
  async #act(): Promise<boolean> {
    const goal = contributions.of("goal");
    const isInFind = goal !== undefined && (onScreen.seq < goal.seq || onScreen.nowMicros < goal.micros);
    if (this.#isActing || onScreen.inPast || isInFind || onScreen.cluster.stores.length === 0) return false;
    this.#isActing = true;
    const hasActed = await commands.actUnasked(drawNextAction(this.done, onScreen.cluster, onScreen.regionId, Math.random));
    this.#isActing = false;
    return hasActed;
  }
}

export const randomFaults = new RandomFaults();
