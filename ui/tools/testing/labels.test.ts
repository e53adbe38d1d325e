import { create } from "@bufbuild/protobuf";
import { beforeAll, expect, test } from "vitest";
import { duplicateMessage, reverseVote } from "../../src/model/actions/builders";
import { extendEventLog, startEventLog } from "../../src/model/eventLog/eventLog";
import { changedEntries, readRecent } from "../../src/model/eventLog/recent";
import { buildMap } from "../../src/model/regionMap/regionMap";
import { findLeader, findSnapshotTo } from "../../src/model/state/regions";
import type { Message } from "../../src/model/state/state";
import { labelLeaderCounts, labelVotes } from "../../src/model/words/labels/countLabels";
import { labelText } from "../../src/model/words/labels/label";
import { eventsOfEventLog, MomentReader } from "../../src/model/words/moments/moments";
import { LossReason, Role } from "../../src/pb/sessionpb/v1/event_pb";
import { Bug, MessageType } from "../../src/pb/sessionpb/v1/fault_pb";
import { GapSchema, StepUnit } from "../../src/pb/sessionpb/v1/session_pb";
import { EventBuffer } from "../../src/source/events/eventBuffer";
import { listMessageLabels } from "../../src/view/pictures/stage/messages/labelledMessages";
import { describeLastStep } from "../../src/view/pictures/stage/stageLabels";
import { storeAppearance } from "../../src/view/pictures/stage/stores/storeAppearance";
import { LiveScript } from "./liveScript";
import { TypedRun } from "./typedRun";

let run: TypedRun;
beforeAll(async () => {
  run = await TypedRun.start();
});

const recentNow = () => readRecent(run.core.state.eventLog, run.cluster, 1);

function inFlight(isAsking = false) {
  const { cluster } = run;
  const labels = listMessageLabels(cluster.messages, { cluster, recent: recentNow(), isAsking, isAboutMessages: false });
  return labels.map(({ wordings }) => labelText(wordings[0]));
}

/** Types commands, and collects what the stage says after each event of the following time. */
async function watch(millis: number, ...lines: string[]) {
  for (const line of lines) await run.type(line);
  const seen = { steps: new Set<string>(), counts: new Set<string>(), messages: new Set<string>(), asking: new Set<string>() };
  for (const end = Number(run.core.state.status!.nowMicros) + 1000 * millis; run.cluster.timeMicros < end; await run.step(StepUnit.EVENT)) {
    const leader = findLeader(run.cluster, 1);
    seen.steps.add(describeLastStep(recentNow()).replace("Last step: ", ""));
    for (const [label] of leader ? labelLeaderCounts(run.cluster, leader, recentNow()) : []) seen.counts.add(labelText(label));
    for (const text of inFlight()) seen.messages.add(text);
    for (const text of inFlight(true)) seen.asking.add(text);
  }
  return { steps: [...seen.steps].join("\n"), counts: [...seen.counts], messages: [...seen.messages], asking: [...seen.asking] };
}

async function prepare(...lines: string[]) {
  await run.elect();
  for (const line of lines) {
    await run.type(line);
    await run.pass(300_000);
  }
}

