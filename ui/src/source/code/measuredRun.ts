/** Asks the instrumented build what runs in the steps of a run. It has a worker of its own, so the run on the page never waits for it. */
import { toBinary } from "@bufbuild/protobuf";
import { msg } from "../../i18n";
import type { Traces } from "../../model/code/opening";
import type { Sources } from "../../model/code/sources";
import { Trace, type MeasuredStep } from "../../model/code/trace";
import { RunSchema, type Run } from "../../pb/sessionpb/v1/run_pb";
import { lastSharedStep } from "../simulation/branchLists";
import type { Search, SearchResult } from "./tracer";
import type { Request, Response } from "./tracerWorker";

const tracesKept = 32;
/** A search for a line gives up after this much simulated time, or after this many steps of a busy cluster. */
const searchMicrosMax = 30_000_000;
const searchStepsMax = 50_000;
/** Between two such parts of a search, it can be cancelled, and other questions are answered. */
const searchStepsAtOnce = 500;

export class MeasuredRuns {
  readonly #sources: Sources;
  readonly #worker = new Worker(new URL("./tracerWorker.ts", import.meta.url), { type: "module", name: "raftplay code" });
  /** The run that the worker has, and the latest traces of that. */
  #run: Run | null = null;
  readonly #traces = new Map<number, Trace>();
  #queue: Promise<unknown>;
  #receive: (response: Response) => void = () => {};
  /** Why the worker has ended; "" while it runs. */
  #failure = "";

  constructor(module: WebAssembly.Module, sources: Sources) {
    this.#sources = sources;
    this.#worker.onmessage = ({ data }: MessageEvent<Response>) => ("failure" in data ? this.stop(data.failure) : this.#receive(data));
    this.#worker.onerror = (event) => {
      event.preventDefault();
      this.stop(event.message || msg("its script could not run").text);
    };
    this.#queue = this.#exchange({ kind: "start", module }).catch(() => {});
  }

  /** All questions are rejected from now on. */
  stop(reason = msg("the query was stopped").text): void {
    this.#worker.terminate();
    this.#failure ||= reason;
    this.#receive({ failure: reason });
  }

  tracesOf(run: Run): Traces {
    return {
      of: (step) => this.#ask(run, () => this.#trace(step)),
      findLast: async (words, storeId, fromStep, throughStep) => {
        const found = await this.#find(run, {
          words,
          storeId,
          fromStep,
          throughStep,
          untilMicros: Number.MAX_SAFE_INTEGER,
          wantsLast: true,
        });
        return found.isFound ? found.step : null;
      },
    };
  }

  /** The first step after an instant that has a word, on a store or, for 0, on any. */
  async findNext(
    run: Run,
    word: number,
    storeId: number,
    after: { step: number; micros: number },
    signal: AbortSignal,
  ): Promise<SearchResult> {
    const search = { words: [word], storeId, untilMicros: after.micros + searchMicrosMax, wantsLast: false };
    let result: SearchResult = { step: 0, isFound: false, reachedMicros: after.micros };
    for (let done = after.step; done < after.step + searchStepsMax && !result.isFound && !signal.aborted; done += searchStepsAtOnce) {
      const part = await this.#find(run, { ...search, fromStep: done + 1, throughStep: done + searchStepsAtOnce });
      if (part.reachedMicros === 0 && !part.isFound) return { ...result, reachedMicros: search.untilMicros };
      result = part;
    }
    return result;
  }

  #find(run: Run, search: Search): Promise<SearchResult> {
    return this.#ask(run, () => this.#exchange({ kind: "find", search }) as Promise<SearchResult>);
  }

  async #trace(step: number): Promise<Trace> {
    const trace = this.#traces.get(step) ?? new Trace(step, (await this.#exchange({ kind: "trace", step })) as MeasuredStep, this.#sources);
    // A map keeps the order in which its keys were added.
    this.#traces.delete(step);
    this.#traces.set(step, trace);
    if (this.#traces.size > tracesKept) this.#traces.delete(this.#traces.keys().next().value!);
    return trace;
  }

  #ask<Answer>(run: Run, question: () => Promise<Answer>): Promise<Answer> {
    const answer = this.#queue.then(() => this.#load(run)).then(question);
    this.#queue = answer.catch(() => {});
    return answer;
  }

  async #load(run: Run): Promise<void> {
    const shared = this.#run ? lastSharedStep(this.#run, run) : -1;
    this.#run = run;
    if (shared === Infinity) return;
    for (const step of this.#traces.keys()) if (step > shared) this.#traces.delete(step);
    await this.#exchange({ kind: "load", run: toBinary(RunSchema, run), lastSharedStep: shared });
  }

  #exchange(request: Request): Promise<unknown> {
    return new Promise((resolve, reject) => {
      if (this.#failure) return reject(new Error(this.#failure));
      this.#receive = (response) => ("failure" in response ? reject(new Error(response.failure)) : resolve(response.result));
      this.#worker.postMessage(request);
    });
  }
}
