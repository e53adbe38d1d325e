import { deflateRawSync } from "node:zlib";
import { hashText } from "../src/lesson/hashText";

/** The hash of an address that carries a lesson, made as docs/protocol.md describes it. */
export function lessonLink(text: string): string {
  return `#lesson=${deflateRawSync(hashText(text) + text).toString("base64url")}`;
}
