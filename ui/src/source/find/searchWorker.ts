/** The worker's side of backgroundSearch.ts. */
import "../../../build/wasm_exec.js";
import type { FromSearch, ToSearch } from "./backgroundSearch";
import { runSearch } from "./runSearch";

const post = (message: FromSearch): void => self.postMessage(message);

self.onmessage = async ({ data: { module, request } }: MessageEvent<ToSearch>) => {
  try {
    post({ result: await runSearch(module, request, (progress) => post({ progress })) });
  } catch (error) {
    post({ result: { runs: 0, failure: String(error) } });
  }
};
