/** What has become of a store's requests for votes or pre-votes. A store that ignores one sends nothing, so no event says so. */
import { t, tn } from "../../../i18n";
import { Role } from "../../../pb/sessionpb/v1/event_pb";
import { MessageType } from "../../../pb/sessionpb/v1/fault_pb";
import { decideVote } from "../../decisions/vote";
import { isVoteRequest, requestTypes } from "../describe/messages";
import { listStores, storeName } from "../describe/names";
import { joinSentences } from "../format";
import { eventAt, stateAt, type Flight, type EventLog, type LoggedEvent } from "../../eventLog/eventLog";
import { findPeerOn } from "../../state/regions";
import type { Message } from "../../state/state";

/** Finding the state before an event is slow, and each update of the page asks about the same events. */
const heardLeaders = new WeakMap<LoggedEvent, number>();

/** If the event delivers a request that its receiver ignores: the leader that the receiver still hears. Otherwise 0. */
export function leaderStillHeard(eventLog: EventLog, event: LoggedEvent): number {
  const { message, seq, kind } = event;
  if (kind !== "messageDelivered" || !message || !isVoteRequest(message)) return 0;
  if (!heardLeaders.has(event)) {
    const before = stateAt(eventLog, seq - 1);
    const voter = before && findPeerOn(before, message.to, message.regionId);
    if (!voter) return 0;
    const { answer, reason } = decideVote(message, voter, before.config);
    heardLeaders.set(event, answer === "ignored" && reason?.rule === "loyalty" ? reason.leader : 0);
  }
  // A request that follows a transfer of the leadership is never ignored.
  return changesRole(eventLog, event, message.to) ? 0 : heardLeaders.get(event)!;
}

function changesRole(eventLog: EventLog, { seq, step }: LoggedEvent, storeId: number): boolean {
  for (let next = eventAt(eventLog, seq + 1); next?.step === step; next = eventAt(eventLog, next.seq + 1)) {
    if (next.kind === "roleChanged" && next.storeId === storeId) return true;
  }
  return false;
}

/** Describes the requests that were sent together with this one, as far as they have got at an event. */
export function describeCampaign(eventLog: EventLog, request: Message, seq: number): string {
  const { from, type, regionId, sentMicros } = request;
  const since = eventLog.flights.filter((f) => f.sentMicros >= sentMicros && f.sentSeq <= seq && f.message.regionId === regionId);
  const requests = since.filter((f) => f.from === from && f.type === type && f.sentMicros === sentMicros && f.message.copyOf === 0);
  const endOf = (flight: Flight): LoggedEvent | undefined => (flight.endSeq <= seq ? eventAt(eventLog, flight.endSeq) : undefined);

  const ignoring = new Map<number, number[]>();
  const lost: number[] = [];
  const refusing: number[] = [];
  for (const flight of requests) {
    const end = endOf(flight);
    if (!end) continue;
    const leader = leaderStillHeard(eventLog, end);
    const response = since.find((f) => f.sentSeq > end.seq && f.from === flight.to && f.to === from && requestTypes[f.type] === type);
    if (end.kind === "messageLost") lost.push(flight.to);
    else if (leader > 0) ignoring.set(leader, [...(ignoring.get(leader) ?? []), flight.to]);
    else if (response?.message.reject) refusing.push(flight.to);
  }

  const reasons = [
    ...[...ignoring].map(([leader, stores]) => describeIgnoring(leader, stores, requests.length)),
    refusing.length > 0 && tn(refusing.length, "{stores} has refused.", "{stores} have refused.", { stores: listSorted(refusing) }),
    lost.length > 0 &&
      tn(lost.length, "Its request to {stores} was lost.", "Its requests to {stores} were lost.", { stores: listSorted(lost) }),
    requests.some((flight) => !endOf(flight)) && t("Not all of its requests have arrived yet."),
  ];
  const store = storeName(from);
  return joinSentences([
    type === MessageType.PRE_VOTE ? t("{store} asked for pre-votes.", { store }) : t("{store} asked for votes.", { store }),
    joinSentences(reasons) || describeGivingUp(eventLog, requests[0], seq),
  ]);
}

/** Nobody has objected, but a store that hears from its leader stops asking. "" if it has not. */
function describeGivingUp(eventLog: EventLog, { from, sentSeq, message }: Flight, seq: number): string {
  for (let at = sentSeq + 1; at <= seq; at++) {
    const event = eventAt(eventLog, at);
    const body = event?.event.body;
    if (body?.case !== "roleChanged" || event?.storeId !== from || event.regionId !== message.regionId) continue;
    const leader = body.value.role === Role.FOLLOWER ? event.context.peerStores.get(Number(body.value.leader)) : undefined;
    return leader ? t("It heard from {leader} before it had enough answers, and gave up.", { leader: storeName(leader) }) : "";
  }
  return "";
}

function describeIgnoring(leaderId: number, stores: readonly number[], asked: number): string {
  const leader = storeName(leaderId);
  const followers = stores.filter((id) => id !== leaderId);
  if (followers.length === 0) return t("{leader} still leads, and ignored it.", { leader });
  if (stores.length === asked && asked > 1) return t("The others still hear {leader}, and ignored it.", { leader });
  return tn(followers.length, "{stores} still hears {leader}, and ignored it.", "{stores} still hear {leader}, and ignored it.", {
    stores: listSorted(followers),
    leader,
  });
}

function listSorted(ids: readonly number[]): string {
  return listStores(ids.toSorted((a, b) => a - b));
}
