/** Commands on a region: its range, its members, its leader, its log. */
import { msg, t } from "../../i18n";
import { PeerRole } from "../../pb/metapb/v1/metapb_pb";
import type { AdminRequest, RaftCommandRequest } from "../../pb/raftcmdpb/v1/raftcmdpb_pb";
import { Capability } from "../../pb/sessionpb/v1/session_pb";
import { changeRefusal, compactRefusal, leaveAction, noLeader, transferRefusal } from "../actions/membershipActions";
import {
  addLearner,
  addVoter,
  changePeers,
  compactLog,
  demotePeer,
  leaveJoint,
  promotePeer,
  removePeer,
  splitRegion,
  transferLeader,
  type PeerChange,
} from "../actions/regionRequests";
import { encodeText, formatBytes } from "../state/bytes";
import { isJoint, memberOn, voters } from "../state/members";
import { containsKey } from "../state/regions";
import { formatAdminRequest } from "../state/requests";
import type { Region } from "../state/state";
import { firstStore, type ActionBody, type CommandDefinition, type CommandLine, type ParsedCommand, type Typing } from "./definition";
import { byteNotations } from "./keyCommands";
import {
  exampleStore,
  parseKey,
  parseNewStoreId,
  parseRegionId,
  parseSingleStore,
  parseStoreId,
  storeWord,
  type CommandLimits,
} from "./limits";
import { CommandSyntaxError, isWord, takeFlags, type Token } from "./tokenizer";

const changeFlags = ["--explicit", "--force"] as const;

const verbs: Record<string, (storeId: number) => PeerChange> = { add: addVoter, promote: promotePeer, demote: demotePeer, remove: removePeer };

