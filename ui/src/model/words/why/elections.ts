/** Why a store became leader or stepped down: back from the votes to what silenced the leader before it. */
import { t } from "../../../i18n";
import { PeerOrigin, Role } from "../../../pb/sessionpb/v1/event_pb";
import { MessageType } from "../../../pb/sessionpb/v1/fault_pb";
import { listStores, messageTypeLabel, storeName } from "../describe";
import { formatDuration, joinSentences } from "../format";
import type { LoggedEvent } from "../../eventLog/loggedEvent";
import { hasQuorum, majorities, votersAll } from "../../state/members";
import { reversalBehind } from "../../state/reversal";
import type { Message, Peer, Region } from "../../state/state";
import type { Explanation } from "./answer";
import { explainLostContact, stops } from "./contact";
import { becomes, bodyOf, delivered, findSending, roleChange, type Past } from "./past";

/** event: a store becomes leader. */
export function explainLeader(x: Explanation, event: LoggedEvent): void {
  const { past, regionId } = x;
  const { storeId } = event;
  const { term, votes } = bodyOf(event, "roleChanged")!;
  const region = past.peerBefore(event.seq, storeId, regionId)!.region;
  const election = past.findLatest(event.seq, (e) => becomes(e, Role.CANDIDATE, regionId, storeId));
  const granted = ballots(past, election, event, MessageType.VOTE, MessageType.VOTE_RESPONSE);
  x.add(event, describeVictory(storeId, term, region, storesOf(past, event.seq, votes)), granted);
  addReversals(x, event, granted);
  x.because(election);
}

/** event: a store becomes candidate or pre-candidate. */
export function explainCampaign(x: Explanation, event: LoggedEvent): void {
  const { past, regionId } = x;
  const { storeId } = event;
  const { role, roleBefore, term, votes } = bodyOf(event, "roleChanged")!;
  const sole = isSoleVoter(past.peerBefore(event.seq, storeId, regionId)!.region, storeId);
  const values = { store: storeName(storeId), term };
  const byStart = (alone: string, forVotes: string, forPreVotes: string): string => (sole ? alone : role === Role.CANDIDATE ? forVotes : forPreVotes);
  if (roleBefore === Role.PRE_CANDIDATE) {
    const start = past.findLatest(event.seq, (e) => becomes(e, Role.PRE_CANDIDATE, regionId, storeId));
    const granted = ballots(past, start, event, MessageType.PRE_VOTE, MessageType.PRE_VOTE_RESPONSE);
    const voters = listStores(storesOf(past, event.seq, votes));
    if (!sole) x.add(event, t("{store} has the pre-votes of {voters} and asks for votes in term {term}.", { ...values, voters }), granted);
    addReversals(x, event, granted);
    x.because(start);
    return;
  }
  const trigger = past.triggerOf(event);
  const request = delivered(trigger);
  const isSplitOff = (e: LoggedEvent): boolean => bodyOf(e, "peerCreated")?.origin === PeerOrigin.SPLIT && past.isSameStep(e, event);
  const parent = past.findLast(event.seq, (e) => isSplitOff(e) && e.storeId === storeId && e.regionId === regionId, trigger?.seq);
  if (request?.type === MessageType.TIMEOUT_NOW) {
    const handover = { ...values, leader: storeName(request.from) };
    const sentence = byStart(
      t("{leader} hands its leadership over to {store}, which starts an election at once.", handover),
      t("{leader} hands its leadership over to {store}, which asks for votes in term {term} at once.", handover),
      t("{leader} hands its leadership over to {store}, which asks for pre-votes at once.", handover),
    );
    x.add(event, sentence, [request]);
    x.because(past.findLatest(event.seq, (e) => e.storeId === request.from && e.regionId === regionId && Number(bodyOf(e, "transferStarted")?.toStore) === storeId));
  } else if (trigger?.kind === "timedOut") {
    const sentence = byStart(
      t("{store}'s election timer is fired manually, and it starts an election.", values),
      t("{store}'s election timer is fired manually, and it asks for votes in term {term}.", values),
      t("{store}'s election timer is fired manually, and it asks for pre-votes.", values),
    );
    x.add(event, sentence);
  } else if (parent) {
    const split = { ...values, region: regionId, parent: bodyOf(parent, "peerCreated")!.parentRegionId };
    const sentence = byStart(
      t("{store} led region {parent} when region {region} was split from it, and starts an election at once.", split),
      t("{store} led region {parent} when region {region} was split from it, and asks for votes in term {term} at once.", split),
      t("{store} led region {parent} when region {region} was split from it, and asks for pre-votes at once.", split),
    );
    x.add(event, sentence);
  } else if (role === Role.CANDIDATE && mayFollowUnseenTransfer(past, event)) {
    x.add(event);
    x.because(undefined);
  } else {
    const fires = byStart(
      t("Its election timer fires, and it starts an election."),
      t("Its election timer fires, and it asks for votes in term {term}.", values),
      t("Its election timer fires, and it asks for pre-votes."),
    );
    x.add(event, joinSentences([explainSilence(x, event), fires]));
  }
}

