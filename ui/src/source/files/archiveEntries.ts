/** Reads gzip, zip and tar from front to back, so that they can be of any size, inside each other, and without their end. */
import { Z_BUF_ERROR, Z_NO_FLUSH, Z_OK, Z_STREAM_END, zlibInflate, zlibInflateInit2, ZStream } from "pako";
import { msg } from "../../i18n";
import { damaged, FileProblem, latin1, truncated } from "./fileProblem";
import { joinPieces } from "./readStream";

export type Pieces = Iterable<Uint8Array>;

export const pieceBytes = 256 << 10;

export function packingOf(bytes: Uint8Array): "gzip" | "zip" | "tar" | "" {
  const head = latin1(bytes.subarray(0, 265));
  if (head.startsWith("\x1f\x8b")) return "gzip";
  if (["PK\x03\x04", "PK\x05\x06", "PK00PK\x03\x04"].some((magic) => head.startsWith(magic))) return "zip";
  return ["ustar\x0000", "ustar  \x00"].includes(head.slice(257)) ? "tar" : "";
}

/** Folders, and what file managers add. */
export const isClutter = /(^|[/\\])(__MACOSX[/\\].*|\._[^/\\]*|\.DS_Store|Thumbs\.db|desktop\.ini|)$/;

/** Bytes that come in pieces. An error of the source is thrown, again and again, once all bytes before it have been taken. */
export class Input {
  readonly #source: Iterator<Uint8Array>;
  #bytes: Uint8Array = new Uint8Array();
  #ended = false;
  #error: Error | null = null;

  constructor(source: Pieces) {
    this.#source = source[Symbol.iterator]();
  }

