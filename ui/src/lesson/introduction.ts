/**
 * The introduction is a lesson in which the reader only presses buttons and stores. The build plays it and parses its texts
 * (tools/lessons/introduction.ts), so a first visit needs neither the core nor the code for lessons. See docs/decisions/first-load.md.
 */
import type { LinkedNode } from "./mentions";

/** The name of its lesson. */
export const firstMinute = "first-minute";

/** The lesson of the course that a reader has done with it, and the one that follows. */
export const coveredLesson = "01-leader-crashes";
export const followingLesson = "02-write-done";

export type Words = readonly LinkedNode[];

export interface IntroductionStep {
  /** The first paragraph of its text, and the second, which may be empty. */
  readonly headline: Words;
  readonly detail: Words;
  /** The words on the button that leads on; empty: "Next". */
  readonly button: string;
  /** The store that the button names; 0 for none. A click on it presses the button. */
  readonly buttonStoreId: number;
  /** It is answered by a click on a store. */
  readonly question?: { readonly text: Words; readonly answers: readonly StoreAnswer[] };
}

export interface StoreAnswer {
  readonly storeId: number;
  readonly right: boolean;
  readonly feedback: Words;
}

export interface IntroductionTexts {
  readonly title: string;
  readonly steps: readonly IntroductionStep[];
}
