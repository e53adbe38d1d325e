/** Moves the drafts that 0.4 has kept in localStorage, and the attempts that it has kept in a tab's sessionStorage, to the user's work. */
import { hashText } from "./hashText";
import { sharedStorage, tabStorage } from "../source/storage";
import type { Entry } from "../source/work/database";
import { copyId, Item, storageState } from "../source/work/work";

/** These keys in sessionStorage have the id of what the tab has open. */
export const openDraftKey = "raftplay.openDraft";
export const openAttemptKey = "raftplay.openAttempt";

const draftPrefix = "raftplay.draft.";
const solutionPrefix = "raftplay.solution.";
const attemptKey = "raftplay.attempt";

/** How 0.4 has named a task: by the hash of its lesson's text, and its step. */
export const oldTaskId = (lessonHash: string, step: number): string => `${lessonHash}.${step}`;

let migrated: Promise<void> | null = null;

/** Only the first call of a page does anything. What cannot be saved stays where it is, and the next page tries again. */
export function migrateLessonWork(): Promise<void> {
  return (migrated ??= (async () => {
    for (const key of sharedStorage.keys()) if (key.startsWith(draftPrefix)) await migrateDraft(key);
    // An open attempt that has solved its task is also among the solutions, and must be saved as one.
    for (const key of tabStorage.keys()) if (key.startsWith(solutionPrefix)) await migrateAttempt(key);
    await migrateAttempt(attemptKey);
  })());
}

async function migrateDraft(key: string): Promise<void> {
  const { text, leftOut, savedMillis } = sharedStorage.json<{ text: string; leftOut: string[]; savedMillis: number }>(key);
  if (typeof text !== "string") return;
  // A tab of 0.4 may still be open, and store another version under the same key.
  const id = copyId(key.slice(draftPrefix.length), hashText(text));
  if (tabStorage.get(openDraftKey) === key) tabStorage.set(openDraftKey, id);
  const changedMillis = Number.isSafeInteger(savedMillis) ? savedMillis! : Date.now();
  await move(sharedStorage, key, { kind: "draft", id, value: { text, leftOut, isEdited: true }, changedMillis });
}

async function migrateAttempt(key: string): Promise<void> {
  const { lesson, step, run, start, hints } = tabStorage.json<{ lesson: string; step: number; run: string; start: string; hints: number }>(
    key,
  );
  if (typeof lesson !== "string" || typeof step !== "number") return;
  const id = copyId(oldTaskId(lesson, step), hashText(tabStorage.get(key)));
  const isSolved = key !== attemptKey;
  if (!isSolved) tabStorage.set(openAttemptKey, id);
  await move(tabStorage, key, { kind: "attempt", id, value: { run, start, hints, isSolved }, changedMillis: Date.now() });
}

async function move(
  from: typeof tabStorage,
  key: string,
  { kind, id, ...version }: Omit<Entry, "isWork" | "stamp" | "savedMillis">,
): Promise<void> {
  const text = from.get(key);
  if (!(await Item.open(kind, id))) await new Item(kind, id).put({ ...version, isWork: true });
  const isSaved = storageState() !== "full" && storageState() !== "refused";
  if (isSaved && from.get(key) === text) from.set(key, "");
}
