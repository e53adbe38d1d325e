/** Commands on stores and their processes. */
import { create } from "@bufbuild/protobuf";
import { msg, t, tc, tn } from "../../i18n";
import { RaftCommandRequestSchema, StatusType } from "../../pb/raftcmdpb/v1/raftcmdpb_pb";
import { Role } from "../../pb/sessionpb/v1/event_pb";
import { CrashDurability, CrashMoment } from "../../pb/sessionpb/v1/fault_pb";
import { Capability } from "../../pb/sessionpb/v1/session_pb";
import { addStore, crashStore, pauseStore, replaceStore, restartStore, resumeStore, timeOutStore } from "../actions/builders";
import type { MenuAction } from "../actions/membershipActions";
import { isLearner, memberOn, voters } from "../state/members";
import { findPeer, listRegions } from "../state/regions";
import { describeScheduledCrash } from "../words/describe/faults";
import { storeName } from "../words/describe/names";
import { describeReplacing } from "../words/describe/stores";
import { formatDuration, formatSize } from "../words/format";
import type { Cluster, Store, Write } from "../state/state";
import { balanceCommand } from "./balanceCommand";
import { firstStore, type CommandDefinition, type ParsedCommand } from "./definition";
import { diskAndClockCommands } from "./diskAndClockCommands";
import { newFaultCommand, type FaultCommand } from "./faultCommand";
import {
  exampleStore,
  nextStoreId,
  parseNewStoreId,
  parseSingleStore,
  parseStoreId,
  storeWord,
  whyNoNewStore,
  type CommandLimits,
} from "./limits";
import { common } from "./menuBuilder";
import { parseMembershipChange } from "./regionCommands";
import { CommandSyntaxError, isWord, joinWords, takeFlags, wordFor, type Token } from "./tokenizer";

const crashDurabilities: ReadonlyMap<string, CrashDurability> = new Map([
  ["nothing", CrashDurability.UNSPECIFIED],
  ["some", CrashDurability.SOME],
  ["torn", CrashDurability.ALL_BUT_TORN],
]);

