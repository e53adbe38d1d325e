/** The drafts of lessons in this browser. Each has its own entry, so two tabs cannot overwrite each other's. */
import { sharedStorage } from "./storage";

const keyPrefix = "raftplay.draft.";

export interface Draft {
  readonly key: string;
  readonly text: string;
  /** What the lesson lacks of the run from which it was made, a sentence each. */
  readonly leftOut: readonly string[];
  /** The user has changed it. Any other draft can be made again. */
  readonly isEdited: boolean;
  readonly savedMillis: number;
}

export const newDraftKey = (): string => keyPrefix + Math.random().toString(36).slice(2);

export function readDraft(key: string): Draft | null {
  const { text, leftOut, isEdited, savedMillis } = sharedStorage.json<Draft>(key);
  if (typeof text !== "string") return null;
  const sentences = Array.isArray(leftOut) ? leftOut.map(String) : [];
  return { key, text, leftOut: sentences, isEdited: isEdited === true, savedMillis: Number(savedMillis) || 0 };
}

/** Newest first. */
export function listDrafts(): Draft[] {
  const keys = sharedStorage.keys().filter((key) => key.startsWith(keyPrefix));
  return keys.flatMap((key) => readDraft(key) ?? []).sort((a, b) => b.savedMillis - a.savedMillis);
}

/** Reports whether the browser has stored it. */
export function storeDraft({ key, ...stored }: Draft): boolean {
  return sharedStorage.set(key, JSON.stringify(stored));
}

export function deleteDraft({ key }: Draft): void {
  sharedStorage.set(key, "");
}
