/** Commands on links: cutting, clogging, loss, latency, partitions and filters. */
import { clone, create } from "@bufbuild/protobuf";
import { msg, say, t, tn, type Message } from "../../i18n";
import {
  FilterAction,
  FilterSchema,
  MessageType,
  NetworkSchema,
  PartitionKind,
  type Network,
} from "../../pb/sessionpb/v1/fault_pb";
import { linkToProto } from "../actions/activeFaults";
import { partition, setFilters, setLinks, setNetwork } from "../actions/builders";
import { describeFilter, describeNetwork, describePartition, linkLabel } from "../words/describe/faults";
import { storeName } from "../words/describe/names";
import { capitalize, formatList, formatSeries } from "../words/format";
import { linkState, changedLinks, type LinkState } from "../state/linkState";
import { noCluster } from "../state/state";
import { newFaultCommand, type FaultCommand } from "./faultCommand";
import { parseRegionId, parseStoreId, type CommandLimits } from "./limits";
import { CommandSyntaxError, splitAt, type Token } from "./tokenizer";
import { parseBandwidth, parseDuration, parsePercent } from "./units";

/** One direction of a link. */
interface LinkDirection {
  readonly from: number;
  readonly to: number;
}

const arrow = /^(?:>|->|→)$/;
const others = /^(?:…|\.{2,3}|others|all)$/i;

/** Splits words at arrows and bars, too: "S1>S2" becomes three. A number and its unit become one: "50 ms". */
export function splitAtArrows(words: readonly Token[]): readonly string[] {
  const line = words.map((w) => w.text).join("\n").replace(/(?<=\d)\n(?=(?:%|[x×]|[uµm]?s|min|(?:[km]i?)?b(?:\/s)?)$)/gim, "");
  return line.split(/(->|→|>|\||,)|\n/).filter((w) => w && w !== ",");
}

function currentConfig(limits: CommandLimits) {
  return (limits.cluster ?? noCluster).config;
}

/** "S1 > S2" is one direction; "S1 S2" means both directions between all stores named. */
function parseLinks(words: readonly string[], limits: CommandLimits, example: string): readonly LinkDirection[] {
  const at = words.findIndex((w) => arrow.test(w));
  if (at < 0) {
    const ids = parseStores(words, limits);
    if (ids.length < 2) throw new CommandSyntaxError(t("Name two stores, for example: {command} S1 S2, or for one direction: {command} S1 > S2", { command: example }));
    return ids.flatMap((from) => ids.filter((to) => to !== from).map((to) => ({ from, to })));
  }
  const { left, right } = parseSides(words, at, limits, example);
  return left.flatMap((from) => right.map((to) => ({ from, to })));
}

function parseSides(words: readonly string[], at: number, limits: CommandLimits, example: string) {
  const left = parseStores(words.slice(0, at), limits);
  const rest = words.slice(at + 1);
  const right = rest.length === 0 || others.test(rest[0]) ? limits.storeIds.filter((id) => !left.includes(id)) : parseStores(rest, limits);
  if (left.length === 0 || right.length === 0) throw new CommandSyntaxError(t("Name stores on both sides of the arrow, for example: {command} S1 > S2", { command: example }));
  const twice = left.find((id) => right.includes(id));
  if (twice !== undefined) throw new CommandSyntaxError(t("{store} is on both ends of the link", { store: storeName(twice) }));
  return { left, right };
}

const findRepeated = (ids: readonly number[]) => ids.find((id, at) => ids.indexOf(id) !== at);

function parseStores(words: readonly string[], limits: CommandLimits): number[] {
  const ids = words.map((w) => parseStoreId(w, limits));
  const twice = findRepeated(ids);
  if (twice !== undefined) throw new CommandSyntaxError(t("{store} is named twice", { store: storeName(twice) }));
  return ids;
}

