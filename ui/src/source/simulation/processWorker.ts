/** For tests: runs worker.ts with the real core in this process, instead of in a browser's worker. */
import { readFileSync } from "node:fs";
import { vi } from "vitest";
import type { FromWorker, ToWorker } from "./workerMessages";

/** `make wasm` builds it. */
export function compileWasm(): Promise<WebAssembly.Module> {
  return WebAssembly.compile(readFileSync(`${import.meta.dirname}/../../../build/raftplay.wasm`));
}

interface Scope {
  postMessage(message: FromWorker): void;
  onmessage?: (event: { data: ToWorker }) => void;
}

let loading = Promise.resolve({} as Scope);

export class ProcessWorker {
  static started = 0;
  static last: ProcessWorker | null = null;
  /** All messages to workers, so that a test can look at them. */
  static sent: ToWorker[] = [];
  onmessage: (event: { data: FromWorker }) => void = () => {};
  readonly #scope: Promise<Scope>;
  #running = true;

  constructor() {
    ProcessWorker.last = this;
    const scope: Scope = { postMessage: (data) => setImmediate(() => this.#running && this.onmessage({ data })) };
    // Each worker has a copy of the module. It takes its scope when it is loaded, so they load one after the other.
    this.#scope = loading = loading.then(async () => {
      vi.stubGlobal("self", scope);
      await import(/* @vite-ignore */ `./worker.ts?copy=${++ProcessWorker.started}`);
      return scope;
    });
  }

  postMessage(data: ToWorker): void {
    ProcessWorker.sent.push(data);
    void this.#scope.then((scope) => setImmediate(() => this.#running && scope.onmessage?.({ data })));
  }

  terminate(): void {
    this.#running = false;
  }
}
