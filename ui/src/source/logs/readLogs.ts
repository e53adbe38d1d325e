/** Turns the logs of etcd and TiKV into recordings. The reader is loaded when it is first used, and runs in a worker of its own. */
import { fromBinary } from "@bufbuild/protobuf";
import wasmUrl from "../../../build/tools.wasm?url";
import { RecordingSchema, type Recording } from "../../pb/sessionpb/v1/session_pb";
import { compileModule } from "../simulation/loadWasm";
import { withReason, type UnusedFiles } from "./unusedFiles";
import { say, t, type Message, WordedError } from "../../i18n";
import { resultOf } from "../workerJob";

export class LogsTooLargeError extends WordedError {}

/** For the recordings, or for a range of bytes of one text. */
export type LogsRequest = { readonly files: readonly File[] } & (
  | { readonly module: WebAssembly.Module }
  | { readonly name: string; readonly from: number; readonly to: number }
);

interface Read<Encoding> extends UnusedFiles {
  /** One for each cluster or region. */
  readonly recordings: readonly Encoding[];
  /** The files that are their own text: neither packed nor in another encoding. */
  readonly plain: readonly string[];
  readonly hasLines: boolean;
  /** Which files are logs of a raft that cannot be read, as the command line says it; "" if none are. */
  readonly unsupported: string;
}

export type ReadLogs = Read<Recording>;

export type LogsResponse =
  | { readonly kind: "progress"; readonly bytesRead: number }
  | ({ readonly kind: "done" } & Read<Uint8Array>)
  | { readonly kind: "range"; readonly bytes: Uint8Array }
  | { readonly kind: "tooLarge"; readonly sentence: Message }
  | { readonly kind: "failed"; readonly reason: string };

/** share: how much has been read, up to 1. Rejects if the reader cannot be loaded or fails, or if the signal is aborted. */
export async function readLogs(files: readonly File[], onprogress: (share: number) => void, signal: AbortSignal): Promise<ReadLogs> {
  const module = await compileModule(wasmUrl);
  const bytes = files.reduce((sum, file) => sum + file.size, 0);
  const read = await ask<"done">({ module, files }, signal, (bytesRead) => onprogress(bytesRead / Math.max(1, bytes)));
  return { ...read, recordings: read.recordings.map((encoded) => fromBinary(RecordingSchema, encoded)) };
}

/** Reads a part of the text that the reader of logs got under a name. */
export async function readRange(files: readonly File[], plain: readonly string[], name: string, from: number, to: number, signal: AbortSignal): Promise<Uint8Array> {
  const file = plain.includes(name) && files.find((chosen) => chosen.name === name);
  return file ? new Uint8Array(await file.slice(from, to).arrayBuffer()) : (await ask<"range">({ files, name, from, to }, signal)).bytes;
}

async function ask<Kind>(request: LogsRequest, signal: AbortSignal, onprogress?: (bytesRead: number) => void): Promise<LogsResponse & { kind: Kind }> {
  signal.throwIfAborted();
  const worker = new Worker(new URL("./logWorker.ts", import.meta.url), { type: "module", name: "raftplay logs" });
  worker.postMessage(request);
  const noScript = (): string => t("the script that reads logs could not run");
  return resultOf(worker, signal, noScript, (response: LogsResponse) => {
    if (response.kind === "tooLarge") throw new LogsTooLargeError(() => say(withReason(response.sentence)));
    if (response.kind === "failed") throw new Error(response.reason);
    if (response.kind !== "progress") return response as LogsResponse & { kind: Kind };
    onprogress?.(response.bytesRead);
    return undefined;
  });
}
