import { create, type MessageInitShape } from "@bufbuild/protobuf";
import { describe, expect, test } from "vitest";
import { formatBytes } from "../../state/bytes";
import { entryFromProto } from "../../state/reducer/fromProto";
import { formatRequest } from "../../state/requests";
import { describeResponse, describeStore, messageDetail, messageTitle } from ".";
import { Outcome, type ErrorSchema } from "../../../pb/errorpb/v1/errorpb_pb";
import { PeerRole } from "../../../pb/metapb/v1/metapb_pb";
import { PeerChangeType, RaftCommandRequestSchema, RaftCommandResponseSchema, ReadMode } from "../../../pb/raftcmdpb/v1/raftcmdpb_pb";
import { LossReason, PeerOrigin, RegionChangeReason, Role } from "../../../pb/sessionpb/v1/event_pb";
import { MessageType } from "../../../pb/sessionpb/v1/fault_pb";
import { addLearner, addVoter, changePeers, demotePeer, promotePeer } from "../../actions/regionRequests";
import { formatCount, formatDuration, formatList } from "../format";
import { extendEventLog, startEventLog } from "../../eventLog/eventLog";
import { applyEvent } from "../../state/reducer/clusterReducer";
import { noCluster } from "../../state/state";
import { electLeader, entry, peerId, put, region, EventScript } from "../../../../tools/testing/eventScript";
import { describeEntry } from "./entries";
import { eventSentence } from "./events";

/** The sentences in the list of events. */
function transcript(script: EventScript): string[] {
  return extendEventLog(startEventLog(noCluster), script.events).events.map((e) => eventSentence(e));
}

