/** Checks a lesson in the page, while its reader goes on. */
import { checkStoredLesson, type CheckedLesson } from "./checkLesson";
import type { Lesson } from "./lesson";
import { withTimeLimit } from "./timeLimit";
import { withUnseenSimulation } from "./unseenSimulation";

/** Rejects if the simulation fails, or if the signal comes first. */
export function checkInBackground(lesson: Lesson, signal: AbortSignal): Promise<CheckedLesson> {
  return withUnseenSimulation((cluster) => withTimeLimit((late) => checkStoredLesson(lesson, cluster, late)), signal);
}
