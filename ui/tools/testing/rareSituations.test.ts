/** What the page says in situations that random runs seldom reach. */
import { create } from "@bufbuild/protobuf";
import { expect, test } from "vitest";
import { findCommitStatus, storesWithDurableEntry, wasEverCommitted } from "../../src/model/decisions/commit";
import { findCommitNews } from "../../src/model/decisions/commitProgress";
import { extendEventLog, startEventLog, type EventLog } from "../../src/model/eventLog/eventLog";
import { applyEvent, clusterFromKeyframe } from "../../src/model/state/reducer/clusterReducer";
import { findPeerOn } from "../../src/model/state/regions";
import { noCluster } from "../../src/model/state/state";
import { findCommitBlockers } from "../../src/model/words/describe/commitBlockers";
import { describeLoss, describeVoter } from "../../src/model/words/describe/quorum";
import { eventsOfEventLog, MomentReader } from "../../src/model/words/moments/moments";
import { RuleReader } from "../../src/model/words/rules/ruleReader";
import { eventsOf, Past } from "../../src/model/words/why/past";
import { questionsAbout } from "../../src/model/words/why/questions";
import { Outcome } from "../../src/pb/errorpb/v1/errorpb_pb";
import { KeyframeSchema, Role, type RunStarted } from "../../src/pb/sessionpb/v1/event_pb";
import { Bug, MessageType } from "../../src/pb/sessionpb/v1/fault_pb";
import { analyzer } from "./analyzer";
import { entry, EventScript, peerId, put, region, storeStates } from "./eventScript";

const eventLogOf = (script: EventScript): EventLog => extendEventLog(startEventLog(noCluster), script.events);

function lastCaption(script: EventScript): string | undefined {
  const events = eventsOfEventLog(eventLogOf(script));
  return new MomentReader(events, 0, { regionId: 1, opened: 0 }).readThrough(events, events.lastSeq).moments.at(-1)?.caption;
}

/** Gives each store a log with these terms. */
function withLogs(...logs: number[][]): EventScript {
  const script = new EventScript(logs.length);
  for (const [at, terms] of logs.entries()) {
    const entries = terms.map((term, position) => entry(position + 1, term));
    script.write(at + 1, at + 1, entries, entries.length);
    script.sync(at + 1, at + 1);
  }
  return script;
}

/** S1 asks S2 for its vote in term 3. */
function ask(script: EventScript, index: bigint, logTerm: bigint): void {
  script.changeRole(1, Role.CANDIDATE, 3, { vote: 1, termBefore: 2 });
  script.send(9, 1, 2, MessageType.VOTE, { term: 3n, index, logTerm });
  script.deliver(9, 2);
}

/** S2 is writing entry 1, and may have received entry 2 meanwhile. */
function withBusyDisk(receivesEntry: boolean): EventScript {
  const script = new EventScript();
  script.write(2, 1, [entry(1, 1)], 1);
  script.send(1, 3, 2, MessageType.APPEND, { term: 2n, index: 1n, logTerm: 1n, entryTerms: [2n] });
  if (receivesEntry) script.deliver(1, 2);
  return script;
}

test.each([
  [false, "S2 votes for S1, whose last entry (term 2) is newer than its own."],
  [true, "S2 votes for S1 in term 3."],
])("a caption compares the logs unless an entry waits for the voter's disk: %s", (receivesEntry, caption) => {
  const script = withBusyDisk(receivesEntry);
  ask(script, 2n, 2n);
  script.changeRole(2, Role.FOLLOWER, 3, { vote: 1, termBefore: 2 });
  expect(lastCaption(script)).toBe(caption);
});

test.each([
  [false, "and that of S2 at entry 1 of term 1."],
  [true, "S2 refuses its vote to S1."],
])("Why? compares the logs unless an entry waits for the voter's disk: %s", (receivesEntry, words) => {
  const script = withBusyDisk(receivesEntry);
  ask(script, 0n, 0n);
  script.send(10, 2, 1, MessageType.VOTE_RESPONSE, { term: 3n, reject: true });
  const [question] = questionsAbout(new Past(eventsOf(eventLogOf(script))), { kind: "event", seq: script.seq }, 1);
  expect(question.answer().steps.at(-1)?.sentence).toContain(words);
});

