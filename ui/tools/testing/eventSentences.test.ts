import { beforeAll, expect, test } from "vitest";
import { findPeer } from "../../src/model/state/regions";
import { eventSentence } from "../../src/model/words/describe/events";
import { Bug } from "../../src/pb/sessionpb/v1/fault_pb";
import type { Config } from "../../src/pb/sessionpb/v1/run_pb";
import { storeLines } from "../../src/view/pictures/stage/tooltip/tooltipText";
import { TypedRun } from "./typedRun";

let run: TypedRun;
beforeAll(async () => {
  run = await TypedRun.start();
});

function plainRaft({ raft }: Config): void {
  Object.assign(raft!, { preVote: false, checkQuorum: false, leaseReads: false });
}

/** Types some commands and lets time pass. Returns the sentences of the events that begin with a store's name. */
async function sentencesOf(store: string, lines: readonly string[], micros: number): Promise<string[]> {
  const after = run.cluster.seq;
  for (const line of lines) await run.type(line);
  await run.pass(micros);
  const events = run.core.state.eventLog.events.filter(({ seq }) => seq > after);
  return events.map((e) => eventSentence(e)).filter((sentence) => sentence.startsWith(`${store} `));
}

function tooltipOf(storeId: number): string {
  const { stores, timeMicros, config } = run.cluster;
  const store = stores.find(({ id }) => id === storeId)!;
  return storeLines(store, findPeer(store, 1), 1, timeMicros, config).join("\n");
}

const containing = (part: string, sentences: readonly string[]): string[] => sentences.filter((sentence) => sentence.includes(part));

test("a store that refuses its vote says that it saves the new term", async () => {
  await run.elect(plainRaft);
  await sentencesOf("S3", ["cut S1 S2", "put city Kyoto"], 300_000);
  const sentences = await sentencesOf("S3", ["timeout S2"], 100_000);
  expect(containing("saves", sentences)).toEqual(["S3 saves term 2 and commit index 2"]);
});

test("a follower that gets an entry together with its commit says that one batch appends and applies it", async () => {
  await run.elect();
  const usual = await sentencesOf("S3", ["cut S1 S2", "put city Kyoto"], 300_000);
  expect(containing("applies", usual)).toEqual(["S3 applies entry 2: put city Kyoto"]);
  const late = await sentencesOf("S2", ["repair S1 S2"], 700_000);
  expect(late.filter((sentence) => /^S2 (applies|appends)/.test(sentence))).toEqual([
    "S2 applies entry 2 in the same batch that appends it: put city Kyoto",
    "S2 appends entry 2 of term 1: put city Kyoto",
  ]);
});

test("a candidate that times out starts another election", async () => {
  await run.elect(plainRaft);
  const sentences = await sentencesOf("S2", ["timeout S2", "timeout S2"], 1000);
  expect(containing("votes for", sentences)).toEqual([
    "S2 becomes candidate in term 2 and votes for itself",
    "S2 starts another election, in term 3, and votes for itself",
  ]);
});

test("a leader counts to its quorum check, which comes after the shortest election timeout", async () => {
  await run.elect();
  const { electionTicksMin: ticks, baseTickMicros } = run.cluster.config!.raft!;
  expect(findPeer(run.cluster.stores[0], 1)!.timer.timeoutTicks).toBeGreaterThan(ticks);
  const sentences = await sentencesOf("S1", [], 2 * ticks * Number(baseTickMicros));
  const round = Array.from({ length: ticks }, (_, elapsed) => `S1 ticks: leader, quorum check ${elapsed} of ${ticks}`);
  expect(new Set(containing("ticks", sentences))).toEqual(new Set(round));
  expect(tooltipOf(1)).toMatch(new RegExp(`quorum check at \\d+ of ${ticks} ticks`));
});

test.each([
  ["it is off", plainRaft],
  ["a planted bug turns it off", (config: Config) => void config.bugs.push(Bug.LEASE_WITHOUT_QUORUM)],
])("a leader shows no quorum check if %s", async (_, change) => {
  await run.elect(change);
  expect(new Set(containing("ticks", await sentencesOf("S1", [], 500_000)))).toEqual(new Set(["S1 ticks"]));
  expect(tooltipOf(1)).not.toMatch(/quorum check|timer/);
});

test("a learner shows no election timer", async () => {
  await run.elect();
  await sentencesOf("S5", ["demote S5"], 500_000);
  expect(new Set(containing("ticks", await sentencesOf("S5", [], 500_000)))).toEqual(new Set(["S5 ticks"]));
});
