/** What an audience is told about elections: who asks, who wins, and who steps down. */
import { t, tn } from "../../../i18n";
import { Role } from "../../../pb/sessionpb/v1/event_pb";
import { MessageType } from "../../../pb/sessionpb/v1/fault_pb";
import { mayElectTwo } from "../../decisions/vote";
import { storeName } from "../describe/names";
import { describeFailedElection, spell } from "../describe/failedElection";
import { runningPeers } from "../../decisions/election";
import { joinSentences } from "../format";
import { turnMicrosMax, type LoggedEvent } from "../../eventLog/loggedEvent";
import { hasQuorum, majorities } from "../../state/members";
import { findPeerOn, listPeers, logEnd } from "../../state/regions";
import type { Cluster, Peer } from "../../state/state";
import { subjectOf, type Change, type Fact, type FactFinder } from "./fact";
import type { Recollection } from "./recollection";
import { grantFact, refusalFact } from "./voteFacts";

export function failedElectionFact({ event, regionId }: Change): Fact | undefined {
  const failed = event.context.failedElection;
  if (failed?.regionId !== regionId) return undefined;
  return {
    phase: "outcome",
    topic: `failed ${failed.term}`,
    isMinor: failed.candidates.length === 0,
    say: () => describeFailedElection(failed),
  };
}

export function electionFacts(recollection: Recollection): FactFinder {
  /** What each store has last been woken by. */
  const inputs = new Map<number, LoggedEvent>();
  return ({ event, before, after, regionId }) => {
    const { kind, storeId, message } = event;
    if (kind === "ticked" || kind === "timedOut" || kind === "messageDelivered") inputs.set(message?.to ?? storeId, event);
    // The peer of a split campaigns at once, so a tick just before is not the cause.
    if (kind === "peerCreated" && !inputs.get(storeId)?.message) inputs.delete(storeId);
    if (kind !== "roleChanged") return undefined;
    const was = findPeerOn(before, storeId, regionId);
    const is = findPeerOn(after, storeId, regionId);
    if (!was || !is) return undefined;
    const last = inputs.get(storeId);
    const input = last && event.timeMicros - last.timeMicros <= turnMicrosMax ? last : undefined;
    if (is.role === Role.FOLLOWER) {
      if (was.role === Role.LEADER) return stepDown(was, is, input);
      return follow(was, is, input, after, recollection.hasUnseenEntries(after, was, event.timeMicros));
    }
    if (is.role === was.role && is.term === was.term) return undefined;
    return is.role === Role.LEADER ? win(is, after) : campaign(was, is, input, after);
  };
}

function campaign(was: Peer, is: Peer, input: LoggedEvent | undefined, cluster: Cluster): Fact {
  const { term } = is;
  const fact = (topic: string, say: Fact["say"]): Fact => ({
    phase: is.role === Role.CANDIDATE ? "campaign" : "pre-vote",
    topic: `${topic} ${term}`,
    say,
  });
  const hasTimedOut = input !== undefined && !input.message;
  if (is.role === Role.PRE_CANDIDATE) {
    return hasTimedOut
      ? fact("pre-vote after timeout", ({ count, stores }) =>
          tn(
            count,
            "{stores} times out, and first asks whether it could win an election.",
            "{stores} time out, and first ask whether they could win an election.",
            { stores },
          ),
        )
      : fact("pre-vote", ({ count, stores }) =>
          tn(count, "{stores} asks whether it could win an election.", "{stores} ask whether they could win an election.", { stores }),
        );
  }
  const peers = listPeers(cluster, is.regionId).filter((peer) => peer.term === term && peer !== is);
  const votersOf = (id: number): number[] => peers.flatMap((peer) => (peer.vote === id ? peer.storeId : []));
  const winner = peers.find(({ vote }) => vote > 0 && hasQuorum(majorities(is.region, votersOf(vote))))?.vote;
  if (winner && !mayElectTwo(cluster.config?.bugs)) {
    return fact("late", ({ count, stores }) =>
      tn(
        count,
        "{stores} asks for votes in term {term}, too late: a majority has already voted for {winner} in that term.",
        "{stores} ask for votes in term {term}, too late: a majority has already voted for {winner} in that term.",
        { stores, term, winner: storeName(winner) },
      ),
    );
  }
  if (was.role === Role.PRE_CANDIDATE && hasQuorum(majorities(was.region, was.votes))) {
    return fact("could win", ({ count, stores }) =>
      tn(
        count,
        "A majority would vote for {stores}, so it starts term {term} and asks for real votes.",
        "A majority would vote for {stores}, so they start term {term} and ask for real votes.",
        { stores, term },
      ),
    );
  }
  const others = runningPeers(cluster, is.regionId).filter((peer) => peer !== is);
  if (input?.kind === "ticked" && others.every((peer) => peer.term < term) && others.some(({ role }) => role === Role.CANDIDATE)) {
    return fact("first", ({ stores }) =>
      t("Election timers are random, and {store}'s runs out first: it starts term {term}, votes for itself and asks the others.", {
        store: stores,
        term,
      }),
    );
  }
  return hasTimedOut
    ? fact("timeout", ({ count, stores }) =>
        tn(
          count,
          "{stores}'s election timer runs out, so it starts term {term}, votes for itself and asks the others.",
          "The election timers of {stores} run out together, so they each ask for votes in term {term}.",
          { stores, term },
        ),
      )
    : fact("asks", ({ count, stores }) =>
        tn(count, "{stores} asks for votes in term {term}.", "{stores} ask for votes in term {term}.", { stores, term }),
      );
}

