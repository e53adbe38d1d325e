import { describe, expect, test } from "vitest";
import { PeerRole } from "../../../pb/metapb/v1/metapb_pb";
import { PeerOrigin, RegionChangeReason, Role, SnapshotStage } from "../../../pb/sessionpb/v1/event_pb";
import { memberActions, regionActions } from "../../command/menus";
import { parseCommand } from "../../command/parseCommand";
import { eventSentence } from "../../words/describe/events";
import { describeKeyRange } from "../../words/describe/names";
import { encodeText } from "../bytes";
import { routeCommand } from "../commandRouting";
import { describeMembers, describeStore } from "../../words/describe";
import { extendEventLog, roleSpanKey, startEventLog } from "../../eventLog/eventLog";
import { hasQuorum, isJoint, learners, majorities, displayRole, voters, votersOld } from "../members";
import { findLeader, messagesOfRegion, findPeer, findRegionByKey, listRegions, findSnapshotTo } from "../regions";
import { noCluster, type Cluster } from "../state";
import { electLeader, entry, put, region, EventScript } from "../../../../tools/testing/eventScript";
import { applyEvent } from "./clusterReducer";

const clusterAfter = (script: EventScript): Cluster => script.events.reduce(applyEvent, noCluster);
const words = (script: EventScript) => extendEventLog(startEventLog(noCluster), script.events).events.map((e) => eventSentence(e));
const one = region(1, [1, 2, 3]);
const left = region(1, [1, 2, 3], { end: "m", version: 2 });
const right = region(2, [1, 2, 3], { start: "m", version: 2 });

function key(k: string, revision: number) {
  return { key: encodeText(k), value: encodeText(k), valueSizeBytes: 1, revision: BigInt(revision) };
}

/** S1 leads, has three keys, and has split the region at m. */
function splitScript(): EventScript {
  const script = new EventScript();
  electLeader(script);
  script.add(1, { case: "applied", value: { regionId: 1n, index: 4n, changes: [key("a", 2), key("m", 3), key("z", 4)] } });
  script.change(1, one, left, RegionChangeReason.SPLIT, 5);
  script.add(1, {
    case: "peerCreated",
    value: {
      origin: PeerOrigin.SPLIT,
      parentRegionId: 1n,
      peer: { region: right, peerId: 201n, term: 2n, firstIndex: 2n, lastIndex: 1n, keys: [key("m", 3), key("z", 4)], keysTotal: 2n },
    },
  });
  return script;
}

describe("a split", () => {
  test("moves the keys from the split key on to the new region", () => {
    const [store] = clusterAfter(splitScript()).stores;
    expect(store.peers.map((p) => [p.regionId, p.keys.map((k) => k.key), p.keysTotal])).toEqual([
      [1, ["a"], 1],
      [2, ["m", "z"], 2],
    ]);
    expect(store.peers[1].entries).toEqual([]);
  });

  test("takes effect on each store when that store applies it", () => {
    expect(words(splitScript()).slice(-2)).toEqual([
      "S1 splits region 1 at m (entry 5): it keeps the keys up to m",
      "S1 creates a peer of the new region 2 (from m on), which was split from region 1",
    ]);
  });

  test("results in two regions in key order, and each key belongs to one", () => {
    const cluster = clusterAfter(splitScript());
    const regions = listRegions(cluster);
    expect(regions.map((r) => [r.id, describeKeyRange(r.region), r.leader?.storeId])).toEqual([
      [1, "up to m", 1],
      [2, "from m on", undefined],
    ]);
    expect(["l", "m", "n"].map((k) => findRegionByKey(regions, encodeText(k))?.id)).toEqual([1, 2, 2]);
  });

  test("keeps the old range on a store that has not applied it, while the newer epoch wins", () => {
    const cluster = clusterAfter(splitScript());
    expect(describeKeyRange(findPeer(cluster.stores[1], 1)!.region)).toBe("all keys");
    expect(describeKeyRange(listRegions(cluster)[0].region)).toBe("up to m");
  });

  test("routes a command to the leader of the region that holds its key", () => {
    const cluster = clusterAfter(splitScript());
    const regions = listRegions(cluster);
    const limits = { storeIds: [1, 2, 3], regionIds: [1, 2], regionSelected: 1, storesMax: 5, keyBytesMax: 99, valueBytesMax: 99, requestsMax: 9, clientsMax: 9 };
    const at = (line: string) => {
      const parsed = parseCommand(line, limits);
      return parsed.kind === "propose" ? routeCommand(cluster, regions, parsed.request, parsed.regionId, 1) : null;
    };
    expect(at("put b 1")).toEqual({ regionId: 1, storeId: 1 });
    expect(at("put z 1")?.regionId).toBe(2);
    expect(at("#1 get z")?.regionId).toBe(1);
    expect(at("split q")?.regionId).toBe(2);
    expect(at("compact")?.regionId).toBe(1);
  });

  test("separates the messages of the two regions", () => {
    const script = splitScript();
    script.send(50, 1, 2, 1, { regionId: 2n });
    script.send(51, 1, 2, 1);
    const cluster = clusterAfter(script);
    expect(messagesOfRegion(cluster, 2).map((m) => m.id)).toEqual([50]);
    expect(messagesOfRegion(cluster, 1).map((m) => m.id)).not.toContain(50);
  });
});

