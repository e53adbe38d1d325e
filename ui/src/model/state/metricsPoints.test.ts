import { create } from "@bufbuild/protobuf";
import { describe, expect, it } from "vitest";
import { MetricsPointSchema } from "../../pb/sessionpb/v1/session_pb";
import { mergePoints, trafficAt } from "./metricsPoints";

const second = 1_000_000;

describe("the counters", () => {
  const point = (endSeconds: number, answered: number, more: { failed?: bigint; spanMicros?: bigint } = {}) =>
    create(MetricsPointSchema, {
      timeMicros: BigInt(endSeconds * second),
      spanMicros: BigInt(second),
      answered: BigInt(answered),
      ...more,
    });

  it("count each second once, although two sources end their seconds at different instants", () => {
    const merged = mergePoints([point(1, 10), point(2, 20), point(3, 30), point(4, 40)], [point(2.2, 21), point(3.2, 31)]);
    expect(merged.map(({ answered }) => answered)).toEqual([10n, 21n, 31n, 40n]);
  });

  it("are kept for an hour", () => {
    const merged = mergePoints([point(1, 10), point(2, 20)], [point(3601, 30)]);
    expect(merged.map(({ answered }) => answered)).toEqual([20n, 30n]);
  });

  it("give the traffic of an instant, and none where they know nothing", () => {
    const points = [point(1, 10, { failed: 2n }), point(60, 50, { spanMicros: 2_000_000n })];
    expect(trafficAt(points, 0.5 * second)).toEqual({ answeredPerSecond: 10, failedPerSecond: 2, waiting: 0 });
    expect(trafficAt(points, 61 * second)).toEqual({ answeredPerSecond: 25, failedPerSecond: null, waiting: 0 });
    expect(trafficAt(points, 30 * second)).toBeNull();
    expect(trafficAt(points, 70 * second)).toBeNull();
  });
});
