import { coreDownload } from "../../source/simulation/coreDownload";

/** The first seconds belong to what the page shows first. */
const delayMillis = 2000;

/** Runs work when the browser is idle and the core is not being downloaded; the returned function cancels it. */
export function whenIdle(work: () => void): () => void {
  let handle = 0;
  let timer = setTimeout(request, delayMillis);
  function request(): void {
    if (coreDownload.isUnderWay) timer = setTimeout(request, delayMillis);
    // Safari has no requestIdleCallback.
    else if (typeof requestIdleCallback === "function") handle = requestIdleCallback(work, { timeout: 5000 });
    else work();
  }
  return () => {
    clearTimeout(timer);
    if (handle > 0) cancelIdleCallback(handle);
  };
}
