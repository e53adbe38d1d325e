/** Commands on stores (crashes, pauses, disks, clocks) and on messages in flight. */
import { t } from "../../i18n";
import { CrashDurability, CrashMoment, DiskFault, FilterAction } from "../../pb/sessionpb/v1/fault_pb";
import { Capability } from "../../pb/sessionpb/v1/session_pb";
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
  slowDisk,
  type Action,
} from "../actions/builders";
import { formatClockRate } from "../state/clock";
import { describeScheduledCrash, describeDiskFault, describeDisk } from "../words/describe/faults";
import { storeName, storeNames } from "../words/describe/names";
import { describeReplacing } from "../words/describe/stores";
import { formatAlternatives, formatDuration, joinClauses } from "../words/format";
import { noCluster } from "../state/state";
import { newFaultCommand, type FaultCommand } from "./faultCommand";
import { exampleStore, parseNewStoreId, parseSingleStore, parseStoreId, type CommandLimits } from "./limits";
import { splitAtArrows, parseFilter } from "./linkCommands";
import { CommandSyntaxError, isWord, takeFlags, type Token } from "./tokenizer";
import { parseDuration } from "./units";

const crashDurabilities: ReadonlyMap<string, CrashDurability> = new Map([
  ["nothing", CrashDurability.UNSPECIFIED],
  ["some", CrashDurability.SOME],
  ["torn", CrashDurability.ALL_BUT_TORN],
]);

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
      return newFaultCommand(restartStore(id, wiped), wiped ? t("{store} restarts with an empty disk", { store: storeName(id) }) : t("{store} restarts", { store: storeName(id) }));
    }
    case "pause": {
      const id = parseSingleStore(name, given, limits);
      return newFaultCommand(pauseStore(id), t("{store} is paused", { store: storeName(id) }));
    }
    case "resume": {
      const id = parseSingleStore(name, given, limits);
      return newFaultCommand(resumeStore(id), t("{store} is resumed", { store: storeName(id) }));
    }
    case "replace":
      return parseReplace(given, limits);
    case "heal": {
      const ids = splitAtArrows(given).map((word) => parseStoreId(word, limits));
      return newFaultCommand(heal(ids), ids.length === 0 ? t("All faults are repaired") : t("{stores} and the links between them are repaired", { stores: storeNames(ids) }));
    }
    case "disk":
      return parseDisk(splitAtArrows(given), limits);
    case "clock":
      return parseClock(splitAtArrows(given), limits);
    default:
      return null;
  }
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
  const arm = (fault: DiskFault) => newFaultCommand(failDisk(id, fault), describeDiskFault(who, fault));
  const kind = state.toLowerCase();
  if (time !== undefined && kind !== "slow") throw new CommandSyntaxError(t("disk {store} {kind} takes no duration; use it with slow: disk {store} slow 200ms", { store: who, kind }));
  switch (kind) {
    case "full":
      return arm(DiskFault.FULL);
    case "write-error":
      return arm(DiskFault.WRITE_ERROR);
    case "sync-error":
      return arm(DiskFault.SYNC_ERROR);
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

function parseMessageCommand(name: string, words: readonly string[], limits: CommandLimits): FaultCommand {
  const [first = ""] = words;
  const filterAction = messageFilterActions[name];
  // "hold append from S1" is a filter for future messages, "hold 123" acts on a message in flight.
  if (filterAction !== null && words.length > 0 && !/^\d+$/.test(first)) return parseFilter(name, filterAction, words, limits);
  const takesTime = name === "delay";
  if (!/^\d{1,15}$/.test(first) || words.length !== (takesTime ? 2 : 1)) {
    const example = { command: name, id: limits.cluster?.messages[0]?.id ?? 123 };
    throw new CommandSyntaxError(takesTime ? t("{command} takes the number of a message and a duration, for example: {command} {id} 500ms", example) : t("{command} takes the number of a message, for example: {command} {id}", example));
  }
  const id = Number(first);
  const message = limits.cluster?.messages.find((m) => m.id === id);
  if (limits.cluster && !message) throw new CommandSyntaxError(t("Message {id} is not in flight; select one on the stage to see its number", { id }));
  const made: Record<string, () => { action: Action; words: string }> = {
    hold: () => ({ action: holdMessage(id), words: t("Message {id} is held", { id }) }),
    release: () => ({ action: releaseMessage(id), words: t("Message {id} is released", { id }) }),
    duplicate: () => ({ action: duplicateMessage(id), words: t("Message {id} is duplicated", { id }) }),
    drop: () => ({ action: dropMessage(id), words: t("Message {id} is dropped", { id }) }),
    deliver: () => ({ action: deliverMessage(id), words: t("Message {id} is delivered", { id }) }),
    delay: () => {
      const micros = parseDuration(words[1], t("The delay"));
      return { action: delayMessage(id, micros), words: t("Message {id} is delayed by {duration}", { id, duration: formatDuration(micros) }) };
    },
  };
  const { action, words: description } = made[name]();
  return newFaultCommand(action, description);
}
