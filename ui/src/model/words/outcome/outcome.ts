/** What has come of the user's latest step or action, in a sentence or two. There is one also if nothing has changed. */
import { t, tn } from "../../../i18n";
import { Role } from "../../../pb/sessionpb/v1/event_pb";
import type { Action } from "../../../pb/sessionpb/v1/run_pb";
import { eventSentence } from "../describe/events";
import { describeFailedElection } from "../describe/failedElection";
import { describeStoreClock } from "../describe/faults";
import { isVoteRequest } from "../describe/messages";
import { storeName } from "../describe/names";
import { changesSettings } from "../describe/settingsChanges";
import { describeReplacing } from "../describe/stores";
import { runningTimer } from "../../decisions/election";
import { joinClauses, joinSentences, withFullStop } from "../format";
import { matters } from "../../eventLog/eventFilter";
import { firstSeq, type EventLog, type LoggedEvent } from "../../eventLog/eventLog";
import type { EventKind } from "../../eventLog/loggedEvent";
import { findLeader } from "../../state/regions";
import type { Cluster } from "../../state/state";
import { describeCampaign, leaderStillHeard } from "./campaign";
import { describeReversal } from "./reversedVote";

export interface Intervention {
  /** A step of this kind, or an action. */
  readonly what: "tick" | "message" | "event" | Action;
  /** The last event before it, and the last one that was shown when it had been carried out. */
  readonly afterSeq: number;
  readonly throughSeq: number;
  /** How the command line has described the action. */
  readonly words?: string;
}

/** What the page shows. */
export interface Situation {
  readonly eventLog: EventLog;
  readonly cluster: Cluster;
  readonly regionId: number;
}

/** An action's events are looked for among so many. A live cluster reports them some time after its reply. */
const followingEventsMax = 3_000;

/** An election that follows a timeout has ended by then, unless messages are held. */
const electionMicrosMax = 1_000_000;

/** The events by which an action shows itself. The stores of a live cluster only report that they are down or back. */
const kindsOfAction: Partial<Record<NonNullable<Action["action"]["case"]>, readonly EventKind[]>> = {
  crashStore: ["storeCrashed", "faultScheduled", "storeStateReported"],
  restartStore: ["storeStarted", "storeStateReported"],
  pauseStore: ["storePaused"],
  resumeStore: ["storeResumed"],
  addStore: ["storeAdded"],
  setElectionTimeout: ["electionTimeoutSet"],
  setClock: ["clockSet"],
  failDisk: ["faultScheduled"],
  corruptDisk: ["diskCorrupted"],
  dropMessage: ["messageLost"],
  deliverMessage: ["messageDelivered", "messageLost", "messageHeld"],
  holdMessage: ["messageHeld"],
  releaseMessage: ["messageRescheduled", "messageHeld"],
  delayMessage: ["messageRescheduled"],
  duplicateMessage: ["messageSent"],
  setNetwork: ["settingsChanged"],
  setDisk: ["settingsChanged"],
  setLinks: ["settingsChanged"],
  partition: ["settingsChanged"],
  setFilters: ["settingsChanged"],
};

/** null if the page shows another time than the intervention is about, and "" if none of its events has come yet. */
export function describeOutcome(intervention: Intervention, situation: Situation): string | null {
  const { what, afterSeq, throughSeq } = intervention;
  const { eventLog, cluster } = situation;
  if (cluster.seq < throughSeq || afterSeq + 1 < firstSeq(eventLog)) return null;
  const from = afterSeq + 1 - firstSeq(eventLog);
  if (typeof what === "string") {
    return cluster.seq === throughSeq ? describeStep(what, eventLog.events.slice(from, from + throughSeq - afterSeq), situation) : null;
  }
  const events = eventLog.events.slice(from, from + Math.min(followingEventsMax, cluster.seq - afterSeq));
  return describeAction(what, intervention, events, situation);
}

function describeStep(unit: "tick" | "message" | "event", all: readonly LoggedEvent[], situation: Situation): string {
  const { eventLog, cluster, regionId } = situation;
  if (unit === "event") return sentenceOf(all.at(-1));
  const events = all.filter((event) => event.regionId === 0 || event.regionId === regionId);
  const failed = events.findLast((event) => event.context.failedElection)?.context.failedElection;
  const ignored = events.findLast((event) => leaderStillHeard(eventLog, event) > 0);
  const news =
    sentenceOf(events.findLast(changesLeader)) ||
    (failed && describeFailedElection(failed)) ||
    (ignored && describeCampaign(eventLog, ignored.message!, cluster.seq)) ||
    sentenceOf(events.findLast(matters));
  if (news) return news;
  if (unit === "message") return sentenceOf(events.findLast(({ kind }) => kind === "messageDelivered" || kind === "messageLost"));
  // A pause condition, or the end of what a live cluster has reported, can end the step early.
  const ticked = new Set(all.filter(({ kind }) => kind === "ticked").map(({ storeId }) => storeId));
  if (cluster.stores.some(({ id, up, paused }) => up && !paused && !ticked.has(id))) return sentenceOf(all.at(-1));
  return joinSentences([t("Every running store has ticked."), describeTimers(cluster, regionId)]);
}

