import { describe, expect, it } from "vitest";
import type { Cluster, Message } from "../../../../model/state/state";
import { LossReason } from "../../../../pb/sessionpb/v1/event_pb";
import { findEndedMessages } from "./endedMessages";

const message = (id: number) => ({ id }) as Message;
function at(seq: number, messages: readonly number[], lost: readonly [number, number][] = []): Cluster {
  return {
    seq,
    timeMicros: seq * 1000,
    messages: messages.map(message),
    lost: lost.map(([id, lostSeq]) => ({
      message: message(id),
      reason: LossReason.NETWORK,
      why: "",
      timeMicros: lostSeq * 1000,
      seq: lostSeq,
    })),
  } as unknown as Cluster;
}

describe("findEndedMessages", () => {
  it("separates delivered from lost messages", () => {
    const { continuous, lost } = findEndedMessages(at(10, [1, 2, 3]), at(12, [3], [[2, 12]]), false);
    expect(continuous).toBe(true);
    expect(lost.map((l) => l.message.id)).toEqual([2]);
  });
  it("reports each loss once", () => {
    const first = at(12, [], [[2, 12]]);
    expect(findEndedMessages(first, at(13, [], [[2, 12]]), true).lost).toEqual([]);
  });
  it("reports only the losses of the current event after a jump", () => {
    const there = at(5, [1], [[7, 3], [8, 5]]);
    for (const before of [null, at(900, [4]), at(1, [])]) {
      const { continuous, lost } = findEndedMessages(before?.seq === 1 ? at(-500, []) : before, there, false);
      expect(continuous).toBe(false);
      expect(lost.map((l) => l.message.id)).toEqual([8]);
    }
  });
});
