import { create } from "@bufbuild/protobuf";
import { describe, expect, test } from "vitest";
import { RaftCommandRequestSchema, RaftCommandResponseSchema, ReadMode, type RaftCommandRequest } from "../../../pb/raftcmdpb/v1/raftcmdpb_pb";
import { LossReason, Role, type RunStarted } from "../../../pb/sessionpb/v1/event_pb";
import { Bug, MessageType } from "../../../pb/sessionpb/v1/fault_pb";
import { extendEventLog, startEventLog } from "../../eventLog/eventLog";
import { encodeText } from "../../state/bytes";
import { clusterFromKeyframe } from "../../state/reducer/clusterReducer";
import type { Selection } from "../../navigation/selection";
import { noCluster } from "../../state/state";
import { electLeader, entry, EventScript, keyframe, peerId, put } from "../../../../tools/testing/eventScript";
import type { Question } from "./answer";
import { eventsOf, Past } from "./past";
import { questionsAbout } from "./questions";

function questions(script: EventScript, about: Selection, start = noCluster): readonly Question[] {
  // As in a live cluster, which has no steps.
  const events = script.events.map((e) => ({ ...e, step: 0n }));
  return questionsAbout(new Past(eventsOf(extendEventLog(startEventLog(start), events))), about, 1);
}

/** The first question about something after the last event, and the sentences of its answer. */
function ask(script: EventScript, about: Selection): readonly string[] {
  const [first] = questions(script, about);
  return first ? [first.text, ...first.answer().steps.map((s) => s.sentence)] : [];
}

/** The answers to a question about the last event. */
function askAboutLast(script: EventScript): readonly string[] {
  return ask(script, { kind: "event", seq: script.seq });
}

function tick(script: EventScript, store: number): void {
  script.add(store, { case: "ticked", value: { timers: [{ regionId: 1n, elapsedTicks: 1, timeoutTicks: 12 }] } });
}

function cut(script: EventScript, from: number, to: number): void {
  script.add(0, { case: "settingsChanged", value: { links: [{ fromStore: BigInt(from), toStore: BigInt(to), cut: true }] } });
}

/** S1 leads term 1, and S2 and S3 have heard from it. */
function elected(): EventScript {
  const script = new EventScript();
  electLeader(script);
  for (const store of [2, 3]) {
    script.send(10 + store, 1, store, MessageType.HEARTBEAT);
    script.deliver(10 + store, store);
    script.changeRole(store, Role.FOLLOWER, 1, { vote: 1, leader: 1 });
  }
  return script;
}

/** A client sends a command, which the leader appends as an entry. */
function propose(script: EventScript, id: number, leader: number, index: number, term: number, command = put("city", `v${id}`)): RaftCommandRequest {
  const request: RaftCommandRequest = { ...command, header: { $typeName: "raftcmdpb.v1.RequestHeader", regionId: 1n, client: 5n, sequence: BigInt(id), readMode: ReadMode.UNSPECIFIED, interactive: false, inSequence: false, wantsRegion: false } };
  script.add(leader, { case: "operationStarted", value: { operation: { id: BigInt(id), toStore: BigInt(leader), request, startedMicros: BigInt(script.micros) } } });
  script.write(leader, 100 + id, [entry(index, term, request)], index, term);
  return request;
}

function respond(script: EventScript, id: number, store: number, header: object): void {
  script.add(store, { case: "operationEnded", value: { id: BigInt(id), response: create(RaftCommandResponseSchema, { header: { regionId: 1n, ...header }, responses: [{ response: { case: "put", value: {} } }] }) } });
}

