/** Explains any event: those that a rule of Raft decides with the reason, all others by what has caused them. */
import { t } from "../../../i18n";
import { Role } from "../../../pb/sessionpb/v1/event_pb";
import { storeName } from "../describe";
import type { LoggedEvent } from "../../eventLog/loggedEvent";
import { reversalBehind } from "../../state/reversal";
import type { Entry } from "../../state/state";
import type { Explanation } from "./answer";
import { causeOf, replacedEntries, writtenEntry } from "./causes";
import { explainFailedMessage, explainStop } from "./contact";
import { explainCampaign, explainLeader, explainStepDown } from "./elections";
import { explainResponse, operationEvent } from "./operations";
import { becomes, bodyOf, delivered, findSending, isRefusal, roleChange, sendsCopyOrReversal, takesRole } from "./past";
import { explainRefusal } from "./votes";

export function explainEvent(x: Explanation, event: LoggedEvent): void {
  // The disk of a store works for all of its regions.
  if (event.regionId > 0 && event.regionId !== x.regionId) return x.add(event);
  // The server has worded all that the journals know of it.
  const isWorded = event.event.description !== "" && x.past.isSample;
  if (isWorded && !isRefusal(event)) return x.add(event);
  if (isWorded) x.add(event);
  const change = bodyOf(event, "roleChanged");
  if (change && takesRole(change)) {
    if (change.role === Role.LEADER) return explainLeader(x, event);
    if (change.roleBefore === Role.LEADER) return explainStepDown(x, event);
    if (change.role !== Role.FOLLOWER) return explainCampaign(x, event);
  }
  switch (event.kind) {
    case "storeCrashed":
    case "storeStopped":
    case "storePaused":
    case "peerDestroyed":
      return explainStop(x, event);
    case "messageLost":
    case "messageHeld":
      return explainFailedMessage(x, event);
    case "messageDelivered": {
      const { message } = event;
      if (!message || !(message.reject || reversalBehind(message))) break;
      const sending = findSending(x.past, event.seq, message.id);
      if (!sending || !(isRefusal(sending) || sendsCopyOrReversal(sending))) break;
      x.add(event);
      return x.because(sending);
    }
    case "messageSent":
      if (!sendsCopyOrReversal(event)) break;
      x.add(event);
      return x.because(findSending(x.past, event.seq, event.message!.reversalOf ?? event.message!.copyOf));
    case "operationEnded":
      return explainResponse(x, event);
    case "operationSent":
      return explainSending(x, event);
    case "writeStarted": {
      const replaced = replacedEntries(x.past, event, x.regionId);
      if (replaced.length > 0) return explainReplacement(x, event, replaced);
      break;
    }
  }
  if (isRefusal(event)) explainRefusal(x, event);
  else explainCause(x, event);
}

/** A client that waited for a leader has found one. */
function explainSending(x: Explanation, event: LoggedEvent): void {
  const { seq, context, storeId } = event;
  x.add(event);
  const started = context.operation ? operationEvent(x.past, "operationStarted", context.operation.id) : undefined;
  x.because(started);
  const elected = x.past.findLast(seq, (e) => becomes(e, Role.LEADER, x.regionId, storeId), started?.seq);
  if (elected) x.because(elected);
}

/** Describes an event as the list of events does, and explains what has caused it. */
function explainCause(x: Explanation, event: LoggedEvent): void {
  x.add(event);
  x.index ||= Number((bodyOf(event, "committed") ?? bodyOf(event, "applied"))?.index ?? 0n);
  const cause = causeOf(x.past, event, x);
  if (cause !== null) x.because(cause);
}

/** event: a store replaces the end of its log with what another leader has sent. */
function explainReplacement(x: Explanation, event: LoggedEvent, replaced: readonly Entry[]): void {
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
