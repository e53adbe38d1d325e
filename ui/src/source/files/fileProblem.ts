/** Removes one layer of gzip, zip or tar from a file. */
import { msg, say, t, type Message } from "../../i18n";
import { Inflate, Z_BUF_ERROR } from "pako";

/** What is wrong with a file. */
export class FileProblem extends Error {
  constructor(
    /** A sentence in which {file} is still to be filled in. */
    readonly problem: Message,
    /** The sentence for a reader that has used what came before the fault. */
    readonly problemInPart: Message = problem,
  ) {
    super(describeProblem(t("This file"), problem));
  }
}

export const describeProblem = (file: string, problem: Message): string => say({ ...problem, values: { ...problem.values, file } });

/** How much of a file decides what it is. */
export const headBytes = 4 << 10;
const entriesMax = 1000;

export const tooLarge = (bytesMax: number) =>
  new FileProblem(msg("{file} is too large: it has more than {mebibytes} MiB.", { mebibytes: bytesMax >> 20 }));
export const truncated = (format: string) =>
  new FileProblem(
    msg("{file} is a truncated {format} file: its end is missing, so copy or download it again.", { format }),
    msg("{file} could only be read in part, because it is a truncated {format} file: its end is missing, so copy or download it again.", {
      format,
    }),
  );
export const damaged = (format: string) =>
  new FileProblem(
    msg("{file} is a damaged {format} file: copy or download it again.", { format }),
    msg("{file} could only be read in part, because it is a damaged {format} file: copy or download it again.", { format }),
  );

/** One character for each byte. */
export const latin1 = (bytes: Uint8Array): string => String.fromCharCode(...bytes);

type Write = (piece: Uint8Array) => void;

export function packingOf(bytes: Uint8Array): "gzip" | "zip" | "tar" | "" {
  const head = latin1(bytes.subarray(0, 265));
  if (head.startsWith("\x1f\x8b")) return "gzip";
  if (["PK\x03\x04", "PK\x05\x06", "PK00PK\x03\x04"].some((magic) => head.startsWith(magic))) return "zip";
  return ["ustar\x0000", "ustar  \x00"].includes(head.slice(257)) ? "tar" : "";
}

export const isPacked = (head: Uint8Array): boolean => packingOf(head) !== "";

/** Returns what a packed file contains, or only the head of that if isWanted refuses it. Throws a FileProblem. */
export async function unpackOnce(packed: Uint8Array, bytesMax: () => number, isWanted: (head: Uint8Array) => boolean): Promise<Uint8Array> {
  const pieces: Uint8Array[] = [];
  let size = 0;
  const joined = () => {
    const all = new Uint8Array(size);
    pieces.reduce((at, piece) => (all.set(piece, at), at + piece.length), 0);
    return all;
  };
  let unwanted = false;
  try {
    await { gzip: gunzip, zip: unzip, tar: untar }[packingOf(packed) || "tar"](packed, (piece) => {
      pieces.push(piece);
      size += piece.length;
      unwanted = size >= headBytes && size - piece.length < headBytes && !isWanted(joined().subarray(0, headBytes));
      if (unwanted || size > bytesMax()) throw tooLarge(bytesMax());
    });
  } catch (error) {
    // Of a file that is too large, the end was not read.
    if (!unwanted) throw packed.length > bytesMax() ? tooLarge(bytesMax()) : error;
  }
  return joined();
}

/** Browsers' own DecompressionStream refuses files with several members. */
function gunzip(packed: Uint8Array, write: Write): void {
  let end = packed.length;
  // Tools add line ends. The last byte of a gzip file is one only if the content is too large.
  while (packed[end - 1] === 0x0a || packed[end - 1] === 0x0d) end--;
  const inflater = new Inflate();
  inflater.onData = write;
  if (!inflater.push(packed.subarray(0, end), true)) throw (inflater.err === Z_BUF_ERROR ? truncated : damaged)("gzip");
}

async function unzip(packed: Uint8Array, write: Write): Promise<void> {
  const zip = await import("./zipReader").catch(() => {
    throw new FileProblem(msg("{file} is a zip file, and the part of the page for those could not be loaded: unpack it first."));
  });
  const reader = new zip.ZipReader(new zip.Uint8ArrayReader(packed), {
    useWebWorkers: false,
    checkCrc32: true,
    filenameValidation: "tolerant",
  });
  try {
    const files = [];
    let entries = 0;
    for await (const entry of reader.getEntriesGenerator()) {
      checkEntries(++entries);
      if (!entry.directory) files.push({ name: entry.filename, entry });
    }
    const { entry } = onlyFile(files);
    if (entry.encrypted) throw new FileProblem(msg("{file} is a zip file with a password: unpack it first."));
    if (![0, 8].includes(entry.compressionMethod)) {
      throw new FileProblem(msg("{file} is a zip file with a compression that raftplay does not read: unpack it first."));
    }
    await entry.getData(new WritableStream({ write }));
  } catch (error) {
    if (error instanceof FileProblem) throw error;
    throw (error instanceof Error && error.message === zip.ERR_EOCDR_NOT_FOUND ? truncated : damaged)("zip");
  }
}

function untar(packed: Uint8Array, write: Write): void {
  const blockBytes = 512;
  const files = [];
  // An entry is a block with fields at fixed places, and then its content.
  for (let at = 0, entries = 0; at < packed.length && packed[at] !== 0; checkEntries(++entries)) {
    const header = packed.subarray(at, (at += blockBytes));
    const field = (from: number, to: number) => new TextDecoder().decode(header.subarray(from, to)).split("\0")[0];
    if (header.length < blockBytes) throw truncated("tar");
    const size = parseInt(field(124, 136), 8);
    const checksum = header.reduce((sum, byte, i) => sum + (i >= 148 && i < 156 ? 0x20 : byte), 0);
    if (!(size >= 0) || checksum !== parseInt(field(148, 156), 8)) throw damaged("tar");
    if (at + size > packed.length) throw truncated("tar");
    if (["", "0"].includes(field(156, 157))) files.push({ name: field(0, 100), content: packed.subarray(at, at + size) });
    at += Math.ceil(size / blockBytes) * blockBytes;
  }
  write(onlyFile(files).content);
}

function checkEntries(entries: number): void {
  if (entries > entriesMax)
    throw new FileProblem(msg("{file} is an archive with more than {limit} entries: unpack it first.", { limit: entriesMax }));
}

/** Folders, and what file managers add. */
export const isClutter = /(^|[/\\])(__MACOSX[/\\].*|\._[^/\\]*|\.DS_Store|Thumbs\.db|desktop\.ini|)$/;

function onlyFile<File extends { name: string }>(all: readonly File[]): File {
  const namesMax = 5;
  const files = all.filter(({ name }) => !isClutter.test(name));
  if (files.length === 0) throw new FileProblem(msg("{file} is an archive without a file in it."));
  if (files.length === 1) return files[0];
  const names = files.slice(0, namesMax).map(({ name }) => JSON.stringify(name.slice(0, 100)));
  if (files.length > namesMax) names.push("…");
  throw new FileProblem(
    msg("{file} is an archive with several files ({names}): unpack it, and use one of them.", { names: names.join(", ") }),
  );
}
