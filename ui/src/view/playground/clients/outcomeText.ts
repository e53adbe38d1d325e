/** What has come of the user's latest step or action. */
import { t } from "../../../i18n";
import { describeOutcome } from "../../../model/words/outcome/outcome";
import { chosenRun } from "../../session/chosenRun.svelte";
import { contributions } from "../../session/contributions.svelte";
import { intervention, type RunIntervention } from "../../session/intervention.svelte";
import { onScreen } from "../../session/onScreen.svelte";
import { stepping } from "../../session/stepping.svelte";

const isStep = ({ what }: RunIntervention): boolean => typeof what === "string";

/** For the sentence above the stage; "" unless the user has just made a step. */
export function stepOutcome(): string {
  const { latest } = intervention;
  return latest && isStep(latest) ? describe(latest) : "";
}

/** For the command line. It also has a step's outcome if the stage has another sentence. */
export function actionOutcome(): string {
  const { latest } = intervention;
  if (!latest) return contributions.of("compared") ? (stepping.progress?.sentence ?? "") : "";
  // A lesson says for itself what happens, so the line only confirms an action that the picture has reached.
  if (contributions.activity.guided) return onScreen.seq < latest.throughSeq ? "" : (latest.words ?? "");
  return isStep(latest) && !contributions.of("headline") ? "" : describe(latest);
}

function describe(latest: RunIntervention): string {
  const run = latest.isOther ? chosenRun.otherState : onScreen;
  if (!run) return "";
  const { eventLog, cluster } = run;
  const outcome = describeOutcome(latest, { eventLog, cluster, regionId: onScreen.regionId });
  if (outcome && latest.isOther) return t("In the other run: {reason}", { reason: outcome });
  if (outcome && chosenRun.isOther) return t("In this run: {reason}", { reason: outcome });
  const awaitsLiveEvent = outcome === "" && !onScreen.isSimulated && !isStep(latest);
  if (!awaitsLiveEvent) return outcome ?? "";
  return onScreen.playing ? t("Done.") : t("Done. The picture is paused: press Step or Play to see it.");
}
