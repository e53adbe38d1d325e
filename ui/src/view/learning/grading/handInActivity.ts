/** What a student has handed in, as an activity: the student's run, with the task and a verdict beside it. */
import { t } from "../../../i18n";
import { decodeLink } from "../../../lesson/homework/gradebook";
import type { Route } from "../../../model/navigation/route";
import { Simulation } from "../../../source/simulation/simulation";
import { StateViewer } from "../../../source/stateViewer";
import type { Place } from "../../session/navigation/router.svelte";
import { noFocus, type Activity } from "../../session/activity";
import HandInCard from "./HandInCard.svelte";
import HandInNotice from "./HandInNotice.svelte";
import { ownTaskFor } from "./ownTask";
import { shownHandIn } from "./shownHandIn.svelte";

/** A stage on which an attempt can only be watched. */
export function handInActivity(): Activity {
  const viewer = new StateViewer();
  const source = new Simulation(viewer);
  return {
    viewer,
    source,
    title: "",
    focus: { ...noFocus, panels: new Set(["timeline", "logs", "details", "events", "checks"]) },
    // The verdict beside the stage would no longer be about the run on it.
    admit: () => () => t("This is a student’s solution, so you can only watch it."),
    enter(signal) {
      source.start();
      signal.addEventListener("abort", () => source.stop());
    },
  };
}

/** A link that cannot be read is a place too, so that the verdict on an earlier one does not stay. */
export async function findHandIn(route: Route & { kind: "solution" }): Promise<Place> {
  const handIn = await decodeLink(route.link);
  const isSolution = "attempt" in handIn;
  const watching = handInActivity();
  const activity: Activity = {
    ...watching,
    get title() {
      return isSolution ? t("A student’s solution") : t("A student’s hand-in");
    },
    get card() {
      return isSolution
        ? { component: HandInCard, label: this.title }
        : ({ component: HandInNotice, label: this.title, layout: "alone" } as const);
    },
    enter(signal) {
      if (!isSolution) return void (shownHandIn.other = { link: route.link, handIn });
      watching.enter(signal);
      void shownHandIn.open(
        ownTaskFor(handIn).then((own) => own ?? handIn),
        signal,
      );
    },
  };
  return { route, activity };
}
