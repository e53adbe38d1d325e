import { create } from "@bufbuild/protobuf";
import { expect, test } from "vitest";
import { applyEvent } from "../../../../model/state/reducer/clusterReducer";
import { noCluster, type Peer, type Store } from "../../../../model/state/state";
import { PeerRole } from "../../../../pb/metapb/v1/metapb_pb";
import { Role } from "../../../../pb/sessionpb/v1/event_pb";
import { Bug } from "../../../../pb/sessionpb/v1/fault_pb";
import { ConfigSchema } from "../../../../pb/sessionpb/v1/run_pb";
import { EventScript } from "../../../../../tools/testing/eventScript";
import { storeLines } from "../tooltip/tooltipText";
import { smallCaption, storeAppearance } from "./storeAppearance";

const { VOTER, LEARNER, INCOMING_VOTER } = PeerRole;

/** S1 has its own vote and that of S2. members: the roles of S1, S2 and so on. */
function candidate(role: Role, members: readonly PeerRole[]): readonly [Store, Peer] {
  const [store] = new EventScript().events.reduce((cluster, event) => applyEvent(cluster, event), noCluster).stores;
  const region = { ...store.peers[0].region, members: members.map((role, at) => ({ peerId: 101 + at, storeId: 1 + at, role })) };
  const peer = { ...store.peers[0], role, region, votes: [1, 2] };
  return [{ ...store, peers: [peer] }, peer];
}

test.each([
  [Role.CANDIDATE, "2 of 5 votes"],
  [Role.PRE_CANDIDATE, "2 of 5 pre-votes"],
])("the votes of a store in role %i are counted out of all voters, not out of those that it needs", (role, count) => {
  const [store, peer] = candidate(role, [VOTER, VOTER, VOTER, VOTER, VOTER, LEARNER]);
  const appearance = storeAppearance({ ...noCluster, stores: [store] }, store, 1);
  expect(appearance).toMatchObject({ facts: [`${count}, needs 3`] });
  expect(smallCaption(store, appearance)[0]).toBe(count);
  expect(storeLines(store, peer, 1, 0, null)).toContain(`${count}, needs 3`);
});

test("in a joint configuration, votes are counted out of all old and all new voters", () => {
  const [store, peer] = candidate(Role.CANDIDATE, [VOTER, VOTER, VOTER, INCOMING_VOTER, INCOMING_VOTER]);
  expect(storeAppearance({ ...noCluster, stores: [store] }, store, 1).facts).toEqual(["2 of 3 old and 2 of 5 new votes, needs 2 and 3"]);
  expect(storeLines(store, peer, 1, 0, null)).toContain("2 of 3 old and 2 of 5 new votes, needs 2 and 3");
});

test("with a wrong quorum, it is not said how many votes are needed", () => {
  const [store, peer] = candidate(Role.CANDIDATE, [VOTER, VOTER, VOTER, VOTER, VOTER]);
  const config = create(ConfigSchema, { bugs: [Bug.WRONG_QUORUM] });
  expect(storeAppearance({ ...noCluster, stores: [store], config }, store, 1).facts).toEqual(["2 of 5 votes"]);
  expect(storeLines(store, peer, 1, 0, config)).toContain("2 of 5 votes");
});