describe("leaders", () => {
  test("a store became leader because the one before it crashed", () => {
    const script = elected();
    script.add(1, { case: "storeCrashed", value: {} });
    tick(script, 2);
    script.changeRole(2, Role.CANDIDATE, 2, { vote: 2, termBefore: 1 });
    script.send(21, 3, 2, MessageType.VOTE_RESPONSE, { term: 2n });
    script.deliver(21, 2);
    script.changeRole(2, Role.LEADER, 2, { vote: 2, leader: 2, votes: [2, 3], before: Role.CANDIDATE });
    expect(ask(script, { kind: "store", id: 2 })).toEqual([
      "Why did S2 become leader?",
      "S1, the leader of term 1, crashes.",
      "S2 has heard nothing from its leader, S1, for 7 ms. Its election timer fires, and it asks for votes in term 2.",
      "S2 has the votes of S2 and S3, a majority of the 3 voters, and becomes leader of term 2.",
    ]);
  });

  test("the crash is the cause, too, if a message of the leader arrives after it", () => {
    const script = elected();
    script.send(20, 1, 2, MessageType.HEARTBEAT, { term: 1n });
    script.add(1, { case: "storeCrashed", value: {} });
    script.deliver(20, 2);
    tick(script, 2);
    script.changeRole(2, Role.CANDIDATE, 2, { vote: 2, termBefore: 1 });
    script.changeRole(2, Role.LEADER, 2, { vote: 2, leader: 2, votes: [2, 3], before: Role.CANDIDATE });
    expect(ask(script, { kind: "store", id: 2 })[1]).toBe("S1, the leader of term 1, crashes.");
  });

  test("a store started an election because the leader handed over to it", () => {
    const script = elected();
    script.add(1, { case: "transferStarted", value: { regionId: 1n, toStore: 2n, toPeer: peerId(2) } });
    script.send(20, 1, 2, MessageType.TIMEOUT_NOW);
    script.deliver(20, 2);
    script.changeRole(2, Role.CANDIDATE, 2, { vote: 2, termBefore: 1 });
    expect(askAboutLast(script)).toEqual([
      "Why did S2 start an election?",
      "S1 starts to transfer leadership to S2 and accepts no commands meanwhile.",
      "S1 hands its leadership over to S2, which asks for votes in term 2 at once.",
    ]);
  });

  test("a leader stepped down because another store had started an election behind a cut link", () => {
    const script = elected();
    cut(script, 1, 2);
    script.send(20, 1, 2, MessageType.HEARTBEAT);
    script.add(2, { case: "messageLost", value: { id: 20n, reason: LossReason.CUT } });
    tick(script, 2);
    script.changeRole(2, Role.CANDIDATE, 2, { vote: 2, termBefore: 1 });
    script.send(21, 2, 1, MessageType.VOTE, { term: 2n });
    script.deliver(21, 1);
    script.changeRole(1, Role.FOLLOWER, 2, { before: Role.LEADER, termBefore: 1 });
    expect(askAboutLast(script)).toEqual([
      "Why did S1 step down?",
      "The network changes: S1 → S2 is cut.",
      "S2 has heard nothing from its leader, S1, for 9 ms. Its election timer fires, and it asks for votes in term 2.",
      "S1 receives S2's vote request of term 2 and steps down as leader of term 1.",
    ]);
  });

  test("a region has no leader because it is down", () => {
    const script = elected();
    script.add(1, { case: "storeCrashed", value: {} });
    expect(ask(script, { kind: "store", id: 2 })).toEqual(["Why is there no leader?", "S1, the leader of term 1, crashes."]);
  });

  test("the answer says so if the cause is older than what the page remembers", () => {
    const script = new EventScript();
    script.events.length = 0;
    tick(script, 2);
    script.changeRole(2, Role.CANDIDATE, 2, { vote: 2, termBefore: 1 });
    const answer = questions(script, { kind: "event", seq: script.seq }, clusterFromKeyframe(keyframe(1)))[0].answer();
    expect(answer.steps.map((s) => s.sentence)).toEqual(["S2 knows no leader. Its election timer fires, and it asks for votes in term 2."]);
    expect(answer.isCut).toBe(true);
  });
});

describe("nothing happened for a while", () => {
  /** Two seconds later. */
  function wait(script: EventScript): void {
    script.events.push({ ...script.events.pop()!, timeMicros: BigInt(script.micros + 2_000_000) });
  }

  const answers = (script: EventScript) => questions(script, { kind: "event", seq: script.seq }).filter((q) => q.text.startsWith("Why did nothing happen")).map((q) => q.answer().steps.map((s) => s.sentence));

  test("because there was no leader until an election timer fired", () => {
    const script = elected();
    script.add(1, { case: "storeCrashed", value: {} });
    tick(script, 2);
    script.changeRole(2, Role.CANDIDATE, 2, { vote: 2, termBefore: 1 });
    wait(script);
    expect(answers(script)).toEqual([["S1, the leader of term 1, crashes.", "S2 has heard nothing from its leader, S1, for 2 s. Its election timer fires, and it asks for votes in term 2."]]);
  });

  test("because no client sent a command", () => {
    const script = elected();
    tick(script, 1);
    script.add(3, { case: "storeCrashed", value: {} });
    wait(script);
    expect(answers(script)[0].slice(-2)).toEqual(["S1 leads term 1, and no client sends a command.", "S3 crashes; no writes are lost."]);
  });
});

