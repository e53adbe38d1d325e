/** For tests: the real search of tools.wasm, in this process instead of a browser's worker. */
import { readFileSync } from "node:fs";
import { runSearch, type SearchProgress, type SearchRequest, type SearchResult } from "../../src/source/find/runSearch";

let compiled: Promise<WebAssembly.Module> | undefined;

/**
 * A search for what cannot happen needs a limit. All others have none, so that a busy machine finds the same. It
 * blocks the test, which can hold it back to act meanwhile.
 */
export const searchLimit = { millisMax: Infinity, begins: Promise.resolve() };

export async function searchInProcess(
  request: SearchRequest,
  report: (progress: SearchProgress) => void = () => {},
): Promise<SearchResult> {
  const folder = `${import.meta.dirname}/../../build`;
  await import(/* @vite-ignore */ `${folder}/wasm_exec.js`);
  compiled ??= WebAssembly.compile(readFileSync(`${folder}/tools.wasm`));
  await searchLimit.begins;
  return runSearch(await compiled, { ...request, millisMax: searchLimit.millisMax }, report);
}
