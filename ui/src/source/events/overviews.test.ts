import { create } from "@bufbuild/protobuf";
import { expect, test } from "vitest";
import { keyframe, region } from "../../../tools/testing/eventScript";
import { redundancy } from "../../model/words/describe/redundancy";
import { buildMap } from "../../model/regionMap/regionMap";
import { findLeader, listRegions } from "../../model/state/regions";
import type { Cluster } from "../../model/state/state";
import { RecordingSchema, RegionOverviewSchema } from "../../pb/sessionpb/v1/session_pb";
import { EventBuffer } from "./eventBuffer";

/** Region 1 has 199 bytes. At the time 20, the leader of region 2 has stopped hearing S3, and has measured 5 bytes. */
function watched(): EventBuffer {
  const buffer = new EventBuffer();
  buffer.addKeyframe(keyframe(0), null);
  const changed = [region(2, [3, 1, 2], { start: "m" }), region(1, [1, 2, 3], { end: "m" })];
  const add = (timeMicros: bigint, row: number[], more = {}) => {
    const table = Uint8Array.of(1, 4, 200, 1, 0, 0, 0, 0, ...row);
    buffer.addOverview(create(RegionOverviewSchema, { timeMicros, regions: 2, selective: true, table, ...more }));
  };
  add(10n, [2, 7, 0, 0, 0, 0, 0], { changed });
  add(20n, [2, 7, 6, 9, 3, 0, 0]);
  add(30n, [], { regions: 5_000_000 });
  return buffer;
}

const at = (buffer: EventBuffer, micros: number, regionId = 1) => buffer.withOverview(buffer.clusterAt(0), micros, regionId);
const rows = (cluster: Cluster) => buildMap(cluster, true, 9).rows.map(({ cells, sizeBytes }) => `${cells[1].state} ${sizeBytes}`);

test("the map has the overview of its instant, also in a recording", () => {
  const recorded = new EventBuffer();
  recorded.addSegments(create(RecordingSchema, { segments: watched().recordFrom() }).segments);
  for (const buffer of [watched(), recorded]) {
    const later = at(buffer, 25);
    expect(rows(later)).toEqual(["follower 204", "leader 204", "cutOff 204"]);
    expect(redundancy(later, listRegions(later))?.detail).toBe("Missing in region 2: S3");
    expect(rows(at(buffer, 15))).toEqual(["follower null", "leader null", "follower null"]);
  }
});

test("a crash shows before the next overview has it", () => {
  const buffer = watched();
  const before = at(buffer, 15);
  const after = buffer.withOverview({ ...before, stores: before.stores.map((s) => ({ ...s, up: s.id !== 2 })) }, 15, 1);
  expect(buildMap(after, true, 9).columns.map(({ health }) => health)).toEqual(["fragile", "noLeader"]);
});

test("a region without details has its roles on the stage", () => {
  const cluster = at(watched(), 15, 2);
  expect(cluster.lacksDetails).toBe(true);
  expect(findLeader(cluster, 2)).toMatchObject({ storeId: 2, term: 7 });
  expect(at(watched(), 15, 1).lacksDetails).toBe(false);
});

test("a damaged overview counts as none", () => {
  expect(at(watched(), 35).overview).toBeUndefined();
});
