/** Reads and checks the files of lessons, for the programs behind `make lessons`. */
import { existsSync, openAsBlob } from "node:fs";
import { stat } from "node:fs/promises";
import { dirname, join } from "node:path";
import { checkMillisMax, checkStoredLesson, type CheckedLesson, type UnseenCluster } from "../../src/lesson/checkLesson";
import { loadIncluded } from "../../src/lesson/includeSteps";
import type { Lesson } from "../../src/lesson/lesson";
import { decodeName } from "../../src/lesson/lessonAddress";
import { readLessonFile } from "../../src/lesson/lessonFile";
import { parseLesson } from "../../src/lesson/parseLesson";

/** The built programs are as deep in ui as their sources. */
const courseFolder = join(import.meta.dirname, "../../public/lessons/en");

export async function readText(file: string): Promise<string> {
  if (!(await stat(file).catch(() => null))?.isFile()) throw new Error(`${file} is not a file.`);
  return readLessonFile(await openAsBlob(file), file);
}

/** It can include the lessons in its folder, and those of the course. */
export async function readLesson(file: string): Promise<Lesson> {
  const text = await readText(file);
  await loadIncluded(text, async (name) => {
    const found = [dirname(file), courseFolder].map((folder) => join(folder, `${decodeName(name)}.md`)).find(existsSync);
    return found ? { text: await readText(found) } : "";
  });
  return parseLesson(text);
}

export async function checkInTime(lesson: Lesson, cluster: UnseenCluster): Promise<CheckedLesson> {
  // The timer of AbortSignal.timeout would not keep the process alive.
  const late = new AbortController();
  const timer = setTimeout(() => late.abort(), checkMillisMax);
  return checkStoredLesson(lesson, cluster, late.signal).finally(() => clearTimeout(timer));
}
