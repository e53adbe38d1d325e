/** Turns what is typed in the key table into bytes, and a value into a text that can be edited without changing any other byte. */
import { t } from "../../../i18n";
import { encodeWithin } from "../../../model/command/limits";
import { CommandSyntaxError, readQuoted, type Token } from "../../../model/command/tokenizer";
import { formatBytes } from "../../../model/state/bytes";
import { formatSize, toSentence } from "../../../model/words/format";

/** A conditional write has the key and the value twice each, and must fit into the 64 KiB of a message to a server. */
export const editedBytesMax = 24 << 10;

/** No notation needs more characters for a byte than \xff, with room for the quotes. Longer texts are not parsed. */
const charactersPerByteMax = 5;

/** Either the bytes, or a sentence about the mistake. */
export type Typed = { readonly bytes: Uint8Array; readonly mistake?: undefined } | { readonly bytes?: undefined; readonly mistake: string };

/** A value in a text field. isQuoted: it is written as in a command, because the field would hide or change some of its bytes. */
export interface Draft {
  readonly text: string;
  readonly isQuoted: boolean;
}

/** Reads a prefix like a key in a command. Spaces need no quotes, and a closing quote may not have been typed yet. */
export function parsePrefix(text: string, keyBytesMax: number): Typed {
  const typed = parseBytes(text, keyBytesMax, "key");
  const opening = /^\s*\$?(["'“‘])/.exec(text)?.[1];
  if (typed.bytes || !opening) return typed;
  const closed = parseBytes(text + opening, keyBytesMax, "key");
  return closed.bytes ? closed : typed;
}

export function draftOf(value: Uint8Array): Draft {
  const harmless = [..."\n\t'"].map((character) => character.charCodeAt(0));
  const space = " ".charCodeAt(0);
  const rest = value.map((byte) => (harmless.includes(byte) ? space : byte));
  const isQuoted = formatBytes(rest, Infinity).startsWith("$'");
  return { text: isQuoted ? formatBytes(value, Infinity) : new TextDecoder().decode(value), isQuoted };
}

export function parseDraft({ text, isQuoted }: Draft, valueBytesMax: number): Typed {
  const bytesMax = Math.min(valueBytesMax, editedBytesMax);
  return isQuoted ? parseBytes(text, bytesMax, "value") : catchMistake(() => encodeWithin({ text, quoted: true }, bytesMax, "value"));
}

function parseBytes(text: string, bytesMax: number, what: "key" | "value"): Typed {
  if (text.length > charactersPerByteMax * bytesMax) {
    return { mistake: t("This is longer than the limit of {limit}.", { limit: formatSize(bytesMax) }) };
  }
  return catchMistake(() => encodeWithin(readToken(text.trim()), bytesMax, what));
}

function readToken(text: string): Token {
  const quoted = text === "" ? null : readQuoted(text, (rest) => /^\s|^$/.test(rest));
  if (quoted && quoted.end < text.length) throw new CommandSyntaxError(t("Nothing may follow the closing quote"));
  return quoted?.token ?? { text, quoted: false };
}

function catchMistake(parse: () => Uint8Array): Typed {
  try {
    return { bytes: parse() };
  } catch (error) {
    if (error instanceof CommandSyntaxError) return { mistake: toSentence(error.message) };
    throw error;
  }
}
