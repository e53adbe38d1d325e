/** What the stage says that the last step has changed at a store. The evidence is the store's states, and what its raft has logged. */
import type { LoggedEvent } from "../../src/model/eventLog/eventLog";
import type { Reaction } from "../../src/model/eventLog/reaction";
import { findEntry, findPeerOn } from "../../src/model/state/regions";
import type { Cluster, Message, Peer } from "../../src/model/state/state";
import { PeerRole } from "../../src/pb/metapb/v1/metapb_pb";
import { Role } from "../../src/pb/sessionpb/v1/event_pb";
import { MessageType } from "../../src/pb/sessionpb/v1/fault_pb";
import { wrong, type Form } from "./forms";
import type { RaftLine, Truth } from "./situation";
import { isCandidateBehind, type Ballot } from "./storeFacts";
import type { Moment } from "./whyClaims";

export interface Evidence {
  readonly log: readonly Moment[];
  readonly raftLines: readonly RaftLine[];
  readonly truth: Truth;
}

/** The test gets the placeholders as numbers, where "S3" is 3, and as text. */
export function claim<Context>(
  form: string,
  holds: (numbers: readonly number[], context: Context, args: readonly string[]) => unknown,
): Form<Context> {
  const numberOf = (arg: string): number => Number(arg.replace(/^S/, ""));
  return { form, check: (args, context) => wrong(Boolean(holds(args.map(numberOf), context, args)), "that is not so") };
}

/** step: 0 for any. */
export function hasLogged({ raftLines }: Evidence, storeId: number, regionId: number, pattern: string, step = 0): boolean {
  const wanted = new RegExp(pattern);
  return raftLines.some(
    (line) => line.store === storeId && line.region === regionId && (step === 0 || line.step === step) && wanted.test(line.text),
  );
}

export class EffectContext {
  readonly evidence: Evidence;
  readonly storeId: number;
  readonly regionId: number;
  /** The message that the stage names as the cause. */
  readonly message: Message | undefined;
  readonly before: Cluster;
  readonly now: Cluster;
  /** From the input on. */
  readonly #since: readonly Moment[];

  constructor(evidence: Evidence, { storeId, message, before }: Reaction, now: Cluster, regionId: number) {
    const first = evidence.log[0].event.seq;
    this.evidence = evidence;
    this.storeId = storeId;
    this.regionId = regionId;
    this.message = message;
    this.before = before;
    this.now = now;
    this.#since = evidence.log.slice(before.seq + 1 - first, now.seq + 1 - first);
  }

  /** The step of the simulation in which the store has got the input. */
  get step(): number {
    return this.#since[0].event.step;
  }

  get was(): Peer | undefined {
    return findPeerOn(this.before, this.storeId, this.regionId);
  }

  get ballot(): Ballot | undefined {
    const ballots = this.evidence.truth.facts.ballotsOf(this.storeId, this.regionId);
    return ballots.find(({ step, candidate }) => step === this.step && candidate === this.message?.from);
  }

  logged(pattern: string): boolean {
    return hasLogged(this.evidence, this.storeId, this.regionId, pattern, this.step);
  }

  /** Reports whether the store has had an event since the input. The test gets its peer before and after that. */
  had(kind: LoggedEvent["kind"], test: (was: Peer, is: Peer, event: LoggedEvent) => unknown = () => true): boolean {
    return this.#since.some(({ event, before }, at) => {
      const [was, is] = [before, this.#since.at(at + 1)?.before ?? this.now].map((state) =>
        findPeerOn(state, this.storeId, this.regionId)!,
      );
      return event.kind === kind && event.storeId === this.storeId && test(was, is, event);
    });
  }

  sent(test: (message: Message) => boolean): boolean {
    return this.had("messageSent", (_was, _is, { message }) => message!.regionId === this.regionId && test(message!));
  }

  /** In the step of the input, which is therefore the cause. */
  changedRole(test: (was: Peer, is: Peer) => boolean): boolean {
    return this.had("roleChanged", (was, is, { step }) => step === this.step && test(was, is));
  }
}

const effect = claim<EffectContext>;

