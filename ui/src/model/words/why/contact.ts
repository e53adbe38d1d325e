/** Why a store hears nothing more from another one. */
import { t, tn } from "../../../i18n";
import { HoldReason, LossReason, Role } from "../../../pb/sessionpb/v1/event_pb";
import type { Config } from "../../../pb/sessionpb/v1/run_pb";
import { storeName } from "../describe";
import type { LoggedEvent } from "../../eventLog/loggedEvent";
import { linkState } from "../../state/linkState";
import { findBlockingFilter } from "../../state/messageFate";
import { fromCoreWithNames } from "../describe/names";
import type { Explanation } from "./answer";
import { bodyOf, stepsDown, type Past } from "./past";
import { withFullStop } from "../format";

/** Adds what ended the contact between two events: the sender stopped, or its messages did not arrive. Reports whether it was found. */
export function explainLostContact(x: Explanation, from: number, to: number, after: number, before: number): boolean {
  const { past, regionId } = x;
  if (past.isSample) return explainSeenSilence(x, from, to, after, before);
  const stop = past.findFirst(after, (e) => stops(e, from, regionId), before) ?? stoppedBefore(past, from, after);
  const isOnTheWay = (e: LoggedEvent) => e.message?.from === from && e.message.to === to && (e.regionId === regionId || e.regionId === 0);
  const failures = past.findAll(after, (e) => (e.kind === "messageLost" || e.kind === "messageHeld") && isOnTheWay(e), stop?.seq ?? before);
  // Now and then, the network loses a message without consequences.
  const decisive = failures.find((e) => bodyOf(e, "messageLost")?.reason !== LossReason.NETWORK);
  const cause = decisive ?? stop ?? (failures.length === 1 ? failures[0] : undefined);
  if (cause) x.because(cause);
  else if (failures.length > 1) {
    const values = { sender: storeName(from), receiver: storeName(to) };
    const sentence = tn(failures.length, "The network loses {count} message from {sender} to {receiver}.", "The network loses {count} messages in a row from {sender} to {receiver}.", values);
    x.add(failures[failures.length - 1], sentence, failures.flatMap((e) => e.message ?? []));
  }
  return cause !== undefined || failures.length > 0;
}

/** Of real stores, only a stop or a cut that still holds is a known cause. A message that nobody has reported need not be lost. */
function explainSeenSilence(x: Explanation, from: number, to: number, after: number, before: number): boolean {
  const { past, regionId } = x;
  const store = past.storeBefore(before, from);
  const isCut = (config: Config | null): boolean => linkState(config, from, to).cut;
  let cause = past.findLast(before, (e) => stops(e, from, regionId), store?.up && !store.paused ? after : 0);
  if (!cause && isCut(past.stateBefore(before).config)) cause = settingSince(past, before, isCut);
  if (cause) x.because(cause);
  return cause !== undefined;
}

/** The last message of a store may arrive after the store has stopped. */
function stoppedBefore(past: Past, storeId: number, seq: number): LoggedEvent | undefined {
  if (seq <= past.firstSeq) return undefined;
  const store = past.stateBefore(seq).stores.find((s) => s.id === storeId);
  return !store || (store.up && !store.paused) ? undefined : past.findLast(seq, (e) => stops(e, storeId, 0));
}

/** A store goes down, is paused, loses its peer, or stops leading. Region 0: only what stops the whole store. */
export function stops(event: LoggedEvent, storeId: number, regionId: number): boolean {
  if (event.storeId !== storeId) return false;
  if (stepsDown(event, regionId)) return true;
  if (event.kind === "storeStateReported") return bodyOf(event, "storeStateReported")!.store?.silentSinceMicros !== undefined;
  return event.kind === "storeCrashed" || event.kind === "storeStopped" || event.kind === "storePaused" || (event.kind === "peerDestroyed" && event.regionId === regionId);
}

export function explainStop(x: Explanation, event: LoggedEvent): void {
  const peer = x.past.peerBefore(event.seq, event.storeId, x.regionId);
  const leads = peer?.role === Role.LEADER;
  const values = { store: storeName(event.storeId), term: peer?.term ?? 0, region: x.regionId, reason: fromCoreWithNames(bodyOf(event, "storeStopped")?.reason ?? "") };
  switch (event.kind) {
    case "storeCrashed":
      return x.add(event, leads ? t("{store}, the leader of term {term}, crashes.", values) : withFullStop(t("{store} crashes", values)));
    case "storeStopped":
      return x.add(event, leads ? t("{store}, the leader of term {term}, stops: {reason}.", values) : withFullStop(t("{store} stops: {reason}", values)));
    case "storePaused":
      return x.add(event, leads ? t("{store}, the leader of term {term}, is paused.", values) : withFullStop(t("{store} is paused", values)));
    case "peerDestroyed":
      return x.add(event, t("{store} is removed from region {region}.", values));
  }
}

/** Adds why a message was lost or held: for a cut link, when it was cut. */
export function explainFailedMessage(x: Explanation, event: LoggedEvent): void {
  const { past } = x;
  const { from, to, type, regionId } = event.message!;
  const lost = bodyOf(event, "messageLost")?.reason;
  const held = bodyOf(event, "messageHeld")?.reason;
  const since = (applies: (config: Config | null) => boolean) => settingSince(past, event.seq, applies);
  if (lost === LossReason.CUT) x.because(since((config) => linkState(config, from, to).cut));
  else if (held === HoldReason.CLOGGED) x.because(since((config) => linkState(config, from, to).clogged));
  else if (lost === LossReason.FILTER || held === HoldReason.FILTER) x.because(since((config) => findBlockingFilter(config, from, to, type, regionId) !== undefined));
  else if (lost === LossReason.STORE_DOWN || held === HoldReason.PAUSED) x.because(past.findLast(event.seq, (e) => stops(e, to, 0)));
  else x.add(event);
}

/** The event since which a setting applies. */
export function settingSince(past: Past, before: number, applies: (config: Config | null) => boolean): LoggedEvent | undefined {
  const begins = (e: LoggedEvent) => (e.kind === "settingsChanged" || e.kind === "runStarted") && !applies(past.stateBefore(e.seq).config) && applies(past.stateBefore(e.seq + 1).config);
  return past.findLast(before, begins);
}
