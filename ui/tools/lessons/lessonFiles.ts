/** Reads and checks the files of lessons, for the programs behind `make lessons`. */
import { openAsBlob } from "node:fs";
import { stat } from "node:fs/promises";
import { checkMillisMax, checkStoredLesson, type CheckedLesson, type UnseenCluster } from "../../src/lesson/checkLesson";
import type { Lesson } from "../../src/lesson/lesson";
import { readLessonFile } from "../../src/lesson/lessonFile";
import { parseLesson } from "../../src/lesson/parseLesson";

export async function readText(file: string): Promise<string> {
  if (!(await stat(file).catch(() => null))?.isFile()) throw new Error(`${file} is not a file.`);
  return readLessonFile(await openAsBlob(file), file);
}

export async function readLesson(file: string): Promise<Lesson> {
  return parseLesson(await readText(file));
}

export async function checkInTime(lesson: Lesson, cluster: UnseenCluster): Promise<CheckedLesson> {
  // The timer of AbortSignal.timeout would not keep the process alive.
  const late = new AbortController();
  const timer = setTimeout(() => late.abort(), checkMillisMax);
  return checkStoredLesson(lesson, cluster, late.signal).finally(() => clearTimeout(timer));
}
