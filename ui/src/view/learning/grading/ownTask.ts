/** Finds the teacher's own task for a solution that was handed in. The lesson in its link decides nothing, because a student can change that. */
import { t, type Wording } from "../../../i18n";
import { isBuiltIn } from "../../../lesson/builtIn";
import type { SingleSolution } from "../../../lesson/handIn/solutionLink";
import type { TaskWithAttempt } from "../../../lesson/handIn/judgeHandIn";
import { exerciseName, exercisesOf, titleOf } from "../../../lesson/homework/exercises";
import { listGradings } from "../../../lesson/homework/storedHomework";
import { loadIncluded } from "../../../lesson/includeSteps";
import type { Lesson } from "../../../lesson/lesson";
import { readLessonFile } from "../../../lesson/lessonFile";
import { parseLesson, parseTranslatedLesson } from "../../../lesson/parseLesson";
import { listDrafts } from "../../../lesson/storedDrafts";
import { shorten } from "../../../model/state/bytes";
import { isLessonFile } from "../../../source/files/chosenFiles";
import { allKeptFiles } from "../../../source/files/keptFiles";
import { fetchLesson, learn } from "../lessons/learn.svelte";

export interface OwnTask extends TaskWithAttempt {
  /** Which task of which lesson it is; absent if it is only the link's own. */
  readonly origin?: Wording;
  /** The lesson in the page's language. */
  readonly translated?: Lesson;
  /** The link has another version of it. */
  readonly isChanged?: boolean;
}

const titleLengthMax = 100;

/** The lessons that the user has written, opened from a file, or given out as homework, and those of the server. The newest come first. */
async function knownLessons(): Promise<string[]> {
  await learn.loadCatalog("");
  const [drafts, gradings, files] = await Promise.all([listDrafts(), listGradings(), allKeptFiles()]);
  const read = await Promise.all(files.filter(isLessonFile).map((file) => readLessonFile(file, file.name).catch(() => "")));
  const listed = await Promise.all(learn.items.map(({ name }) => fetchLesson(name)));
  // A draft that was never edited may be the copy of a student's link.
  const stored = [...drafts.filter(({ value }) => value.isEdited), ...gradings].sort((a, b) => b.changedMillis - a.changedMillis);
  return [
    ...new Set([...stored.map(({ value }) => value.text), ...read, ...listed.map((each) => (typeof each === "string" ? "" : each.text))]),
  ];
}

/** The same task, or else the one at its place in a lesson with its title. Resolves with null if the teacher has neither. */
export async function ownTaskFor({ lesson: linked, step, attempt }: SingleSolution): Promise<OwnTask | null> {
  const given = exercisesOf(linked).findLast((exercise) => exercise.step === step)!;
  const found = [];
  for (const text of await knownLessons()) {
    await loadIncluded(text, fetchLesson);
    const lesson = parseLesson(text);
    const tasks = lesson.isHomework ? [] : exercisesOf(lesson).filter(({ kind }) => kind === "task");
    const same = tasks.find(({ key }) => key === given.key);
    const hasTitle = titleOf(lesson) === titleOf(linked);
    const task = same ?? (hasTitle ? tasks.at(Math.min(given.number, tasks.length) - 1) : undefined);
    // A teacher's harder copy of a built-in lesson keeps its title, and must not be judged by the original.
    const rank = (hasTitle ? 0 : 4) + (isBuiltIn(text) ? 2 : 0) + (same ? 0 : 1);
    if (task) found.push({ text, lesson, task, rank, isChanged: !same });
  }
  const best = found.sort((a, b) => a.rank - b.rank).at(0);
  if (!best) return null;
  const { text, lesson, task, isChanged } = best;
  const translated = parseTranslatedLesson(text);
  const origin = (): string => {
    const values = { task: exerciseName(task), title: shorten(titleOf(translated), titleLengthMax) };
    return isBuiltIn(text) ? t("{task} of the built-in lesson “{title}”", values) : t("{task} of your lesson “{title}”", values);
  };
  return { lesson, translated, step: task.step, attempt, origin, isChanged };
}