/** While no store leads, the timer that ends first is what the user waits for. */
function describeTimers(cluster: Cluster, regionId: number): string {
  const timers = cluster.stores.flatMap((store) => {
    const timer = store.paused ? null : runningTimer(store, regionId);
    return timer ? { storeId: store.id, ticksLeft: timer.timeoutTicks - timer.elapsedTicks, elapsed: timer.elapsedTicks } : [];
  });
  const [next] = timers.toSorted((a, b) => a.ticksLeft - b.ticksLeft);
  const isHeard = timers.every(({ elapsed }) => elapsed <= (cluster.config?.raft?.heartbeatTicks ?? 1));
  if (!next || (findLeader(cluster, regionId) && isHeard)) return "";
  return tn(next.ticksLeft, "{store}’s election timer has {count} tick left.", "{store}’s election timer has {count} ticks left.", {
    store: storeName(next.storeId),
  });
}

function describeAction({ action }: Action, intervention: Intervention, events: readonly LoggedEvent[], situation: Situation): string {
  if (action.case === "timeOutStore") return describeTimeout(events, situation);
  if (action.case === "reverseVote") {
    const response = events.find(({ messageId }) => messageId === Number(action.value.messageId))?.message;
    return response ? describeReversal(situation.eventLog, response) : "";
  }
  const clocks = action.case === "heal" && describeWrongClocks(situation.cluster, action.value.storeIds);
  if (clocks) return t("The faults are repaired, but healing sets no clock: {clocks}.", { clocks });
  const own = events.filter(({ seq, group }) => seq <= intervention.throughSeq && group === "faults");
  if (own.length > 0 && own.every(changesNothing)) {
    return action.case === "heal" ? t("There was nothing to repair.") : t("Nothing has changed: it was already so.");
  }
  if (intervention.words) return intervention.words;
  const kinds = (action.case && kindsOfAction[action.case]) ?? [];
  return describeWithoutEvents(action) || sentenceOf(events.find((event) => kinds.includes(event.kind) && isAbout(event, action.value)));
}

/** Healing leaves the time on a clock as it is, because another jump could break a lease. No ids stand for all stores. */
function describeWrongClocks({ stores, timeMicros }: Cluster, storeIds: readonly bigint[]): string {
  const healed = stores.filter(({ id }) => storeIds.length === 0 || storeIds.includes(BigInt(id)));
  return joinClauses(healed.map(({ id, clock }) => describeStoreClock(storeName(id), clock, timeMicros)));
}

/** Describes an action that no single event stands for. "" for any other. */
function describeWithoutEvents(action: Action["action"]): string {
  switch (action.case) {
    case "setWorkloads":
      return action.value.workloads.some(({ clients }) => clients > 0) ? t("Clients now send commands.") : t("The load has stopped.");
    case "heal":
      return t("The faults are repaired.");
    case "replaceStore":
      return withFullStop(describeReplacing(Number(action.value.storeId), Number(action.value.withStoreId)));
    case "balance":
      if (action.value.stop) return t("No balance is in progress now.");
      return action.value.dryRun ? t("This is only the plan: nothing has been moved.") : t("The balance has begun.");
    default:
      return "";
  }
}

/** Reports whether an event concerns the message or the store that an action names, if it names one. */
function isAbout(event: LoggedEvent, action: object | undefined): boolean {
  const { messageId, storeId } = action as { messageId?: bigint; storeId?: bigint };
  if (messageId && event.message) return [event.message.id, event.message.copyOf].includes(Number(messageId));
  if (event.kind === "storeStateReported" && !matters(event)) return false;
  return !storeId || event.storeId === 0 || event.storeId === Number(storeId);
}

function changesNothing({ event: { body }, context }: LoggedEvent): boolean {
  return body.case === "settingsChanged" && !changesSettings(body.value, context.config, context.storeIds);
}

function describeTimeout(all: readonly LoggedEvent[], { eventLog, cluster }: Situation): string {
  const timedOut = all.find(({ kind }) => kind === "timedOut");
  if (!timedOut) return "";
  const events = all.filter((e) => e.seq > timedOut.seq && e.regionId === timedOut.regionId);
  const soon = events.filter(({ timeMicros }) => timeMicros <= timedOut.timeMicros + electionMicrosMax);
  const request = soon.find((e) => e.kind === "messageSent" && e.storeId === timedOut.storeId && isVoteRequest(e.message!))?.message;
  const campaign = request ? describeCampaign(eventLog, request, cluster.seq) : sentenceOf(timedOut);
  return joinSentences([campaign, sentenceOf(soon.findLast(changesLeader))]);
}

function changesLeader({ event: { body } }: LoggedEvent): boolean {
  return body.case === "roleChanged" && (body.value.role === Role.LEADER) !== (body.value.roleBefore === Role.LEADER);
}

function sentenceOf(event: LoggedEvent | undefined): string {
  return event ? withFullStop(eventSentence(event)) : "";
}
