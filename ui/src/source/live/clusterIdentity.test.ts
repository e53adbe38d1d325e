import { create } from "@bufbuild/protobuf";
import { expect, it } from "vitest";
import { LiveClusterSchema } from "../../pb/sessionpb/v1/session_pb";
import { ClusterIdentity } from "./clusterIdentity";

/** The cluster's id, and the disks of S1, S2 and so on. 0: the store has not been reached. */
type Hello = readonly [cluster: number, ...disks: number[]];

function areOthers(...hellos: Hello[]): boolean[] {
  const identity = new ClusterIdentity();
  return hellos.map(([clusterId, ...disks]) => {
    const stores = disks.map((diskId, at) => ({ storeId: BigInt(at + 1), diskId: BigInt(diskId) }));
    return identity.update(create(LiveClusterSchema, { clusterId: BigInt(clusterId), stores }));
  });
}

it("takes a server that has restarted with its data for the same cluster", () => {
  expect(areOthers([1, 11, 12, 13], [0, 0, 0, 0], [1, 11, 12, 13])).toEqual([false, false, false]);
});

it("takes one new disk for a replaced machine, even if it answers first", () => {
  expect(areOthers([1, 11, 12, 13], [1, 21, 0, 0], [1, 21, 12, 13])).toEqual([false, false, false]);
});

it("notices a new cluster once, when a majority has answered", () => {
  expect(areOthers([1, 11, 12, 13], [1, 21, 0, 0], [1, 21, 22, 0], [1, 21, 22, 23])).toEqual([false, false, true, false]);
});

it("notices another id of a cluster whose disks are unknown", () => {
  expect(areOthers([1, 0, 0, 0], [0, 0, 0, 0], [2, 0, 0, 0])).toEqual([false, false, true]);
});
