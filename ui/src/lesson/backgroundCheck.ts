/** Checks a lesson in the page, while its reader goes on. */
import type { Lesson } from "./lesson";
import { checkWithFallback, type CheckedLesson } from "./lessonRevision";
import { withTimeLimit } from "./timeLimit";
import { withUnseenSimulation } from "./unseenSimulation";

/** Rejects if the simulation fails, or if the signal comes first. */
export function checkInBackground(lesson: Lesson, signal: AbortSignal): Promise<CheckedLesson> {
  return withUnseenSimulation((cluster) => withTimeLimit((late) => checkWithFallback(lesson, cluster, late)), signal);
}