/** Adds how the user has reversed any of the votes that an event counts. */
function addReversals(x: Explanation, event: LoggedEvent, votes: readonly Message[]): void {
  for (const reversalId of votes.map(reversalBehind)) {
    const reversal = reversalId && findSending(x.past, event.seq, reversalId);
    if (reversal) x.add(reversal);
  }
}

/** event: a follower asks for votes. A sample may lack the TimeoutNow that has made it, so its timer is not blamed without evidence. */
function mayFollowUnseenTransfer(past: Past, event: LoggedEvent): boolean {
  if (!past.isSample) return false;
  // With pre-votes, only a transfer makes a store ask for votes at once.
  if (past.stateBefore(event.seq).config?.raft?.preVote) return true;
  const leader = past.storeBefore(event.seq, past.peerBefore(event.seq, event.storeId, event.regionId)!.leader);
  const isLeaderGone = leader !== undefined && (!leader.up || leader.paused);
  return !isLeaderGone && past.triggerOf(event)?.kind !== "ticked";
}

/** Adds why a store hears from no leader, and returns what it knows of that: "S1 has heard nothing from its leader, S3, for 1.3 s." */
function explainSilence(x: Explanation, event: LoggedEvent): string {
  const { past, regionId } = x;
  const { storeId, seq } = event;
  const leader = past.peerBefore(seq, storeId, regionId)!.leader;
  const values = { store: storeName(storeId), leader: storeName(leader) };
  if (leader > 0 && leader !== storeId) {
    const heard = past.findLast(seq, (e) => hears(e, storeId, leader, regionId));
    explainLostContact(x, leader, storeId, heard?.seq ?? past.firstSeq - 1, seq);
    if (past.isSample) return t("{store} has heard nothing from its leader, {leader}.", values);
    if (heard) return t("{store} has heard nothing from its leader, {leader}, for {duration}.", { ...values, duration: formatDuration(event.timeMicros - heard.timeMicros) });
    x.because(undefined);
    return t("{store} has heard nothing from its leader, {leader}.", values);
  }
  explainNoLeader(x, seq);
  return t("{store} knows no leader.", values);
}

/** Adds how the last leader ended, and an election that failed since then. */
export function explainNoLeader(x: Explanation, seq: number): void {
  const { past, regionId } = x;
  const elected = past.findLatest(seq, (e) => becomes(e, Role.LEADER, regionId));
  const failed = past.findLast(seq, (e) => becomes(e, Role.CANDIDATE, regionId), elected?.seq);
  // A real store may still be waiting for its votes.
  if (failed && !past.isSample) x.add(failed, t("{store} asks for votes in term {term}, but does not get a majority in time.", { store: storeName(failed.storeId), term: roleChange(failed, regionId)!.term }));
  if (elected) {
    const stop = past.findFirst(elected.seq, (e) => stops(e, elected.storeId, regionId), seq);
    if (stop) x.because(stop);
  } else if (past.start) {
    x.add(past.start, t("The run starts, and no store leads yet."));
  } else {
    x.because(past.isSample ? lastLeaderStop(past, regionId, seq) : undefined);
  }
}

/** How a leader ended whose election was not seen. */
function lastLeaderStop(past: Past, regionId: number, before: number): LoggedEvent | undefined {
  return past.findLatest(before, (e) => stops(e, e.storeId, regionId) && past.peerBefore(e.seq, e.storeId, regionId)?.role === Role.LEADER);
}