/** "S1 → S2", "S1 ↔ S2", "6 links". */
function formatLinks(links: readonly LinkDirection[]): string {
  if (links.length === 1) return linkLabel(links[0].from, links[0].to);
  const [{ from, to }] = links;
  if (links.length === 2 && links[1].from === to && links[1].to === from) return `${storeName(from)} ↔ ${storeName(to)}`;
  return links.length <= 3 ? formatList(links.map((w) => linkLabel(w.from, w.to))) : tn(links.length, "{count} link", "{count} links");
}

function changeLinks(links: readonly LinkDirection[], limits: CommandLimits, to: (link: LinkState) => LinkState, words: string): FaultCommand {
  return newFaultCommand(setLinks(links.map((way) => linkToProto(to(linkState(currentConfig(limits), way.from, way.to))))), words);
}

/** Both directions between two stores are named as one link. */
const countOf = (links: readonly LinkDirection[]) => (links.length === 2 && links[0].from === links[1].to ? 1 : links.length);

export function parseLinkCommand(name: string, given: readonly Token[], limits: CommandLimits): FaultCommand | null {
  const words = splitAtArrows(given);
  switch (name) {
    case "cut": {
      const links = parseLinks(words, limits, "cut");
      return changeLinks(links, limits, (l) => ({ ...l, cut: true }), tn(countOf(links), "{links} is cut", "{links} are cut", { links: formatLinks(links) }));
    }
    case "clog": {
      const links = parseLinks(words, limits, "clog");
      return changeLinks(links, limits, (l) => ({ ...l, clogged: true }), tn(countOf(links), "{links} is clogged", "{links} are clogged", { links: formatLinks(links) }));
    }
    case "repair":
    case "mend": {
      const all = changedLinks(currentConfig(limits)?.links ?? []);
      const links = words.length === 0 ? all : parseLinks(words, limits, name);
      if (links.length === 0) throw new CommandSyntaxError(t("No link has a fault, so there is nothing to repair"));
      const healed = (l: LinkState): LinkState => ({ ...l, cut: false, clogged: false, network: null });
      return changeLinks(links, limits, healed, words.length === 0 ? t("All links are repaired") : tn(countOf(links), "{links} is repaired", "{links} are repaired", { links: formatLinks(links) }));
    }
    case "partition":
    case "ring":
    case "bridge":
      return parsePartition(name, words, limits);
    case "lose":
      return parseFilter(name, FilterAction.DROP, words, limits);
    case "filters":
      if (words.length !== 1 || words[0].toLowerCase() !== "off") throw new CommandSyntaxError(t("To remove all filters, type: filters off"));
      return newFaultCommand(setFilters([]), t("All filters are removed"));
    default:
      return Object.hasOwn(qualityUsages, name) ? parseLinkQuality(name, words, limits) : null;
  }
}

/** Changes the network settings of the named links, or the common ones if no link is named. */
function parseLinkQuality(name: string, words: readonly string[], limits: CommandLimits): FaultCommand {
  const usual = currentConfig(limits)?.network ?? create(NetworkSchema);
  const values = words.filter((w) => /^\d/.test(w) && !isStore(w, words));
  const rest = words.filter((w) => !values.includes(w));
  const takes = name === "tail" ? 2 : name === "latency" ? values.length || 1 : 1;
  if (values.length !== takes || values.length > 2) throw new CommandSyntaxError(say(qualityUsages[name]));
  const set = (n: Network): Network => withQuality(name, clone(NetworkSchema, n), values);
  if (rest.length === 0) {
    const network = set(usual);
    return newFaultCommand(setNetwork(network), t("All links have {settings}", { settings: describeNetwork(network) }));
  }
  const links = parseLinks(rest, limits, `${name} ${values.join(" ")}`);
  const to = (l: LinkState): LinkState => ({ ...l, network: set(l.network ?? usual) });
  const first = to(linkState(currentConfig(limits), links[0].from, links[0].to));
  return changeLinks(links, limits, to, tn(countOf(links), "{links} has {settings}", "{links} have {settings}", { links: formatLinks(links), settings: describeNetwork(first.network!) }));
}

