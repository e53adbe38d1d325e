/** Fetches and compiles the Go core once for all workers. */
import { t, WordedError } from "../../i18n";
import wasmUrl from "../../../build/raftplay.wasm?url";
import { isStaticSite } from "../staticSite";
import { coreDownload } from "./coreDownload";

/** The size of raftplay.wasm; see vite.config.ts. */
declare const WASM_BYTES: number;

const silenceMillisMax = 15_000;

let compiled: Promise<WebAssembly.Module> | null = null;

/**
 * Resolves when the core has arrived, and never rejects: after a failure, it waits for another attempt. inAdvance: the user does not wait
 * for it yet.
 */
export function loadWasm({ inAdvance = false } = {}): Promise<WebAssembly.Module> {
  compiled ??= new Promise((resolve) => {
    let attempt = new AbortController();
    const start = (cache: RequestCache): void => {
      attempt.abort();
      attempt = new AbortController();
      void download(cache, attempt.signal).then((module) => module && resolve(module));
    };
    // The browser may have cached a damaged file.
    coreDownload.retry = () => start("reload");
    addEventListener("online", () => ["stalled", "failed"].includes(coreDownload.state.phase) && coreDownload.retry());
    start("default");
  });
  if (!inAdvance && coreDownload.state.phase !== "done") void compiled.then(coreDownload.need());
  return compiled;
}

/** One attempt. Resolves with null if it fails or is given up. */
async function download(cache: RequestCache, signal: AbortSignal): Promise<WebAssembly.Module | null> {
  let silence: ReturnType<typeof setTimeout> | undefined;
  let isOver = false;
  const report: typeof coreDownload.update = (changed) => void (signal.aborted || isOver || coreDownload.update(changed));
  const received = (bytes: number): void => {
    report({ phase: "loading", percent: Math.min(100, Math.floor((100 * bytes) / WASM_BYTES)) });
    clearTimeout(silence);
    if (bytes < WASM_BYTES) silence = setTimeout(report, silenceMillisMax, { phase: "stalled" });
  };
  received(0);
  try {
    const module = await compileModule(wasmUrl, { cache, signal }, received);
    report({ phase: "done", percent: 100 });
    return module;
  } catch (error) {
    report({ phase: "failed", reason: describeFailure(error) });
    return null;
  } finally {
    isOver = true;
    clearTimeout(silence);
  }
}

/** Browsers have no useful words for the first two. */
function describeFailure(error: unknown): string {
  if (!(error instanceof Error) || error instanceof TypeError || error.name === "AbortError") return t("the connection failed");
  return error.name === "CompileError" ? t("the file is incomplete or damaged") : error.message;
}

/** Compiles a file while it arrives. received: gets the number of unpacked bytes so far. */
export async function compileModule(url: string, init?: RequestInit, received?: (bytes: number) => void): Promise<WebAssembly.Module> {
  if (typeof WebAssembly !== "object") throw new WordedError(() => t("this browser has no WebAssembly, so open the page in another one"));
  let response = await fetch(isStaticSite ? `${url}.gz` : url, init);
  if (!response.ok) throw new WordedError(() => t("the server responded with status {status}", { status: response.status }));
  // Some hosts declare .gz files as encoded, and the browser has then unpacked them already.
  const isPacked = isStaticSite && (await firstByte(response.clone())) === 0x1f;
  // Browsers keep compiled code only for a response that they have fetched, so it is replaced only if it has to be.
  if (isPacked || response.headers.get("content-type") !== "application/wasm") {
    const body = isPacked ? response.body!.pipeThrough(new DecompressionStream("gzip")) : response.body;
    response = new Response(body, { headers: { "content-type": "application/wasm" } });
  }
  // The compiler reports the same failures.
  if (received) countBytes(response.clone(), received).catch(() => {});
  return WebAssembly.compileStreaming(response);
}

async function firstByte({ body }: Response): Promise<number | undefined> {
  const reader = body!.getReader();
  const { value } = await reader.read();
  reader.cancel().catch(() => {});
  return value?.[0];
}

async function countBytes({ body }: Response, received: (bytes: number) => void): Promise<void> {
  const reader = body!.getReader();
  let bytes = 0;
  for (let part = await reader.read(); !part.done; part = await reader.read()) received((bytes += part.value.length));
}