test.each([
  [Bug.APPEND_CLEARS_THE_VOTE, "S2 votes for S1: it has not voted in term 3 yet"],
  [Bug.NO_FSYNC, "S2 votes a second time in term 3"],
])("a vote that a crash has lost counts only if the changed rule lets it be sent before its sync: %s", (bug, words) => {
  const script = new EventScript();
  (script.events[0].body.value as RunStarted).config!.bugs = [bug];
  script.changeRole(2, Role.FOLLOWER, 3, { vote: 3, termBefore: 0 });
  script.add(2, { case: "storeStarted", value: { store: storeStates(3)[1] } });
  ask(script, 0n, 0n);
  script.changeRole(2, Role.FOLLOWER, 3, { vote: 1, termBefore: 0 });
  expect(lastCaption(script)).toContain(words);
});

test("the vote of a peer that the request has created is marked", () => {
  const script = new EventScript();
  script.add(2, { case: "peerDestroyed", value: { regionId: 1n, peerId: peerId(2) } });
  ask(script, 1n, 1n);
  const { step, timeMicros } = script.events.at(-1)!;
  const [peer] = storeStates(3)[1].peers;
  const results = [
    script.add(2, { case: "peerCreated", value: { peer: { ...peer, uninitialized: true } } }),
    script.changeRole(2, Role.FOLLOWER, 3, { vote: 1, termBefore: 0 }),
  ];
  for (const event of results) Object.assign(event, { step, timeMicros });
  const events = eventsOfEventLog(eventLogOf(script));
  const { turns } = new RuleReader(events, 0, { regionId: 1, isSimulated: true }).readThrough(events, events.lastSeq);
  expect(turns.at(-1)?.applications.map(({ sentence }) => sentence)).toContain("votedFor was empty in term 3, and is now S1.");
});

test("a vote that is granted again restarts the election timer", () => {
  const script = new EventScript();
  script.changeRole(2, Role.FOLLOWER, 3, { vote: 1, termBefore: 2 });
  script.add(2, { case: "ticked", value: { timers: [{ regionId: 1n, elapsedTicks: 1, timeoutTicks: 15 }] } });
  ask(script, 0n, 0n);
  expect(findPeerOn(script.events.reduce(applyEvent, noCluster), 2, 1)?.timer.elapsedTicks).toBe(0);
});

test("the peer of a split is not said to time out because its store has just ticked", () => {
  const script = new EventScript();
  const { timeMicros } = script.add(1, { case: "ticked", value: {} });
  script.add(1, { case: "peerCreated", value: { peer: storeStates(3)[0].peers[0], parentRegionId: 2n } }).timeMicros = timeMicros;
  script.changeRole(1, Role.PRE_CANDIDATE, 1).timeMicros = timeMicros;
  expect(lastCaption(script)).toBe("S1 asks whether it could win an election.");
});

test.each([
  [Outcome.MAY_APPLY, "it never got an answer"],
  [Outcome.NOT_APPLIED, "ends with: gave up"],
])("a caption tells a client's timeout with the outcome %s as: %s", (outcome, words) => {
  const script = new EventScript();
  script.add(1, { case: "operationStarted", value: { operation: { id: 1n, toStore: 1n, request: put("a", "1") } } });
  const error = { outcome, message: "gave up", reason: { case: "timeout", value: {} } } as const;
  script.add(1, { case: "operationEnded", value: { id: 1n, response: { header: { error } } } });
  expect(lastCaption(script)).toContain(words);
});

