import { create, equals, type MessageInitShape } from "@bufbuild/protobuf";
import { describe, expect, test } from "vitest";
import { HoldReason, KeyframeSchema, LossReason, MessageSchema } from "../../pb/sessionpb/v1/event_pb";
import { CrashDurability, CrashMoment, DiskFault, FilterAction, MessageType } from "../../pb/sessionpb/v1/fault_pb";
import { ActionSchema } from "../../pb/sessionpb/v1/run_pb";
import { FrameSchema } from "../../pb/sessionpb/v1/session_pb";
import { localMicros, skewMicros } from "../state/clock";
import { describeFilter, describePartition } from "../words/describe";
import { extendEventLog, startEventLog } from "../eventLog/eventLog";
import { applyFrame, noSessionState } from "../eventLog/sessionState";
import { changedLinks, findPartition, type LinkState } from "../state/linkState";
import { positionOnLink } from "../state/messagePosition";
import { applyEvent, clusterFromKeyframe } from "../state/reducer/clusterReducer";
import { noCluster, type Cluster } from "../state/state";
import { keyframe, message, EventScript } from "../../../tools/testing/eventScript";
import { eventSentence } from "../words/describe/events";
import { listActiveFaults } from "./activeFaults";
import { heal, releaseMessage, resumeStore, setClock, setLinks } from "./builders";

function clusterAfter(script: EventScript): Cluster {
  return script.events.reduce(applyEvent, noCluster);
}

function transcript(script: EventScript): string[] {
  return extendEventLog(startEventLog(noCluster), script.events).events.map((e) => eventSentence(e)).slice(1);
}

const link = (from: number, to: number, more: object = { cut: true }) => ({ fromStore: BigInt(from), toStore: BigInt(to), ...more });
const settings = (value: object) => ({ case: "settingsChanged", value }) as const;

describe("position of a message", () => {
  test("a held message stays where it is, and continues from there when released", () => {
    const script = new EventScript();
    script.send(1, 1, 2, MessageType.APPEND, { sentMicros: 2000n, dueMicros: 6000n });
    script.add(0, { case: "messageHeld", value: { id: 1n, reason: HoldReason.USER } });
    let [m] = clusterAfter(script).messages;
    expect([m.holdReason, positionOnLink(m, 3000), positionOnLink(m, 900_000)]).toEqual([HoldReason.USER, 0.25, 0.25]);
    script.add(0, { case: "messageRescheduled", value: { id: 1n, dueMicros: 7000n } });
    [m] = clusterAfter(script).messages;
    expect([m.holdReason, m.dueMicros, positionOnLink(m, 4000), positionOnLink(m, 7000)]).toEqual([HoldReason.UNSPECIFIED, 7000, 0.25, 1]);
    expect(positionOnLink(m, 5500)).toBeCloseTo(0.625);
  });

  test("a message from a keyframe takes its path from the event log", () => {
    const script = new EventScript();
    script.send(1, 1, 2, MessageType.APPEND, { sentMicros: 2000n, dueMicros: 6000n });
    script.add(0, { case: "messageHeld", value: { id: 1n, reason: HoldReason.USER } });
    script.add(0, { case: "messageRescheduled", value: { id: 1n, dueMicros: 8000n } });
    const status = { branchId: 1 };
    const forth = applyFrame(noSessionState, create(FrameSchema, { events: script.events, status }), true);
    const state = (seq: number, more: MessageInitShape<typeof MessageSchema>) =>
      create(KeyframeSchema, { ...keyframe(seq), seq: BigInt(seq), messages: [message(1, 1, 2, MessageType.APPEND, 2000, more)] });
    // Back to where it was held, then to where it was on its way again.
    const back = applyFrame(forth, create(FrameSchema, { keyframe: state(3, { held: HoldReason.USER, dueMicros: 6000n }), status }), false);
    expect(positionOnLink(back.cluster.messages[0], 99_000)).toBe(0.25);
    const on = applyFrame(back, create(FrameSchema, { keyframe: state(4, { dueMicros: 8000n }), status }), false);
    expect(on.cluster.messages).toEqual(forth.cluster.messages);
  });

  test("a held message without logged events is placed according to its hold reason", () => {
    const at = (held: HoldReason) =>
      positionOnLink(clusterFromKeyframe(create(KeyframeSchema, { ...keyframe(9), messages: [message(1, 1, 2, MessageType.APPEND, 0, { held })] })).messages[0], 9000);
    expect([HoldReason.FILTER, HoldReason.USER, HoldReason.CLOGGED, HoldReason.PAUSED].map(at)).toEqual([0, 0.5, 1, 1]);
  });

  test("holding and releasing a message is described in one sentence each", () => {
    const script = new EventScript();
    script.send(1, 1, 2, MessageType.APPEND, { dueMicros: 20_000n });
    script.add(0, { case: "messageHeld", value: { id: 1n, reason: HoldReason.USER } });
    script.add(0, { case: "messageRescheduled", value: { id: 1n, dueMicros: 30_000n } });
    script.add(0, { case: "messageRescheduled", value: { id: 1n, dueMicros: 40_000n } });
    script.send(2, 1, 2, MessageType.APPEND, { copyOf: 1n });
    script.add(0, { case: "messageHeld", value: { id: 2n, reason: HoldReason.CLOGGED } });
    script.add(0, { case: "messageHeld", value: { id: 1n, reason: HoldReason.PAUSED } });
    script.add(2, { case: "messageLost", value: { id: 1n, reason: LossReason.CUT } });
    script.add(2, { case: "messageLost", value: { id: 2n, reason: LossReason.FILTER } });
    expect(transcript(script).slice(1)).toEqual([
      "The append S1 → S2 is held manually",
      "The append S1 → S2 is released and arrives in 26 ms",
      "The append S1 → S2 is delayed: it arrives in 35 ms",
      "A copy of the append S1 → S2 is sent: term 1",
      "The append S1 → S2 waits: the link S1 → S2 is clogged",
      "The append S1 → S2 waits: S2 is paused",
      "The append S1 → S2 is lost: the link S1 → S2 is cut",
      "The append S1 → S2 is lost because of a filter",
    ]);
  });
});

