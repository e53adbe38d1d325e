/** Checks a lesson in the page, while its reader goes on. */
import { checkMillisMax } from "./checkLesson";
import type { Lesson } from "./lesson";
import { checkWithFallback, type CheckedLesson } from "./lessonRevision";
import { withUnseenSimulation } from "./unseenSimulation";

const tickMillis = 1000;

/** Rejects if the simulation fails, or if the signal comes first. */
export async function checkInBackground(lesson: Lesson, signal: AbortSignal): Promise<CheckedLesson> {
  const late = new AbortController();
  let millis = 0;
  const timer = setInterval(() => {
    // The simulation waits while the tab is hidden.
    if (!document.hidden) millis += tickMillis;
    if (millis > checkMillisMax) late.abort();
  }, tickMillis);
  try {
    return await withUnseenSimulation((cluster) => checkWithFallback(lesson, cluster, late.signal), signal);
  } finally {
    clearInterval(timer);
    late.abort();
  }
}
