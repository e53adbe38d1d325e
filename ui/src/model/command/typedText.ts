/** Reads what phones, word processors and input methods make of a few plain characters. */

/** A class code as the server knows it: only its letters and digits, in upper case. */
export function classCode(typed: string): string {
  return typed
    .normalize("NFKC")
    .replace(/[^\p{L}\p{N}]|[\p{Lm}\p{DI}]/gu, "")
    .toUpperCase();
}
