/** Finds the command that a refused line probably means: after a typo, a habit from another tool, or forgotten quotes. */
import { encodeText, formatBytes } from "../state/bytes";
import { findLeader } from "../state/regions";
import { completeCommand } from "./autocomplete";
import { commandNamed, commandNames, definitions } from "./definitions";
import { storeWord, type CommandLimits } from "./limits";
import { parseCommand } from "./parseCommand";
import { plainCondition } from "./plainCondition";
import { plainText } from "./typedText";

/** A prompt, a program's name or another word that stands before a command elsewhere. */
const leadIn = /^(?:[$>/]\s*|(?:etcdctl|redis-cli|raftplay|ctl|member|endpoint|sudo|please|(?:run|wait|play)(?=\s+until))\s+)+/i;
const asksForValue = /^put \S+ $/;
const namesMember = /^(?:s?\d+|(?:learner|voter|leader|member|store|node|server)\d*)\W*$/i;
const lineLengthMax = 1000;

/** A valid command; "" if none is near. sentence is the core's untranslated refusal, and begun is what the page had typed for the user. */
export function nearestCommand(typed: string, limits: CommandLimits, sentence = "", begun = ""): string {
  if (typed.length > lineLengthMax) return "";
  const isValid = (line: string): boolean => parseCommand(line, limits).kind !== "invalid";
  if (isValid(typed)) return correctCondition(typed, sentence);
  // The user has typed a whole command after the beginning, or only a value in its place.
  const afterBegun = begun && typed.startsWith(begun) ? [typed.slice(begun.length)] : [];
  const candidates = [...afterBegun, ...corrections(typed.trim(), limits)];
  const [firstWord, ...otherWords] = plainText(typed).trim().toLowerCase().split(/\s+/);
  const isCommand = otherWords.length > 0 && commandNames.includes(firstWord);
  if (asksForValue.test(begun) && afterBegun.length === 0 && !isCommand) candidates.push(begun + quote(typed));
  return (typed !== "" && candidates.find(isValid)) || "";
}

/** Where the page has typed "put city " for the user, all that follows is the value, as in a form. "" if the line is something else. */
export function withValue(line: string, limits: CommandLimits, begun: string): string {
  if (!asksForValue.test(begun) || !line.startsWith(begun) || parseCommand(line, limits).kind !== "invalid") return "";
  const value = line.slice(begun.length).trim();
  if (value === "" || /^(put|get) |;|\s(if\s|--)/i.test(plainText(value))) return "";
  const command = begun + quote(value);
  return parseCommand(command, limits).kind === "invalid" ? "" : command;
}

/** The simulation reads conditions, and its refusal has the correction of a typo. */
function correctCondition(line: string, sentence: string): string {
  const [, wrong, right] = /no condition "(.*)"\. Did you mean "(.*)"\?/.exec(sentence) ?? [];
  const plain = wrong ? plainCondition(line) : "";
  return wrong && plain.includes(wrong) ? plain.replace(wrong, () => right) : "";
}

