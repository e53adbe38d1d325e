/** Fetches and compiles the Go core once for all workers. */
import wasmUrl from "../../../build/raftplay.wasm?url";
import { isStaticSite } from "../staticSite";

let compiled: Promise<WebAssembly.Module> | null = null;

/** Rejects if the core cannot be loaded; a later call tries again. */
export function loadWasm(): Promise<WebAssembly.Module> {
  compiled ??= compileModule(wasmUrl).catch((error: unknown) => {
    compiled = null;
    throw error;
  });
  return compiled;
}

export async function compileModule(url: string): Promise<WebAssembly.Module> {
  if (typeof WebAssembly !== "object") throw new Error("this browser has no WebAssembly, so open the page in another one");
  // Only with these options do all browsers use what index.html has preloaded. WebKit would download the file twice.
  const response = await fetch(isStaticSite ? `${url}.gz` : url, { mode: "no-cors", credentials: "include" });
  if (!response.ok) throw new Error(`the server responded with status ${response.status}`);
  if (isStaticSite) return WebAssembly.compile(await unpacked(await response.arrayBuffer()));
  if (response.headers.get("content-type")?.startsWith("application/wasm")) {
    return WebAssembly.compileStreaming(Promise.resolve(response));
  }
  // Some hosts do not know the type of .wasm files.
  return WebAssembly.compile(await response.arrayBuffer());
}

/** Some hosts declare .gz files as encoded, and the browser has then unpacked them already. */
async function unpacked(file: ArrayBuffer): Promise<ArrayBuffer> {
  if (new Uint8Array(file)[0] !== 0x1f) return file;
  return new Response(new Response(file).body!.pipeThrough(new DecompressionStream("gzip"))).arrayBuffer();
}
