/**
 * A proxy that adds a script to the page, ahead of the page's own. The script has Testing Library, and records errors from the start.
 * WebKit offers no other way to do that: its driver cannot preload scripts or read the console.
 */
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer, request } from "node:http";
import { createRequire } from "node:module";
import { connect, type AddressInfo } from "node:net";
import { pipeline } from "node:stream";
import { text } from "node:stream/consumers";
import { setTimeout } from "node:timers/promises";
import type * as TestingLibrary from "@testing-library/dom";

declare global {
  interface Window {
    TestingLibraryDom: typeof TestingLibrary;
  }
}

/** Runs in the page. sessionStorage.pageErrors gets a line for each error, and keeps them across reloads. */
function recordErrors(): void {
  sessionStorage.pageErrors ??= "";
  const record = (...parts: unknown[]): void => void (sessionStorage.pageErrors += `${parts.join(" ")}\n`);
  console.error = console.warn = record;
  // A browser cancels the downloads of a page that is being left.
  let isLeaving = false;
  addEventListener("beforeunload", () => (isLeaving = true));
  addEventListener("pageshow", () => (isLeaving = false));
  const onError = ({ message, target }: ErrorEvent): void => {
    if (message || !isLeaving) record(message ?? `cannot load ${(target as Element).outerHTML}`);
  };
  addEventListener("error", onError, true);
  addEventListener("unhandledrejection", (event) => record("unhandled rejection:", event.reason));
  addEventListener("securitypolicyviolation", (event) => record(event.violatedDirective, "forbids", event.blockedURI));
}

const testingLibrary = createRequire(import.meta.url).resolve("@testing-library/dom/dist/@testing-library/dom.umd.min.js");
const script = `(${recordErrors})();\n${readFileSync(testingLibrary, "utf8")}`;
const scriptPath = "/probe.js";
/** WebKit lays out a page differently while a style sheet loads. With this delay, the faults of that state show in every run. */
const styleSheetDelayMillis = 500;
/** The sheet with the colours and fonts is the largest, so it may arrive after those that scripts have asked for. */
const themeDelayMillis = 1500;

interface ProxiedResponse {
  path: string;
  bytes: number;
}

const responsesByHost = new Map<string, ProxiedResponse[]>();

/**
 * Returns a list that grows with what the proxy at this URL passes on from now on. Each proxy has its own, because the service worker of a
 * site goes on filling its cache after the tab has left for another.
 */
export function recordResponses(url: string): readonly ProxiedResponse[] {
  const responses: ProxiedResponse[] = [];
  responsesByHost.set(new URL(url).host, responses);
  return responses;
}

/** Calls use with the proxy's URL for the server on this port. */
export async function withProbe(port: number, use: (url: string) => Promise<void>): Promise<void> {
  const host = "127.0.0.1";
  const proxy = createServer((incoming, outgoing) => {
    const { method, url: path = "", headers } = incoming;
    if (path === scriptPath) return void outgoing.writeHead(200, { "content-type": "text/javascript; charset=utf-8" }).end(script);
    const isPage = /(\/|\.html)(\?|$)/.test(path);
    if (isPage) delete headers["accept-encoding"];
    const forwarded = request({ host, port, method, path, headers }, async (response) => {
      responsesByHost.get(headers.host!)?.push({ path, bytes: Number(response.headers["content-length"] ?? 0) });
      if (path.endsWith(".css")) await setTimeout(path.includes("/first-") ? themeDelayMillis : styleSheetDelayMillis);
      if (outgoing.destroyed) return void response.destroy(); // The browser has left the page.
      if (isPage) delete response.headers["content-length"];
      outgoing.writeHead(response.statusCode!, response.headers);
      if (isPage) outgoing.end((await text(response)).replace("<head>", `<head><script src="${scriptPath}"></script>`));
      else pipeline(response, outgoing, () => {});
    });
    incoming.pipe(forwarded).on("error", () => outgoing.destroy());
  });
  // The live cluster has a WebSocket.
  proxy.on("upgrade", ({ method, url, headers }, browser) => {
    const server = connect(port, host);
    const lines = Object.entries(headers).map(([name, value]) => `${name}: ${value}\r\n`);
    server.write(`${method} ${url} HTTP/1.1\r\n${lines.join("")}\r\n`);
    pipeline(browser, server, browser, () => {});
  });
  await once(proxy.listen(0, host), "listening");
  await use(`http://${host}:${(proxy.address() as AddressInfo).port}/`);
  proxy.close().closeAllConnections();
}
