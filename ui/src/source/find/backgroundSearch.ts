/** Searches in a worker of its own, so that the page stays responsive, and can stop the search at any time. */
import wasmUrl from "../../../build/tools.wasm?url";
import { t } from "../../i18n";
import { compileModule } from "../simulation/loadWasm";
import { resultOf } from "../workerJob";
import type { SearchProgress, SearchRequest, SearchResult } from "./runSearch";

export interface ToSearch {
  readonly module: WebAssembly.Module;
  readonly request: SearchRequest;
}

export type FromSearch = { readonly progress: SearchProgress } | { readonly result: SearchResult };

/** Kept, because the browser makes its code faster while it runs. */
let compiled: Promise<WebAssembly.Module> | null = null;

/** Rejects if the search cannot be loaded, or if the signal is aborted. */
export async function searchInBackground(
  request: SearchRequest,
  report: (progress: SearchProgress) => void,
  signal: AbortSignal,
): Promise<SearchResult> {
  compiled ??= compileModule(wasmUrl).catch((error: unknown) => {
    compiled = null;
    throw error;
  });
  const module = await compiled;
  signal.throwIfAborted();
  const worker = new Worker(new URL("./searchWorker.ts", import.meta.url), { type: "module", name: "raftplay search" });
  worker.postMessage({ module, request } satisfies ToSearch);
  const noScript = (): string => t("the script of the search could not run");
  return resultOf(worker, signal, noScript, (message: FromSearch) =>
    "result" in message ? message.result : void report(message.progress),
  );
}
