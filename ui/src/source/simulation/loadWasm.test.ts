import { once } from "node:events";
import { createServer, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { brotliCompressSync, gzipSync } from "node:zlib";
import { expect, onTestFinished, test, vi } from "vitest";

/** A module with nothing but a custom section of 16,000 bytes. */
const wasm = Buffer.concat([Buffer.from([0, 0x61, 0x73, 0x6d, 1, 0, 0, 0, 0, 0x80, 0x7d, 0]), Buffer.alloc(15_999, "raft")]);
const type = { "content-type": "application/wasm" };
const { fetch: realFetch } = globalThis;
const until = (condition: () => unknown): Promise<unknown> => vi.waitUntil(condition, { timeout: 300_000, interval: 1 });

/** Loads the page's modules anew, with a host whose responses the test writes. */
async function openPage(isStaticSite = false) {
  const responses: ServerResponse[] = [];
  const host = createServer((_request, response) => responses.push(response));
  await once(host.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => host.close().closeAllConnections());
  vi.resetModules();
  vi.doMock("../staticSite", () => ({ isStaticSite }));
  vi.stubGlobal("WASM_BYTES", wasm.length);
  vi.stubGlobal("addEventListener", () => {});
  vi.stubGlobal("fetch", (_url: string, init: RequestInit) => realFetch(`http://127.0.0.1:${(host.address() as AddressInfo).port}`, init));
  const { coreDownload } = await import("./coreDownload");
  const { loadWasm } = await import("./loadWasm");
  const response = async (): Promise<ServerResponse> => (await until(() => responses.shift())) as ServerResponse;
  return { coreDownload, loadWasm, response };
}

test.each([
  ["plain", false, type, wasm],
  ["without a type", false, {}, wasm],
  ["with brotli", false, { ...type, "content-encoding": "br" }, brotliCompressSync(wasm)],
  ["with gzip", false, { ...type, "content-encoding": "gzip" }, gzipSync(wasm)],
  ["as a .gz file", true, {}, gzipSync(wasm)],
  ["as a .gz file that is declared as encoded", true, { "content-encoding": "gzip" }, gzipSync(wasm)],
])("the progress reaches 100 for a core that is sent %s", async (_how, isStaticSite, headers, body) => {
  const { coreDownload, loadWasm, response } = await openPage(isStaticSite);
  let percent = 0;
  coreDownload.subscribe(() => coreDownload.state.phase === "loading" && (percent = coreDownload.state.percent));
  const module = loadWasm();
  expect(coreDownload.state.isNeeded).toBe(true);
  const sent = (await response()).writeHead(200, headers);
  sent.write(body);
  await until(() => percent === 100);
  sent.end();
  expect(await module).toBeInstanceOf(WebAssembly.Module);
  expect(coreDownload.state).toMatchObject({ phase: "done", isNeeded: false });
});

test("whoever waits for the core gets it after attempts that fail or stall", async () => {
  const { coreDownload, loadWasm, response } = await openPage();
  const expectFailure = async (reason: string): Promise<void> => {
    await until(() => coreDownload.state.phase === "failed");
    expect(coreDownload.state.reason).toBe(reason);
    coreDownload.retry();
  };
  const timers = vi.spyOn(globalThis, "setTimeout");
  const module = loadWasm();
  (await response()).writeHead(503).end();
  await expectFailure("the server responded with status 503");
  (await response()).end("<!doctype html><title>Log in</title>");
  await expectFailure("the file is incomplete or damaged");

  const broken = (await response()).writeHead(200, type);
  broken.write(wasm.subarray(0, 4_100));
  await until(() => coreDownload.state.percent === 25);
  broken.destroy();
  await expectFailure("the connection failed");

  (await response()).writeHead(200, type).write(wasm.subarray(0, 8_100));
  await until(() => coreDownload.state.percent === 50);
  const [onSilence, , change] = timers.mock.calls.findLast(([, millis]) => millis === 15_000)! as unknown[];
  (onSilence as (change: unknown) => void)(change);
  expect(coreDownload.state).toMatchObject({ phase: "stalled", percent: 50, isNeeded: true });
  coreDownload.retry();
  (await response()).writeHead(200, type).end(wasm);
  expect(await module).toBeInstanceOf(WebAssembly.Module);
});
