/** Lets a view follow the user's stored work. */
import { createSubscriber } from "svelte/reactivity";
import { hasFailedChanges, onWorkChanged, storageState, type StorageState } from "../../source/work/work";

/** A view that calls this is updated when this tab changes some work, and when the user returns from a tab that may have done so. */
export const followWork = createSubscriber((update) => {
  const stop = onWorkChanged(update);
  addEventListener("focus", update);
  return () => {
    stop();
    removeEventListener("focus", update);
  };
});

export function shownStorageState(): StorageState {
  followWork();
  return storageState();
}

/** The user has changed something, and the browser has failed to store it. */
export function hasUnsavedWork(): boolean {
  followWork();
  return hasFailedChanges();
}