test("if prevLogTerm is ignored, an entry before a committed one may be another", () => {
  const script = withLogs([2, 2], [1, 2], [1, 2]);
  script.add(1, { case: "committed", value: { regionId: 1n, index: 2n } });
  script.add(3, { case: "committed", value: { regionId: 1n, index: 2n } });
  script.add(3, { case: "applied", value: { regionId: 1n, index: 1n, term: 1n } });
  const cluster = script.events.reduce(applyEvent, noCluster);
  const changed = { ...cluster, config: { ...cluster.config!, bugs: [Bug.IGNORE_PREV_LOG_TERM] } };
  const peer = findPeerOn(changed, 2, 1)!;
  expect(findCommitStatus(changed, peer, 1)).toBe("unknown");
  expect(wasEverCommitted(changed, peer, { index: 1, term: 1 })).toBe(false);
});

test("a follower's commit index is not taken to be about the newer entry that it is going to replace", () => {
  const script = withLogs([1], [2], [2]);
  const state = () => {
    const cluster = script.events.reduce(applyEvent, noCluster);
    return { ...cluster, config: { ...cluster.config!, bugs: [Bug.IGNORE_LOGS_IN_VOTES] } };
  };
  script.changeRole(1, Role.LEADER, 3, { vote: 1, leader: 1 });
  for (const id of [1, 2]) script.add(id, { case: "committed", value: { regionId: 1n, index: 1n } });
  expect(findCommitStatus(state(), findPeerOn(state(), 3, 1)!, 1)).toBe("unknown");
  script.add(2, { case: "applied", value: { regionId: 1n, index: 1n, term: 1n } });
  expect(wasEverCommitted(state(), findPeerOn(state(), 2, 1)!, { index: 1, term: 2 })).toBe(false);
});

test("a compacted log does not hide that a conflicting entry is lost", () => {
  const script = withLogs([1, 2, 2], [1, 2, 2], [1, 1]);
  script.add(1, { case: "committed", value: { regionId: 1n, index: 3n } });
  script.add(1, { case: "logCompacted", value: { regionId: 1n, firstIndexBefore: 1n, firstIndex: 3n, snapshotTerm: 2n } });
  const sentences = describeLoss(script.events.reduce(applyEvent, noCluster), 1, [], analyzer.predict);
  expect(sentences).toContain("Entry 2 of S3 is lost: no store that has it can be elected.");
});

test("a leader with a rival in its own term is not said to commit", () => {
  const script = new EventScript();
  for (const id of [1, 2]) script.changeRole(id, Role.LEADER, 1, { vote: id, leader: id });
  expect(describeVoter(script.events.reduce(applyEvent, noCluster), 1, 1)).toBe("leads; not known whether it can commit");
});

test("a leader is not said to commit if a rival has left a longer log of its term", () => {
  const script = withLogs([1], [1, 1], [1, 1]);
  (script.events[0].body.value as RunStarted).config!.bugs = [Bug.APPEND_CLEARS_THE_VOTE];
  script.changeRole(1, Role.LEADER, 1, { vote: 1, leader: 1 });
  expect(describeVoter(script.events.reduce(applyEvent, noCluster), 1, 1)).toBe("leads; not known whether it can commit");
});

test("a leader does not count on voters that are in a newer term", () => {
  const script = new EventScript();
  script.changeRole(1, Role.LEADER, 1, { vote: 1, leader: 1 });
  const prospects = [2, 3].map((id) => {
    script.changeRole(id, Role.FOLLOWER, 2);
    return describeVoter(script.events.reduce(applyEvent, noCluster), 1, 1);
  });
  expect(prospects).toEqual(["leads and can commit", "leads, but too many voters are in a newer term"]);
});

test("two leaders of one term that append at the same index get a sentence each", () => {
  const script = new EventScript();
  for (const id of [1, 2]) script.changeRole(id, Role.LEADER, 1, { vote: id, leader: id });
  for (const id of [1, 2]) script.write(id, id, [entry(1, 1, put("a", "x"))], 1);
  expect(lastCaption(script)).toBe("S1 leads, so it adds entry 1 (x) to its log. S2 leads, so it adds entry 1 (x) to its log.");
});

