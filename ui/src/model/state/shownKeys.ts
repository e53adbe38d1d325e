/** Which keys the stage shows below the stores. All stores show the same ones, so that their values can be compared. */
import { firstIndexWhere } from "../collections/binarySearch";
import { compareBytes } from "./bytes";
import { listsAllKeys } from "./regions";
import { readPairs, writtenPairs } from "./staleRead";
import type { KeyRecord, Operation, Peer, Put } from "./state";

/**
 * Keys with a value that is named come first, then those that the user has used last, then the first ones. Only those of the first two
 * kinds get more than one line. The result is in the order of the keys, so that a line keeps its place.
 */
export function chooseKeys(
  peers: readonly Peer[],
  own: readonly Operation[],
  namedValues: readonly string[],
  linesMax: number,
): readonly KeyRecord[] {
  const find = (key: Uint8Array): KeyRecord[] => peers.flatMap((peer) => findKey(peer, key) ?? []).slice(0, 1);
  const named = namedValues.flatMap((text) => peers.flatMap((peer) => peer.keys.find((k) => isValue(k.value, text)) ?? []));
  const used = own
    .slice(-usedOperationsMax)
    .reverse()
    .flatMap((o) => [...writtenPairs(o), ...readPairs(o).slice(0, 1)])
    .flatMap(({ key }) => find(key));
  const wanted = [...new Map([...named, ...used].map((k) => [k.key, k])).values()];
  const byKey = (a: KeyRecord, b: KeyRecord): number => compareBytes(a.keyBytes, b.keyBytes);
  if (wanted.length === 0)
    return peers
      .flatMap((peer) => peer.keys.slice(0, 1))
      .sort(byKey)
      .slice(0, 1)
      .filter(({ key }) => key.length <= unaskedKeyLengthMax);
  return wanted.slice(0, Math.max(linesMax, Math.min(2, new Set(named.map((k) => k.key)).size))).sort(byKey);
}

const usedOperationsMax = 8;
/** A longer key is cut, and only somebody who has used it recognizes the rest. */
const unaskedKeyLengthMax = 6;

/** Reports whether a value, formatted as in a command, is this text. */
export function isValue(formatted: string, text: string): boolean {
  return formatted === text || formatted === `"${text}"`;
}

function findKey(peer: Peer, key: Uint8Array): KeyRecord | undefined {
  const found = peer.keys.at(firstIndexWhere(peer.keys, (k) => compareBytes(k.keyBytes, key) >= 0));
  return found && compareBytes(found.keyBytes, key) === 0 ? found : undefined;
}

/** A store's value of a key. null: it has no such key. undefined: the page only knows its first keys, and this one would come later. */
export function valueAt(peer: Peer, { keyBytes }: KeyRecord): string | null | undefined {
  const last = peer.keys.at(-1);
  const isKnown = listsAllKeys(peer) || (last !== undefined && compareBytes(keyBytes, last.keyBytes) <= 0);
  return findKey(peer, keyBytes)?.value ?? (isKnown ? null : undefined);
}

/** The latest put of a key, if a peer has its value only in its log. A crash can lose what was applied, but keep the entry. */
export function putOnlyInLog(peer: Peer, key: KeyRecord): Put | undefined {
  const unapplied = peer.entries.filter(({ index }) => index > peer.applied);
  const put = unapplied.flatMap(({ puts }) => puts ?? []).findLast((put) => put.key === key.key);
  return put?.value === valueAt(peer, key) ? undefined : put;
}
