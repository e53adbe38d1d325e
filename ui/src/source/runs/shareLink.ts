/** A share link is #run= followed by the run (seed, configuration and actions), deflated and in base64url. */
import { fromBinary, toBinary } from "@bufbuild/protobuf";
import { t, WordedError, type Wording } from "../../i18n";
import { RunSchema, type Run } from "../../pb/sessionpb/v1/run_pb";
import { readStream, TooLargeError } from "../files/readStream";
import { joinSentences } from "../../model/words/format";

const prefix = "#run=";
/**
 * The longest address that the page offers. Firefox refuses one of about 1,048,576 characters (network.standard-url.max-length), and
 * Chromium one of more than 2,097,152 (url::kMaxURLChars). WebKit has no limit of its own. The rest is room for another host's name, and for
 * what the page appends, such as a lesson's step.
 */
export const linkLengthMax = 1_000_000;
/** Packing gives up here. */
const packedBytesMax = 4 << 20;
/** These protect against links that would fill the memory. */
const runBytesMax = 128 << 20;
const linkValuesMax = 1_500_000;

export class ShareLinkError extends WordedError {
  /** Its fields say what is wrong and what to do about it, without what the page does instead. */
  constructor(readonly problem: Wording, readonly advice: Wording = () => t("Ask for the complete link.")) {
    super(() => joinSentences([t("{problem}, so the page starts the default run.", { problem: problem() }), advice()]));
  }
}

/**
 * Resolves with the address to offer, or with "" if a browser could not open it. hash: is being packed. toAddress: makes the whole
 * address of it.
 */
export async function offeredLink(hash: Promise<string>, toAddress: (hash: string) => string): Promise<string> {
  try {
    const link = toAddress(await hash);
    return link.length > linkLengthMax ? "" : link;
  } catch (error) {
    if (error instanceof TooLargeError) return "";
    throw error;
  }
}

export async function encodeShareLink(run: Run): Promise<string> {
  return prefix + (await packForLink(toBinary(RunSchema, run)));
}

/** Rejects with a TooLargeError if the result would be too long for any link. */
export async function packForLink(bytes: Uint8Array): Promise<string> {
  const packed = await readStream(new Blob([bytes as BlobPart]).stream().pipeThrough(new CompressionStream("deflate-raw")), packedBytesMax);
  return base64url(packed);
}

/** Rejects with a TooLargeError above bytesMax, and with another error if the text is damaged. */
export async function unpackFromLink(text: string, bytesMax: number): Promise<Uint8Array> {
  // No base64 has this length, so its last letter was added.
  const packed = fromBase64url(text.length % 4 === 1 ? text.slice(0, -1) : text);
  try {
    return await readStream(new Blob([packed as BlobPart]).stream().pipeThrough(new DecompressionStream("deflate-raw")), bytesMax);
  } catch (error) {
    if (error instanceof TooLargeError) throw error;
    return (await import("./unpackStart")).unpackStart(packed, bytesMax);
  }
}

function isShareLink(hash: string): boolean {
  return hash.startsWith(prefix);
}

/** Returns null if the hash has no run; throws a ShareLinkError with a sentence if the run is damaged. */
export async function decodeShareLink(hash: string): Promise<Run | null> {
  if (!isShareLink(hash)) return null;
  let run: Run;
  try {
    const bytes = await unpackFromLink(hash.slice(prefix.length), runBytesMax);
    // A value takes at least one byte, so most links need no counting.
    if (bytes.length > linkValuesMax && (await import("./countValues")).countValues(bytes, RunSchema, linkValuesMax) > linkValuesMax) {
      throw new ShareLinkError(() => t("The run in this link has more than the limit of 1,500,000 values"), () => t("Ask for a shorter run."));
    }
    run = fromBinary(RunSchema, bytes);
  } catch (error) {
    if (error instanceof ShareLinkError) throw error;
    if (!(error instanceof TooLargeError)) throw new ShareLinkError(() => t("The link is incomplete or damaged"));
    throw new ShareLinkError(() => t("The run in this link is larger than the limit of {mebibytes} MiB", { mebibytes: runBytesMax >> 20 }), () => t("Ask for a shorter run."));
  }
  if (!run.config || run.config.stores === 0) {
    throw new ShareLinkError(() => t("The link contains no run"));
  }
  return run;
}

export function base64url(bytes: Uint8Array): string {
  let binary = "";
  for (const byte of bytes) binary += String.fromCharCode(byte);
  return btoa(binary).replace(/\+/g, "-").replace(/\//g, "_").replace(/=+$/, "");
}

export function fromBase64url(text: string): Uint8Array {
  if (!/^[A-Za-z0-9_-]+$/.test(text)) throw new Error("not base64url");
  const binary = atob(text.replace(/-/g, "+").replace(/_/g, "/"));
  return Uint8Array.from(binary, (c) => c.charCodeAt(0));
}
