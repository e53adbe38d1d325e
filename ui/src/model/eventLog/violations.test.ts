import { create } from "@bufbuild/protobuf";
import { expect, test } from "vitest";
import { FrameSchema } from "../../pb/sessionpb/v1/session_pb";
import { keyframe, EventScript } from "../../../tools/testing/eventScript";
import { findViolatedAssumption, updateCheckResults, noCheckResults } from "./violations";

function frame(script: EventScript) {
  return create(FrameSchema, { events: script.events.splice(0) });
}

test("a violation is kept after going back in time, and dropped on a branch that forked before it", () => {
  const script = new EventScript();
  script.add(0, { case: "violation", value: { check: "election safety", message: "two lead", storeIds: [1n, 2n], evidenceSeqs: [3n] } });
  const found = updateCheckResults(noCheckResults, frame(script));
  expect(found.violations.map((v) => [v.check, v.storeIds])).toEqual([["election safety", [1, 2]]]);
  const back = updateCheckResults(found, create(FrameSchema, { keyframe: keyframe(1) }));
  expect(back).toBe(found);
  expect(updateCheckResults(found, create(FrameSchema, { keyframe: keyframe(1) }), 1).violations).toEqual([]);
});

test("events received twice are counted once", () => {
  const script = new EventScript();
  script.add(0, { case: "violation", value: { check: "log matching", message: "they differ" } });
  const again = [...script.events];
  const found = updateCheckResults(noCheckResults, frame(script));
  expect(updateCheckResults(found, create(FrameSchema, { events: again }))).toBe(found);
});

test("only violations after a violated assumption are attributed to that assumption", () => {
  const script = new EventScript();
  script.add(0, { case: "violation", value: { check: "early", message: "" } });
  script.add(2, { case: "assumptionViolated", value: { reason: "S2's disk was wiped" } });
  script.add(0, { case: "violation", value: { check: "late", message: "" } });
  const results = updateCheckResults(noCheckResults, frame(script));
  expect(results.violations.map((v) => findViolatedAssumption(results, v)?.reason ?? "")).toEqual(["", "S2's disk was wiped"]);
});

test("a keyframe reports that an assumption was violated, and the event adds when", () => {
  const whole = create(FrameSchema, { keyframe: { ...keyframe(50), violatedAssumptions: ["S2's disk was wiped"] } });
  const known = updateCheckResults(noCheckResults, whole);
  expect(known.assumptionsViolated.map((m) => m.seq)).toEqual([50]);
  const script = new EventScript();
  script.add(2, { case: "assumptionViolated", value: { reason: "S2's disk was wiped" } });
  expect(updateCheckResults(known, frame(script)).assumptionsViolated.map((m) => m.seq)).toEqual([2]);
});
