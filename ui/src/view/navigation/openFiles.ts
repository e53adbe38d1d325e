/** Opens a lesson, a recording, a run or logs, wherever they were chosen or dropped. */
import type { Route } from "../../model/route";
import { addFiles } from "../../source/files/keptFiles";
import { session } from "../session/session.svelte";
import { router } from "./router.svelte";

/** Notepad adds .txt. */
export const isLessonFile = ({ name }: File): boolean => /\.(md|markdown)(\.txt)?$/i.test(name);

/** Resolves with a sentence if they cannot be opened. quiet: the caller shows it. */
export function openFiles(files: readonly File[], quiet = false): Promise<string> {
  const file = addFiles(files);
  session.contributed("filesOpened")?.(file);
  const route: Route = files.some(isLessonFile) ? { kind: "learn", name: "", step: 0, file } : { kind: "recording", file, cluster: 0 };
  return router.navigate(route, { quiet });
}
