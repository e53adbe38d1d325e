/** Unpacks a link to which something has been added, such as the next word of a message. Browsers refuse data after the end of a stream. */
import { Inflate } from "pako";
import { TooLargeError } from "../files/readStream";

/** Throws if the stream at the start of the bytes is damaged or has no end. */
export async function unpackStart(packed: Uint8Array, bytesMax: number): Promise<Uint8Array> {
  const pieces: Uint8Array[] = [];
  let bytes = 0;
  const inflater = new Inflate({ raw: true });
  inflater.onData = (piece) => {
    if ((bytes += piece.length) > bytesMax) throw new TooLargeError();
    pieces.push(piece);
  };
  if (!inflater.push(packed, true)) throw new Error("not a whole stream");
  return new Uint8Array(await new Blob(pieces as BlobPart[]).arrayBuffer());
}
