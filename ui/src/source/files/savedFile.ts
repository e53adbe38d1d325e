/**
 * Reads runs and recordings as people save them: packed or not, and in any encoding of Unicode. It goes by content, as the command line
 * does in internal/files/input, whose testdata/cases.json tests both.
 */
import { gunzip, Input, isClutter, packingOf, tarEntries, zipEntries, zipNames, type Pieces } from "./archiveEntries";
import { damaged, FileProblem, headBytes, tooLarge } from "./fileProblem";
import { joinPieces } from "./readStream";
import { decodeText, startOfText, textProblem } from "./savedText";
import { msg, type Message } from "../../i18n";
import { cutText } from "../../model/state/bytes";

export type FileKind = "run" | "work" | "recording" | "backup" | "unknown";

/** Of a run and of a recording, when they are unpacked. */
const contentBytesMax = 128 << 20;
/** A recording may be this many times as large, unless it is packed more tightly than real events can be. */
export const recordingLargeTimes = 4;
const recordingPackingMax = 300;
const layersMax = 8;
const entriesMax = 1000;

export interface SavedFile {
  readonly kind: FileKind;
  /** What is wrong with the file, for describeProblem; null if nothing is known to be. */
  readonly problem: Message | null;
  /** Empty if there is a problem, or if the kind is not wanted. */
  readonly content: Uint8Array;
}

/** Unpacks a file, but no further than its beginning unless it is of a wanted kind. */
export async function readSavedFile(file: Blob, wanted: readonly FileKind[]): Promise<SavedFile> {
  let kind: FileKind = "unknown";
  const isWanted = (head: Uint8Array) => isPacked(head) || wanted.includes((kind = kindOf(head)));
  const bytesMax = () => {
    if (kind !== "recording") return contentBytesMax;
    return Math.min(Math.max(recordingPackingMax * file.size, contentBytesMax), recordingLargeTimes * contentBytesMax);
  };
  try {
    let content = await read(file, headBytes);
    // A large file may be unwanted once it is unpacked, so its size counts only afterwards.
    if (isWanted(content)) content = await read(file, bytesMax() + 1);
    for (let layers = 0; isPacked(content); layers++) {
      if (layers === layersMax)
        throw new FileProblem(msg("{file} is packed more than {limit} times: unpack it first.", { limit: layersMax }));
      content = unpackOnce(content, bytesMax, isWanted);
    }
    const head = content.subarray(0, headBytes);
    const whole = isWanted(head);
    const problem = kindOf(head) === "recording" ? null : textProblem(head);
    if (problem) throw new FileProblem(problem);
    if (whole && content.length > bytesMax()) throw tooLarge(bytesMax());
    return { kind, problem: null, content: whole ? content : new Uint8Array() };
  } catch (error) {
    if (!(error instanceof FileProblem)) throw error;
    return { kind, problem: error.problem, content: new Uint8Array() };
  }
}

async function read(file: Blob, bytes: number): Promise<Uint8Array> {
  try {
    // A slice of a folder may be empty instead of failing.
    return new Uint8Array(await (file.size > bytes ? file.slice(0, bytes) : file).arrayBuffer());
  } catch {
    throw new FileProblem(msg("{file} is a folder, or cannot be read: choose a file."));
  }
}

const isPacked = (head: Uint8Array): boolean => packingOf(head) !== "";

/** Removes one layer of packing. Returns only the head of the content if isWanted refuses that. */
function unpackOnce(packed: Uint8Array, bytesMax: () => number, isWanted: (head: Uint8Array) => boolean): Uint8Array {
  const pieces: Uint8Array[] = [];
  let size = 0;
  try {
    for (const piece of packingOf(packed) === "gzip" ? gunzip(new Input([packed])) : onlyFile(packed, bytesMax())) {
      pieces.push(piece);
      size += piece.length;
      if (size >= headBytes && size - piece.length < headBytes && !isWanted(joinPieces(pieces).subarray(0, headBytes))) break;
      if (size > bytesMax()) throw tooLarge(bytesMax());
    }
  } catch (error) {
    // Of a file that is too large, the end was not read.
    throw packed.length > bytesMax() ? tooLarge(bytesMax()) : error;
  }
  return joinPieces(pieces);
}

