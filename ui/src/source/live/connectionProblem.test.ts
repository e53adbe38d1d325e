import { once } from "node:events";
import { createServer, type OutgoingHttpHeaders, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import { afterEach, describe, expect, it, vi } from "vitest";
import { connectionProblem, hasNoCluster } from "./connectionProblem";
import { FakeSocket } from "../../../tools/testing/fakeSocket";

const own = { Raftplay: "1" };
let server: Server;

/** Starts the page's host, which gives one answer to all requests. attempt: what happens to a websocket. */
async function host(status: number, headers: OutgoingHttpHeaders, body = "", attempt = (socket: FakeSocket) => socket.closeWith(1006)) {
  const requests: string[] = [];
  server = createServer((request, response) => {
    requests.push(decodeURIComponent(request.url!));
    response.writeHead(status, { ...headers, Connection: "close" }).end(body);
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const address = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  vi.stubGlobal("location", { origin: `http://${address}` });
  vi.stubGlobal(
    "WebSocket",
    class extends FakeSocket {
      constructor(url: string, protocol: string) {
        super(url, protocol);
        queueMicrotask(() => attempt(this));
      }
    },
  );
  return { url: `ws://${address}/raft/api/live`, probe: `/raft/api/live?origin=http://${address}`, requests };
}

afterEach(() => {
  server.close();
  vi.unstubAllGlobals();
});

describe("the problem of a websocket", () => {
  it.each([
    [404, own, true],
    [404, {}, false],
    [403, own, false],
  ])("is final only if the server itself has no cluster: %d with %o", async (status, headers, isFinal) => {
    expect(await hasNoCluster((await host(status, headers)).url)).toBe(isFinal);
  });

  it.each([
    [426, own],
    [200, own],
    [426, {}],
  ])("is a proxy if the server answers %d with %o, and the server is told", async (status, headers) => {
    const { url, probe, requests } = await host(status, headers);
    expect(await connectionProblem(url)).toContain("websockets do not get through");
    expect(requests).toEqual([probe, `${probe}&blocked=`]);
  });

  it("is the server's own sentence if it refuses", async () => {
    const { url } = await host(403, own, "Start it with --allow-origin.\n");
    expect(await connectionProblem(url)).toBe("Start it with --allow-origin.");
  });

  it.each([
    [502, "The server is down, or its proxy cannot reach it (status 502)"],
    [403, "A proxy answers in place of the server (status 403): it must forward /raft/api/live"],
    [200, "A proxy answers in place of the server (status 200)"],
  ])("names the status %d of a proxy", async (status, sentence) => {
    const { url } = await host(status, { "Content-Type": "text/html" }, "<h1>Sorry</h1>");
    expect(await connectionProblem(url)).toContain(sentence);
  });

  it("is none if the server has returned meanwhile", async () => {
    const { url, probe, requests } = await host(426, own, "", (socket) => socket.onopen?.());
    expect(await connectionProblem(url)).toBe("");
    expect(requests).toEqual([probe]);
    expect(FakeSocket.all.at(-1)?.closed).toBe(true);
  });

  it("is no proxy if the server stops, or is down", async () => {
    const { url } = await host(426, own, "", (socket) => server.close(() => socket.closeWith(1006)));
    expect(await connectionProblem(url)).toBe("");
    expect(await connectionProblem(url)).toBe("");
  });

  it("is not looked for on another server", async () => {
    const { url, requests } = await host(502, {});
    vi.stubGlobal("location", { origin: "https://raft.example" });
    expect(await connectionProblem(url)).toBe("");
    expect(requests).toEqual([]);
  });
});
