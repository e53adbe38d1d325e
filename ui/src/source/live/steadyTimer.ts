/** Timers that are on time in a hidden tab, where a browser may run the page's own only once a minute. It does not delay those of workers. */

const pending = new Map<number, () => void>();
let lastId = 0;
/** Runs only while a timer is pending. */
let worker: Worker | null = null;

/** Calls a function once, after a time. The returned function cancels that. */
export function steadyTimeout(call: () => void, millis: number): () => void {
  const id = ++lastId;
  // This one is for workers, and for a page that cannot load another one.
  const timer = setTimeout(() => pending.get(id)?.(), millis);
  const cancel = (): void => {
    clearTimeout(timer);
    pending.delete(id);
    queueMicrotask(stopIdleWorker);
  };
  pending.set(id, () => {
    cancel();
    call();
  });
  if (typeof document !== "undefined" && typeof Worker !== "undefined") {
    worker ??= new Worker(new URL("./timerWorker.ts", import.meta.url), { type: "module", name: "raftplay timers" });
    worker.onmessage = ({ data }: MessageEvent<number>) => pending.get(data)?.();
    worker.postMessage([id, millis]);
  }
  return cancel;
}

function stopIdleWorker(): void {
  if (pending.size > 0) return;
  worker?.terminate();
  worker = null;
}
