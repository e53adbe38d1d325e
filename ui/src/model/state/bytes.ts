/** Keys and values: their order, and their notation, which is the same in every language. */

const utf8 = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });
const bytesPerCharacterMax = 4;
const encoder = new TextEncoder();
/** Characters that would break a line, hide, or look like a space. */
const unprintable = "[\\p{Cc}\\u200b\\u200e\\u200f\\u2028-\\u202e\\u2060-\\u206f\\ufeff]|[^\\S ]";
const hasUnprintable = new RegExp(unprintable, "u");
const escapedInText = new RegExp(`${unprintable}|['\\\\]`, "gu");
const escapedInBytes = /[^ -~]|['\\]/g;
const shortEscapes: Readonly<Record<string, string>> = { "\n": "\\n", "\t": "\\t", "\r": "\\r", "\\": "\\\\", "'": "\\'" };
/** Words that need quotes, because a command would take them for something else. */
const ambiguous = /^$|[\s"';=]|^--|^(if|and|absent)$|^-?[‐-―−ー]|^\$?\p{QMark}/iu;
/** A text gets the first of these whose closing quote it does not contain. */
const quotePairs = ['""', "''", "“”"];

/**
 * Formats a key or value as it can be typed in a command: Kyoto, "New York", “O'Brien "x"”, $'two\nlines'. The notation is described in
 * command/tokenizer.ts. After lengthMax characters, or bytes that are not text, it ends with "…".
 */
export function formatBytes(bytes: Uint8Array, lengthMax = 200): string {
  const text = decodeText(bytes, lengthMax);
  const cut = (text ?? bytes).length > lengthMax;
  const shown = text !== null ? cutText(text, lengthMax) : String.fromCharCode(...bytes.subarray(0, lengthMax));
  const end = cut ? "…" : "";
  const quotes = quotePairs.find(([, closing]) => !text?.includes(closing));
  if (text === null || hasUnprintable.test(text) || !quotes) {
    const hex = (c: string) =>
      Array.from(text === null ? [c.charCodeAt(0)] : encoder.encode(c), (b) => `\\x${b.toString(16).padStart(2, "0")}`).join("");
    return `$'${shown.replace(text === null ? escapedInBytes : escapedInText, (c) => shortEscapes[c] ?? hex(c))}'${end}`;
  }
  // A cut text gets quotes, too, so that nobody takes the end for a part of it.
  return cut || ambiguous.test(text.normalize("NFKC")) ? quotes[0] + shown + quotes[1] + end : text;
}

/** null if the bytes are not UTF-8. Events cut long values anywhere, so the last bytes do not matter if they are not shown. */
function decodeText(bytes: Uint8Array, lengthShown: number): string | null {
  for (let omitted = 0; omitted < bytesPerCharacterMax; omitted++) {
    try {
      const text = utf8.decode(bytes.subarray(0, bytes.length - omitted));
      return omitted === 0 || text.length > lengthShown ? text : null;
    } catch {
      if (bytes.length <= lengthShown) break;
    }
  }
  return null;
}

/** The beginning of a text, of at most this length, without half a surrogate pair at its end. */
export function cutText(text: string, lengthMax: number): string {
  return text.slice(0, lengthMax).replace(/[\ud800-\udbff]$/, "");
}

/** The text, or its beginning and an ellipsis if it is longer than this. */
export function shorten(text: string, lengthMax: number): string {
  return text.length > lengthMax ? `${cutText(text, lengthMax - 1)}…` : text;
}

export function encodeText(text: string): Uint8Array {
  return encoder.encode(text);
}

/** Compares bytewise, as the engine orders keys; returns a negative number, 0 or a positive number. */
export function compareBytes(a: Uint8Array, b: Uint8Array): number {
  const length = Math.min(a.length, b.length);
  for (let i = 0; i < length; i++) if (a[i] !== b[i]) return a[i] - b[i];
  return a.length - b.length;
}
