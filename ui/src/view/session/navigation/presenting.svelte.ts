/** Whether the page is in Present. The address says so too, so that it survives a reload. */
import { contributions } from "../contributions.svelte";
import { address } from "./address";
import { onScreen } from "../onScreen.svelte";

class Presenting {
  #isWanted = $state(address.presents());
  /** The list of lessons has no picture, and stays as it is. Captions need more than messages show. */
  readonly isPossible = $derived(contributions.activity.card?.layout !== "alone" && !onScreen.isInferred);
  readonly isOn = $derived(this.#isWanted && this.isPossible);

  /** The slide also has the rule that a store follows. */
  showsRule = $state(false);

  constructor() {
    address.onChange(() => address.presents() !== this.#isWanted && address.setPresents(this.#isWanted));
    // In full screen, the browser keeps Escape for itself.
    document.addEventListener("fullscreenchange", () => document.fullscreenElement ?? this.leave());
  }

  enter(): void {
    if (!this.isPossible) return;
    address.setPresents((this.#isWanted = true));
    document.documentElement.requestFullscreen?.().catch(() => {});
  }

  leave(): void {
    address.setPresents((this.#isWanted = false));
    if (document.fullscreenElement) document.exitFullscreen().catch(() => {});
  }
}

export const presenting = new Presenting();
