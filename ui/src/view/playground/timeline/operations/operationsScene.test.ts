import { describe, expect, test } from "vitest";
import { create } from "@bufbuild/protobuf";
import type { OperationSpan } from "../../../../model/eventLog/eventLog";
import { put } from "../../../../../tools/testing/eventScript";
import { Outcome } from "../../../../pb/errorpb/v1/errorpb_pb";
import { RaftCommandResponseSchema } from "../../../../pb/raftcmdpb/v1/raftcmdpb_pb";
import type { ChartFrame } from "../chart/timeAxis";
import { buildOperationsScene, describeSlot, findBarAt, findSlotAt, levelsMax, stepToOperation, type ChartInput } from "./operationsScene";

const frame: ChartFrame = { width: 1000, height: 220, left: 0, right: 0, top: 20, bottom: 20 };
const ok = create(RaftCommandResponseSchema, { responses: [{ response: { case: "put", value: {} } }] });
const failed = (outcome: Outcome) => create(RaftCommandResponseSchema, { header: { error: { outcome } } });

function span(id: number, workloadClient: number, from: number, to: number | null, more: { retryOf?: number; response?: typeof ok } = {}): OperationSpan {
  return {
    id,
    startedSeq: id,
    endedSeq: to === null ? 0 : id + 1,
    operation: {
      id,
      workloadClient,
      toStore: 1,
      anyStore: false,
      request: put(`k${id}`, "v"),
      startedMicros: from,
      endedMicros: to ?? 0,
      response: to === null ? null : (more.response ?? ok),
      retryOf: more.retryOf ?? 0,
    },
  };
}

function scene(operations: readonly OperationSpan[], more: Partial<ChartInput> = {}) {
  return buildOperationsScene({
    operations,
    clients: 0,
    window: { fromMicros: 0, toMicros: 1000 },
    nowMicros: 800,
    knownMicros: 800,
    frame,
    lineHeight: 20,
    scrolled: 0,
    violatingOperations: new Set(),
    ...more,
  });
}

