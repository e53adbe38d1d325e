/** Each change's lesson shows its harm with the change, and none with the rule intact. */
import { readFileSync } from "node:fs";
import { describe, expect, it } from "vitest";
import { parseLesson } from "../../src/lesson/parseLesson";
import { isExamChange } from "../../src/model/words/describe/plantedBugs";
import type { SessionState } from "../../src/model/eventLog/sessionState";
import { eventsOfEventLog } from "../../src/model/words/moments/moments";
import { operationOutcome } from "../../src/model/state/operationOutcome";
import { findEntry, findLeader, listPeers } from "../../src/model/state/regions";
import { lessonsOfChanges } from "../../src/model/words/rules/figure2";
import { ruleChanges, rulesOfBugs } from "../../src/model/decisions/ruleId";
import { RuleReader } from "../../src/model/words/rules/ruleReader";
import type { Cluster } from "../../src/model/state/state";
import { Role } from "../../src/pb/sessionpb/v1/event_pb";
import { Bug } from "../../src/pb/sessionpb/v1/fault_pb";
import { playLesson } from "./simulatedRun";

const clicksMax = 12;

const violates =
  (check: string) =>
  ({ violations }: Cluster): boolean =>
    violations.some((violation) => violation.check === check);

/** A leader has lacked a committed entry, and a follower has another one in its place. */
const lacksCommittedEntry = (cluster: Cluster): boolean => {
  const lost = cluster.violations.find(({ check }) => check === "leader completeness");
  const leader = findLeader(cluster, 1);
  const follower = listPeers(cluster, 1).find(
    (peer) => peer.role === Role.FOLLOWER && peer.term === leader?.term && peer.commit >= (lost?.index ?? Infinity),
  );
  return follower !== undefined && findEntry(follower, lost!.index)?.term === findEntry(leader, lost!.index)?.term;
};

/** For each change: its harm, and what the panel says when the change first makes a difference. */
const expected: Partial<Record<Bug, readonly [isHarmed: (cluster: Cluster) => boolean, sentence: string]>> = {
  [Bug.IGNORE_LOGS_IN_VOTES]: [
    lacksCommittedEntry,
    "Granted, although the candidate is behind: its log ends at entry 1 of term 1, and this one at entry 2 of term 1.",
  ],
  [Bug.PREFER_THE_LONGER_LOG]: [
    lacksCommittedEntry,
    "Granted, although the candidate is behind: its log ends at entry 4 of term 1, and this one at entry 3 of term 2.",
  ],
  [Bug.DEMAND_A_NEWER_LOG]: [
    (cluster) => !findLeader(cluster, 1),
    "Refused, although the candidate is not behind: its log ends at entry 2 of term 1, and this one at entry 2 of term 1.",
  ],
  [Bug.COMMIT_OLDER_TERMS]: [lacksCommittedEntry, "It commits entry 2, although that is of term 1, and currentTerm is 3."],
  [Bug.COMMIT_NEEDS_ALL]: [
    ({ operations }) => operationOutcome(operations.at(-1)!) !== "ok",
    "No commit, although a majority has entry 3: it also waits for S3.",
  ],
  [Bug.IGNORE_PREV_LOG_TERM]: [violates("log matching"), "Accepted, although prevLogIndex 2 has term 1 here, and prevLogTerm is 2."],
  [Bug.APPEND_CLEARS_THE_VOTE]: [violates("election safety"), "It clears its vote for S1, although term 1 goes on."],
  [Bug.ACCEPT_OLD_REPLIES]: [lacksCommittedEntry, "Counts S2’s reply for entry 4, although it is of term 1, and currentTerm is 3."],
  [Bug.CORRUPT_NEXT_INDEX]: [
    (cluster) => listPeers(cluster, 1).some(({ applied }) => applied < 7),
    "Somebody changes S1’s nextIndex for S3 from 5 to 4.",
  ],
  [Bug.RAISE_MATCH_INDEX]: [lacksCommittedEntry, "Somebody changes S1’s matchIndex for S2 from 1 to 2."],
};

function brokenMarks({ eventLog }: SessionState) {
  const events = eventsOfEventLog(eventLog);
  const { turns } = new RuleReader(events, 0, { regionId: 1, isSimulated: true }).readThrough(events, events.lastSeq);
  return turns.flatMap(({ applications }) => applications).filter(({ isBroken }) => isBroken);
}

describe.each(ruleChanges.filter(isExamChange).map((change) => [Bug[change], change] as const))("%s", (_, change) => {
  const text = readFileSync(`public/lessons/en/${lessonsOfChanges[change]}.md`, "utf8");
  const { steps } = parseLesson(text);
  const both = steps.findIndex(({ scene }) => scene?.repeats);
  const [isHarmed, sentence] = expected[change]!;

  it("does its harm within a few clicks, and the panel marks its rule as broken", async () => {
    expect(steps.length - 1).toBeLessThanOrEqual(clicksMax);
    const state = await playLesson(text, both - 1);
    expect(state.cluster.config?.bugs).toEqual([change]);
    expect(isHarmed(state.cluster)).toBe(change !== Bug.CORRUPT_NEXT_INDEX);
    const ofRule = brokenMarks(state).filter(({ rule }) => rulesOfBugs[change]!.includes(rule));
    expect(ofRule.map((mark) => mark.sentence)).toContain(sentence);
    const keepsSafety = [Bug.DEMAND_A_NEWER_LOG, Bug.COMMIT_NEEDS_ALL, Bug.CORRUPT_NEXT_INDEX].includes(change);
    expect(state.cluster.violations.length === 0).toBe(keepsSafety);
  });

  it("does none with the rule intact", async () => {
    // The lesson may stop before the last of the repeated actions.
    const state = await playLesson(`${text}\n---\n\nLater.\n\n\`\`\`\n1 s\n\`\`\`\n`, steps.length);
    expect(state.cluster.config?.bugs).toEqual([]);
    expect(isHarmed(state.cluster)).toBe(false);
    expect(state.cluster.violations).toEqual([]);
    expect(brokenMarks(state)).toEqual([]);
  });
});
