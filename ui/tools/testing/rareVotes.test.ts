/** What the page says about votes in rare orders of events. */
import { expect, test } from "vitest";
import { extendHistory, startHistory, type History } from "../../src/model/history/history";
import { applyEvent } from "../../src/model/state/reducer/clusterReducer";
import { findPeerOn } from "../../src/model/state/regions";
import { noCluster } from "../../src/model/state/state";
import { eventsOfHistory, MomentReader } from "../../src/model/words/moments/moments";
import { RuleReader } from "../../src/model/words/rules/ruleReader";
import { eventsOf, Past } from "../../src/model/words/why/past";
import { questionsAbout } from "../../src/model/words/why/questions";
import { Role } from "../../src/pb/sessionpb/v1/event_pb";
import { MessageType } from "../../src/pb/sessionpb/v1/fault_pb";
import { entry, EventScript, peerId, storeStates } from "./eventScript";

const historyOf = (script: EventScript): History => extendHistory(startHistory(noCluster), script.events);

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
  const events = eventsOfHistory(historyOf(script));
  const { moments } = new MomentReader(events, 0, { regionId: 1, opened: 0 }).readThrough(events, events.lastSeq);
  expect(moments.at(-1)?.caption).toBe(caption);
});

test.each([
  [false, "and that of S2 at entry 1 of term 1."],
  [true, "S2 refuses its vote to S1."],
])("Why? compares the logs unless an entry waits for the voter's disk: %s", (receivesEntry, words) => {
  const script = withBusyDisk(receivesEntry);
  ask(script, 0n, 0n);
  script.send(10, 2, 1, MessageType.VOTE_RESPONSE, { term: 3n, reject: true });
  const [question] = questionsAbout(new Past(eventsOf(historyOf(script))), { kind: "event", seq: script.seq }, 1);
  expect(question.answer().steps.at(-1)?.sentence).toContain(words);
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
  const events = eventsOfHistory(historyOf(script));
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
