import { create } from "@bufbuild/protobuf";
import { expect, test } from "vitest";
import { RaftCommandRequestSchema, RaftCommandResponseSchema } from "../../pb/raftcmdpb/v1/raftcmdpb_pb";
import { observedRate } from "./reachedRate";
import type { Operation } from "./state";

/** Operations that follow each other without a pause, from time 0. */
function operations(count: number, eachMicros: number, changed: Partial<Operation> = {}): Operation[] {
  const common = {
    toStore: 1,
    anyStore: false,
    request: create(RaftCommandRequestSchema),
    response: create(RaftCommandResponseSchema),
    workloadClient: 1,
    retryOf: 0,
  };
  return Array.from({ length: count }, (_, id) => ({
    ...common,
    id,
    startedMicros: id * eachMicros,
    endedMicros: (id + 1) * eachMicros,
    ...changed,
  }));
}

test("the rate is that of the last seconds, also if only the newest operations are known", () => {
  expect(observedRate(operations(100, 100_000), 10_000_000)).toBe(10);
  expect(observedRate(operations(100, 100_000), 20_000_000)).toBe(0);
  expect(observedRate(operations(1000, 500).slice(-200), 500_000)).toBe(2000);
});

test("failed commands and the user's own do not count", () => {
  const response = create(RaftCommandResponseSchema, { header: { error: { message: "no leader" } } });
  expect(observedRate(operations(10, 100_000, { response }), 1_000_000)).toBe(0);
  expect(observedRate(operations(10, 100_000, { workloadClient: 0 }), 1_000_000)).toBeNull();
});