function follow(was: Peer, is: Peer, input: LoggedEvent | undefined, cluster: Cluster, hasUnseenEntries: boolean): Fact | undefined {
  const { term } = is;
  const request = input?.message?.type === MessageType.VOTE && input.message.term === term ? input.message : undefined;
  const hasVoted = is.vote > 0 && is.vote !== is.storeId && (is.vote !== was.vote || term !== was.term);
  if (hasVoted) return grantFact(was, is, request, cluster, hasUnseenEntries);
  const refusal = request && refusalFact(was, request, cluster, hasUnseenEntries);
  if (refusal) return refusal;
  if (was.role === Role.PRE_CANDIDATE && input?.message?.type === MessageType.PRE_VOTE_RESPONSE) {
    return {
      phase: "outcome",
      topic: `give up ${is.storeId}`,
      say: ({ stores }) => t("{store} hears that it could not win, so it starts no election.", { store: stores }),
    };
  }
  // It goes without saying that a store follows the winner of an election that it has seen. An append has facts of its own.
  const hasMissedElection = was.term < term && !was.uninitialized && input?.message?.type === MessageType.HEARTBEAT;
  const returns = was.role !== Role.FOLLOWER || hasMissedElection || (was.leader === 0 && logEnd(was)?.term === term);
  if (!returns || is.leader === 0) return undefined;
  return {
    phase: "copy",
    topic: `follow ${is.leader}`,
    say: ({ count, stores }) =>
      tn(
        count,
        "{stores} hears that {leader} leads term {term}, and follows it.",
        "{stores} hear that {leader} leads term {term}, and follow it.",
        { stores, term, leader: storeName(is.leader) },
      ),
  };
}

function win({ storeId, term, region, regionId, votes }: Peer, cluster: Cluster): Fact {
  const tallies = majorities(region, votes);
  const [{ got, stores: voters, half }] = tallies;
  const others = runningPeers(cluster, regionId).flatMap((peer) => (peer.role === Role.LEADER && peer.term < term ? peer.storeId : []));
  const say = (): string => {
    const values = { store: storeName(storeId), term, votes: spell(got.length), total: spell(voters.length) };
    const { count, stores } = subjectOf(others);
    return joinSentences([
      !hasQuorum(tallies) || votes.length < 2
        ? t("{store} now leads term {term}.", values)
        : half === "only"
          ? t("{store} has received {votes} of {total} votes, a majority, so it leads term {term}.", values)
          : t("{store} has a majority of both the old and the new voters, so it leads term {term}.", values),
      count > 0 &&
        tn(
          count,
          "{stores} has not heard of it, and still leads an older term.",
          "{stores} have not heard of it, and still lead older terms.",
          { stores },
        ),
    ]);
  };
  return { phase: "outcome", topic: `win ${storeId}`, say };
}

function stepDown(was: Peer, { storeId, term }: Peer, input: LoggedEvent | undefined): Fact {
  const say = (): string => {
    const values = { store: storeName(storeId), term };
    if (term > was.term) return t("{store} hears of term {term}, which is higher than its own, so it steps down.", values);
    return input?.kind === "ticked"
      ? t("{store} has not heard from a majority for too long, so it steps down.", values)
      : t("{store} steps down.", values);
  };
  return { phase: "step down", topic: `step down ${storeId}`, say };
}
