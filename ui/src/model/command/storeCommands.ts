/** Commands on stores (crashes, pauses, disks, clocks) and on messages in flight. */
import { CrashDurability, CrashMoment, DiskFault, FilterAction } from "../../pb/sessionpb/v1/fault_pb";
import {
  addStore,
  crashStore,
  delayMessage,
  deliverMessage,
  dropMessage,
  duplicateMessage,
  failDisk,
  heal,
  holdMessage,
  pauseStore,
  releaseMessage,
  replaceStore,
  restartStore,
  resumeStore,
  setClock,
  setDisk,
  type Action,
} from "../actions/builders";
import { slowDisk } from "../actions/slowDisk";
import { formatClockRate } from "../clock";
import { describeScheduledCrash, describeDiskFault, describeDisk } from "../describe/faults";
import { storeName, storeNames } from "../describe/names";
import { formatDuration, formatList } from "../format";
import { noCluster } from "../state";
import { newFaultCommand, type FaultCommand } from "./faultCommand";
import { parseNewStoreId, parseStoreId, type CommandLimits } from "./limits";
import { splitAtArrows, parseFilter } from "./linkCommands";
import { takeFlags, CommandSyntaxError, type Token } from "./tokenizer";
import { parseDuration } from "./units";

const crashDurabilities: Record<string, CrashDurability> = {
  nothing: CrashDurability.UNSPECIFIED,
  some: CrashDurability.SOME,
  torn: CrashDurability.ALL_BUT_TORN,
};

export const diskStates: readonly string[] = ["full", "write-error", "sync-error", "slow", "ok"];
export const clockStates: readonly string[] = ["2x", "0.5x", "+5s", "-5s", "late", "ok"];

const messageFilterActions: Record<string, FilterAction | null> = {
  hold: FilterAction.HOLD,
  release: null,
  delay: FilterAction.DELAY,
  duplicate: FilterAction.DUPLICATE,
  drop: null,
  deliver: null,
};

export function parseStoreCommand(name: string, given: readonly Token[], limits: CommandLimits): FaultCommand | null {
  if (Object.hasOwn(messageFilterActions, name)) return parseMessageCommand(name, splitAtArrows(given), limits);
  switch (name) {
    case "crash":
      return parseCrash(given, limits);
    case "restart": {
      const { rest, flags } = takeFlags(given, ["--wiped"]);
      const id = parseSingleStore(name, rest, limits);
      const wiped = flags.has("--wiped");
      return newFaultCommand(restartStore(id, wiped), `${storeName(id)} restarts${wiped ? " with an empty disk" : ""}`);
    }
    case "pause": {
      const id = parseSingleStore(name, given, limits);
      return newFaultCommand(pauseStore(id), `${storeName(id)} is paused`);
    }
    case "resume": {
      const id = parseSingleStore(name, given, limits);
      return newFaultCommand(resumeStore(id), `${storeName(id)} is resumed`);
    }
    case "replace":
      return parseReplace(given, limits);
    case "heal": {
      const ids = splitAtArrows(given).map((word) => parseStoreId(word, limits));
      return newFaultCommand(heal(ids), ids.length === 0 ? "All faults are repaired" : `${storeNames(ids)} and the links between them are repaired`);
    }
    case "disk":
      return parseDisk(splitAtArrows(given), limits);
    case "clock":
      return parseClock(splitAtArrows(given), limits);
    default:
      return null;
  }
}

function parseSingleStore(name: string, words: readonly Token[], limits: CommandLimits): number {
  if (words.length !== 1) throw new CommandSyntaxError(`${name} takes one store, for example: ${name} ${exampleStore(limits)}`);
  return parseStoreId(words[0].text, limits);
}

function exampleStore(limits: CommandLimits): string {
  return `S${limits.storeIds[0] ?? 1}`;
}

