/** Opens a lesson, a recording, a run or logs, wherever they were chosen, dropped or pasted. */
import { t } from "../../../i18n";
import type { Route } from "../../../model/navigation/route";
import { asLesson, droppedFiles, pastedFile, type Dropped } from "../../../source/files/chosenFiles";
import { addFiles } from "../../../source/files/keptFiles";
import type { ActivityTraits } from "../activity";
import { contributions } from "../contributions.svelte";
import { notices } from "../notices.svelte";
import { router } from "./router.svelte";

/** Resolves with a sentence if they cannot be opened. quiet: the caller shows it. */
export function openFiles(files: readonly File[], quiet = false): Promise<string> {
  const lesson = asLesson(files);
  const file = addFiles(lesson ?? files);
  const route: Route = lesson ? { kind: "learn", name: "", step: 0, file } : { kind: "recording", file, cluster: 0 };
  return router.navigate(route, { quiet });
}

/** Resolves with whether the activity has taken the files. Saved work is the user's own wherever it is dropped. */
async function offer(activity: ActivityTraits, files: readonly File[]): Promise<boolean> {
  if (!activity.receive) return false;
  const { readSavedFile } = await import("../../../source/files/savedFile");
  const isWork = files.length === 1 && (await readSavedFile(files[0], [])).kind === "work";
  return !isWork && activity.receive(files);
}

/** Opens pasted text, or dropped files and folders. signal: the user has moved on. */
export async function openGiven(given: string | readonly Dropped[], signal: AbortSignal): Promise<void> {
  const files = typeof given === "string" ? [pastedFile(given)] : await droppedFiles(given);
  const { target } = router;
  // They are meant for the grading that is still loading.
  if (target !== router.route && target.kind === "learn" && target.tool === "grade") await router.settled;
  else if (signal.aborted) return;
  if (files.length === 0) return void notices.error(() => t("That folder has no files."));
  const isTaken = await offer(contributions.activity, files).catch(() => false);
  if (!isTaken && !signal.aborted) await openFiles(files);
}