export const storeCommands: readonly CommandDefinition[] = [
  {
    name: "add store",
    needs: Capability.ADD_STORES,
    examples: [
      { template: "add store", does: msg("adds an empty store"), when: "mayAddStore" },
    ],
    kindOf: "add",
    parse(line, limits) {
      if (line.args.length === 0) return parseAddStore(limits);
      // With further words, "store" can only be the name of a member.
      return parseMembershipChange({ ...line, name: "add", args: [{ text: "store", quoted: false }, ...line.args] }, limits);
    },
    print: (action) => action.case === "addStore" && "add store",
  },
  {
    name: "replace",
    needs: Capability.REPLACE_STORES,
    examples: [
      {
        template: "replace {follower} --with {outsider}",
        does: msg("moves all regions from the first store, which may be down, to the second, one after the other; replace S3 off stops that"),
      },
    ],
    flags: ["--with"],
    addsStores: true,
    parse: ({ args }, limits) => parseReplace(args, limits),
    complete({ args, last, stores, newStores, unusedStores }) {
      if (args.length === 0) return stores;
      return last === "--with" ? [...newStores, ...unusedStores] : ["--with", "off"];
    },
    print(action, cluster) {
      if (action.case !== "replaceStore") return false;
      const { storeId, withStoreId } = action.value;
      const how = withStoreId > 0n ? `--with ${storeWord(withStoreId, cluster)}` : "off";
      return `replace ${storeWord(storeId, cluster)} ${how}`;
    },
    memberMenu({ cluster, can }, { id }) {
      const newStore = can(Capability.ADD_STORES)
        ? t("add a store first")
        : t("start a new store first, with {command}", { command: "raftplay store --join" });
      return replaceAction(cluster, id, newStore);
    },
  },
  balanceCommand,
  {
    name: "status",
    synonyms: ["info", "health"],
    needs: Capability.READ,
    examples: [
      {
        template: "status {member}",
        does: msg("shows what the store itself knows about the region"),
      },
    ],
    parse({ args, storeId, regionId }, limits) {
      if (args.length > 1) throw new CommandSyntaxError(t("status takes at most one store, for example: status S2"));
      const of = args.length === 1 ? parseStoreId(args[0].text, limits) : storeId;
      const request = create(RaftCommandRequestSchema, { header: {}, status: { type: StatusType.PEER } });
      return { kind: "propose", storeId: of, regionId, addStores: 0, request };
    },
    complete: firstStore,
    print: (action) => action.case === "propose" && action.value.request?.status !== undefined && "status",
  },
  {
    name: "crash",
    synonyms: ["kill", "stop", "shutdown", "down", "fail", "terminate"],
    needs: Capability.CRASH_STORES,
    examples: [
      {
        template: "crash {running}",
        does: msg("crashes the store, which loses all unsynced writes"),
      },
      {
        template: "crash {running} --keep some",
        does: msg("some unsynced writes survive; with --keep torn all do, but the last one is incomplete"),
        needs: Capability.FAIL_DISKS,
      },
      {
        template: "crash {running} before sync",
        does: msg("crashes the store after its next batch is written and before it is synced"),
        needs: Capability.FAIL_DISKS,
      },
    ],
    flags: ["--keep"],
    parse: ({ args }, limits) => parseCrash(args, limits),
    complete({ args, last, stores }) {
      if (last === "before") return ["sync"];
      if (last === "--keep") return ["some", "torn"];
      return [stores, ["before sync", "--keep"]][args.length] ?? [];
    },
    print(action, cluster) {
      if (action.case !== "crashStore") return false;
      const { storeId, moment, durability } = action.value;
      const keep = durability !== CrashDurability.UNSPECIFIED && `--keep ${wordFor(crashDurabilities, durability)}`;
      return joinWords("crash", storeWord(storeId, cluster), moment === CrashMoment.BEFORE_SYNC && "before sync", keep);
    },
    processMenu: (menu, store) =>
      store.up && common(menu.action(tc("verb", "Crash"), describeCrashLoss(store, menu.nowMicros), crashStore(store.id), "", true)),
    faultMenu(menu, store) {
      if (!store.up) return false;
      const alreadyScheduled = store.crashMoment !== CrashMoment.UNSPECIFIED ? t("a crash is already scheduled") : "";
      return [
        menu.action(
          t("Crash before the next sync"),
          t("after its next batch is written and before it is synced"),
          crashStore(store.id, { moment: CrashMoment.BEFORE_SYNC }),
          alreadyScheduled,
          true,
        ),
        menu.group(t("Crash with partial writes"), t("some unsynced writes survive"), [
          menu.action(t("Crash and keep some writes"), t("a random number of unsynced batches survives"), crashStore(store.id, { keeps: CrashDurability.SOME }), "", true),
          menu.action(t("Crash and tear the last write"), t("all unsynced batches survive, but the last one is incomplete"), crashStore(store.id, { keeps: CrashDurability.ALL_BUT_TORN }), "", true),
        ]),
      ];
    },
  },
  {
    name: "restart",
    synonyms: ["start", "reboot", "boot", "revive", "up", "recover"],
    needs: Capability.CRASH_STORES,
    examples: [
      {
        template: "restart {down}",
        does: msg("restarts the store with everything that it had synced"),
      },
      {
        template: "restart {down} --wiped",
        does: msg("restarts the store with an empty disk, without its log and its vote"),
        needs: Capability.FAIL_DISKS,
      },
    ],
    flags: ["--wiped"],
    parse({ name, args }, limits) {
      const { rest, flags } = takeFlags(args, ["--wiped"]);
      const id = parseSingleStore(name, rest, limits);
      const store = storeName(id);
      const wiped = flags.has("--wiped");
      return newFaultCommand(restartStore(id, wiped), wiped ? t("{store} restarts with an empty disk", { store }) : t("{store} restarts", { store }));
    },
    complete: ({ args, stores }) => [stores, ["--wiped"]][args.length] ?? [],
    print: (action, cluster) => action.case === "restartStore" && joinWords("restart", storeWord(action.value.storeId, cluster), action.value.wiped && "--wiped"),
    processMenu: (menu, { id, up }) => !up && common(menu.action(t("Restart"), t("with everything that its disk had synced"), restartStore(id))),
    faultMenu(menu, { id, up }) {
      const detail = t("it has lost every vote and entry, which Raft does not tolerate");
      return !up && menu.action(t("Restart with an empty disk"), detail, restartStore(id, true), "", true);
    },
  },
  {
    name: "timeout",
    synonyms: ["elect", "campaign"],
    needs: Capability.TIME_OUT_STORES,
    examples: [
      { template: "timeout {follower}", does: msg("makes its election timer fire now") },
    ],
    parse({ name, args, regionId }, limits) {
      const id = parseSingleStore(name, args, limits);
      return newFaultCommand(timeOutStore(id, regionId || limits.regionSelected), t("{store} times out", { store: storeName(id) }));
    },
    complete: firstStore,
    print(action, cluster) {
      if (action.case !== "timeOutStore") return false;
      const line = `timeout ${storeWord(action.value.storeId, cluster)}`;
      return [line, `#${action.value.regionId} ${line}`];
    },
    covers: (action) => action.case === "timeOutStore" || action.case === "setElectionTimeout",
    processMenu(menu, store) {
      const peer = findPeer(store, menu.regionId);
      if (!store.up || !peer || peer.role === Role.LEADER || peer.uninitialized) return false;
      const refusal = isLearner(peer) ? t("a learner does not stand for election") : store.paused ? t("it is paused") : "";
      const opensDialog = { kind: "electionTimeout", storeId: store.id } as const;
      return [
        { name: t("Time out now"), detail: t("its election timer fires"), refusal, action: timeOutStore(store.id, peer.regionId) },
        { name: t("Set election timeout…"), detail: t("how soon it starts an election"), refusal, action: null, opensDialog },
      ];
    },
  },
  {
    name: "pause",
    synonyms: ["freeze", "suspend"],
    needs: Capability.PAUSE_STORES,
    examples: [
      {
        template: "pause {running}",
        does: msg("stops its process, as in a long garbage collection, until you resume it, as in resume S2"),
      },
    ],
    parse({ name, args }, limits) {
      const id = parseSingleStore(name, args, limits);
      return newFaultCommand(pauseStore(id), t("{store} is paused", { store: storeName(id) }));
    },
    complete: firstStore,
    print: (action, cluster) => action.case === "pauseStore" && `pause ${storeWord(action.value.storeId, cluster)}`,
    faultMenu(menu, { id, up, paused }) {
      const detail = t("its process stops while time goes on, as in a long garbage collection");
      return up && !paused && menu.action(tc("a store", "Pause"), detail, pauseStore(id));
    },
  },
  {
    name: "resume",
    synonyms: ["unpause", "unfreeze", "continue"],
    needs: Capability.PAUSE_STORES,
    explainedWith: "pause",
    parse({ name, args }, limits) {
      const id = parseSingleStore(name, args, limits);
      return newFaultCommand(resumeStore(id), t("{store} is resumed", { store: storeName(id) }));
    },
    complete: firstStore,
    print: (action, cluster) => action.case === "resumeStore" && `resume ${storeWord(action.value.storeId, cluster)}`,
    faultMenu: (menu, { id, up, paused }) =>
      up && paused && common(menu.action(tc("a store", "Resume"), t("it continues where it stopped"), resumeStore(id))),
  },
  ...diskAndClockCommands,
];

