/** The drafts of lessons in this browser. */
import { migrateLessonWork } from "./migrateLessonWork";
import type { Entry } from "../source/work/database";
import { listEntries } from "../source/work/work";

export interface Draft {
  readonly text: string;
  /** What the lesson lacks of the run from which it was made, a sentence each. */
  readonly leftOut: readonly string[];
  /** The user has changed it. Any other draft can be made again, so it is no work. */
  readonly isEdited: boolean;
}

/** Returns null for what is no draft. An entry may come from a file. */
export function readDraft({ value, isWork }: Entry): Draft | null {
  const { text, leftOut, isEdited } = (value ?? {}) as Partial<Draft>;
  if (typeof text !== "string") return null;
  const sentences = Array.isArray(leftOut) ? leftOut.filter((sentence) => typeof sentence === "string") : [];
  return { text, leftOut: sentences, isEdited: isWork || isEdited === true };
}

/** Newest first, without those that the user has deleted. */
export async function listDrafts(): Promise<Entry<Draft>[]> {
  await migrateLessonWork();
  return (await listEntries("draft")).flatMap((entry) => {
    const value = readDraft(entry);
    const isDeleted = value?.isEdited && !entry.isWork;
    return value && !isDeleted ? { ...entry, value } : [];
  });
}
