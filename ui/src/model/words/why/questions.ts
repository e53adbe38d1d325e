/** The questions that can be asked about what is selected, with their answers. */
import { t } from "../../../i18n";
import { Role } from "../../../pb/sessionpb/v1/event_pb";
import { linkLabel, messageKindLabel, storeName } from "../describe";
import { formatDuration } from "../format";
import type { LoggedEvent } from "../../eventLog/loggedEvent";
import { linkState } from "../../state/linkState";
import { operationOutcome } from "../../state/operationOutcome";
import { findLeader, findPeer } from "../../state/regions";
import type { Selection } from "../../navigation/selection";
import { Explanation, type Question } from "./answer";
import { replacedEntries } from "./causes";
import { settingSince, stops } from "./contact";
import { explainNoLeader } from "./elections";
import { explainEvent } from "./explainEvent";
import { explainWaiting, operationEvent } from "./operations";
import { becomes, bodyOf, isRefusal, sendsCopyOrReversal, stepsDown, takesRole, type Past } from "./past";
import { explainQuiet, quietSince } from "./quiet";

/** The most likely question comes first. */
export function questionsAbout(past: Past, selection: Selection, regionId: number): readonly Question[] {
  const ask = (text: string, explain: (x: Explanation) => void, region = regionId): Question => ({
    text,
    answer() {
      const x = new Explanation(past, region, explainEvent);
      explain(x);
      return x.answer(text);
    },
  });
  const askAbout = (event: LoggedEvent | undefined, text = event && questionAbout(event)) =>
    event && text ? [ask(text, (x) => (x.because(event), x.add(event)), regionOf(event) || regionId)] : [];
  const end = past.lastSeq + 1;
  switch (selection.kind) {
    case "store": {
      const { id } = selection;
      const peer = findPeer(past.storeBefore(end, id), regionId);
      const hasLeader = findLeader(past.stateBefore(end), regionId) !== undefined;
      return [
        ...askAbout(past.storeBefore(end, id)?.up === false || past.storeBefore(end, id)?.paused ? past.findLast(end, (e) => stops(e, id, 0)) : undefined),
        ...(hasLeader ? [] : [ask(t("Why is there no leader?"), (x) => explainNoLeader(x, end))]),
        ...askAbout(peer?.role === Role.FOLLOWER ? undefined : past.findLatest(end, (e) => becomes(e, peer?.role ?? Role.LEADER, regionId, id))),
        ...askAbout(past.findLatest(end, (e) => stepsDown(e, regionId, id))),
        ...askAbout(past.findLast(end, (e) => e.storeId === id && e.regionId === regionId && isRefusal(e))),
        ...askAbout(peer?.role === Role.FOLLOWER ? past.findLatest(end, (e) => e.storeId === id && e.regionId === regionId && e.kind === "roleChanged") : undefined),
      ];
    }
    case "message": {
      const ofMessage = (kind: string) => past.findLast(end, (e) => e.kind === kind && e.messageId === selection.id);
      const reversal = past.findLast(end, (e) => e.kind === "messageSent" && e.message?.reversalOf === selection.id);
      return [...askAbout(reversal ?? ofMessage("messageLost") ?? ofMessage("messageHeld")), ...askAbout(ofMessage("messageSent"))];
    }
    case "entry": {
      const { storeId, index } = selection;
      const isOwn = (e: LoggedEvent) => e.storeId === storeId && e.regionId === regionId;
      const wrote = past.findLast(end, (e) => e.storeId === storeId && bodyOf(e, "writeStarted")?.peers.some((p) => Number(p.regionId) === regionId && p.entries.some((entry) => Number(entry.index) === index)) === true);
      const committed = past.findLast(end, (e) => isOwn(e) && Number(bodyOf(e, "committed")?.index ?? 0n) >= index && Number(bodyOf(e, "committed")!.indexBefore) < index);
      const replaced = past.findLast(end, (e) => e.storeId === storeId && replacedEntries(past, e, regionId).some((entry) => entry.index === index));
      return [
        ...askAbout(replaced, t("Why was another entry {index} replaced here?", { index })),
        ...askAbout(committed, t("Why is entry {index} committed?", { index })),
        ...askAbout(wrote, t("Why did {store} append entry {index}?", { store: storeName(storeId), index })),
      ];
    }
    case "operation": {
      const ended = operationEvent(past, "operationEnded", selection.id);
      const started = operationEvent(past, "operationStarted", selection.id);
      if (ended) return askAbout(ended);
      const operation = past.stateBefore(end).operations.find((o) => o.id === selection.id);
      return operation ? [ask(t("Why is there no response yet?"), (x) => (explainWaiting(x, end, operation, started), x.because(started)))] : [];
    }
    case "link":
      return [
        [selection.a, selection.b],
        [selection.b, selection.a],
      ].flatMap(([from, to]) => {
        const { config } = past.stateBefore(end);
        const fault = (["cut", "clogged"] as const).find((f) => linkState(config, from, to)[f]);
        if (!fault) return [];
        const link = linkLabel(from, to);
        return askAbout(settingSince(past, end, (c) => linkState(c, from, to)[fault]), fault === "cut" ? t("Why is the link {link} cut?", { link }) : t("Why is the link {link} clogged?", { link }));
      });
    case "event": {
      const event = past.eventAt(selection.seq);
      const since = event && !past.isSample && quietSince(past, event, regionOf(event) || regionId);
      if (!since) return askAbout(event);
      const text = t("Why did nothing happen for {duration} before?", { duration: formatDuration(event.timeMicros - since.timeMicros) });
      return [...askAbout(event), ask(text, (x) => explainQuiet(x, since, event), regionOf(event) || regionId)];
    }
    default:
      return [];
  }
}

