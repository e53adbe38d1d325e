/** The answers about given logs from a worker, so that typing never waits for a search. */
import { t } from "../../i18n";
import type { Reading, Server } from "../../model/givenLogs/analysis";
import type { Phrase } from "../../pb/etcdpb/v1/etcdpb_pb";
import { compileAnalyzer } from "./analyzerModule";

export interface Job {
  /** Only in the first job of a worker. */
  readonly module?: WebAssembly.Module;
  readonly question: { readonly text: string } | { readonly servers: readonly Server[] } | { readonly seed: number };
}

export type Answer = Reading | readonly Phrase[] | readonly Server[];
export type JobResult = { readonly answer: Answer } | { readonly failure: string };

let worker: Worker | null = null;
/** The worker has one job at a time. */
let latestJob: Promise<unknown> = Promise.resolve();

async function run(question: Job["question"]): Promise<Answer> {
  const module = worker ? undefined : await compileAnalyzer();
  const own = (worker ??= new Worker(new URL("./analyzerWorker.ts", import.meta.url), { type: "module", name: "raftplay given logs" }));
  const result = await new Promise<JobResult>((resolve) => {
    own.onmessage = ({ data }: MessageEvent<JobResult>) => resolve(data);
    own.onerror = (event) => {
      event.preventDefault();
      resolve({ failure: event.message || t("the connection failed") });
    };
    own.postMessage({ module, question } satisfies Job);
  });
  if ("answer" in result) return result.answer;
  own.terminate();
  worker = null;
  throw new Error(result.failure);
}

/** Rejects if the worker cannot be loaded, or fails. The next call then tries again. */
function ask(question: Job["question"]): Promise<Answer> {
  const job = latestJob.then(() => run(question));
  latestJob = job.catch(() => {});
  return job;
}

export const analyzeInBackground = (text: string): Promise<Reading> => ask({ text }) as Promise<Reading>;

export const refuteInBackground = (servers: readonly Server[]): Promise<readonly Phrase[]> =>
  ask({ servers }) as Promise<readonly Phrase[]>;
export const makeExercise = (seed: number): Promise<readonly Server[]> => ask({ seed }) as Promise<readonly Server[]>;
