import { create } from "@bufbuild/protobuf";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { CommandSchema, type Frame } from "../../pb/sessionpb/v1/session_pb";
import { FakeSocket } from "../../../tools/testing/fakeSocket";
import { ServerConnection, type ConnectionState } from "./serverConnection";

const hello = { protocolVersion: 1, version: "0.4.0" };

beforeEach(() => {
  FakeSocket.all = [];
  vi.useFakeTimers();
  vi.stubGlobal("WebSocket", FakeSocket);
  vi.stubGlobal("window", globalThis);
});

afterEach(() => {
  vi.useRealTimers();
  vi.unstubAllGlobals();
});

function connected(token = "") {
  const links: ConnectionState[] = [];
  const frames: { frame: Frame; first: boolean }[] = [];
  const socket = new ServerConnection("ws://here/api/live", token, {
    frameReceived: (frame, first) => frames.push({ frame, first }),
    stateChanged: (link) => links.push(link),
  });
  socket.open();
  const wire = FakeSocket.all[0];
  wire.onopen?.();
  return { socket, wire, links, frames };
}

const last = <T>(list: readonly T[]) => list[list.length - 1];

describe("server connection", () => {
  it("sends the token in the first request and never in the URL", () => {
    const { wire } = connected("secret");
    expect(wire.protocol).toBe("raftplay.v1");
    expect(wire.url).not.toContain("secret");
    expect(wire.requests[0].attach).toMatchObject({ protocolVersion: 1, token: "secret" });
  });

  it("refuses a server that is too old, and names the upgrade", () => {
    const { wire, links, frames } = connected();
    wire.receive({ hello: { ...hello, version: "0.3.0-dev" } });
    const sentence = "The server is too old for this page. Upgrade it to raftplay 0.4 or later.";
    expect(last(links)).toEqual({ kind: "closed", sentence, token: false });
    expect(frames).toEqual([]);
  });

  it("sends the latest event filter whenever it attaches", () => {
    const { socket, wire } = connected();
    expect(wire.requests[0].attach?.eventFilter).toMatchObject({ storeIds: [], excludeTypes: [] });
    wire.receive({ hello });
    expect(socket.filterOutdated).toBe(false);
    socket.eventFilter = { storeIds: [3n], excludeTicks: true };
    expect(socket.filterOutdated).toBe(true);
    wire.closeWith(1006);
    vi.advanceTimersByTime(1000);
    last(FakeSocket.all).onopen?.();
    expect(last(FakeSocket.all).requests[0].attach?.eventFilter).toMatchObject({ storeIds: [3n], excludeTicks: true });
    expect(socket.filterOutdated).toBe(false);
  });

  it("sends the next request, with queued commands, only after each response", () => {
    const { socket, wire, links } = connected();
    wire.receive({ hello });
    expect(last(links).kind).toBe("attached");
    expect(wire.requests.length).toBe(2);
    socket.send(create(CommandSchema, { id: 7n, command: { case: "getKeyframe", value: {} } }));
    expect(wire.requests.length).toBe(2);
    wire.receive({});
    expect(wire.requests[2].commands.map((c) => c.id)).toEqual([7n]);
    expect(wire.requests[2].attach).toBeUndefined();
  });

  it("drops commands that the previous connection did not send", () => {
    const { socket, wire } = connected();
    wire.receive({ hello });
    socket.send(create(CommandSchema, { id: 7n, command: { case: "getKeyframe", value: {} } }));
    wire.closeWith(1006);
    vi.advanceTimersByTime(1000);
    const second = last(FakeSocket.all);
    second.onopen?.();
    second.receive({ hello });
    expect(second.requests.flatMap((r) => r.commands)).toEqual([]);
  });

  it("reconnects with growing delays when the connection breaks, and reports each", () => {
    const { wire, links, frames } = connected();
    wire.receive({ hello });
    wire.closeWith(1006);
    expect(last(links)).toMatchObject({ kind: "waiting", sentence: "The connection was lost; trying again in 1 s." });
    vi.advanceTimersByTime(1000);
    last(FakeSocket.all).closeWith(1006);
    expect(last(links)).toMatchObject({ kind: "waiting", seconds: 2 });
    vi.advanceTimersByTime(2000);
    const third = last(FakeSocket.all);
    third.onopen?.();
    third.receive({ hello, gap: { events: 12n, reason: "away" } });
    expect(last(links).kind).toBe("attached");
    expect(last(frames)).toMatchObject({ first: true });
    expect(last(frames).frame.gap?.events).toBe(12n);
    third.closeWith(1006);
    expect(last(links)).toMatchObject({ seconds: 1 });
  });

  it("does not say that a connection was lost if there was none", () => {
    const { wire, links } = connected();
    wire.closeWith(1006);
    vi.advanceTimersByTime(1000);
    last(FakeSocket.all).closeWith(1006);
    expect(last(links)).toMatchObject({ sentence: "The server cannot be reached; trying again in 2 s." });
  });

  it("reconnects to a server that is stopping or full, and reports its reason", () => {
    for (const code of [1001, 1013]) {
      const { wire, links } = connected();
      wire.receive({ closed: "the server is stopping" });
      wire.closeWith(code);
      expect(last(links)).toMatchObject({ kind: "waiting", sentence: "The server closed the connection: the server is stopping; trying again in 1 s." });
      FakeSocket.all = [];
    }
  });

  it("does not reconnect when the token is rejected", () => {
    const { wire, links } = connected("wrong");
    wire.receive({ closed: "the token is none of this server's" });
    wire.closeWith(1008);
    expect(last(links)).toEqual({ kind: "closed", sentence: "The token is none of this server's.", token: true });
    vi.advanceTimersByTime(60_000);
    expect(FakeSocket.all.length).toBe(1);
  });

  it("does not reconnect on its own after sending too many commands", () => {
    const { wire, links } = connected();
    wire.receive({ hello });
    wire.receive({ closed: "too many commands: more than 16 requests are waiting" });
    wire.closeWith(1008);
    expect(last(links)).toMatchObject({ kind: "closed", token: false });
  });

  it("disconnects from a server with another protocol version", () => {
    const { wire, links, frames } = connected();
    wire.receive({ hello: { protocolVersion: 2, version: "9.0" } });
    expect(last(links)).toMatchObject({ kind: "closed" });
    expect((last(links) as { sentence: string }).sentence).toContain("another version");
    expect(frames).toEqual([]);
    expect(wire.closed).toBe(true);
  });

  it("treats a connection that is silent for ten seconds as broken", () => {
    const { wire, links } = connected();
    wire.receive({ hello });
    vi.advanceTimersByTime(10_000);
    expect(last(links).kind).toBe("waiting");
    expect(wire.closed).toBe(true);
  });

  it("disconnects when it receives anything but a frame", () => {
    const { wire, links } = connected();
    wire.onmessage?.({ data: new Uint8Array([255, 255, 255]).buffer });
    expect(last(links)).toMatchObject({ kind: "closed" });
  });
});
