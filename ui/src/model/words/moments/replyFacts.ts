/** What an audience is told about replies that leave their store as it was: pre-votes, refusals, and the round of a read. */
import { t, tn } from "../../../i18n";
import { Role } from "../../../pb/sessionpb/v1/event_pb";
import { MessageType } from "../../../pb/sessionpb/v1/fault_pb";
import { decideAppend } from "../../decisions/append";
import { answers } from "../../decisions/replies";
import { decideVote } from "../../decisions/vote";
import { isSimulated } from "../../eventLog/loggedEvent";
import { onlyReads } from "../../state/commandRouting";
import { hasGaps } from "../../state/origin";
import { findPeerOn } from "../../state/regions";
import { isSendersOwn } from "../../state/reversal";
import type { Cluster, Message, Peer } from "../../state/state";
import { storeName } from "../describe/names";
import type { Change, Fact, FactFinder } from "./fact";
import type { Recollection } from "./recollection";
import { refusalByLogs } from "./voteFacts";

/** A request, with its receiver as it was just before. */
interface Received {
  readonly request: Message;
  readonly receiver: Peer;
  readonly hasUnseenEntries: boolean;
}

const requestTypes: ReadonlySet<MessageType> = new Set([MessageType.PRE_VOTE, MessageType.VOTE, MessageType.APPEND]);
/** Some requests never get a reply. */
const unansweredMax = 64;

export function replyFacts(recollection: Recollection): FactFinder {
  const unanswered: Received[] = [];

  function receive(request: Message, { event, before, regionId }: Change): Fact | undefined {
    const receiver = findPeerOn(before, request.to, regionId);
    if (!receiver) return undefined;
    const hasUnseenEntries = recollection.hasUnseenEntries(before, receiver, event.timeMicros);
    unanswered.push({ request, receiver, hasUnseenEntries });
    if (unanswered.length > unansweredMax) unanswered.shift();
    // Only a simulation shows every tick of the timer that decides this.
    const mayBeIgnored =
      isSimulated(event, before.config) && request.type === MessageType.PRE_VOTE && recollection.isAwaited(request, before);
    return mayBeIgnored ? ignoredPreVote(request, receiver, before) : undefined;
  }

  function reply(response: Message, cluster: Cluster): Fact | undefined {
    const at = unanswered.findLastIndex(({ request }) => answers(response, request));
    if (at < 0) return undefined;
    const [received] = unanswered.splice(at, 1);
    const { request } = received;
    if (request.type === MessageType.APPEND) return refusedAppend(received, cluster, recollection);
    if (!recollection.isAwaited(request, cluster)) return undefined;
    if (response.reject) return refusedVote(received, cluster);
    return request.type === MessageType.PRE_VOTE ? grantedPreVote(request) : undefined;
  }

  return (change) => {
    const { kind, message } = change.event;
    if (!message) return undefined;
    if (requestTypes.has(message.type)) return kind === "messageDelivered" ? receive(message, change) : undefined;
    const mayBeNews = message.reject || message.type === MessageType.PRE_VOTE_RESPONSE;
    return mayBeNews && kind === "messageSent" && isSendersOwn(message) ? reply(message, change.after) : undefined;
  };
}

function grantedPreVote({ from }: Message): Fact {
  const say: Fact["say"] = ({ count, stores }) =>
    tn(count, "{stores} replies that it would vote for {candidate}.", "{stores} reply that they would vote for {candidate}.", {
      stores,
      candidate: storeName(from),
    });
  return { phase: "vote", topic: `would vote ${from}`, say };
}

function ignoredPreVote(request: Message, voter: Peer, { config }: Cluster): Fact | undefined {
  // A leader's timer is another one than the followers'.
  if (voter.role === Role.LEADER || decideVote(request, voter, config).answer !== "ignored") return undefined;
  const say: Fact["say"] = ({ count, stores }) =>
    tn(
      count,
      "{stores} ignores {candidate}: it has recently heard from a leader.",
      "{stores} ignore {candidate}: they have recently heard from a leader.",
      { stores, candidate: storeName(request.from) },
    );
  return { phase: "vote", topic: `ignore ${request.from}`, say };
}

