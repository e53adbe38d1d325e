/** For what adds to the activity, such as a class or a comparison, and for the controls that must ask it before they act. */
import type { Extension, Handlers } from "./activity";
import { current } from "./current.svelte";
import { notices } from "./notices.svelte";

/** current.extensions is a copy, because the end of an effect reads state as it was before. */
const used = new Set<Extension>();

export const extensions = {
  /** Adds to whatever the page shows, until the returned function is called. */
  use(extension: Extension): () => void {
    current.extensions = [...used.add(extension)];
    return () => used.delete(extension) && (current.extensions = [...used]);
  },

  handler: <Key extends keyof Handlers>(key: Key): Handlers[Key] => current.last(key),

  /** Reports whether the user has to stay with what the page shows, and says why. */
  isHeld(): boolean {
    const holds = current.last("holds");
    if (holds) notices.inform(holds);
    return Boolean(holds);
  },
};
