/** What an audience is told about lost messages: those that the user has dropped or reversed, and those that a store waits for. */
import { t, tn } from "../../../i18n";
import { EntryType, LossReason, Role } from "../../../pb/sessionpb/v1/event_pb";
import { MessageType } from "../../../pb/sessionpb/v1/fault_pb";
import { lastIndexOf } from "../../decisions/append";
import { findEntry, findPeerOn } from "../../state/regions";
import type { Cluster, Message } from "../../state/state";
import { storeName } from "../describe/names";
import type { Fact, FactFinder } from "./fact";
import type { Recollection } from "./recollection";
import { described } from "./storeFacts";

/** It goes without saying that a crashed store gets nothing, and an unconfirmed message of a live cluster may have arrived. */
const toldReasons: ReadonlySet<LossReason> = new Set([LossReason.NETWORK, LossReason.CUT, LossReason.FILTER]);

export function lossFacts(recollection: Recollection): FactFinder {
  return (change) => {
    const { event, after } = change;
    const { message } = event;
    const { body } = event.event;
    if (!message) return undefined;
    // With the same topic, a reversal takes the place of the drop that it begins with.
    const byUser = (id: number, storeId: number): Fact => ({ ...described("fault", change), topic: `dropped ${id}`, storeId });
    if (body.case === "messageSent" && message.reversalOf) return byUser(message.reversalOf, message.from);
    if (body.case !== "messageLost") return undefined;
    if (body.value.reason === LossReason.USER) return byUser(message.id, message.to);
    if (!toldReasons.has(body.value.reason) || message.reject || message.copyOf > 0) return undefined;
    switch (message.type) {
      case MessageType.PRE_VOTE:
      case MessageType.VOTE:
        return recollection.isAwaited(message, after) ? lostRequest(message) : undefined;
      case MessageType.VOTE_RESPONSE:
        return lostVote(message, after);
      case MessageType.APPEND:
      case MessageType.APPEND_RESPONSE:
        return recollection.isBusy(after) ? undefined : lostReplication(message, after, recollection);
      default:
        return undefined;
    }
  };
}

function lostRequest({ from, to }: Message): Fact {
  const say: Fact["say"] = ({ stores }) =>
    t("{candidate}'s request is lost on its way to {stores}.", { stores, candidate: storeName(from) });
  return { phase: "vote", topic: `lost request ${from}`, storeId: to, say };
}

function lostVote({ from, to, term, regionId }: Message, cluster: Cluster): Fact | undefined {
  const candidate = findPeerOn(cluster, to, regionId);
  if (candidate?.role !== Role.CANDIDATE || candidate.term !== term) return undefined;
  const say: Fact["say"] = ({ count, stores }) =>
    tn(count, "The vote of {stores} for {candidate} is lost.", "The votes of {stores} for {candidate} are lost.", {
      stores,
      candidate: storeName(to),
    });
  return { phase: "confirm", topic: `lost vote ${to}`, storeId: from, say };
}

function lostReplication(message: Message, cluster: Cluster, recollection: Recollection): Fact | undefined {
  const isAppend = message.type === MessageType.APPEND;
  if (isAppend && message.entryTerms.length === 0) return undefined;
  const leader = findPeerOn(cluster, isAppend ? message.from : message.to, message.regionId);
  if (leader?.role !== Role.LEADER || leader.term !== message.term) return undefined;
  const index = lastIndexOf(message);
  const isAwaited = index > leader.commit && findEntry(leader, index)?.type !== EntryType.EMPTY;
  if (!isAwaited || !recollection.isNewEntry(leader, index) || recollection.repeats("lost", message, index)) return undefined;
  if (isAppend) {
    const say: Fact["say"] = ({ stores }) => t("Entry {index} is lost on its way to {stores}.", { stores, index });
    return { phase: "copy", topic: `lost entry ${index}`, storeId: message.to, say };
  }
  const say: Fact["say"] = ({ count, stores }) =>
    tn(count, "The confirmation of entry {index} from {stores} is lost.", "The confirmations of entry {index} from {stores} are lost.", {
      stores,
      index,
    });
  return { phase: "confirm", topic: `lost confirmation ${index}`, storeId: message.from, say };
}