describe("faults of a store", () => {
  test("fault events change the store's state and have descriptions", () => {
    const script = new EventScript();
    script.add(2, { case: "storePaused", value: {} });
    script.add(2, { case: "faultScheduled", value: { diskFault: DiskFault.FULL } });
    script.add(2, { case: "faultScheduled", value: { diskFault: DiskFault.FULL, crashMoment: CrashMoment.BEFORE_SYNC, crashDurability: CrashDurability.SOME } });
    let [, store] = clusterAfter(script).stores;
    expect([store.paused, store.diskFault, store.crashMoment, store.crashDurability]).toEqual([true, DiskFault.FULL, CrashMoment.BEFORE_SYNC, CrashDurability.SOME]);
    script.add(2, { case: "storeResumed", value: {} });
    script.add(2, { case: "faultScheduled", value: {} });
    script.add(2, { case: "storeCrashed", value: { batchesLost: 1, bytesLost: 64, batchesKept: 2, durability: CrashDurability.ALL_BUT_TORN } });
    script.add(2, { case: "storeStarted", value: { wiped: true } });
    script.add(2, { case: "diskCorrupted", value: { regionId: 1n, key: new TextEncoder().encode("city") } });
    [, store] = clusterAfter(script).stores;
    expect([store.paused, store.diskFault, store.crashMoment]).toEqual([false, DiskFault.UNSPECIFIED, CrashMoment.UNSPECIFIED]);
    expect(transcript(script)).toEqual([
      "S2 is paused: it does not tick, receive or send",
      "S2's disk is full: every write fails",
      "S2 will crash after its next batch is written and before it is synced; some unsynced writes will survive",
      "S2 is resumed",
      "S2's disk is repaired; S2 will no longer crash before its next sync",
      "S2 crashes; 1 unsynced batch (64 B) is lost, having been written only in part; 2 unsynced batches survive",
      "S2 restarts with an empty disk: it has lost every vote and every entry that it acknowledged",
      "A byte of city's value on S2's disk changes without an error",
    ]);
  });

  test("a clock continues from the time it was set to", () => {
    const script = new EventScript();
    script.add(2, { case: "clockSet", value: { clock: { ratePpm: 2_000_000 }, jumpMicros: 5_000_000n, localMicros: 5_002_000n } });
    script.add(2, { case: "clockSet", value: { clock: { tickJitterMicros: 30_000n }, localMicros: 5_004_000n } });
    expect(transcript(script)).toEqual([
      "S2's clock jumps 5 s ahead; its clock runs at 2×; it is 5 s ahead",
      "S2's clock ticks late by up to 30 ms; it is 5 s ahead",
    ]);
    const { clock } = clusterAfter(new EventScript()).stores[0];
    expect([localMicros(clock, 9000), skewMicros(clock, 9000)]).toEqual([9000, 0]);
    const set = script.events.slice(0, 2).reduce(applyEvent, noCluster).stores[1].clock;
    expect(skewMicros(set, 102_000)).toBe(5_100_000);
  });

  test("a keyframe restores scheduled faults and clocks", () => {
    const frame = keyframe(40);
    frame.config!.clocks = [{ $typeName: "sessionpb.v1.StoreClock", storeId: 2n, clock: { $typeName: "sessionpb.v1.Clock", ratePpm: 500_000, tickJitterMicros: 0n } }];
    Object.assign(frame.stores[1], { paused: true, diskFault: DiskFault.SYNC_ERROR, crashMoment: CrashMoment.BEFORE_SYNC, localMicros: 20_000n });
    const [one, two] = clusterFromKeyframe(frame).stores;
    expect([two.paused, two.diskFault, two.crashMoment]).toEqual([true, DiskFault.SYNC_ERROR, CrashMoment.BEFORE_SYNC]);
    expect([two.clock.ratePpm, skewMicros(two.clock, 60_000)]).toEqual([500_000, -30_000]);
    expect(skewMicros(one.clock, 60_000)).toBe(0);
  });
});