function refusedVote({ request, receiver, hasUnseenEntries }: Received, cluster: Cluster): Fact | undefined {
  const { from, term, type } = request;
  const { reason } = decideVote(request, receiver, cluster.config, { isGranted: false, hasUnseenEntries });
  const logs = reason?.rule === "up-to-date" ? reason.logs : undefined;
  const wasToldWithNewTerm = logs && type === MessageType.VOTE && term > receiver.term;
  if (wasToldWithNewTerm) return undefined;
  if (logs && !hasGaps(cluster)) return refusalByLogs(from, logs);
  const hasVoted = reason?.rule === "one-vote";
  const say: Fact["say"] = ({ count, stores }) => {
    const values = { stores, term, candidate: storeName(from) };
    if (!hasVoted) return tn(count, "{stores} refuses to vote for {candidate}.", "{stores} refuse to vote for {candidate}.", values);
    return tn(
      count,
      "{stores} refuses {candidate}: it has already voted in term {term}.",
      "{stores} refuse {candidate}: they have already voted in term {term}.",
      values,
    );
  };
  return { phase: "vote", topic: `no vote ${from} ${term} ${hasVoted}`, say };
}

function refusedAppend(received: Received, cluster: Cluster, recollection: Recollection): Fact | undefined {
  const { request, receiver, hasUnseenEntries } = received;
  const { from, index, logTerm } = request;
  const { answer, reason } = decideAppend(request, receiver, cluster.config, hasUnseenEntries || hasGaps(cluster));
  const mismatch = answer === "refused" && reason?.rule === "previous-entry" ? reason : undefined;
  const ownTerm = mismatch?.ownTerm;
  // Under load, appends overtake each other all the time.
  if (ownTerm === undefined && recollection.isBusy(cluster)) return undefined;
  if (recollection.repeats("refused", request, index)) return undefined;
  const say: Fact["say"] = ({ count, stores }) => {
    const values = { stores, index, leader: storeName(from) };
    if (!mismatch) return tn(count, "{stores} refuses {leader}'s append.", "{stores} refuse {leader}'s append.", values);
    if (ownTerm === undefined) {
      return tn(
        count,
        "{stores} refuses {leader}'s append: it lacks entry {index}, which must come first.",
        "{stores} refuse {leader}'s append: they lack entry {index}, which must come first.",
        values,
      );
    }
    return tn(
      count,
      "{stores} refuses {leader}'s append: its entry {index} is from term {ownTerm}, and the leader's from term {term}.",
      "{stores} refuse {leader}'s append: their entry {index} is from term {ownTerm}, and the leader's from term {term}.",
      { ...values, ownTerm, term: logTerm },
    );
  };
  const topic = mismatch ? `mismatch ${from} ${index} ${logTerm} ${ownTerm}` : `mismatch ${from}`;
  return { phase: "refusal", topic, say };
}

/** The heartbeats with which a leader confirms the user's read. It repeats them until a majority has replied. */
export function readFacts(recollection: Recollection): FactFinder {
  let round: { readonly operationId: number; readonly told: Set<number> } | undefined;
  return ({ event: { kind, group, message, context }, after }) => {
    const { operation } = context;
    if (group === "client" && kind === "operationStarted" && operation && onlyReads(operation.request)) {
      round = { operationId: operation.id, told: new Set() };
    }
    if (!round || kind !== "messageSent" || !message?.readContext || round.told.has(message.from)) return undefined;
    const { operationId, told } = round;
    const read = after.operations.findLast(({ id }) => id === operationId);
    if (!read || read.response || recollection.isBusy(after)) return undefined;
    const asks = message.type === MessageType.HEARTBEAT && message.from === read.toStore;
    const replies = message.type === MessageType.HEARTBEAT_RESPONSE && message.to === read.toStore;
    if (!asks && !replies) return undefined;
    told.add(message.from);
    const say: Fact["say"] = ({ count, stores }) => {
      const values = { stores, leader: storeName(read.toStore) };
      if (asks) return t("Before {leader} answers the read, it asks the others whether it still leads.", values);
      return tn(count, "{stores} replies that it still follows {leader}.", "{stores} reply that they still follow {leader}.", values);
    };
    return { phase: asks ? "request" : "confirm", topic: `read ${read.toStore}`, say };
  };
}