/** event: a leader becomes follower. */
export function explainStepDown(x: Explanation, event: LoggedEvent): void {
  const { past, regionId } = x;
  const { storeId, seq } = event;
  const { term, termBefore } = bodyOf(event, "roleChanged")!;
  const values = { store: storeName(storeId), term: termBefore, region: regionId };
  const trigger = past.triggerOf(event);
  const message = delivered(trigger);
  const removal = past.findLast(seq, (e) => e.kind === "regionChanged" && e.storeId === storeId && e.regionId === regionId && past.isSameStep(e, event), trigger?.seq);
  if (message && message.term > termBefore && (!past.isSample || BigInt(message.term) === term)) {
    const received = { ...values, sender: storeName(message.from), messageType: messageTypeLabel(message.type), newTerm: message.term };
    x.add(event, t("{store} receives {sender}'s {messageType} of term {newTerm} and steps down as leader of term {term}.", received), [message]);
    x.because(past.findLast(seq, (e) => becomes(e, Role.CANDIDATE, regionId) && Number(roleChange(e, regionId)!.term) === message.term));
  } else if (removal) {
    x.add(event, t("{store} is no longer a voter of region {region} and steps down as leader of term {term}.", values));
  } else if (past.isSample && term > termBefore) {
    x.add(event, t("{store} learns of term {newTerm} and steps down as leader of term {term}.", { ...values, newTerm: term }));
    x.because(past.findLast(seq, (e) => becomes(e, Role.CANDIDATE, regionId) && roleChange(e, regionId)!.term === term));
  } else if (trigger?.kind === "ticked") {
    x.add(event, t("{store} has had no answer from a majority of the voters for an election timeout and steps down as leader of term {term}.", values));
    explainLostQuorum(x, past.peerBefore(seq, storeId, regionId)!, seq);
  } else {
    x.add(event, t("{store} steps down as leader of term {term}.", values));
  }
}

/** Adds why a leader has heard from no majority of the voters for an election timeout, if it has not. */
export function explainLostQuorum(x: Explanation, leader: Peer, seq: number): void {
  const { past, regionId } = x;
  const { config, timeMicros } = past.stateBefore(seq);
  const timeoutMicros = Number(config?.raft?.baseTickMicros ?? 0n) * (config?.raft?.electionTicksMin ?? 0);
  const silent = votersAll(leader.region).flatMap((id) => {
    const heard = past.findLast(seq, (e) => hears(e, leader.storeId, id, regionId));
    return id === leader.storeId || (heard && heard.timeMicros > timeMicros - timeoutMicros) ? [] : [{ id, after: heard?.seq ?? past.firstSeq - 1 }];
  });
  if (hasQuorum(majorities(leader.region, votersAll(leader.region).filter((id) => !silent.some((s) => s.id === id))))) return;
  for (const { id, after } of silent) {
    if (!explainLostContact(x, id, leader.storeId, after, seq)) explainLostContact(x, leader.storeId, id, after, seq);
  }
}

/** A store receives a message of a region from another store. */
function hears(event: LoggedEvent, storeId: number, from: number, regionId: number): boolean {
  const message = delivered(event);
  return message?.to === storeId && message.from === from && (message.regionId === regionId || message.regionId === 0);
}

function isSoleVoter(region: Region, storeId: number): boolean {
  return votersAll(region).every((id) => id === storeId);
}

function describeVictory(storeId: number, term: bigint, region: Region, voterIds: readonly number[]): string {
  const halves = majorities(region, voterIds);
  const values = { store: storeName(storeId), term, voters: listStores(voterIds), total: halves[0].stores.length };
  if (isSoleVoter(region, storeId)) return t("{store} is the only voter and becomes leader of term {term}.", values);
  if (!hasQuorum(halves)) return t("{store} has the votes of {voters} and becomes leader of term {term}.", values);
  if (halves.length > 1) return t("{store} has the votes of {voters}, a majority of both the old and the new voters, and becomes leader of term {term}.", values);
  return t("{store} has the votes of {voters}, a majority of the {total} voters, and becomes leader of term {term}.", values);
}

function storesOf(past: Past, seq: number, peerIds: readonly bigint[]): readonly number[] {
  const { peerStores } = past.stateBefore(seq);
  return peerIds.map((id) => peerStores.get(Number(id)) ?? 0).sort((a, b) => a - b);
}

/** The requests of a (pre-)candidate, and the (pre-)votes that it received until it had enough. Late ones of earlier terms do not count. */
function ballots(past: Past, start: LoggedEvent | undefined, end: LoggedEvent, request: MessageType, response: MessageType): readonly Message[] {
  const asks = ({ kind, message: m }: LoggedEvent) => kind === "messageSent" && m?.from === end.storeId && m.type === request;
  const grants = ({ kind, message: m }: LoggedEvent) => kind === "messageDelivered" && m?.to === end.storeId && m.type === response && !m.reject;
  const term = Number(bodyOf(end, "roleChanged")!.term);
  const found = past.findAll(start?.seq ?? end.seq, (e) => e.regionId === end.regionId && (asks(e) || grants(e)), end.seq);
  return found.map((e) => e.message!).filter((m) => m.term === term);
}
