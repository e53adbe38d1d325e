import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { FakeSocket } from "../../../tools/testing/fakeSocket";
import { WatchedSocket } from "./watchedSocket";

const heartbeat = new ArrayBuffer(0);
const news = new ArrayBuffer(1);

beforeEach(() => {
  FakeSocket.all = [];
  vi.useFakeTimers();
  vi.stubGlobal("WebSocket", FakeSocket);
});

afterEach(() => {
  vi.useRealTimers();
  vi.unstubAllGlobals();
});

function watch(...messages: ArrayBuffer[]): { socket: WatchedSocket<ArrayBuffer>; wire: FakeSocket; calls: string[] } {
  const calls: string[] = [];
  const socket = new WatchedSocket<ArrayBuffer>("ws://here/api/classroom/store?device=1", {
    opened: () => calls.push("opened"),
    received: () => calls.push("received"),
    closed: (code) => calls.push(`closed ${code}`),
  });
  const wire = FakeSocket.all[0];
  if (messages.length > 0) wire.onopen?.();
  for (const data of messages) wire.onmessage?.({ data });
  return { socket, wire, calls };
}

describe("a watched socket", () => {
  it("asks for heartbeats, keeps them to itself, and closes once when they stop", () => {
    const { socket, wire, calls } = watch(heartbeat, news);
    expect(wire.url).toBe("ws://here/api/classroom/store?device=1&heartbeat=");
    for (let i = 0; i < 100; i++) {
      vi.advanceTimersByTime(3000);
      wire.onmessage?.({ data: heartbeat });
    }
    expect(calls).toEqual(["opened", "received"]);
    vi.advanceTimersByTime(10_000);
    socket.drop();
    expect(calls).toEqual(["opened", "received", "closed 1006"]);
    expect(wire.closed).toBe(true);
  });

  it.each([false, true])("gives up a server that has never answered (the handshake is complete: %s)", (opens) => {
    const { wire, calls } = watch();
    if (opens) wire.onopen?.();
    vi.advanceTimersByTime(10_000);
    expect(calls.at(-1)).toBe("closed 1006");
  });

  it("does not count the time in which the computer slept", () => {
    const { calls } = watch(heartbeat);
    vi.setSystemTime(Date.now() + 3_600_000);
    vi.advanceTimersByTime(4000);
    expect(calls).toEqual(["opened"]);
    vi.advanceTimersByTime(6000);
    expect(calls.at(-1)).toBe("closed 1006");
  });

  it("leaves no timer when it is closed", () => {
    const { socket, calls } = watch(heartbeat);
    socket.close();
    expect(vi.getTimerCount()).toBe(0);
    expect(calls).toEqual(["opened"]);
  });
});
