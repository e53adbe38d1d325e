/** Completions for a partly typed command line. */
import { bugSlug } from "../words/describe/plantedBugs";
import { ruleChanges } from "../decisions/ruleId";
import { completeBalance } from "./balanceCommand";
import { completeCondition } from "./conditions";
import { readFlags } from "./keyCommands";
import { nextStoreId, type CommandLimits } from "./limits";
import { messageTypes } from "./linkCommands";
import { changeFlags } from "./regionCommands";
import { clockStates, diskStates } from "./storeCommands";
import { plainText } from "./typedText";
import { workloadNames } from "./workloadCommands";

/** The words that a command can begin with. */
export const commandNames: readonly string[] = [
  "put",
  "get",
  "seek",
  "scan",
  "delete",
  "split",
  "add",
  "promote",
  "demote",
  "remove",
  "change",
  "leave",
  "transfer",
  "compact",
  "replace",
  "balance",
  "status",
  "clients",
  "recover",
  "crash",
  "restart",
  "timeout",
  "pause",
  "until",
  "resume",
  "disk",
  "clock",
  "cut",
  "clog",
  "repair",
  "loss",
  "latency",
  "jitter",
  "duplicates",
  "reorder",
  "tail",
  "bandwidth",
  "partition",
  "ring",
  "bridge",
  "heal",
  "lose",
  "filters",
  "hold",
  "release",
  "delay",
  "duplicate",
  "drop",
  "deliver",
  "help",
];

const forStores = ["promote", "demote", "remove", "transfer", "replace", "status", "crash", "restart", "timeout", "pause", "resume", "disk", "clock"];
const forReads = ["get", "seek", "scan"];
const forChanges = ["add", "promote", "demote", "remove", "change"];

/** Completions for the last word of a line. After a space, a new word begins. */
export function completeCommand(line: string, limits: CommandLimits): readonly string[] {
  const words = plainText(line).trimStart().split(/\s+/);
  const word = words[words.length - 1].toLowerCase();
  let before = words.slice(0, -1).map((w) => w.toLowerCase());
  while (before.length > 0 && /^[@#]/.test(before[0])) before = before.slice(1);
  if (before[0] === "region" && before.length > 1) before = before.slice(2);
  const fits = (all: readonly string[]) => all.filter((c) => c.toLowerCase().startsWith(word) && c.toLowerCase() !== word);
  const stores = limits.storeIds.map((id) => `S${id}`);
  if (word.startsWith("@") && before.length === 0) return fits(stores.map((s) => `@${s}`));
  if (word.startsWith("#")) return fits(limits.regionIds.map((id) => `#${id}`));
  if (before.length === 0) return word === "" ? [] : fits(commandNames);
  const [name] = before;
  if (name === "until" || (name === "pause" && before[1] === "when")) {
    return fits(completeCondition(words.slice(name === "until" ? 1 : 2), stores));
  }
  if (name === "pause" && before.length === 1) return fits([...stores, "when"]);
  if (name === "balance") return fits(completeBalance(before, word, stores));
  if (word.startsWith("--")) {
    if (name === "crash") return fits(["--keep"]);
    if (name === "restart") return fits(["--wiped"]);
    if (name === "replace") return fits(["--with"]);
    if (forReads.includes(name)) return fits(name === "scan" ? readFlags : readFlags.filter((f) => f !== "--reverse"));
    return forChanges.includes(name) ? fits(changeFlags) : [];
  }
  if (name === "clients") return before.length === 1 ? fits(workloadNames) : before.length === 2 ? fits(["off"]) : [];
  const last = before[before.length - 1];
  if (name === "change" && before[1] === "rule") return before.length === 2 ? fits([...ruleChanges.map(bugSlug), "none"]) : [];
  if (name === "change" && before.length === 1 && word.startsWith("ru")) return fits(["rule"]);
  if (name === "change" && (last === "change" || /^s\d+$/.test(last))) return fits(["add", "promote", "demote", "remove"]);
  const next = nextStoreId(limits);
  const more = next > 0 ? [`S${next}`] : [];
  if (name === "replace" && before.length > 1) return fits(last === "--with" ? [...more, ...stores.filter((s) => s.toLowerCase() !== before[1])] : ["--with", "off"]);
  if (last === "add" || last === "learner") {
    return fits(last === "learner" ? [...more, ...stores] : [...(name === "change" ? ["learner"] : ["learner", "store"]), ...more, ...stores]);
  }
  if (forStores.includes(last)) return fits(stores);
  return fits(completeFaultCommand(before, word, stores, limits));
}

// Completions for the last word of a fault command.

const onLinks = ["cut", "clog", "repair", "loss", "latency", "jitter", "duplicates", "reorder", "bandwidth", "partition", "ring", "bridge", "heal"];
const onMessages = ["hold", "release", "delay", "duplicate", "drop", "deliver"];
const withKinds = ["lose", "hold", "delay", "duplicate"];
const messagesMax = 4;

function completeFaultCommand(before: readonly string[], word: string, stores: readonly string[], limits: CommandLimits): readonly string[] {
  const [name] = before;
  const last = before[before.length - 1];
  const left = stores.filter((s) => !before.includes(s.toLowerCase()));
  if (last === "from" || last === "to") return withKinds.includes(name) ? stores : [];
  if (before.length === 2 && name === "disk") return diskStates;
  if (before.length === 2 && name === "clock") return clockStates;
  if (before.length === 2 && name === "crash") return ["before sync", "--keep"];
  if (before.length === 2 && name === "restart") return ["--wiped"];
  if (name === "crash" && last === "before") return ["sync"];
  if (name === "crash" && last === "--keep") return ["some", "torn"];
  if (name === "filters") return before.length === 1 ? ["off"] : [];
  if (onLinks.includes(name)) {
    const arrows = name === "partition" ? ["|", ">"] : name === "bridge" ? ["|"] : name === "heal" || name === "ring" ? [] : [">"];
    const named = /^s\d+$/.test(last);
    return word === "" && named && !before.some((w) => arrows.includes(w)) ? [...left, ...arrows] : left;
  }
  if (before.length > 1) return withKinds.includes(name) && !/^\d+$/.test(before[1]) ? ["from", "to"] : [];
  const flying = onMessages.includes(name) ? (limits.cluster?.messages ?? []).slice(0, messagesMax).map((m) => String(m.id)) : [];
  return [...flying, ...(withKinds.includes(name) ? messageTypes.keys() : [])];
}
