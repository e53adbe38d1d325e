/** A grading as an activity: its table, the answers to one question, or one attempt on the stage. */
import { t, type Wording } from "../../../i18n";
import { findHandIns } from "../../../lesson/homework/findHandIns";
import type { Route } from "../../../model/navigation/route";
import { asLesson } from "../../../source/files/chosenFiles";
import type { Activity } from "../../session/activity";
import type { Place } from "../../session/navigation/router.svelte";
import { handInActivity } from "./handInActivity";
import { addHandIns, gradingRoute } from "./addHandIns";
import GradedAttempt from "./GradedAttempt.svelte";
import GradeTable from "./GradeTable.svelte";
import { Grading, shownGrading } from "./grading.svelte";
import QuestionAnswers from "./QuestionAnswers.svelte";

export async function findGrading(route: Route & { kind: "learn" }): Promise<Place | Wording> {
  const grading = await Grading.open(route.name);
  if (!grading) return () => t("This browser has no such grading. Open your lesson, and choose “Share” and “Grade hand-ins”.");
  const { exercises } = grading.key;
  const row = route.step > 0 ? grading.rows.at(Math.floor((route.step - 1) / exercises.length)) : undefined;
  const exercise = row?.cells.length ? exercises[(route.step - 1) % exercises.length] : undefined;
  const isOnStage = exercise?.kind === "task";
  const component = isOnStage ? GradedAttempt : exercise ? QuestionAnswers : GradeTable;
  const watching = handInActivity();
  const activity: Activity = {
    ...watching,
    get title() {
      return t("Grading");
    },
    get card() {
      return { component, label: t("Grading"), layout: isOnStage ? undefined : "alone" } as const;
    },
    async receive(files) {
      const received = await findHandIns(files, () => (grading.filesRead = (grading.filesRead ?? 0) + 1));
      const isLesson = asLesson(files) && !received.some(({ link }) => link);
      if (!isLesson) await addHandIns(grading, received);
      grading.filesRead = null;
      return !isLesson;
    },
    enter(signal) {
      Object.assign(shownGrading, { grading, cell: exercise ? route.step : 0 });
      if (isOnStage) watching.enter(signal);
    },
  };
  return { route: exercise ? route : gradingRoute(grading), activity };
}
