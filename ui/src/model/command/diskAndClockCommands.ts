/** Commands on a store's disk and clock. */
import { msg, t, tc } from "../../i18n";
import { DiskFault } from "../../pb/sessionpb/v1/fault_pb";
import { Capability } from "../../pb/sessionpb/v1/session_pb";
import { corruptDisk, failDisk, setClock, setDisk, slowDisk } from "../actions/builders";
import type { MenuAction } from "../actions/membershipActions";
import { formatClockRate, runsOnTrueTime, skewMicros } from "../state/clock";
import { describeClock, describeDisk, describeDiskFault } from "../words/describe/faults";
import { storeName } from "../words/describe/names";
import { formatAlternatives, formatDuration, joinClauses } from "../words/format";
import { noCluster, type Store } from "../state/state";
import type { CommandDefinition } from "./definition";
import { newFaultCommand, type FaultCommand } from "./faultCommand";
import { exampleStore, parseStoreId, storeWord, type CommandLimits } from "./limits";
import { splitAtArrows } from "./linkCommands";
import type { MenuBuilder } from "./menuBuilder";
import { CommandSyntaxError, joinWords, wordFor } from "./tokenizer";
import { parseDuration, printDuration } from "./units";

const menuJumpMicros = 5_000_000;

const diskFaults: ReadonlyMap<string, DiskFault> = new Map([
  ["full", DiskFault.FULL],
  ["write-error", DiskFault.WRITE_ERROR],
  ["sync-error", DiskFault.SYNC_ERROR],
]);

export const diskStates: readonly string[] = [...diskFaults.keys(), "slow", "ok"];
export const clockStates: readonly string[] = ["2x", "0.5x", "+5s", "-5s", "late", "ok"];

export const diskAndClockCommands: readonly CommandDefinition[] = [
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
    faultMenu: diskActions,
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
    faultMenu: clockActions,
  },
];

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

function diskActions(menu: MenuBuilder, store: Store): MenuAction {
  const { cluster } = menu;
  const down = store.up ? "" : t("it is down");
  const has = store.diskFault;
  const arm = (name: string, detail: string, fault: DiskFault) =>
    menu.action(name, detail, failDisk(store.id, fault), has === fault ? t("this fault is already active") : "", true);
  const slow = slowDisk(cluster.config);
  const own = cluster.config?.disks.some((d) => Number(d.storeId) === store.id);
  const nothingToRepair = has === DiskFault.UNSPECIFIED && !own ? t("it has no faults") : "";
  const repair = has === DiskFault.UNSPECIFIED ? setDisk(undefined, store.id) : failDisk(store.id, DiskFault.UNSPECIFIED);
  return menu.group(t("Disk"), menu.can(Capability.FAIL_DISKS) ? t("slow, full or failing") : t("how slow it is"), [
    menu.action(t("Slow disk"), describeDisk(slow), setDisk(slow, store.id), own ? t("it already has its own settings") : ""),
    arm(t("Full disk"), t("every write fails until the disk is repaired"), DiskFault.FULL),
    arm(t("Fail the next write"), t("the store stops, because it must not acknowledge what it could not save"), DiskFault.WRITE_ERROR),
    arm(t("Fail the next sync"), t("the store stops, because it cannot know what is durable"), DiskFault.SYNC_ERROR),
    menu.action(t("Corrupt a value"), t("one byte changes without an error, which Raft does not tolerate"), corruptDisk(store.id), down, true),
    menu.action(t("Repair the disk"), has === DiskFault.UNSPECIFIED ? t("it uses the common settings again") : t("ends the fault"), repair, nothingToRepair),
  ]);
}

function clockActions(menu: MenuBuilder, store: Store): MenuAction {
  const { nowMicros } = menu;
  const { clock } = store;
  const tickJitterMicros = BigInt(clock.tickJitterMicros);
  const setRate = (ratePpm: number, detail: string) =>
    menu.action(t("Run at {rate}", { rate: formatClockRate(ratePpm) }), detail, setClock(store.id, { ratePpm, tickJitterMicros }), clock.ratePpm === ratePpm ? t("it already does") : "");
  const jump = (name: string, micros: number) =>
    menu.action(name, tc("a clock jumps", "by {duration}", { duration: formatDuration(Math.abs(micros)) }), setClock(store.id, { ratePpm: clock.ratePpm, tickJitterMicros }, micros));
  const skew = skewMicros(clock, nowMicros);
  const odd = describeClock(clock, nowMicros);
  return menu.group(t("Clock"), odd || t("faster, slower or wrong"), [
    setRate(2_000_000, t("its timers fire twice as fast")),
    setRate(500_000, t("its timers fire half as fast, so it trusts its lease for too long")),
    jump(t("Jump ahead"), menuJumpMicros),
    jump(t("Jump back"), -menuJumpMicros),
    menu.action(t("Tick late"), t("each tick is up to 50 ms late"), setClock(store.id, { ratePpm: clock.ratePpm, tickJitterMicros: 50_000n }), clock.tickJitterMicros > 0 ? t("it already does") : ""),
    menu.action(t("Correct the clock"), t("it shows true time again"), setClock(store.id, {}, -skew), runsOnTrueTime(clock) && odd === "" ? t("it is correct") : ""),
  ]);
}
