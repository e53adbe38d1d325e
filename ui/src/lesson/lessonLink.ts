/**
 * A link can carry a lesson, or a student's solution of a task. After its name comes a text with
 * its checksum in front, packed like the run of a share link.
 */
import { t, WordedError } from "../i18n";
import { TooLargeError } from "../source/files/readStream";
import { packForLink, unpackFromLink } from "../source/runs/shareLink";
import { hashText } from "./hashText";
import { lessonBytesMax } from "./lesson";

/** Mail programs and course systems cut longer addresses, so the page warns of that. */
export const lessonLinkLengthMax = 16_000;

const checksumLength = hashText("").length;

/** A packed stream has no checksum of its own, and one wrong letter could change a lesson. */
export function packText(text: string): Promise<string> {
  return packForLink(new TextEncoder().encode(hashText(text) + text));
}

/** link: the hash of an address. Rejects with a WordedError if it is damaged or too large. */
export async function unpackText(link: string, bytesMax: number): Promise<string> {
  try {
    const bytes = await unpackFromLink(link.slice(link.indexOf("=") + 1), checksumLength + bytesMax);
    const checked = new TextDecoder().decode(bytes);
    const text = checked.slice(checksumLength);
    if (checked.startsWith(hashText(text))) return text;
  } catch (error) {
    const mebibytes = bytesMax >> 20;
    if (error instanceof TooLargeError) {
      throw new WordedError(() => t("This link holds more than the limit of {mebibytes} MiB. Ask for a shorter one.", { mebibytes }));
    }
  }
  throw damagedLink();
}

export function damagedLink(): WordedError {
  return new WordedError(() => t("This link is cut off or damaged. Copy all of it, or ask for the complete link."));
}

/** Resolves with the hash of an address. Rejects with a TooLargeError if the lesson is too large to be opened. */
export async function encodeLessonLink(text: string): Promise<string> {
  if (new Blob([text]).size > lessonBytesMax) throw new TooLargeError();
  return `#lesson=${await packText(text)}`;
}

export function decodeLessonLink(link: string): Promise<string> {
  return unpackText(link, lessonBytesMax);
}
