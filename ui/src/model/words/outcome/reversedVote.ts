/** Judges the answer that a user or a class gives in place of a voter. */
import { t } from "../../../i18n";
import { answersVote, decideVote, type VoteDecision } from "../../decisions/vote";
import { stateAt, type EventLog } from "../../eventLog/eventLog";
import { mayHaveUnseenEntries, touchesLog } from "../../eventLog/unseenEntries";
import { findPeerOn } from "../../state/regions";
import type { Message } from "../../state/state";
import { storeName } from "../describe/names";
import { joinSentences } from "../format";

/** What is said once a response has been reversed. */
export function describeReversal(eventLog: EventLog, response: Message): string {
  const decision = findDecision(eventLog, response);
  const isNowRight = decision?.paper.answer === (response.reject ? "granted" : "refused");
  const wasRight = decision?.paper.answer === (response.reject ? "refused" : "granted");
  return joinSentences([
    t("The response now says the opposite."),
    isNowRight && t("That is what the paper’s rules demand."),
    wasRight && t("No correct store would do that."),
  ]);
}

/** Undefined if the page no longer has the request. */
function findDecision(eventLog: EventLog, response: Message): VoteDecision | undefined {
  const sentSeq = eventLog.flights.findLast(({ message }) => message.id === response.id)?.sentSeq ?? 0;
  const delivery = eventLog.events.findLast(
    ({ seq, kind, message }) => seq < sentSeq && kind === "messageDelivered" && message !== null && answersVote(response, message),
  );
  const before = delivery && stateAt(eventLog, delivery.seq - 1);
  const voter = before && findPeerOn(before, response.from, response.regionId);
  if (!voter) return undefined;
  const lastTouch = eventLog.events.findLast((event) => event.seq < delivery.seq && touchesLog(event, voter, before.config));
  const hasUnseenEntries = mayHaveUnseenEntries(before, voter, lastTouch, delivery.timeMicros);
  return decideVote(delivery.message!, voter, before.config, { isGranted: !response.reject, hasUnseenEntries });
}

export interface ClassVerdict {
  readonly sentence: string;
  readonly isWrong: boolean;
}

/** response: the store's own. saysYes: the answer that goes to the candidate. */
export function judgeClassVote(eventLog: EventLog, response: Message, saysYes: boolean): ClassVerdict {
  const values = { voter: storeName(response.from) };
  const decision = findDecision(eventLog, response);
  const plain = saysYes ? t("{voter} says yes.", values) : t("{voter} says no.", values);
  if (!decision || decision.paper.answer === "unknown") {
    return { isWrong: false, sentence: joinSentences([plain, t("The page cannot tell what Raft’s rules demand here.")]) };
  }
  const departure = describeDeparture(decision);
  if (saysYes === (decision.paper.answer === "granted")) {
    const asRules = saysYes
      ? t("{voter} says yes, as Raft’s rules demand.", values)
      : t("{voter} says no, as Raft’s rules demand.", values);
    return { isWrong: false, sentence: joinSentences([asRules, departure]) };
  }
  const rules = saysYes ? t("Raft’s rules say no.") : t("Raft’s rules say yes.");
  if (departure) return { isWrong: decision.change !== undefined, sentence: joinSentences([plain, rules, departure]) };
  const asClass = saysYes ? t("{voter} says yes, as your class wanted.", values) : t("{voter} says no, as your class wanted.", values);
  return { isWrong: true, sentence: joinSentences([asClass, rules, t("Play on to see what comes of it.")]) };
}

/** Why the store itself answers otherwise than the paper; "" if it does not. */
function describeDeparture({ answer, paper, change }: VoteDecision): string {
  if (answer === paper.answer) return "";
  if (!change) return t("etcd’s raft says no, because it already knows this term’s leader.");
  return answer === "granted" ? t("This run’s changed rule says yes.") : t("This run’s changed rule says no.");
}
