/** The worker's side of exportData.ts: runs the exporters of internal/export. */
import "../../../build/wasm_exec.js";
import type { ExportRequest, ExportResult } from "./exportData";

/** Globals set by Go's wasm_exec.js and wasm/tools/main_js.go. */
declare const globalThis: {
  Go: new () => { importObject: WebAssembly.Imports; run(instance: WebAssembly.Instance): Promise<void> };
  raftplayExport: (format: string, fromMicros: number, frames: readonly Uint8Array[]) => ExportResult;
};

self.onmessage = async ({ data }: MessageEvent<ExportRequest>) => {
  let result: ExportResult;
  try {
    const go = new globalThis.Go();
    void go.run(await WebAssembly.instantiate(data.module, go.importObject));
    result = globalThis.raftplayExport(data.format, data.fromMicros, data.frames);
  } catch (error) {
    result = { failure: String(error) };
  }
  self.postMessage(result);
};
