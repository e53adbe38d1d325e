/**
 * Reads all logs in files and archives, and gets what it can out of those that are damaged. It yields the same names and text as
 * internal/files/input/walk.go, whose testdata/walks.json tests both. It blocks, so it belongs in a worker.
 */
import { gunzip, Input, isClutter, packingOf, pieceBytes, tarEntries, zipEntries, type Entry, type Pieces } from "./archiveEntries";
import { FileProblem, headBytes, latin1 } from "./fileProblem";
import { decode, encodingOf, isBinary, unreadableProblem } from "./savedText";
import { msg, say, type Message } from "../../i18n";

/** Files and folders, in folders and archives together. */
const walkFilesMax = 500_000;
/** Of what each layer of packing yields. */
const unpackedBytesMax = 64 * 1024 * 1024 * 1024;
/** Beyond looseBytesMax, a layer may yield packingMax times the size of the packed files. */
const looseBytesMax = 1 << 30;
const packingMax = 800;
const layersMax = 8;
/** Of the zeros that are left out of a text. */
const zerosBytesMax = 1 << 30;
const entryNameMax = 300;

export interface Visitor {
  /** Gets each text file, in UTF-8 with \n line ends. What it throws ends the walk. */
  text(name: string, text: Pieces): void;
  /** Gets each file that is empty, binary or YAML. */
  ignored(name: string): void;
  /** Gets each file that could not be read to its end, and the reason, for describeProblem. */
  failed(name: string, problem: Message): void;
}

/** The files are past a limit. */
export class LimitError extends Error {
  constructor(readonly sentence: Message) {
    super(say(sentence));
  }
}

/** An error with the name of the file that has it, which may be an archive around the one that is read. */
class Fault extends Error {
  constructor(
    readonly file: string,
    readonly problemInPart: Message,
  ) {
    super(problemInPart.text);
  }
}

/** Replaces the characters that would hide or reorder a name. Emoji and some scripts need the joiners. */
export const printable = (name: string): string => name.replace(/[^\p{L}\p{M}\p{N}\p{P}\p{S}\p{Zs}\p{Join_Control}]/gu, "\ufffd");

/** Most files of a bundle from Kubernetes. They quote lines of logs at most. */
const isYaml = (name: string): boolean => /\.ya?ml$/.test(name);

export class Walk {
  readonly #visitor: Visitor;
  readonly #looseBytes: number;
  #files = 0;
  #failed = "";
  /** How much was read at each depth of packing, where depth 0 is the files themselves. plain is the part of that which was not packed. */
  readonly #yielded = new Array<number>(layersMax + 1).fill(0);
  #plain = 0;

  constructor(visitor: Visitor, looseBytes = looseBytesMax) {
    this.#visitor = visitor;
    this.#looseBytes = looseBytes;
  }

  /** Reads a file. The name of one in a folder begins with that of the folder. Throws a LimitError. */
  file(path: string, bytes: Pieces): void {
    const name = printable(path);
    const [folder] = name.split("/");
    if (folder !== name) this.#count(folder);
    if (folder !== name && isClutter.test(name)) return;
    if (folder !== name && isYaml(name)) this.#visitor.ignored(name);
    else this.#content(name, new Input(this.#source(name, 0, bytes)), 0);
  }

  #count(parent: string): void {
    if (++this.#files <= walkFilesMax) return;
    throw new LimitError(
      msg("{file} brings the number of files to more than the limit of {limit}: choose only the logs of the cluster.", {
        file: parent,
        limit: walkFilesMax,
      }),
    );
  }

  /** Reports damage once, although it ends all files inside the one that has it. */
  #attempt(name: string, read: () => void): void {
    try {
      read();
    } catch (error) {
      if (!(error instanceof Fault || error instanceof FileProblem)) throw error;
      const file = error instanceof Fault ? error.file : name;
      if (file !== this.#failed) this.#visitor.failed(file, error.problemInPart);
      this.#failed = file;
    }
  }

