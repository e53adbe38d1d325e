/** Commands on links: cutting, clogging, loss, latency and partitions. */
import { create } from "@bufbuild/protobuf";
import { msg, say, t, tn, type Message } from "../../i18n";
import { NetworkSchema, PartitionKind, type Link, type Network } from "../../pb/sessionpb/v1/fault_pb";
import type { Partition } from "../../pb/sessionpb/v1/run_pb";
import { Capability } from "../../pb/sessionpb/v1/session_pb";
import { linkToProto, storeFaults } from "../actions/activeFaults";
import { heal, partition, setLinks, setNetwork } from "../actions/builders";
import { refusalReason, unsupportedReason } from "../actions/capabilities";
import type { MenuAction } from "../actions/membershipActions";
import { describeNetwork, describePartition, linkLabel } from "../words/describe/faults";
import { storeName, storeNames } from "../words/describe/names";
import { capitalize, formatList } from "../words/format";
import { linkState, changedLinks, type LinkState } from "../state/linkState";
import { noCluster, type Cluster } from "../state/state";
import type { ActionBody, CommandDefinition, CommandLine } from "./definition";
import { newFaultCommand, type FaultCommand } from "./faultCommand";
import { parseStoreId, storeWords, type CommandLimits } from "./limits";
import { common, type MenuBuilder } from "./menuBuilder";
import { CommandSyntaxError, joinWords, splitAt, type Token } from "./tokenizer";
import { parseBandwidth, parseDuration, parsePercent, printBandwidth, printDuration, printPercent, readDuration } from "./units";

/** One direction of a link. */
interface LinkDirection {
  readonly from: number;
  readonly to: number;
}

const arrow = /^(?:>|->|→)$/;
const others = /^(?:…|\.{2,3}|others|all)$/i;

