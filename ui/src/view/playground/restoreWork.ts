/** Adds the work in a file to the user's own, and shows what has come. */
import { t, tn, type Wording } from "../../i18n";
import { ownRun } from "../../model/navigation/route";
import { joinSentences } from "../../model/words/format";
import { describeProblem } from "../../source/files/fileProblem";
import type { SavedFile } from "../../source/files/savedFile";
import { decodeText } from "../../source/files/savedText";
import { restoreWorkFile } from "../../source/work/workFile";
import { dialogs } from "../session/dialogs.svelte";
import { router, type Place } from "../session/navigation/router.svelte";
import { notices } from "../session/notices.svelte";
import { findPlayground } from "./playground.svelte";

export async function restoreWork(file: string, { problem, content }: SavedFile): Promise<Place | Wording> {
  if (problem) return () => describeProblem(file, problem);
  const restored = await restoreWorkFile(decodeText(content));
  if (restored === "newer") return () => t("{file} was saved by a newer raftplay, so nothing of it was added.", { file });
  if (restored === "damaged") return () => t("{file} is incomplete or damaged, so nothing of it was added.", { file });
  const { entries, added } = restored;
  const [onlyRun] = entries.length === 1 && entries[0].kind === "run" ? entries : [];
  const place = await findPlayground(onlyRun ? { ...ownRun, run: onlyRun.id } : router.playground);
  if (typeof place === "function" || onlyRun) return place;
  const sentence = (): string =>
    joinSentences([
      added > 0 && tn(added, "{count} piece of work was added from the file.", "{count} pieces of work were added from the file."),
      added === 0 && t("This browser already has all the work in the file."),
      entries.some(({ kind }) => kind !== "run" && kind !== "class") &&
        t("Drafts, homework and gradings are under Learn, and an attempt comes back when you open its lesson."),
    ]);
  const arrived = (): void => {
    notices.inform(sentence);
    dialogs.yourRuns = entries.some(({ kind }) => kind === "run" || kind === "class");
  };
  return { ...place, arrived };
}
