/** Which capabilities an action needs. Controls depend on the source's capabilities, never on its kind. */
import { create, equals } from "@bufbuild/protobuf";
import { msg, say, type Message } from "../../i18n";
import { CrashDurability, CrashMoment, NetworkSchema, type Network } from "../../pb/sessionpb/v1/fault_pb";
import { Capability } from "../../pb/sessionpb/v1/session_pb";
import type { Action } from "./builders";

/** Reports whether the current source has a capability. */
export type HasCapability = (capability: Capability) => boolean;

export type ActionKind = NonNullable<Action["action"]["case"]>;

const capabilitiesNeeded: Record<ActionKind, Capability> = {
  propose: Capability.PROPOSE,
  crashStore: Capability.CRASH_STORES,
  restartStore: Capability.CRASH_STORES,
  dropMessage: Capability.CONTROL_MESSAGES,
  deliverMessage: Capability.CONTROL_MESSAGES,
  timeOutStore: Capability.TIME_OUT_STORES,
  setElectionTimeout: Capability.TIME_OUT_STORES,
  setNetwork: Capability.SLOW_LINKS,
  setDisk: Capability.CHANGE_DISK,
  addStore: Capability.ADD_STORES,
  replaceStore: Capability.REPLACE_STORES,
  balance: Capability.BALANCE,
  holdMessage: Capability.CONTROL_MESSAGES,
  releaseMessage: Capability.CONTROL_MESSAGES,
  delayMessage: Capability.CONTROL_MESSAGES,
  duplicateMessage: Capability.CONTROL_MESSAGES,
  reverseVote: Capability.CONTROL_MESSAGES,
  setLinks: Capability.CHANGE_LINKS,
  partition: Capability.CHANGE_LINKS,
  setFilters: Capability.CONTROL_MESSAGES,
  failDisk: Capability.FAIL_DISKS,
  corruptDisk: Capability.FAIL_DISKS,
  pauseStore: Capability.PAUSE_STORES,
  resumeStore: Capability.PAUSE_STORES,
  setClock: Capability.CHANGE_CLOCKS,
  setWorkloads: Capability.WORKLOADS,
  heal: Capability.CHANGE_LINKS,
};

/** A capability that depends on the action's details: live stores cannot do everything that simulated ones can. */
function furtherCapabilityNeeded({ action }: Action): Capability | null {
  switch (action.case) {
    case "crashStore":
      return action.value.moment !== CrashMoment.UNSPECIFIED || action.value.durability !== CrashDurability.UNSPECIFIED ? Capability.FAIL_DISKS : null;
    case "restartStore":
      return action.value.wiped ? Capability.FAIL_DISKS : null;
    case "setLinks":
      if (action.value.links.some((l) => l.clogged || hasMoreThanLatency(l.network))) return Capability.CHANGE_NETWORK;
      return action.value.links.some((l) => l.network) ? Capability.SLOW_LINKS : null;
    case "setNetwork":
      return hasMoreThanLatency(action.value.network) ? Capability.CHANGE_NETWORK : null;
    default:
      return null;
  }
}

function hasMoreThanLatency(network: Network | undefined): boolean {
  return network !== undefined && !equals(NetworkSchema, network, create(NetworkSchema, { latencyMicros: network.latencyMicros }));
}

const included: Partial<Record<Capability, Capability>> = {
  [Capability.PROPOSE]: Capability.READ,
  [Capability.CHANGE_NETWORK]: Capability.SLOW_LINKS,
};

/** Those that a source has announced, and those that they include. */
export function withIncluded(announced: readonly Capability[]): ReadonlySet<Capability> {
  return new Set([...announced, ...announced.flatMap((capability) => included[capability] ?? [])]);
}

const unsupportedReasons: Partial<Record<Capability, Message>> = {
  [Capability.PROPOSE]: msg("commands cannot be sent here"),
  [Capability.READ]: msg("commands cannot be sent here"),
  [Capability.CRASH_STORES]: msg("stores cannot be crashed here"),
  [Capability.CONTROL_MESSAGES]: msg("messages cannot be controlled here"),
  [Capability.TIME_OUT_STORES]: msg("election timers cannot be changed here"),
  [Capability.CHANGE_NETWORK]: msg("this kind of link fault is not available here"),
  [Capability.SLOW_LINKS]: msg("links cannot be slowed down here"),
  [Capability.CHANGE_DISK]: msg("disk speeds cannot be changed here"),
  [Capability.ADD_STORES]: msg("stores cannot be added here"),
  [Capability.REPLACE_STORES]: msg("stores cannot be replaced here"),
  [Capability.BALANCE]: msg("regions cannot be balanced here"),
  [Capability.CHANGE_REGIONS]: msg("regions cannot be changed here"),
  [Capability.CHANGE_LINKS]: msg("links cannot be cut here"),
  [Capability.FAIL_DISKS]: msg("disks cannot be made to fail here"),
  [Capability.PAUSE_STORES]: msg("stores cannot be paused here"),
  [Capability.CHANGE_CLOCKS]: msg("clocks cannot be changed here"),
  [Capability.WORKLOADS]: msg("workload clients are not available here"),
  [Capability.CHECK_RECOVERY]: msg("recovery cannot be checked here"),
  [Capability.WATCH]: msg("only a simulation can pause at a condition"),
};

export function unsupportedReason(capability: Capability): string {
  return say(unsupportedReasons[capability] ?? msg("this is not supported here"));
}

/** Why the source does not support an action; empty if it does. */
export function refusalReason(action: Action, can: HasCapability): string {
  if (!action.action.case) return unsupportedReason(Capability.UNSPECIFIED);
  const lacking = [capabilitiesNeeded[action.action.case], furtherCapabilityNeeded(action)].find((need) => need !== null && !can(need));
  return lacking ? unsupportedReason(lacking) : "";
}
