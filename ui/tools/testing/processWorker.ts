/** For tests: runs worker.ts with the real core in this process, instead of in a browser's worker. */
import { readFileSync } from "node:fs";
import { vi } from "vitest";
import type { FromWorker, ToWorker } from "../../src/source/simulation/workerMessages";

/** `make wasm` builds it. */
export function compileWasm(): Promise<WebAssembly.Module> {
  return WebAssembly.compile(readFileSync(`${import.meta.dirname}/../../build/raftplay.wasm`));
}

interface Scope {
  /** The scope replaces the page's `self`, from which the address of the next worker is computed. */
  readonly location: Location;
  postMessage(message: FromWorker): void;
  onmessage?: (event: { data: ToWorker }) => void;
}

let loading = Promise.resolve({} as Scope);

export class ProcessWorker {
  static started = 0;
  static last: ProcessWorker | null = null;
  /** All messages to workers, so that a test can look at them. */
  static sent: ToWorker[] = [];
  /** The workers that have not responded to their last message yet. */
  static readonly busy = new Set<ProcessWorker>();
  onmessage: (event: { data: FromWorker }) => void = () => {};
  readonly #scope: Promise<Scope>;
  #running = true;

  constructor() {
    ProcessWorker.last = this;
    const scope: Scope = {
      location: globalThis.location,
      postMessage: (data) => {
        ProcessWorker.busy.delete(this);
        const respond = (): unknown => this.#running && this.onmessage({ data });
        if (vi.isFakeTimers()) setTimeout(respond, data.kind === "ready" ? 100 : 2);
        else setImmediate(respond);
      },
    };
    // Each worker has a copy of the module. It takes its scope when it is loaded, so they load one after the other.
    this.#scope = loading = loading.then(async () => {
      vi.stubGlobal("self", scope);
      await import(/* @vite-ignore */ `../../src/source/simulation/worker.ts?copy=${++ProcessWorker.started}`);
      return scope;
    });
  }

  postMessage(data: ToWorker): void {
    ProcessWorker.sent.push(data);
    if (this.#running) ProcessWorker.busy.add(this);
    void this.#scope.then((scope) => setImmediate(() => this.#running && this.work(() => scope.onmessage?.({ data }))));
  }

  /** Lets the core handle a message. A subclass can give it another clock meanwhile. */
  protected work(handle: () => void): void {
    handle();
  }

  terminate(): void {
    this.#running = false;
    ProcessWorker.busy.delete(this);
  }
}

/**
 * Provides what a Simulation needs from a browser, with a clock that does not depend on the machine. It stands still while a worker is busy,
 * and otherwise jumps to the next timer. speed: how much faster performance.now() is than the timers. Returns a function that ends this.
 */
export function imitateBrowser(speed = 1): () => void {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "setInterval", "clearInterval", "performance"] });
  // The core looks at the clock between its steps, and ends a request when its budget is used up.
  const timersNow = performance.now.bind(performance);
  let workedMillis = 0;
  performance.now = () => speed * timersNow() + (workedMillis += 0.02);
  vi.stubGlobal("window", globalThis);
  vi.stubGlobal("Worker", ProcessWorker);
  vi.stubGlobal("requestAnimationFrame", (call: () => void) => setTimeout(call, 16 / speed));
  vi.stubGlobal("cancelAnimationFrame", clearTimeout);
  let next = setImmediate(function advance() {
    next = setImmediate(advance);
    if (ProcessWorker.busy.size === 0) vi.advanceTimersToNextTimer();
  });
  return () => {
    clearImmediate(next);
    vi.useRealTimers();
  };
}

/** Waits for a condition. Unlike vi.waitUntil, it does not move the clock. */
export async function until(condition: () => unknown): Promise<void> {
  while (!(await condition())) await new Promise((resolve) => setImmediate(resolve));
}
