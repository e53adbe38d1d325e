/** A grading as an activity: its table, the answers to one question, or one attempt on the stage. */
import { t, type Wording } from "../../../i18n";
import { exercisesOf } from "../../../lesson/homework/exercises";
import { findHandIns, type Received } from "../../../lesson/homework/findHandIns";
import { parseLesson } from "../../../lesson/parseLesson";
import type { Route } from "../../../model/navigation/route";
import { asLesson } from "../../../source/files/chosenFiles";
import type { Activity } from "../../session/activity";
import { router, type Place } from "../../session/navigation/router.svelte";
import { notices } from "../../session/notices.svelte";
import { handInActivity } from "../lessons/handInActivity";
import { addHandIns, gradingRoute } from "./addHandIns";
import GradedAttempt from "./GradedAttempt.svelte";
import GradeTable from "./GradeTable.svelte";
import { Grading, keepGrading, shownGrading } from "./grading.svelte";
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

/** Opens the grading of a lesson, and adds some hand-ins to it. */
export async function gradeLesson(source: string, received: readonly Received[] = []): Promise<void> {
  const lesson = parseLesson(source);
  const [mistake] = lesson.mistakes;
  if (lesson.isHomework) return void notices.error(() => t("This is the students’ version, which has no answers. Open your own lesson to grade."));
  if (mistake) return void notices.error(() => t("Your lesson still has a mistake in line {line}: {mistake}", { line: mistake.line, mistake: mistake.sentence }));
  if (exercisesOf(lesson).length === 0) return void notices.error(() => t("This lesson has no question and no task, so there is nothing to hand in."));
  const grading = await Grading.open(await keepGrading(source));
  if (!grading) return;
  await router.navigate(gradingRoute(grading));
  if (received.length > 0) await addHandIns(grading, received);
}

/** Resolves with whether some files are hand-ins. If so, a lesson grades them. */
export async function gradeFiles(files: readonly File[], source: string): Promise<boolean> {
  const received = await findHandIns(files);
  const hasHandIns = received.some(({ link }) => link);
  if (hasHandIns) await gradeLesson(source, received);
  return hasHandIns;
}