const learning = region(1, [1, 2, 3, [4, PeerRole.LEARNER]], { confVer: 2 });
const joint = region(1, [1, [2, PeerRole.LEAVING_VOTER], 3, [4, PeerRole.INCOMING_VOTER]], { confVer: 3 });

function joining(): EventScript {
  const script = new EventScript();
  electLeader(script);
  script.add(4, { case: "storeAdded", value: { store: { id: 4n, up: true } } });
  script.change(1, one, learning, RegionChangeReason.CONF_CHANGE, 2);
  return script;
}

describe("membership", () => {
  test("a new store has no peer at first, then an uninitialized one, then a learner", () => {
    const script = joining();
    const named = () => describeStore(clusterAfter(script).stores[3], 1);
    expect(named()).toBe("S4, no peer of region 1");
    script.add(4, {
      case: "peerCreated",
      value: { origin: PeerOrigin.MESSAGE, peer: { region: { id: 1n }, peerId: 104n, uninitialized: true } },
    });
    expect(named()).toBe("S4, waits for a snapshot");
    script.add(4, {
      case: "snapshotRestored",
      value: { peer: { region: learning, peerId: 104n, term: 1n, applied: 9n, lastIndex: 9n, firstIndex: 10n, keysTotal: 3n } },
    });
    expect(named()).toBe("S4, learner, term 1");
    expect(words(script).slice(-4)).toEqual([
      "S4 joins the cluster without any peers",
      "S1 changes the members of region 1 (entry 2): S4 joins as a learner",
      "S4 creates a peer of region 1, which waits for a snapshot",
      "S4 applies the snapshot of region 1 at entry 9: 3 keys",
    ]);
    const spans = extendEventLog(startEventLog(noCluster), script.events).roleSpans.get(roleSpanKey(4, 1))!;
    expect(spans.map((s) => [s.waiting, s.learner, s.toSeq === null])).toEqual([
      [true, false, false],
      [false, true, true],
    ]);
  });

  test("a joint configuration needs a majority of both halves", () => {
    const script = joining();
    script.change(1, learning, joint, RegionChangeReason.CONF_CHANGE, 3);
    const now = listRegions(clusterAfter(script))[0].region;
    expect([isJoint(now), votersOld(now), voters(now), learners(now)]).toEqual([true, [1, 2, 3], [1, 3, 4], []]);
    expect(describeMembers(now)).toBe("joint: old S1, S2, S3, new S1, S3, S4");
    expect(hasQuorum(majorities(now, [1, 2]))).toBe(false);
    expect(hasQuorum(majorities(now, [1, 3]))).toBe(true);
    expect(words(script).at(-1)).toBe(
      "S1 changes the members of region 1 (entry 3): the configuration is now joint: old S1, S2, S3, new S1, S3, S4",
    );
  });

  test("a removed member disappears from the leader's progress, and its peer is destroyed", () => {
    const script = joining();
    script.add(1, { case: "progressChanged", value: { regionId: 1n, progress: [{ peerId: 102n, match: 4n }, { peerId: 103n, match: 4n }] } });
    script.change(1, learning, region(1, [1, 3, 4], { confVer: 4 }), RegionChangeReason.CONF_CHANGE, 4);
    script.add(2, { case: "peerDestroyed", value: { regionId: 1n, peerId: 102n, reason: "it was removed" } });
    const cluster = clusterAfter(script);
    expect(findLeader(cluster, 1)?.progress.map((p) => p.storeId)).toEqual([3]);
    expect(cluster.stores[1].peers).toEqual([]);
    expect(displayRole(cluster.stores[1], undefined)).toBe("none");
    expect(words(script).at(-1)).toBe("S2 deletes its peer of region 1 with its log and keys: it was removed");
  });
});

