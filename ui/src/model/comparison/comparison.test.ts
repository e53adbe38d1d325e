import { create } from "@bufbuild/protobuf";
import { expect, test } from "vitest";
import { Bug } from "../../pb/sessionpb/v1/fault_pb";
import { ConfigSchema, type Config } from "../../pb/sessionpb/v1/run_pb";
import type { Peer } from "../state/state";
import { describeOutcomes, describeOwnSettings, type Outcome } from "./comparison";

const outcome = (storeId: number, term: number, others: Partial<Outcome> = {}): Outcome => ({
  leader: storeId > 0 ? ({ storeId, term } as Peer) : undefined,
  term,
  committed: 5,
  succeeded: 3,
  violations: [],
  ...others,
});

test.each([
  [outcome(1, 1), outcome(1, 1), ""],
  [outcome(1, 1), outcome(4, 6), "S1 leads here, and S4 in the other run."],
  [outcome(1, 1), outcome(1, 3), "S1 leads in both, but in term 1 here and in term 3 in the other run."],
  [outcome(1, 1), outcome(0, 9), "S1 leads here, and no store in the other run."],
  [outcome(0, 1), outcome(2, 2), "No store leads here, and S2 in the other run."],
  [outcome(0, 1), outcome(0, 7), "No store leads, but the terms differ: 1 here, and 7 in the other run."],
  [outcome(1, 1, { succeeded: 14 }), outcome(1, 1, { succeeded: 0 }), "14 requests have succeeded here, and none in the other run."],
  [outcome(1, 1), outcome(1, 1, { committed: 4 }), "Entry 5 is the last committed one here, and entry 4 in the other run."],
  [outcome(1, 1), outcome(2, 2, { violations: ["election safety"] }), "The other run violates election safety, and this one does not."],
])("the most important difference comes first (%#)", (here, there, sentence) => {
  expect(describeOutcomes(here, there)).toBe(sentence);
});

test("settings are named if only one run has them", () => {
  const config = (preVote: boolean, bugs: Bug[] = []): Config =>
    create(ConfigSchema, { seed: 68n, stores: 5, raft: { preVote, electionTicksMin: 15, baseTickMicros: 100_000n }, network: {}, bugs });
  expect(describeOwnSettings(config(true), config(false))).toBe("pre-vote on");
  expect(describeOwnSettings(config(false, [Bug.FORGET_VOTE]), config(true))).toBe('pre-vote off and "Forget the vote"');
  expect(describeOwnSettings(config(true), config(true))).toBe("");
});
