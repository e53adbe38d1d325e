/** Commands on keys: reads, writes and their conditions. */
import { create } from "@bufbuild/protobuf";
import { msg, t } from "../../i18n";
import {
  CompareSchema,
  RaftCommandRequestSchema,
  RequestSchema,
  type Compare,
  type RaftCommandRequest,
  type Request,
} from "../../pb/raftcmdpb/v1/raftcmdpb_pb";
import { Capability } from "../../pb/sessionpb/v1/session_pb";
import { formatBytes } from "../state/bytes";
import { readModeFlags } from "../state/requests";
import { formatList } from "../words/format";
import type { CommandDefinition, CommandLine, ParsedCommand } from "./definition";
import { encodeWithin, parseKey, parseValue, type CommandLimits } from "./limits";
import { CommandSyntaxError, isWord, joinWords, splitAt, takeFlags, type Token } from "./tokenizer";

const readModes = new Map([...readModeFlags].map(([mode, flag]) => [flag, mode]));

const modeFlags = [...readModes.keys()];
const readFlags = [...modeFlags, "--reverse"];
const scanLimitDefault = 10;

export const keyCommands: readonly CommandDefinition[] = [
  onKeys({
    name: "put",
    synonyms: ["set", "write", "store", "save", "insert", "update"],
    needs: Capability.PROPOSE,
    examples: [
      { template: "put city Kyoto", does: msg("writes a key") },
      {
        template: "put city Oslo if city = Kyoto",
        does: msg("writes only if the condition holds; another condition: if absent city"),
      },
      { template: "put a 1; put b 2", does: msg("does all of it or nothing") },
      {
        template: 'put path "C:\\new dir"',
        does: msg("quotes hold text with spaces; everything between them is stored as it is"),
      },
      {
        template: `put quote '“Hi”'`,
        does: msg("stores the curly quotes; without other quotes around them, they work like straight ones"),
      },
      {
        template: "put note $'two\\nlines'",
        does: msg("stores a line break; also: \\t, \\r, \\\\, \\', and \\xff for a byte"),
      },
    ],
  }),
  onKeys({
    name: "get",
    synonyms: ["read", "fetch", "show", "cat"],
    needs: Capability.READ,
    examples: [
      {
        template: "get city",
        does: msg("reads a key, after the leader has confirmed with a quorum that it still leads"),
      },
      { template: "get city --log", does: msg("reads through an entry in the log") },
      {
        template: "get city --lease",
        does: msg("reads from the leader without asking a quorum, while its lease is valid"),
      },
      {
        template: "get city --stale",
        does: msg("reads what one store has applied, which may be out of date"),
      },
      {
        template: "@{member} get city",
        does: msg("sends the command to that store, once; otherwise, the client finds the leader"),
      },
    ],
    flags: modeFlags,
  }),
  onKeys({
    name: "seek",
    needs: Capability.READ,
    examples: [
      { template: "seek c", does: msg("reads the first key at or after c") },
    ],
    flags: modeFlags,
  }),
  onKeys({
    name: "scan",
    synonyms: ["keys", "ls", "list", "range"],
    needs: Capability.READ,
    examples: [
      {
        template: "scan a z 10",
        does: msg("reads at most 10 keys from a up to, but not including, z"),
      },
      { template: "scan a z 10 --reverse", does: msg("reads backwards from the end") },
    ],
    flags: readFlags,
  }),
  onKeys({
    name: "delete",
    synonyms: ["del", "rm", "unset", "erase"],
    needs: Capability.PROPOSE,
    examples: [
      { template: "delete city", does: msg("deletes a key") },
    ],
  }),
];

/** These commands can be combined in one line, so they share their parser and their printer. */
function onKeys(own: Omit<CommandDefinition, "parse">): CommandDefinition {
  return {
    ...own,
    takes: "keys",
    parse: (line, limits) => parseKeyLine([{ text: line.name, typed: line.typedName, quoted: false }, ...line.args], line, limits),
    print(action) {
      const command = action.case === "propose" ? action.value.request : undefined;
      if (!command?.requests.some(({ request }) => request.case === own.name)) return false;
      return byteNotations.map((quote) => printKeyCommand(command, quote));
    },
  };
}

type Notation = (bytes: Uint8Array) => string;