test("a leader whose followers have not applied its region's split is not said to commit", () => {
  const script = new EventScript();
  const peer = { region: region(2, [1, 2, 3]), peerId: 201n, role: Role.LEADER, term: 2n, firstIndex: 1n };
  script.add(1, { case: "peerCreated", value: { peer, parentRegionId: 1n } });
  expect(describeVoter(script.events.reduce(applyEvent, noCluster), 2, 1)).toBe("leads; not known whether it can commit");
});

test.each([
  ["is synced", 5n, 2n, [1, 2]],
  ["is not synced yet", 2n, 2n, [1]],
  ["ends in an older term", 5n, 1n, [1]],
])("the disks that have an entry, if a snapshot %s", (_, syncedIndex, snapshotTerm, holders) => {
  const script = withLogs([1, 2], [1, 1], [1]);
  const peer = { region: region(1, [1, 2, 3]), peerId: peerId(2), firstIndex: 6n, lastIndex: 5n, syncedIndex, snapshotTerm };
  script.add(2, { case: "snapshotRestored", value: { peer } });
  expect(storesWithDurableEntry(script.events.reduce(applyEvent, noCluster), 1, { index: 2, term: 2 })).toEqual(holders);
});

test.each([
  [2, 0],
  [3, 4],
])("with a log of term %i, a repeated vote request of term 3 leaves the timer at %i", (logTerm, elapsedTicks) => {
  const script = withLogs([2], [2, logTerm], [2]);
  script.changeRole(2, Role.FOLLOWER, 3, { vote: 1, leader: 1 });
  script.add(2, { case: "ticked", value: { timers: [{ regionId: 1n, elapsedTicks: 4, timeoutTicks: 20 }] } });
  ask(script, 2n, 2n);
  expect(findPeerOn(script.events.reduce(applyEvent, noCluster), 2, 1)!.timer.elapsedTicks).toBe(elapsedTicks);
});

test.each([
  [[], "uncommitted"],
  [[Bug.IGNORE_LOGS_IN_VOTES], "unknown"],
])("after a keyframe without commit points, with the changes %j, an entry beyond the leader's commit is %s", (bugs, status) => {
  const script = withLogs([1, 3], [1, 2, 2], [1, 3]);
  script.changeRole(1, Role.LEADER, 3, { vote: 1, leader: 1 });
  script.add(1, { case: "committed", value: { regionId: 1n, index: 2n } });
  const { config, stores } = script.events[0].body.value as RunStarted;
  stores[0].peers[0].commit = 1n;
  const keyframe = create(KeyframeSchema, { timeMicros: 1n, config: { ...config!, seed: 1n, bugs }, stores });
  const cluster = script.events.slice(1).reduce(applyEvent, clusterFromKeyframe(keyframe));
  expect(findCommitStatus(cluster, findPeerOn(cluster, 2, 1)!, 3)).toBe(status);
});

test("Why? gives the reason of a peer that the request has created", () => {
  const script = new EventScript();
  (script.events[0].body.value as RunStarted).config!.bugs = [Bug.DEMAND_A_NEWER_LOG];
  script.add(2, { case: "peerDestroyed", value: { regionId: 1n, peerId: peerId(2) } });
  ask(script, 0n, 0n);
  script.add(2, { case: "peerCreated", value: { peer: { ...storeStates(3)[1].peers[0], uninitialized: true } } });
  script.send(10, 2, 1, MessageType.VOTE_RESPONSE, { term: 3n, reject: true });
  const [question] = questionsAbout(new Past(eventsOf(eventLogOf(script))), { kind: "event", seq: script.seq }, 1);
  expect(question.answer().steps.at(-1)?.sentence).toContain("the two logs end alike");
});

test("a leader whose probe is on its way is not said to wait for a heartbeat", () => {
  const script = withLogs([1, 2], [1], [1]);
  script.changeRole(1, Role.LEADER, 2, { vote: 1, leader: 1 });
  const nextStep = () => findCommitBlockers(script.events.reduce(applyEvent, noCluster), 0, 1, 1, 2)?.sentences.at(-1);
  expect(nextStep()).toBe("S1 will send it to S2 and S3 after the next heartbeat.");
  script.send(9, 1, 2, MessageType.APPEND, { term: 2n, index: 1n, logTerm: 1n });
  expect(nextStep()).toBe("S1 is waiting to hear from S2 about another append, which shows what to send next.");
  script.deliver(9, 2);
  script.write(2, 4, [], 1);
  expect(nextStep()).toBe("S2 has yet to finish an earlier write to disk.");
});

