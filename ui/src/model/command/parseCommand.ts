/** Turns a line into a request, an action, or one sentence about its error. definitions.ts lists the commands. */
import { t } from "../../i18n";
import type { ParsedCommand } from "./definition";
import { definitions, findCommand } from "./definitions";
import { parseKeyLine } from "./keyCommands";
import { parseRegionId, parseStoreId, type CommandLimits } from "./limits";
import { plainCondition } from "./plainCondition";
import { tokenize, CommandSyntaxError, type Token } from "./tokenizer";
import { plainText } from "./typedText";

export { completeCommand } from "./autocomplete";
export type { ParsedCommand } from "./definition";
export type { CommandLimits } from "./limits";

/** The simulation reads a condition, so it is not split into tokens. */
const watchNames = definitions.filter(({ takes }) => takes === "condition").map(({ name }) => name.replace(" ", "\\s+"));
const watchCommand = new RegExp(`^\\s*(${watchNames.join("|")})\\b\\s*([^]*?)\\s*$`, "i");

export function parseCommand(line: string, limits: CommandLimits): ParsedCommand {
  if (watchCommand.test(plainText(line))) return orInvalid(() => parseWatch(plainCondition(line), limits));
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

function parseWatch(line: string, limits: CommandLimits): ParsedCommand {
  const [, name = "until", condition] = watchCommand.exec(line) ?? [];
  if (!condition) throw new CommandSyntaxError(t("Type a condition, for example: {command} two stores lead", { command: name }));
  const { definition } = findCommand(name.split(/\s+/))!;
  return definition.parse({ name, args: [{ text: condition, quoted: true }], storeId: 0, regionId: 0 }, limits);
}

function parse(line: readonly Token[], limits: CommandLimits): ParsedCommand {
  const { storeId, regionId, words } = parseAddress(line, limits);
  if (words.length === 0) throw new CommandSyntaxError(t("Type a command, for example: put city Kyoto"));
  const found = findCommand(words.map(({ text }) => text));
  // Requests on keys can also begin with a flag or a semicolon. Their parser refuses unknown words.
  if (!found || found.definition.takes === "condition") return parseKeyLine(words, { storeId, regionId }, limits);
  const { definition, name, length } = found;
  return definition.parse({ name, typedName: words[0].typed, args: words.slice(length), storeId, regionId }, limits);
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