/** The usual notation, and one with quotes for words that mean something else in their place, as in split "#2". */
export const byteNotations: readonly Notation[] = [
  (bytes) => formatBytes(bytes, Infinity),
  (bytes) => formatBytes(bytes, Infinity).replace(/^[^"']+$/, '"$&"'),
];

function printKeyCommand({ requests, compares, header }: RaftCommandRequest, quote: Notation): string {
  const conditions = compares.map(({ key, expect }) => (expect.case === "value" ? `${quote(key)} = ${quote(expect.value)}` : `absent ${quote(key)}`));
  return joinWords(
    requests.map((request) => printRequest(request, quote)).join("; "),
    readModeFlags.get(header?.readMode),
    conditions.length > 0 && `if ${conditions.join(" and ")}`,
  );
}

function printRequest({ request }: Request, quote: Notation): string {
  if (!request.case) return "";
  if (request.case !== "scan") return joinWords(request.case, quote(request.value.key), request.case === "put" && quote(request.value.value));
  const { startKey, endKey, limit, reverse } = request.value;
  return joinWords("scan", quote(startKey), endKey.length > 0 && quote(endKey), limit !== scanLimitDefault && String(limit), reverse && "--reverse");
}

export function parseKeyLine(words: readonly Token[], { storeId, regionId }: Pick<CommandLine, "storeId" | "regionId">, limits: CommandLimits): ParsedCommand {
  return { kind: "propose", storeId, regionId, addStores: 0, request: parseKeyCommand(words, limits) };
}

function parseKeyCommand(given: readonly Token[], limits: CommandLimits): RaftCommandRequest {
  const { rest: words, flags } = takeFlags(given, readFlags);
  const modes = [...flags].filter((f) => readModes.has(f));
  if (modes.length > 1) throw new CommandSyntaxError(t("A read takes only one of {flags}", { flags: formatList(modes) }));
  const readMode = readModes.get(modes[0]);
  const at = words.findIndex((w) => isWord(w, "if"));
  const compares = at >= 0 ? parseConditions(words.slice(at + 1), limits) : [];
  const parts = splitAt(at >= 0 ? words.slice(0, at) : words, (w) => isWord(w, ";"));
  const requests = parts.filter((p) => p.length > 0).map((p) => parseRequest(p, limits, flags.has("--reverse"), parts.length > 1));
  if (requests.length === 0) throw new CommandSyntaxError(t("Type a command before “if”, for example: put city Oslo if city = Kyoto"));
  if (requests.length > limits.requestsMax) {
    throw new CommandSyntaxError(t("At most {limit} commands can be combined, not {count}", { limit: limits.requestsMax, count: requests.length }));
  }
  const writes = requests.some((r) => r.request.case === "put" || r.request.case === "delete");
  if (writes && modes.length > 0) throw new CommandSyntaxError(t("{flag} works only for reads; writes always go through the log", { flag: modes[0] }));
  if (flags.has("--reverse") && !requests.some((r) => r.request.case === "scan")) {
    throw new CommandSyntaxError(t("--reverse works only for scan, for example: scan a z 10 --reverse"));
  }
  return create(RaftCommandRequestSchema, {
    header: { readMode },
    requests,
    compares,
  });
}

function parseRequest(words: readonly Token[], limits: CommandLimits, reverse: boolean, ofSeveral: boolean): Request {
  const name = words[0].text.toLowerCase();
  const args = words.slice(1);
  switch (name) {
    case "put":
      if (args.length !== 2) throw new CommandSyntaxError(t('put takes a key and a value (use quotes if they contain spaces), for example: put city "New York"'));
      return create(RequestSchema, {
        request: { case: "put", value: { key: parseKey(args[0], limits), value: parseValue(args[1], limits) } },
      });
    case "get":
    case "seek":
    case "delete": {
      const example = name === "seek" ? "seek c" : `${name} city`;
      if (args.length !== 1) throw new CommandSyntaxError(t("{command} takes one key, for example: {example}", { command: name, example }));
      return create(RequestSchema, { request: { case: name, value: { key: parseKey(args[0], limits) } } });
    }
    case "scan":
      return parseScan(args, limits, reverse, /^[ -~]+$/.test(words[0].typed ?? ""));
    default:
      if (ofSeveral) throw new CommandSyntaxError(t("Only put, get, seek, scan and delete can be combined with “;”, not {text}", { text: words[0].text }));
      throw new CommandSyntaxError(t("There is no command {text}; type help for a list", { text: words[0].text }));
  }
}

/** After a plain command word, full-width digits in the second place are the end key, as in scan １ ５. */
function parseScan(args: readonly Token[], limits: CommandLimits, reverse: boolean, plain: boolean): Request {
  if (args.length > 3) throw new CommandSyntaxError(t("scan takes a first key, an end key and a limit, for example: scan a z 10"));
  const isLimit = (t: Token | undefined) => t !== undefined && !t.quoted && /^\d+$/.test(t.text);
  let end = args[1];
  let limit = args[2];
  if (args.length === 2 && isLimit(end) && (!plain || /^\d+$/.test(end.typed ?? ""))) [end, limit] = [{ text: "", quoted: true }, end];
  if (limit && (!isLimit(limit) || Number(limit.text) < 1 || Number(limit.text) > 1000)) {
    throw new CommandSyntaxError(t("The limit of scan must be a whole number from 1 to 1,000, not {text}", { text: limit.text }));
  }
  return create(RequestSchema, {
    request: {
      case: "scan",
      value: {
        startKey: args[0] ? encodeWithin(args[0], limits.keyBytesMax, "key") : new Uint8Array(),
        endKey: end ? encodeWithin(end, limits.keyBytesMax, "key") : new Uint8Array(),
        limit: limit ? Number(limit.text) : scanLimitDefault,
        reverse,
      },
    },
  });
}

function parseConditions(words: readonly Token[], limits: CommandLimits): Compare[] {
  return splitAt(words, (w) => isWord(w, "and")).map((part) => {
    if (part.length === 2 && isWord(part[0], "absent")) {
      return create(CompareSchema, { key: parseKey(part[1], limits), expect: { case: "absent", value: true } });
    }
    if (part.length === 3 && part[1].text === "=") {
      return create(CompareSchema, {
        key: parseKey(part[0], limits),
        expect: { case: "value", value: parseValue(part[2], limits) },
      });
    }
    throw new CommandSyntaxError(t("A condition looks like this: if city = Kyoto, or: if absent city"));
  });
}