/** "replace S3 --with S6", which may have to be added first; "replace S3 off". */
function parseReplace(given: readonly Token[], limits: CommandLimits): FaultCommand {
  const [store, option, other] = given.map((w) => w.text);
  const stop = option?.toLowerCase() === "off";
  if (given.length !== (stop ? 2 : 3) || (!stop && option.toLowerCase() !== "--with")) {
    throw new CommandSyntaxError("replace takes a store and the one that takes its place, for example: replace S3 --with S6. To stop that: replace S3 off");
  }
  const id = parseStoreId(store, limits);
  if (stop) return newFaultCommand(replaceStore(id, 0), `${storeName(id)} is no longer being replaced`);
  const withId = parseNewStoreId(other, limits, { id: Math.max(0, ...limits.storeIds) });
  const actions = [...(limits.storeIds.includes(withId) ? [] : [addStore()]), replaceStore(id, withId)];
  return newFaultCommand(actions[0], `${storeName(id)} is being replaced with ${storeName(withId)}`, ...actions.slice(1));
}

/** "crash S2", "crash S2 before sync", with --keep some or --keep torn. */
function parseCrash(given: readonly Token[], limits: CommandLimits): FaultCommand {
  const at = given.findIndex((w) => !w.quoted && w.text.toLowerCase() === "--keep");
  const keeps = at < 0 ? CrashDurability.UNSPECIFIED : crashDurabilities[given[at + 1]?.text.toLowerCase() ?? ""];
  if (keeps === undefined) throw new CommandSyntaxError("--keep takes some or torn, for example: crash S2 --keep some");
  const words = takeFlags(at < 0 ? given : [...given.slice(0, at), ...given.slice(at + 2)], ["--keep"]).rest;
  const when = words.slice(1).map((w) => w.text.toLowerCase()).join(" ");
  if (when !== "" && !/^before f?sync$/.test(when)) {
    throw new CommandSyntaxError(`A store crashes now or before its next sync, for example: crash ${exampleStore(limits)} before sync`);
  }
  const id = parseSingleStore("crash", words.slice(0, 1), limits);
  const who = storeName(id);
  if (when !== "") return newFaultCommand(crashStore(id, { keeps, moment: CrashMoment.BEFORE_SYNC }), describeScheduledCrash(who, keeps));
  const left = { [CrashDurability.UNSPECIFIED]: "", [CrashDurability.SOME]: "; some unsynced writes survive", [CrashDurability.ALL_BUT_TORN]: "; its last write is incomplete" };
  return newFaultCommand(crashStore(id, { keeps }), `${who} crashes${left[keeps]}`);
}

function parseDisk(words: readonly string[], limits: CommandLimits): FaultCommand {
  const [store, state = "", time] = words;
  if (store === undefined || words.length > 3) {
    throw new CommandSyntaxError(`disk takes a store and ${diskStates.slice(0, -1).join(", ")} or ok, for example: disk ${exampleStore(limits)} full`);
  }
  const id = parseStoreId(store, limits);
  const who = storeName(id);
  const cluster = limits.cluster ?? noCluster;
  const own = cluster.config?.disks.some((d) => Number(d.storeId) === id) ?? false;
  const arm = (fault: DiskFault) => newFaultCommand(failDisk(id, fault), describeDiskFault(who, fault));
  const kind = state.toLowerCase();
  if (time !== undefined && kind !== "slow") throw new CommandSyntaxError(`disk ${who} ${kind} takes no duration; use it with slow: disk ${who} slow 200ms`);
  switch (kind) {
    case "full":
      return arm(DiskFault.FULL);
    case "write-error":
      return arm(DiskFault.WRITE_ERROR);
    case "sync-error":
      return arm(DiskFault.SYNC_ERROR);
    case "slow": {
      const slow = slowDisk(cluster.config, time === undefined ? 0 : parseDuration(time, "The duration of a sync"));
      return newFaultCommand(setDisk(slow, id), `${who}'s disk: ${describeDisk(slow)}`);
    }
    case "ok": {
      const faulty = (cluster.stores.find((s) => s.id === id)?.diskFault ?? DiskFault.UNSPECIFIED) !== DiskFault.UNSPECIFIED;
      const like = setDisk(undefined, id);
      const words = `${who}'s disk is repaired`;
      if (own && !faulty) return newFaultCommand(like, words);
      return newFaultCommand(failDisk(id, DiskFault.UNSPECIFIED), words, ...(own ? [like] : []));
    }
    default:
      throw new CommandSyntaxError(`A disk can be ${diskStates.slice(0, -1).join(", ")} or ok${state ? `, not ${state}` : ""}, for example: disk ${who} full`);
  }
}