/** The content of the one file in a zip or tar file. */
function* onlyFile(archive: Uint8Array, clutterBytesMax: number): Pieces {
  const format = packingOf(archive);
  checkNames(format === "zip" ? zipNames(archive) : tarNames(archive));
  let clutterBytes = 0;
  for (const { name, isFile, content } of (format === "zip" ? zipEntries : tarEntries)(new Input([archive]))) {
    if (isFile && !isClutter.test(name)) return yield* content;
    for (const piece of content) if ((clutterBytes += piece.length) > clutterBytesMax) throw tooLarge(clutterBytesMax);
  }
  throw damaged(format);
}

/** "" for an entry that is no file. */
function* tarNames(tar: Uint8Array): Iterable<string> {
  for (const { name, isFile, content } of tarEntries(new Input([tar]))) {
    new Input(content).drain();
    yield isFile ? name : "";
  }
}

/** Throws a FileProblem unless exactly one of an archive's entries is a file of the user. */
function checkNames(entries: Iterable<string>): void {
  const namesMax = 5;
  const all: string[] = [];
  for (const name of entries) {
    if (all.push(name) > entriesMax)
      throw new FileProblem(msg("{file} is an archive with more than {limit} entries: unpack it first.", { limit: entriesMax }));
  }
  const files = all.filter((name) => !isClutter.test(name));
  if (files.length === 0) throw new FileProblem(msg("{file} is an archive without a file in it."));
  if (files.length === 1) return;
  const names = files.slice(0, namesMax).map((name) => JSON.stringify(cutText(name, 100)));
  if (files.length > namesMax) names.push("…");
  throw new FileProblem(
    msg("{file} is an archive with several files ({names}): unpack it, and use one of them.", { names: names.join(", ") }),
  );
}

export const isWorkText = (text: string): boolean => /^\s*\{\s*"format"\s*:\s*"raftplay work"/.test(text);

function kindOf(head: Uint8Array): FileKind {
  // A recording is protobuf: an optional version, whose tag looks like a line feed, and then the hello, whose tag no text has.
  const afterVersion = head[1] < 0x80 ? 2 + head[1] : 3 + (head[1] & 0x7f) + (head[2] << 7);
  if (head[head[0] === 0x0a ? afterVersion : 0] === 0x12) return "recording";
  const start = startOfText(head);
  if (/^\s*\{\s*"raftplayExport"/.test(start)) return "backup";
  if (isWorkText(start)) return "work";
  const isRun = /^\s*\{\s*"(version|config|actions|steps|now_?[Mm]icros|actions_?[Dd]one|acted|by_?[Tt]ime|note)"/.test(start);
  // After so much white space, only a run can still be read.
  return isRun || (head.length === headBytes && /^\s+$/.test(start)) ? "run" : "unknown";
}

const runTokenBytesMax = 4 << 20;
const runDepthMax = 100;
const runElementsMax = 100_000;
const runValuesMax = 4_000_000;

/** Returns the JSON of a run, or throws a FileProblem if parsing it would cost too much. It leaves the syntax to the parser. */
export function runText(content: Uint8Array): string {
  const text = decodeText(content);
  /** Of the open arrays and objects. */
  const elements: number[] = [];
  let values = 0;
  let tokenStart = 0;
  let inString = false;
  for (let at = 0; at < text.length; at++) {
    const c = text[at];
    if (at - tokenStart > runTokenBytesMax) {
      throw new FileProblem(
        msg("{file} has a string or a stretch of white space of more than {mebibytes} MiB.", { mebibytes: runTokenBytesMax >> 20 }),
      );
    }
    if (c === '"') inString = !inString;
    else if (inString) at += c === "\\" ? 1 : 0;
    else if (elements.length > 0 && (c === "]" || c === "}")) {
      elements.pop();
      tokenStart = at;
    } else if (c === "[" || c === "{" || (c === "," && elements.length > 0)) {
      if (c !== ",") elements.push(0);
      tokenStart = at;
      if (elements.length > runDepthMax)
        throw new FileProblem(msg("{file} is nested more than {limit} levels deep.", { limit: runDepthMax }));
      if (++elements[elements.length - 1] > runElementsMax) {
        throw new FileProblem(msg("{file} has a list of more than {limit} elements.", { limit: runElementsMax }));
      }
      if (++values > runValuesMax) throw new FileProblem(msg("{file} has more than {limit} values.", { limit: runValuesMax }));
    }
  }
  return text;
}