/** A bare number next to an arrow is a store. */
function isStore(word: string, words: readonly string[]): boolean {
  if (!/^\d{1,4}$/.test(word)) return false;
  const at = words.indexOf(word);
  return at > 0 && (arrow.test(words[at - 1]) || arrow.test(words[at + 1] ?? ""));
}

const qualityUsages: Record<string, Message> = {
  loss: msg("loss takes a percentage and optionally a link, for example: loss 20% S1 > S2"),
  latency: msg("latency takes a duration and optionally a jitter and a link, for example: latency 50ms 10ms S1 > S2"),
  jitter: msg("jitter takes a duration and optionally a link, for example: jitter 10ms S1 > S2"),
  duplicates: msg("duplicates takes a percentage and optionally a link, for example: duplicates 5% S1 S2"),
  reorder: msg("reorder takes a percentage and optionally a link, for example: reorder 5% S1 S2"),
  tail: msg("tail takes a percentage and how much longer those messages take, for example: tail 1% 2s"),
  bandwidth: msg("bandwidth takes bytes per second and optionally a link, for example: bandwidth 64KiB S1 S2"),
};

function withQuality(name: string, n: Network, [first, second]: readonly string[]): Network {
  switch (name) {
    case "loss":
      n.lossPpm = parsePercent(first, t("The loss"));
      break;
    case "latency": {
      n.latencyMicros = BigInt(parseDuration(first, t("The latency")));
      if (second !== undefined) n.jitterMicros = BigInt(parseDuration(second, t("The jitter")));
      // A message cannot arrive before it was sent.
      else if (n.jitterMicros >= n.latencyMicros) n.jitterMicros = n.latencyMicros / 2n;
      break;
    }
    case "jitter":
      n.jitterMicros = BigInt(parseDuration(first, t("The jitter")));
      break;
    case "duplicates":
      n.duplicatePpm = parsePercent(first, t("The share of duplicates"));
      break;
    case "reorder":
      n.reorderPpm = parsePercent(first, t("The share of reordered messages"));
      break;
    case "tail":
      n.slowPpm = parsePercent(first, t("The share of slow messages"));
      n.slowMicros = BigInt(parseDuration(second, t("The additional latency")));
      break;
    default:
      n.bytesPerSecond = BigInt(parseBandwidth(first, t("The bandwidth")));
  }
  return n;
}

function parsePartition(name: string, words: readonly string[], limits: CommandLimits): FaultCommand {
  const all = limits.storeIds;
  const cut = (kind: PartitionKind, sides: readonly (readonly number[])[]) => newFaultCommand(partition(kind, sides), capitalize(describePartition({ kind, sides })));
  if (name === "ring") {
    if (all.length < 4) throw new CommandSyntaxError(t("A ring needs at least four stores"));
    const order = words.length > 0 ? parseStores(words, limits) : all;
    return cut(PartitionKind.RING, [[...order, ...all.filter((id) => !order.includes(id))]]);
  }
  const sides = splitAt(words, (w) => w === "|").map((side) => (side.some((w) => arrow.test(w)) ? [] : parseStores(side, limits)));
  if (name === "bridge") {
    const [middle, ...named] = sides;
    const rest = all.filter((id) => !middle.includes(id));
    if (middle.length === 0 || rest.length < 2) throw new CommandSyntaxError(t("bridge takes the store that can still reach all others, for example: bridge S3"));
    const half = Math.ceil(rest.length / 2);
    return cut(PartitionKind.BRIDGE, named.length > 1 ? checkDisjoint(sides) : [middle, rest.slice(0, half), rest.slice(half)]);
  }
  const at = words.findIndex((w) => arrow.test(w));
  if (at >= 0) {
    const { left, right } = parseSides(words, at, limits, "partition");
    if (left.length + right.length < all.length) {
      throw new CommandSyntaxError(t("A one-way partition affects all other stores: partition {stores} > others. For single links, use: cut {links}", { stores: left.map(storeName).join(" "), links: words.join(" ") }));
    }
    return cut(PartitionKind.ONE_WAY, [left, right]);
  }
  if (sides.some((side) => side.length === 0)) {
    throw new CommandSyntaxError(t("Name the sides, for example: partition S1 S2 | S3 S4 S5, or for one direction: partition S1 > others"));
  }
  // The stores that are not named form the other side.
  const rest = all.filter((id) => !sides.some((side) => side.includes(id)));
  const whole = sides.length === 1 ? [...sides, rest] : sides;
  if (whole.some((side) => side.length === 0)) throw new CommandSyntaxError(t("Leave at least one store for the other side"));
  const alone = sides.length === 1 ? [] : rest.map((id) => [id]);
  return cut(PartitionKind.SYMMETRIC, checkDisjoint([...whole, ...alone]));
}