  /** Applies the limits to what a file yields at a depth of packing. */
  *#source(name: string, depth: number, pieces: Pieces): Pieces {
    try {
      for (const piece of pieces) {
        const yielded = (this.#yielded[depth] += piece.length);
        if (depth > 0 && yielded > unpackedBytesMax) {
          throw new LimitError(
            msg("{file} unpacks to more than the limit of {gibibytes} GiB: unpack it first.", {
              file: name,
              gibibytes: unpackedBytesMax / 2 ** 30,
            }),
          );
        }
        if (depth > 0 && yielded > Math.max(this.#looseBytes, packingMax * (this.#yielded[0] - this.#plain))) {
          throw new LimitError(
            msg("{file} unpacks to more than the limit of {limit} times its size: if it is a log, unpack it first.", {
              file: name,
              limit: packingMax,
            }),
          );
        }
        yield piece;
      }
    } catch (error) {
      throw error instanceof FileProblem ? new Fault(name, error.problemInPart) : error;
    }
  }

  #content(name: string, input: Input, depth: number): void {
    const before = this.#yielded[0];
    const format = packingOf(input.peek(headBytes));
    if (format && depth === layersMax)
      throw new LimitError(msg("{file} is packed more than {limit} times: unpack it first.", { file: name, limit: layersMax }));
    this.#attempt(name, () => {
      if (!format) this.#text(name, input);
      else if (format === "gzip") this.#content(name, new Input(this.#source(name, depth + 1, gunzip(input))), depth + 1);
      else this.#entries(name, format === "zip" ? zipEntries(input) : tarEntries(input), depth + 1);
      // The gzip around it has its checksum at the end.
      if (format === "tar") input.available(4 << 20);
    });
    if (!format && depth === 0) this.#plain += this.#yielded[0] - before;
  }

  #entries(name: string, entries: Iterable<Entry>, depth: number): void {
    for (const entry of entries) {
      this.#count(name);
      const parts = entry.name.split(/[/\\]/).filter((part) => part !== "" && part !== ".");
      const characters = Array.from(printable(parts.join("/")));
      const inner = `${name}/${characters.slice(-entryNameMax).join("")}`;
      const input = new Input(this.#source(name, depth, entry.content));
      if (entry.isFile && !isClutter.test(entry.name)) {
        if (isYaml(inner)) this.#visitor.ignored(inner);
        else this.#content(inner, input, depth);
      }
      this.#attempt(name, () => {
        input.drain();
      });
    }
  }

  #text(name: string, input: Input): void {
    const zeros = skipZeros(input);
    const head = input.peek(headBytes);
    const problem = unreadableProblem(head);
    if (problem) throw new FileProblem(problem);
    // Text that begins well may go on with zeros, or in UTF-16. Too many zeros are left to the visitor, which has a limit for what is no log.
    if (input.available().length === 0 || (isBinary(head) && !/^[ -~]{16}/.test(latin1(head)) && zeros < zerosBytesMax)) {
      this.#visitor.ignored(name);
      return;
    }
    this.#visitor.text(name, plainText(input, zeros));
    if (input.peek(1).length === 0) input.available(); // throws what has ended the text
  }
}

/** Skips zeros in fours, because a character of UTF-32 may begin with three. */
function skipZeros(input: Input): number {
  let skipped = 0;
  for (let count = 4; count > 0 && skipped < zerosBytesMax; skipped += count) {
    const next = input.peek(headBytes);
    count = 0;
    while (next[count] === 0) count++;
    count = input.take(count & ~3).length;
  }
  return skipped;
}

/** Leaves out zeros and byte order marks, and takes the \r\r\n of a terminal's transcript for one line end. */
function* plainText(input: Input, zerosSkipped: number): Pieces {
  const encoding = encodingOf(input.peek(headBytes));
  const decoder = encoding.startsWith("utf-32") ? null : new TextDecoder(encoding, { ignoreBOM: true });
  const encoder = new TextEncoder();
  let [zeros, last] = [zerosSkipped, "\n"];
  for (let ended = false; !ended;) {
    const bytes = input.take(input.peek(pieceBytes).length);
    ended = bytes.length < pieceBytes;
    const decoded = decoder ? decoder.decode(bytes, { stream: !ended }) : decode(bytes, encoding, false);
    let text = zeros < zerosBytesMax && decoded.includes("\0") ? decoded.replace(/\0+/g, "") : decoded;
    zeros += decoded.length - text.length;
    // With the last character of the piece before it, the rules hold across pieces.
    text = last + text;
    if (text.includes("\ufeff")) text = text.replace(/([\r\n])\ufeff+/g, "$1");
    last = /[\r\n]/.test(text.slice(-1)) ? text.slice(-1) : " ";
    yield encoder.encode((text.includes("\r") ? text.replace(/\r+\n?/g, "\n") : text).slice(1));
  }
}
