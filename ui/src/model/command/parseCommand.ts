/**
 * The command bar's language. Pure: turns a line into a request, an action, or one sentence about its error.
 *
 *   put K V · get K · seek K · scan FROM [TO] [LIMIT] · delete K        several, with ; between, are one atomic command
 *   … if K = V and absent K2                                           preconditions
 *   get K --log · --lease · --stale, scan … --reverse                  how a read is served
 *   split K · compact [INDEX] · transfer S4                            a region's range, log, leader
 *   add [learner] S6 · promote S6 · demote S3 · remove S2 · leave      its members
 *   change add S6 remove S2 [--explicit] [--force]                     several at once
 *   @S2 … · #2 … · region 2 …                                          to that store, for that region
 *   add store · replace S3 --with S6 · replace S3 off · timeout S3 · status [S2] · help
 *   balance [with S4] [without S3] [dry run] [keep] · balance off       spreads replicas and leaders
 *   clients registers 4 [200/s] · clients off · recover                workload clients, recovery check
 *   cut S1 S2 · cut S1 > S2 · clog · repair · loss 20% S1 > S2 · latency 50ms …     links, both ways or one
 *   partition S1 S2 | S3 S4 S5 · partition S1 > others · ring · bridge S3 · heal [S1 …]
 *   lose append-response from S2 · filters off                         filters of messages to come
 *   hold 123 · release 123 · delay 123 500ms · duplicate 123 · drop 123 · deliver 123
 *   crash S2 [before sync] [--keep some|torn] · restart S2 [--wiped] · pause S2 · resume S2
 *   change rule commit-needs-all · change rule none                     repeats the run with a changed rule
 *   until two stores lead · pause when a store has crashed              plays until then; pauses whenever it happens
 *   disk S2 full|write-error|sync-error|slow|ok · clock S2 2x|+5s|late 50ms|ok
 */
import { create } from "@bufbuild/protobuf";
import { cutText } from "../state/bytes";
import { storeName } from "../words/describe/names";
import { findBug } from "../words/describe/plantedBugs";
import { changesARule } from "../decisions/ruleId";
import { t } from "../../i18n";
import { Bug } from "../../pb/sessionpb/v1/fault_pb";
import { RaftCommandRequestSchema, StatusType, type RaftCommandRequest } from "../../pb/raftcmdpb/v1/raftcmdpb_pb";
import { addStore, timeOutStore } from "../actions/builders";
import type { WorkloadCommand } from "../actions/workloadSettings";
import { parseBalance } from "./balanceCommand";
import { newFaultCommand, type FaultCommand } from "./faultCommand";
import { parseKeyCommand } from "./keyCommands";
import { nextStoreId, parseRegionId, parseSingleStore, parseStoreId, whyNoNewStore, type CommandLimits } from "./limits";
import { parseLinkCommand } from "./linkCommands";
import { plainCondition } from "./plainCondition";
import { parseRegionCommand } from "./regionCommands";
import { parseStoreCommand } from "./storeCommands";
import { tokenize, CommandSyntaxError, type Token } from "./tokenizer";
import { plainText } from "./typedText";
import { parseWorkloadCommand } from "./workloadCommands";

export { completeCommand } from "./autocomplete";
export type { CommandLimits } from "./limits";

export type ParsedCommand =
  | {
      readonly kind: "propose";
      /** 0: the page chooses. */
      readonly storeId: number;
      /** 0: the region is chosen by the command's key, or else by the page. */
      readonly regionId: number;
      /** How many stores have to be added first. */
      readonly addStores: number;
      readonly request: RaftCommandRequest;
    }
  | FaultCommand
  | ({ readonly kind: "clients" } & WorkloadCommand)
  | { readonly kind: "recover" }
  /** The simulation parses the condition. */
  | { readonly kind: "until"; readonly condition: string; readonly once: boolean }
  /** Bug.UNSPECIFIED restores all rules. */
  | { readonly kind: "changeRule"; readonly change: Bug }
  | { readonly kind: "help" }
  | { readonly kind: "invalid"; readonly sentence: string };

const watchCommand = /^\s*(until|pause\s+when)\b\s*([^]*?)\s*$/i;

export function parseCommand(line: string, limits: CommandLimits): ParsedCommand {
  if (watchCommand.test(plainText(line))) return orInvalid(() => parseWatch(plainCondition(line)));
  const parsed = orInvalid(() => parse(tokenize(line), limits));
  if (parsed.kind !== "invalid") return parsed;
  // A key or value may look like a part of the language in another form: put word ｉｆ.
  const literal = orInvalid(() => parse(tokenize(line, true), limits));
  return literal.kind === "invalid" ? parsed : literal;
}