describe("descriptions of events", () => {
  test("an election", () => {
    const script = new EventScript();
    electLeader(script);
    expect(transcript(script)).toEqual([
      "The run starts with 3 stores and seed 42",
      "S1 becomes candidate in term 1 and votes for itself",
      "S1 sends S2 a vote request: for term 1; the candidate's log ends at entry 0 of term 0",
      "S1 sends S3 a vote request: for term 1; the candidate's log ends at entry 0 of term 0",
      "S2 receives S1's vote request: for term 1; the candidate's log ends at entry 0 of term 0",
      "S2 moves to term 1 and votes for S1",
      "S2 sends S1 a vote response: vote granted in term 1",
      "S1 receives S2's vote response: vote granted in term 1",
      "S1 becomes leader of term 1 with votes from S1, S2",
    ]);
  });

  test("an entry from append to apply", () => {
    const script = new EventScript();
    script.write(2, 1, [entry(9, 4, put("city", "Kyoto"))], 9, 4);
    script.add(2, { case: "written", value: { writeId: 1n } });
    script.sync(2, 1);
    script.add(2, { case: "committed", value: { regionId: 1n, index: 9n, indexBefore: 8n } });
    script.add(2, { case: "applied", value: { regionId: 1n, index: 9n } });
    expect(transcript(script).slice(1)).toEqual([
      "S2 appends entry 9 of term 4: put city Kyoto",
      "S2's disk has finished a write, which a crash before the sync would lose",
      "S2's disk has synced: entries up to 9 are durable",
      "S2 learns that entry 9 is committed",
      "S2 applies entry 9: put city Kyoto",
    ]);
  });

  test("a store applies the entry that replaces its own", () => {
    const script = new EventScript();
    script.write(1, 1, [entry(8, 1, put("x", "old"))], 8);
    script.write(2, 2, [entry(8, 2, put("x", "new"))], 8, 2);
    const apply = (store: number, term: bigint) => script.add(store, { case: "applied", value: { regionId: 1n, index: 8n, term } });
    apply(2, 2n);
    // S1 applies it in the same step in which it hands it to its disk.
    apply(1, 2n);
    script.write(1, 3, [entry(8, 2, put("x", "new"))], 8, 2);
    expect(transcript(script).slice(3, 5)).toEqual(["S2 applies entry 8: put x new", "S1 applies entry 8 in the same batch that appends it: put x new"]);
  });

  test("a store applies an entry that no log has any longer, while its own has another", () => {
    const script = new EventScript();
    script.write(1, 1, [entry(8, 1, put("x", "old"))], 8);
    script.add(1, { case: "applied", value: { regionId: 1n, index: 8n, term: 3n } });
    script.add(1, { case: "applied", value: { regionId: 1n, index: 8n, term: 3n, refused: "the region has changed" } });
    expect(transcript(script).slice(2)).toEqual([
      "S1 applies entry 8 in the same batch that appends it",
      "S1 applies entry 8 in the same batch that appends it (no change: the region has changed)",
    ]);
  });

  test("a sync names the entries of each region", () => {
    const script = new EventScript();
    const first = region(1, [1, 2, 3], { end: "m" });
    const second = region(2, [1, 2, 3], { start: "m" });
    script.add(1, { case: "peerCreated", value: { peer: { region: second, peerId: 201n, firstIndex: 1n }, origin: PeerOrigin.SPLIT, parentRegionId: 1n } });
    script.change(1, region(1, [1, 2, 3]), first, RegionChangeReason.SPLIT);
    script.add(1, {
      case: "writeStarted",
      value: {
        writeId: 7n,
        mustSync: true,
        peers: [
          { regionId: 1n, firstIndex: 4n, lastIndex: 4n, entries: [entry(4, 1)] },
          { regionId: 2n, firstIndex: 9n, lastIndex: 9n, entries: [entry(9, 1)] },
        ],
      },
    });
    script.sync(1, 7);
    expect(transcript(script).at(-1)).toBe("S1's disk has synced: entries up to 4 of region 1 and entries up to 9 of region 2 are durable");
  });

  test("events that a live cluster left out, and messages that it lost", () => {
    const script = new EventScript();
    script.send(1, 1, 2, MessageType.APPEND);
    script.send(2, 1, 3, MessageType.APPEND);
    script.add(1, { case: "messageLost", value: { id: 1n, reason: LossReason.UNSENT, detail: "the queue is full" } });
    script.add(3, { case: "messageLost", value: { id: 2n, reason: LossReason.UNCONFIRMED } });
    script.add(2, { case: "storeStateReported", value: { eventsLeftOut: 1234n, reason: "more than 2000 events a second" } });
    script.add(3, { case: "storeStateReported", value: {} });
    script.add(3, { case: "storeStateReported", value: { store: { id: 3n }, reason: "its device was closed" } });
    expect(transcript(script).slice(3)).toEqual([
      "The append S1 → S2 was not sent: the queue is full",
      "The append S1 → S3 is considered lost: its arrival was not confirmed",
      "1,234 events were not shown (more than 2000 events a second); the current state of S2 is shown instead",
      "The current state of S3 is shown",
      "S3 is shown as down (its device was closed)",
    ]);
  });

  test("faults", () => {
    const script = new EventScript();
    script.send(1, 1, 2, MessageType.APPEND, { index: 3n, entryTerms: [1n, 1n], commit: 3n });
    script.add(2, { case: "messageLost", value: { id: 1n, reason: LossReason.STORE_DOWN } });
    script.add(2, { case: "storeCrashed", value: { batchesLost: 1, bytesLost: 2048 } });
    script.add(3, { case: "timedOut", value: { regionId: 1n } });
    script.add(0, { case: "settingsChanged", value: { network: { latencyMicros: 20_000n, jitterMicros: 5000n, lossPpm: 25_000 } } });
    script.add(0, { case: "violation", value: { check: "log matching", message: "entry 3 differs" } });
    expect(transcript(script).slice(1)).toEqual([
      "S1 sends S2 an append: entries 4 to 5 of term 1, commit 3",
      "The append S1 → S2 is lost: S2 is down",
      "S2 crashes; 1 unsynced batch (2 KiB) is lost",
      "S3's election timer is fired manually",
      "The network changes: latency 20 ms ± 5 ms, loss 2.5%",
      "Violation of log matching: entry 3 differs",
    ]);
  });

  test("a leader steps down", () => {
    const script = new EventScript();
    electLeader(script);
    script.changeRole(1, Role.FOLLOWER, 2, { before: Role.LEADER, termBefore: 1, leader: 3 });
    expect(transcript(script).at(-1)).toBe("S1 steps down to follower in term 2, with S3 as leader");
  });
});

