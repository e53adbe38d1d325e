/** Work as text: JSON, in which bytes are base64url. */
import { base64url, fromBase64url } from "../runs/shareLink";

export function toText(work: unknown): string {
  return JSON.stringify(work, (_, value: unknown) => (value instanceof Uint8Array ? { $bytes: base64url(value) } : value));
}

/** Throws if the text is damaged. */
export function fromText(text: string): unknown {
  return JSON.parse(text, (_, value: { $bytes?: unknown } | null) => {
    if (typeof value?.$bytes !== "string") return value;
    return value.$bytes === "" ? new Uint8Array() : fromBase64url(value.$bytes);
  });
}
