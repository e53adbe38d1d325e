/** Which violation the banner shows, and which ones the user has dismissed. */
import type { Violation } from "../../../model/state/state";
import { contributions } from "../../session/contributions.svelte";
import { onScreen } from "../../session/onScreen.svelte";
import { playback } from "../../session/playback";
import { showRegion } from "../../session/showRegion";
import { sharedSelection } from "../../session/sharedSelection.svelte";

class ShownViolation {
  /** The entries that a lesson's step is about. */
  readonly #entries = $derived([...contributions.focus.named, ...contributions.focus.pointsAt].flatMap((part) => (part.kind === "entry" ? [part.index] : [])));
  /** The violation that the user has turned to, and the step of a lesson at which that was. */
  #chosen = $state.raw<{ readonly index: number; readonly step: unknown } | null>(null);
  /** A check that reports its first violation opens the banner again. */
  #checksDismissed = $state.raw<ReadonlySet<string>>(new Set());

  violations = $derived(onScreen.checkResults.violations);
  /** The violation's index in the list. A lesson shows the one about the entry that its step names, or else the newest. */
  readonly index = $derived.by(() => {
    if (this.#chosen?.step === contributions.focus.step) return this.#chosen.index;
    if (!contributions.focus.step) return 0;
    const named = this.violations.findIndex((v) => this.#entries.includes(v.index));
    return named >= 0 ? named : Math.max(0, this.violations.length - 1);
  });
  /** A step is still on its way to the entry that it points at, and an earlier violation would contradict its text. */
  readonly #early = $derived(onScreen.playing && contributions.focus.pointsAt.some(({ kind }) => kind === "entry") && !this.violations.some((v) => this.#entries.includes(v.index)));
  open = $derived(!this.#early && this.violations.some((v) => !this.#checksDismissed.has(v.check)));
  current = $derived<Violation | undefined>(this.violations[Math.min(this.index, this.violations.length - 1)]);

  next(by: number): void {
    const total = this.violations.length;
    this.#chosen = { index: (Math.min(this.index, total - 1) + by + total) % total, step: contributions.focus.step };
  }

  dismiss(): void {
    this.#checksDismissed = new Set(this.violations.map((v) => v.check));
  }

  showAgain(): void {
    this.#checksDismissed = new Set();
  }

  /** Called when another run starts. */
  reset(): void {
    this.#chosen = null;
    this.#checksDismissed = new Set();
  }

  /** Goes to an event related to the violation and selects it. */
  goTo(violation: Violation, seq: number): void {
    if (violation.regionId > 0) showRegion(violation.regionId);
    sharedSelection.select({ kind: "event", seq });
    void playback.seek(seq);
  }
}

export const shownViolation = new ShownViolation();

const noStores: readonly number[] = [];

/** The stores that the shown violation names. */
export function violatingStores(): readonly number[] {
  return shownViolation.open ? (shownViolation.current?.storeIds ?? noStores) : noStores;
}