function parseClock(words: readonly string[], limits: CommandLimits): FaultCommand {
  const wrong = () => new CommandSyntaxError(`clock takes a store and a rate or a jump, for example: clock ${exampleStore(limits)} 2x, or clock ${exampleStore(limits)} +5s`);
  const [store, ...rest] = words;
  if (store === undefined || rest.length === 0) throw wrong();
  const id = parseStoreId(store, limits);
  const now = (limits.cluster ?? noCluster).stores.find((s) => s.id === id)?.clock;
  let ratePpm = now?.ratePpm ?? 1_000_000;
  let tickJitterMicros = now?.tickJitterMicros ?? 0;
  let jumpMicros = 0;
  const does: string[] = [];
  for (let at = 0; at < rest.length; at++) {
    const word = rest[at].toLowerCase();
    const rate = /^(\d{1,3}(?:\.\d{1,4})?)[x×]$/.exec(word);
    if (rate) {
      ratePpm = Math.round(Number(rate[1]) * 1_000_000);
      if (ratePpm === 0) throw new CommandSyntaxError("A clock cannot stand still; pause the store instead");
      does.push(`runs at ${formatClockRate(ratePpm)}`);
    } else if (/^[+-]/.test(word)) {
      jumpMicros = parseDuration(word.slice(1), "The jump") * (word.startsWith("-") ? -1 : 1);
      does.push(`jumps ${formatDuration(Math.abs(jumpMicros))} ${jumpMicros < 0 ? "back" : "ahead"}`);
    } else if (word === "late") {
      tickJitterMicros = parseDuration(rest[++at] ?? "", "The delay of ticks");
      does.push(`ticks late by up to ${formatDuration(tickJitterMicros)}`);
    } else if (word === "ok" || word === "true") {
      ratePpm = 1_000_000;
      tickJitterMicros = 0;
      does.push("shows true time");
    } else {
      throw wrong();
    }
  }
  return newFaultCommand(setClock(id, { ratePpm, tickJitterMicros: BigInt(tickJitterMicros) }, jumpMicros), `${storeName(id)}'s clock ${formatList(does)}`);
}

function parseMessageCommand(name: string, words: readonly string[], limits: CommandLimits): FaultCommand {
  const [first = ""] = words;
  const filterAction = messageFilterActions[name];
  // "hold append from S1" is a filter for future messages, "hold 123" acts on a message in flight.
  if (filterAction !== null && words.length > 0 && !/^\d+$/.test(first)) return parseFilter(filterAction, words, limits);
  const takesTime = name === "delay";
  if (!/^\d{1,15}$/.test(first) || words.length !== (takesTime ? 2 : 1)) {
    throw new CommandSyntaxError(`${name} takes the number of a message${takesTime ? " and a duration" : ""}, for example: ${name} ${limits.cluster?.messages[0]?.id ?? 123}${takesTime ? " 500ms" : ""}`);
  }
  const id = Number(first);
  const message = limits.cluster?.messages.find((m) => m.id === id);
  if (limits.cluster && !message) throw new CommandSyntaxError(`Message ${id} is not in flight; select one on the stage to see its number`);
  const made: Record<string, () => { action: Action; words: string }> = {
    hold: () => ({ action: holdMessage(id), words: `Message ${id} is held` }),
    release: () => ({ action: releaseMessage(id), words: `Message ${id} is released` }),
    duplicate: () => ({ action: duplicateMessage(id), words: `Message ${id} is duplicated` }),
    drop: () => ({ action: dropMessage(id), words: `Message ${id} is dropped` }),
    deliver: () => ({ action: deliverMessage(id), words: `Message ${id} is delivered` }),
    delay: () => {
      const micros = parseDuration(words[1], "The delay");
      return { action: delayMessage(id, micros), words: `Message ${id} is delayed by ${formatDuration(micros)}` };
    },
  };
  const { action, words: description } = made[name]();
  return newFaultCommand(action, description);
}
