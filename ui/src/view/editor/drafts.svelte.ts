/**
 * The lessons that the user is writing. They stay in this browser. A new one never replaces one
 * that the user has changed, and each has its own entry, so two tabs cannot overwrite each other's.
 */
import { draftKeyPrefix, sharedStorage, tabStorage } from "../../source/storage";

/** Which draft this tab has open. */
const openKey = "raftplay.openDraft";

export interface Draft {
  readonly key: string;
  readonly text: string;
  /** What the lesson lacks of the run from which it was made, a sentence each. */
  readonly leftOut: readonly string[];
  /** The user has changed it. Any other draft can be made again. */
  readonly isEdited: boolean;
  readonly savedMillis: number;
}

function readDraft(key: string): Draft | null {
  const { text, leftOut, isEdited, savedMillis } = sharedStorage.json<Draft>(key);
  if (typeof text !== "string") return null;
  const sentences = Array.isArray(leftOut) ? leftOut.map(String) : [];
  return { key, text, leftOut: sentences, isEdited: isEdited === true, savedMillis: Number(savedMillis) || 0 };
}

class Drafts {
  open = $state.raw<Draft | null>(readDraft(tabStorage.get(openKey)) ?? this.list()[0] ?? null);
  /** False if the browser has refused to store the open draft. */
  isStored = $state(true);

  constructor() {
    // Another tab has changed the same draft.
    addEventListener("storage", ({ key }) => {
      if (key && key === this.open?.key) this.open = readDraft(key) ?? this.open;
    });
    addEventListener("beforeunload", (event) => {
      if (!this.isStored && this.open?.isEdited) event.preventDefault();
    });
  }

  /** All that are stored, newest first. */
  list(): Draft[] {
    const keys = sharedStorage.keys().filter((key) => key.startsWith(draftKeyPrefix));
    return keys.flatMap((key) => readDraft(key) ?? []).sort((a, b) => b.savedMillis - a.savedMillis);
  }

  /** Opens a new draft, or the one that has this text already. */
  begin(text: string, leftOut: readonly string[] = []): void {
    const stored = this.list();
    const same = stored.find((draft) => draft.text === text);
    for (const draft of stored) if (!draft.isEdited && draft !== same) this.remove(draft);
    const key = draftKeyPrefix + Math.random().toString(36).slice(2);
    this.show(same ?? { key, text, leftOut, isEdited: false, savedMillis: 0 });
  }

  show(draft: Draft): void {
    const { key, ...stored } = { ...draft, savedMillis: Date.now() };
    this.open = { key, ...stored };
    this.isStored = sharedStorage.set(key, JSON.stringify(stored));
    tabStorage.set(openKey, key);
  }

  change(changed: Partial<Pick<Draft, "text" | "leftOut">>): void {
    if (this.open) this.show({ ...this.open, ...changed, isEdited: true });
  }

  remove({ key }: Draft): void {
    sharedStorage.set(key, "");
  }
}

export const drafts = new Drafts();
