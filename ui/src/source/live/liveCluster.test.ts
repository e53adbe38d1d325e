import { create, fromBinary, toBinary } from "@bufbuild/protobuf";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { PastSchema } from "../../pb/journalpb/v1/past_pb";
import { LossReason, MessageSchema } from "../../pb/sessionpb/v1/event_pb";
import { MessageType } from "../../pb/sessionpb/v1/fault_pb";
import { HelloSchema, type Recording } from "../../pb/sessionpb/v1/session_pb";
import { noSessionState } from "../../model/eventLog/sessionState";
import { propose } from "../../model/actions/builders";
import { put } from "../../../tools/testing/eventScript";
import { FakeSocket } from "../../../tools/testing/fakeSocket";
import { LiveCluster, type LiveClusterListener } from "./liveCluster";
import { LiveScript } from "../../../tools/testing/liveScript";
import { decodeRecording } from "../recording/recording";
import type { EventFilterInit } from "./serverConnection";

beforeEach(() => {
  FakeSocket.all = [];
  vi.useFakeTimers();
  vi.stubGlobal("WebSocket", FakeSocket);
  vi.stubGlobal("window", globalThis);
  vi.stubGlobal("document", { hidden: true });
  vi.stubGlobal("requestAnimationFrame", () => 1);
  vi.stubGlobal("cancelAnimationFrame", () => {});
});

afterEach(() => {
  vi.useRealTimers();
  vi.unstubAllGlobals();
});

const withoutHeartbeats: EventFilterInit = { excludeTypes: [MessageType.HEARTBEAT] };

function live(interest?: EventFilterInit, past?: Recording, listener: Partial<LiveClusterListener> = {}) {
  const nothing = () => {};
  const viewer = { frame: () => noSessionState, update: () => noSessionState, condition: nothing, replayed: nothing };
  const source = new LiveCluster("ws://here/api/live", "", viewer, { connectionChanged: nothing, positionChanged: nothing, statusReceived: nothing, metricsReceived: nothing, historyReceived: nothing, reconnected: nothing, clusterReplaced: nothing, ...listener }, interest, past);
  source.start();
  wire().onopen?.();
  return { source, script: new LiveScript() };
}

const wire = () => FakeSocket.all[FakeSocket.all.length - 1];
const sendHello = (script: LiveScript) => wire().receive({ hello: create(HelloSchema, { protocolVersion: 1 }), keyframe: script.keyframe() });
const filterCommands = () => wire().requests.flatMap((r) => r.commands).filter((c) => c.command.case === "setEventFilter");

const flying = (id: bigint, type: MessageType) => create(MessageSchema, { id, regionId: 1n, fromStore: 1n, toStore: 3n, type, sentMicros: 1900n });

function comeBack(): void {
  wire().closeWith(1006);
  vi.advanceTimersByTime(1000);
  wire().onopen?.();
}

describe("a recording of a live cluster", () => {
  it("starts at the requested moment", async () => {
    const { source, script } = live();
    sendHello(script);
    wire().receive({ events: [script.ticked(1, 1000)], metrics: [{ timeMicros: 1000n }] });
    const marked = source.startRecording();
    wire().receive({});
    const [ask] = wire().requests.flatMap((r) => r.commands);
    expect(ask.command.case).toBe("getKeyframe");
    wire().receive({ keyframe: script.keyframe(1500), replies: [{ commandId: ask.id }], events: [script.ticked(2, 2000)], metrics: [{ timeMicros: 2000n }] });
    const moment = await marked;
    expect(moment?.seq).toBe(1);
    wire().receive({ events: [script.ticked(3, 2500)], metrics: [{ timeMicros: 3000n }] });
    vi.useRealTimers();
    const recording = await decodeRecording(await source.saveRecording(moment));
    expect(recording.segments.map((s) => [s.keyframe?.seq, s.events.length])).toEqual([[1n, 2]]);
    expect(recording.metrics.map((p) => p.timeMicros)).toEqual([3000n]);
    expect((await decodeRecording(await source.saveRecording())).segments.length).toBe(2);
  });

  it("has the history, even without a connection", async () => {
    const { source, script } = live();
    sendHello(script);
    const entries = [{ id: 7n, sentences: [{ text: "S1 stopped answering" }] }];
    wire().receive({ past: toBinary(PastSchema, create(PastSchema, { entryIds: [7n], entries })) });
    wire().closeWith(1006);
    vi.useRealTimers();
    const { past } = await decodeRecording(await source.saveRecording());
    expect(fromBinary(PastSchema, past).entries).toMatchObject(entries);
  });

  it("cannot be started without a connection", async () => {
    const { source } = live();
    expect(await source.startRecording()).toBeNull();
  });
});