function orInvalid(parseLine: () => ParsedCommand): ParsedCommand {
  try {
    return parseLine();
  } catch (error) {
    if (error instanceof CommandSyntaxError) return { kind: "invalid", sentence: error.message };
    throw error;
  }
}

function parseWatch(line: string): ParsedCommand {
  const [, name = "until", condition] = watchCommand.exec(line) ?? [];
  if (!condition) throw new CommandSyntaxError(t("Type a condition, for example: {command} two stores lead", { command: name }));
  return { kind: "until", condition, once: name.toLowerCase() === "until" };
}

function parse(line: readonly Token[], limits: CommandLimits): ParsedCommand {
  const { storeId, regionId, words } = parseAddress(line, limits);
  if (words.length === 0) throw new CommandSyntaxError(t("Type a command, for example: put city Kyoto"));
  const name = words[0].text.toLowerCase();
  switch (name) {
    case "help":
    case "?":
      return { kind: "help" };
    case "clients":
      return { kind: "clients", ...parseWorkloadCommand(words.slice(1), limits) };
    case "balance":
      if (storeId || regionId) throw new CommandSyntaxError(t("balance is for the whole cluster, so it takes no @store or #region"));
      return parseBalance(words.slice(1), limits);
    case "recover":
      if (words.length > 1) throw new CommandSyntaxError(t("recover takes no arguments"));
      return { kind: "recover" };
    case "timeout": {
      const id = parseSingleStore(name, words.slice(1), limits);
      return newFaultCommand(timeOutStore(id, regionId || limits.regionSelected), t("{store} times out", { store: storeName(id) }));
    }
    case "status": {
      if (words.length > 2) throw new CommandSyntaxError(t("status takes at most one store, for example: status S2"));
      const of = words.length === 2 ? parseStoreId(words[1].text, limits) : storeId;
      const request = create(RaftCommandRequestSchema, { header: {}, status: { type: StatusType.PEER } });
      return { kind: "propose", storeId: of, regionId, addStores: 0, request };
    }
    case "change":
      if (!/^rules?$/i.test(words[1]?.text ?? "")) break;
      if (storeId || regionId) throw new CommandSyntaxError(t("A rule changes for the whole cluster, so this takes no @store or #region"));
      return parseRuleChange(words.slice(2));
    case "add":
      if (words.length === 2 && words[1].text.toLowerCase() === "store") return parseAddStore(limits);
  }
  const fault = parseLinkCommand(name, words.slice(1), limits) ?? parseStoreCommand(name, words.slice(1), limits);
  if (fault) return fault;
  const admin = parseRegionCommand(name, words.slice(1), limits);
  if (admin) return { kind: "propose", storeId, ...admin, regionId: admin.regionId || regionId };
  return { kind: "propose", storeId, regionId, addStores: 0, request: parseKeyCommand(words, limits) };
}

/** Parses "@S2", "#2" and "region 2" before the command, in any order. */
function parseAddress(line: readonly Token[], limits: CommandLimits): { storeId: number; regionId: number; words: readonly Token[] } {
  let storeId = 0;
  let regionId = 0;
  let words = line;
  while (words.length > 0 && !words[0].quoted) {
    const text = words[0].text;
    if (text.startsWith("@")) {
      storeId = parseStoreId(text.slice(1), limits);
      words = words.slice(1);
    } else if (text.startsWith("#")) {
      regionId = parseRegionId(text.slice(1), limits);
      words = words.slice(1);
    } else if (text.toLowerCase() === "region") {
      regionId = parseRegionId(words[1]?.text ?? "", limits);
      words = words.slice(2);
    } else {
      break;
    }
  }
  return { storeId, regionId, words };
}

function parseRuleChange(words: readonly Token[]): ParsedCommand {
  const name = words.map(({ text }) => text).join(" ");
  if (!name) throw new CommandSyntaxError(t("Name a change, for example: change rule commit-needs-all"));
  const change = findBug(name);
  if (change !== undefined && (change === Bug.UNSPECIFIED || changesARule(change))) return { kind: "changeRule", change };
  throw new CommandSyntaxError(t("There is no rule change “{name}”. Press Rules to see them all", { name: cutText(name, 40) }));
}

function parseAddStore(limits: CommandLimits): ParsedCommand {
  const next = nextStoreId(limits);
  if (next === 0) throw new CommandSyntaxError(whyNoNewStore(limits));
  return newFaultCommand(addStore(), t("{store} joins the cluster", { store: `S${next}` }));
}
