/** The worker's side of readLogs.ts: walks over the files, and runs internal/explain or looks for a line. */
import "../../../build/wasm_exec.js";
import { pieceBytes, type Pieces } from "../files/archiveEntries";
import { FileProblem } from "../files/fileProblem";
import { LimitError, printable, Walk } from "../files/walkFiles";
import type { LogsRequest, LogsResponse } from "./readLogs";
import { msg, type Message } from "../../i18n";

/** Globals of workers, and those set by Go's wasm_exec.js and wasm/tools/logs_js.go. */
const scope = globalThis as unknown as {
  FileReaderSync: new () => { readAsArrayBuffer(blob: Blob): ArrayBuffer };
  Go: new () => { importObject: WebAssembly.Imports; run(instance: WebAssembly.Instance): Promise<void> };
  raftplayLogs: {
    open(name: string): void;
    /** Returns the limit that the logs are past, if any. endsFile: other files can still be read. */
    write(piece: Uint8Array): { reason: string; endsFile: boolean } | null;
    close(): void;
    finish(): { recordings: Uint8Array[]; unrecognized: string[]; unsupported: string };
  };
};

/** Each read waits for another process. */
const sliceBytes = 4 << 20;
const progressMillisMin = 50;

const respond = (response: LogsResponse) => self.postMessage(response);

self.onmessage = async ({ data }: MessageEvent<LogsRequest>) => {
  try {
    if ("module" in data) await explain(data.module, data.files);
    else readRange(data);
  } catch (error) {
    respond(error instanceof LimitError ? { kind: "tooLarge", sentence: error.sentence } : { kind: "failed", reason: String(error) });
  }
};

function* slices(file: File, onread?: (bytes: number) => void): Pieces {
  const reader = new scope.FileReaderSync();
  for (let at = 0; at < file.size; at += sliceBytes) {
    let slice: Uint8Array;
    try {
      slice = new Uint8Array(reader.readAsArrayBuffer(file.slice(at, at + sliceBytes)));
    } catch {
      throw new FileProblem(msg("{file} cannot be read, or has changed since it was chosen: choose it again."));
    }
    for (let from = 0; from < slice.length; from += pieceBytes) {
      onread?.(at + from);
      yield slice.subarray(from, from + pieceBytes);
    }
  }
}

async function explain(module: WebAssembly.Module, files: readonly File[]): Promise<void> {
  const go = new scope.Go();
  void go.run(await WebAssembly.instantiate(module, go.importObject));
  const { raftplayLogs } = scope;
  const ignored: string[] = [];
  const failures: { name: string; problem: Message }[] = [];
  const textBytes = new Map<string, number>();
  let texts = 0;
  const walk = new Walk({
    ignored: (name) => ignored.push(name),
    failed: (name, problem) => failures.push({ name, problem }),
    text(name, text) {
      texts++;
      raftplayLogs.open(name);
      let bytes = 0;
      for (const piece of text) {
        bytes += piece.length;
        const limit = raftplayLogs.write(piece);
        if (!limit) continue;
        const { reason } = limit;
        if (!limit.endsFile) throw new LimitError(msg("{file}: {reason}.", { file: name, reason }));
        failures.push({ name, problem: msg("{file} could only be read in part, because {reason}.", { reason }) });
        break;
      }
      raftplayLogs.close();
      textBytes.set(name, bytes);
    },
  });
  let [bytesBefore, reported] = [0, 0];
  const report = (bytes: number) => {
    if (performance.now() - reported < progressMillisMin) return;
    reported = performance.now();
    respond({ kind: "progress", bytesRead: bytesBefore + bytes });
  };
  for (const file of files) {
    walk.file(file.name, slices(file, report));
    bytesBefore += file.size;
  }
  const { recordings, unrecognized, unsupported } = raftplayLogs.finish();
  const plain = files.filter(({ name, size }) => textBytes.get(name) === size).map(({ name }) => name);
  respond({
    kind: "done",
    recordings,
    unsupported,
    plain,
    failures,
    ignored: [...unrecognized, ...ignored],
    hasLines: unrecognized.length < texts,
  });
}

/** Responds with a part of one text. The page then ends the worker, so it does not matter that the walk goes on. */
function readRange({ files, name, from, to }: Extract<LogsRequest, { name: string }>): void {
  const walk = new Walk({
    ignored: () => {},
    failed: () => {},
    text(found, text) {
      if (found !== name) return;
      const range = new Uint8Array(to - from);
      let at = 0;
      for (const piece of text) {
        if (at + piece.length > from) range.set(piece.subarray(Math.max(0, from - at), to - at), Math.max(0, at - from));
        if ((at += piece.length) >= to) break;
      }
      respond({ kind: "range", bytes: range.subarray(0, Math.max(0, at - from)) });
    },
  });
  for (const file of files) if (`${name}/`.startsWith(`${printable(file.name)}/`)) walk.file(file.name, slices(file));
  throw new Error(`there is no ${name}`);
}