describe("a server that has restarted", () => {
  const second = 1_000_000n;

  /** It has run for two seconds at that time of day, and has counted the second one. */
  function greet(wallSeconds: bigint, diskId: bigint): void {
    wire().receive({
      hello: { protocolVersion: 1, live: { stores: [{ storeId: 1n, diskId }] } },
      keyframe: new LiveScript().keyframe(2e6),
      status: { nowMicros: 2n * second, live: { wallMicros: wallSeconds * second } },
      metrics: [{ timeMicros: 2n * second, spanMicros: second }],
    });
  }

  function restartWith(diskId: bigint) {
    const seen = { seconds: [] as bigint[], newClusters: 0 };
    live({}, undefined, {
      metricsReceived: (points) => (seen.seconds = points.map((p) => p.timeMicros / second)),
      clusterReplaced: () => seen.newClusters++,
    });
    greet(1000n, 11n);
    comeBack();
    greet(1030n, diskId);
    return seen;
  }

  it("continues the axis of time", () => {
    expect(restartWith(11n)).toEqual({ seconds: [2n, 32n], newClusters: 0 });
  });

  it("does not continue the history of another cluster", () => {
    expect(restartWith(21n)).toEqual({ seconds: [32n], newClusters: 1 });
  });
});

describe("an excerpt from a live cluster", () => {
  it("lets a page that connects later go back to an instant before that", async () => {
    const { source: first, script } = live();
    sendHello(script);
    wire().receive({ events: [script.ticked(1, 1000), script.elected(2, 2000), script.ticked(3, 3000)] });
    const { fromSeq, throughSeq, file } = await first.excerptAround(2);
    expect([fromSeq, throughSeq]).toEqual([0, 3]);

    const { source: late } = live({}, await decodeRecording(file));
    wire().receive({ hello: create(HelloSchema, { protocolVersion: 1 }), keyframe: script.keyframe(9000, { applied: 7n }) });
    wire().receive({ events: [script.ticked(1, 9500)] });
    const { buffer } = late.playback;
    expect(buffer.clusterAt(buffer.seqAt(2000))).toEqual(first.playback.buffer.clusterAt(2));
    expect(buffer.clusterAt(buffer.lastSeq).stores[0].peers[0].applied).toBe(7);
    expect([-1, 2000, 4000, 9200].map((micros) => buffer.missingMicros(micros))).toEqual([Infinity, 0, 5000, 0]);
  });
});

