import { create, type MessageInitShape } from "@bufbuild/protobuf";
import { expect, it } from "vitest";
import { PastSchema } from "../../../pb/journalpb/v1/past_pb";
import { buildHistoryScene, entryAt } from "./historyScene";

const hour = 3_600_000_000;
const now = new Date(2026, 11, 29, 8, 0).getTime() * 1000;
const frame = { width: 1000, height: 40, left: 0, right: 0, top: 0, bottom: 0 };
const ago = (hours: number) => BigInt(now - hours * hour);
const sceneOf = (past: MessageInitShape<typeof PastSchema>) => buildHistoryScene(create(PastSchema, past), now, frame);

it("gives the first time of each day its date", () => {
  const { ticks } = sceneOf({ entries: [{ timeMicros: ago(12) }] });
  const labels = ticks.map(({ label }) => label);
  expect(labels.filter((label) => label.includes("-"))).toEqual(["2026-12-28 20:00", "2026-12-29 00:00"]);
  expect(labels).toContain("03:00");
});

it("shows a day of a long history, or reaches back to its newest entry", () => {
  const idsOf = (...hours: number[]) =>
    sceneOf({ entries: hours.map((h) => ({ id: BigInt(h), timeMicros: ago(h) })) }).marks.map(({ entry }) => entry.id);
  expect(idsOf(2000, 20, 5)).toEqual([20n, 5n]);
  expect(idsOf(2000, 100)).toEqual([100n]);
});

it("leaves the time without a leader empty", () => {
  const leaderships = [
    { storeId: 1n, timeMicros: ago(6), endMicros: ago(5) },
    { storeId: 3n, timeMicros: ago(4) },
  ];
  const spans = sceneOf({ leaderships }).leaderships;
  expect(spans.map(({ storeId, toMicros }) => [storeId, (now - toMicros) / hour])).toEqual([
    [1, 5],
    [3, 0],
  ]);
});

it("finds a short entry inside of a fault that goes on", () => {
  const fault = { id: 1n, timeMicros: ago(6), isFault: true, isOngoing: true };
  const scene = sceneOf({ entries: [fault, { id: 2n, timeMicros: ago(3) }] });
  expect(entryAt(scene, scene.marks[1].x + 2, 6)?.id).toBe(2n);
  expect(entryAt(scene, frame.width - 1, 6)?.id).toBe(1n);
  expect(entryAt(scene, 0, 6)).toBeUndefined();
});