describe("partitions from cut links", () => {
  const cuts = (...pairs: readonly (readonly [number, number])[]): readonly LinkState[] =>
    changedLinks(pairs.map(([a, b]) => ({ $typeName: "sessionpb.v1.Link", fromStore: BigInt(a), toStore: BigInt(b), cut: true, clogged: false })));
  const between = (left: number[], right: number[]) => left.flatMap((a) => right.flatMap((b) => [[a, b], [b, a]] as [number, number][]));
  const words = (pairs: readonly (readonly [number, number])[], stores = 5) => {
    const split = findPartition(cuts(...pairs), Array.from({ length: stores }, (_, i) => i + 1));
    return split ? describePartition(split) : null;
  };

  test("cut links that form a known kind of partition are recognised", () => {
    expect(words(between([1, 2], [3, 4, 5]))).toBe("partition: S1, S2 | S3, S4, S5");
    expect(words([...between([1, 2], [3, 4, 5]), ...between([3], [4, 5])])).toBe("partition: S1, S2 | S3 | S4, S5");
    expect(words([[1, 2], [1, 3], [1, 4], [1, 5]])).toBe("S1 receives messages from the others, but cannot send to them");
    expect(words([...between([1], [3, 4]), ...between([2], [4, 5]), ...between([3], [5])])).toBe(
      "ring: each store reaches only its two neighbours (S1 – S2 – S3 – S4 – S5)",
    );
    expect(words(between([1, 2], [4, 5]))).toBe("S3 connects the sides S1, S2 | S4, S5");
  });

  test("cut links that form no known kind of partition return null", () => {
    expect(words([])).toBeNull();
    expect(words(between([1], [2]))).toBeNull();
    expect(words([[1, 2], [2, 3]])).toBeNull();
  });

  test("a change of links is described by what is different", () => {
    const script = new EventScript(5);
    const base = { network: { latencyMicros: 20_000n }, disk: { fsyncMicros: 4000n } };
    script.add(0, settings({ ...base, links: [link(1, 2)] }));
    script.add(0, settings({ ...base, links: [link(1, 2), link(2, 1)] }));
    script.add(0, settings({ ...base, links: [link(1, 2, { clogged: true }), link(2, 3, { network: { latencyMicros: 50_000n, lossPpm: 200_000 } })] }));
    script.add(0, settings({ ...base, links: between([1, 2], [3, 4, 5]).map(([a, b]) => link(a, b)) }));
    script.add(0, settings({ ...base, links: [] }));
    script.add(0, settings({ ...base, filters: [{ type: MessageType.APPEND_RESPONSE, fromStore: 2n, action: FilterAction.DROP }] }));
    script.add(0, settings({ ...base, disks: [{ storeId: 2n, disk: { writeMicros: 1000n, fsyncMicros: 200_000n } }] }));
    expect(transcript(script)).toEqual([
      "The network changes: S1 → S2 is cut",
      "The network changes: S2 → S1 is cut",
      "The network changes: S1 → S2 is clogged; S2 → S3 has latency 50 ms ± 0 µs, loss 20%; S2 → S1 is repaired",
      "The network changes: partition: S1, S2 | S3, S4, S5",
      "The network changes: all links are repaired",
      "The network changes: append responses from S2 are lost",
      "The network changes: all filters are removed. Disk speed changes: S2's disk: write 1 ms, fsync 200 ms",
    ]);
  });

  test("a filter is described by type, sender, receiver and action", () => {
    const words = (init: object) => describeFilter({ $typeName: "sessionpb.v1.Filter", fromStore: 0n, toStore: 0n, type: 0, regionId: 0n, action: 0, delayMicros: 0n, ...init });
    expect(words({ action: FilterAction.HOLD })).toBe("all messages are held");
    expect(words({ type: MessageType.VOTE, toStore: 3n, regionId: 2n, action: FilterAction.DELAY, delayMicros: 500_000n })).toBe(
      "vote requests of region 2 to S3 are delayed by 500 ms",
    );
  });
});

