/** Which lessons are finished, and where the reader stopped, remembered in this browser. */
import { sharedStorage } from "./storage";

const storageKey = "raftplay.lessons";

export interface Progress {
  readonly finished: readonly string[];
  /** The lessons with a task whose solution the reader has been shown. */
  readonly seen: readonly string[];
  /** The lesson and the step, from 0, at which the reader stopped. */
  readonly at: { readonly name: string; readonly step: number } | null;
}

export const loadProgress = (): Progress => readProgress(sharedStorage.json<Progress>(storageKey));

/** Leaves out what is not valid. */
export function readProgress({ finished, seen, at }: Partial<Progress>): Progress {
  const names = (list: unknown): string[] => (Array.isArray(list) ? list.filter((name) => typeof name === "string") : []);
  return {
    finished: names(finished),
    seen: names(seen),
    at: typeof at?.name === "string" && Number.isInteger(at.step) ? { name: at.name, step: at.step } : null,
  };
}

/** Adds to what all tabs have saved, and returns the result. known: what this tab knows, in case the browser stores nothing. */
export function saveProgress(known: Progress, changed: Partial<Progress>): Progress {
  const stored = sharedStorage.get(storageKey) ? loadProgress() : known;
  const joined = (list: "finished" | "seen"): string[] => [...new Set([...stored[list], ...(changed[list] ?? [])])];
  const progress = { ...stored, ...changed, finished: joined("finished"), seen: joined("seen") };
  sharedStorage.set(storageKey, JSON.stringify(progress));
  return progress;
}