test("a membership change has the user's own verb, in a log entry too", () => {
  const change = (index: number, type: PeerChangeType, id: bigint) =>
    describeEntry(entryFromProto(entry(index, 1, create(RaftCommandRequestSchema, { admin: { request: { case: "changePeers", value: { changes: [{ type, peer: { storeId: 4n, id } }] } } } }))));
  expect(formatRequest(changePeers([promotePeer(4)]))).toBe("promote S4");
  expect(formatRequest(changePeers([demotePeer(4)]))).toBe("demote S4");
  expect(formatRequest(changePeers([addVoter(4), addLearner(5)]))).toBe("change add S4 add learner S5");
  // Stores give ids only to new peers.
  expect(change(5, PeerChangeType.ADD_VOTER, 0n)).toBe("promote S4");
  expect(change(6, PeerChangeType.ADD_VOTER, 201n)).toBe("add S4");
});

test("a store is described by its role, term and state", () => {
  const script = new EventScript();
  electLeader(script);
  const cluster = script.events.reduce(applyEvent, noCluster);
  expect(describeStore(cluster.stores[0], 1)).toBe("S1, leader, term 1");
  expect(describeStore({ ...cluster.stores[0], up: false }, 1)).toBe("S1, down, term 1");
});

test("a message is described with its sender and receiver", () => {
  const script = new EventScript();
  script.send(1, 1, 2, MessageType.APPEND_RESPONSE, { reject: true, index: 5n, rejectHint: 2n });
  const cluster = script.events.reduce(applyEvent, noCluster);
  const [m] = cluster.messages;
  expect(`${messageTitle(m)}: ${messageDetail(m)}`).toBe(
    "append response S1 → S2: rejected: entry 5 is missing or different; the log can match up to entry 2",
  );
});

