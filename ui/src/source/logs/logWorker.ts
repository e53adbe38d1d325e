/** The worker's side of readLogs.ts: runs core/etcdlog. */
import "../../../build/wasm_exec.js";
import type { LogsRequest, LogsResponse } from "./readLogs";

/** Globals set by Go's wasm_exec.js and wasm/tools/logs_js.go. */
declare const globalThis: {
  Go: new () => { importObject: WebAssembly.Imports; run(instance: WebAssembly.Instance): Promise<void> };
  raftplayLogs: {
    open(name: string): void;
    /** Returns the limit that the logs are past, if any. */
    write(piece: Uint8Array): string | null;
    close(): void;
    finish(): { recordings: Uint8Array[]; unrecognized: string[] };
  };
};

const pieceBytes = 1 << 20;

self.onmessage = async ({ data: { module, files } }: MessageEvent<LogsRequest>) => {
  const respond = (response: LogsResponse) => self.postMessage(response);
  try {
    const go = new globalThis.Go();
    void go.run(await WebAssembly.instantiate(module, go.importObject));
    const { raftplayLogs } = globalThis;
    const damaged: string[] = [];
    let bytesRead = 0;
    for (const file of files) {
      raftplayLogs.open(file.name);
      try {
        for await (const piece of unpacked(pieces(file))) {
          const tooMuch = raftplayLogs.write(piece);
          if (tooMuch) return respond({ kind: "tooLarge", reason: `${file.name}: ${tooMuch}` });
        }
      } catch {
        // What came before still counts.
        damaged.push(file.name);
      }
      raftplayLogs.close();
    }
    respond({ kind: "done", damaged, ...raftplayLogs.finish() });

    async function* pieces(file: File): AsyncGenerator<Uint8Array> {
      for (let at = 0; at < file.size; at += pieceBytes) {
        const piece = new Uint8Array(await file.slice(at, at + pieceBytes).arrayBuffer());
        yield piece;
        bytesRead += piece.length;
        respond({ kind: "progress", bytesRead });
      }
    }
  } catch (error) {
    respond({ kind: "failed", reason: String(error) });
  }
};

/** Unpacks what is compressed with gzip. */
async function* unpacked(pieces: AsyncGenerator<Uint8Array>): AsyncGenerator<Uint8Array> {
  const first = (await pieces.next()).value as Uint8Array | undefined;
  if (!first) return;
  if (first[0] !== 0x1f || first[1] !== 0x8b) {
    yield first;
    yield* pieces;
    return;
  }
  const packed = new ReadableStream<BufferSource>({
    start: (controller) => controller.enqueue(first as BufferSource),
    pull: async (controller) => {
      const { done, value } = await pieces.next();
      if (done) controller.close();
      else controller.enqueue(value as BufferSource);
    },
  });
  const reader = packed.pipeThrough(new DecompressionStream("gzip")).getReader();
  for (let next = await reader.read(); !next.done; next = await reader.read()) yield next.value;
}
