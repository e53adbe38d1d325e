/** What the page knows of Step and Back. Any panel may read it; step/stepper.svelte.ts does the work, and is loaded on first use. */
import { contributions } from "./contributions.svelte";

export type Direction = "forward" | "back";

export interface StepProgress {
  /** A press is being carried out, or the page still shows what it has led to. */
  readonly isCurrent: boolean;
  /** The picture is on its way to a moment. */
  readonly isMoving: boolean;
  /** Why Step shows nothing new, in a sentence; "" if it does. */
  readonly standstill: string;
  /** What the latest step has shown; "" once the page shows another instant. */
  readonly sentence: string;
  cancel(): void;
}

/** The picture plays up to an event, at a speed in millionths of real time. */
export interface Motion {
  readonly untilSeq: number;
  readonly speedPpm: number;
}

/** A part of the way to a moment. */
interface PlayedLeg {
  readonly from: { readonly seq: number; readonly micros: number };
  /** Undefined for a jump. */
  readonly motion?: Motion;
}

class Stepping {
  /** What Step, or Forward in Present, is playing. */
  leg: PlayedLeg | null = null;
  progress = $state.raw<StepProgress | null>(null);
  /** The presses that have not begun yet, oldest first. */
  readonly presses: Direction[] = [];

  /** A lesson has its own Back and Next, and a class follows its teacher. */
  readonly isOffered = $derived(!contributions.activity.guided && !contributions.of("follows"));
  readonly isMoving = $derived(this.progress?.isMoving ?? false);
  readonly standstill = $derived(this.progress?.standstill ?? "");
  /** The sentence of a step takes the place of a live cluster's health, but not of the difference between two runs. */
  readonly replacesHeadline = $derived(this.progress?.isCurrent === true && !contributions.of("compared"));

  /** Another control takes over. The picture stays where it is. */
  cancel(): void {
    this.presses.length = 0;
    this.progress?.cancel();
  }
}

export const stepping = new Stepping();