function parseAddStore(limits: CommandLimits): ParsedCommand {
  const next = nextStoreId(limits);
  if (next === 0) throw new CommandSyntaxError(whyNoNewStore(limits));
  return newFaultCommand(addStore(), t("{store} joins the cluster", { store: `S${next}` }));
}

/** "replace S3 --with S6", which may have to be added first; "replace S3 off". */
function parseReplace(given: readonly Token[], limits: CommandLimits): FaultCommand {
  const [store, option, other] = given.map((w) => w.text);
  const stop = option?.toLowerCase() === "off";
  if (given.length !== (stop ? 2 : 3) || (!stop && option.toLowerCase() !== "--with")) {
    throw new CommandSyntaxError(t("replace takes a store and the one that takes its place, for example: replace S3 --with S6. To stop that: replace S3 off"));
  }
  const id = parseStoreId(store, limits);
  if (stop) return newFaultCommand(replaceStore(id, 0), describeReplacing(id, 0));
  const withId = parseNewStoreId(other, limits, { id: Math.max(0, ...limits.storeIds) });
  const actions = [...(limits.storeIds.includes(withId) ? [] : [addStore()]), replaceStore(id, withId)];
  return newFaultCommand(actions[0], describeReplacing(id, withId), ...actions.slice(1));
}