  /** The next bytes. They are fewer only at the end, or before an error. */
  peek(count: number): Uint8Array {
    while (this.#bytes.length < count && !this.#ended) {
      try {
        const next = this.#source.next();
        if (next.done) this.#ended = true;
        else this.#bytes = this.#bytes.length === 0 ? next.value : joinPieces([this.#bytes, next.value]);
      } catch (error) {
        [this.#ended, this.#error] = [true, error as Error];
      }
    }
    return this.#bytes.subarray(0, count);
  }

  /** The bytes that are at hand, without taking them: at least min, unless the source ends before. */
  available(min = 1): Uint8Array {
    if (this.peek(min).length < min && this.#error) throw this.#error;
    return this.#bytes;
  }

  take(count: number): Uint8Array {
    const taken = this.#bytes.subarray(0, count);
    this.#bytes = this.#bytes.subarray(count);
    return taken;
  }

  /** Like available, for places where a format must not end. */
  expect(min: number, format: string): Uint8Array {
    if (this.available(min).length < min) throw truncated(format);
    return this.#bytes;
  }

  read(count: number, format: string): Uint8Array {
    this.expect(count, format);
    return this.take(count);
  }

  *pieces(count: number, format: string): Pieces {
    for (let left = count; left > 0;) {
      const piece = this.take(Math.min(left, this.expect(1, format).length));
      left -= piece.length;
      yield piece;
    }
  }

  /** Takes all that is left. */
  drain(): void {
    while (this.available().length > 0) this.take(Infinity);
  }
}

const viewOf = (bytes: Uint8Array): DataView => new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
const utf8 = (bytes: Uint8Array): string => new TextDecoder().decode(bytes);

function* inflate(input: Input, format: "gzip" | "zip"): Pieces {
  const stream = new ZStream();
  zlibInflateInit2(stream, format === "gzip" ? 31 : -15); // zlib's codes for deflate with and without the frame of gzip
  // Most files in an archive are small.
  for (let status: number = Z_OK, size = 16 << 10; status !== Z_STREAM_END; size = Math.min(2 * size, pieceBytes)) {
    // If the last piece was filled, more may come without more input.
    const isPending = stream.next_out > 0 && stream.avail_out === 0 && input.peek(1).length === 0;
    const packed = isPending ? new Uint8Array() : input.expect(1, format);
    Object.assign(stream, {
      input: packed,
      next_in: 0,
      avail_in: packed.length,
      output: new Uint8Array(size),
      next_out: 0,
      avail_out: size,
    });
    status = zlibInflate(stream, Z_NO_FLUSH);
    input.take(stream.next_in);
    yield stream.output.subarray(0, stream.next_out);
    if (status !== Z_OK && status !== Z_BUF_ERROR && status !== Z_STREAM_END) throw damaged(format);
  }
}

/** Reads all members, and accepts the zeros or the line end that tools add after them. */
export function* gunzip(input: Input): Pieces {
  for (let next = input.available(); next.length > 0; next = input.available()) {
    const start = next.findIndex((byte) => byte !== 0 && byte !== 0x0a && byte !== 0x0d);
    input.take(start < 0 ? next.length : start);
    if (start >= 0) yield* inflate(input, "gzip");
  }
}

/** Its content must be read to the end before the next entry is asked for. */
export interface Entry {
  readonly name: string;
  readonly isFile: boolean;
  readonly content: Pieces;
}

const blockBytes = 512;
const tarNamesBytesMax = 1 << 20;

export function* tarEntries(input: Input): Iterable<Entry> {
  // An entry of its own has what does not fit into the header of the next one.
  let extended: { name?: string; size?: number } = {};
  while (input.available().length > 0) {
    const header = input.read(blockBytes, "tar");
    if (header.every((byte) => byte === 0)) return;
    const field = (from: number, to: number): string => utf8(header.subarray(from, to)).split("\0")[0];
    const checksum = header.reduce((sum, byte, i) => sum + (i >= 148 && i < 156 ? 0x20 : byte), 0);
    // GNU tar writes sizes of 8 GiB and more in binary.
    const stated = header[124] === 0x80 ? Number(viewOf(header).getBigUint64(128)) : parseInt(field(124, 136) || "0", 8);
    if (!(stated >= 0) || checksum !== parseInt(field(148, 156), 8)) throw damaged("tar");
    const type = field(156, 157) || "0";
    const size = "123456".includes(type) ? 0 : (extended.size ?? stated); // links, devices and folders
    if (type === "L" || type === "K" || type === "x") {
      if (size > tarNamesBytesMax) throw damaged("tar");
      const text = utf8(input.read(size, "tar"));
      const record = (key: string): string | undefined => new RegExp(`^\\d+ ${key}=(.*)$`, "m").exec(text)?.[1];
      if (type === "L") extended.name = text.split("\0")[0];
      else if (type === "x") extended = { name: record("path"), size: Number(record("size")) || undefined };
    } else {
      const folder = field(257, 263) === "ustar" ? field(345, 500) : "";
      yield { name: extended.name ?? (folder && `${folder}/`) + field(0, 100), isFile: type === "0", content: input.pieces(size, "tar") };
      extended = {};
    }
    input.read((blockBytes - (size % blockBytes)) % blockBytes, "tar");
  }
}

const zipFile = "PK\x03\x04";
const zipDescriptor = "PK\x07\x08";
const zipDirectory = "PK\x01\x02";
const zipEnd = "PK\x05\x06";
const zip64End = "PK\x06\x06";
const zipEndBytes = 22;

export function* zipEntries(input: Input): Iterable<Entry> {
  for (;;) {
    skip(input, "PK00");
    const magic = latin1(input.expect(4, "zip").subarray(0, 4));
    if (magic === zipDirectory || magic === zipEnd) return;
    if (magic !== zipFile) throw damaged("zip");
    const header = viewOf(input.read(30, "zip"));
    const [flags, method, nameBytes, extraBytes] = [6, 8, 26, 28].map((at) => header.getUint16(at, true));
    const name = utf8(input.read(nameBytes, "zip"));
    const extra = viewOf(input.read(extraBytes, "zip"));
    if (flags & 1) throw new FileProblem(msg("{file} is a zip file with a password: unpack it first."));
    if (method !== 0 && method !== 8)
      throw new FileProblem(msg("{file} is a zip file with a compression that raftplay does not read: unpack it first."));
    const hasDescriptor = (flags & 8) !== 0;
    let [crc, bytes] = [0, 0];

    /** For an entry that is neither compressed nor preceded by its size. It ends where its checksum and size follow. */
    function* untilDescriptor(): Pieces {
      for (;;) {
        const next = input.expect(12, "zip");
        const isMagic = (at: number): boolean => next[at] === 0x50 && latin1(next.subarray(at, at + 4)) === zipDescriptor;
        if (isMagic(0) && viewOf(next).getInt32(4, true) === crc && viewOf(next).getUint32(8, true) === bytes >>> 0) return;
        let end = 1;
        while (end < next.length - 4 && !isMagic(end)) end++;
        yield input.take(end);
      }
    }

    const entry = { isWhole: false };
    function* content(): Pieces {
      const stored = (): Pieces => (hasDescriptor ? untilDescriptor() : input.pieces(storedBytes(header, extra), "zip"));
      for (const piece of method === 8 ? inflate(input, "zip") : stored()) {
        [crc, bytes] = [crc32(crc, piece), bytes + piece.length];
        yield piece;
      }
      if (hasDescriptor) skip(input, zipDescriptor);
      const next = input.expect(zipEndBytes, "zip"); // At least so much follows every entry.
      // In a descriptor, the checksum is followed by two sizes, each of four or eight bytes.
      if (hasDescriptor) input.take([zipFile, zipDirectory].includes(latin1(next.subarray(12, 16))) ? 12 : 20);
      entry.isWhole = true;
      if (crc !== (hasDescriptor ? viewOf(next).getInt32(0, true) : header.getInt32(14, true))) throw damaged("zip");
    }
    yield { name, isFile: true, content: content() };
    if (!entry.isWhole) return;
  }
}

/** The names in the directory at the end of a whole zip file. Nothing is unpacked for them. */
export function* zipNames(zip: Uint8Array): Iterable<string> {
  const isAt = (at: number, magic: string): boolean => at >= 0 && zip[at] === 0x50 && latin1(zip.subarray(at, at + 4)) === magic;
  // Only a comment of up to 64 KiB follows the last record.
  let end = zip.length - zipEndBytes;
  while (!isAt(end, zipEnd)) if (--end < Math.max(0, zip.length - zipEndBytes - 0xffff)) throw truncated("zip");
  // With zip64, two more records come before it, of 76 bytes together.
  const isZip64 = isAt(end - 76, zip64End);
  const size = isZip64 ? Number(viewOf(zip).getBigUint64(end - 36, true)) : viewOf(zip).getUint32(end + 12, true);
  if (isZip64) end -= 76;
  for (let at = end - size; at < end;) {
    if (!isAt(at, zipDirectory) || at + 46 > end) throw damaged("zip");
    const [nameBytes, extraBytes, commentBytes] = [28, 30, 32].map((field) => viewOf(zip).getUint16(at + field, true));
    yield utf8(zip.subarray(at + 46, at + 46 + nameBytes));
    at += 46 + nameBytes + extraBytes + commentBytes;
  }
}

function skip(input: Input, magic: string): void {
  if (latin1(input.peek(magic.length)) === magic) input.take(magic.length);
}

/** The size of an entry may be in the extra field of zip64. */
function storedBytes(header: DataView, extra: DataView): number {
  const size = header.getUint32(22, true);
  for (let at = 0; size === 0xffffffff && at + 12 <= extra.byteLength; at += 4 + extra.getUint16(at + 2, true)) {
    if (extra.getUint16(at, true) === 1) return Number(extra.getBigUint64(at + 4, true));
  }
  return size;
}

const crcTable = Int32Array.from({ length: 256 }, (_, byte) => {
  let crc = byte;
  for (let bit = 0; bit < 8; bit++) crc = (crc >>> 1) ^ (crc & 1 ? 0xedb88320 : 0);
  return crc;
});

function crc32(before: number, bytes: Uint8Array): number {
  let crc = ~before;
  for (let at = 0; at < bytes.length; at++) crc = (crc >>> 8) ^ crcTable[(crc ^ bytes[at]) & 0xff];
  return ~crc;
}
