/** Runs the search of tools.wasm in this thread, which it blocks until the search ends. */

export interface SearchRequest {
  /** Encoded. The search begins at its position. */
  readonly run: Uint8Array;
  readonly condition: string;
  /** How many searches for the same came before. The first has the run's seed, as `raftplay sim find` has by default. */
  readonly round: number;
  /** A find is shortened even after this time. */
  readonly millisMax: number;
}

export interface SearchProgress {
  readonly runs: number;
  readonly millis: number;
  /** A run has been found. */
  readonly isShrinking: boolean;
  /** Encoded; set when there is a shorter one than before. */
  readonly find?: Uint8Array;
}

export interface SearchResult {
  readonly runs: number;
  /** Encoded. */
  readonly find?: Uint8Array;
  /** In the core's words. */
  readonly failure?: string;
}

/** Set by Go's wasm_exec.js, which the caller has loaded, and by wasm/tools. */
declare const Go: new () => { importObject: WebAssembly.Imports; run(instance: WebAssembly.Instance): Promise<void> };
declare const raftplayFind: (
  run: Uint8Array,
  condition: string,
  round: number,
  goesOn: (progress: Omit<SearchProgress, "millis">) => boolean,
) => SearchResult | undefined;

export async function runSearch(
  module: WebAssembly.Module,
  { run, condition, round, millisMax }: SearchRequest,
  report: (progress: SearchProgress) => void,
): Promise<SearchResult> {
  const go = new Go();
  void go.run(await WebAssembly.instantiate(module, go.importObject));
  const began = performance.now();
  const result = raftplayFind(run, condition, round, (progress) => {
    const millis = performance.now() - began;
    report({ ...progress, millis });
    return progress.isShrinking || millis < millisMax;
  });
  return result ?? { runs: 0, failure: "the Go runtime ended" };
}