/** Lines that the user may have meant, the most likely first. */
function corrections(typed: string, limits: CommandLimits): string[] {
  const line = typed.replace(/^[`"'“‘]([^"“”]*)[`"'”’]$/, "$1").replace(leadIn, "");
  const [, address, first, rest] = /^((?:[@#＠＃]\S+\s+)*)(\S*)\s*([^]*)$/.exec(line)!;
  const word = plainText(first).toLowerCase().replace(/:$/, "");
  const commands = namesLike(word).flatMap((name) =>
    (commandNamed(name)?.takes === "keys" ? keyArguments(name, rest) : otherArguments(name, rest, limits)).map((args) =>
      `${name} ${args}`.trim(),
    ),
  );
  const [, key, value] = /^([^\s=＝]+)\s*[=＝]\s*([^]+)$/.exec(`${first} ${rest}`.trim()) ?? [];
  const [, glued, store] = /^([a-z]+?)(s?\d+)$/.exec(word) ?? [];
  return [
    ...foreignCommands(word, rest),
    ...commands,
    ...(key ? [`put ${key} ${quote(value)}`] : []),
    ...(glued ? [`${glued} ${store.toUpperCase()} ${rest}`.trim()] : []),
    // S2 crash
    ...(/^s\d+$/.test(word) ? namesLike(plainText(rest).toLowerCase()).map((name) => `${name} ${word.toUpperCase()}`) : []),
  ].map((command) => plainText(address) + command);
}

function namesLike(word: string): string[] {
  const same = definitions.filter(({ synonyms }) => synonyms?.includes(word)).map(({ name }) => name);
  if (commandNames.includes(word)) return [word, ...same];
  return same.length > 0 ? same : commandNames.filter((name) => isTypo(word, name));
}

/** Commands of Redis and etcdctl that differ from ours in more than the name. */
function foreignCommands(word: string, rest: string): string[] {
  const args = rest.split(/\s+/);
  if (word === "setnx" || (word === "set" && /^nx$/i.test(args[2] ?? ""))) return [`put ${args[0]} ${args[1] ?? ""} if absent ${args[0]}`];
  // With one word that is about no member, remove means what it does elsewhere.
  if (word === "remove" && args.length === 1 && !namesMember.test(plainText(rest))) return [`delete ${rest}`];
  if (word === "mset") return [args.flatMap((key, at) => (at % 2 === 0 ? `put ${key} ${args[at + 1] ?? ""}` : [])).join("; ")];
  if (word === "mget") return [args.map((key) => `get ${key}`).join("; ")];
  if (word === "keys" && rest.endsWith("*")) return [scanOfPrefix(rest.slice(0, -1))];
  if (word === "get" && args.includes("--prefix")) return [scanOfPrefix(args.find((arg) => arg !== "--prefix") ?? "")];
  return [];
}

function scanOfPrefix(typed: string): string {
  const start = encodeText(typed.replace(/^["']|["']$/g, ""));
  if (start.length === 0) return "scan";
  const end = start.map((byte, at) => (at === start.length - 1 ? byte + 1 : byte));
  return `scan ${formatBytes(start, Infinity)} ${formatBytes(end, Infinity).replace(/^\d+$/, '"$&"')}`;
}

function keyArguments(name: string, typed: string): string[] {
  const mended = typed
    .replace(/\s*(?:,|，|&&|\sand|\sthen)?\s(put|get|delete)\s/gi, (all, next: string, at: number) =>
      /[;；]/.test(typed[at - 1]) ? all : `; ${next} `,
    )
    .replace(/\s(?:if|when|where)\s+([^\s=]+)\s*(?:={1,3}|\sis\s)\s*/i, " if $1 = ")
    .replace(/--consistency[= ]"?s"?/, "--stale")
    .replace(/(?<=\s)\S+$/, (last) => {
      const flag = plainText(last).toLowerCase().replace(/^-*/, "--");
      return commandNamed(name)?.flags?.find((known) => known === flag || isTypo(flag, known)) ?? last;
    })
    .replace(/\s+[.。]$/, "");
  // What follows the key and the value stays as it is.
  const [, own, tail] = /^([^]*?)((?:\s+if\s|\s+--|\s*;)[^]*)?$/i.exec(mended)!;
  if (own === "" || name === "scan") return [typed, mended];
  if (name !== "put") return [typed, mended, quote(own) + (tail ?? "")];
  const [, key, value] =
    /^([^\s=＝]+)\s*[=＝]\s*([^]+)$/.exec(own) ??
    /^([^\s:：]+)[:：](\S+)$/.exec(own) ??
    /^(["“][^"”]*["”]|\S+)\s+(?:to\s+)?([^]+)$/.exec(own) ??
    [];
  return [typed, ...(key ? [`${key} ${quote(value)}${tail ?? ""}`] : []), mended];
}

function otherArguments(name: string, typed: string, limits: CommandLimits): string[] {
  if (commandNamed(name)?.takes === "condition") return [typed];
  const leader = limits.cluster && findLeader(limits.cluster, limits.regionSelected);
  const plain = plainText(typed)
    .replace(/\b(?:s|n|store|node|server|member|peer)[\s#-]*(\d+)\b/gi, "S$1")
    .replace(/\b(?:the\s+)?leader\b/i, (words) => (leader ? storeWord(leader.storeId, limits.cluster) : words))
    .replace(/\b(?:a\s+)?(?:new\s+)?(?:node|server|store)$/i, "store");
  let spelled = "";
  for (const word of plain.split(/\s+/)) {
    const known = [...completeCommand(`${name} ${spelled}`, limits), ...completeCommand(`${name} ${spelled}--`, limits)].flatMap((c) =>
      c.split(" "),
    );
    const bare = word.toLowerCase().replace(/^-+/, "");
    const like =
      known.find((c) => c.replace(/^--/, "") === bare) ?? known.find((c) => !/\d/.test(c + word) && isTypo(bare, c.replace(/^--/, "")));
    spelled += `${like ?? word} `;
  }
  const direction =
    name === "cut" || name === "clog" ? plain.replace(/^from\s+|(\s)to(?=\s)/gi, (_, space?: string) => (space ? " >" : "")) : plain;
  return [
    plain,
    spelled,
    direction
      .replace(/\b(?:and|from|to|between)\s+|(?<=\d)\s*-\s*(?=S\d)/gi, " ")
      .replace(/\s+/g, " ")
      .trim(),
    plain.replace(/^all$/i, ""),
  ];
}

/** Text as one key or value, without the quotes that the user has tried to put around it. */
function quote(text: string): string {
  return formatBytes(encodeText(text.replace(/^["“„]([^"“”]*)["“”]?$|^['‘]([^]*)['’]$/, "$1$2")), Infinity);
}

/** Reports whether one letter is missing, added or wrong, or two are swapped. In a long word, two neighbours may be wrong. */
function isTypo(typed: string, word: string): boolean {
  let [a, b] = [typed, word];
  while (a !== "" && a[0] === b[0]) [a, b] = [a.slice(1), b.slice(1)];
  while (a !== "" && a.at(-1) === b.at(-1)) [a, b] = [a.slice(0, -1), b.slice(0, -1)];
  return typed.length > 1 && (Math.max(a.length, b.length) <= (word.length > 6 ? 2 : 1) || (a.length === 2 && a[1] + a[0] === b));
}
