import { describe, expect, it } from "vitest";
import type { Message } from "../../../../model/state/state";
import { HoldReason } from "../../../../pb/sessionpb/v1/event_pb";
import { heldMessagesShownMax, layoutHeldMessages } from "./heldMessageLayout";

const held = (id: number, segmentStartPosition: number, more: Partial<Message> = {}) =>
  ({ id, from: 1, to: 2, holdReason: HoldReason.CLOGGED, segmentStartPosition, segmentStartMicros: id, willBeLost: false, ...more }) as Message;
const way = () => 210;

describe("layout of held messages", () => {
  it("keeps them where they were held", () => {
    const { positions, hidden } = layoutHeldMessages([held(1, 0.5, { holdReason: HoldReason.USER })], way);
    expect([...positions]).toEqual([[1, 0.5]]);
    expect(hidden.size).toBe(0);
  });
  it("queues them one behind the other, the first nearest to the receiver", () => {
    const { positions } = layoutHeldMessages([held(1, 1), held(2, 1), held(3, 1)], way);
    expect([1, 2, 3].map((id) => Number(positions.get(id)!.toFixed(2)))).toEqual([0.92, 0.82, 0.72]);
  });
  it("leaves them in place when they do not overlap", () => {
    const { positions } = layoutHeldMessages([held(1, 0.3), held(2, 1), held(3, 0.28)], way);
    expect([2, 1, 3].map((id) => Number(positions.get(id)!.toFixed(2)))).toEqual([0.92, 0.3, 0.2]);
  });
  it("places them next to the sender when a filter holds them", () => {
    const { positions } = layoutHeldMessages([held(1, 0, { holdReason: HoldReason.FILTER })], way);
    expect(Number(positions.get(1)!.toFixed(2))).toBe(0.11);
  });
  it("hides and counts those beyond the limit", () => {
    const { hidden, more } = layoutHeldMessages(Array.from({ length: 30 }, (_, i) => held(i + 1, 1)), way);
    expect(hidden.size).toBe(30 - heldMessagesShownMax);
    expect(more).toMatchObject([{ count: 30 - heldMessagesShownMax, behind: { id: heldMessagesShownMax } }]);
  });
  it("ignores messages that are not held", () => {
    expect(layoutHeldMessages([held(1, 0.5, { holdReason: HoldReason.UNSPECIFIED })], way).positions.size).toBe(0);
  });
});