test("a store tells a leader of an older term that the term is over", () => {
  const script = elected();
  script.write(2, 50, [entry(1, 1)], 1);
  script.changeRole(2, Role.FOLLOWER, 2, { vote: 3, termBefore: 1 });
  script.send(20, 1, 2, MessageType.HEARTBEAT);
  script.deliver(20, 2);
  script.sync(2, 50);
  script.send(21, 2, 1, MessageType.APPEND_RESPONSE, { term: 2n });
  expect(askAboutLast(script).slice(-2)).toEqual(["S2 receives S1's heartbeat: term 1, commit 0.", "S2 sends S1 an append response: already in term 2."]);
});

describe("refused votes", () => {
  /** S3 asks S2 for its vote in term 2, and S2 refuses. */
  function refuse(script: EventScript, logTerm = 0n, index = 0n): void {
    script.send(30, 3, 2, MessageType.VOTE, { term: 2n, logTerm, index });
    script.deliver(30, 2);
    script.send(31, 2, 3, MessageType.VOTE_RESPONSE, { term: 2n, reject: true });
  }

  test("because the candidate's log is behind", () => {
    const script = elected();
    script.write(2, 1, [entry(1, 1), entry(2, 1)], 2);
    refuse(script, 1n, 1n);
    expect(askAboutLast(script)).toEqual(["Why did S2 refuse to vote for S3?", "S2 refuses its vote to S3, whose log is behind: it ends at entry 1 of term 1, and that of S2 at entry 2 of term 1."]);
  });

  test.each([
    [Bug.DEMAND_A_NEWER_LOG, 1n, 2n, "the two logs end alike, and the changed rule demands a newer one"],
    [Bug.PREFER_THE_LONGER_LOG, 2n, 1n, "its own log is longer, and the changed rule compares only lengths"],
    [Bug.PREFER_THE_LONGER_LOG, 1n, 1n, "its own log is longer, and the changed rule compares only lengths"],
  ])("because of a changed rule: %s, last term %s", (bug, logTerm, index, reason) => {
    const script = elected();
    (script.events[0].body.value as RunStarted).config!.bugs = [bug];
    script.write(2, 1, [entry(1, 1), entry(2, 1)], 2);
    refuse(script, logTerm, index);
    expect(askAboutLast(script).at(-1)).toBe(`S2 refuses its vote to S3: ${reason}.`);
  });

  test.each([
    ["fits its log", 2n, "."],
    ["leaves a gap", 5n, ", whose log is behind: it ends at entry 1 of term 1, and that of S2 at entry 2 of term 1."],
  ])("after an append that %s, and that no write has shown yet", (_, index, reason) => {
    for (const isDiskIdle of [false, true]) {
      const script = elected();
      script.write(2, 1, [entry(1, 1), entry(2, 1)], 2);
      if (isDiskIdle) script.sync(2, 1);
      script.send(29, 1, 2, MessageType.APPEND, { term: 1n, logTerm: 1n, index, entryTerms: [1n] });
      const { seq, timeMicros } = script.deliver(29, 2);
      refuse(script, 1n, 1n);
      // A live store handles all that has arrived before it writes.
      for (const event of script.events.filter((e) => e.seq > seq)) event.timeMicros = timeMicros;
      expect(askAboutLast(script).at(-1)).toBe(`S2 refuses its vote to S3${reason}`);
    }
  });

  test("because the store has already voted", () => {
    const script = elected();
    script.changeRole(2, Role.FOLLOWER, 2, { vote: 1, termBefore: 1 });
    refuse(script);
    expect(askAboutLast(script).at(-1)).toBe("S2 refuses its vote to S3: in term 2, it has already voted for S1.");
  });

  test("of the request that it refuses, if a later one arrived while its disk was busy", () => {
    const script = elected();
    script.changeRole(2, Role.FOLLOWER, 2, { vote: 1, termBefore: 1 });
    for (const term of [2n, 3n]) {
      script.send(30 + Number(term), 3, 2, MessageType.PRE_VOTE, { term });
      script.deliver(30 + Number(term), 2);
    }
    script.send(40, 2, 3, MessageType.PRE_VOTE_RESPONSE, { term: 2n, reject: true });
    expect(askAboutLast(script).at(-1)).toBe("S2 refuses its pre-vote to S3: in term 2, it has already voted for S1.");
  });

  test("of a late request, if old terms get an answer", () => {
    const script = elected();
    (script.events[0].body.value as RunStarted).config!.raft!.answerOldTerms = true;
    script.changeRole(2, Role.FOLLOWER, 2, { vote: 1, termBefore: 1 });
    refuse(script);
    script.send(40, 3, 2, MessageType.VOTE, { term: 1n });
    script.deliver(40, 2);
    script.send(41, 2, 3, MessageType.VOTE_RESPONSE, { term: 2n, reject: true });
    expect(askAboutLast(script).at(-1)).toBe("S2 refuses its vote to S3: it is already in term 2, and S3 asks for term 1.");
  });

  test("of the request that it refuses, if it refused a later one in another term", () => {
    const script = elected();
    for (const term of [2, 3]) {
      script.changeRole(2, Role.FOLLOWER, term, { vote: 1, termBefore: term - 1 });
      script.send(30 + term, 3, 2, MessageType.PRE_VOTE, { term: BigInt(term) });
      script.deliver(30 + term, 2);
    }
    script.send(40, 2, 3, MessageType.PRE_VOTE_RESPONSE, { term: 2n, reject: true });
    expect(askAboutLast(script).at(-1)).toBe("S2 refuses its pre-vote to S3: in term 2, it has already voted for S1.");
  });

  test("because the store is in a later term", () => {
    const script = elected();
    script.changeRole(2, Role.FOLLOWER, 3, { termBefore: 1 });
    refuse(script);
    expect(askAboutLast(script).at(-1)).toBe("S2 refuses its vote to S3: it is already in term 3, and S3 asks for term 2.");
  });
});

