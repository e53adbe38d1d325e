/** What the client on the stage shows: the user's newest command, the earlier ones that have not succeeded, and all other clients as one figure. */
import { t, tc, tn } from "../../../i18n";
import { ReadMode } from "../../../pb/raftcmdpb/v1/raftcmdpb_pb";
import { formatBytes } from "../../state/bytes";
import { storeName } from "./names";
import { formatCommand } from "./operations";
import { formatRequest } from "../../state/requests";
import { describeResponse } from "./responses";
import { formatDuration, joinFacts } from "../format";
import { operationOutcome } from "../../state/operationOutcome";
import type { Traffic } from "../../state/metricsPoints";
import { hasSeed } from "../../state/origin";
import { findMissedWrite, readPairs, writtenPairs, type Pair } from "../../state/staleRead";
import type { Cluster, Operation } from "../../state/state";

export interface Client {
  /** "You", "You and 3 clients". */
  readonly title: string;
  /** The command that is shown; null if there is none. */
  readonly operation: Operation | null;
  readonly command: string;
  /** good, bad and unsure as for responses. */
  readonly tone: "idle" | "waiting" | "good" | "bad" | "unsure" | "stale";
  /** The answer, or why there is none. */
  readonly answer: string;
  /** Who has answered, and what else there is to know. */
  readonly note: string;
  /** The value that the command writes, and the one that it has read; empty: none. */
  readonly written: string;
  readonly read: string;
  /** The store that has the command, or has just answered it; 0: none. */
  readonly storeId: number;
  /** The leader that a refusal names; 0: none. */
  readonly redirectedTo: number;
  /** The stores that other commands are using. */
  readonly busyStores: readonly number[];
  /** The user's other commands that are still open or have failed: the open ones first, and then the newest first. */
  readonly earlier: readonly EarlierCommand[];
}

export interface EarlierCommand {
  readonly command: string;
  readonly tone: "waiting" | "bad" | "unsure";
  /** What has become of it, in a word or two. */
  readonly state: string;
}

/** For this long after its answer, a command's line to its store stays. */
const recentMicros = 1_500_000;
const readingMicros = 8_000_000;

/** An answer stays stale when the write that it has missed is forgotten, and each frame asks about the same ones. */
const missedWrites = new WeakMap<Operation, Pair | null>();

/**
 * own: the user's commands, if the cluster's list does not say which those are. traffic: what real stores have counted; null if that is
 * not known for this time. Their list is only a sample, so nothing about the other clients is concluded from it.
 */
export function describeClient(
  cluster: Cluster,
  own: readonly Operation[] | undefined,
  nowMicros: number,
  traffic?: Traffic | null,
): Client {
  const { operations } = cluster;
  const isRecent = (o: Operation): boolean => !o.response || nowMicros - o.endedMicros < recentMicros;
  const mine = own?.filter((o) => o.startedMicros <= nowMicros) ?? operations.filter((o) => o.workloadClient === 0);
  const isQuiet = traffic === null || (traffic?.answeredPerSecond === 0 && traffic.waiting === 0);
  const others = isQuiet ? [] : operations.filter((o) => (own ? true : o.workloadClient > 0) && isRecent(o));
  const clients = cluster.config?.workloads.reduce((sum, workload) => sum + workload.clients, 0) ?? 0;
  const newest = mine.at(-1);

  // A real store may leave operations out of its events.
  const areAll = hasSeed(cluster.config) && operations.at(-1)?.id === operations.length;
  const missedBy = (read: Operation): Pair | null => {
    if (read.response && !missedWrites.has(read))
      missedWrites.set(read, findMissedWrite(read, own?.includes(read) ? own : operations, areAll));
    return missedWrites.get(read) ?? null;
  };
  // Of the other clients' answers, only a stale one is worth reading, and only while the user has nothing newer.
  const stale = newest && isRecent(newest) ? undefined : others.findLast(missedBy);
  // What becomes of the load on a live cluster matters more than an answer that the user has had time to read.
  const hasBeenRead = traffic && clients > 0 && newest?.response && nowMicros - newest.endedMicros > readingMicros;
  const operation = stale ?? (hasBeenRead ? undefined : newest) ?? null;

  const isMine = operation === newest;
  const busyStores = [...new Set(others.map((o) => o.toStore))].filter((id) => id > 0).sort();
  const title = clientTitle(clients, isMine, traffic ? !isQuiet : others.length > 0);
  const earlier = listEarlier(mine, operation);
  const idle = { title, operation, command: "", note: "", written: "", read: "", storeId: 0, redirectedTo: 0, busyStores, earlier };
  if (!operation && traffic !== undefined) return { ...idle, ...describeTraffic(traffic) };
  if (!operation) {
    const waiting = others.filter((o) => !o.response && nowMicros - o.startedMicros > recentMicros / 3).length;
    if (waiting > 0)
      return { ...idle, tone: "waiting", answer: tn(waiting, "{count} command has no answer yet", "{count} commands have no answer yet") };
    const ended = others.filter((o) => o.response);
    const failed = ended.filter((o) => o.response?.header?.error).length;
    if (failed > 0) return { ...idle, tone: "bad", answer: failed < ended.length ? t("some commands fail") : t("all commands fail") };
    if (ended.length > 0) return { ...idle, tone: "good", answer: t("commands succeed") };
    return { ...idle, tone: "idle", answer: others.length > 0 || clients > 0 ? t("sending commands") : t("no command yet") };
  }

  // A live cluster answers before its picture, which is slowed down, has got there. Only its events say which store has the command.
  const isSame = (o: Operation): boolean =>
    o.workloadClient === 0 && o.startedMicros >= operation.startedMicros && formatRequest(o.request) === formatRequest(operation.request);
  const seen = own && isMine ? operations.findLast(isSame) : undefined;
  const { triedStore, response } = seen && !seen.response && !operation.response?.header?.error ? seen : operation;
  const toStore = seen?.toStore || operation.toStore;
  const valueOf = (value: Uint8Array | null | undefined): string => (value ? formatBytes(value, 120) : "");
  const asked = { ...idle, command: formatCommand(operation), written: valueOf(writtenPairs(operation)[0]?.value) };
  if (!response) {
    const note = describeWait(
      toStore,
      triedStore,
      formatDuration(Math.max(0, nowMicros - (seen ?? operation).startedMicros)),
      own !== undefined,
    );
    return { ...asked, tone: "waiting", answer: t("no answer yet"), note, storeId: toStore };
  }

  const { tone, text, leader } = describeResponse(response, cluster.peerStores);
  const error = response.header?.error;
  // The client has given up, and no store has answered.
  const isClientsOwn = error && [undefined, "timeout", "storeStopped"].includes(error.reason.case);
  const from = isClientsOwn ? 0 : toStore;
  const answered = {
    ...asked,
    answer: text,
    read: valueOf(readPairs(operation)[0]?.value),
    redirectedTo: isRecent(operation) ? leader : 0,
  };
  const isUp = !cluster.stores.some((s) => s.id === from && !s.up);
  const storeId = isUp && isRecent(operation) ? from : 0;
  const missed = missedBy(operation);
  if (missed) {
    const note = missed.value
      ? t("Stale: {value} was confirmed", { value: formatBytes(missed.value, 20) })
      : t("Stale: a delete was confirmed");
    return { ...answered, tone: "stale", note, storeId };
  }
  if (own && isMine && !seen && tone === "good" && isRecent(operation)) return { ...answered, tone, note: t("not in the picture yet") };
  // A live command has one latency: that which its store has measured.
  const timed = own && isMine ? seen : operation;
  const tookMicros = timed ? timed.endedMicros - timed.startedMicros : 0;
  const note = from === 0 ? "" : describeSource(storeName(from), tookMicros, response.header?.readMode);
  return { ...answered, tone, note, storeId };
}

