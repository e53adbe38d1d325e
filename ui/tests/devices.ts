/** A server of the test's own that allows classes, and devices that use it. */
import { spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import type { BrowserContextOptions, Page } from "@playwright/test";
import { test as base } from "./playground";

/** Opens the page on a device of its own. */
export type Device = (options?: BrowserContextOptions) => Promise<Page>;

/** What Chromium reports for a request that is under way when its server ends, depending on how far the response has come. */
const interruptedRequest =
  /ERR_(CONNECTION_(RESET|CLOSED|ABORTED)|SOCKET_NOT_CONNECTED|EMPTY_RESPONSE|CONTENT_LENGTH_MISMATCH|INCOMPLETE_CHUNKED_ENCODING)/;

export class Server {
  port = 0;
  beforeStop = (): void => {};
  process!: ChildProcess;
  readonly stores: number;
  readonly flags: readonly string[];

  constructor(stores: number, flags: readonly string[]) {
    this.stores = stores;
    this.flags = flags;
  }

  async start(): Promise<void> {
    const listen = `127.0.0.1:${this.port}`;
    this.process = spawn(
      "../bin/raftplay",
      ["serve", "--temporary", "--classroom", "--stores", `${this.stores}`, "--listen", listen, "--host", "class.test", ...this.flags],
      { stdio: ["ignore", "pipe", "inherit"] },
    );
    const [printed] = (await once(this.process.stdout!, "data")) as [Buffer];
    this.port = Number(/:(\d+)\//.exec(printed.toString())![1]);
  }

  async stop(signal?: NodeJS.Signals): Promise<void> {
    if (this.process.exitCode !== null || this.process.signalCode !== null) return;
    this.beforeStop();
    this.process.kill(signal);
    await once(this.process, "exit");
  }
}

export const test = base.extend<{ stores: number; operatorToken: string; server: Server; device: Device }>({
  /** Of the server's live cluster. */
  stores: [0, { option: true }],
  /** With "", that cluster has no tokens. */
  operatorToken: ["", { option: true }],
  server: async ({ stores, operatorToken, consoleLog }, use, testInfo) => {
    const tokenFile = testInfo.outputPath("operator.token");
    if (operatorToken) writeFileSync(tokenFile, operatorToken, { mode: 0o600 });
    const server = new Server(stores, operatorToken ? ["--operator-token-file", tokenFile] : []);
    server.beforeStop = () => consoleLog.allow(interruptedRequest);
    await server.start();
    await use(server);
    await server.stop();
  },
  // Chromium reports that this header has no effect without TLS, and that a server is away or has just returned.
  expectedErrors: /Cross-Origin-Opener-Policy|ERR_CONNECTION_REFUSED|(WebSocket|status of).* (404|426)/,
  // The server comes first, so that it stops after the browsers.
  device: ({ server, otherBrowser }, use) =>
    use(async (options) => {
      const page = await otherBrowser({ baseURL: `http://class.test:${server.port}/`, ...options });
      await page.context().addInitScript(() => origin === "null" || localStorage.setItem("raftplay.lessons", "{}"));
      return page;
    }),
});
