import { expect, test } from "vitest";
import { Role } from "../../../pb/sessionpb/v1/event_pb";
import { applyEvent } from "../../state/reducer/clusterReducer";
import { noCluster, type Cluster } from "../../state/state";
import { EventScript } from "../../../../tools/testing/eventScript";
import { describeCluster, describeLeadership } from "./summary";

function cluster(change: (script: EventScript) => void): Cluster {
  const script = new EventScript(3);
  change(script);
  return script.events.reduce(applyEvent, noCluster);
}

test("a cluster with a leader and a store that is down", () => {
  const of = cluster((script) => {
    script.changeRole(2, Role.LEADER, 4, { vote: 2, leader: 2, votes: [1, 2], termBefore: 3 });
    script.add(3, { case: "storeCrashed", value: {} });
  });
  expect(describeLeadership(of, 1)).toBe("S2 leads in term 4");
  expect(describeCluster(of, 1)).toBe(
    "A Raft cluster with 3 stores. S2 leads in term 4. S1: follower. S3: down. The leader's log ends at entry 0, and entries up to 0 are committed. No message is in flight.",
  );
});

test("an election", () => {
  const of = cluster((script) => script.changeRole(1, Role.CANDIDATE, 2, { vote: 1, leader: 0, votes: [1], termBefore: 1 }));
  expect(describeLeadership(of, 1)).toBe("S1 is a candidate in term 2");
  expect(describeLeadership(cluster(() => {}), 1)).toBe("No store leads");
});
