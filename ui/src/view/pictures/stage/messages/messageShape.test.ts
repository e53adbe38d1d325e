import { describe, expect, it } from "vitest";
import type { Message } from "../../../../model/state/state";
import { HoldReason, LossReason } from "../../../../pb/sessionpb/v1/event_pb";
import { MessageType } from "../../../../pb/sessionpb/v1/fault_pb";
import { messageShape, LaneAssigner, lossPosition, messageLabel, shapePath, messageProgress, pathFraction } from "./messageShape";

function message(fields: Partial<Message> = {}): Message {
  return {
    id: 1,
    regionId: 1,
    from: 3,
    to: 1,
    type: MessageType.APPEND,
    term: 4,
    logTerm: 4,
    index: 8,
    commit: 8,
    reject: false,
    rejectHint: 0,
    entryTerms: [],
    readContext: false,
    snapshotIndex: 0,
    chunk: 0,
    lastChunk: false,
    snapshotBytes: 0,
    snapshotBytesTotal: 0,
    sizeBytes: 40,
    sentMicros: 1000,
    dueMicros: 21_000,
    willBeLost: false,
    copyOf: 0,
    holdReason: HoldReason.UNSPECIFIED,
    segmentStartMicros: fields.sentMicros ?? 1000,
    segmentStartPosition: 0,
    delayed: false,
    ...fields,
  };
}

describe("messageProgress", () => {
  it("goes from the sender to the receiver and never beyond", () => {
    const m = message();
    expect(messageProgress(m, 0)).toBe(0);
    expect(messageProgress(m, 11_000)).toBe(0.5);
    expect(messageProgress(m, 21_000)).toBe(1);
    expect(messageProgress(m, 90_000)).toBe(1);
  });

  it("stops a message that will be lost before the receiver, at a point derived from its id", () => {
    for (let id = 1; id < 50; id++) {
      const m = message({ id, willBeLost: true });
      expect(messageProgress(m, m.dueMicros)).toBe(pathFraction(m));
      expect(pathFraction(m)).toBeGreaterThan(0.4);
      expect(pathFraction(m)).toBeLessThan(0.85);
    }
  });

  it("is at the receiver when the travel time is zero", () => {
    expect(messageProgress(message({ dueMicros: 1000 }), 1000)).toBe(1);
  });
});

describe("lossPosition", () => {
  const lost = { detail: "", timeMicros: 6000, seq: 9 };
  it("is the position where a message was dropped", () => {
    expect(lossPosition({ ...lost, message: message(), reason: LossReason.USER })).toBe(0.25);
  });
  it("is the receiver's position when the store is down", () => {
    expect(lossPosition({ ...lost, message: message(), reason: LossReason.STORE_DOWN })).toBe(1);
  });
});

describe("messageLabel", () => {
  it("names an append with its entries", () => {
    expect(messageLabel(message({ entryTerms: [4] }), "MsgApp")).toBe(
      "MsgApp S3 to S1, term 4, entries 9–9, commit 8",
    );
  });
  it("says that a response is a rejection", () => {
    const m = message({ type: MessageType.APPEND_RESPONSE, reject: true, commit: 0 });
    expect(messageLabel(m, "MsgAppResp")).toBe("MsgAppResp S3 to S1, term 4, index 8, rejected");
  });
});

describe("messageShape", () => {
  it("distinguishes every message type by shape, size or fill, not by colour alone", () => {
    const kinds = Object.values(MessageType).filter((t): t is MessageType => typeof t === "number");
    const seen = new Set(
      [
        MessageType.APPEND,
        MessageType.APPEND_RESPONSE,
        MessageType.VOTE,
        MessageType.VOTE_RESPONSE,
        MessageType.PRE_VOTE,
        MessageType.PRE_VOTE_RESPONSE,
        MessageType.SNAPSHOT,
        MessageType.HEARTBEAT,
        MessageType.HEARTBEAT_RESPONSE,
        MessageType.TIMEOUT_NOW,
        MessageType.READ_INDEX,
        MessageType.READ_INDEX_RESPONSE,
      ].map((type) => {
        const { shape, size, hollow } = messageShape(type);
        return `${shape} ${size} ${hollow}`;
      }),
    );
    expect(seen.size).toBe(12);
    for (const type of kinds) expect(shapePath(messageShape(type).shape, messageShape(type).size)).toMatch(/^M.*Z$/);
  });
});

describe("LaneAssigner", () => {
  const way = () => 200;
  it("keeps messages that are far apart on one lane", () => {
    const lanes = new LaneAssigner();
    lanes.assign([message({ id: 1 }), message({ id: 2, sentMicros: 8000, dueMicros: 28_000 })], way);
    expect([lanes.lane(1), lanes.lane(2)]).toEqual([0, 0]);
  });
  it("spreads messages sent at once, and keeps their lanes when the first has ended", () => {
    const lanes = new LaneAssigner();
    const all = [1, 2, 3].map((id) => message({ id }));
    lanes.assign(all, way);
    expect(all.map((m) => lanes.lane(m.id))).toEqual([0, 1, 2]);
    lanes.assign(all.slice(1), way);
    expect(lanes.lane(2)).toBe(1);
    expect(lanes.lane(1)).toBe(0);
  });
  it("gives a message that overtakes another its own lane", () => {
    const lanes = new LaneAssigner();
    lanes.assign([message({ id: 1, dueMicros: 40_000 }), message({ id: 2, sentMicros: 8000, dueMicros: 20_000 })], way);
    expect(lanes.lane(2)).toBe(1);
  });
  it("ignores messages in the other direction", () => {
    const lanes = new LaneAssigner();
    lanes.assign([message({ id: 1 }), message({ id: 2, from: 1, to: 3 })], way);
    expect(lanes.lane(2)).toBe(0);
  });
  it("drops messages that ended long ago", () => {
    const lanes = new LaneAssigner();
    for (let id = 1; id < 2000; id += 2) lanes.assign([message({ id }), message({ id: id + 1 })], way);
    expect(lanes.lane(2)).toBe(0);
    expect(lanes.lane(2000)).toBe(1);
  });
});