describe("active faults", () => {
  const same = (a: ReturnType<typeof heal>, b: ReturnType<typeof heal>) => equals(ActionSchema, a, b);

  test("a healthy cluster has none", () => expect(listActiveFaults(clusterAfter(new EventScript()), 9_000_000)).toEqual([]));

  test("each fault is listed with the actions that repair it", () => {
    const script = new EventScript();
    script.add(0, settings({ network: { latencyMicros: 20_000n }, links: [link(1, 2), link(3, 1, { clogged: true })] }));
    script.send(1, 1, 2, MessageType.APPEND);
    script.add(0, { case: "messageHeld", value: { id: 1n, reason: HoldReason.USER } });
    script.add(2, { case: "storePaused", value: {} });
    script.add(3, { case: "clockSet", value: { clock: { ratePpm: 2_000_000 }, localMicros: 2_006_000n } });
    const faults = listActiveFaults(clusterAfter(script), 6000);
    expect(faults.map((f) => `${f.description} · ${f.repairLabel}`)).toEqual([
      "S2 receives nothing from S1: S1 → S2 is cut · Repair",
      "S3 → S1 is clogged: messages wait until it is repaired · Repair",
      "One message is held · Release",
      "S2 is paused · Resume",
      "S3's clock runs at 2× and is 2 s ahead · Correct",
    ]);
    expect(same(faults[0].actions[0], setLinks([link(1, 2, {})]))).toBe(true);
    expect(same(faults[2].actions[0], releaseMessage(1))).toBe(true);
    expect(same(faults[3].actions[0], resumeStore(2))).toBe(true);
    expect(same(faults[4].actions[0], setClock(3, {}, -2_000_000))).toBe(true);
  });

  test("a partition is listed as one fault and repaired as a whole", () => {
    const script = new EventScript(5);
    const links = [1, 2].flatMap((a) => [3, 4, 5].flatMap((b) => [link(a, b), link(b, a)]));
    script.add(0, settings({ links }));
    const faults = listActiveFaults(clusterAfter(script), 0);
    expect(faults.map((f) => f.description)).toEqual(["Partition: S1, S2 | S3, S4, S5"]);
    expect(same(faults[0].actions[0], setLinks(links.map((l) => ({ ...l, cut: false }))))).toBe(true);
  });
});
