/** Commands on stores and their processes, disks and clocks. */
import { create } from "@bufbuild/protobuf";
import { msg, t } from "../../i18n";
import { RaftCommandRequestSchema, StatusType } from "../../pb/raftcmdpb/v1/raftcmdpb_pb";
import { CrashDurability, CrashMoment, DiskFault } from "../../pb/sessionpb/v1/fault_pb";
import { Capability } from "../../pb/sessionpb/v1/session_pb";
import {
  addStore,
  crashStore,
  failDisk,
  pauseStore,
  replaceStore,
  restartStore,
  resumeStore,
  setClock,
  setDisk,
  slowDisk,
  timeOutStore,
} from "../actions/builders";
import { formatClockRate } from "../state/clock";
import { describeScheduledCrash, describeDiskFault, describeDisk } from "../words/describe/faults";
import { storeName } from "../words/describe/names";
import { describeReplacing } from "../words/describe/stores";
import { formatAlternatives, formatDuration, joinClauses } from "../words/format";
import { noCluster } from "../state/state";
import { balanceCommand } from "./balanceCommand";
import { firstStore, type CommandDefinition, type ParsedCommand } from "./definition";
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
import { splitAtArrows } from "./linkCommands";
import { parseMembershipChange } from "./regionCommands";
import { CommandSyntaxError, isWord, joinWords, takeFlags, wordFor, type Token } from "./tokenizer";
import { parseDuration, printDuration } from "./units";

const crashDurabilities: ReadonlyMap<string, CrashDurability> = new Map([
  ["nothing", CrashDurability.UNSPECIFIED],
  ["some", CrashDurability.SOME],
  ["torn", CrashDurability.ALL_BUT_TORN],
]);

const diskFaults: ReadonlyMap<string, DiskFault> = new Map([
  ["full", DiskFault.FULL],
  ["write-error", DiskFault.WRITE_ERROR],
  ["sync-error", DiskFault.SYNC_ERROR],
]);

export const diskStates: readonly string[] = [...diskFaults.keys(), "slow", "ok"];
export const clockStates: readonly string[] = ["2x", "0.5x", "+5s", "-5s", "late", "ok"];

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
  },
  {
    name: "disk",
    needs: Capability.CHANGE_DISK,
    examples: [
      {
        template: "disk {running} full",
        does: msg("makes every write fail; also: write-error or sync-error (only the next one fails)"),
        needs: Capability.FAIL_DISKS,
      },
      { template: "disk {running} slow 200ms", does: msg("makes each sync take 200 ms") },
      { template: "disk {badDisk} ok", does: msg("ends the faults of its disk") },
    ],
    parse: ({ args }, limits) => parseDisk(splitAtArrows(args), limits),
    complete: ({ args, stores }) => [stores, diskStates][args.length] ?? [],
    print(action, cluster) {
      if (action.case !== "failDisk" && action.case !== "setDisk") return false;
      const state =
        action.case === "failDisk"
          ? wordFor(diskFaults, action.value.fault)
          : action.value.disk && `slow ${printDuration(action.value.disk.fsyncMicros)}`;
      return `disk ${storeWord(action.value.storeId, cluster)} ${state ?? "ok"}`;
    },
    covers: (action) => action.case === "failDisk" || action.case === "setDisk" || action.case === "corruptDisk",
  },
  {
    name: "clock",
    needs: Capability.CHANGE_CLOCKS,
    examples: [
      {
        template: "clock {running} 2x",
        does: msg("makes the clock run twice as fast; also: +5s (jump), late 50ms (delayed ticks), ok"),
      },
    ],
    parse: ({ args }, limits) => parseClock(splitAtArrows(args), limits),
    complete: ({ args, stores }) => [stores, clockStates][args.length] ?? [],
    print(action, cluster) {
      if (action.case !== "setClock") return false;
      const { storeId, clock, jumpMicros } = action.value;
      const rate = `${(clock?.ratePpm ?? 0) / 1_000_000}x`;
      const late = `late ${printDuration(clock?.tickJitterMicros ?? 0n)}`;
      const jump = jumpMicros < 0n ? `-${printDuration(-jumpMicros)}` : `+${printDuration(jumpMicros)}`;
      // A setting that stays as it is can be left out.
      const settings = ["", "ok", rate, late, `${rate} ${late}`];
      return settings.map((words) => joinWords("clock", storeWord(storeId, cluster), words, jumpMicros !== 0n && jump));
    },
  },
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