test("a put is counted up to its commit, its heartbeats stay quiet, and an open question gets only the request", async () => {
  await prepare();
  const { steps, counts, messages, asking } = await watch(400, "put city Lima");
  expect(counts.slice(0, 3)).toEqual([0, 1, 2].map((got) => `#2 Lima ${got} of 5 confirmed, needs 3`));
  expect(counts).toContain("#2 Lima 3 of 5 confirmed");
  expect(messages).toEqual(expect.arrayContaining(["append #2 Lima", "has #2", "#2 is committed"]));
  expect(messages.join()).not.toContain("heartbeat");
  expect(steps).toMatch(/S\d to S1: has #2; S1: commits #2, applies #2, answers the client/);
  expect(asking).toEqual(["append #2 Lima"]);
});

test("the leader's question about an entry is quiet, unless the follower lacks the entry", async () => {
  const isProbe = ({ type, entryTerms, index }: Message) => type === MessageType.APPEND && entryTerms.length === 0 && index === 2;
  const labelsAtProbe = async (...lines: string[]) => {
    for (const line of lines) await run.type(line);
    while (!run.cluster.messages.some(isProbe)) await run.step(StepUnit.EVENT);
    return inFlight();
  };
  await prepare("lose append-response");
  expect(await labelsAtProbe("put a 1")).not.toContain("do you have #2?");
  await prepare("lose append");
  expect(await labelsAtProbe("put a 1")).toContain("do you have #2?");
});

test("the leader counts only what it has heard, even if all disks have the entry", async () => {
  await prepare("lose append-response");
  const { counts } = await watch(300, "put a 1");
  expect(run.cluster.stores.map(({ peers }) => peers[0].syncedIndex)).toEqual([2, 2, 2, 2, 2]);
  expect(counts.at(-1)).toBe("#2 a=1 1 of 5 confirmed, needs 3");
});

test("a learner's confirmation does not count", async () => {
  await prepare("demote S5", "partition S1 S5 | S2 S3 S4");
  const { steps, counts } = await watch(100, "put a 1");
  expect(steps).toContain("S5 to S1: has #3; S1: sees that S5 has #3, a learner does not count");
  expect(steps).toContain("S1 to S2: append #3 a=1 lost: link is cut");
  expect(counts.at(-1)).toBe("#3 a=1 1 of 4 confirmed, needs 3");
});

test("a joint configuration has a count for each half", async () => {
  await prepare("change remove S4 remove S5 --explicit", "partition S1 S4 S5 | S2 S3");
  const { counts } = await watch(100, "put a 1");
  expect(counts.at(-1)).toBe("#3 a=1 old: 3 of 5 confirmed, needs 3 new: 1 of 3 confirmed, needs 2");
});

test("a majority for an entry of an older term is not shown as enough", async () => {
  await prepare("lose append-response", "put a 1");
  const real = findLeader(run.cluster, 1)!;
  const leader = { ...real, term: real.term + 1, progress: real.progress.map((of) => ({ ...of, match: 2 })) };
  const labels = labelLeaderCounts(run.cluster, leader, recentNow()).flat().map(labelText);
  expect(labels[0]).toBe("#2 a=1 5 of 5 confirmed older term: must wait");
  expect(labels.filter((label) => !label.includes("older term"))).toEqual([]);
});

test("a membership change is never counted among the voters that it leads to", async () => {
  await prepare();
  const { steps, counts } = await watch(100, "remove S5");
  expect(counts.filter((count) => !count.includes("of 5 confirmed"))).toEqual([]);
  expect(steps).toContain("changes the members");
});

test("a command without an entry does not bring back the commit of the one before", async () => {
  await prepare("put a 1");
  await run.type("transfer S2");
  expect(describeLastStep(recentNow())).toBe("Last step: S1: answers the client");
});

test("with a wrong quorum, no count says what it needs, and the one that commits stays", async () => {
  await run.elect((config) => config.bugs.push(Bug.WRONG_QUORUM));
  const leader = () => findLeader(run.cluster, 1)!;
  const { counts } = await watch(100, "put a 1");
  const { counts: ofRead } = await watch(100, "get a");
  expect([...counts, ...ofRead].join()).not.toContain("needs");
  expect(labelText(labelVotes({ ...leader(), role: Role.CANDIDATE, votes: [1] }, run.cluster.config!.bugs)[0])).toBe("1 of 5 votes");

  await run.type("put a 2");
  while (leader().commit < 3) await run.step(StepUnit.EVENT);
  expect(labelLeaderCounts(run.cluster, leader(), recentNow()).map(([label]) => labelText(label))).toEqual(["#3 a=2 2 of 5 confirmed"]);
});

test("if a commit needs all, even the shortest wording of a majority says so", async () => {
  await run.elect((config) => config.bugs.push(Bug.COMMIT_NEEDS_ALL));
  await watch(100, "crash S5", "put a 1");
  const [wordings] = labelLeaderCounts(run.cluster, findLeader(run.cluster, 1)!, recentNow());
  expect(new Set(wordings.map(labelText))).toEqual(new Set(["#2 a=1 4 of 5 confirmed, needs all", "#2 a=1 4 of 5 confirmed needs all"]));
});

test.each([
  ["vote", MessageType.VOTE_RESPONSE, "no vote from me (reversed)"],
  ["pre-vote", MessageType.PRE_VOTE_RESPONSE, "would not vote (reversed)"],
])("a reversed %s is told as reversed, and neither as lost nor as the voter's refusal", async (_, type, label) => {
  await prepare("crash S1");
  const findGrant = () => run.cluster.messages.find((message) => message.type === type && !message.reject);
  while (!findGrant()) await run.step(StepUnit.MESSAGE);
  const { id, from, to } = findGrant()!;
  const reverse = async (messageId: number) => {
    await run.core.send({ case: "act", value: { action: reverseVote(messageId) } });
    const events = eventsOfEventLog(run.core.state.eventLog);
    return new MomentReader(events, 0, { regionId: 1, opened: 0 }).readThrough(events, events.lastSeq).moments.at(-1)!.sentences;
  };
  const says = (answer: string) => expect.stringMatching(`S${from} → S${to} is reversed on its way, and now says: .*${answer}`);
  const warning = expect.stringContaining("guarantees no longer apply");
  expect(await reverse(id)).toEqual([says("refused"), warning]);
  expect(inFlight()).toContain(label);
  expect(run.cluster.lost.filter(({ message }) => message.id === id)).toEqual([]);
  expect(describeLastStep(recentNow())).toBe("");
  const reversal = run.cluster.messages.at(-1)!;
  await run.core.send({ case: "act", value: { action: duplicateMessage(reversal.id) } });
  expect(inFlight().filter((text) => text === label)).toHaveLength(2);
  expect(await reverse(reversal.id)).toContainEqual(says("granted"));
});

/** The last step of a live cluster of three stores, after what `tell` has added to its events. */
function lastLiveStep(tell: (script: LiveScript, buffer: EventBuffer) => void): string {
  const script = new LiveScript();
  const buffer = new EventBuffer();
  buffer.addKeyframe(script.keyframe(), null);
  tell(script, buffer);
  const eventLog = extendEventLog(startEventLog(buffer.clusterAt(buffer.startSeq)), buffer.eventsBetween(buffer.startSeq, buffer.lastSeq));
  return describeLastStep(readRecent(eventLog, eventLog.end, 1));
}

test("just after events were left out, there is no last step", () => {
  const stepAfterGap = (micros: number) =>
    lastLiveStep((script, buffer) => {
      buffer.addKeyframe(script.keyframe(1_000_000), create(GapSchema, { events: 500n }));
      buffer.addEvents([script.sent(1n, 1, 2, 1_000_000 + micros), script.delivered(1n, 2, 1_000_100 + micros)]);
    });
  expect(stepAfterGap(500_000)).toBe("");
  expect(stepAfterGap(5_000_000)).toContain("S1 to S2: append #1");
});

test("a message that a real store could not send leaves the last step alone, and one that its receiver refuses is discarded", () => {
  const stepAfterLoss = (reason: LossReason) =>
    lastLiveStep((script, buffer) => {
      buffer.addEvents([script.elected(1, 1000), script.sent(1n, 1, 2, 1100), script.lost(1n, 1, 1200, reason)]);
    });
  expect(stepAfterLoss(LossReason.UNSENT)).toBe("Last step: S1: wins term 2");
  expect(stepAfterLoss(LossReason.REFUSED)).toBe("Last step: S1 to S2: append #1 S2 discards it");
});

test("a read shows its round", async () => {
  await prepare("put a 1");
  const { counts, messages } = await watch(100, "get a");
  expect(messages).toEqual(["do I still lead? for a read", "yes, you lead"]);
  expect(counts.slice(0, 3)).toEqual([1, 2, 3].map((got) => `still leader? ${got} of 5 confirmed, needs 3`));
});

test("a refused append shows the two entries that differ, and marks them", async () => {
  await prepare("partition S1 | S2 S3 S4 S5", "@S1 put a 1");
  await run.pass(5_000_000);
  const next = findLeader(run.cluster, 1)!.storeId === 2 ? 3 : 2;
  await watch(300, `transfer S${next}`);
  await run.type("heal");
  while (!inFlight().includes("no: #2 differs") && run.cluster.timeMicros < 10_000_000) await run.step(StepUnit.EVENT);
  expect(describeLastStep(recentNow())).toContain(`S1: refuses, S${next} has #2 term 2, S1 has #2 term 1`);
  expect(changedEntries(recentNow())).toEqual([next, 1].map((storeId) => ({ storeId, first: 2, last: 2 })));
  expect((await watch(100)).steps).toContain("S1: drops its old #2, stores #2–3 on disk, commits #2–3");
});

test("a refused vote has its reason", async () => {
  await prepare("crash S5", "put a 1", "crash S1", "crash S3", "crash S4");
  // Until its own timer has fired, S2 would ignore the request.
  await run.pass(4_000_000);
  await run.type("restart S5");
  const { steps, messages } = await watch(100, "timeout S5");
  expect(messages).toEqual(["would you vote? term 2", "no: log is behind"]);
  expect(steps).toContain("S2: refuses, its own log is newer");
});

test("a snapshot of one chunk has no percentage", async () => {
  await prepare("crash S5", "put a 1", "put b 2", "compact");
  const { steps } = await watch(600, "restart S5");
  expect(steps).toMatch(/S1 to S5: snapshot to #\d; S5: installs the snapshot/);
});

test("the stage and the map show the same part of a snapshot, and none once it is installed", async () => {
  await prepare("put a 1", "add store");
  await run.type("add S6");
  const seen = new Set<string>();
  for (let event = 0; event < 400; event++) {
    await run.step(StepUnit.EVENT);
    const { cluster } = run;
    const store = cluster.stores[5];
    const { snapshotFraction } = storeAppearance(cluster, store, 1);
    const { percent } = buildMap(cluster, false, 1).rows[5].cells[0];
    if (percent !== null) expect(snapshotFraction).toBe(percent / 100);
    if (findSnapshotTo(cluster, 1, 6)) seen.add(`${store.peers[0].applied > 0 ? "installed" : "awaited"} ${percent} ${snapshotFraction}`);
  }
  expect([...seen]).toContain("awaited 0 0");
  expect([...seen].filter((state) => state.startsWith("installed"))).toEqual(["installed null null"]);
});