test("an entry was replaced because another leader was elected without it", () => {
  const script = elected();
  propose(script, 1, 1, 1, 1);
  script.add(1, { case: "storePaused", value: {} });
  tick(script, 2);
  script.changeRole(2, Role.CANDIDATE, 2, { vote: 2, termBefore: 1 });
  script.changeRole(2, Role.LEADER, 2, { vote: 2, leader: 2, votes: [2, 3], before: Role.CANDIDATE });
  script.add(1, { case: "storeResumed", value: {} });
  script.send(40, 2, 1, MessageType.APPEND, { term: 2n, index: 0n, entryTerms: [2n] });
  script.deliver(40, 1);
  script.changeRole(1, Role.FOLLOWER, 2, { before: Role.LEADER, termBefore: 1, leader: 2 });
  script.write(1, 50, [entry(1, 2)], 1, 2);
  expect(ask(script, { kind: "entry", storeId: 1, regionId: 1, index: 1 })).toEqual([
    "Why was another entry 1 replaced here?",
    "Client sends S1: put city v1.",
    "S1 appends entry 1 of term 1: put city v1.",
    "S1, the leader of term 1, is paused.",
    "S2 has heard nothing from its leader, S1, for 9 ms. Its election timer fires, and it asks for votes in term 2.",
    "S2 has the votes of S2 and S3, a majority of the 3 voters, and becomes leader of term 2.",
    "S1 replaces entry 1 of term 1 with what S2, the leader of term 2, has sent.",
  ]);
});