function parseDisk(words: readonly string[], limits: CommandLimits): FaultCommand {
  const [store, state = "", time] = words;
  if (store === undefined || words.length > 3) {
    throw new CommandSyntaxError(t("disk takes a store and {states}, for example: disk {store} full", { states: formatAlternatives(diskStates), store: exampleStore(limits) }));
  }
  const id = parseStoreId(store, limits);
  const who = storeName(id);
  const cluster = limits.cluster ?? noCluster;
  const own = cluster.config?.disks.some((d) => Number(d.storeId) === id) ?? false;
  const kind = state.toLowerCase();
  if (time !== undefined && kind !== "slow") throw new CommandSyntaxError(t("disk {store} {kind} takes no duration; use it with slow: disk {store} slow 200ms", { store: who, kind }));
  const fault = diskFaults.get(kind);
  if (fault) return newFaultCommand(failDisk(id, fault), describeDiskFault(who, fault));
  switch (kind) {
    case "slow": {
      const slow = slowDisk(cluster.config, time === undefined ? 0 : parseDuration(time, t("The duration of a sync")));
      return newFaultCommand(setDisk(slow, id), t("{store}'s disk: {settings}", { store: who, settings: describeDisk(slow) }));
    }
    case "ok": {
      const faulty = (cluster.stores.find((s) => s.id === id)?.diskFault ?? DiskFault.UNSPECIFIED) !== DiskFault.UNSPECIFIED;
      const like = setDisk(undefined, id);
      const words = t("{store}'s disk is repaired", { store: who });
      const canFail = limits.can?.(Capability.FAIL_DISKS) ?? true;
      if (!canFail || (own && !faulty)) return newFaultCommand(like, words);
      return newFaultCommand(failDisk(id, DiskFault.UNSPECIFIED), words, ...(own ? [like] : []));
    }
    default: {
      const values = { states: formatAlternatives(diskStates), text: state, store: who };
      throw new CommandSyntaxError(state ? t("A disk can be {states}, not {text}, for example: disk {store} full", values) : t("A disk can be {states}, for example: disk {store} full", values));
    }
  }
}

function parseClock(words: readonly string[], limits: CommandLimits): FaultCommand {
  const wrong = () => new CommandSyntaxError(t("clock takes a store and a rate or a jump, for example: clock {store} 2x, or clock {store} +5s", { store: exampleStore(limits) }));
  const [store, ...rest] = words;
  if (store === undefined || rest.length === 0) throw wrong();
  const id = parseStoreId(store, limits);
  const now = (limits.cluster ?? noCluster).stores.find((s) => s.id === id)?.clock;
  let ratePpm = now?.ratePpm ?? 1_000_000;
  let tickJitterMicros = now?.tickJitterMicros ?? 0;
  let jumpMicros = 0;
  const who = storeName(id);
  const does: string[] = [];
  for (let at = 0; at < rest.length; at++) {
    const word = rest[at].toLowerCase();
    const rate = /^(\d{1,3}(?:\.\d{1,4})?)[x×]$/.exec(word);
    if (rate) {
      ratePpm = Math.round(Number(rate[1]) * 1_000_000);
      if (ratePpm === 0) throw new CommandSyntaxError(t("A clock cannot stand still; pause the store instead"));
      does.push(t("{store}'s clock runs at {rate}", { store: who, rate: formatClockRate(ratePpm) }));
    } else if (/^[+-]/.test(word)) {
      jumpMicros = parseDuration(word.slice(1), t("The jump")) * (word.startsWith("-") ? -1 : 1);
      const jump = { store: who, duration: formatDuration(Math.abs(jumpMicros)) };
      does.push(jumpMicros < 0 ? t("{store}'s clock jumps {duration} back", jump) : t("{store}'s clock jumps {duration} ahead", jump));
    } else if (word === "late") {
      tickJitterMicros = parseDuration(rest[++at] ?? "", t("The delay of ticks"));
      does.push(t("{store}'s clock ticks late by up to {duration}", { store: who, duration: formatDuration(tickJitterMicros) }));
    } else if (word === "ok" || word === "true") {
      ratePpm = 1_000_000;
      tickJitterMicros = 0;
      does.push(t("{store}'s clock shows true time", { store: who }));
    } else {
      throw wrong();
    }
  }
  return newFaultCommand(setClock(id, { ratePpm, tickJitterMicros: BigInt(tickJitterMicros) }, jumpMicros), joinClauses(does));
}