/** "{entries}" is "#3" or "#3–5". */
function ofEntries(form: string, holds: (first: number, last: number, context: EffectContext) => unknown): Form<EffectContext>[] {
  return [
    effect(form.replace("{entries}", "#{n}"), ([index], c) => holds(index, index, c)),
    effect(form.replace("{entries}", "#{n}–{n}"), ([first, last], c) => holds(first, last, c)),
  ];
}

const countCuts = ({ config }: Cluster): number => config!.links.filter(({ cut }) => cut).length;
const isAnswer = ({ message }: EffectContext, type: MessageType, from: number): boolean =>
  message?.type === type && message.from === from && !message.reject;
const matchOfSender = ({ was, message }: EffectContext): number =>
  was?.progress.find(({ storeId }) => storeId === message?.from)?.match ?? 0;
const isSenderLearner = ({ was, message }: EffectContext): boolean =>
  was!.region.members.every(({ storeId, role }) => storeId !== message?.from || role === PeerRole.LEARNER);
const isNewMatch = ([store, index]: readonly number[], c: EffectContext): boolean =>
  isAnswer(c, MessageType.APPEND_RESPONSE, store) &&
  c.message!.index === index &&
  matchOfSender(c) < index &&
  !c.logged("ignored a MsgAppResp");

/** A follower's entries come with the message. */
function wasBrought(first: number, last: number, { message }: EffectContext, is: Peer): boolean {
  if (!message || is.role === Role.LEADER) return true;
  const term = findEntry(is, last)?.term ?? is.snapshotTerm;
  return message.index < first && message.entryTerms[last - message.index - 1] === term;
}

const electionForms = [
  effect("times out", (_, c) => !c.message && (c.had("ticked") || c.had("timedOut")) && c.logged("is starting a new election")),
  effect("asks for pre-votes", (_, c) => c.logged("became pre-candidate")),
  effect("starts term {n}", ([term], c) => c.logged(`became candidate at term ${term}$`)),
  effect("wins term {n}", ([term], c) => c.logged(`became leader at term ${term}$`)),
  effect("enters term {n}", ([term], c) => c.changedRole((was, is) => was.term < term && is.term === term)),
  effect("gives up", (_, c) =>
    c.changedRole((was, is) => [Role.CANDIDATE, Role.PRE_CANDIDATE].includes(was.role) && is.role === Role.FOLLOWER),
  ),
  effect("steps down", (_, c) => c.changedRole((was, is) => was.role === Role.LEADER && is.role !== Role.LEADER)),
  effect("votes for {store}", ([store], c) => c.changedRole((_, is) => is.vote === store) && (!c.message || c.ballot?.isGranted)),
  effect("would vote for {store}", ([store], { ballot }) => ballot?.isGranted && ballot.isPreVote && ballot.candidate === store),
  effect("follows {store}", ([store], c) => c.was?.leader === store || c.changedRole((_, is) => is.leader === store)),
  effect("counts {store}’s vote", ([store], c) => isAnswer(c, MessageType.VOTE_RESPONSE, store) && c.logged("received MsgVoteResp from")),
  effect(
    "counts {store}’s pre-vote",
    ([store], c) => isAnswer(c, MessageType.PRE_VOTE_RESPONSE, store) && c.logged("received MsgPreVoteResp from"),
  ),
  effect("no longer needs it", (_, c) => !c.logged("received Msg(Pre)?VoteResp from")),
  effect("gains no vote", (_, { message }) => message?.reject),
];

const refusalForms = [
  effect("refuses", (_, c) => c.logged("rejected Msg") || (c.message!.term < c.was!.term && c.sent(({ to }) => to === c.message!.from))),
  effect("ignores it", (_, c) => c.logged("ignored")),
  effect("its own log is newer", (_, { ballot }) => ballot && isCandidateBehind(ballot)),
  effect("changed rule", (_, { ballot }) => ballot && !ballot.isGranted && !isCandidateBehind(ballot)),
  effect("it is term {n}", ([term], { was, message }) => was!.term === term && message!.term < term),
  effect("voted for {store}", ([store], { was, message }) => was!.vote === store && was!.term === message!.term),
  effect("{store} has no #{n}", ([store, index], c) => store === c.storeId && c.logged(`logterm: 0, index: ${index}] rejected MsgApp`)),
  effect("{store} has #{n} term {n}", ([store, index, term], c) => {
    const position = `logterm: ${term}, index: ${index}]`;
    return store === c.storeId
      ? c.logged(`${position} rejected MsgApp`)
      : store === c.message!.from && c.logged(`rejected MsgApp .${position}`);
  }),
];

