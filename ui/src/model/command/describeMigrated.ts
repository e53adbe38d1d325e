/** What has become of the actions of a run that was made in another revision. */
import { t } from "../../i18n";
import type { Action, MessageIdentity, MigratedAction } from "../../pb/sessionpb/v1/run_pb";
import type { CommandLimits } from "./limits";
import { limitsOf } from "./limitsOf";
import { printAction } from "./printAction";
import { noCluster } from "../state/state";
import { formatSeconds, joinSentences } from "../words/format";
import { messageTypeLabel } from "../words/describe/messages";
import { sentenceFromCore, storeName } from "../words/describe/names";

/** "heartbeat S1 → S2, sent at 2.400 s". */
function describeIdentity({ type, fromStore, toStore, sentMicros }: MessageIdentity): string {
  return t("{messageType} {sender} → {receiver}, sent at {time}", {
    messageType: messageTypeLabel(type),
    sender: storeName(Number(fromStore)),
    receiver: storeName(Number(toStore)),
    time: formatSeconds(Number(sentMicros)),
  });
}

/** For a command that has only the number of a message. */
export function describeNumberedMessage(command: string, message: MessageIdentity): string {
  return t("“{command}” now applies to this message: {message}.", { command, message: describeIdentity(message) });
}

/** The cluster at the time of an action is not known here. A command that depends on it has no line, and gets its number instead. */
const anyCluster: CommandLimits = { ...limitsOf(noCluster, null), cluster: undefined, storeIds: [1, 2, 3, 4, 5, 6, 7, 8, 9], storesMax: 9 };

/** Returns "" for an action that has no such command. stores: how many the cluster has, if that is known. */
export function commandOf(action: Action, stores = 0): string {
  return printAction(action, { ...anyCluster, storeIds: anyCluster.storeIds.slice(0, stores || undefined) });
}

export function describeMigratedAction({ number, action, failure }: MigratedAction): string {
  const name = commandOf(action!) || t("Action {number}", { number });
  const time = formatSeconds(Number(action!.atMicros));
  const atTime = (sentences: string): string => t("{time}: {sentences}", { time, sentences });
  if (!failure) return atTime(describeNumberedMessage(name, action!.message!));
  const meant = action!.message && t("It was for this message: {message}.", { message: describeIdentity(action!.message) });
  return atTime(joinSentences([t("“{command}” was skipped.", { command: name }), sentenceFromCore(failure), meant ?? ""]));
}
