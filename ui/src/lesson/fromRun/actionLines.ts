/** Writes the actions of a run as the commands of a lesson. */
import { clone, create, equals } from "@bufbuild/protobuf";
import * as build from "../../model/actions/builders";
import { commandActions } from "../../model/command/commandActions";
import { definitions } from "../../model/command/definitions";
import type { CommandLimits } from "../../model/command/limits";
import { parseCommand } from "../../model/command/parseCommand";
import { guessLines, printAction } from "../../model/command/printAction";
import { tokenize, type Token } from "../../model/command/tokenizer";
import { encodeText } from "../../model/state/bytes";
import { linkState } from "../../model/state/linkState";
import type { Link, Network } from "../../pb/sessionpb/v1/fault_pb";
import { ActionSchema, type Action, type Config } from "../../pb/sessionpb/v1/run_pb";
import { isSetting } from "../scene";

export interface Command {
  readonly line: string;
  /** What the line does, without a position. */
  readonly actions: readonly Action[];
}

/** The command for some actions, in the cluster just before them; null if there is none. */
export function writeCommand(wanted: readonly Action[], limits: CommandLimits, isInScene: boolean): Command | null {
  const [first, ...rest] = wanted.map(withoutPosition);
  for (const action of equivalents(first)) {
    const lines = rest.length > 0 ? guessAllLines(action, limits) : [print(action, limits, isInScene)];
    const commands = lines.map((line) => ({ line: withoutComments(line), actions: [action, ...rest] }));
    const exact = commands.find((command) => playsAsWritten(command, limits));
    if (exact) return exact;
  }
  return null;
}

/** Reports whether a command's line gives its actions in a state of the cluster. */
export function playsAsWritten({ line, actions }: Command, limits: CommandLimits): boolean {
  const given = commandActions(parseCommand(line, limits), limits.cluster!, limits.regionSelected);
  const isSame = (action: Action, at: number): boolean => equals(ActionSchema, action, actions[at]);
  return given.length === actions.length && given.every(isSame);
}

function print(action: Action, limits: CommandLimits, isInScene: boolean): string {
  const line = printAction(action, limits);
  // Only the number of a store keeps a scene from reading "latency 50ms a b" as a setting.
  return isInScene && isSetting(line) ? printAction(action, withoutNames(limits)) : line;
}

function guessAllLines(action: Action, { cluster }: CommandLimits): string[] {
  return definitions.flatMap((definition) => guessLines(definition, action, cluster!));
}

/** As a command gives it, without what a run adds. */
function withoutPosition({ action }: Action): Action {
  return create(ActionSchema, { action });
}

function withoutNames(limits: CommandLimits): CommandLimits {
  const stores = limits.cluster!.stores.map((store) => ({ ...store, name: "" }));
  return { ...limits, cluster: { ...limits.cluster!, stores } };
}

/** The action, and the form in which a command asks for the same. */
function equivalents(action: Action): Action[] {
  const other = clone(ActionSchema, action);
  const body = other.action;
  if (body.case === "timeOutStore" && body.value.regionId <= 1n) {
    // Region 0 stands for the first region.
    body.value.regionId = body.value.regionId === 0n ? 1n : 0n;
  } else if (body.case === "propose" && body.value.retry) {
    // A stored run may lack this flag, which only matters around a split.
    body.value.followKey = !body.value.followKey;
  } else {
    return [action];
  }
  return [action, other];
}

/** A lesson's file drops comments even inside a block, so keys and values must not look like one. */
function withoutComments(line: string): string {
  const hasMark = (text: string): boolean => text.includes("<!--");
  if (!hasMark(line)) return line;
  const write = (token: Token): string => {
    const word = token.typed ?? token.text;
    return token.quoted || hasMark(word) ? quoteBytes(token.bytes ?? encodeText(word)) : word;
  };
  return tokenize(line).map(write).join(" ");
}

function quoteBytes(bytes: Uint8Array): string {
  const write = (byte: number): string => {
    const character = String.fromCharCode(byte);
    const isPlain = /[ -~]/.test(character) && !/['\\<]/.test(character);
    return isPlain ? character : `\\x${byte.toString(16).padStart(2, "0")}`;
  };
  return `$'${Array.from(bytes, write).join("")}'`;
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

/** The states of a link on the way to the wanted one, each a command away from the one before. */
function linksBetween(config: Config, wanted: Link): Link[] {
  const { cut, clogged, network } = linkState(config, Number(wanted.fromStore), Number(wanted.toStore));
  const stages: Link[] = [{ ...wanted, cut, clogged, network: network ?? undefined }];
  const change = (part: Partial<Link>): number => stages.push({ ...stages.at(-1)!, ...part });
  // No command ends just one of a link's faults.
  const endsAFault = (cut && !wanted.cut) || (clogged && !wanted.clogged) || (network && !wanted.network);
  if (endsAFault) change({ cut: false, clogged: false, network: undefined });
  const from = stages.at(-1)!;
  const networks = wanted.network ? networksBetween(from.network ?? config.network!, wanted.network) : [];
  for (const next of networks) change({ network: next });
  if (wanted.clogged && !from.clogged) change({ clogged: true });
  if (wanted.cut && !from.cut) change({ cut: true });
  return stages.slice(1);
}

/** Empties a list, and then adds the wanted items one by one. */
function listsBetween<Item>(from: readonly Item[], to: readonly Item[]): Item[][] {
  const prefixes = to.map((_, at) => to.slice(0, at + 1));
  return from.length > 0 ? [[], ...prefixes] : prefixes;
}

/**
 * For dialogs, menus and configurations that do what no single command does: the actions of each of
 * several commands that together do the same. Empty if there are none.
 */
export function splitAction(whole: Action, { cluster }: CommandLimits): Action[][] {
  const config = cluster!.config!;
  const { action } = whole;
  switch (action.case) {
    case "setNetwork":
      return networksBetween(config.network!, action.value.network!).map((to) => [build.setNetwork(to)]);
    case "setLinks": {
      const links = action.value.links.flatMap((link) => linksBetween(config, link));
      return links.map((link) => [build.setLinks([link])]);
    }
    case "setFilters":
      return listsBetween(config.filters, action.value.filters).map((to) => [build.setFilters(to)]);
    case "setWorkloads":
      return listsBetween(config.workloads, action.value.workloads).map((to) => [build.setWorkloads(to)]);
    case "failDisk": {
      // The command that ends the fault of a disk also ends its slowness.
      const storeId = Number(action.value.storeId);
      const slow = config.disks.find((own) => Number(own.storeId) === storeId)?.disk;
      return slow ? [[whole, build.setDisk(undefined, storeId)], [build.setDisk(slow, storeId)]] : [];
    }
    default:
      return [];
  }
}