describe("event filter of a live cluster", () => {
  it("is changed by a command, and the keyframe in the reply starts a new state", async () => {
    const { source, script } = live();
    const { buffer } = source.playback;
    sendHello(script);
    wire().receive({ events: [script.sent(1n, 1, 2, 1000, MessageType.HEARTBEAT)] });
    const refusal = source.setEventFilter(withoutHeartbeats);
    wire().receive({});
    expect(filterCommands().map((c) => c.command.value)).toMatchObject([withoutHeartbeats]);
    // Told all of the old interest up to the whole state; the heartbeat that flies is not in it.
    wire().receive({ events: [script.sent(2n, 1, 3, 1500)] });
    const whole = { ...script.keyframe(2000, { applied: 9n }), messages: [flying(2n, MessageType.APPEND)] };
    wire().receive({ keyframe: whole, replies: [{ commandId: filterCommands()[0].id }], events: [script.delivered(2n, 3, 2100)] });
    expect(await refusal).toBe("");
    const bodies = buffer.eventsBetween(2, buffer.lastSeq).map((e) => e.body);
    expect(bodies.map((b) => b.case)).toEqual(["messageDelivered", "storeStateReported", "storeStateReported", "storeStateReported", "messageDelivered"]);
    expect(bodies[0].value).toMatchObject({ id: 1n });
    expect(bodies[1].value).toMatchObject({ eventsLeftOut: 0n, reason: "the event filter was changed" });
    const end = buffer.clusterAt(buffer.lastSeq);
    expect(end.messages).toEqual([]);
    expect(end.stores[0].peers[0].applied).toBe(9);
  });

  it("shows messages already in flight when the filter is widened", async () => {
    const { source, script } = live(withoutHeartbeats);
    const { buffer } = source.playback;
    sendHello(script);
    wire().receive({ events: [script.ticked(1, 1000)] });
    const refusal = source.setEventFilter({});
    wire().receive({});
    wire().receive({ keyframe: { ...script.keyframe(2000), messages: [flying(5n, MessageType.HEARTBEAT)] }, replies: [{ commandId: filterCommands()[0].id }] });
    expect(await refusal).toBe("");
    expect(buffer.clusterAt(buffer.lastSeq).messages.map((m) => m.type)).toEqual([MessageType.HEARTBEAT]);
    wire().receive({ events: [script.lost(5n, 3, 2200, LossReason.CUT)] });
    expect(buffer.clusterAt(buffer.lastSeq).messages).toEqual([]);
  });

  it("starts a new segment in a recording", async () => {
    const { source, script } = live();
    sendHello(script);
    wire().receive({ events: [script.ticked(1, 1000)] });
    void source.setEventFilter(withoutHeartbeats);
    wire().receive({});
    wire().receive({ keyframe: script.keyframe(2000), replies: [{ commandId: filterCommands()[0].id }], events: [script.ticked(2, 2100)] });
    expect(source.playback.buffer.segmentsFrom().map((s) => [s.events.length, s.gap?.events, s.gap?.reason])).toEqual([
      [1, undefined, undefined],
      [1, 0n, "the event filter was changed"],
    ]);
  });

  it("is sent again after a reconnect", async () => {
    const { source, script } = live();
    sendHello(script);
    void source.setEventFilter(withoutHeartbeats);
    comeBack();
    expect(wire().requests[0].attach?.eventFilter).toMatchObject(withoutHeartbeats);
    sendHello(new LiveScript());
    wire().receive({});
    expect(filterCommands()).toEqual([]);
  });

  it("is kept as it was when the server refuses a change, also after a reconnect", async () => {
    const { source, script } = live(withoutHeartbeats);
    sendHello(script);
    const refusal = source.setEventFilter({ storeIds: [9n] });
    wire().receive({});
    wire().receive({ replies: [{ commandId: filterCommands()[0].id, failure: "an interest names at most 0 of a kind, not 1" }] });
    expect(await refusal).toBe("an interest names at most 0 of a kind, not 1");
    comeBack();
    expect(wire().requests[0].attach?.eventFilter).toMatchObject({ ...withoutHeartbeats, storeIds: [] });
  });

  it("is sent again when it changed before the first response of the server", async () => {
    const { source, script } = live();
    expect(await source.setEventFilter(withoutHeartbeats)).toBe("");
    sendHello(script);
    wire().receive({});
    expect(filterCommands().map((c) => c.command.value)).toMatchObject([withoutHeartbeats]);
  });
});

it("refuses a command for which the server would end the connection", async () => {
  const { source, script } = live();
  sendHello(script);
  const reply = await source.send({ case: "act", value: { action: propose(0, put("city", "x".repeat(70_000))) } });
  expect(reply?.failure).toMatch(/^Nothing was sent: the page can send at most 63/);
  wire().receive({});
  expect(wire().requests.flatMap((r) => r.commands)).toEqual([]);
});