function checkDisjoint(sides: readonly (readonly number[])[]): readonly (readonly number[])[] {
  const twice = findRepeated(sides.flat());
  if (twice !== undefined) throw new CommandSyntaxError(t("{store} is on two sides", { store: storeName(twice) }));
  return sides;
}

/** Message types as users type them. */
export const messageTypes: ReadonlyMap<string, MessageType> = new Map([
  ["append", MessageType.APPEND],
  ["append-response", MessageType.APPEND_RESPONSE],
  ["vote", MessageType.VOTE],
  ["vote-response", MessageType.VOTE_RESPONSE],
  ["pre-vote", MessageType.PRE_VOTE],
  ["pre-vote-response", MessageType.PRE_VOTE_RESPONSE],
  ["heartbeat", MessageType.HEARTBEAT],
  ["heartbeat-response", MessageType.HEARTBEAT_RESPONSE],
  ["snapshot", MessageType.SNAPSHOT],
  ["snapshot-ack", MessageType.SNAPSHOT_ACK],
  ["timeout-now", MessageType.TIMEOUT_NOW],
  ["read-index", MessageType.READ_INDEX],
  ["read-index-response", MessageType.READ_INDEX_RESPONSE],
  ["messages", MessageType.UNSPECIFIED],
]);

/** Parses "append-response from S2 to S1 #2" and adds it before the other filters. */
export function parseFilter(name: string, action: FilterAction, words: readonly string[], limits: CommandLimits): FaultCommand {
  const made = create(FilterSchema, { action: action });
  let typed = false;
  for (let at = 0; at < words.length; at++) {
    const word = words[at].toLowerCase();
    const type = messageTypes.get(word.replace(/s$/, "")) ?? messageTypes.get(word);
    if (word === "from" || word === "to") {
      const id = BigInt(parseStoreId(words[++at] ?? "", limits));
      if (word === "from") made.fromStore = id;
      else made.toStore = id;
    } else if (word.startsWith("#")) {
      made.regionId = BigInt(parseRegionId(word.slice(1), limits));
    } else if (type !== undefined && !typed) {
      made.type = type;
      typed = true;
    } else if (action === FilterAction.DELAY && /^\d/.test(word)) {
      made.delayMicros = BigInt(parseDuration(word, t("The delay")));
    } else {
      throw new CommandSyntaxError(t("There is no message type {text}; examples are {types}", { text: words[at], types: formatSeries([...messageTypes.keys()].slice(0, 8)) }));
    }
  }
  if (!typed && made.fromStore === 0n && made.toStore === 0n) {
    throw new CommandSyntaxError(t("{command} takes a message type, a sender or a receiver, for example: {command} append-response from S2", { command: name }));
  }
  if (made.fromStore !== 0n && made.fromStore === made.toStore) throw new CommandSyntaxError(t("{store} sends no messages to itself", { store: storeName(Number(made.toStore)) }));
  if (action === FilterAction.DELAY && made.delayMicros === 0n) {
    throw new CommandSyntaxError(t("delay takes a message type and a duration, for example: delay append 500ms from S1"));
  }
  return newFaultCommand(setFilters([made, ...(currentConfig(limits)?.filters ?? [])]), capitalize(describeFilter(made)));
}
