/** Which lessons are finished, and where the reader stopped, remembered in this browser. */
import { sharedStorage } from "../../source/storage";

const storageKey = "raftplay.lessons";

export interface Progress {
  readonly finished: readonly string[];
  /** The lesson and the step, from 0, at which the reader stopped. */
  readonly at: { readonly name: string; readonly step: number } | null;
}

export function loadProgress(): Progress {
  const { finished, at } = sharedStorage.json<Progress>(storageKey);
  return {
    finished: Array.isArray(finished) ? finished.filter((name) => typeof name === "string") : [],
    at: typeof at?.name === "string" && Number.isInteger(at.step) ? { name: at.name, step: at.step } : null,
  };
}

export function saveProgress(progress: Progress): void {
  sharedStorage.set(storageKey, JSON.stringify(progress));
}
