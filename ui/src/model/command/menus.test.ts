import { describe, expect, it } from "vitest";
import { unsupportedReason } from "../actions/capabilities";
import type { MenuAction } from "../actions/membershipActions";
import { trueTime } from "../state/clock";
import { applyEvent } from "../state/reducer/clusterReducer";
import { noCluster, type Cluster, type Message, type Peer, type Store, type Write } from "../state/state";
import { EventScript } from "../../../tools/testing/eventScript";
import { HoldReason, Role } from "../../pb/sessionpb/v1/event_pb";
import { CrashDurability, CrashMoment, DiskFault, MessageType } from "../../pb/sessionpb/v1/fault_pb";
import { Capability } from "../../pb/sessionpb/v1/session_pb";
import { linkActions, messageActions, storeActions } from "./menus";

const all = (capability: Capability) => capability !== Capability.CHANGE_REGIONS && capability !== Capability.REPLACE_STORES;
const none = () => false;
const names = (items: readonly MenuAction[]) => items.map((i) => i.name);
const refused = (items: readonly MenuAction[]) => items.every((i) => i.refusal !== "" && i.action === null);

function store(role: Role, writes: readonly Write[] = [], more: Partial<Store> = {}): Store {
  const region = { id: 1, start: new Uint8Array(), end: new Uint8Array(), confVer: 1, version: 1, members: [] };
  const peer = { regionId: 1, storeId: 2, role, region } as unknown as Peer;
  const well = { paused: false, diskFault: DiskFault.UNSPECIFIED, crashMoment: CrashMoment.UNSPECIFIED, crashDurability: CrashDurability.UNSPECIFIED };
  return { id: 2, up: true, stoppedReason: "", peers: [peer], writes, snapshots: [], ...well, clock: trueTime, ...more };
}
const unsynced = {
  id: 1,
  mustSync: true,
  sizeBytes: 120,
  startedMicros: 0,
  writtenDueMicros: 1000,
  syncedDueMicros: 5000,
  written: true,
  logs: [{ regionId: 1, firstIndex: 8, lastIndex: 9 }],
} as Write;
const faults = ["Crash before the next sync", "Crash with partial writes", "Pause", "Disk", "Clock"];

describe("a store's menu", () => {
  it("offers an election timeout to followers, not to the leader", () => {
    expect(names(storeActions(noCluster, store(Role.FOLLOWER), 1, all, 0))).toEqual(["Crash", "Time out now", "Set election timeout…", ...faults]);
    expect(names(storeActions(noCluster, store(Role.LEADER), 1, all, 0))).toEqual(["Crash", ...faults]);
  });
  it("states what a crash before the fsync would lose", () => {
    const [crash] = storeActions(noCluster, store(Role.LEADER, [unsynced]), 1, all, 2000);
    expect(crash.name).toBe("Crash");
    expect(crash.detail).toBe("loses entries 8–9 (120 B), which will be synced in 3 ms");
    expect(crash.action?.action).toMatchObject({ case: "crashStore", value: { storeId: 2n } });
  });
  it("offers to restart a store that is down, also with an empty disk", () => {
    expect(names(storeActions(noCluster, store(Role.FOLLOWER, [], { up: false }), 1, all, 0))).toEqual([
      "Restart",
      "Restart with an empty disk",
      "Disk",
      "Clock",
      "Repair S2",
    ]);
  });
  it("offers to resume a paused store", () => {
    expect(names(storeActions(noCluster, store(Role.LEADER, [], { paused: true }), 1, all, 0))).toContain("Resume");
  });
  it("offers disk and clock faults, and refuses those already active", () => {
    const items = storeActions(noCluster, store(Role.LEADER, [], { diskFault: DiskFault.FULL }), 1, all, 0);
    const [disk, clock] = ["Disk", "Clock"].map((name) => items.find((i) => i.name === name)!.submenu!);
    expect(disk.map((d) => [d.name, d.refusal])).toEqual([
      ["Slow disk", ""],
      ["Full disk", "this fault is already active"],
      ["Fail the next write", ""],
      ["Fail the next sync", ""],
      ["Corrupt a value", ""],
      ["Repair the disk", ""],
    ]);
    expect(clock[0].action?.action).toMatchObject({ case: "setClock", value: { storeId: 2n, clock: { ratePpm: 2_000_000 } } });
    expect(clock.find((d) => d.name === "Correct the clock")?.refusal).toBe("it is correct");
  });
  it("offers no faults where no store can be harmed, and gives a reason for each that the source does not support", () => {
    expect(storeActions(noCluster, store(Role.FOLLOWER), 1, none, 0)).toEqual([]);
    const items = storeActions(noCluster, store(Role.FOLLOWER), 1, (capability) => capability === Capability.CRASH_STORES, 0);
    expect(items.map((i) => i.refusal)).toContain("clocks cannot be changed here");
  });
});