/** Splits words at arrows and bars, too: "S1>S2" becomes three. A number and its unit become one: "50 ms". */
export function splitAtArrows(words: readonly Token[], staysWhole?: RegExp): readonly string[] {
  const line = words.map((w) => w.text).join("\n").replace(/(?<=\d)\n(?=(?:%|[x×]|[uµm]?s|min|(?:[km]i?)?b(?:\/s)?)$)/gim, "");
  const parts = line.split("\n").flatMap((word) => (staysWhole?.test(word) ? word : word.split(/(->|→|>|\||,)/)));
  return parts.filter((w) => w && w !== ",");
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

const healed = (link: LinkState): LinkState => ({ ...link, cut: false, clogged: false, network: null });
const setStates = (...links: readonly LinkState[]) => setLinks(links.map(linkToProto));

/** Cuts all links of a store while one works, and repairs them while it is cut off. Other cuts stay as they are. */
function cutOffActions(menu: MenuBuilder, storeId: number): MenuAction[] {
  const { stores, config } = menu.cluster;
  const ids = stores.map(({ id }) => id);
  const linksOf = (one: number): LinkState[] =>
    ids.flatMap((other) => (other === one ? [] : [linkState(config, one, other), linkState(config, other, one)]));
  const isCutOff = (one: number): boolean => linksOf(one).every(({ cut }) => cut);
  const links = linksOf(storeId);
  if (links.length === 0) return [];

  if (isCutOff(storeId)) {
    // A store that is cut off, too, stays so, unless there is no other to connect to.
    const toConnected = links.filter(({ from, to }) => !isCutOff(from === storeId ? to : from));
    const repaired = (toConnected.length > 0 ? toConnected : links).map((link) => ({ ...link, cut: false }));
    return [menu.action(t("Reconnect"), t("its messages arrive again"), setStates(...repaired))];
  }
  // A partition reads better in the list of events, but it would repair all other cuts.
  const action = config?.links.some(({ cut }) => cut)
    ? setStates(...links.map((link) => ({ ...link, cut: true })))
    : partition(PartitionKind.SYMMETRIC, [[storeId], ids.filter((id) => id !== storeId)]);
  return [menu.action(t("Cut off"), t("from all other stores"), action, "", true)];
}

export const linkCommands: readonly CommandDefinition[] = [
  {
    name: "cut",
    synonyms: ["disconnect", "unplug"],
    needs: Capability.CHANGE_LINKS,
    examples: [
      { template: "cut {first} {second}", does: msg("loses all messages between the two stores") },
      { template: "cut {first} > {second}", does: msg("loses all messages in that direction") },
    ],
    parse({ name, args }, limits) {
      const links = parseLinks(splitAtArrows(args), limits, name);
      return changeLinks(links, limits, (l) => ({ ...l, cut: true }), tn(countOf(links), "{links} is cut", "{links} are cut", { links: formatLinks(links) }));
    },
    complete: storesAround(">"),
    print: (action, cluster) => printLinks("cut", action, cluster),
    covers: someLink((link, before) => link.cut && !before.cut),
    linkMenu(menu, directions) {
      const ends = ({ from, to }: LinkState) => ({ from: storeName(from), to: storeName(to) });
      const cut = (name: string, detail: string, links: readonly LinkState[]) => {
        const refusal = links.every((link) => link.cut) ? t("it is already cut") : "";
        return menu.action(name, detail, setStates(...links.map((link) => ({ ...link, cut: true }))), refusal, true);
      };
      return [
        cut(t("Cut both ways"), t("{from} and {to} cannot reach each other", ends(directions[0])), directions),
        ...directions.map((l) => cut(t("Cut {link}", { link: formatLinks([l]) }), t("{to} receives nothing from {from}", ends(l)), [l])),
      ];
    },
  },
  {
    name: "clog",
    needs: Capability.CHANGE_NETWORK,
    examples: [
      {
        template: "clog {first} > {second}",
        does: msg("holds all messages in that direction until the link is repaired"),
      },
    ],
    parse({ name, args }, limits) {
      const links = parseLinks(splitAtArrows(args), limits, name);
      return changeLinks(links, limits, (l) => ({ ...l, clogged: true }), tn(countOf(links), "{links} is clogged", "{links} are clogged", { links: formatLinks(links) }));
    },
    complete: storesAround(">"),
    print: (action, cluster) => printLinks("clog", action, cluster),
    covers: someLink((link, before) => link.clogged && !before.clogged),
    linkMenu: (menu, directions) =>
      directions.map((state) => {
        const link = formatLinks([state]);
        const toggle = setStates({ ...state, clogged: !state.clogged });
        if (state.clogged) return menu.action(t("Unclog {link}", { link }), t("waiting messages continue"), toggle);
        return menu.action(t("Clog {link}", { link }), t("messages wait until it is unclogged"), toggle, state.cut ? t("it is cut") : "");
      }),
  },
  linkQuality({
    name: "latency",
    needs: Capability.SLOW_LINKS,
    examples: [
      {
        template: "latency 100ms {first} > {second}",
        does: msg("makes each message take 100 ms; without stores: on all links"),
      },
    ],
    usage: msg("latency takes a duration and optionally a jitter and a link, for example: latency 50ms 10ms S1 > S2"),
    valueCounts: [1, 2],
    fitTogether: ([latency, jitter = "0"]) => readDuration(jitter)[0] <= readDuration(latency)[0],
    read([latency, jitter], before) {
      const latencyMicros = BigInt(parseDuration(latency, t("The latency")));
      if (jitter !== undefined) return { latencyMicros, jitterMicros: BigInt(parseDuration(jitter, t("The jitter"))) };
      // A message cannot arrive before it was sent.
      return before.jitterMicros >= latencyMicros ? { latencyMicros, jitterMicros: latencyMicros / 2n } : { latencyMicros };
    },
    write: (network) => `${printDuration(network.latencyMicros)} ${printDuration(network.jitterMicros)}`,
    linkMenu({ can }, directions) {
      const settings = can(Capability.CHANGE_NETWORK) ? t("latency, loss and more") : t("its latency");
      return directions.map((link) => ({
        name: t("Settings of {link}…", { link: formatLinks([link]) }),
        detail: link.network ? describeNetwork(link.network) : settings,
        refusal: can(Capability.SLOW_LINKS) ? refusalReason(setStates(link), can) : unsupportedReason(Capability.SLOW_LINKS),
        action: null,
        opensDialog: { kind: "link", from: link.from, to: link.to },
      }));
    },
  }),
  linkQuality({
    name: "loss",
    needs: Capability.CHANGE_NETWORK,
    examples: [
      {
        template: "loss 20% {first} > {second}",
        does: msg("loses 20% of the messages; without stores: on all links. Also: jitter, duplicates, reorder, tail 1% 2s, bandwidth 64KiB"),
      },
    ],
    usage: msg("loss takes a percentage and optionally a link, for example: loss 20% S1 > S2"),
    read: ([share]) => ({ lossPpm: parsePercent(share, t("The loss")) }),
    write: (network) => printPercent(network.lossPpm),
  }),
  linkQuality({
    name: "jitter",
    needs: Capability.CHANGE_NETWORK,
    explainedWith: "loss",
    usage: msg("jitter takes a duration and optionally a link, for example: jitter 10ms S1 > S2"),
    kindOf: "latency",
    read: ([jitter]) => ({ jitterMicros: BigInt(parseDuration(jitter, t("The jitter"))) }),
    write: (network) => printDuration(network.jitterMicros),
    // A new latency can bring a new jitter with it.
    differs: (a, b) => a.jitterMicros !== b.jitterMicros && a.latencyMicros === b.latencyMicros,
  }),
  linkQuality({
    name: "duplicates",
    needs: Capability.CHANGE_NETWORK,
    explainedWith: "loss",
    usage: msg("duplicates takes a percentage and optionally a link, for example: duplicates 5% S1 S2"),
    read: ([share]) => ({ duplicatePpm: parsePercent(share, t("The share of duplicates")) }),
    write: (network) => printPercent(network.duplicatePpm),
  }),
  linkQuality({
    name: "reorder",
    needs: Capability.CHANGE_NETWORK,
    explainedWith: "loss",
    usage: msg("reorder takes a percentage and optionally a link, for example: reorder 5% S1 S2"),
    read: ([share]) => ({ reorderPpm: parsePercent(share, t("The share of reordered messages")) }),
    write: (network) => printPercent(network.reorderPpm),
  }),
  linkQuality({
    name: "tail",
    needs: Capability.CHANGE_NETWORK,
    explainedWith: "loss",
    usage: msg("tail takes a percentage and how much longer those messages take, for example: tail 1% 2s"),
    valueCounts: [2],
    read: ([share, latency]) => ({
      slowPpm: parsePercent(share, t("The share of slow messages")),
      slowMicros: BigInt(parseDuration(latency, t("The additional latency"))),
    }),
    write: (network) => `${printPercent(network.slowPpm)} ${printDuration(network.slowMicros)}`,
  }),
  linkQuality({
    name: "bandwidth",
    needs: Capability.CHANGE_NETWORK,
    explainedWith: "loss",
    usage: msg("bandwidth takes bytes per second and optionally a link, for example: bandwidth 64KiB S1 S2"),
    read: ([bytes]) => ({ bytesPerSecond: BigInt(parseBandwidth(bytes, t("The bandwidth"))) }),
    write: (network) => printBandwidth(network.bytesPerSecond),
  }),
  {
    name: "repair",
    synonyms: ["connect", "reconnect", "uncut", "unclog"],
    needs: Capability.CHANGE_LINKS,
    examples: [
      {
        template: "repair {first} {second}",
        does: msg("repairs the links between the two stores; without stores: all links"),
      },
    ],
    aliases: ["mend"],
    parse({ name, args }, limits) {
      const words = splitAtArrows(args);
      const links = words.length === 0 ? changedLinks(currentConfig(limits)?.links ?? []) : parseLinks(words, limits, name);
      if (links.length === 0) throw new CommandSyntaxError(t("No link has a fault, so there is nothing to repair"));
      return changeLinks(links, limits, healed, words.length === 0 ? t("All links are repaired") : tn(countOf(links), "{links} is repaired", "{links} are repaired", { links: formatLinks(links) }));
    },
    complete: storesAround(">"),
    print: (action, cluster) => action.case === "setLinks" && ["repair", ...printLinks("repair", action, cluster)],
    covers: someLink((link, before) => {
      const faults = ["cut", "clogged", "network"] as const;
      const endsAFault = faults.some((fault) => before[fault] && !link[fault]);
      return endsAFault || faults.every((fault) => !link[fault]);
    }),
    linkMenu(menu, directions) {
      const refusal = directions.some((l) => l.cut || l.clogged || l.network) ? "" : t("it has no faults");
      return menu.action(t("Repair"), t("it works like every other link again"), setStates(...directions.map(healed)), refusal);
    },
  },
  {
    name: "partition",
    synonyms: ["isolate", "disconnect", "unplug"],
    needs: Capability.CHANGE_LINKS,
    examples: [
      { template: "partition {sides}", does: msg("cuts all links between the two sides") },
      {
        template: "partition {second} > others",
        does: msg("loses all messages from that store, which still receives messages"),
      },
    ],
    parse: parsePartition,
    complete: storesAround("|", ">"),
    print(action, cluster) {
      if (action.case !== "partition") return false;
      const separator = action.value.kind === PartitionKind.ONE_WAY ? " > " : " | ";
      return `partition ${printSides(action.value, cluster).join(separator)}`;
    },
    processMenu: (menu, { id }) => cutOffActions(menu, id).map(common),
  },
  {
    name: "ring",
    needs: Capability.CHANGE_LINKS,
    examples: [
      {
        template: "ring",
        does: msg("connects each store only to its two neighbours"),
        when: "hasFourStores",
      },
    ],
    kindOf: "partition",
    parse: parsePartition,
    complete: storesAround(),
    print(action, cluster) {
      if (action.case !== "partition" || action.value.kind !== PartitionKind.RING) return false;
      const sides = printSides(action.value, cluster);
      return ["ring", `ring ${sides[0]}`];
    },
  },
  {
    name: "bridge",
    needs: Capability.CHANGE_LINKS,
    examples: [
      {
        template: "bridge {third}",
        does: msg("splits the other stores into two halves that are connected only through that one"),
      },
    ],
    kindOf: "partition",
    parse: parsePartition,
    complete: storesAround("|"),
    print(action, cluster) {
      if (action.case !== "partition" || action.value.kind !== PartitionKind.BRIDGE) return false;
      const sides = printSides(action.value, cluster);
      return [`bridge ${sides[0]}`, `bridge ${sides.join(" | ")}`];
    },
  },
  {
    name: "heal",
    synonyms: ["fix", "connect", "reconnect", "repair"],
    needs: Capability.CHANGE_LINKS,
    examples: [
      {
        template: "heal",
        does: msg("repairs all faults; heal S1 S2 S3 repairs only these stores and the links between them"),
      },
    ],
    parse({ args }, limits) {
      const ids = splitAtArrows(args).map((word) => parseStoreId(word, limits));
      return newFaultCommand(heal(ids), ids.length === 0 ? t("All faults are repaired") : t("{stores} and the links between them are repaired", { stores: storeNames(ids) }));
    },
    complete: storesAround(),
    print: (action, cluster) => action.case === "heal" && joinWords("heal", storeWords(action.value.storeIds, cluster)),
    faultMenu: (menu, store) =>
      storeFaults(menu.cluster, store, menu.nowMicros).length > 0 &&
      menu.action(t("Repair {store}", { store: storeName(store.id) }), t("repairs all its faults"), heal([store.id])),
  },
];

/** Completes a list of stores that may have one of the separators. */
function storesAround(...separators: readonly string[]): CommandDefinition["complete"] {
  return ({ args, last, word, stores, unusedStores }) => {
    const followsStore = word === "" && stores.some((store) => store.toLowerCase() === last);
    const isSeparated = args.some((arg) => separators.includes(arg));
    return followsStore && !isSeparated ? [...unusedStores, ...separators] : unusedStores;
  };
}

function printSides({ groups }: Partition, cluster: Cluster): string[] {
  return groups.map(({ storeIds }) => storeWords(storeIds, cluster));
}

/** The command for both directions, and for one. */
function printLinks(command: string, action: ActionBody, cluster: Cluster): string[] {
  if (action.case !== "setLinks") return [];
  const ends = (end: "fromStore" | "toStore") => storeWords([...new Set(action.value.links.map((link) => link[end]))], cluster);
  return [`${command} ${ends("fromStore")}`, `${command} ${ends("fromStore")} > ${ends("toStore")}`];
}

/** An action has all settings of its links, so only a comparison with the cluster shows what it does. */
function someLink(isChanged: (link: Link, before: LinkState) => boolean) {
  return (action: ActionBody, { config }: Cluster): boolean =>
    action.case === "setLinks" && action.value.links.some((link) => isChanged(link, linkState(config, Number(link.fromStore), Number(link.toStore))));
}

/** A command that changes a network setting. */
interface LinkQuality extends Omit<CommandDefinition, "parse"> {
  readonly usage: Message;
  /** How many values it takes, if not one. */
  readonly valueCounts?: readonly number[];
  /** Reports whether the core would accept these values together. */
  readonly fitTogether?: (values: readonly string[]) => boolean;
  read(values: readonly string[], before: Network): Partial<Network>;
  write(network: Network): string;
  /** By default, two settings differ if they are written differently. */
  differs?(a: Network, b: Network): boolean;
}

function linkQuality(quality: LinkQuality): CommandDefinition {
  const { name, write, valueCounts = [1], differs = (a, b) => write(a) !== write(b) } = quality;
  const commandsFor = (network = create(NetworkSchema)) => valueCounts.map((count) => joinWords(name, ...write(network).split(" ", count)));
  return {
    ...quality,
    parse: ({ args }, limits) => parseLinkQuality(quality, splitLinkQuality(quality, args), limits),
    complete: storesAround(">"),
    print(action, cluster) {
      if (action.case === "setNetwork") return commandsFor(action.value.network);
      return action.case === "setLinks" && commandsFor(action.value.links[0]?.network).flatMap((command) => printLinks(command, action, cluster));
    },
    covers(action, cluster) {
      const usual = cluster.config?.network ?? create(NetworkSchema);
      if (action.case === "setNetwork") return differs(action.value.network ?? usual, usual);
      return someLink(({ network }, before) => network !== undefined && differs(network, before.network ?? usual))(action, cluster);
    },
  };
}

const durationWithComma = /^\d[\d.]*,[\d.,]*\d([uµm]?s|min)$/i;

const valuesAmong = (words: readonly string[]): string[] => words.filter((w) => /^\d/.test(w) && !isStore(w, words));

/** A comma separates two values wherever that gives a valid command, as in "latency 100,20ms". Otherwise it is part of a duration. */
function splitLinkQuality({ valueCounts = [1], fitTogether }: LinkQuality, args: readonly Token[]): readonly string[] {
  const atCommas = splitAtArrows(args);
  const values = valuesAmong(atCommas);
  const isValid = valueCounts.includes(values.length) && (fitTogether?.(values) ?? true);
  return isValid ? atCommas : splitAtArrows(args, durationWithComma);
}

/** Changes the network settings of the named links, or the common ones if no link is named. */
function parseLinkQuality({ name, usage, valueCounts = [1], read }: LinkQuality, words: readonly string[], limits: CommandLimits): FaultCommand {
  const usual = currentConfig(limits)?.network ?? create(NetworkSchema);
  const values = valuesAmong(words);
  const rest = words.filter((w) => !values.includes(w));
  if (!valueCounts.includes(values.length)) throw new CommandSyntaxError(say(usage));
  const set = (n: Network): Network => ({ ...n, ...read(values, n) });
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

function parsePartition({ name, args }: CommandLine, limits: CommandLimits): FaultCommand {
  const words = splitAtArrows(args);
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
