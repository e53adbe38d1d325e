import { expect, test } from "vitest";
import { extendEventLog, startEventLog } from "../../../../model/eventLog/eventLog";
import { summarize } from "../../../../model/eventLog/runSummary";
import { applyEvent } from "../../../../model/state/reducer/clusterReducer";
import { noCluster } from "../../../../model/state/state";
import { electLeader, EventScript, put } from "../../../../../tools/testing/eventScript";
import { Outcome } from "../../../../pb/errorpb/v1/errorpb_pb";
import { Role } from "../../../../pb/sessionpb/v1/event_pb";
import { buildOverview, describeLeaderAt, describeOverview, leaderAt, overviewWindow } from "./overviewScene";

const frame = { width: 1000, height: 32, left: 0, right: 0, top: 0, bottom: 0 };

function overview(script: EventScript) {
  return buildOverview(summarize(extendEventLog(startEventLog(noCluster), script.events)), 1, frame);
}

test("shows who led when, also if two stores lead at once", () => {
  const script = new EventScript();
  script.changeRole(1, Role.LEADER, 1, { before: Role.CANDIDATE });
  // S1 is cut off and does not know of the new term.
  script.changeRole(2, Role.LEADER, 2, { before: Role.CANDIDATE });
  script.changeRole(1, Role.FOLLOWER, 2, { before: Role.LEADER });
  script.add(2, { case: "storePaused", value: {} });
  script.add(2, { case: "storeResumed", value: {} });
  script.add(2, { case: "storeCrashed", value: {} });
  script.add(3, { case: "ticked", value: {} });
  const scene = overview(script);
  expect(scene.leaderships).toEqual([
    { storeId: 1, term: 1, fromMicros: 2000, toMicros: 4000 },
    { storeId: 2, term: 2, fromMicros: 3000, toMicros: 7000 },
  ]);
  expect([1500, 2500, 3500, 6500, 7500].map((micros) => leaderAt(scene, micros)?.storeId)).toEqual([undefined, 1, 2, 2, undefined]);
});

test("says that there is no leader only in a simulation, and nothing about times after the scene", () => {
  const script = new EventScript();
  script.changeRole(1, Role.LEADER, 1, { before: Role.CANDIDATE });
  script.add(3, { case: "ticked", value: {} });
  const scene = overview(script);
  const describe = (isSimulated: boolean) => [1500, 2500, 3000, 3500].map((micros) => describeLeaderAt(scene, micros, isSimulated));
  expect(describe(true)).toEqual(["No leader", "S1 leads term 1", null, null]);
  expect(describe(false)).toEqual(["No leader is known", "S1 leads term 1", null, null]);
});

test("counts all requests, and those that failed, like the faults and violations", () => {
  const script = new EventScript();
  const errors = [null, Outcome.NOT_APPLIED, Outcome.MAY_APPLY];
  for (let i = 1; i <= 300; i++) {
    script.add(0, { case: "operationStarted", value: { operation: { id: BigInt(i), request: put("k", "v"), startedMicros: BigInt(script.micros + 1000) } } });
    const outcome = errors[i % 3];
    script.add(0, { case: "operationEnded", value: { id: BigInt(i), response: outcome === null ? {} : { header: { error: { outcome } } } } });
    if (i % 30 === 0) {
      script.add(2, { case: "storeCrashed", value: {} });
      script.add(2, { case: "storeStarted", value: {} });
    }
    if (i % 100 === 0) script.add(0, { case: "violation", value: { check: "election safety" } });
  }
  const scene = overview(script);
  expect(describeOverview(scene)).toBe("The run has 0 changes of leader, 10 faults, 300 requests, 200 failed, 3 violations.");
  expect(scene.requestsMax).toBe(Math.max(...[...scene.slots.values()].map((s) => s.requests)));
  // A slot has 3 ms, and each request takes two events.
  expect(scene.slots.get(0)!.requests).toBe(1);
});

test("has some room for the rest of the run, so that it does not change all the time", () => {
  expect(overviewWindow(0, 0)).toEqual({ fromMicros: 0, toMicros: 1_000_000 });
  expect(overviewWindow(0, 6_100_000).toMicros).toBe(8_000_000);
  expect(overviewWindow(0, 7_900_000).toMicros).toBe(8_000_000);
  expect(overviewWindow(50_000_000, 61_000_000)).toEqual({ fromMicros: 50_000_000, toMicros: 65_000_000 });
  for (let micros = 1; micros < 1e10; micros *= 1.7) {
    const { toMicros } = overviewWindow(0, micros);
    expect(toMicros).toBeGreaterThanOrEqual(micros);
  }
});

test("in a cluster that is joined later, the leader is no change of leader, and a store that goes down is a fault", () => {
  const script = new EventScript();
  electLeader(script);
  const joined = script.events.reduce(applyEvent, noCluster);
  const describe = () => describeOverview(buildOverview(summarize(extendEventLog(startEventLog(joined), script.events.slice(joined.seq))), 1, frame));
  script.add(2, { case: "storeStateReported", value: { store: { id: 2n, up: true } } });
  expect(describe()).toMatch(/^The run has 0 changes of leader, 0 faults, /);
  for (let i = 0; i < 2; i++) script.add(1, { case: "storeStateReported", value: { store: { id: 1n } } });
  script.changeRole(3, Role.LEADER, 2, { before: Role.CANDIDATE });
  expect(describe()).toMatch(/^The run has 1 change of leader, 1 fault, /);
});