/** A failed command is no longer listed once the user has sent it again. */
function listEarlier(mine: readonly Operation[], shown: Operation | null): EarlierCommand[] {
  const unsettled = mine.filter((o) => o !== shown && operationOutcome(o) !== "ok").reverse();
  if (unsettled.length === 0) return [];
  const lastSent = new Map(mine.map((o) => [formatRequest(o.request), o]));
  const open = unsettled.filter((o) => !o.response);
  const failed = unsettled.filter((o) => o.response && lastSent.get(formatRequest(o.request)) === o);
  return [...open, ...failed].map((o): EarlierCommand => {
    const command = formatCommand(o);
    if (!o.response) return { command, tone: "waiting", state: o.triedStore && o.toStore ? t("sent again") : t("no answer yet") };
    return operationOutcome(o) === "unknown"
      ? { command, tone: "unsure", state: t("outcome unknown") }
      : { command, tone: "bad", state: tc("a command", "failed") };
  });
}

/** For where there is no room to list them: "+2 open, 1 failed". A write whose outcome is unknown has not failed: it may still take effect. */
export function countEarlier(earlier: readonly EarlierCommand[]): string {
  const [open, unknown, failed] = ["waiting", "unsure", "bad"].map((tone) => earlier.filter((each) => each.tone === tone).length);
  return `+${joinFacts([
    open > 0 && t("{number} open", { number: open }),
    unknown > 0 && t("{number} unknown", { number: unknown }),
    failed > 0 && t("{number} failed", { number: failed }),
  ])}`;
}

function describeTraffic(traffic: Traffic | null): Pick<Client, "tone" | "answer"> & Partial<Client> {
  const { answeredPerSecond: answered = 0, failedPerSecond: failed = null, waiting = 0 } = traffic ?? {};
  const answers = tn(answered, "{count} answer a second", "{count} answers a second");
  if (waiting > 0)
    return {
      tone: "waiting",
      answer: tn(waiting, "{count} command has no answer yet", "{count} commands have no answer yet"),
      note: answers,
    };
  if (answered === 0) return { tone: "idle", answer: t("no command yet") };
  if (failed === null) return { tone: "idle", answer: answers };
  if (failed === 0) return { tone: "good", answer: answers, note: t("no errors") };
  // A client tries again if it is sent to another store, so these need not be failures.
  return {
    tone: failed < answered ? "unsure" : "bad",
    answer: answers,
    note: tn(failed, "{count} is an error or a redirect", "{count} are errors or redirects"),
  };
}

function clientTitle(clients: number, isMine: boolean, areOthersBusy: boolean): string {
  if (clients === 0) return isMine || !areOthersBusy ? t("You") : t("Clients");
  return isMine ? tn(clients, "You and {count} client", "You and {count} clients") : tn(clients, "{count} client", "{count} clients");
}

function describeWait(toStore: number, triedStore: number | undefined, duration: string, isLive: boolean): string {
  if (toStore === 0) return isLive ? t("sent {duration} ago", { duration }) : t("waiting for a leader");
  const store = storeName(toStore);
  if (triedStore) return t("retrying at {store} after {triedStore}", { store, triedStore: storeName(triedStore) });
  return t("waiting for {store}, {duration}", { store, duration });
}

function describeSource(store: string, tookMicros: number, mode: ReadMode | undefined): string {
  if (mode === ReadMode.STALE) return t("from {store}, may be out of date", { store });
  if (tookMicros <= 0) return tc("an answer", "from {store}", { store });
  return t("from {store}, after {duration}", { store, duration: formatDuration(tookMicros) });
}
