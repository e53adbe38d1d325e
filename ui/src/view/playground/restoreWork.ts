/** Adds the work in a file to the user's own, and shows what has come. */
import { t, tn, type Wording } from "../../i18n";
import { lessonRoute, ownRun } from "../../model/navigation/route";
import { joinSentences } from "../../model/words/format";
import { describeProblem } from "../../source/files/fileProblem";
import type { SavedFile } from "../../source/files/savedFile";
import { decodeText } from "../../source/files/savedText";
import type { Entry } from "../../source/work/database";
import { restoreWorkFile } from "../../source/work/workFile";
import { dialogs } from "../session/dialogs.svelte";
import { router, type Place } from "../session/navigation/router.svelte";
import { notices } from "../session/notices.svelte";

export async function restoreWork(file: string, { problem, content }: SavedFile, signal: AbortSignal): Promise<Place | Wording> {
  if (problem) return () => describeProblem(file, problem);
  const restored = await restoreWorkFile(decodeText(content));
  if (restored === "newer") return () => t("{file} was saved by a newer raftplay, so nothing of it was added.", { file });
  if (restored === "damaged") return () => t("{file} is incomplete or damaged, so nothing of it was added.", { file });
  const { entries, added, hasOtherVersion } = restored;
  const [onlyRun] = entries.length === 1 && entries[0].kind === "run" ? entries : [];
  if (onlyRun) return router.find({ ...ownRun, run: onlyRun.id }, signal);
  const isUnderYourRuns = ({ kind }: Entry): boolean => kind === "run" || kind === "class";
  const hasRuns = entries.some(isUnderYourRuns);
  const hasLessonWork = !entries.every(isUnderYourRuns);
  const place = await router.find(hasRuns ? router.playground : lessonRoute(), signal);
  if (typeof place === "function") return place;
  const sentence = (): string =>
    joinSentences([
      added > 0 && tn(added, "{count} piece of work was added from the file.", "{count} pieces of work were added from the file."),
      added === 0 && t("This browser already has all the work in the file."),
      hasOtherVersion && t("Where this browser had another version, it now has both."),
      hasLessonWork && t("Drafts, homework and gradings are under Learn, and an attempt comes back when you open its lesson."),
    ]);
  const arrived = (): void => {
    notices.inform(sentence);
    dialogs.yourRuns = hasRuns;
  };
  return { ...place, arrived };
}
