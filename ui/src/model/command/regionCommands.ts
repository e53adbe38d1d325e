/** Commands on a region: its range, its members, its leader, its log. */
import { t } from "../../i18n";
import type { RaftCommandRequest } from "../../pb/raftcmdpb/v1/raftcmdpb_pb";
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
import { exampleStore, parseKey, parseNewStoreId, parseRegionId, parseSingleStore, parseStoreId, type CommandLimits } from "./limits";
import { CommandSyntaxError, isWord, takeFlags, type Token } from "./tokenizer";

export interface RegionCommand {
  readonly request: RaftCommandRequest;
  /** 0: not given. */
  readonly regionId: number;
  /** How many stores have to be added first. */
  readonly addStores: number;
}

export const changeFlags = ["--explicit", "--force"] as const;

const verbs: Record<string, (storeId: number) => PeerChange> = { add: addVoter, promote: promotePeer, demote: demotePeer, remove: removePeer };

/** Returns null if the line is not a region command. */
export function parseRegionCommand(name: string, args: readonly Token[], limits: CommandLimits): RegionCommand | null {
  if (name === "split" || name === "compact" || name === "transfer") return { ...parseSimpleCommand(name, args, limits), addStores: 0 };
  return name === "leave" || name === "change" || Object.hasOwn(verbs, name) ? parseMembershipChange(name, args, limits) : null;
}

function parseSimpleCommand(name: string, given: readonly Token[], limits: CommandLimits): Omit<RegionCommand, "addStores"> {
  const { regionId, rest } = takeRegion(takeFlags(given, []).rest, limits);
  switch (name) {
    case "split":
      if (rest.length !== 1) throw new CommandSyntaxError(t("split takes the first key of the new region, for example: split m"));
      return { regionId, request: splitRegion(parseKey(rest[0], limits)) };
    case "transfer":
      return { regionId, request: transferLeader(parseSingleStore(name, rest, limits)) };
    default: {
      const index = rest[0]?.text ?? "0";
      if (rest.length > 1 || !/^\d{1,15}$/.test(index)) {
        throw new CommandSyntaxError(t("compact takes at most the index of the last entry to drop, for example: compact 40"));
      }
      return { regionId, request: compactLog(Number(index)) };
    }
  }
}

function parseMembershipChange(name: string, given: readonly Token[], limits: CommandLimits): RegionCommand {
  const { rest: unflagged, flags } = takeFlags(given, name === "leave" ? ["--force"] : changeFlags);
  const { regionId, rest } = takeRegion(unflagged, limits);
  const force = flags.has("--force");
  if (name === "leave") {
    if (rest.length > 0) throw new CommandSyntaxError(t("leave takes no arguments: it leaves the joint configuration"));
    return { regionId, request: leaveJoint(force), addStores: 0 };
  }
  const newest = { id: limits.storeIds[limits.storeIds.length - 1] ?? 0 };
  const words = name === "change" ? rest : [{ text: name, quoted: false }, ...rest];
  const changes = parseChanges(words, limits, newest);
  if (name !== "change" && changes.length > 1) throw new CommandSyntaxError(t("To make several changes at once, begin with change: change add S6 remove S2"));
  const addStores = Math.max(0, newest.id - (limits.storeIds[limits.storeIds.length - 1] ?? 0));
  return { regionId, request: changePeers(changes, { explicit: flags.has("--explicit"), force }), addStores };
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
    if (named.has(id)) throw new CommandSyntaxError(t("S{id} is named twice; each store can change only once", { id }));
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