describe("commands", () => {
  test("the path of a write leads from the client through the fastest majority, and includes the messages to all", () => {
    const script = elected();
    propose(script, 1, 1, 1, 1);
    script.send(40, 1, 2, MessageType.APPEND, { entryTerms: [1n] });
    script.send(41, 1, 3, MessageType.APPEND, { entryTerms: [1n] });
    script.send(42, 1, 3, MessageType.HEARTBEAT);
    script.deliver(40, 2);
    script.write(2, 50, [entry(1, 1)], 1);
    script.sync(2, 50);
    script.send(43, 2, 1, MessageType.APPEND_RESPONSE, { index: 1n });
    script.deliver(43, 1);
    script.add(1, { case: "committed", value: { regionId: 1n, index: 1n } });
    respond(script, 1, 1, { index: 1n });
    const answer = questions(script, { kind: "operation", id: 1 })[0].answer();
    expect(answer.question).toBe("Why did this take 12 ms?");
    expect(answer.steps.map((s) => s.sentence)).toEqual([
      "Client sends S1: put city v1.",
      "S1 appends entry 1 of term 1: put city v1.",
      "S2 receives S1's append: entry 1 of term 1, commit 0.",
      "S2's disk has synced: entries up to 1 are durable.",
      "S1 receives S2's append response: holds entries up to 1.",
      "S1 learns that entry 1 is committed.",
      "Client receives the response to put city v1: ok (12 ms).",
    ]);
    expect(new Set(answer.steps.flatMap((s) => s.messageIds))).toEqual(new Set([40, 41, 43]));
  });

  test("the answer to a retry is explained by its own entry, not by that of an earlier attempt", () => {
    const script = elected();
    const request = { ...put("city", "Kyoto"), header: { $typeName: "raftcmdpb.v1.RequestHeader", regionId: 1n, client: 5n, sequence: 1n, readMode: ReadMode.UNSPECIFIED, interactive: false } } as RaftCommandRequest;
    script.add(1, { case: "operationStarted", value: { operation: { id: 2n, toStore: 1n, request, startedMicros: BigInt(script.micros), retryOf: 1n } } });
    script.write(1, 101, [entry(1, 1, request)], 1);
    script.write(1, 102, [entry(2, 1, request)], 2);
    for (const index of [1n, 2n]) script.add(1, { case: "committed", value: { regionId: 1n, index, indexBefore: index - 1n } });
    respond(script, 2, 1, { index: 1n, repeatedResponse: true });
    expect(askAboutLast(script).slice(1, -1)).toEqual(["Client retries at S1: put city Kyoto.", "S1 learns that entry 2 is committed."]);
  });

  test("a command has no response yet because the leader has lost its majority", () => {
    const script = elected();
    for (const store of [2, 3]) script.add(store, { case: "storeCrashed", value: {} });
    propose(script, 1, 1, 1, 1);
    expect(ask(script, { kind: "operation", id: 1 })).toEqual(["Why is there no response yet?", "S2 crashes.", "S3 crashes.", "Client sends S1: put city v1.", "S1 appends entry 1 of term 1: put city v1."]);
  });

  test("a command failed because another store leads", () => {
    const script = elected();
    script.add(2, { case: "operationStarted", value: { operation: { id: 1n, toStore: 2n, request: put("city", "Kyoto"), startedMicros: BigInt(script.micros + 1000) } } });
    respond(script, 1, 2, { error: { message: "S2 is not the leader", outcome: 1, reason: { case: "notLeader", value: { regionId: 1n, leader: { id: peerId(1), storeId: 1n } } } } });
    const [question, ...steps] = askAboutLast(script);
    expect(question).toBe("Why did this fail?");
    expect(steps.slice(-3)).toEqual([
      "S1 has the votes of S1 and S2, a majority of the 3 voters, and becomes leader of term 1.",
      "Client sends S2: put city Kyoto.",
      "Client receives the response to put city Kyoto: not leader → S1 (1 ms).",
    ]);
  });

  test.each([
    [ReadMode.STALE, "The command allows a stale read, so S2 asks nobody."],
    [ReadMode.READ_INDEX, "S2 has confirmed that it leads, but lacks an acknowledged write."],
  ])("a read of mode %s missed a write that had been answered before", (mode, how) => {
    const script = elected();
    propose(script, 1, 1, 7, 1);
    respond(script, 1, 1, { index: 7n });
    const read = create(RaftCommandRequestSchema, { requests: [{ request: { case: "get", value: { key: encodeText("city") } } }], header: { regionId: 1n, readMode: mode } });
    script.add(2, { case: "operationStarted", value: { operation: { id: 2n, toStore: 2n, request: read } } });
    respond(script, 2, 2, { index: 6n, readMode: mode });
    expect(askAboutLast(script).at(-1)).toBe(`${how} It has applied entry 6, but the newest value is in entry 7.`);
  });

  test.each([
    [2n, true],
    [1n, false],
  ])("a commit up to entry %s is that of the leader's first entry: %s", (index, isFirst) => {
    const script = elected();
    script.changeRole(1, Role.LEADER, 2, { vote: 1, leader: 1, termBefore: 1 });
    script.write(1, 1, [entry(1, 1), entry(2, 2)], 2, 2);
    const read = create(RaftCommandRequestSchema, {
      requests: [{ request: { case: "get", value: { key: encodeText("city") } } }],
      header: { regionId: 1n, readMode: ReadMode.READ_INDEX },
    });
    script.add(1, { case: "operationStarted", value: { operation: { id: 1n, toStore: 1n, request: read } } });
    script.add(1, { case: "committed", value: { regionId: 1n, index } });
    respond(script, 1, 1, { index, readMode: ReadMode.READ_INDEX });
    expect(askAboutLast(script).includes("S1 commits its first entry of term 2. Before that, a leader serves no reads.")).toBe(isFirst);
  });
});

test("a message was lost because its link had been cut", () => {
  const script = elected();
  cut(script, 1, 2);
  script.send(20, 1, 2, MessageType.HEARTBEAT);
  script.add(2, { case: "messageLost", value: { id: 20n, reason: LossReason.CUT } });
  expect(ask(script, { kind: "message", id: 20 })).toEqual(["Why was the heartbeat from S1 to S2 lost?", "The network changes: S1 → S2 is cut.", "The heartbeat S1 → S2 is lost: the link S1 → S2 is cut."]);
  expect(ask(script, { kind: "link", a: 1, b: 2 })).toEqual(["Why is the link S1 → S2 cut?", "The network changes: S1 → S2 is cut."]);
});