describe("descriptions of responses", () => {
  const answer = (init: Parameters<typeof create<typeof RaftCommandResponseSchema>>[1]) =>
    describeResponse(create(RaftCommandResponseSchema, init), new Map([[Number(peerId(3)), 3]]));
  const bytes = (text: string) => new TextEncoder().encode(text);

  test("values", () => {
    expect(answer({ responses: [{ response: { case: "put", value: {} } }] }).text).toBe("ok");
    expect(answer({ responses: [{ response: { case: "get", value: { found: true, value: bytes("Go") } } }] }).text).toBe("Go");
    expect(answer({ responses: [{ response: { case: "get", value: {} } }] }).text).toBe("not found");
    expect(
      answer({
        responses: [{ response: { case: "scan", value: { pairs: [{ key: bytes("a"), value: bytes("1") }], more: true } } }],
      }).text,
    ).toBe("a = 1, …");
  });

  test("errors name the leader and whether the command may still be applied", () => {
    const notLeader = answer({
      header: { error: { outcome: Outcome.NOT_APPLIED, reason: { case: "notLeader", value: { leader: { id: peerId(3) } } } } },
    });
    expect(notLeader).toMatchObject({ tone: "bad", text: "not leader → S3", leader: 3 });
    const timeout = answer({
      header: { error: { outcome: Outcome.MAY_APPLY, reason: { case: "timeout", value: { waitedMicros: 5_000_000n } } } },
    });
    expect(timeout).toMatchObject({ tone: "unsure", text: "no response in 5 s: outcome unknown", leader: 0 });
  });

  test("a read names its mode and the entry it was served at", () => {
    const get = { responses: [{ response: { case: "get" as const, value: { found: true, value: bytes("Go") } } }] };
    const read = (readMode: ReadMode) => answer({ ...get, header: { readMode, index: 12n } }).readDetail;
    expect([ReadMode.READ_INDEX, ReadMode.LEASE, ReadMode.STALE, ReadMode.LOG].map(read)).toEqual([
      "read at entry 12, the leader was confirmed by a quorum",
      "read at entry 12, within the lease",
      "read at entry 12, may be out of date",
      "read at entry 12, through the log",
    ]);
  });

  test("a read from the only voter does not claim that others confirmed it", () => {
    const read = (index: bigint) => answer({ header: { readMode: ReadMode.READ_INDEX, soleVoter: true, index }, responses: [{ response: { case: "seek", value: {} } }] }).readDetail;
    expect(read(12n)).toBe("read at entry 12, the leader was the only voter and asked nobody");
    expect(read(0n)).toBe("read region by region, each leader was its region's only voter and asked nobody");
  });

  test("a seek or scan says which region it covers, unless it covers all", () => {
    const pairs = [{ key: bytes("a"), value: bytes("x y") }];
    const scan = (regionId: bigint, more = false) => answer({ header: { regionId }, responses: [{ response: { case: "scan", value: { pairs, more } } }] }).text;
    const seek = (regionId: bigint) => answer({ header: { regionId }, responses: [{ response: { case: "seek", value: {} } }] }).text;
    expect([scan(0n), scan(2n), scan(2n, true)]).toEqual(['a = "x y"', 'a = "x y" (all in region 2)', 'a = "x y", …']);
    expect([seek(0n), seek(2n)]).toEqual(["no key there or after", "no key there or after in region 2"]);
    const read = answer({ header: { readMode: ReadMode.READ_INDEX }, responses: [{ response: { case: "scan", value: { pairs } } }] });
    expect(read.readDetail).toBe("read region by region, each leader was confirmed by a quorum");
  });

  test("a store's status says what it knows itself", () => {
    const status = (value: object) => answer({ header: { regionId: 2n }, status: value }).text;
    const detail = { term: 3n, firstIndex: 1n, lastIndex: 12n, commit: 11n, applied: 10n };
    const leader = { id: peerId(3), storeId: 3n };
    expect(status({ peer: { id: peerId(2), storeId: 2n }, leader, detail })).toBe("S2: leader S3, term 3, log 1 … 12, committed 11, applied 10");
    expect(status({ peer: { id: peerId(4), storeId: 4n, role: PeerRole.LEARNER }, detail })).toBe("S4, a learner: no known leader, term 3, log 1 … 12, committed 11, applied 10");
    expect(status({ peer: { id: peerId(4), storeId: 4n } })).toBe("S4 waits for its first snapshot of region 2");
    expect(status({ peer: { storeId: 5n } })).toBe("S5 has no peer of region 2");
  });

  test("a client that gave up without a leader says that nothing was done", () => {
    const message = "region 1 had no leader for 5000 ms, so nothing was done";
    const gaveUp = answer({ header: { error: { message, outcome: Outcome.NOT_APPLIED, reason: { case: "timeout", value: { waitedMicros: 5_000_000n } } } } });
    expect(gaveUp).toMatchObject({ tone: "bad", text: message });
  });

  test("region errors name the region that has the key", () => {
    const error = (reason: MessageInitShape<typeof ErrorSchema>["reason"]) =>
      answer({ header: { error: { outcome: Outcome.NOT_APPLIED, reason } } });
    const right = { id: 2n, startKey: bytes("m") };
    expect(error({ case: "keyNotInRegion", value: { key: bytes("z"), regionId: 1n, endKey: bytes("m"), rightRegion: right } })).toMatchObject({
      text: "z is not in region 1 (up to m); region 2 has it",
      region: 2,
    });
    expect(error({ case: "confChangePending", value: { joint: true } }).text).toBe("the configuration is joint: leave it first");
    expect(error({ case: "compactionRefused", value: { compactIndex: 99n, firstIndex: 5n, appliedIndex: 40n } }).text).toBe(
      "entry 99 cannot be compacted: entries 5 to 40 can be",
    );
    expect(error({ case: "quorumAtRisk", value: { voters: 2, silent: [{ storeId: 3n }] } }).text).toBe(
      "refused: the leader has not recently heard from S3, so the remaining 2 voters might have no quorum. To change the members anyway, use --force",
    );
    expect(error({ case: "splitKeyRefused", value: { splitKey: bytes("a"), startKey: bytes("m") } }).text).toBe(
      "cannot split at a: it must lie inside the region (from m on), after its first key",
    );
  });

  test("a failed condition names the actual value", () => {
    expect(answer({ compareFailed: { key: bytes("city"), found: true, value: bytes("Oslo") } }).text).toBe(
      "condition failed: city is Oslo; nothing changed",
    );
  });
});

test("formats of bytes, times and counts", () => {
  expect(formatBytes(new Uint8Array([0xff, 0]))).toBe(String.raw`$'\xff\x00'`);
  expect(formatBytes(new TextEncoder().encode("京都"))).toBe("京都");
  expect([formatDuration(300), formatDuration(2500), formatDuration(41_000), formatDuration(1_200_000)]).toEqual([
    "300 µs",
    "2.5 ms",
    "41 ms",
    "1.2 s",
  ]);
  expect([formatCount(999), formatCount(1284), formatCount(1234567)]).toEqual(["999", "1,284", "1,234,567"]);
  expect(formatList(["S1", "S2", "S3"])).toBe("S1, S2 and S3");
});
