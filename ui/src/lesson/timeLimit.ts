/** A lesson can wait for days of simulated time, so whatever plays one unseen needs an end. */
import { checkMillisMax } from "./checkLesson";

const tickMillis = 1000;

/** The signal that work gets comes after millisMax in a visible tab, or when work has ended. */
export async function withTimeLimit<T>(work: (late: AbortSignal) => Promise<T>, millisMax = checkMillisMax): Promise<T> {
  const late = new AbortController();
  let millis = 0;
  const timer = setInterval(() => {
    // The simulation waits while the tab is hidden.
    if (!document.hidden) millis += tickMillis;
    if (millis > millisMax) late.abort();
  }, tickMillis);
  try {
    return await work(late.signal);
  } finally {
    clearInterval(timer);
    late.abort();
  }
}
