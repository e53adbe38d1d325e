/** The two downloads of the tab Code. Each is fetched once; after a failure, the next call tries again. */
import wasmUrl from "../../../build/code.wasm?url";
import sourcesUrl from "../../../build/code/sources.json?url";
import { t, WordedError } from "../../i18n";
import { Sources, type SourceIndex } from "../../model/code/sources";
import { compileModule } from "../simulation/loadWasm";

function once<Result>(load: () => Promise<Result>): () => Promise<Result> {
  let loaded: Promise<Result> | null = null;
  return () =>
    (loaded ??= load().catch((error: unknown) => {
      loaded = null;
      throw error;
    }));
}

export const compileTracer = once(async () => {
  const module = await compileModule(wasmUrl);
  // From now on, the service worker keeps the tab's files for use without a network. A page without TLS has none.
  if ("serviceWorker" in navigator) void navigator.serviceWorker.ready.then(({ active }) => active?.postMessage("code"));
  return module;
});

export const loadSources = once(async () => {
  const response = await fetch(sourcesUrl);
  if (!response.ok) throw new WordedError(() => t("the server responded with status {status}", { status: response.status }));
  return new Sources((await response.json()) as SourceIndex);
});
