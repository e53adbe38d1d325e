/** The steps of the answers to "Why?" (model/why), each compared with its event and with what happened around it. */
import { eventSentence } from "../../src/model/words/describe/events";
import { bodyOf, delivered, type Body } from "../../src/model/words/why/past";
import type { Step } from "../../src/model/words/why/answer";
import type { EventKind, LoggedEvent } from "../../src/model/eventLog/loggedEvent";
import { hasQuorum, majorities, votersAll } from "../../src/model/state/members";
import { findPeer, findPeerOn } from "../../src/model/state/regions";
import type { Cluster, Message, Peer } from "../../src/model/state/state";
import { ReadMode } from "../../src/pb/raftcmdpb/v1/raftcmdpb_pb";
import { Role } from "../../src/pb/sessionpb/v1/event_pb";
import { Bug, MessageType } from "../../src/pb/sessionpb/v1/fault_pb";
import { firstWrong, parseStores, sameDelay, sameStores, wrong, type Form } from "./forms";
import type { Truth } from "./situation";
import type { EntryId } from "./storeFacts";

/** An event that the viewer has received, and the state before it. */
export interface Moment {
  readonly event: LoggedEvent;
  readonly before: Cluster;
}

export interface WhyContext {
  readonly truth: Truth;
  readonly step: Step;
  readonly regionId: number;
  /** All steps of the answer. */
  readonly steps: readonly Step[];
  /** The viewer has seen the whole run. */
  readonly startsAtRunStart: boolean;
  /** Everything that the viewer has received since it joined, in order. */
  readonly log: readonly Moment[];
}

const momentOf = ({ log, step }: WhyContext): Moment => log[step.seq - log[0].event.seq];
const earlier = (c: WhyContext): readonly Moment[] => c.log.slice(0, c.step.seq - c.log[0].event.seq);
const number = (store: string) => Number(store.slice(1));
const peerOf = (c: WhyContext, store: string): Peer | undefined => findPeerOn(momentOf(c).before, number(store), c.regionId);

/** The event of the step is of this kind, and of this store. */
function is<K extends EventKind>(c: WhyContext, kind: K, store: string, holds: (body: Body<K>) => boolean = () => true): string | null {
  const { event } = momentOf(c);
  const body = bodyOf(event, kind);
  return firstWrong(wrong(body !== undefined && event.storeId === number(store), `the event is "${eventSentence(event)}"`), wrong(body !== undefined && holds(body), "the event has other content"));
}

function leads(c: WhyContext, store: string, term: string): string | null {
  const peer = peerOf(c, store);
  return wrong(peer?.role === Role.LEADER && String(peer.term) === term, "it does not lead that term");
}

/** The scheduler step in which something happens begins with what causes it. */
function causedBy(c: WhyContext, holds: (e: LoggedEvent) => boolean): string | null {
  const { event } = momentOf(c);
  return wrong(c.log.some((m) => m.event.step === event.step && m.event.seq < event.seq && holds(m.event)), "something else has caused it");
}

function isMajority(c: WhyContext, store: string, voters: string): string | null {
  return wrong(hasQuorum(majorities(peerOf(c, store)!.region, parseStores(voters))), "that is no majority");
}

const votesOf = (c: WhyContext) => (bodyOf(momentOf(c).event, "roleChanged")?.votes ?? []).map((id) => momentOf(c).before.peerStores.get(Number(id)) ?? 0);

/** A store has received nothing of the region from another one for a time. */
function isSilent(c: WhyContext, store: string, from: string, time: string): string | null {
  const { event } = momentOf(c);
  const last = earlier(c).findLast(({ event: e }) => {
    const m = delivered(e);
    return m?.to === number(store) && m.from === number(from) && (m.regionId === c.regionId || m.regionId === 0);
  });
  return firstWrong(wrong(last !== undefined, "it has never heard from it"), sameDelay(time, event.timeMicros, last?.event.timeMicros ?? 0, "it heard from it"));
}

const timerFires = (c: WhyContext) => causedBy(c, (e) => e.kind === "ticked");
const starts = [
  { asks: "asks for pre-votes", check: (c: WhyContext, store: string) => is(c, "roleChanged", store, (b) => b.role === Role.PRE_CANDIDATE) },
  { asks: "asks for votes in term {n}", check: (c: WhyContext, store: string, term: string) => is(c, "roleChanged", store, (b) => b.role === Role.CANDIDATE && String(b.term) === term) },
  {
    asks: "starts an election",
    check: (c: WhyContext, store: string) => firstWrong(is(c, "roleChanged", store, (b) => b.role === Role.PRE_CANDIDATE || b.role === Role.CANDIDATE), wrong(votersAll(peerOf(c, store)!.region).join() === String(number(store)), "there are other voters")),
  },
] as const;

