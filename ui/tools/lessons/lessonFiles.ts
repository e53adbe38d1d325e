/** Reads and checks the files of lessons, for the programs behind `make lessons`. */
import { openAsBlob } from "node:fs";
import { stat } from "node:fs/promises";
import { checkMillisMax, type UnseenCluster } from "../../src/lesson/checkLesson";
import type { Lesson } from "../../src/lesson/lesson";
import { readLessonFile } from "../../src/lesson/lessonFile";
import { checkWithFallback, pinIfBuiltIn, type CheckedLesson } from "../../src/lesson/lessonRevision";
import { parseLesson } from "../../src/lesson/parseLesson";

export async function readText(file: string): Promise<string> {
  if (!(await stat(file).catch(() => null))?.isFile()) throw new Error(`${file} is not a file.`);
  return readLessonFile(await openAsBlob(file), file);
}

export async function readLesson(file: string): Promise<Lesson> {
  const source = await readText(file);
  return pinIfBuiltIn(parseLesson(source), source);
}

export async function checkInTime(lesson: Lesson, cluster: UnseenCluster): Promise<CheckedLesson> {
  // The timer of AbortSignal.timeout would not keep the process alive.
  const late = new AbortController();
  const timer = setTimeout(() => late.abort(), checkMillisMax);
  return checkWithFallback(lesson, cluster, late.signal).finally(() => clearTimeout(timer));
}

/** A lesson with the revision on which the page plays it. */
export async function readPlayedLesson(file: string, cluster: UnseenCluster): Promise<Lesson> {
  const lesson = await readLesson(file);
  return lesson.revision ? lesson : (await checkInTime(lesson, cluster)).lesson;
}