describe("operations chart", () => {
  test("has a row for the user and one for each past or current workload client", () => {
    const { rows } = scene([span(1, 2, 0, 10)], { clients: 3 });
    expect(rows.map((r) => r.name)).toEqual(["you", "c1", "c2", "c3"]);
    expect(rows.every((r, i) => i === 0 || r.top === rows[i - 1].top + rows[i - 1].height)).toBe(true);
  });

  test("draws an operation from start to response, and an open one up to the current time", () => {
    const { bars } = scene([span(1, 0, 100, 300), span(2, 1, 200, null)]);
    expect(bars.map((b) => [b.x0, b.x1, b.outcome])).toEqual([
      [100, 300, "ok"],
      [200, 800, "open"],
    ]);
  });

  test("distinguishes refused operations from unknown outcomes", () => {
    const { bars } = scene([
      span(1, 1, 0, 100, { response: failed(Outcome.NOT_APPLIED) }),
      span(2, 1, 200, 300, { response: failed(Outcome.MAY_APPLY) }),
    ]);
    expect(bars.map((b) => b.outcome)).toEqual(["refused", "unknown"]);
  });

  test("stacks concurrent operations of the user, up to a limit", () => {
    const all = Array.from({ length: levelsMax + 2 }, (_, i) => span(i + 1, 0, i, 500 + i));
    const { bars, rows } = scene(all);
    expect(new Set(bars.map((b) => b.y)).size).toBe(levelsMax);
    expect(rows[0].height).toBeGreaterThanOrEqual(levelsMax * 20);
    expect(scene([...all, span(90, 0, 600, 700)]).bars.at(-1)!.y).toBe(bars[0].y);
  });

  test("connects the attempts of one request", () => {
    const { retries } = scene([
      span(1, 1, 100, 200, { response: failed(Outcome.MAY_APPLY) }),
      span(2, 1, 250, 400, { retryOf: 1 }),
      span(3, 1, 500, 600),
    ]);
    expect(retries.map((r) => [r.x0, r.x1])).toEqual([[200, 250]]);
  });

  test("draws only visible bars, and counts the operations of a row that has too many", () => {
    const responses = [ok, ok, failed(Outcome.NOT_APPLIED), failed(Outcome.MAY_APPLY), null];
    const many = Array.from({ length: 20_000 }, (_, i) => span(i + 1, 1 + (i % 4), i, responses[i % 5] ? i + 4 : null, { response: responses[i % 5] ?? ok }));
    const near = scene(many.slice(5000), { window: { fromMicros: 5000, toMicros: 5100 } });
    expect(near.bars.length).toBeLessThan(120);
    expect(near.slots).toEqual([]);
    const window = { fromMicros: 0, toMicros: 20_000 };
    const far = scene(many, { window, knownMicros: 20_000, frame: { ...frame, height: 900 } });
    expect(far.bars).toEqual([]);
    expect(far.slots.reduce((sum, slot) => sum + slot.total, 0)).toBe(20_000);
    for (const { row, fromMicros, toMicros, counts, total } of far.slots) {
      const own = many.filter(({ operation: o }) => o.workloadClient === row.workloadClient && o.startedMicros >= fromMicros && o.startedMicros < toMicros);
      const count = (i: number) => own.filter((o) => (o.id - 1) % 5 === i).length;
      expect([total, counts]).toEqual([own.length, { ok: count(0) + count(1), refused: count(2), unknown: count(3), open: count(4) }]);
    }
    const slot = findSlotAt(far, 500, far.rows[2].top + 5)!;
    expect([slot.row.workloadClient, slot.fromMicros]).toEqual([2, 10_000]);
    expect(describeSlot(slot)).toEqual({ title: "25 operations start in 100 µs", detail: "10 completed, 5 failed, 5 unknown, 5 pending" });
    // An operation in violation is drawn among any number of others, and so is the selected one.
    expect(scene(many, { window, frame: { ...frame, height: 900 }, violatingOperations: new Set([7777]), selected: 55 }).bars.map((b) => b.id)).toEqual([55, 7777]);
  });

  test("skips rows that are scrolled out of view", () => {
    const rows = Array.from({ length: 40 }, (_, i) => span(i + 1, i + 1, 0, 500));
    const drawn = scene(rows, { scrolled: 400 }).bars.map((b) => b.span.operation.workloadClient);
    expect(drawn.length).toBeLessThan(12);
    expect(drawn[0]).toBeGreaterThan(10);
  });

  test("puts a label on the bar if it fits, otherwise after the bar, otherwise nowhere", () => {
    const [long, short, tight] = scene([span(1, 1, 0, 400), span(2, 1, 500, 510), span(3, 2, 0, 10), span(4, 2, 20, 30)]).bars;
    expect([long.label, long.beside]).toEqual(["put k1 v", false]);
    expect([short.label, short.beside]).toEqual(["put k2 v", true]);
    expect(tight.label).toBe("");
  });

  test("finds the bar under the pointer on the right line", () => {
    const s = scene([span(1, 1, 100, 200), span(2, 2, 100, 200)]);
    const [first, second] = s.bars;
    expect(findBarAt(s, 150, first.y, 20)?.id).toBe(1);
    expect(findBarAt(s, 203, second.y + 5, 20)?.id).toBe(2);
    expect(findBarAt(s, 300, first.y, 20)).toBeNull();
  });
});

test("arrow keys move along a client's row, and to the same time in the next client's row", () => {
  const all = [span(1, 1, 0, 50), span(2, 2, 40, 90), span(3, 1, 100, 150), span(4, 2, 110, 190)];
  expect(stepToOperation(all, 0, "next", 105)?.id).toBe(3);
  expect(stepToOperation(all, 1, "next", 0)?.id).toBe(3);
  expect(stepToOperation(all, 3, "next", 0)?.id).toBe(3);
  expect(stepToOperation(all, 3, "down", 0)?.id).toBe(4);
  expect(stepToOperation(all, 4, "up", 0)?.id).toBe(3);
  expect(stepToOperation(all, 3, "first", 0)?.id).toBe(1);
  expect(stepToOperation([], 0, "next", 0)).toBeNull();
});
