import { describe, expect, test } from "vitest";
import { PeerRole } from "../../../pb/metapb/v1/metapb_pb";
import { HoldReason, RegionChangeReason, Role } from "../../../pb/sessionpb/v1/event_pb";
import { FilterAction, MessageType } from "../../../pb/sessionpb/v1/fault_pb";
import { applyEvent } from "../../state/reducer/clusterReducer";
import { noCluster, type Cluster } from "../../state/state";
import { electLeader, entry, peerId, put, region, storeStates, EventScript } from "../../../../tools/testing/eventScript";
import { firstUncommitted, findCommitBlockers } from "./commitBlockers";

const clusterAfter = (script: EventScript): Cluster => script.events.reduce(applyEvent, noCluster);

const explain = (script: EventScript, store: number, index: number) => findCommitBlockers(clusterAfter(script), script.micros, 1, store, index);

const sentencesAbout = (script: EventScript, store: number, index: number): string[] => [...(explain(script, store, index)?.sentences ?? [])];

const kyoto = entry(1, 1, put("city", "Kyoto"));

/** S1 leads term 1 and has entry 1 on disk. */
function led(stores = 3): EventScript {
  const script = new EventScript(stores);
  electLeader(script);
  script.write(1, 1, [kyoto], 1);
  script.sync(1, 1);
  return script;
}

/** Changes links and filters. */
function settings(script: EventScript, value: { cut?: readonly [from: number, to: number][]; filters?: readonly { type: MessageType; action?: FilterAction; from?: number; to?: number }[] }): void {
  script.add(0, {
    case: "settingsChanged",
    value: {
      links: (value.cut ?? []).map(([from, to]) => ({ fromStore: BigInt(from), toStore: BigInt(to), cut: true })),
      filters: (value.filters ?? []).map((f) => ({ type: f.type, action: f.action ?? FilterAction.DROP, fromStore: BigInt(f.from ?? 0), toStore: BigInt(f.to ?? 0) })),
    },
  });
}

describe("why an entry is not committed", () => {
  test("it is on its way", () => {
    const script = led();
    script.send(10, 1, 2, MessageType.APPEND, { entryTerms: [1n] });
    script.send(11, 1, 3, MessageType.APPEND, { entryTerms: [1n] });
    expect(explain(script, 1, 1)).toMatchObject({
      sentences: ["Only S1 has it on disk; 2 of 3 voters must.", "It is on its way to S2 and S3; the first copy arrives in 19 ms."],
      messageIds: [10, 11],
    });
  });

  test("a follower is still writing it to disk", () => {
    const script = led();
    script.write(2, 5, [kyoto], 1);
    expect(sentencesAbout(script, 1, 1)).toEqual(["Only S1 has it on disk; 2 of 3 voters must.", "S2 is writing it to disk, which takes another 5 ms."]);
  });

  test("the response is on its way", () => {
    const script = led();
    script.write(2, 5, [kyoto], 1);
    script.sync(2, 5);
    script.send(12, 2, 1, MessageType.APPEND_RESPONSE, { index: 1n });
    expect(sentencesAbout(script, 1, 1)).toEqual(["S1 and S2 have it on disk. That is a majority, but S1 does not know it yet.", "S2's response reaches S1 in 20 ms."]);
  });

  test("too many stores are down", () => {
    const script = led();
    script.add(2, { case: "storeCrashed", value: {} });
    script.add(3, { case: "storeCrashed", value: {} });
    expect(sentencesAbout(script, 1, 1)).toEqual(["S2 and S3 are down.", "Only S1 has it on disk; 2 of 3 voters must."]);
  });

  test("a store has lost an entry that it had acknowledged", () => {
    const script = led();
    for (const id of [2, 3]) script.changeRole(id, Role.FOLLOWER, 1, { vote: 1, leader: 1, termBefore: 0 });
    script.add(1, { case: "progressChanged", value: { regionId: 1n, progress: [2, 3].map((id) => ({ peerId: peerId(id), match: 1n, next: 2n })) } });
    script.write(1, 2, [entry(2, 1)], 2);
    script.sync(1, 2);
    expect(sentencesAbout(script, 1, 2)).toEqual([
      "S2 acknowledged entry 1 but does not have it, so it rejects later ones.",
      "S3 acknowledged entry 1 but does not have it, so it rejects later ones.",
      "Only S1 has it on disk; 2 of 3 voters must.",
    ]);
  });

  test("there is no leader", () => {
    const script = led();
    script.changeRole(1, Role.FOLLOWER, 2, { before: Role.LEADER, termBefore: 1 });
    expect(sentencesAbout(script, 1, 1)).toEqual(["There is no leader, and only a leader can commit an entry."]);
    script.add(2, { case: "storeCrashed", value: {} });
    script.add(3, { case: "storePaused", value: {} });
    expect(sentencesAbout(script, 1, 1)[1]).toBe("S2 and S3 are not running, and without a majority of the voters there can be none.");
  });

  test("the leader does not have it", () => {
    const script = led();
    script.add(1, { case: "storeCrashed", value: { store: { ...storeStates(3)[0], up: false, peers: [{ ...storeStates(3)[0].peers[0], term: 1n, lastIndex: 1n, syncedIndex: 1n, entries: [kyoto] }] } } });
    script.changeRole(2, Role.LEADER, 2, { vote: 2, leader: 2, votes: [2, 3], before: Role.CANDIDATE, termBefore: 1 });
    expect(sentencesAbout(script, 1, 1)).toEqual(["S2 leads term 2 and does not have it. S1 will drop it when it receives S2's log."]);
  });
});