/** The region that an event is about; 0 if it is about a whole store, or about nothing in particular. */
function regionOf({ regionId, context, event }: LoggedEvent): number {
  const response = event.body.case === "operationEnded" ? event.body.value.response : undefined;
  return regionId || Number(response?.header?.regionId || context.operation?.request.header?.regionId || 0n);
}

/** "Why did S1 become leader?" */
function questionAbout(event: LoggedEvent): string {
  const store = storeName(event.storeId);
  const { message } = event;
  const sent = message && { sender: storeName(message.from), receiver: storeName(message.to), messageType: messageKindLabel(message) };
  const change = bodyOf(event, "roleChanged");
  if (change && takesRole(change)) {
    if (change.role === Role.LEADER) return t("Why did {store} become leader?", { store });
    if (change.roleBefore === Role.LEADER) return t("Why did {store} step down?", { store });
    if (change.role !== Role.FOLLOWER) return t("Why did {store} start an election?", { store });
    return t("Why did {store} give up its election?", { store });
  }
  if (sendsCopyOrReversal(event)) return t("Why did this happen?");
  if (isRefusal(event)) return t("Why did {store} refuse to vote for {candidate}?", { store, candidate: sent!.receiver });
  if (event.kind === "storeStateReported" && stops(event, event.storeId, 0)) return t("Why is {store} down?", { store });
  switch (event.kind) {
    case "storeCrashed":
    case "storeStopped":
      return t("Why is {store} down?", { store });
    case "storePaused":
      return t("Why is {store} paused?", { store });
    case "messageSent":
    case "messageDelivered":
      return sent ? t("Why did {sender} send {receiver} this {messageType}?", sent) : "";
    case "messageLost":
      return sent ? t("Why was the {messageType} from {sender} to {receiver} lost?", sent) : "";
    case "messageHeld":
      return sent ? t("Why does the {messageType} from {sender} to {receiver} wait?", sent) : "";
    case "operationEnded": {
      const { operation } = event.context;
      const ended = operation && { ...operation, response: bodyOf(event, "operationEnded")!.response ?? null };
      if (!ended) return t("Why did this happen?");
      if (operationOutcome(ended) !== "ok" || ended.response?.compareFailed) return t("Why did this fail?");
      return t("Why did this take {duration}?", { duration: formatDuration(event.timeMicros - ended.startedMicros) });
    }
    default:
      return t("Why did this happen?");
  }
}
