/**
 * The few WebDriver commands that the tests need, over two transports. WebKitWebDriver speaks HTTP. Debian has no geckodriver, which
 * would translate that for Firefox, but Firefox takes the same commands on a socket, as Marionette.
 */
import { once } from "node:events";
import { connect } from "node:net";

/** The HTTP request of each command, by its name in Marionette. */
const requests = {
  NewSession: ["POST", ""],
  SetWindowRect: ["POST", "/window/rect"],
  Navigate: ["POST", "/url"],
  Refresh: ["POST", "/refresh"],
  ExecuteScript: ["POST", "/execute/sync"],
  PerformActions: ["POST", "/actions"],
  TakeScreenshot: ["GET", "/screenshot"],
} as const;

/** Sends a command and returns its value. */
export type WebDriver = (command: keyof typeof requests, parameters?: object) => Promise<unknown>;

export function overHttp(address: string): WebDriver {
  let session = `http://${address}/session`;
  return async (command, parameters) => {
    const [method, path] = requests[command];
    const response = await fetch(session + path, { method, body: method === "POST" ? JSON.stringify(parameters) : null });
    const { value } = await response.json();
    if (!response.ok) throw new Error(`${command}: ${value.error}: ${value.message}`);
    if (command === "NewSession") session += `/${value.sessionId}`;
    return value;
  };
}

type MarionetteResponse = [type: 1, id: number, error: { error: string; message: string } | null, result: { value?: unknown } | null];

/** A message is its length in bytes, a colon, and JSON. See https://firefox-source-docs.mozilla.org/testing/marionette/Protocol.html. */
export async function overMarionette(port: number): Promise<WebDriver> {
  const socket = connect(port, "127.0.0.1").setEncoding("latin1"); // one character for each byte
  const waiting = new Map<number, (response: MarionetteResponse) => void>();
  let received = "";
  socket.on("data", (data: string) => {
    received += data;
    for (let header; (header = /^(\d+):/.exec(received));) {
      const end = header[0].length + Number(header[1]);
      if (received.length < end) break;
      const response: MarionetteResponse = JSON.parse(Buffer.from(received.slice(header[0].length, end), "latin1").toString());
      received = received.slice(end);
      waiting.get(response[1])?.(response);
    }
  });
  await once(socket, "data"); // the greeting
  socket.on("error", () => {}); // The socket closes after an error.
  const closed = new Promise<null>((resolve) => socket.on("close", () => resolve(null)));

  let lastId = 0;
  return async (command, parameters = {}) => {
    const id = ++lastId;
    const message = JSON.stringify([0, id, `WebDriver:${command}`, parameters]);
    socket.write(`${Buffer.byteLength(message)}:${message}`);
    const response = await Promise.race([new Promise<MarionetteResponse>((resolve) => waiting.set(id, resolve)), closed]);
    waiting.delete(id);
    if (!response) throw new Error(`${command}: Firefox has closed the connection`);
    const [, , error, result] = response;
    if (error) throw new Error(`${command}: ${error.error}: ${error.message}`);
    return result?.value;
  };
}