describe("an entry of an earlier term (Figure 8 of the Raft paper)", () => {
  /** S1 leads term 3. Its entry 1 is from term 1 and on the disks of these stores. */
  function figure8(stores: number, holders: readonly number[]): EventScript {
    const script = led(stores);
    for (const id of holders.filter((s) => s !== 1)) {
      script.write(id, 10 + id, [kyoto], 1);
      script.sync(id, 10 + id);
    }
    script.changeRole(1, Role.LEADER, 3, { vote: 1, leader: 1, votes: [1, 2], before: Role.CANDIDATE, termBefore: 2 });
    return script;
  }
  const rule = "It is from term 1, and a leader counts copies only for entries of its own term.";

  test("comes with the true reason first, although a majority has it", () => {
    const script = figure8(5, [1, 2, 3]);
    script.write(1, 30, [entry(2, 3)], 2, 3);
    script.sync(1, 30);
    expect(sentencesAbout(script, 1, 1).slice(0, 2)).toEqual([`${rule} S1 will commit it together with entry 2, its first of term 3.`, "Only S1 has entry 2 on disk; 3 of 5 voters must."]);
    expect(explain(script, 1, 1)?.section).toBe("§5.4.2");
  });

  test("waits for the copies of the leader's own entry", () => {
    const script = figure8(3, [1, 2, 3]);
    script.write(1, 30, [entry(2, 3)], 2, 3);
    script.sync(1, 30);
    script.send(40, 1, 2, MessageType.APPEND, { term: 3n, index: 1n, logTerm: 1n, entryTerms: [3n] });
    expect(sentencesAbout(script, 2, 1).at(-1)).toBe("It reaches S2 in 20 ms.");
  });

  test("waits for a leader that has written nothing in its term yet", () => {
    expect(sentencesAbout(figure8(3, [1, 2]), 1, 1)).toEqual([`${rule} S1 has yet to write its first entry of term 3.`]);
  });
});

