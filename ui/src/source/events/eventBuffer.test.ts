import { create } from "@bufbuild/protobuf";
import { describe, expect, it } from "vitest";
import { EventSchema, LossReason } from "../../pb/sessionpb/v1/event_pb";
import { LinkSchema } from "../../pb/sessionpb/v1/fault_pb";
import { GapSchema } from "../../pb/sessionpb/v1/session_pb";
import { EventBuffer, undeliveredMicrosMax } from "./eventBuffer";
import { LiveScript } from "../../../tools/testing/liveScript";

function buffer(max?: number): { buffer: EventBuffer; story: LiveScript } {
  const story = new LiveScript();
  const buffer = new EventBuffer(max);
  buffer.addKeyframe(story.keyframe(), null);
  return { buffer, story };
}

describe("event buffer", () => {
  it("sets a message's due time once its delivery is received", () => {
    const { buffer: h, story } = buffer();
    h.addEvents([story.sent(1n, 1, 2, 1000)]);
    expect(h.clusterAt(h.lastSeq).messages[0].dueMicros).toBe(1000 + undeliveredMicrosMax);
    const other = new EventBuffer();
    const again = new LiveScript();
    other.addKeyframe(again.keyframe(), null);
    other.addEvents([again.sent(1n, 1, 2, 1000), again.delivered(1n, 2, 1400)]);
    expect(other.clusterAt(1).messages[0]).toMatchObject({ sentMicros: 1000, dueMicros: 1400, willBeLost: false });
  });

  it("marks a message that will be lost, and gives each flight a minimum duration", () => {
    const { buffer: h, story } = buffer();
    h.addEvents([story.sent(1n, 1, 2, 1000), story.lost(1n, 2, 1900, LossReason.CUT), story.sent(2n, 1, 3, 2000), story.delivered(2n, 3, 2000)]);
    expect(h.clusterAt(1).messages[0]).toMatchObject({ dueMicros: 1900, willBeLost: true });
    const second = h.clusterAt(3).messages[0];
    expect(second.dueMicros).toBeGreaterThan(second.sentMicros);
    expect(h.clusterAt(4).messages).toEqual([]);
  });

  it("keeps event times in ascending order", () => {
    const { buffer: h, story } = buffer();
    h.addEvents([story.ticked(1, 5000), story.ticked(2, 4000), story.ticked(3, 6000)]);
    expect(h.eventsBetween(0, 3).map((e) => Number(e.timeMicros))).toEqual([5000, 5000, 6000]);
  });

  it("turns a keyframe after a gap into store reports, the first with the number of events left out", () => {
    const { buffer: h, story } = buffer();
    h.addEvents([story.ticked(1, 1000), story.sent(1n, 1, 2, 1100)]);
    const gap = create(GapSchema, { events: 1234n, reason: "more than 2000 events a second" });
    h.addKeyframe(story.keyframe(9000, { applied: 7n }), gap);
    const events = h.eventsBetween(2, h.lastSeq);
    expect(events.map((e) => e.body.case)).toEqual(["messageDelivered", "storeStateReported", "storeStateReported", "storeStateReported"]);
    const left = events.map((e) => (e.body.case === "storeStateReported" ? e.body.value.eventsLeftOut : 0n));
    expect(left).toEqual([0n, 1234n, 0n, 0n]);
    expect(h.clusterAt(h.lastSeq).stores.map((s) => s.peers[0].applied)).toEqual([7, 7, 7]);
    h.addEvents([story.ticked(1, 9500)]);
    expect(h.lastSeq).toBe(7);
  });

  it("adds a settings event when a keyframe has different settings", () => {
    const { buffer: h, story } = buffer();
    const whole = story.keyframe(9000);
    whole.config!.links = [create(LinkSchema, { fromStore: 1n, toStore: 2n, cut: true })];
    const gap = create(GapSchema, { events: 1n });
    h.addKeyframe(whole, gap);
    h.addKeyframe(whole, gap);
    const events = h.eventsBetween(0, h.lastSeq).map((e) => e.body.case);
    expect(events).toEqual(["storeStateReported", "storeStateReported", "storeStateReported", "settingsChanged", "storeStateReported", "storeStateReported", "storeStateReported"]);
    expect(h.clusterAt(h.lastSeq).config?.links.length).toBe(1);
  });

  it("continues its own numbering when the server restarts", () => {
    const { buffer: h, story } = buffer();
    h.addEvents([story.sent(5n, 1, 2, 1000), story.delivered(5n, 2, 1500), story.ticked(1, 90_000)]);
    const other = new LiveScript();
    h.beginConnection();
    h.addKeyframe(other.keyframe(200), null);
    h.addEvents([other.sent(1n, 1, 2, 1000), other.delivered(1n, 2, 1400)]);
    const [sent] = h.eventsBetween(h.lastSeq - 2, h.lastSeq);
    expect(Number(sent.timeMicros)).toBeGreaterThan(90_000);
    expect(sent.body.case === "messageSent" && sent.body.value.message?.id).toBe(6n);
    expect(h.clusterAt(h.lastSeq).messages).toEqual([]);
  });

  it("adds no events for a keyframe without a gap", () => {
    const { buffer: h, story } = buffer();
    h.addEvents([story.ticked(1, 1000), story.ticked(2, 1100)]);
    h.addKeyframe(story.keyframe(1200), null);
    expect(h.lastSeq).toBe(2);
    expect(h.segmentsFrom().map((s) => s.events.length)).toEqual([2, 0]);
  });

  it("returns recording segments that each start with a keyframe", () => {
    const { buffer: h, story } = buffer();
    h.addEvents([story.ticked(1, 1000), story.ticked(2, 1100)]);
    h.addKeyframe(story.keyframe(1200), null);
    h.addKeyframe(story.keyframe(1250), null);
    expect(h.keyframeSeq).toBe(2);
    h.addEvents([story.ticked(3, 1300)]);
    expect(h.segmentsFrom(h.keyframeSeq).map((s) => [s.keyframe.seq, s.events.length])).toEqual([[2n, 1]]);
    expect(h.segmentsFrom().map((s) => s.events.length)).toEqual([2, 0, 1]);
  });

  it("drops the oldest segment when it exceeds its limit", () => {
    const { buffer: h, story } = buffer(50);
    for (let stretch = 0; stretch < 5; stretch++) {
      for (let i = 0; i < 20; i++) h.addEvents([story.ticked(1, 1000 + stretch * 100 + i)]);
      h.addKeyframe(story.keyframe(1100 + stretch * 100), null);
    }
    expect(h.lastSeq).toBe(100);
    expect(h.firstSeq).toBe(61);
    expect(h.eventAt(60)).toBeUndefined();
    expect(h.clusterAt(1).seq).toBe(60);
    expect(h.segmentsFrom()[0].keyframe.seq).toBe(60n);
  });

  it("stays within its limit when there is only one keyframe", () => {
    const { buffer: h, story } = buffer(50);
    for (let i = 0; i < 200; i++) h.addEvents([story.ticked(1, 1000 + i)]);
    expect(h.lastSeq - h.firstSeq + 1).toBeLessThanOrEqual(75);
    expect(h.clusterAt(200).seq).toBe(200);
    expect(h.segmentsFrom()).toEqual([]);
  });

  it("ignores the end of a message whose start was never received", () => {
    const { buffer: h, story } = buffer();
    h.addEvents([story.delivered(77n, 2, 1000), story.ticked(1, 1100)]);
    expect(h.eventsBetween(0, h.lastSeq).map((e) => e.body.case)).toEqual(["ticked"]);
  });

  it("ends messages to a store whose events were left out", () => {
    const { buffer: h, story } = buffer();
    h.addEvents([story.sent(1n, 1, 2, 1000), story.sent(2n, 1, 3, 1000)]);
    const shown = create(EventSchema, {
      storeId: 2n,
      timeMicros: 2000n,
      body: { case: "storeStateReported", value: { store: story.keyframe().stores[1], eventsLeftOut: 3n, reason: "too much" } },
    });
    h.addEvents([story.next(shown)]);
    expect(h.clusterAt(h.lastSeq).messages.map((m) => m.id)).toEqual([2]);
  });
});
