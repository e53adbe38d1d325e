import { create } from "@bufbuild/protobuf";
import { describe, expect, test } from "vitest";
import { ConfigSchema } from "../../pb/sessionpb/v1/run_pb";
import { Capability, HelloSchema, LiveStoreSchema, type LiveStore } from "../../pb/sessionpb/v1/session_pb";
import { listActiveFaults } from "../actions/activeFaults";
import { refusalReason, type HasCapability } from "../actions/capabilities";
import { joinableStores, joinCommand } from "../actions/joinCommand";
import { commandsPerSecond, workloadsAfter } from "../actions/workloadSettings";
import { noCluster } from "../state/state";
import { commandActions } from "./commandActions";
import type { CommandLimits } from "./limits";
import { nearestCommand } from "./nearMiss";
import { parseCommand } from "./parseCommand";

const capabilities = [
  Capability.CHANGE_LINKS,
  Capability.SLOW_LINKS,
  Capability.CHANGE_DISK,
  Capability.PAUSE_STORES,
  Capability.WORKLOADS,
];
const can: HasCapability = (capability) => capabilities.includes(capability);
const storesAt = (...addresses: string[]): LiveStore[] =>
  addresses.map((address, at) => create(LiveStoreSchema, { storeId: BigInt(at + 1), address }));

const embedded: CommandLimits = {
  storeIds: [1, 2, 3],
  regionIds: [1],
  regionSelected: 1,
  storesMax: 9,
  keyBytesMax: 64,
  valueBytesMax: 64,
  requestsMax: 4,
  clientsMax: 64,
  commandsPerSecondMax: 2000,
  can,
};
const attached: CommandLimits = { ...embedded, storesMax: 0, clientsMax: 0, joinable: storesAt("a:7000", "b:7000", "c:7000") };

function sentenceFor(line: string, limits: CommandLimits): string {
  const parsed = parseCommand(line, limits);
  return parsed.kind === "invalid" ? parsed.sentence : "";
}

describe("the rate of clients", () => {
  test.each([
    ["clients registers 4", 20],
    ["clients registers 4 200/s", 200],
    ["clients registers 4 at 200 per second", 200],
    ["clients bank 4 200 ops/sec", 200],
    ["clients sets ４ ２００／ｓ", 200],
    ["clients counters 50/s", 50],
    ["clients registers 7 2,000/s", 2000],
  ])("%s asks for %d commands a second", (line, rate) => {
    const parsed = parseCommand(line, embedded);
    if (parsed.kind !== "clients") throw new Error(JSON.stringify(parsed));
    expect(commandsPerSecond(workloadsAfter(parsed, []))).toBeCloseTo(rate);
  });

  test.each([
    ["clients registers 4 2001/s", "from 1 to 2000 commands a second"],
    ["clients registers 4 0/s", "from 1 to 2000 commands a second"],
    ["clients registers 64 1/s", "from 2 to 2000 commands a second"],
    ["clients registers 1 1500/s", "at most 1000 commands a second; add more clients"],
    ["clients registers 4 200", "for example: clients registers 4 200/s"],
  ])("%s is refused", (line, sentence) => expect(sentenceFor(line, embedded)).toContain(sentence));
});

describe("the cluster of serve", () => {
  const refusals = (line: string): string[] =>
    commandActions(parseCommand(line, embedded), noCluster, 1).map((action) => refusalReason(action, can));

  test.each(["latency 100ms", "latency 0", "latency 100ms S1 > S2", "disk S2 slow 200ms", "disk S2 ok", "pause S2", "heal"])(
    "takes %s",
    (line) => expect(refusals(line)).toEqual([""]),
  );

  test.each(["latency 100ms 10ms", "loss 20%", "loss 20% S1 > S2", "clog S1 > S2"])("refuses %s", (line) =>
    expect(refusals(line)).toEqual(["this kind of link fault is not available here"]),
  );

  test("has common delays as faults, which a simulation has not", () => {
    const cluster = { ...noCluster, config: create(ConfigSchema, { network: { latencyMicros: 100_000n }, disk: { fsyncMicros: 5_000n } }) };
    expect(listActiveFaults(cluster, 0, true).map((fault) => fault.key)).toEqual(["latency", "disks"]);
    expect(listActiveFaults(cluster, 0)).toEqual([]);
  });
});

describe("an attached cluster", () => {
  test.each([
    ["add store", "raftplay store --id 4 --join a:7000,b:7000,c:7000 --listen HOST:7000 --data-dir store-4"],
    ["add learner S6", "There is no store S6. Start it first: raftplay store --id 6 "],
    ["replace S3 --with S4", "raftplay store --id 4 "],
    ["clients registers 4", "not available here"],
  ])("answers %s", (line, sentence) => expect(sentenceFor(line, attached)).toContain(sentence));

  test("on one machine gets a store at the next port", () => {
    expect(joinCommand(storesAt("[::1]:7001", "[::1]:7000"))).toBe(
      "raftplay store --id 3 --join '[::1]:7001,[::1]:7000' --listen '[::1]:7002' --data-dir store-3",
    );
  });

  test("shows the command only to operators, and not in a class", () => {
    const live = { stores: storesAt("a:7000") };
    const operator = create(HelloSchema, { live, capabilities: [Capability.REPLACE_STORES] });
    expect(joinableStores(operator, false)).toHaveLength(1);
    expect(joinableStores(operator, true)).toBeUndefined();
    expect(joinableStores(create(HelloSchema, { live }), false)).toBeUndefined();
  });
});

test.each(["add learner S6", "add voter S6", "add S6 S7", "remove learner", "remove learner S9", "remove S9."])(
  "%s never becomes a write",
  (line) => {
    for (const limits of [embedded, attached]) {
      for (const begun of ["", "put city "]) expect(nearestCommand(line, limits, "", begun)).not.toMatch(/^(put|delete) /);
    }
  },
);
