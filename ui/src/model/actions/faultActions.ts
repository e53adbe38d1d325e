/** The faults offered in the menus of stores, links and messages. */
import { t, tc } from "../../i18n";
import { HoldReason } from "../../pb/sessionpb/v1/event_pb";
import { CrashDurability, CrashMoment, DiskFault, MessageType } from "../../pb/sessionpb/v1/fault_pb";
import { Capability } from "../../pb/sessionpb/v1/session_pb";
import { formatClockRate, runsOnTrueTime, skewMicros } from "../state/clock";
import { describeClock, describeDisk, describeNetwork, linkLabel } from "../words/describe/faults";
import { storeName } from "../words/describe/names";
import { formatDuration } from "../words/format";
import { linkState, type LinkState } from "../state/linkState";
import type { Cluster, Message, Store } from "../state/state";
import { linkToProto, storeFaults } from "./activeFaults";
import {
  corruptDisk,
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
  restartStore,
  resumeStore,
  reverseVote,
  setClock,
  setDisk,
  setLinks,
  slowDisk,
  type Action,
} from "./builders";
import { unsupportedReason, refusalReason, type HasCapability } from "./capabilities";
import type { MenuAction } from "./membershipActions";

class MenuActionBuilder {
  readonly can: HasCapability;

  constructor(can: HasCapability) {
    this.can = can;
  }

  action(name: string, detail: string, action: Action, refusal = "", danger = false): MenuAction {
    const reason = refusalReason(action, this.can) || refusal;
    return { name, detail, action: reason ? null : action, refusal: reason, danger };
  }

  /** Several actions in a submenu. When all of them are refused, so is the group. */
  group(name: string, detail: string, submenu: readonly MenuAction[]): MenuAction {
    const [first] = submenu;
    const refusal = submenu.every((d) => d.refusal !== "") ? first.refusal : "";
    return { name, detail, action: null, refusal, submenu };
  }
}

const jumpMicros = 5_000_000;

/** Faults of a store's process, disk and clock, except for a plain crash and restart. */
export function storeFaultActions(cluster: Cluster, store: Store, can: HasCapability, nowMicros: number): readonly MenuAction[] {
  const menu = new MenuActionBuilder(can);
  const down = store.up ? "" : t("it is down");
  const actions: MenuAction[] = [];
  if (store.up) {
    const alreadyScheduled = store.crashMoment !== CrashMoment.UNSPECIFIED ? t("a crash is already scheduled") : "";
    actions.push(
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
      store.paused
        ? menu.action(tc("a store", "Resume"), t("it continues where it stopped"), resumeStore(store.id))
        : menu.action(tc("a store", "Pause"), t("its process stops while time goes on, as in a long garbage collection"), pauseStore(store.id)),
    );
  } else {
    actions.push(menu.action(t("Restart with an empty disk"), t("it has lost every vote and entry, which Raft does not tolerate"), restartStore(store.id, true), "", true));
  }
  actions.push(diskActions(menu, cluster, store, down), clockActions(menu, store, nowMicros));
  if (storeFaults(cluster, store, nowMicros).length > 0) actions.push(menu.action(t("Repair {store}", { store: storeName(store.id) }), t("repairs all its faults"), heal([store.id])));
  return actions;
}

function diskActions(menu: MenuActionBuilder, cluster: Cluster, store: Store, down: string): MenuAction {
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

function clockActions(menu: MenuActionBuilder, store: Store, nowMicros: number): MenuAction {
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
    jump(t("Jump ahead"), jumpMicros),
    jump(t("Jump back"), -jumpMicros),
    menu.action(t("Tick late"), t("each tick is up to 50 ms late"), setClock(store.id, { ratePpm: clock.ratePpm, tickJitterMicros: 50_000n }), clock.tickJitterMicros > 0 ? t("it already does") : ""),
    menu.action(t("Correct the clock"), t("it shows true time again"), setClock(store.id, {}, -skew), runsOnTrueTime(clock) && odd === "" ? t("it is correct") : ""),
  ]);
}

