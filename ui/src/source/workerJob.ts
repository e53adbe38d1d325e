/** Work that takes long has a worker of its own, so that the page stays responsive and can cancel it. */
import { WordedError, type Wording } from "../i18n";

/**
 * Resolves with the result of a worker's one job, and ends the worker however the job ends. receive: returns the result once a message has
 * it, and throws if the job has failed. noScript: the reason if the worker's script fails without one. The signal must not be aborted yet.
 */
export function resultOf<Message, Result>(
  worker: Worker,
  signal: AbortSignal,
  noScript: Wording,
  receive: (message: Message) => Result | undefined,
): Promise<Result> {
  return new Promise<Result>((resolve, reject) => {
    signal.addEventListener("abort", () => reject(signal.reason), { once: true });
    worker.onerror = (event) => {
      event.preventDefault();
      reject(event.message ? new Error(event.message) : new WordedError(noScript));
    };
    worker.onmessage = ({ data }: MessageEvent<Message>) => {
      try {
        const result = receive(data);
        if (result !== undefined) resolve(result);
      } catch (error) {
        reject(error);
      }
    };
  }).finally(() => worker.terminate());
}
