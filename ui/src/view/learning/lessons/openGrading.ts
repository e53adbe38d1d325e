/** The ways from a teacher's lesson to its grading. */
import { t } from "../../../i18n";
import { exercisesOf, titleOf, type Exercise } from "../../../lesson/homework/exercises";
import type { Received } from "../../../lesson/homework/findHandIns";
import { listGradings, receivedIn, withReceived, type GradingItem } from "../../../lesson/homework/storedHomework";
import { teacherVersion } from "../../../lesson/homework/studentVersion";
import { parseLesson } from "../../../lesson/parseLesson";
import { Item } from "../../../source/work/work";
import { router } from "../../session/navigation/router.svelte";
import { notices } from "../../session/notices.svelte";

/**
 * Saves a lesson for grading, with some more hand-ins, and resolves with the id. A lesson with the title and an exercise of an earlier one
 * is a new version of that, and takes over its hand-ins and points. If its tasks differ, the earlier one stays, because students may have it.
 */
export async function keepGrading(source: string, received: readonly Received[] = []): Promise<string> {
  const text = teacherVersion(source);
  const lesson = parseLesson(text);
  const [title, own] = [titleOf(lesson), exercisesOf(lesson)];
  const tasksOf = (exercises: readonly Exercise[]): string => exercises.flatMap(({ kind, key }) => (kind === "task" ? key : [])).join();
  const versions = (await listGradings())
    .flatMap(({ id, value }) => (value.title === title ? { id, exercises: exercisesOf(parseLesson(value.text)) } : []))
    .filter(({ exercises }) => exercises.some(({ key }) => own.some((exercise) => exercise.key === key)));
  const same = versions.find(({ exercises }) => tasksOf(exercises) === tasksOf(own));
  const earlier: GradingItem | null = versions.length > 0 ? await Item.open("grading", (same ?? versions[0]).id) : null;
  const item: GradingItem = (same && earlier) ?? new Item("grading");
  if (item.entry?.value.text !== text || received.length > 0) {
    const body = withReceived(earlier ? receivedIn(earlier) : [], received);
    await item.save({ marks: [], ...earlier?.entry!.value, title, text }, { isChange: true, body });
  }
  return item.id;
}

function whyNotGraded(source: string): string {
  const lesson = parseLesson(source);
  const mistake = lesson.mistakes.at(0);
  if (lesson.isHomework) return t("This is the students’ version, which has no answers. Open your own lesson to grade.");
  if (mistake) return t("Your lesson still has a mistake in line {line}: {mistake}", { line: mistake.line, mistake: mistake.sentence });
  return exercisesOf(lesson).length === 0 ? t("This lesson has no question and no task, so there is nothing to hand in.") : "";
}

/** Opens the grading of a lesson, and adds some hand-ins to it. */
export async function gradeLesson(source: string, received: readonly Received[] = []): Promise<void> {
  if (whyNotGraded(source)) notices.error(() => whyNotGraded(source));
  else await router.navigate({ kind: "learn", name: await keepGrading(source, received), step: 0, tool: "grade" });
}

/** Resolves with whether some files are hand-ins. If so, a lesson grades them. */
export async function gradeFiles(files: readonly File[], source: string): Promise<boolean> {
  const received = await (await import("../../../lesson/homework/findHandIns")).findHandIns(files);
  const hasHandIns = received.some(({ link }) => link);
  if (hasHandIns) await gradeLesson(source, received);
  return hasHandIns;
}