describe("an entry that is committed, although the store does not know", () => {
  /** Entry 1 is committed on S1, and on the disk of S2. */
  function committed(): EventScript {
    const script = led();
    script.write(2, 5, [kyoto], 1);
    script.sync(2, 5);
    script.add(1, { case: "committed", value: { regionId: 1n, index: 1n, indexBefore: 0n } });
    return script;
  }

  test("will be told", () => {
    expect(explain(committed(), 2, 1)).toMatchObject({ title: "Why does S2 not know that entry 1 is committed?", sentences: ["S1 will tell it with one of its next messages."] });
  });

  test("is being told", () => {
    const script = committed();
    script.send(20, 1, 2, MessageType.HEARTBEAT, { commit: 1n });
    expect(explain(script, 2, 1)).toMatchObject({ sentences: ["A message that says so reaches S2 in 20 ms."], messageIds: [20] });
  });

  test("may be told by an append that follows an entry it has yet to write, although new messages are held", () => {
    const script = committed();
    script.send(20, 1, 2, MessageType.APPEND, { index: 2n, logTerm: 1n, commit: 1n });
    settings(script, { filters: [{ type: MessageType.UNSPECIFIED, action: FilterAction.HOLD }] });
    expect(explain(script, 2, 1)).toMatchObject({ sentences: ["A message that says so reaches S2 in 19 ms, and counts if S2 has entry 2 of term 1 by then."], messageIds: [20] });
    script.write(2, 8, [entry(2, 1)], 2);
    expect(sentencesAbout(script, 2, 1)).toEqual(["A message that says so reaches S2 in 18 ms."]);
  });

  test("is not told by an append that begins before its commit index", () => {
    const script = committed();
    script.write(2, 8, [entry(2, 1)], 2);
    script.add(2, { case: "committed", value: { regionId: 1n, index: 1n, indexBefore: 0n } });
    script.add(1, { case: "committed", value: { regionId: 1n, index: 2n, indexBefore: 1n } });
    script.write(1, 9, [entry(2, 1)], 2);
    script.send(20, 1, 2, MessageType.APPEND, { index: 0n, entryTerms: [1n, 1n], commit: 2n });
    expect(sentencesAbout(script, 2, 2)).toEqual(["S1 will tell it with one of its next messages."]);
  });

  test("does not have to be on a crashed store's disk as committed", () => {
    const script = committed();
    script.add(2, { case: "committed", value: { regionId: 1n, index: 1n, indexBefore: 0n } });
    const [, s2] = storeStates(3);
    script.add(2, { case: "storeCrashed", value: { store: { ...s2, up: false, peers: [{ ...s2.peers[0], term: 1n, lastIndex: 1n, syncedIndex: 1n, entries: [kyoto] }] } } });
    expect(sentencesAbout(script, 2, 1)).toEqual(["S2 is down, and stores do not have to save what is committed. A leader will tell it again."]);
  });

  test("cannot be told while the link is cut, the store is paused, or there is no leader", () => {
    const cut = committed();
    cut.send(20, 1, 2, MessageType.HEARTBEAT, { commit: 1n });
    settings(cut, { cut: [[1, 2]] });
    expect(sentencesAbout(cut, 2, 1)).toEqual(["The link S1 → S2 is cut."]);
    const paused = committed();
    paused.add(2, { case: "storePaused", value: {} });
    expect(sentencesAbout(paused, 2, 1)).toEqual(["S2 is paused."]);
    const leaderless = committed();
    leaderless.changeRole(1, Role.FOLLOWER, 2, { before: Role.LEADER, termBefore: 1 });
    expect(sentencesAbout(leaderless, 2, 1)).toEqual(["There is no leader that could tell it."]);
  });

  test("may be another one with the same index", () => {
    const script = committed();
    script.write(3, 6, [entry(1, 2, put("city", "Oslo"))], 1, 2);
    expect(sentencesAbout(script, 3, 1)).toEqual(["Another entry 1 is committed, of term 1. S3 will drop this one."]);
  });
});

test("the entry to explain is the first uncommitted one", () => {
  const script = led();
  expect(firstUncommitted(clusterAfter(script), 1)).toEqual({ storeId: 1, index: 1 });
  script.add(1, { case: "committed", value: { regionId: 1n, index: 1n, indexBefore: 0n } });
  expect(firstUncommitted(clusterAfter(script), 1)).toBeNull();
});

