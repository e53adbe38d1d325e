/** Turns the logs of etcd members into recordings. The reader is loaded when it is first used, and runs in a worker of its own. */
import { fromBinary } from "@bufbuild/protobuf";
import wasmUrl from "../../../build/tools.wasm?url";
import { RecordingSchema, type Recording } from "../../pb/sessionpb/v1/session_pb";
import { compileModule } from "../simulation/loadWasm";

export interface LogsRequest {
  readonly module: WebAssembly.Module;
  readonly files: readonly File[];
}

export type LogsResponse =
  | { readonly kind: "progress"; readonly bytesRead: number }
  | { readonly kind: "done"; readonly recordings: readonly Uint8Array[]; readonly unrecognized: readonly string[]; readonly damaged: readonly string[] }
  | { readonly kind: "tooLarge"; reason: string } | { kind: "failed"; readonly reason: string };

export interface ReadLogs {
  /** One for each cluster. */
  readonly recordings: readonly Recording[];
  /** Files without lines of etcd. */
  readonly unrecognized: readonly string[];
  /** Compressed files that could only be read in part. */
  readonly damaged: readonly string[];
}

/** share: how much has been read, up to 1. Rejects if the reader cannot be loaded or fails, or if the signal is aborted. */
export async function readLogs(files: readonly File[], onprogress: (share: number) => void, signal: AbortSignal): Promise<ReadLogs> {
  const module = await compileModule(wasmUrl);
  signal.throwIfAborted();
  const worker = new Worker(new URL("./logWorker.ts", import.meta.url), { type: "module", name: "raftplay logs" });
  const bytes = files.reduce((sum, file) => sum + file.size, 0);
  try {
    return await new Promise<ReadLogs>((resolve, reject) => {
      signal.addEventListener("abort", () => reject(signal.reason), { once: true });
      worker.onmessage = ({ data }: MessageEvent<LogsResponse>) => {
        if (data.kind === "progress") onprogress(data.bytesRead / Math.max(1, bytes));
        else if (data.kind === "tooLarge") reject(new RangeError(data.reason));
        else if (data.kind === "failed") reject(new Error(data.reason));
        else resolve({ ...data, recordings: data.recordings.map((encoded) => fromBinary(RecordingSchema, encoded)) });
      };
      worker.onerror = (event) => {
        event.preventDefault();
        reject(new Error(event.message || "the script that reads logs could not run"));
      };
      worker.postMessage({ module, files } satisfies LogsRequest);
    });
  } finally {
    worker.terminate();
  }
}
