import { create } from "@bufbuild/protobuf";
import { describe, expect, it } from "vitest";
import { MetricsPointSchema } from "../../../pb/sessionpb/v1/session_pb";
import { buildCharts, isolatedPoints, describeMetrics } from "./metrics";

const second = (at: number, answered: number, p50 = 0, leaderChanges = 0) =>
  create(MetricsPointSchema, {
    timeMicros: BigInt(at * 1e6),
    spanMicros: 1_000_000n,
    answered: BigInt(answered),
    latencyP50Micros: BigInt(p50),
    latencyP99Micros: BigInt(p50 * 10),
    leaderChanges: BigInt(leaderChanges),
  });

describe("metrics of a live cluster", () => {
  const points = [second(1, 0), second(2, 1500, 1200, 1), second(3, 900, 2000)];

  it("fill three charts on one time axis, with no latency when there are no commands", () => {
    const [commands, latency, leaders] = buildCharts(points);
    expect(commands.seconds).toEqual([1, 2, 3]);
    expect(commands.series[0].values).toEqual([0, 1500, 900]);
    expect(latency.series.map((s) => s.values)).toEqual([
      [null, 1.2, 2],
      [null, 12, 20],
    ]);
    expect(leaders.series[0].values).toEqual([null, 1, null]);
    expect(commands.now).toBe("900 completed");
    expect([commands, latency, leaders].map((c) => c.whole)).toEqual([true, false, true]);
  });

  it("draw a dot for a value without neighbours", () => {
    expect(isolatedPoints([null, 2, null, 3, 4, null, 5])).toEqual([1, 6]);
    expect(isolatedPoints([7])).toEqual([0]);
    expect(isolatedPoints([])).toEqual([]);
  });

  it("have a text description", () => {
    expect(describeMetrics(points)).toBe(
      "In the last 3 s: 900 commands per second now; half of them within 2 ms, 99% within 20 ms, 1,500 per second at most, and 1 leader change.",
    );
    expect(describeMetrics([])).toBe("");
  });

  it("of etcd show its log and disk, because it does not say how long commands take", () => {
    const member = { members: [{ storeId: 1n }] };
    const etcd = [5, 9].map((applied, at) =>
      create(MetricsPointSchema, { timeMicros: BigInt(at * 1e6), spanMicros: 1_000_000n, applied: BigInt(applied), syncP99Micros: BigInt(at === 0 ? 2000 : 0), ...member }),
    );
    expect(buildCharts(etcd)[0].series[0].values).toEqual([5, 9]);
    expect(describeMetrics(etcd)).toBe("Log entries: 9 applied; Log syncs: 99% within 2 ms; Leader changes: 0 in 2 s.");
  });

  it("break their lines where nothing was counted", () => {
    const [commands] = buildCharts([second(1, 5), second(2, 6), second(30, 7)]);
    expect([commands.seconds, commands.series[0].values]).toEqual([[1, 2, 29, 30], [5, 6, null, 7]]);
  });
});