/** Whether a message shows a leader that another store follows it. */
function isAnswer(m: Message | undefined, leader: number, regionId: number, term: string): boolean {
  return m?.to === leader && m.regionId === regionId && String(m.term) === term && (m.type === MessageType.APPEND_RESPONSE || m.type === MessageType.HEARTBEAT_RESPONSE);
}

interface ChangedRefusal {
  readonly reason: string;
  readonly changes: readonly Bug[];
  holds(candidate: EntryId, own: EntryId): boolean;
}

const changedRefusals: readonly ChangedRefusal[] = [
  {
    reason: "the two logs end alike, and the changed rule demands a newer one",
    changes: [Bug.DEMAND_A_NEWER_LOG],
    holds: (candidate, own) => candidate.index === own.index && candidate.term === own.term,
  },
  {
    reason: "the two logs are equally long, and the changed rules demand a longer one",
    changes: [Bug.DEMAND_A_NEWER_LOG, Bug.PREFER_THE_LONGER_LOG],
    holds: (candidate, own) => candidate.index === own.index,
  },
  {
    reason: "its own log is longer, and the changed rule compares only lengths",
    changes: [Bug.PREFER_THE_LONGER_LOG],
    holds: (candidate, own) => candidate.index < own.index,
  },
];

export const whyForms: readonly Form<WhyContext>[] = [
  // Elections.
  {
    form: "{store} has the votes of {stores}, a majority of the {n} voters, and becomes leader of term {n}.",
    check: ([store, voters, count, term], c) =>
      firstWrong(is(c, "roleChanged", store, (b) => b.role === Role.LEADER && String(b.term) === term), sameStores(voters, votesOf(c), "the votes"), isMajority(c, store, voters), wrong(majorities(peerOf(c, store)!.region, [])[0].stores.length === Number(count), "there are others")),
  },
  {
    form: "{store} has the votes of {stores}, a majority of both the old and the new voters, and becomes leader of term {n}.",
    check: ([store, voters, term], c) => firstWrong(is(c, "roleChanged", store, (b) => b.role === Role.LEADER && String(b.term) === term), sameStores(voters, votesOf(c), "the votes"), isMajority(c, store, voters)),
  },
  {
    form: "{store} has the votes of {stores} and becomes leader of term {n}.",
    check: ([store, voters, term], c) => firstWrong(is(c, "roleChanged", store, (b) => b.role === Role.LEADER && String(b.term) === term), sameStores(voters, votesOf(c), "the votes"), wrong(isMajority(c, store, voters) !== null, "that is a majority")),
  },
  {
    form: "{store} is the only voter and becomes leader of term {n}.",
    check: ([store, term], c) => firstWrong(is(c, "roleChanged", store, (b) => b.role === Role.LEADER && String(b.term) === term), wrong(votersAll(peerOf(c, store)!.region).join() === String(number(store)), "there are other voters")),
  },
  {
    form: "{store} has the pre-votes of {stores} and asks for votes in term {n}.",
    check: ([store, voters, term], c) => firstWrong(is(c, "roleChanged", store, (b) => b.role === Role.CANDIDATE && b.roleBefore === Role.PRE_CANDIDATE && String(b.term) === term), sameStores(voters, votesOf(c), "the pre-votes")),
  },
  ...starts.flatMap(({ asks, check }): Form<WhyContext>[] => [
    { form: `{store} has heard nothing from its leader, {store}, for {time}. Its election timer fires, and it ${asks}.`, check: ([store, leader, time, term], c) => firstWrong(check(c, store, term), timerFires(c), isSilent(c, store, leader, time), wrong(peerOf(c, store)?.leader === number(leader), "it has another leader")) },
    { form: `{store} has heard nothing from its leader, {store}. Its election timer fires, and it ${asks}.`, check: ([store, leader, term], c) => firstWrong(check(c, store, term), timerFires(c), wrong(isSilent(c, store, leader, "0 s") === "it has never heard from it", "it has heard from it")) },
    { form: `{store} knows no leader. Its election timer fires, and it ${asks}.`, check: ([store, term], c) => firstWrong(check(c, store, term), timerFires(c), wrong([0, number(store)].includes(peerOf(c, store)!.leader), "it knows one")) },
    { form: `{store}'s election timer is fired manually, and it ${asks}.`, check: ([store, term], c) => firstWrong(check(c, store, term), causedBy(c, (e) => e.kind === "timedOut")) },
    {
      form: `{store} hands its leadership over to {store}, which ${asks} at once.`,
      check: ([from, store, term], c) => firstWrong(check(c, store, term), causedBy(c, (e) => delivered(e)?.type === MessageType.TIMEOUT_NOW && e.message?.from === number(from))),
    },
    { form: `{store} led region {n} when region {n} was split from it, and ${asks} at once.`, check: ([store, parent, child, term], c) => firstWrong(check(c, store, term), wrong(child === String(c.regionId), "another region"), causedBy(c, (e) => String(bodyOf(e, "peerCreated")?.parentRegionId) === parent)) },
  ]),
  {
    form: "{store} asks for votes in term {n}, but does not get a majority in time.",
    check: ([store, term], c) =>
      firstWrong(
        is(c, "roleChanged", store, (b) => b.role === Role.CANDIDATE && String(b.term) === term),
        wrong(!c.log.some(({ event }) => event.seq < (c.steps[c.steps.indexOf(c.step) + 1]?.seq ?? Infinity) && event.storeId === number(store) && event.regionId === c.regionId && bodyOf(event, "roleChanged")?.role === Role.LEADER && String(bodyOf(event, "roleChanged")!.term) === term), "it does"),
      ),
  },
  { form: "The run starts, and no store leads yet.", check: (_, c) => wrong(momentOf(c).event.kind === "runStarted", "it started before") },
  // The end of a leadership.
  {
    form: "{store} receives {store}'s {…} of term {n} and steps down as leader of term {n}.",
    check: ([store, from, , term, termBefore], c) =>
      firstWrong(is(c, "roleChanged", store), leads(c, store, termBefore), wrong(Number(term) > Number(termBefore), "the term is not newer"), causedBy(c, (e) => delivered(e)?.from === number(from) && String(delivered(e)?.term) === term)),
  },
  {
    form: "{store} is no longer a voter of region {n} and steps down as leader of term {n}.",
    check: ([store, , term], c) => firstWrong(is(c, "roleChanged", store), leads(c, store, term), wrong(!votersAll(peerOf(c, store)!.region).includes(number(store)), "it is a voter")),
  },
  {
    form: "{store} has had no answer from a majority of the voters for an election timeout and steps down as leader of term {n}.",
    check([store, term], c) {
      const ticks = earlier(c).filter(({ event }) => event.storeId === number(store) && event.kind === "ticked");
      const from = ticks.at(-1 - Number(momentOf(c).before.config!.raft!.electionTicksMin))?.event.seq ?? Infinity;
      const heard = earlier(c).flatMap(({ event }) => (event.seq > from && isAnswer(delivered(event), number(store), c.regionId, term) ? [event.message!.from] : []));
      return firstWrong(is(c, "roleChanged", store), leads(c, store, term), timerFires(c), wrong(!hasQuorum(majorities(peerOf(c, store)!.region, [number(store), ...heard])), "it has heard from a majority"));
    },
  },
  { form: "{store} steps down as leader of term {n}.", check: ([store, term], c) => firstWrong(is(c, "roleChanged", store, (b) => b.role !== Role.LEADER), leads(c, store, term)) },
  // Why a store is silent.
  ...["{store}, the leader of term {n},", "{store}"].flatMap((who): Form<WhyContext>[] => {
    const leader = (c: WhyContext, store: string, term: string) => (who === "{store}" ? wrong(peerOf(c, store)?.role !== Role.LEADER, "it is the leader") : leads(c, store, term));
    return [
      { form: `${who} crashes.`, check: ([store, term], c) => firstWrong(is(c, "storeCrashed", store), leader(c, store, term)) },
      { form: `${who} stops: {…}.`, check: ([store, term], c) => firstWrong(is(c, "storeStopped", store), leader(c, store, term)) },
      { form: `${who} is paused.`, check: ([store, term], c) => firstWrong(is(c, "storePaused", store), leader(c, store, term)) },
    ];
  }),
  { form: "{store} is removed from region {n}.", check: ([store, region], c) => is(c, "peerDestroyed", store, (b) => String(b.regionId) === region) },
  {
    form: "The network loses {n} messages in a row from {store} to {store}.",
    check([count, from, to], c) {
      const between = c.log.filter(({ event: { message, regionId } }) => message?.from === number(from) && message.to === number(to) && (regionId === c.regionId || regionId === 0));
      const ends = between.filter(({ event: { kind, seq } }) => seq <= c.step.seq && (kind === "messageLost" || kind === "messageDelivered")).slice(-Number(count));
      return wrong(ends.length === Number(count) && ends.every(({ event }) => event.kind === "messageLost"), "one of them has arrived");
    },
  },
  // Refused votes. The rules are Raft's own, applied to the state when the request arrived.
  ...[
    { vote: "vote", request: MessageType.VOTE },
    { vote: "pre-vote", request: MessageType.PRE_VOTE },
  ].flatMap(({ vote, request }): Form<WhyContext>[] => {
    // The last request that the store answered in the term of its response. Its disk may have been busy since.
    const asked = (c: WhyContext, store: string, candidate: string) =>
      earlier(c).findLast(({ event: e, before }) => {
        if (delivered(e)?.type !== request || e.message!.from !== number(candidate) || e.message!.to !== number(store) || e.regionId !== c.regionId) return false;
        // A later request may have been granted while the refusal waited for the disk.
        if (c.truth.facts.ballotsOf(number(store), c.regionId).some(({ step, isGranted }) => step === e.step && isGranted)) return false;
        // A refusal has the voter's term, which a request for a real vote raises to its own.
        const own = findPeerOn(before, number(store), c.regionId)?.term;
        const term = request === MessageType.VOTE ? Math.max(e.message!.term, before.config?.raft?.answerOldTerms ? (own ?? 0) : 0) : own;
        return term === momentOf(c).event.message!.term;
      });
    const refuses = (c: WhyContext, store: string, candidate: string) => is(c, "messageSent", store, (b) => b.message!.reject && Number(b.message!.toStore) === number(candidate));
    const peerThen = (c: WhyContext, store: string, candidate: string) => findPeer(asked(c, store, candidate)?.before.stores.find((s) => s.id === number(store)), c.regionId);
    const ballotOf = (c: WhyContext, store: string, candidate: string) => {
      const step = asked(c, store, candidate)?.event.step;
      return c.truth.facts.ballotsOf(number(store), c.regionId).findLast((ballot) => ballot.step === step && ballot.candidate === number(candidate));
    };
    const voteIn = (c: WhyContext, store: string, candidate: string, term: string) => {
      const peer = peerThen(c, store, candidate);
      return String(peer?.term) === term ? peer!.vote : 0;
    };
    return [
      {
        form: `{store} refuses its ${vote} to {store}: it is already in term {n}, and {store} asks for term {n}.`,
        check: ([store, candidate, term, , wanted], c) =>
          firstWrong(refuses(c, store, candidate), wrong(String(peerThen(c, store, candidate)?.term) === term && Number(term) > Number(wanted), "it is in another term"), wrong(String(asked(c, store, candidate)?.event.message?.term) === wanted, "it asks for another term")),
      },
      { form: `{store} refuses its ${vote} to {store}: in term {n}, it has already voted for itself.`, check: ([store, candidate, term], c) => firstWrong(refuses(c, store, candidate), wrong(voteIn(c, store, candidate, term) === number(store), "it has not")) },
      { form: `{store} refuses its ${vote} to {store}: in term {n}, it has already voted for {store}.`, check: ([store, candidate, term, other], c) => firstWrong(refuses(c, store, candidate), wrong(voteIn(c, store, candidate, term) === number(other), "it has not")) },
      {
        form: `{store} refuses its ${vote} to {store}: {store} already leads term {n}.`,
        check: ([store, candidate, leader, term], c) => firstWrong(refuses(c, store, candidate), wrong(peerThen(c, store, candidate)?.leader === number(leader) && String(peerThen(c, store, candidate)?.term) === term, "it does not")),
      },
      {
        form: `{store} refuses its ${vote} to {store}, whose log is behind: it ends at entry {n} of term {n}, and that of {store} at entry {n} of term {n}.`,
        check([store, candidate, index, term, , ownIndex, ownTerm], c) {
          const request = asked(c, store, candidate)?.event.message;
          const own = ballotOf(c, store, candidate)?.voterLog;
          const ends = [request?.index, request?.logTerm, own?.index, own?.term];
          return firstWrong(refuses(c, store, candidate), wrong(ends.join() === [index, term, ownIndex, ownTerm].join(), `the logs end at ${ends.join()}`), wrong(Number(term) < Number(ownTerm) || (term === ownTerm && Number(index) < Number(ownIndex)), "it is not behind"));
        },
      },
      ...changedRefusals.map(({ reason, changes, holds }): Form<WhyContext> => ({
        form: `{store} refuses its ${vote} to {store}: ${reason}.`,
        check([store, candidate], c) {
          const ballot = ballotOf(c, store, candidate);
          return firstWrong(
            refuses(c, store, candidate),
            wrong(changes.every((change) => c.truth.follows(change)), "that rule is not changed"),
            wrong(ballot !== undefined && holds(ballot.candidateLog, ballot.voterLog), `raft has decided ${JSON.stringify(ballot)}`),
          );
        },
      })),
      {
        form: `{store} refuses its ${vote} to {store}.`,
        check([store, candidate], c) {
          // While its disk is busy, a store may have entries that the viewer does not know of.
          const isBusy = asked(c, store, candidate)?.before.stores.some((s) => s.id === number(store) && s.writes.length > 0);
          return firstWrong(refuses(c, store, candidate), wrong(isBusy !== false, "the reason is known"));
        },
      },
    ];
  }),
  // Logs.
  ...["entry {n} of term {n}", "entries {n} to {n}"].map((what): Form<WhyContext> => ({
    form: `{store} replaces ${what} with what {store}, the leader of term {n}, has sent.`,
    check([store, index, termOrLast, leader, term], c) {
      const peer = peerOf(c, store);
      const first = peer?.entries.find((e) => String(e.index) === index);
      const part = bodyOf(momentOf(c).event, "writeStarted")?.peers.find((p) => Number(p.regionId) === c.regionId);
      return firstWrong(
        wrong(part !== undefined && String(part.firstIndex) === index && Number(part.entries[0].term) !== first?.term, "it does not replace that entry"),
        wrong(termOrLast === String(what.startsWith("entry") ? first?.term : peer?.lastIndex), "other entries"),
        wrong(earlier(c).some(({ event: e }) => delivered(e)?.from === number(leader) && e.message!.to === number(store) && String(e.message!.term) === term && e.message!.type === MessageType.APPEND), "it has sent nothing"),
        wrong(c.log.some(({ before }) => before.stores.some((s) => s.id === number(leader) && findPeer(s, c.regionId)?.role === Role.LEADER && String(findPeer(s, c.regionId)!.term) === term)) || !c.startsAtRunStart, "it does not lead that term"),
      );
    },
  })),
  // Clients.
  ...[
    { how: "{store} still trusts its lease and asks nobody", modes: [ReadMode.LEASE] },
    { how: "The command allows a stale read, so {store} asks nobody", modes: [ReadMode.STALE] },
    { how: "{store} asks no quorum whether it still leads", modes: [ReadMode.STALE] },
    { how: "{store} has confirmed that it leads, but lacks an acknowledged write", modes: [ReadMode.READ_INDEX, ReadMode.LOG] },
  ].map(({ how, modes }): Form<WhyContext> => ({
    form: `${how}. It has applied entry {n}, but the newest value is in entry {n}.`,
    check([, applied, newest], c) {
      const header = bodyOf(momentOf(c).event, "operationEnded")?.response?.header;
      const known = c.log.some(({ event: e }) => e.regionId === c.regionId && String(bodyOf(e, "applied")?.index) === newest) || !c.startsAtRunStart;
      return firstWrong(wrong(header !== undefined && modes.includes(header.readMode) && String(header.index) === applied, "it was read in another way"), wrong(Number(newest) > Number(applied) && known, "there is no newer value"));
    },
  })),
  {
    form: "{store} commits its first entry of term {n}. Before that, a leader serves no reads.",
    check([store, term], c) {
      const peer = peerOf(c, store);
      const first = peer?.entries.find((e) => String(e.term) === term)?.index ?? 0;
      return firstWrong(leads(c, store, term), is(c, "committed", store, (b) => Number(b.index) >= first), wrong(peer!.commit < first, "it had committed one"));
    },
  },
  {
    form: "{store} leads term {n}, and no client sends a command.",
    check: ([store, term], c) => firstWrong(leads(c, store, term), wrong(!c.log.some(({ event: e }) => e.seq > c.step.seq && e.seq < c.steps.at(-1)!.seq && e.kind === "operationStarted"), "a client does")),
  },
];
