/** Shortens long keys so that no two of a page look the same. */
import { tn } from "../../../i18n";
import { formatBytes } from "../../../model/state/bytes";

/** What is shown on each side of a position that matters. */
const contextBytes = 24;
const continuationBytesMax = 3;

/** A long key keeps its beginning, its end, and each place where it first differs from another. */
export function labelKeys(keys: readonly Uint8Array[]): string[] {
  return keys.map((key) => {
    const label = formatBytes(key);
    if (label === formatBytes(key, Infinity)) return label;
    const differences = keys.map((other) => commonPrefixLength(key, other));
    return formatAround(key, [contextBytes, ...differences, key.length]);
  });
}

function commonPrefixLength(a: Uint8Array, b: Uint8Array): number {
  let length = 0;
  while (length < a.length && a[length] === b[length]) length++;
  return length;
}

/** Each gap has its exact size, because keys can differ in nothing but their length. */
function formatAround(key: Uint8Array, positions: readonly number[]): string {
  const parts: string[] = [];
  let start = 0;
  let end = 0;
  for (const position of [...positions].sort((a, b) => a - b)) {
    const next = characterStart(key, position - contextBytes);
    if (next - end > contextBytes) {
      parts.push(formatBytes(key.subarray(start, end), Infinity));
      parts.push(tn(next - end, "[… {count} byte …]", "[… {count} bytes …]"));
      start = next;
    }
    end = characterStart(key, position + contextBytes);
  }
  return [...parts, formatBytes(key.subarray(start), Infinity)].join(" ");
}

/** A cut within a UTF-8 character would turn the whole excerpt into escapes. */
function characterStart(key: Uint8Array, position: number): number {
  let start = position;
  while (position - start < continuationBytesMax && (key[start] & 0xc0) === 0x80) start--;
  return start;
}
