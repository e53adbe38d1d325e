/** Step and Back below the stage. They move like Forward and Back in Present, except that every press counts. */
import { untrack } from "svelte";
import { t } from "../../../i18n";
import { presenting } from "../navigation/presenting.svelte";
import { announcer, importanceMax } from "../announcer.svelte";
import { contributions } from "../contributions.svelte";
import { intervention } from "../intervention.svelte";
import { notices } from "../notices.svelte";
import { onScreen } from "../onScreen.svelte";
import { stepping, type StepProgress } from "../stepping.svelte";
import { nameFuture } from "./lookAhead";
import { MomentDeck, nameInstant } from "./momentDeck.svelte";
import { ShownMoment } from "./shownMoment.svelte";

class Stepper implements StepProgress {
  readonly #deck = new MomentDeck();
  readonly #shown = new ShownMoment();
  /** Ends the presses that are being carried out; null if there are none. */
  #work = $state.raw<AbortController | null>(null);
  #reachedInstant = $state("");

  readonly isMoving = $derived(this.#deck.isMoving);
  readonly standstill = $derived(this.#deck.standstill);
  readonly sentence = $derived.by(() => {
    const isThere = this.#reachedInstant !== "" && this.#reachedInstant === nameInstant();
    return this.standstill || (isThere ? this.#shown.caption : "");
  });
  readonly isCurrent = $derived(this.#work !== null || this.sentence !== "");

  takePresses(): void {
    const { presses } = stepping;
    if (presses.length === 0) return;
    if (!stepping.progress) this.#begin();
    if (this.#deck.isWaiting) {
      // Nothing has happened yet that a further Step could pass.
      const backAt = presses.indexOf("back");
      presses.splice(0, backAt < 0 ? presses.length : backAt);
      if (backAt >= 0) this.cancel();
    }
    if (this.#work) this.#deck.hurry();
    else void this.#carryOut();
  }

  cancel(): void {
    this.#work?.abort();
    this.#work = null;
    this.#reachedInstant = "";
    this.#deck.cancel();
  }

  async #carryOut(): Promise<void> {
    const { presses } = stepping;
    this.#work = new AbortController();
    const { signal } = this.#work;
    intervention.note(null);
    try {
      while (presses.length > 0 && !signal.aborted) {
        const isForward = presses.shift() === "forward";
        if (isForward && this.#deck.isAtEnd) continue;
        // In Present, the first Back would only take back that nothing happens.
        this.#deck.cancel();
        const moved = isForward ? this.#deck.forward() : this.#deck.back();
        if (presses.length > 0) this.#deck.hurry();
        await moved;
      }
    } finally {
      if (!signal.aborted) this.#work = null;
    }
    if (signal.aborted) return;
    this.#reachedInstant = nameInstant();
    // The result of a test has no sentence above its stage.
    if (this.#deck.isAtEnd && contributions.activity.card) notices.inform(() => t("Nothing more of note happens in this recording."));
  }

  /** From the first press until the buttons are gone, a copy of the simulation is kept ready. */
  #begin(): void {
    const { activity } = contributions;
    stepping.progress = this;
    const stopEffects = $effect.root(() => {
      const hasEnded = $derived(contributions.activity !== activity || !stepping.isOffered || presenting.isOn);
      const restingFuture = $derived(onScreen.playing || this.isMoving || hasEnded ? "" : nameFuture());
      $effect(() => {
        if (restingFuture) untrack(() => this.#deck.prepare());
      });
      $effect(() => {
        const { sentence } = this;
        if (sentence) untrack(() => announce(sentence));
      });
      $effect(() => {
        if (!hasEnded) return;
        untrack(() => this.#end());
        stopEffects();
      });
    });
  }

  #end(): void {
    stepping.cancel();
    stepping.progress = null;
    this.#deck.end();
  }
}

function announce(sentence: string): void {
  // In a scene, the sentence above the stage is a live region itself.
  const isNarrated = contributions.of("scene") && !contributions.of("headline");
  if (!isNarrated) announcer.announce(sentence, importanceMax);
}

export const stepper = new Stepper();
