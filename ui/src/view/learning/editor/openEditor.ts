/** The two ways into the editor: with the run on the stage, and with the open lesson. */
import { sayError, t } from "../../../i18n";
import { nameRevision } from "../../../lesson/editing/lessonEdits";
import { lessonFromRun } from "../../../lesson/fromRun/lessonFromRun";
import { withUnseenSimulation } from "../../../lesson/unseenSimulation";
import { editorRoute } from "../../../model/navigation/route";
import { learn } from "../lessons/learn.svelte";
import { router } from "../../session/navigation/router.svelte";
import { contributions } from "../../session/contributions.svelte";
import { extensions } from "../../session/extensions";
import { notices } from "../../session/notices.svelte";
import { onScreen } from "../../session/onScreen.svelte";
import { playback } from "../../session/playback";
import { runs } from "../../session/runs";
import { drafts } from "./drafts.svelte";

let making = new AbortController();

/** What the playground has besides the run on the stage. */
function otherRuns(): string[] {
  if (contributions.of("compared")) return [t("The lesson has only one of the two runs that you compared.")];
  return runs.shownBranches.length > 1 ? [t("The lesson has only the branch that was on the stage.")] : [];
}

export async function makeLesson(): Promise<void> {
  if (extensions.isHeld()) return;
  making.abort();
  const own = (making = new AbortController());
  const { signal } = own;
  onScreen.signal.addEventListener("abort", () => own.abort(), { signal });
  playback.pause();
  const others = otherRuns();
  const notice = notices.inform(() => t("Making a lesson from this run…"), { label: () => t("Cancel"), run: () => own.abort() });
  try {
    const run = await runs.exportRun();
    if (!run) throw new Error(t("The simulation is not running."));
    const { text, leftOut } = await withUnseenSimulation((cluster) => lessonFromRun(run, cluster, signal), signal);
    await drafts.begin(text, [...leftOut, ...others]);
    if (!signal.aborted) await router.navigate(editorRoute());
  } catch (error) {
    if (!signal.aborted) notices.error(() => t("No lesson could be made. {reason}", { reason: sayError(error) }));
  } finally {
    notices.dismiss(notice);
  }
}

/** The copy names the revision that it is written for, so that a later one says that it may go differently. */
export async function editOpenLesson(): Promise<void> {
  if (extensions.isHeld()) return;
  const revision = onScreen.config?.revision;
  const text = learn.source.replace(/\r\n?/g, "\n");
  const { signal } = onScreen;
  await drafts.begin(revision === undefined ? text : nameRevision(text, revision));
  if (!signal.aborted) await router.navigate(editorRoute(learn.player?.target));
}
