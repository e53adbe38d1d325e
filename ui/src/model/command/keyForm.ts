/** A command on one key as a form has it, and the line that the user could have typed. */
import { encodeText, formatBytes } from "../state/bytes";
import type { Operation } from "../state/state";
import { writtenPairs } from "../state/staleRead";

export const keyVerbs = ["put", "get", "seek", "delete"] as const;
export type KeyVerb = (typeof keyVerbs)[number];

export interface KeyForm {
  readonly verb: KeyVerb;
  readonly key: string;
  readonly value: string;
  /** 0: the client finds the leader. */
  readonly storeId: number;
}

const exampleKey = "city";
/** Each write gets another value, so that the user sees which one a store has. */
export const cities = ["Kyoto", "Oslo", "Lima", "Rome", "Cairo", "Quito", "Seoul", "Paris"];

export function writes(verb: KeyVerb): boolean {
  return verb === "put" || verb === "delete";
}

/** The fields hold plain text: whatever is in them is the key or the value. */
export function commandLineOf({ verb, key, value, storeId }: KeyForm): string {
  const quote = (text: string): string => formatBytes(encodeText(text), Infinity);
  const address = storeId > 0 ? [`@S${storeId}`] : [];
  return [...address, verb, quote(key), ...(verb === "put" ? [quote(value)] : [])].join(" ");
}

/** The key that the user has written last, and a value that it was not given then. */
export function suggestPair(ownOperations: readonly Operation[]): Pick<KeyForm, "key" | "value"> {
  const last = ownOperations.flatMap(writtenPairs).at(-1);
  const valueBefore = last?.value ? plainText(last.value) : "";
  return {
    key: (last && plainText(last.key)) || exampleKey,
    value: cities[(cities.indexOf(valueBefore) + 1) % cities.length],
  };
}

/** "" if a field of one line cannot hold the bytes. */
function plainText(bytes: Uint8Array): string {
  return formatBytes(bytes, Infinity).startsWith("$'") ? "" : new TextDecoder().decode(bytes);
}
