/** For tests: the real search of tools.wasm, in this process instead of a browser's worker. */
import { readFileSync } from "node:fs";
import { runSearch, type SearchProgress, type SearchRequest, type SearchResult } from "../../src/source/find/runSearch";

let compiled: Promise<WebAssembly.Module> | undefined;

/**
 * A search for what cannot happen needs a limit. All others have none, so that a busy machine finds the same. It
 * blocks the test, which can hold it back to act meanwhile.
 */
export const searchLimit = { millisMax: Infinity, begins: Promise.resolve() };

async function loadTools(): Promise<WebAssembly.Module> {
  const folder = `${import.meta.dirname}/../../build`;
  await import(/* @vite-ignore */ `${folder}/wasm_exec.js`);
  return (compiled ??= WebAssembly.compile(readFileSync(`${folder}/tools.wasm`)));
}

export async function searchInProcess(
  request: SearchRequest,
  report: (progress: SearchProgress) => void = () => {},
): Promise<SearchResult> {
  const tools = await loadTools();
  await searchLimit.begins;
  return runSearch(tools, { ...request, millisMax: searchLimit.millisMax }, report);
}

/** Set by Go's wasm_exec.js, and by wasm/tools. */
declare const Go: new () => { importObject: WebAssembly.Imports; run(instance: WebAssembly.Instance): Promise<void> };
declare const raftplayFind: (run: Uint8Array, condition: string, round: number, goesOn: (now: SearchProgress) => boolean) => SearchResult;

/** Stops at the first find, as the button Stop can. To shorten a find takes several times as long as to find it. */
export async function searchWithoutShortening({ run, condition, round }: SearchRequest): Promise<SearchResult> {
  const tools = await loadTools();
  const go = new Go();
  void go.run(await WebAssembly.instantiate(tools, go.importObject));
  return raftplayFind(run, condition, round, ({ isShrinking }) => !isShrinking);
}
