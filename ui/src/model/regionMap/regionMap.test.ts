import { create } from "@bufbuild/protobuf";
import { expect, test } from "vitest";
import { put, region } from "../../../tools/testing/eventScript";
import { PeerRole } from "../../pb/metapb/v1/metapb_pb";
import { KeyframeSchema, OperationSchema, Role, SnapshotProgressSchema, type Keyframe } from "../../pb/sessionpb/v1/event_pb";
import { PeerProgressSchema, ProgressState } from "../../pb/raftcmdpb/v1/raftcmdpb_pb";
import { ConfigSchema } from "../../pb/sessionpb/v1/run_pb";
import { clusterFromKeyframe } from "../state/reducer/clusterReducer";
import { describeCell, describeColumn } from "./mapWords";
import { buildMap, type RegionMap } from "./regionMap";

const key = (i: number): string => `k${String(i).padStart(4, "0")}`;

/** A region for each list of members. The first of them leads. */
function placed(stores: number, members: Parameters<typeof region>[1][], down: number[] = []): Keyframe {
  const regions = members.map((of, i) => region(i + 1, of, { start: i > 0 ? key(i) : "", end: i + 1 < members.length ? key(i + 1) : "" }));
  const peersOn = (id: bigint) =>
    regions.flatMap((region) =>
      region.peers!.flatMap((p, at) => (p.storeId === id ? { region, peerId: p.id, role: at === 0 ? Role.LEADER : Role.FOLLOWER } : [])),
    );
  return create(KeyframeSchema, {
    stores: Array.from({ length: stores }, (_, i) => ({ id: BigInt(i + 1), up: !down.includes(i + 1), peers: peersOn(BigInt(i + 1)) })),
  });
}

const mapOf = (keyframe: Keyframe, isReported = false, columns = Infinity) => buildMap(clusterFromKeyframe(keyframe), isReported, columns);
const healths = ({ columns }: RegionMap) => columns.map(({ health }) => health);
const column = ({ rows }: RegionMap, at: number) => rows.map(({ cells }) => describeCell(cells[at], false));
const [first, second, third] = [1, 2, 3].map((id) => [id, id + 1, id + 2]);

test("a cell says what the store does in the region", () => {
  const keyframe = placed(8, [[1, 2, [3, PeerRole.LEARNER], 4, 5, 6, 7]], [6]);
  const peers = keyframe.stores.map(({ peers }) => peers[0]);
  for (const peer of peers.slice(0, 3)) peer.commit = peer.lastIndex = 9n;
  peers[4].uninitialized = true;
  keyframe.stores[0].snapshots = [
    create(SnapshotProgressSchema, { regionId: 1n, toStore: 5n, index: 9n, bytesDone: 21n, bytesTotal: 50n }),
  ];
  keyframe.config = create(ConfigSchema, { links: [{ fromStore: 7n, toStore: 1n, cut: true }] });
  expect(column(mapOf(keyframe), 0)).toEqual([
    "leader",
    "follower",
    "learner",
    "lags",
    "receives a snapshot (42 %)",
    "down",
    "cut off",
    "no replica",
  ]);
});

test("a crash takes the leader of some regions, and the spare replica of others", () => {
  expect(healths(mapOf(placed(5, [first, second, third], [2])))).toEqual(["fragile", "noLeader", "healthy"]);
  expect(healths(mapOf(placed(5, [first, second, third], [4, 5])))).toEqual(["healthy", "fragile", "noQuorum"]);
});

test("learners do not help to survive a crash, and a joint configuration needs both halves", () => {
  expect(healths(mapOf(placed(3, [[1, 2, [3, PeerRole.LEARNER]]])))).toEqual(["fragile"]);
  const joint = [1, 2, [3, PeerRole.LEAVING_VOTER], [4, PeerRole.INCOMING_VOTER]] as const;
  expect([[], [3], [4]].flatMap((down) => healths(mapOf(placed(4, [joint], down))))).toEqual(["healthy", "fragile", "fragile"]);
});

test("a live store whose state is newer than its leader's raises no alarm for a peer that it has removed", () => {
  const keyframe = placed(3, [first]);
  const { peerId } = keyframe.stores[2].peers.pop()!;
  keyframe.stores[0].peers[0].progress = [create(PeerProgressSchema, { peerId, state: ProgressState.REPLICATE })];
  expect(healths(mapOf(keyframe, true))).toEqual(["healthy"]);
});

test("commands count for the region that has their key", () => {
  const keyframe = placed(3, [first, first, first]);
  keyframe.operations = ["a", "x", "y", key(2)].map((of) => create(OperationSchema, { request: put(of, "1") }));
  expect(mapOf(keyframe).columns.map(({ commands }) => commands)).toEqual([0.25, 0, 0.75]);
});

test("a shared column never hides the one region in trouble, wherever it is", () => {
  for (let troubled = 0; troubled < 23; troubled++) {
    const keyframe = placed(
      4,
      Array.from({ length: 23 }, (_, i) => (i === troubled ? first : second)),
      [1],
    );
    keyframe.stores[1].peers[troubled].uninitialized = true;
    for (let columns = 1; columns < 12; columns++) {
      const map = mapOf(keyframe, false, columns);
      const at = healths(map).indexOf("noLeader");
      expect(map.columns).toHaveLength(columns);
      expect(map.columns[at].regions[0].region.id).toBe(troubled + 1);
      expect(describeColumn(map.columns[at])).toContain("1 region has no leader");
      expect(map.rows.map(({ cells }) => cells[at].state)).toEqual(["down", "snapshot", "follower", "follower"]);
      expect(map.rows.map(({ leaders, replicas }) => `${leaders}/${replicas}`)).toEqual(["0/1", "22/23", "0/23", "0/22"]);
    }
  }
});

test("keys whose stores have never reported are unknown, and so are sizes without an overview", () => {
  const keyframe = placed(4, [first, [4], second], [4]);
  keyframe.stores[3].peers = [];
  const map = mapOf(keyframe, true);
  expect(healths(map)).toEqual(["healthy", "unknown", "fragile"]);
  expect(column(map, 1)).toEqual(["no replica", "no replica", "no replica", "unknown"]);
  expect(map.rows.map(({ replicas }) => replicas)).toEqual([1, 2, 2, null]);
  expect(map.rows[0].sizeBytes).toBeNull();
});

test("a region that its leader's state leaves out is unknown, and not without a leader", () => {
  const keyframe = placed(3, [...Array.from({ length: 1024 }, () => [1]), first]);
  keyframe.stores[0].peers.pop();
  const map = mapOf(keyframe, true);
  expect([map.columns[1024].health, column(map, 1024)[0], map.rows[0].leaders]).toEqual(["unknown", "unknown", null]);
});
