/** Why entries of a log were replaced. */
import { t } from "../../i18n";
import { Role } from "../../pb/sessionpb/v1/event_pb";
import { storeName } from "../describe";
import type { HistoryEvent } from "../history/historyEvent";
import { findEntry } from "../regions";
import type { Entry } from "../state";
import type { Explanation } from "./answer";
import { causeOf, writtenEntry } from "./causes";
import { becomes, roleChange } from "./elections";
import { bodyOf, delivered, type Past } from "./past";

/** The entries of other terms that a store's write replaces. */
export function replacedEntries(past: Past, event: HistoryEvent, regionId: number): readonly Entry[] {
  const part = bodyOf(event, "writeStarted")?.peers.find((p) => Number(p.regionId) === regionId && p.entries.length > 0);
  if (!part) return [];
  const peer = past.peerBefore(event.seq, event.storeId, regionId);
  const first = findEntry(peer, Number(part.firstIndex));
  return peer && first && first.term !== Number(part.entries[0].term) ? peer.entries.slice(peer.entries.indexOf(first)) : [];
}

/** event: a store replaces the end of its log with what another leader has sent. */
export function explainReplacement(x: Explanation, event: HistoryEvent, replaced: readonly Entry[]): void {
  const { past, regionId } = x;
  const [{ index, term }] = replaced;
  const message = delivered(causeOf(past, event, x) ?? undefined);
  if (!message) {
    x.add(event);
    return x.because(undefined);
  }
  const values = { store: storeName(event.storeId), index, term, last: index + replaced.length - 1, leader: storeName(message.from), newTerm: message.term };
  const sentence =
    replaced.length > 1
      ? t("{store} replaces entries {index} to {last} with what {leader}, the leader of term {newTerm}, has sent.", values)
      : t("{store} replaces entry {index} of term {term} with what {leader}, the leader of term {newTerm}, has sent.", values);
  x.add(event, sentence, [message]);
  // Who had appended the old entry, and who leads instead.
  x.because(past.findLast(event.seq, (e) => writtenEntry(e, regionId, index, term) !== undefined && past.peerBefore(e.seq, e.storeId, regionId)?.role === Role.LEADER));
  x.because(past.findLast(event.seq, (e) => becomes(e, Role.LEADER, regionId, message.from) && Number(roleChange(e, regionId)!.term) === message.term));
}