export const regionCommands: readonly CommandDefinition[] = [
  {
    name: "split",
    needs: Capability.CHANGE_REGIONS,
    examples: [
      {
        template: "split {splitKey}",
        does: msg("splits the region: keys from this one on move to a new region"),
        when: "mayChangeMembers",
      },
    ],
    takes: "keys",
    parse: forRegion((args, limits) => {
      if (args.length !== 1) throw new CommandSyntaxError(t("split takes the first key of the new region, for example: split m"));
      return splitRegion(parseKey(args[0], limits));
    }),
    print(action) {
      const request = adminOf(action)?.request;
      return request?.case === "split" && byteNotations.map((quote) => `split ${quote(request.value.splitKey)}`);
    },
    regionMenu: ({ leader, region }) => ({
      name: t("Split…"),
      detail: t("at a key, which becomes the first key of a new region"),
      refusal: leader ? "" : noLeader(),
      action: null,
      draft: {
        line: `split ${suggestSplitKey(region)}`,
        hint: t("The new region will begin at this key. Type another one if you like, and press Enter."),
      },
    }),
  },
  {
    name: "compact",
    synonyms: ["compaction"],
    needs: Capability.CHANGE_REGIONS,
    examples: [
      {
        template: "compact",
        does: msg("drops applied entries from the log; compact 40 drops those up to entry 40"),
        when: "mayCompact",
      },
      {
        template: "#{region} compact",
        does: msg("sends the command to that region; also: region 2 compact"),
        when: "mayCompact",
      },
    ],
    parse: forRegion((args) => {
      const index = args[0]?.text ?? "0";
      if (args.length > 1 || !/^\d{1,15}$/.test(index)) {
        throw new CommandSyntaxError(t("compact takes at most the index of the last entry to drop, for example: compact 40"));
      }
      return compactLog(Number(index));
    }),
    print: adminPrinter("compact"),
    regionMenu(menu) {
      const detail = t("drops applied entries; a store that lags behind then needs a snapshot");
      return menu.request(t("Compact the log"), detail, compactLog(), compactRefusal(menu.leader));
    },
  },
  memberChange({
    name: "add",
    needs: Capability.CHANGE_REGIONS,
    examples: [
      {
        template: "add learner {outsider}",
        does: msg("adds a member without a vote"),
        when: "mayChangeMembers",
      },
      { template: "add {outsider}", does: msg("adds a voter"), when: "mayAddVoter" },
    ],
    complete: (typing) => (typing.args.length === 0 ? ["learner", "store", ...typing.newStores, ...typing.stores] : completeMember(typing)),
    memberMenu: (menu, { id }) =>
      !memberOn(menu.region, id) && [
        menu.change(t("Add as learner"), t("it receives the data but has no vote"), addLearner(id)),
        menu.change(t("Add as voter"), t("it counts toward the quorum at once"), addVoter(id)),
      ],
  }),
  memberChange({
    name: "promote",
    needs: Capability.CHANGE_REGIONS,
    examples: [
      {
        template: "promote {learner}",
        does: msg("makes a learner a voter"),
        when: "mayChangeMembers",
      },
    ],
    memberMenu: (menu, { id }) =>
      memberOn(menu.region, id)?.role === PeerRole.LEARNER &&
      menu.change(t("Promote to voter"), t("it then counts toward the quorum"), promotePeer(id)),
  }),
  {
    name: "transfer",
    synonyms: ["move-leader"],
    needs: Capability.CHANGE_REGIONS,
    examples: [
      {
        template: "transfer {follower}",
        does: msg("transfers leadership to that store"),
        when: "hasLeader",
      },
    ],
    parse: forRegion((args, limits) => transferLeader(parseSingleStore("transfer", args, limits))),
    complete: firstStore,
    print: adminPrinter("transfer"),
    memberMenu(menu, { id, up }) {
      if (!hasVote(menu.region, id)) return false;
      const detail = t("the leader brings it up to date, then tells it to start an election");
      return menu.request(t("Transfer leadership here"), detail, transferLeader(id), transferRefusal(menu.leader, id, up));
    },
  },
  memberChange({
    name: "demote",
    needs: Capability.CHANGE_REGIONS,
    examples: [
      {
        template: "demote {follower}",
        does: msg("makes a voter a learner"),
        when: "mayRemoveVoter",
      },
    ],
    memberMenu: (menu, { id }) =>
      hasVote(menu.region, id) &&
      menu.change(t("Demote to learner"), t("it keeps the data but loses its vote"), demotePeer(id), onlyVoterRefusal(menu.region, id)),
  }),
  memberChange({
    name: "remove",
    needs: Capability.CHANGE_REGIONS,
    examples: [
      {
        template: "remove {follower}",
        does: msg("removes a member from the region; with --force even if the other members may lack a quorum"),
        when: "mayRemoveVoter",
      },
    ],
    memberMenu(menu, { id }) {
      if (!memberOn(menu.region, id)) return false;
      const refusal = onlyVoterRefusal(menu.region, id);
      return { ...menu.change(t("Remove from the region"), t("deletes its log and its keys"), removePeer(id), refusal), danger: true };
    },
  }),
  {
    name: "change",
    needs: Capability.CHANGE_REGIONS,
    examples: [
      {
        template: "change add {outsider} remove {follower}",
        does: msg("makes several changes at once, through a joint configuration"),
        when: "maySwapVoters",
      },
      {
        template: "change add {outsider} remove {follower} --explicit",
        does: msg("does the same, but the configuration stays joint until you type leave"),
        when: "maySwapVoters",
      },
    ],
    flags: changeFlags,
    addsStores: true,
    parse: parseMembershipChange,
    complete(typing) {
      const members = completeMember(typing);
      return members.length > 0 ? members : Object.keys(verbs);
    },
    print: adminPrinter("change"),
    regionMenu: ({ region, leader }) =>
      !isJoint(region) && {
        name: t("Change several members…"),
        detail: t("at once, through a joint configuration"),
        refusal: changeRefusal(leader),
        action: null,
        draft: { line: "change add ", hint: t("Name the stores, as in {command}, and press Enter.", { command: "change add S6 remove S3" }) },
      },
  },
  memberChange({
    name: "leave",
    needs: Capability.CHANGE_REGIONS,
    examples: [
      { template: "leave", does: msg("leaves the joint configuration"), when: "mayLeave" },
    ],
    flags: ["--force"],
    regionMenu: ({ cluster, region }) => isJoint(region) && leaveAction(cluster, region.id),
  }),
];

function memberChange(own: Omit<CommandDefinition, "parse">): CommandDefinition {
  return {
    kindOf: "change",
    flags: changeFlags,
    parse: parseMembershipChange,
    complete: completeMember,
    print: adminPrinter(own.name),
    ...own,
  };
}

function hasVote(region: Region, storeId: number): boolean {
  const member = memberOn(region, storeId);
  return member !== undefined && member.role !== PeerRole.LEARNER;
}

function onlyVoterRefusal(region: Region, storeId: number): string {
  const isOnly = voters(region).length === 1 && memberOn(region, storeId)?.role === PeerRole.VOTER;
  return isOnly ? t("it is the only voter") : "";
}

function completeMember({ last, stores, newStores }: Typing): readonly string[] {
  if (last === "add") return ["learner", ...newStores, ...stores];
  if (last === "learner") return [...newStores, ...stores];
  return Object.hasOwn(verbs, last) ? stores : [];
}

function adminOf(action: ActionBody): AdminRequest | undefined {
  return action.case === "propose" ? action.value.request?.admin : undefined;
}

