/** Recognises the encoding of a text, or says what a file is instead. */
import { FileProblem, headBytes, latin1 } from "./fileProblem";
import { msg, type Message } from "../../i18n";

/** UTF-32 comes before UTF-16, because their little-endian marks begin alike. */
const encodings = ["utf-8", "utf-32le", "utf-32be", "utf-16le", "utf-16be"] as const;
type Encoding = (typeof encodings)[number];

/** Keeps the byte order mark. If fatal, it throws on bytes that are no character. */
export function decode(bytes: Uint8Array, encoding: Encoding, fatal: boolean): string {
  if (!encoding.startsWith("utf-32")) return new TextDecoder(encoding, { fatal, ignoreBOM: true }).decode(bytes);
  // Browsers have no decoder for UTF-32.
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const parts: string[] = [];
  let points: number[] = [];
  for (let at = 0; at < bytes.length; at += 4) {
    const point = at + 4 <= bytes.length ? view.getUint32(at, encoding === "utf-32le") : Infinity;
    const valid = point < 0xd800 || (point > 0xdfff && point <= 0x10ffff);
    if (fatal && !valid) throw new TypeError("invalid UTF-32");
    if (points.push(valid ? point : 0xfffd) < headBytes) continue;
    parts.push(String.fromCodePoint(...points));
    points = [];
  }
  return parts.join("") + String.fromCodePoint(...points);
}

const isControl = (c: string) => c < "\t" || (c > "\r" && c < " " && c !== "\x1b");
const countControls = (text: string) => [...text].filter(isControl).length;

/** Goes by the byte order mark. Without one, it goes by the zeros that ASCII characters have in UTF-16 and UTF-32. */
export function encodingOf(head: Uint8Array): Encoding {
  const marked = encodings.find((encoding) => decode(head.subarray(0, 4), encoding, false).startsWith("\ufeff"));
  if (marked) return marked;
  const looksLike = (encoding: Encoding) => {
    const text = decode(head, encoding, false);
    return countControls(text) === 0 && (text.match(/[\t-\r -~]/g)?.length ?? 0) >= Math.max(2, text.length / 8);
  };
  return (!/^[ -~]{4}/.test(latin1(head)) && encodings.slice(1).find(looksLike)) || "utf-8";
}

const withoutMarks = (text: string) => text.replace(/^\ufeff+/, "");

export const startOfText = (head: Uint8Array): string => withoutMarks(decode(head, encodingOf(head), false));

/** Line ends stay as they are, because JSON accepts all. Throws a FileProblem. */
export function decodeText(content: Uint8Array): string {
  try {
    return withoutMarks(decode(content, encodingOf(content.subarray(0, headBytes)), true));
  } catch {
    throw new FileProblem(msg("{file} has an encoding that cannot be recognised, or is truncated: save it as UTF-8."));
  }
}

const otherPackings = [
  ["\xfd7zXZ\x00", "xz", "xz -d"],
  ["\x5d\x00\x00", "lzma", "xz -d"],
  ["\x28\xb5\x2f\xfd", "zstd", "zstd -d"],
  ["\x50\x2a\x4d\x18", "zstd", "zstd -d"],
  ["7z\xbc\xaf\x27\x1c", "7z", "7z x"],
  ["Rar!\x1a\x07", "rar", "unrar x"],
  ["\x04\x22\x4d\x18", "lz4", "lz4 -d"],
  ["LZIP\x01", "lzip", "lzip -d"],
  ["\x89LZO\x00", "lzop", "lzop -d"],
  ["\x1f\x9d", "compress", "gzip -d"],
  ["MSCF\x00\x00\x00\x00", "cab", "cabextract"],
  ["BZh1AY&SY", "bzip2", "bzip2 -d"],
] as const;

export const binaryProblem = msg("{file} is a binary file, not text.");

/** Allows text a stray control character. */
export function isBinary(head: Uint8Array): boolean {
  const text = decode(head, encodingOf(head), false);
  return countControls(text) >= Math.max(4, text.length / 50);
}

/** For a file that is recognised but cannot be read, the reason; otherwise null. */
export function unreadableProblem(head: Uint8Array): Message | null {
  // The digit is bzip2's block size.
  const bytes = latin1(head.subarray(0, 16)).replace(/^BZh\d/, "BZh");
  const other = otherPackings.find(([magic]) => bytes.startsWith(magic));
  if (other)
    return msg("{file} is packed with {packer}, which raftplay does not read: unpack it first, such as with “{command}”.", {
      packer: other[1],
      command: other[2],
    });
  if (bytes.startsWith("LPKSHHRH")) {
    return msg("{file} is a binary journal of systemd: turn it into text with “journalctl --file FILE -o short-iso-precise”.");
  }
  const text = decode(head, encodingOf(head), false);
  const start = withoutMarks(text);
  const wasPacked = start.startsWith("PK\x03\x04") || (start[0] === "\x1f" && start.slice(2, 5).includes("\b"));
  if (wasPacked || (text !== start && isBinary(head))) {
    return msg("{file} is a binary file that was saved as text, as PowerShell's > and | do, and cannot be repaired: get it again.");
  }
  return null;
}

/** Why the head of a file is not that of a plain text; null if it is. */
export function textProblem(head: Uint8Array): Message | null {
  const problem = unreadableProblem(head) ?? (isBinary(head) ? binaryProblem : null);
  if (problem) return problem;
  const start = startOfText(head);
  if (/^\s*(<\?xml[^>]*>\s*|<!--((?!-->).)*-->\s*)*<(!doctype\s+html|html|head)[\s>]/is.test(start)) {
    return msg(
      "{file} is a web page (HTML) that was saved instead of the file: download the file itself, such as with a Raw or Download button.",
    );
  }
  if (start.startsWith("{\\rtf")) return msg("{file} is rich text (RTF): save it as plain text.");
  return head.length < headBytes && start.trim() === "" ? msg("{file} is empty.") : null;
}