test("of two refusals on their way, the one that arrives first is named", () => {
  const script = withLogs([1, 2], [1], [1]);
  script.changeRole(1, Role.LEADER, 2, { vote: 1, leader: 1 });
  script.send(8, 2, 1, MessageType.APPEND_RESPONSE, { term: 2n, reject: true, dueMicros: 900_000n });
  script.send(9, 2, 1, MessageType.APPEND_RESPONSE, { term: 2n, reject: true, dueMicros: 500_000n });
  expect(findCommitBlockers(script.events.reduce(applyEvent, noCluster), 0, 1, 1, 2)?.messageIds).toEqual([9]);
});

test.each([
  [2n, true],
  [3n, false],
])("a snapshot of term %s shows that a majority has an entry of term 2: %s", (snapshotTerm, isShown) => {
  const script = withLogs([2], [1], [1]);
  const peer = { region: region(1, [1, 2, 3]), peerId: peerId(2), firstIndex: 2n, lastIndex: 1n, syncedIndex: 1n, snapshotTerm };
  script.add(2, { case: "snapshotRestored", value: { peer } });
  script.changeRole(1, Role.LEADER, 2, { vote: 1, leader: 1 });
  script.add(1, { case: "committed", value: { regionId: 1n, index: 1n } });
  script.add(1, { case: "applied", value: { regionId: 1n, index: 1n, term: 2n } });
  expect(lastCaption(script)).toContain(isShown ? "A majority has entry 1" : "S1 commits entry 1");
});

test.each([
  [1n, 9],
  [2n, undefined],
])("a heartbeat with commit index %s tells a store of a commit only if its log is that long", (commit, messageId) => {
  const script = withLogs([1, 1], [1], [1, 1]);
  script.send(9, 1, 2, MessageType.HEARTBEAT, { term: 1n, commit });
  const cluster = script.events.reduce(applyEvent, noCluster);
  expect(findCommitNews(cluster, findPeerOn(cluster, 2, 1)!, 1)?.message.id).toBe(messageId);
});

test("a leader that has no snapshot yet does not count on voters without data", () => {
  const script = new EventScript();
  script.changeRole(1, Role.LEADER, 1, { vote: 1, leader: 1 });
  for (const id of [2, 3]) script.add(id, { case: "peerDestroyed", value: { regionId: 1n, peerId: peerId(id) } });
  expect(describeVoter(script.events.reduce(applyEvent, noCluster), 1, 1)).toBe("leads; not known whether it can commit");
});

test("a commit does not include the entry of a second leader of its term", () => {
  const script = withLogs([1, 2], [2], [1, 2]);
  (script.events[0].body.value as RunStarted).config!.bugs = [Bug.APPEND_CLEARS_THE_VOTE];
  for (const id of [1, 2]) script.changeRole(id, Role.LEADER, 2, { vote: id, leader: id });
  script.add(1, { case: "committed", value: { regionId: 1n, index: 2n } });
  const cluster = script.events.reduce(applyEvent, noCluster);
  expect([2, 3].map((id) => findCommitStatus(cluster, findPeerOn(cluster, id, 1)!, 1))).toEqual(["unknown", "unaware"]);
});

test.each([
  [[], "could not lead, because of the changed rule"],
  [[1], "could lead"],
])("if votes demand a newer log, a store without a peer compares the log %j with an empty one", (log, prospect) => {
  const script = withLogs(log, log, log);
  (script.events[0].body.value as RunStarted).config!.bugs = [Bug.DEMAND_A_NEWER_LOG];
  script.add(2, { case: "peerDestroyed", value: { regionId: 1n, peerId: peerId(2) } });
  expect(describeVoter(script.events.reduce(applyEvent, noCluster), 1, 1)).toBe(prospect);
});