/** "crash S2", "crash S2 before sync", with --keep some or --keep torn. */
function parseCrash(given: readonly Token[], limits: CommandLimits): FaultCommand {
  const at = given.findIndex((w) => isWord(w, "--keep"));
  const keeps = at < 0 ? CrashDurability.UNSPECIFIED : crashDurabilities.get(given[at + 1]?.text.toLowerCase() ?? "");
  if (keeps === undefined) throw new CommandSyntaxError(t("--keep takes some or torn, for example: crash S2 --keep some"));
  const words = takeFlags(at < 0 ? given : [...given.slice(0, at), ...given.slice(at + 2)], ["--keep"]).rest;
  const when = words.slice(1).map((w) => w.text.toLowerCase()).join(" ");
  if (when !== "" && !/^before f?sync$/.test(when)) {
    throw new CommandSyntaxError(t("A store crashes now or before its next sync, for example: crash {store} before sync", { store: exampleStore(limits) }));
  }
  const id = parseSingleStore("crash", words.slice(0, 1), limits);
  const who = storeName(id);
  if (when !== "") return newFaultCommand(crashStore(id, { keeps, moment: CrashMoment.BEFORE_SYNC }), describeScheduledCrash(who, keeps));
  const descriptions = {
    [CrashDurability.UNSPECIFIED]: t("{store} crashes", { store: who }),
    [CrashDurability.SOME]: t("{store} crashes; some unsynced writes survive", { store: who }),
    [CrashDurability.ALL_BUT_TORN]: t("{store} crashes; its last write is incomplete", { store: who }),
  };
  return newFaultCommand(crashStore(id, { keeps }), descriptions[keeps]);
}

/** Moves all regions from a store, which may be down, to another one. newStore: how to get one if there is none. */
function replaceAction(cluster: Cluster, storeId: number, newStore: string): MenuAction {
  const moved = listRegions(cluster).filter((r) => memberOn(r.region, storeId));
  const submenu = cluster.stores
    .filter((s) => s.id !== storeId)
    .map((s): MenuAction => {
      const shared = moved.filter((r) => voters(r.region).includes(s.id)).length;
      const refusal = !s.up ? t("it is down") : shared === moved.length ? t("it already has a replica of each region") : "";
      const detail =
        shared === 0
          ? tn(moved.length, "receives its region", "receives its {count} regions")
          : tn(moved.length, "already has {shared} of its {count} region", "already has {shared} of its {count} regions", { shared });
      return { name: storeName(s.id), detail, refusal, action: refusal ? null : replaceStore(storeId, s.id) };
    });
  const newStoreNeeded = submenu.every((s) => s.refusal) ? newStore : "";
  return {
    name: t("Replace with…"),
    detail: t("moves its regions to another store, one after the other"),
    refusal: moved.length === 0 ? t("no region has a replica on it") : newStoreNeeded,
    action: null,
    submenu,
  };
}

export function describeCrashLoss(store: Store, nowMicros: number): string {
  const unsynced = store.writes.filter((w) => w.mustSync || !w.written);
  if (unsynced.length === 0) return t("loses no entry or vote: all are synced");
  const bytes = unsynced.reduce((sum, w) => sum + w.sizeBytes, 0);
  const due = Math.max(...unsynced.map((w) => w.syncedDueMicros || w.writtenDueMicros)) - nowMicros;
  return t("loses {unsynced} ({size}), which will be synced in {duration}", { unsynced: describeUnsyncedEntries(unsynced), size: formatSize(bytes), duration: formatDuration(Math.max(0, due)) });
}

/** "entry 9", "entries 7–9", "entries of 2 regions", "its latest term, vote or commit index". */
function describeUnsyncedEntries(writes: readonly Write[]): string {
  const logs = writes.flatMap((w) => w.logs).filter((l) => l.firstIndex > 0);
  if (logs.length === 0) return t("its latest term, vote or commit index");
  const regions = new Set(logs.map((l) => l.regionId)).size;
  if (regions > 1) return tn(regions, "entries of {count} region", "entries of {count} regions");
  const first = Math.min(...logs.map((l) => l.firstIndex));
  const last = Math.max(...logs.map((l) => l.lastIndex));
  return first === last ? t("entry {index}", { index: first }) : t("entries {first}–{last}", { first, last });
}