describe("which copies count", () => {
  test("a learner's copy does not count", () => {
    const script = led();
    const now = region(1, [1, 2, 3, [4, PeerRole.LEARNER]], { confVer: 2 });
    script.change(1, region(1, [1, 2, 3]), now, RegionChangeReason.CONF_CHANGE);
    script.add(4, { case: "storeAdded", value: { store: { id: 4n, up: true, peers: [{ region: now, peerId: 104n, firstIndex: 1n }] } } });
    script.write(4, 9, [kyoto], 1);
    script.sync(4, 9);
    expect(sentencesAbout(script, 1, 1).slice(0, 2)).toEqual(["Only S1 has it on disk; 2 of 3 voters must.", "S4 has it too, but is a learner, which does not count."]);
  });

  test("a joint configuration needs both majorities", () => {
    const script = led();
    const now = region(1, [1, [2, PeerRole.LEAVING_VOTER], [3, PeerRole.LEAVING_VOTER], [4, PeerRole.INCOMING_VOTER], [5, PeerRole.INCOMING_VOTER]], { confVer: 2 });
    script.change(1, region(1, [1, 2, 3]), now, RegionChangeReason.CONF_CHANGE);
    for (const id of [2, 3]) {
      script.write(id, 4 + id, [kyoto], 1);
      script.sync(id, 4 + id);
    }
    expect(sentencesAbout(script, 1, 1)).toEqual([
      "S4 and S5 are down.",
      "The members are changing, so a majority of both the old and the new voters is needed.",
      "Only S1 of the 3 new voters has it on disk; 2 must.",
    ]);
  });
});

describe("obstacles come first, and only if they prevent a majority", () => {
  test("cut links and paused stores", () => {
    const script = led(5);
    settings(script, { cut: [[1, 2], [3, 1]] });
    expect(sentencesAbout(script, 1, 1)).toEqual(["Only S1 has it on disk; 3 of 5 voters must.", "S1 will send it to S4 and S5 after the next heartbeat."]);
    script.add(4, { case: "storePaused", value: {} });
    expect(sentencesAbout(script, 1, 1)).toEqual(["The link S1 → S2 is cut.", "The link S3 → S1 is cut.", "S4 is paused.", "Only S1 has it on disk; 3 of 5 voters must."]);
  });

  test.each([
    [[2], "S2 has"],
    [[2, 3], "S2 and S3 have"],
  ])("a store without data of the region does not get it from an append: %j", (empty, who) => {
    const script = led();
    if (empty.length === 1) script.add(3, { case: "storeCrashed", value: {} });
    for (const id of empty) {
      const peers = id === 2 ? [{ regionId: 1n, uninitialized: true }] : [];
      script.add(id, { case: "storeStarted", value: { wiped: true, store: { id: BigInt(id), up: true, peers } } });
      script.send(10 + id, 1, id, MessageType.APPEND, { entryTerms: [1n] });
    }
    expect(sentencesAbout(script, 1, 1).at(-1)).toBe(`${who} no data of the region yet, and cannot take entries before that arrives.`);
  });

  test("a message that cannot arrive is not on its way", () => {
    const sent = () => {
      const script = led();
      script.send(10, 1, 2, MessageType.APPEND, { entryTerms: [1n] });
      script.send(11, 1, 3, MessageType.APPEND, { entryTerms: [1n] });
      return script;
    };
    const cut = sent();
    settings(cut, { cut: [[1, 2], [1, 3]] });
    expect(sentencesAbout(cut, 1, 1)[0]).toBe("The link S1 → S2 is cut.");
    const down = sent();
    down.add(2, { case: "storeCrashed", value: {} });
    expect(sentencesAbout(down, 1, 1).at(-1)).toBe("It reaches S3 in 19 ms.");
    const held = sent();
    held.add(0, { case: "messageHeld", value: { id: 10n, reason: HoldReason.USER } });
    expect(explain(held, 1, 1)?.messageIds).toEqual([11]);
  });

  test("filters", () => {
    const blockedBy = (type: MessageType, more: { from?: number; to?: number; action?: FilterAction } = {}) => {
      const script = led();
      settings(script, { filters: [{ type, ...more }] });
      return sentencesAbout(script, 1, 1)[0];
    };
    expect(blockedBy(MessageType.APPEND_RESPONSE)).toBe("A filter is in the way: append responses are lost.");
    expect(blockedBy(MessageType.APPEND, { from: 1 })).toBe("A filter is in the way: appends from S1 are lost.");
    expect(blockedBy(MessageType.UNSPECIFIED, { to: 1, action: FilterAction.HOLD })).toBe("A filter is in the way: messages to S1 are held.");
    // With one follower left, a majority is possible.
    expect(blockedBy(MessageType.APPEND_RESPONSE, { from: 2 })).toBe("Only S1 has it on disk; 2 of 3 voters must.");
  });
});
