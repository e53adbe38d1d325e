/** Writes the actions of a run as the commands of a lesson. */
import { clone, equals } from "@bufbuild/protobuf";
import * as build from "../../model/actions/builders";
import { commandActions } from "../../model/command/commandActions";
import type { CommandLimits } from "../../model/command/limits";
import { parseCommand } from "../../model/command/parseCommand";
import { printAction } from "../../model/command/printAction";
import { tokenize, type Token } from "../../model/command/tokenizer";
import { encodeText } from "../../model/state/bytes";
import type { Network } from "../../pb/sessionpb/v1/fault_pb";
import { ActionSchema, type Action } from "../../pb/sessionpb/v1/run_pb";
import { isSetting } from "../scene";

export interface Command {
  readonly line: string;
  /** What the line does, without a position. */
  readonly action: Action;
}

/** The command for an action, in the cluster just before it; null if there is none. */
export function writeCommand(wanted: Action, limits: CommandLimits, isInScene: boolean): Command | null {
  for (const action of equivalents(wanted)) {
    let line = printAction(action, limits);
    // Only the number of a store keeps a scene from reading "latency 50ms a b" as a setting.
    if (isInScene && isSetting(line)) line = printAction(action, withoutNames(limits));
    const command = { line: withoutComments(line), action };
    if (line && playsAsWritten(command, limits)) return command;
  }
  return null;
}

/** Reports whether a command's line gives its action in a state of the cluster. */
export function playsAsWritten({ line, action }: Command, limits: CommandLimits): boolean {
  const actions = commandActions(parseCommand(line, limits), limits.cluster!, limits.regionSelected);
  return actions.length === 1 && equals(ActionSchema, actions[0], action);
}

function withoutNames(limits: CommandLimits): CommandLimits {
  const stores = limits.cluster!.stores.map((store) => ({ ...store, name: "" }));
  return { ...limits, cluster: { ...limits.cluster!, stores } };
}

/** The action without its position, and the forms in which today's commands ask for the same. */
function equivalents(positioned: Action): Action[] {
  const action = { ...positioned, afterStep: 0n, atMicros: 0n, byTime: false };
  const other = clone(ActionSchema, action);
  const body = other.action;
  if (body.case === "timeOutStore" && body.value.regionId <= 1n) body.value.regionId = 1n - body.value.regionId;
  // Runs of version 0.2 lack this flag, which only matters around a split.
  else if (body.case === "propose" && body.value.retry) body.value.followKey = !body.value.followKey;
  else return [action];
  return [action, other];
}

/** A lesson's file drops comments even inside a block, so keys and values must not look like one. */
function withoutComments(line: string): string {
  const hasMark = (text: string): boolean => text.includes("<!--");
  if (!hasMark(line)) return line;
  const write = (token: Token): string => (token.quoted || hasMark(token.text) ? escaped(token) : (token.typed ?? token.text));
  return tokenize(line).map(write).join(" ");
}

function escaped({ bytes, typed, text }: Token): string {
  const write = (byte: number): string => {
    const character = String.fromCharCode(byte);
    return /[ -~]/.test(character) && !/['\\<]/.test(character) ? character : `\\x${byte.toString(16).padStart(2, "0")}`;
  };
  return `$'${Array.from(bytes ?? encodeText(typed ?? text), write).join("")}'`;
}

/** The settings of the network that one command changes together. */
const networkParts: readonly (readonly (keyof Network)[])[] = [
  ["latencyMicros", "jitterMicros"],
  ["lossPpm"],
  ["slowPpm", "slowMicros"],
  ["duplicatePpm", "duplicateDelayMicros"],
  ["reorderPpm"],
  ["bytesPerSecond"],
];

/** The networks on the way from one to another, each a command away from the one before. */
function networksBetween(from: Network, to: Network): Network[] {
  const networks = [from];
  for (const keys of networkParts) {
    const last = networks.at(-1)!;
    if (keys.every((key) => last[key] === to[key])) continue;
    networks.push({ ...last, ...Object.fromEntries(keys.map((key) => [key, to[key]])) });
  }
  return networks.slice(1);
}

const prefixes = <Item>(items: readonly Item[]): Item[][] => items.map((_, at) => items.slice(0, at + 1));

/**
 * Smaller actions that together do what one does, for dialogs and configurations that change more
 * than a command can; empty if there are none.
 */
export function splitAction({ action }: Action, { cluster }: CommandLimits): Action[] {
  const config = cluster!.config!;
  switch (action.case) {
    case "setNetwork":
      return networksBetween(config.network!, action.value.network!).map(build.setNetwork);
    case "setLinks":
      return action.value.links.flatMap((link) => {
        const before = config.links.find(({ fromStore, toStore }) => fromStore === link.fromStore && toStore === link.toStore);
        const networks = link.network ? networksBetween(before?.network ?? config.network!, link.network) : [];
        const stages = networks.map((network) => ({ ...link, network, cut: before?.cut ?? false, clogged: before?.clogged ?? false }));
        const isDone = stages.length > 0 && link.cut === Boolean(before?.cut) && link.clogged === Boolean(before?.clogged);
        return [...stages, ...(isDone ? [] : [link])].map((stage) => build.setLinks([stage]));
      });
    case "setFilters":
      return [...(config.filters.length > 0 ? [[]] : []), ...prefixes(action.value.filters)].map(build.setFilters);
    case "setWorkloads":
      return [...(config.workloads.length > 0 ? [[]] : []), ...prefixes(action.value.workloads)].map(build.setWorkloads);
    default:
      return [];
  }
}
