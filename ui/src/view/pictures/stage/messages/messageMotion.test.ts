import { expect, test } from "vitest";
import type { Message } from "../../../../model/state/state";
import { HoldReason } from "../../../../pb/sessionpb/v1/event_pb";
import { flightAt, keepTime, type RunningTime } from "./messageMotion";

/** 20 ms pass in 300 ms. */
const slow: RunningTime = { nowMicros: 1_000_000, millis: 5000, speed: 200 / 3 };

const sentAt = (micros: number) =>
  ({ id: 1, willBeLost: false, holdReason: HoldReason.UNSPECIFIED, segmentStartMicros: micros, segmentStartPosition: 0, dueMicros: micros + 20_000 }) as Message;

test("a message that was just sent starts at its sender and arrives in time", () => {
  const flight = flightAt(sentAt(998_000), slow, 5000, true);
  expect(flight).toEqual({ from: 0, to: 1, durationMillis: 270 });
});

test("a message on its way goes on from where it is", () => {
  expect(flightAt(sentAt(990_000), slow, 5000, true)).toEqual({ from: 0.5, to: 1, durationMillis: 150 });
  expect(flightAt(sentAt(998_000), slow, 5000, false)).toMatchObject({ from: 0.1 });
  expect(flightAt(sentAt(990_000), slow, 5075, false)).toMatchObject({ from: 0.75, durationMillis: 75 });
});

test("a message that arrives before the next update does not move by itself", () => {
  expect(flightAt(sentAt(990_000), { ...slow, speed: 10_000 }, 5000, true)).toBeNull();
});

test("a message that is already shown moves to its receiver, however soon it arrives", () => {
  expect(flightAt(sentAt(990_000), { ...slow, speed: 10_000 }, 5000, false)).toEqual({ from: 0.5, to: 1, durationMillis: 1 });
  expect(flightAt(sentAt(990_000), slow, 6000, false)).toEqual({ from: 1, to: 1, durationMillis: 0 });
});

test("time goes on as long as it is right", () => {
  const after = (millis: number, micros: number, speed = slow.speed) => keepTime(slow, { nowMicros: slow.nowMicros + micros, millis: slow.millis + millis, speed });
  expect(after(150, 10_000)).toBe(slow);
  expect(after(150, 9_000)).toBe(slow);
  expect(after(150, 5_000)).not.toBe(slow);
  expect(after(0, 0, 1000)).not.toBe(slow);
});