describe("replacing a store", () => {
  const can = (capability: Capability) => capability === Capability.REPLACE_STORES;
  const replace = (cluster: Cluster, storeId: number) =>
    storeActions(cluster, cluster.stores.find((s) => s.id === storeId)!, 1, can, 0).find((i) => i.name === "Replace with…")!;
  const three = new EventScript().events.reduce(applyEvent, noCluster);
  const four = { ...three, stores: [...three.stores, { ...three.stores[0], id: 4, peers: [] }] };
  it("is offered if the source can do it", () => {
    expect(names(storeActions(four, four.stores[0], 1, all, 0))).not.toContain("Replace with…");
    const { refusal, submenu } = replace(four, 3);
    expect(refusal).toBe("");
    expect(submenu!.map((s) => [s.name, s.refusal])).toEqual([
      ["S1", "it already has a replica of each region"],
      ["S2", "it already has a replica of each region"],
      ["S4", ""],
    ]);
    expect(submenu![2].action?.action).toMatchObject({ case: "replaceStore", value: { storeId: 3n, withStoreId: 4n } });
  });
  it("needs a new store that is running, and an old one with regions", () => {
    expect(replace(three, 3).refusal).toContain("start a new store first");
    const down = { ...four, stores: four.stores.map((s) => (s.id === 4 ? { ...s, up: false } : s)) };
    expect(replace(down, 3).submenu![2].refusal).toBe("it is down");
    expect(replace(four, 4).refusal).toBe("no region has a replica on it");
  });
});

describe("a link's menu", () => {
  const script = new EventScript();
  script.add(0, { case: "settingsChanged", value: { links: [{ fromStore: 1n, toStore: 2n, cut: true }] } });
  const cluster = script.events.reduce(applyEvent, noCluster);
  it("offers to change each direction, and refuses what is already so", () => {
    expect(linkActions(cluster, 1, 2, all).map((d) => [d.name, d.refusal])).toEqual([
      ["Cut both ways", ""],
      ["Cut S1 → S2", "it is already cut"],
      ["Cut S2 → S1", ""],
      ["Clog S1 → S2", "it is cut"],
      ["Clog S2 → S1", ""],
      ["Settings of S1 → S2…", ""],
      ["Settings of S2 → S1…", ""],
      ["Repair", ""],
    ]);
    expect(linkActions(cluster, 1, 3, all).at(-1)?.refusal).toBe("it has no faults");
  });
  it("allows only cutting and restoring links of a live cluster", () => {
    const live = (capability: Capability) => capability === Capability.CHANGE_LINKS;
    const possible = linkActions(cluster, 1, 2, live).filter((d) => ![Capability.CHANGE_NETWORK, Capability.SLOW_LINKS].map(unsupportedReason).includes(d.refusal));
    expect(names(possible).some((name) => /^(Clog|Settings)/.test(name))).toBe(false);
    expect(names(possible)).toContain("Repair");
  });
  it("gives a reason when links cannot be changed", () => expect(refused(linkActions(cluster, 1, 2, none))).toBe(true));
});

describe("a message's menu", () => {
  const message = { id: 7, from: 3, to: 1, type: MessageType.APPEND, holdReason: HoldReason.UNSPECIFIED, sentMicros: 0, dueMicros: 20_000 } as Message;
  it("offers to deliver, drop, hold, delay and duplicate it", () => {
    const items = messageActions(message, all, 9000);
    expect(names(items)).toEqual(["Deliver now", "Drop", "Hold", "Delay", "Duplicate"]);
    expect(items[0].detail).toBe("instead of in 11 ms");
    expect(items[0].action?.action).toMatchObject({ case: "deliverMessage", value: { messageId: 7n } });
    expect(items[1].action?.action).toMatchObject({ case: "dropMessage", value: { messageId: 7n } });
  });
  it("releases a message held by the user, and names any other reason it is held", () => {
    const release = (holdReason: HoldReason) => messageActions({ ...message, holdReason }, all, 0)[2];
    expect([release(HoldReason.USER).name, release(HoldReason.USER).refusal]).toEqual(["Release", ""]);
    expect(release(HoldReason.CLOGGED).refusal).toBe("its link is clogged: repair the link");
  });
  it("gives a reason when messages cannot be controlled", () => {
    expect(refused(messageActions(message, none, 0))).toBe(true);
  });
});
