/** What a student has handed in, as an activity: the student's run, with the task and a verdict beside it. */
import { sayError, t, type Wording } from "../../../i18n";
import { decodeHandIn } from "../../../lesson/handIn/handInLink";
import type { Route } from "../../../model/navigation/route";
import { Simulation } from "../../../source/simulation/simulation";
import { StateViewer } from "../../../source/stateViewer";
import type { Place } from "../../session/navigation/router.svelte";
import { noFocus, type Activity } from "../../session/activity";
import HandInCard from "./HandInCard.svelte";
import { shownHandIn } from "./shownHandIn.svelte";

export async function findHandIn(route: Route & { kind: "solution" }): Promise<Place | Wording> {
  const handIn = await decodeHandIn(route.link).catch((error: Error) => error);
  if (handIn instanceof Error) return () => sayError(handIn);
  const viewer = new StateViewer();
  const source = new Simulation(viewer);
  const activity: Activity = {
    viewer,
    source,
    get title() {
      return t("A student’s solution");
    },
    get card() {
      return { component: HandInCard, label: t("A student’s solution") };
    },
    focus: { ...noFocus, panels: new Set(["timeline", "logs", "details", "events", "checks"]) },
    // The verdict beside the stage would no longer be about the run on it.
    admit: () => () => t("This is a student’s solution, so you can only watch it."),
    enter(signal) {
      source.start();
      signal.addEventListener("abort", () => source.stop());
      void shownHandIn.open(handIn, signal);
    },
  };
  return { route, activity };
}
