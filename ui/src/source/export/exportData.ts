/** Writes events in the formats of other tools. The exporters are loaded when they are first used, and run in a worker of their own. */
import { t } from "../../i18n";
import wasmUrl from "../../../build/tools.wasm?url";
import { compileModule } from "../simulation/loadWasm";
import { resultOf } from "../workerJob";

/** The names are those of `raftplay trace --format`. */
export type DataFormat = "json" | "mermaid" | "shiviz" | "perfetto" | "porcupine" | "jepsen" | "elle" | "knossos";

export interface ExportRequest {
  readonly module: WebAssembly.Module;
  readonly format: DataFormat;
  /** Where to begin, counted from the first event. */
  readonly fromMicros: number;
  /** Encoded frames; see KnownEvents. */
  readonly frames: readonly Uint8Array[];
}

/** fitsMicros: how long a stretch would not have been too long, counted from the first event. */
export type ExportResult = { readonly output: Uint8Array } | { readonly output?: undefined; readonly failure: string; readonly fitsMicros?: number };

/** Rejects if the exporters cannot be loaded, or if the signal is aborted. */
export async function exportData(request: Omit<ExportRequest, "module">, signal: AbortSignal): Promise<ExportResult> {
  const module = await compileModule(wasmUrl);
  signal.throwIfAborted();
  const worker = new Worker(new URL("./exportWorker.ts", import.meta.url), { type: "module", name: "raftplay export" });
  worker.postMessage({ ...request, module } satisfies ExportRequest);
  const noScript = (): string => t("the script of the exporters could not run");
  return resultOf(worker, signal, noScript, (result: ExportResult) => result);
}