/** Actions on both directions of a link. */
export function linkActions(cluster: Cluster, a: number, b: number, can: HasCapability): readonly MenuAction[] {
  const menu = new MenuActionBuilder(can);
  const forward = linkState(cluster.config, a, b);
  const backward = linkState(cluster.config, b, a);
  const set = (...links: readonly LinkState[]) => setLinks(links.map(linkToProto));
  const cut = (link: LinkState) =>
    menu.action(t("Cut {link}", { link: linkLabel(link.from, link.to) }), t("{to} receives nothing from {from}", { to: storeName(link.to), from: storeName(link.from) }), set({ ...link, cut: true }), link.cut ? t("it is already cut") : "", true);
  const clog = (link: LinkState) =>
    link.clogged
      ? menu.action(t("Unclog {link}", { link: linkLabel(link.from, link.to) }), t("waiting messages continue"), set({ ...link, clogged: false }))
      : menu.action(t("Clog {link}", { link: linkLabel(link.from, link.to) }), t("messages wait until it is unclogged"), set({ ...link, clogged: true }), link.cut ? t("it is cut") : "");
  const own = (link: LinkState): MenuAction => {
    const refusal = can(Capability.SLOW_LINKS) ? refusalReason(set(link), can) : unsupportedReason(Capability.SLOW_LINKS);
    const settings = can(Capability.CHANGE_NETWORK) ? t("latency, loss and more") : t("its latency");
    const detail = link.network ? describeNetwork(link.network) : settings;
    return { name: t("Settings of {link}…", { link: linkLabel(link.from, link.to) }), detail, action: null, refusal, opensDialog: { kind: "link", from: link.from, to: link.to } };
  };
  const healthy = (l: LinkState): LinkState => ({ ...l, cut: false, clogged: false, network: null });
  const nothingToRepair = [forward, backward].every((l) => !l.cut && !l.clogged && !l.network);
  return [
    menu.action(
      t("Cut both ways"),
      t("{from} and {to} cannot reach each other", { from: storeName(a), to: storeName(b) }),
      set({ ...forward, cut: true }, { ...backward, cut: true }),
      forward.cut && backward.cut ? t("it is already cut") : "",
      true,
    ),
    cut(forward),
    cut(backward),
    clog(forward),
    clog(backward),
    own(forward),
    own(backward),
    menu.action(t("Repair"), t("it works like every other link again"), set(healthy(forward), healthy(backward)), nothingToRepair ? t("it has no faults") : ""),
  ];
}

const delayMicros = 500_000;

export function messageActions(message: Message, can: HasCapability, nowMicros: number): readonly MenuAction[] {
  const menu = new MenuActionBuilder(can);
  const { id, holdReason } = message;
  const wait = formatDuration(Math.max(0, message.dueMicros - nowMicros));
  const releaseRefusal = holdReason === HoldReason.CLOGGED ? t("its link is clogged: repair the link") : holdReason === HoldReason.PAUSED ? t("{store} is paused: resume it", { store: storeName(message.to) }) : "";
  const isHeld = holdReason !== HoldReason.UNSPECIFIED;
  const store = storeName(message.to);
  const reversal = message.reject ? t("{store} gets a yes instead of a no", { store }) : t("{store} gets a no instead of a yes", { store });
  const isVote = message.type === MessageType.VOTE_RESPONSE || message.type === MessageType.PRE_VOTE_RESPONSE;
  return [
    menu.action(t("Deliver now"), isHeld ? t("even though it is held") : t("instead of in {duration}", { duration: wait }), deliverMessage(id)),
    menu.action(t("Drop"), t("{store} never receives it", { store: storeName(message.to) }), dropMessage(id), "", true),
    isHeld
      ? menu.action(t("Release"), t("it continues from where it is"), releaseMessage(id), releaseRefusal)
      : menu.action(t("Hold"), t("it stays where it is until you release it"), holdMessage(id)),
    menu.action(tc("verb", "Delay"), t("by {duration}; later messages may overtake it", { duration: formatDuration(delayMicros) }), delayMessage(id, delayMicros), isHeld ? t("it is held") : ""),
    menu.action(tc("verb", "Duplicate"), t("sends a copy of it"), duplicateMessage(id)),
    ...(isVote
      ? [menu.action(t("Reverse the vote"), reversal, reverseVote(id), isHeld ? t("it is held") : "", true)]
      : []),
  ];
}
