import { expect, test } from "vitest";
import { PeerRole } from "../../pb/metapb/v1/metapb_pb";
import { EntryType } from "../../pb/sessionpb/v1/event_pb";
import { clusterFromKeyframe } from "../state/reducer/clusterReducer";
import type { Cluster, Progress, Region } from "../state/state";
import { keyframe } from "../../../tools/testing/eventScript";
import { findVoterSets } from "./voterSets";

const base = clusterFromKeyframe(keyframe(1, 5));

function region(confVer: number, voters: number[], incoming: number[] = []): Region {
  const members = [...voters, ...incoming].map((id) => ({
    peerId: id,
    storeId: id,
    role: voters.includes(id) ? PeerRole.VOTER : PeerRole.INCOMING_VOTER,
  }));
  return { ...base.stores[0].peers[0].region, confVer, members };
}

const knowing = (...regions: Region[]): Cluster => ({
  ...base,
  stores: base.stores.map((s, i) => ({ ...s, peers: [{ ...s.peers[0], region: regions[i] }] })),
});
const [three, four, five, joint] = [
  region(1, [1, 2, 3]),
  region(2, [1, 2, 3, 4]),
  region(3, [1, 2, 3, 4, 5]),
  region(2, [1, 2, 3], [4, 5]),
];
const sides = [
  [1, 4, 5],
  [2, 3],
];

test("a joint configuration has two majorities, which can be on different sides", () => {
  expect(findVoterSets(knowing(joint, three, joint, joint, joint), 1, sides)).toEqual([
    { half: "old", voters: [1, 2, 3], needed: 2, together: [2, 3], countedBy: [] },
    { half: "new", voters: [1, 2, 3, 4, 5], needed: 3, together: [1, 4, 5], countedBy: [] },
  ]);
});

test("stores that count different voters have two majorities if those need not share a store", () => {
  expect(findVoterSets(knowing(five, three, three, five, five), 1, []).map((set) => set.countedBy)).toEqual([
    [2, 3],
    [1, 4, 5],
  ]);
});

test.each([
  ["only the old voters", [2], ["old", "new"]],
  ["a majority of the new voters", [2, 4], []],
])("a leader that has just learnt of the new voters has committed with %s", (_, holders, halves) => {
  const cluster = knowing(five, three, five, five, five);
  const entries = [{ index: 1, term: 2, type: EntryType.EMPTY, description: "new term", sizeBytes: 0 }];
  const progress = [1, 2, 4, 5].map((storeId) => ({ storeId, match: holders.includes(storeId) ? 1 : 0 }) as Progress);
  const led = { leader: 3, term: 2, commit: 1, firstIndex: 1, lastIndex: 1, entries, progress };
  const stores = cluster.stores.map((s) => ({ ...s, peers: [{ ...s.peers[0], ...led }] }));
  expect(findVoterSets({ ...cluster, stores }, 1, sides).map((set) => set.half)).toEqual(halves);
});

test.each([
  ["one voter has joined", [four, three, three, four, four]],
  ["one store is behind", [five, three, five, five, five]],
  ["the leader has left the joint configuration", [five, joint, joint, joint, joint]],
  ["all agree", [five, five, five, five, five]],
])("there is one majority if %s", (_, regions) => {
  expect(findVoterSets(knowing(...regions), 1, sides)).toEqual([]);
});