const replicationForms = [
  ...ofEntries("adds {entries} to its log", (first, last, c) =>
    c.had("writeStarted", (_, is) => is.lastIndex === last && wasBrought(first, last, c, is)),
  ),
  ...ofEntries("stores {entries} on disk", (_, last, c) => c.had("synced", (was, is) => was.syncedIndex < last && is.syncedIndex >= last)),
  ...ofEntries("drops its old {entries}", (first, last, c) =>
    c.had("writeStarted", (was, is) => was.lastIndex === last && findEntry(was, first)?.term !== findEntry(is, first)?.term),
  ),
  ...ofEntries("commits {entries}", (first, last, c) => {
    const couldTell = !c.message || (c.message.type === MessageType.APPEND_RESPONSE ? c.message.index : c.message.commit) >= last;
    return couldTell && c.had("committed", (was, is) => was.commit + 1 === first && is.commit === last);
  }),
  ...ofEntries("applies {entries}", (first, last, c) => [first, last].every((index) => c.had("applied", (_, is) => is.applied === index))),
  effect("counts {store} for #{n}", (numbers, c) => isNewMatch(numbers, c) && !isSenderLearner(c)),
  effect("sees that {store} has #{n}", isNewMatch),
  effect("already committed", (_, { was, message }) => was!.commit >= message!.index),
  effect("a learner does not count", (_, c) => isSenderLearner(c)),
  effect("knew that already", (_, c) => {
    const { from, to, index, regionId } = c.message!;
    const toldSo = ({ event: { kind, seq, message: m } }: Moment): boolean =>
      kind === "messageDelivered" &&
      seq <= c.before.seq &&
      m?.from === from &&
      m.to === to &&
      m.regionId === regionId &&
      m.index >= index &&
      !m.reject;
    return matchOfSender(c) >= index || c.evidence.log.some(toldSo);
  }),
  effect("does not count it", (_, c) => c.was!.role !== Role.LEADER || c.message!.term !== c.was!.term || isSenderLearner(c)),
  effect("retries from #{n}", ([index], c) => c.message?.reject && c.sent((m) => m.to === c.message!.from && m.index + 1 === index)),
  effect("resets its timer", (_, c) => c.had("messageDelivered", (_, is) => is.timer.elapsedTicks === 0)),
  effect("confirms that {store} leads", ([store], c) => c.message?.from === store && c.sent((m) => m.to === store && m.readContext)),
  effect(
    "sees that {store} still follows",
    ([store], c) => isAnswer(c, MessageType.HEARTBEAT_RESPONSE, store) && !c.logged("(higher|lower) term"),
  ),
  effect("answers the client", (_, c) => c.had("operationEnded")),
  effect("sends a snapshot", (_, c) => c.had("snapshotProgress")),
  effect("installs the snapshot", (_, c) => c.had("snapshotRestored")),
  effect("compacts up to #{n}", ([index], c) => c.had("logCompacted", (_, is) => is.firstIndex === index + 1)),
  effect("changes the members", (_, c) =>
    c.had("regionChanged", (was, is) => JSON.stringify(was.region.members) !== JSON.stringify(is.region.members)),
  ),
];

const faultForms = [
  effect("crashes", (_, c) => c.had("storeCrashed")),
  effect("starts", (_, c) => c.had("storeStarted")),
  effect("pauses", (_, c) => c.had("storePaused")),
  effect("resumes", (_, c) => c.had("storeResumed")),
  effect("links are cut", (_, c) => c.had("settingsChanged") && countCuts(c.now) > 0),
  effect("links are repaired", (_, c) => countCuts(c.now) < countCuts(c.before)),
];

export const effectForms = [...electionForms, ...refusalForms, ...replicationForms, ...faultForms];