describe("snapshots and compaction", () => {
  test("a snapshot transfer is listed with the sender until it completes", () => {
    const script = joining();
    const snapshot = { snapshotId: 1n, regionId: 1n, toStore: 4n, toPeer: 104n, index: 9n, bytesTotal: 2048n };
    script.add(1, { case: "snapshotProgress", value: { ...snapshot, stage: SnapshotStage.STARTED } });
    script.add(1, { case: "snapshotProgress", value: { ...snapshot, stage: SnapshotStage.SENDING, bytesDone: 1024n } });
    expect(findSnapshotTo(clusterAfter(script), 1, 4)).toMatchObject({ from: 1, to: 4, bytesDone: 1024, bytesTotal: 2048 });
    script.add(1, { case: "snapshotProgress", value: { ...snapshot, stage: SnapshotStage.DONE, bytesDone: 2048n } });
    expect(findSnapshotTo(clusterAfter(script), 1, 4)).toBeUndefined();
    expect(words(script).slice(-3)).toEqual([
      "S1 starts to send S4 a snapshot of region 1 at entry 9, 2 KiB",
      "S1 learns that S4 has received 1 KiB of 2 KiB of the snapshot",
      "S1 learns that S4 has received the whole snapshot, 2 KiB",
    ]);
  });

  test("an entry that is compacted in the batch that writes it never appears", () => {
    const script = new EventScript();
    script.add(1, { case: "logCompacted", value: { regionId: 1n, firstIndex: 2n, firstIndexBefore: 1n } });
    script.write(1, 1, [entry(1, 1), entry(2, 1), entry(3, 1)], 3);
    expect(findPeer(clusterAfter(script).stores[0], 1)!.entries.map((e) => e.index)).toEqual([2, 3]);
  });

  test("compaction removes entries from the front of the log", () => {
    const script = new EventScript();
    script.write(1, 1, [1, 2, 3, 4].map((i) => entry(i, 1)), 4);
    script.add(1, { case: "logCompacted", value: { regionId: 1n, firstIndex: 4n, firstIndexBefore: 1n } });
    const peer = clusterAfter(script).stores[0].peers[0];
    expect([peer.firstIndex, peer.lastIndex, peer.entries.map((e) => e.index)]).toEqual([4, 4, [4]]);
    script.write(1, 2, [entry(5, 1)], 5);
    expect(clusterAfter(script).stores[0].peers[0].entries.map((e) => e.index)).toEqual([4, 5]);
    expect(words(script)[2]).toBe("S1 compacts its log: entries 1 to 3 are dropped, and the log begins at entry 4");
  });

  test("entries that are compacted before they are written do not come back", () => {
    const script = new EventScript();
    script.write(1, 1, [entry(1, 1)], 1);
    script.add(1, { case: "logCompacted", value: { regionId: 1n, firstIndex: 4n, firstIndexBefore: 1n } });
    script.write(1, 2, [2, 3, 4, 5].map((i) => entry(i, 1)), 5);
    const peer = clusterAfter(script).stores[0].peers[0];
    expect([peer.firstIndex, peer.lastIndex, peer.entries.map((e) => e.index)]).toEqual([4, 5, [4, 5]]);
  });
});

describe("a transfer of leadership", () => {
  const tick = (elapsedTicks: number) => ({ case: "ticked" as const, value: { timers: [{ regionId: 1n, elapsedTicks, timeoutTicks: 15 }] } });

  test("ends when the leader steps down or after one election timeout", () => {
    const script = new EventScript();
    electLeader(script);
    script.add(1, tick(9));
    script.add(1, { case: "transferStarted", value: { regionId: 1n, toStore: 2n, toPeer: 102n } });
    script.add(1, tick(1));
    script.add(1, tick(2));
    expect(findLeader(clusterAfter(script), 1)?.transferTo).toBe(2);
    script.add(1, tick(0));
    expect(findLeader(clusterAfter(script), 1)?.transferTo).toBe(0);
  });
});

describe("membership actions", () => {
  const actions = (script: EventScript, store: number) =>
    memberActions(clusterAfter(script), 1, store).map((d) => (d.refusal ? `${d.name}: ${d.refusal}` : d.name));

  test("depend on the store's role in the region", () => {
    const script = joining();
    script.add(5, { case: "storeAdded", value: { store: { id: 5n, up: true } } });
    expect(actions(script, 1)).toEqual(["Transfer leadership here: it is already the leader", "Demote to learner", "Remove from the region"]);
    expect(actions(script, 2)).toEqual(["Transfer leadership here", "Demote to learner", "Remove from the region"]);
    expect(actions(script, 4)).toEqual(["Promote to voter", "Remove from the region"]);
    expect(actions(script, 5)).toEqual(["Add as learner", "Add as voter"]);
  });

  test("are refused during a pending change, in a joint configuration and without a leader", () => {
    const script = joining();
    script.change(1, learning, joint, RegionChangeReason.CONF_CHANGE, 3);
    expect(actions(script, 3)[1]).toBe("Demote to learner: the configuration is joint: leave it first");
    expect(regionActions(clusterAfter(script), 1).map((d) => d.name)).toContain("Leave the joint configuration");
    script.changeRole(1, Role.FOLLOWER, 2, { before: Role.LEADER, termBefore: 1 });
    expect(actions(script, 3)[0]).toBe("Transfer leadership here: there is no leader");
  });

  test("refuse compaction when all applied entries are compacted", () => {
    const script = new EventScript();
    electLeader(script);
    script.write(1, 1, [entry(1, 1, put("a", "1"))], 1);
    script.add(1, { case: "applied", value: { regionId: 1n, index: 1n } });
    const compact = () => regionActions(clusterAfter(script), 1).find((d) => d.name === "Compact the log")?.refusal;
    expect(compact()).toBe("");
    script.add(1, { case: "logCompacted", value: { regionId: 1n, firstIndex: 2n, firstIndexBefore: 1n } });
    expect(compact()).toBe("all applied entries are already compacted");
  });
});