/** Prints the requests that have this word. It skips splits, whose key can be any word. */
function adminPrinter(word: string): CommandDefinition["print"] {
  return (action, cluster) => {
    const admin = adminOf(action);
    if (!admin || admin.request.case === "split") return false;
    const line = formatAdminRequest(admin);
    return line.split(" ").includes(word) && line.replace(/S(\d+)/g, (_, id: string) => storeWord(Number(id), cluster));
  };
}

/** The parser of a command that has no flags, and may name its region anywhere. */
function forRegion(parseRequest: (args: readonly Token[], limits: CommandLimits) => RaftCommandRequest): CommandDefinition["parse"] {
  return (line, limits) => {
    const { regionId, rest } = takeRegion(takeFlags(line.args, []).rest, limits);
    return proposal(line, regionId, parseRequest(rest, limits));
  };
}

/** regionId: the one among the arguments, or 0. */
function proposal(line: CommandLine, regionId: number, request: RaftCommandRequest, addStores = 0): ParsedCommand {
  return { kind: "propose", storeId: line.storeId, regionId: regionId || line.regionId, addStores, request };
}

export function parseMembershipChange(line: CommandLine, limits: CommandLimits): ParsedCommand {
  const { name, args: given } = line;
  const { rest: unflagged, flags } = takeFlags(given, name === "leave" ? ["--force"] : changeFlags);
  const { regionId, rest } = takeRegion(unflagged, limits);
  const force = flags.has("--force");
  if (name === "leave") {
    if (rest.length > 0) throw new CommandSyntaxError(t("leave takes no arguments: it leaves the joint configuration"));
    return proposal(line, regionId, leaveJoint(force));
  }
  const newest = { id: limits.storeIds[limits.storeIds.length - 1] ?? 0 };
  const words = name === "change" ? rest : [{ text: name, quoted: false }, ...rest];
  const changes = parseChanges(words, limits, newest);
  if (name !== "change" && changes.length > 1) throw new CommandSyntaxError(t("To make several changes at once, begin with change: change add S6 remove S2"));
  const addStores = Math.max(0, newest.id - (limits.storeIds[limits.storeIds.length - 1] ?? 0));
  return proposal(line, regionId, changePeers(changes, { explicit: flags.has("--explicit"), force }), addStores);
}

function parseChanges(words: readonly Token[], limits: CommandLimits, newest: { id: number }): readonly PeerChange[] {
  const changes: PeerChange[] = [];
  const named = new Set<number>();
  for (let at = 0; at < words.length; ) {
    const verb = words[at++].text.toLowerCase();
    if (!Object.hasOwn(verbs, verb)) throw new CommandSyntaxError(t("A change looks like this: add S6, add learner S6, promote S6, demote S3 or remove S2"));
    const learner = verb === "add" && words[at]?.text.toLowerCase() === "learner";
    if (learner) at++;
    const word = words[at++]?.text;
    if (word === undefined) throw new CommandSyntaxError(t("{command} takes a store, for example: {command} {store}", { command: verb, store: exampleStore(limits) }));
    const id = verb === "add" ? parseNewStoreId(word, limits, newest) : parseStoreId(word, limits);
    if (named.has(id)) throw new CommandSyntaxError(t("{store} is named twice; each store can change only once", { store: storeWord(id, limits.cluster) }));
    named.add(id);
    changes.push(learner ? addLearner(id) : verbs[verb](id));
  }
  if (changes.length === 0) throw new CommandSyntaxError(t("change takes one or more changes, for example: change add S6 remove S2"));
  return changes;
}

/** Extracts "#2" or "region 2" from anywhere in the line. */
function takeRegion(words: readonly Token[], limits: CommandLimits): { regionId: number; rest: readonly Token[] } {
  const hash = words.findIndex((w) => !w.quoted && /^#\d+$/.test(w.text));
  if (hash >= 0) {
    return { regionId: parseRegionId(words[hash].text.slice(1), limits), rest: words.filter((_, at) => at !== hash) };
  }
  const at = words.findIndex((w, i) => isWord(w, "region") && /^\d+$/.test(words[i + 1]?.text ?? ""));
  if (at < 0) return { regionId: 0, rest: words };
  return { regionId: parseRegionId(words[at + 1].text, limits), rest: [...words.slice(0, at), ...words.slice(at + 2)] };
}

/** A key inside the region, as it is typed; "" if none of the simple ones is. */
function suggestSplitKey(region: Region): string {
  const start = formatBytes(region.start);
  const candidates = [..."mtfpwjc", ...(/^\w+$/.test(start) ? [`${start}m`] : [])];
  return candidates.find((key) => key !== start && containsKey(region, encodeText(key))) ?? "";
}
