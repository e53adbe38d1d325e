/** Builders for the actions that a user can take on the cluster. */
import { create, type MessageInitShape } from "@bufbuild/protobuf";
import type { RaftCommandRequest } from "../../pb/raftcmdpb/v1/raftcmdpb_pb";
import {
  CrashDurability,
  CrashMoment,
  DiskSchema,
  type ClockSchema,
  type Disk,
  type DiskFault,
  type FilterSchema,
  type LinkSchema,
  type Network,
  type PartitionKind,
  type Workload,
} from "../../pb/sessionpb/v1/fault_pb";
import { ActionSchema, type Action, type BalanceSchema, type Config } from "../../pb/sessionpb/v1/run_pb";

export type { Action };

function action(init: MessageInitShape<typeof ActionSchema>["action"]): Action {
  return create(ActionSchema, { action: init });
}

/** With store 0, the client looks for the leader and retries; otherwise the command is sent once. */
export function propose(storeId: number, request: RaftCommandRequest, ifUnchanged?: { key: Uint8Array; valueDigest: Uint8Array }): Action {
  const retry = storeId === 0;
  const followKey = retry && !request.header?.regionId;
  return action({ case: "propose", value: { storeId: BigInt(storeId), request, retry, followKey, ifUnchanged } });
}

export interface Crash {
  readonly keeps?: CrashDurability;
  readonly moment?: CrashMoment;
}

export function crashStore(storeId: number, how: Crash = {}): Action {
  const { keeps = CrashDurability.UNSPECIFIED, moment = CrashMoment.UNSPECIFIED } = how;
  return action({ case: "crashStore", value: { storeId: BigInt(storeId), durability: keeps, moment } });
}

/** wiped: restart with an empty disk. */
export function restartStore(storeId: number, wiped = false): Action {
  return action({ case: "restartStore", value: { storeId: BigInt(storeId), wiped } });
}

export function dropMessage(messageId: number): Action {
  return action({ case: "dropMessage", value: { messageId: BigInt(messageId) } });
}

export function deliverMessage(messageId: number): Action {
  return action({ case: "deliverMessage", value: { messageId: BigInt(messageId) } });
}

export function timeOutStore(storeId: number, regionId = 0): Action {
  return action({ case: "timeOutStore", value: { storeId: BigInt(storeId), regionId: BigInt(regionId) } });
}

export function setElectionTimeout(storeId: number, timeoutTicks: number, regionId = 0): Action {
  return action({ case: "setElectionTimeout", value: { storeId: BigInt(storeId), regionId: BigInt(regionId), timeoutTicks } });
}

export function setNetwork(network: Network): Action {
  return action({ case: "setNetwork", value: { network } });
}

/** Changes one store's disk, or with store 0 all disks. Without a disk, the store uses the common settings again. */
export function setDisk(disk: MessageInitShape<typeof DiskSchema> | undefined, storeId = 0): Action {
  return action({ case: "setDisk", value: { disk, storeId: BigInt(storeId) } });
}

/** The settings of a slow disk. Without fsyncMicros, syncs take 50 times as long as usual. Writes slow down in proportion. */
export function slowDisk(config: Config | null, fsyncMicros = 0): Disk {
  const usual = config?.disk;
  const usualFsync = Number(usual?.fsyncMicros ?? 0n) || 4000;
  const fsync = fsyncMicros || usualFsync * 50;
  const write = Math.round((Number(usual?.writeMicros ?? 0n) || 1000) * Math.max(1, fsync / usualFsync / 5));
  return create(DiskSchema, { writeMicros: BigInt(write), fsyncMicros: BigInt(fsync), jitterMicros: usual?.jitterMicros ?? 0n });
}

export function addStore(): Action {
  return action({ case: "addStore", value: {} });
}

/** Moves all regions from a store to another one, one after the other; with 0, stops that. */
export function replaceStore(storeId: number, withStoreId: number): Action {
  return action({ case: "replaceStore", value: { storeId: BigInt(storeId), withStoreId: BigInt(withStoreId) } });
}

/** Spreads replicas and leaders over the stores. */
export function balance(how: MessageInitShape<typeof BalanceSchema> = {}): Action {
  return action({ case: "balance", value: how });
}

// Messages.

export function holdMessage(messageId: number): Action {
  return action({ case: "holdMessage", value: { messageId: BigInt(messageId) } });
}

export function releaseMessage(messageId: number): Action {
  return action({ case: "releaseMessage", value: { messageId: BigInt(messageId) } });
}

export function delayMessage(messageId: number, delayMicros: number): Action {
  return action({ case: "delayMessage", value: { messageId: BigInt(messageId), delayMicros: BigInt(delayMicros) } });
}

export function duplicateMessage(messageId: number): Action {
  return action({ case: "duplicateMessage", value: { messageId: BigInt(messageId) } });
}

/** Replaces a vote on its way by the opposite one. */
export function reverseVote(messageId: number): Action {
  return action({ case: "reverseVote", value: { messageId: BigInt(messageId) } });
}

// Links.

/** Changes the given links. A link without any setting uses the common ones again. */
export function setLinks(links: readonly MessageInitShape<typeof LinkSchema>[]): Action {
  return action({ case: "setLinks", value: { links: [...links] } });
}

export function partition(kind: PartitionKind, sides: readonly (readonly number[])[]): Action {
  return action({ case: "partition", value: { kind, groups: sides.map((ids) => ({ storeIds: ids.map(BigInt) })) } });
}

export function setFilters(filters: readonly MessageInitShape<typeof FilterSchema>[]): Action {
  return action({ case: "setFilters", value: { filters: [...filters] } });
}

// Stores.

/** Without a fault, the disk is repaired. */
export function failDisk(storeId: number, fault: DiskFault): Action {
  return action({ case: "failDisk", value: { storeId: BigInt(storeId), fault } });
}

export function corruptDisk(storeId: number): Action {
  return action({ case: "corruptDisk", value: { storeId: BigInt(storeId) } });
}

export function pauseStore(storeId: number): Action {
  return action({ case: "pauseStore", value: { storeId: BigInt(storeId) } });
}

export function resumeStore(storeId: number): Action {
  return action({ case: "resumeStore", value: { storeId: BigInt(storeId) } });
}

export function setClock(storeId: number, clock: MessageInitShape<typeof ClockSchema>, jumpMicros = 0): Action {
  return action({ case: "setClock", value: { storeId: BigInt(storeId), clock, jumpMicros: BigInt(jumpMicros) } });
}

/** Heals all stores if none is named. */
export function heal(storeIds: readonly number[] = []): Action {
  return action({ case: "heal", value: { storeIds: storeIds.map(BigInt) } });
}

// Clients.

/** Replaces the current workload clients. */
export function setWorkloads(workloads: readonly Workload[]): Action {
  return action({ case: "setWorkloads", value: { workloads: [...workloads] } });
}
