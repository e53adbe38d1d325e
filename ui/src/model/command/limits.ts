/** The stores and regions that a command may name, and the maximum sizes of keys, values and requests. */
import { t } from "../../i18n";
import type { LiveStore } from "../../pb/sessionpb/v1/session_pb";
import type { HasCapability } from "../actions/capabilities";
import { joinCommand } from "../actions/joinCommand";
import { encodeText } from "../state/bytes";
import { formatSeries, formatSize } from "../words/format";
import type { Cluster } from "../state/state";
import { CommandSyntaxError, type Token } from "./tokenizer";
import { plainText } from "./typedText";

export interface CommandLimits {
  /** Ascending. */
  readonly storeIds: readonly number[];
  readonly regionIds: readonly number[];
  /** The region used when the command does not name one. */
  readonly regionSelected: number;
  /** 0: no store can be added. */
  readonly storesMax: number;
  readonly keyBytesMax: number;
  readonly valueBytesMax: number;
  readonly requestsMax: number;
  /** The maximum number of workload clients in total. */
  readonly clientsMax: number;
  /** The maximum rate of all workload clients; 0 or absent for none. */
  readonly commandsPerSecondMax?: number;
  /** Set if the user starts further stores on the command line: the stores that those can join. */
  readonly joinable?: readonly LiveStore[];
  /** What the source can do. If absent, it can do everything. */
  readonly can?: HasCapability;
  /** The current state, with its settings and messages in flight. */
  readonly cluster?: Cluster;
}

export function parseKey(token: Token, limits: CommandLimits): Uint8Array {
  if ((token.typed ?? token.text) === "") throw new CommandSyntaxError(t("A key cannot be empty"));
  return encodeWithin(token, limits.keyBytesMax, "key");
}

export function parseValue(token: Token, limits: CommandLimits): Uint8Array {
  return encodeWithin(token, limits.valueBytesMax, "value");
}

export function encodeWithin(token: Token, sizeMax: number, what: "key" | "value"): Uint8Array {
  const encoded = token.bytes ?? encodeText(token.typed ?? token.text);
  if (encoded.length > sizeMax) {
    const sizes = { size: formatSize(encoded.length), limit: formatSize(sizeMax) };
    throw new CommandSyntaxError(what === "key" ? t("The key is {size} long; the limit is {limit}", sizes) : t("The value is {size} long; the limit is {limit}", sizes));
  }
  return encoded;
}

export function parseStoreId(text: string, limits: CommandLimits): number {
  const id = parseStoreNumber(text, limits);
  if (!limits.storeIds.includes(id)) {
    const names = limits.cluster?.stores.map((store) => store.name || `S${store.id}`) ?? [];
    if (text && limits.cluster?.stores.some(({ name }) => name)) {
      throw new CommandSyntaxError(t("There is no store {text}; the stores are {stores}", { text, stores: formatSeries(names) }));
    }
    const first = limits.storeIds[0] ?? 1;
    const last = limits.storeIds[limits.storeIds.length - 1] ?? 1;
    throw new CommandSyntaxError(text ? t("There is no store {text}; the stores are S{first} to S{last}", { text, first, last }) : t("Name a store, from S{first} to S{last}", { first, last }));
  }
  return id;
}

/** Parses the words after a command that takes one store. */
export function parseSingleStore(name: string, words: readonly Token[], limits: CommandLimits): number {
  if (words.length !== 1) throw new CommandSyntaxError(t("{command} takes one store, for example: {command} {store}", { command: name, store: exampleStore(limits) }));
  return parseStoreId(words[0].text, limits);
}

/** Parses "S6", "s6", "6", or the name of a store; 0 for anything else. */
export function parseStoreNumber(text: string, { cluster }: Pick<CommandLimits, "cluster">): number {
  const match = /^s?(\d{1,4})$/i.exec(text);
  if (match) return Number(match[1]);
  const named = cluster?.stores.filter(({ name }) => name && name.toLowerCase() === text.toLowerCase()) ?? [];
  return (named.find(({ name }) => name === text) ?? named[0])?.id ?? 0;
}

export function parseRegionId(text: string, limits: CommandLimits): number {
  const id = /^\d{1,9}$/.test(text) ? Number(text) : 0;
  if (!limits.regionIds.includes(id)) {
    const all = limits.regionIds.slice(0, 8).map((r) => `#${r}`);
    const regions = formatSeries(limits.regionIds.length > 8 ? [...all, "…"] : all);
    throw new CommandSyntaxError(text ? t("There is no region {text}; the regions are {regions}", { text, regions }) : t("Name a region; the regions are {regions}", { regions }));
  }
  return id;
}

/** Parses an existing store, or the next one that can be added; newest is the last one that has been. */
export function parseNewStoreId(text: string, limits: CommandLimits, newest: { id: number }): number {
  const id = parseStoreNumber(text, limits);
  if (limits.storeIds.includes(id) || id === 0) return parseStoreId(text, limits);
  if (limits.joinable) throw new CommandSyntaxError(t("There is no store S{id}. Start it first: {command}", { id, command: joinCommand(limits.joinable, id) }));
  if (nextStoreId(limits) === 0 || newest.id + 1 > limits.storesMax) return parseStoreId(text, limits);
  if (id !== newest.id + 1) throw new CommandSyntaxError(t("There is no store S{id}; the next one is S{next}. Name that one, and it is added", { id, next: newest.id + 1 }));
  newest.id = id;
  return id;
}

/** The id that the next added store gets; 0 when no more can be added. */
export function nextStoreId(limits: Pick<CommandLimits, "storeIds" | "storesMax">): number {
  const next = (limits.storeIds[limits.storeIds.length - 1] ?? 0) + 1;
  return next <= limits.storesMax ? next : 0;
}

/** Why the page cannot add a store. */
export function whyNoNewStore({ joinable, storesMax }: CommandLimits): string {
  if (joinable) return t("Start the new store on its machine: {command}", { command: joinCommand(joinable) });
  return storesMax > 0 ? t("There can be at most {limit} stores", { limit: storesMax }) : t("Stores cannot be added here");
}

export function exampleStore(limits: CommandLimits): string {
  return storeWord(limits.storeIds[0] ?? 1, limits.cluster);
}

/** A store as a command names it: by its own name if that can be typed as one word, or else as S3. */
export function storeWord(id: number | bigint, cluster: Cluster | undefined): string {
  const name = cluster?.stores.find((store) => store.id === Number(id))?.name ?? "";
  const isOneWord = /^\p{L}[\p{L}\p{N}_.-]*$/u.test(name);
  return isOneWord && parseStoreNumber(plainText(name), { cluster }) === Number(id) ? name : `S${id}`;
}

export function storeWords(ids: readonly (number | bigint)[], cluster: Cluster | undefined): string {
  return ids.map((id) => storeWord(id, cluster)).join(" ");
}
