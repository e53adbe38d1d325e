/** The captions of Present, the votes on the stage, and the elections that the page says have no winner. */
import { shownVote } from "../../src/model/decisions/election";
import { formatBytes } from "../../src/model/state/bytes";
import { eventSentence } from "../../src/model/words/describe/events";
import { linkState } from "../../src/model/state/linkState";
import { hasQuorum, isJoint, majorities, quorum, voters, votersAll } from "../../src/model/state/members";
import { findEntry, findPeerOn, listPeers } from "../../src/model/state/regions";
import { formatRequest } from "../../src/model/state/requests";
import type { Cluster, Operation, Peer } from "../../src/model/state/state";
import { EntryType, Role } from "../../src/pb/sessionpb/v1/event_pb";
import { Bug, MessageType } from "../../src/pb/sessionpb/v1/fault_pb";
import { count, each, forms, hasNamed, id, needsAll, type CaptionContext, type Claim, type Test } from "./captionContext";
import { parseStores } from "./forms";
import { lossForms, replyForms } from "./messageCaptionClaims";
import type { Truth } from "./situation";
import type { Note } from "./stateClaims";
import { hasVotedForOther, isCandidateBehind, type Ballot } from "./storeFacts";
import type { Moment as Logged } from "./whyClaims";

const stands: Test = ({ is }, [term]) => is.role === Role.CANDIDATE && is.term === Number(term);
const leads: Test = ({ is, was }, args) => is.role === Role.LEADER && was.role !== Role.LEADER && is.term === Number(args.at(-1));
const stepsDown: Test = ({ is, was }) => was.role === Role.LEADER && is.role !== Role.LEADER;
const timedOut: Test = ({ event }, _, c) =>
  c.has(({ event: e }) => e.step === event.step && e.storeId === event.storeId && /ticked|timedOut/.test(e.kind));
/** The store's raft has answered the candidate in the second placeholder, in the step of the event. */
const answers =
  (isGranted: boolean, test: (ballot: Ballot, args: readonly string[]) => boolean): Test =>
  ({ event }, [candidate, ...args], c) =>
    c.truth.facts
      .ballotsOf(event.storeId, c.regionId)
      .filter((ballot) => ballot.step === event.step && ballot.candidate === id(candidate) && !ballot.isPreVote)
      .some((ballot) => ballot.isGranted === isGranted && test(ballot, args));

const voteResponses = [MessageType.VOTE_RESPONSE, MessageType.PRE_VOTE_RESPONSE];

/** A store's raft has answered a candidate in a step of the moment, or earlier if the moment has the reply, which waits for the disk. */
function hasBallot(store: number, candidate: number, isGranted: boolean, test: (ballot: Ballot) => boolean, c: CaptionContext): boolean {
  const ballots = c.truth.facts
    .ballotsOf(store, c.regionId)
    .filter((ballot) => ballot.candidate === candidate && ballot.isGranted === isGranted);
  return c.has(({ event: { storeId, kind, step, message: m } }) => {
    if (storeId !== store) return false;
    if (kind === "roleChanged") return ballots.some((ballot) => ballot.step === step && test(ballot));
    const isReply = kind === "messageSent" && m?.to === candidate && m.reject !== isGranted && voteResponses.includes(m.type);
    if (!isReply) return false;
    const isPreVote = m.type === MessageType.PRE_VOTE_RESPONSE;
    const latest = ballots.findLast((ballot) => ballot.step <= step && ballot.isPreVote === isPreVote);
    return latest && test(latest);
  });
}

/** The placeholders begin with the voters and the candidate. */
function ballotForms(text: string, isGranted: boolean, test: (ballot: Ballot, args: readonly string[]) => boolean): Claim[] {
  return forms(text, ([stores, candidate, ...args], c) =>
    parseStores(stores).every((store) => hasBallot(store, id(candidate), isGranted, (ballot) => test(ballot, args), c)),
  );
}

const isFirstVote = (ballot: Ballot): boolean => !ballot.earlierVotes;
const all =
  (...tests: Test[]): Test =>
  (...given) =>
    tests.every((test) => test(...given));

/** The stores whose votes have been delivered to a candidate, or that it had when the viewer joined. */
function received(peer: Peer, context: CaptionContext): number[] {
  const sawAll = context.has(({ event, was }) => event.storeId === peer.storeId && was && was.term < peer.term, Infinity);
  const hasSent = (from: number): boolean =>
    context.has(
      ({ event: { kind, message: m } }) =>
        kind === "messageDelivered" &&
        m?.type === MessageType.VOTE_RESPONSE &&
        !m.reject &&
        m.from === from &&
        m.to === peer.storeId &&
        m.term === peer.term,
      Infinity,
    );
  return voters(peer.region).filter((voter) => voter === peer.storeId || (sawAll ? hasSent(voter) : peer.votes.includes(voter)));
}

/** Each of the stores was a candidate that passes the test when an election was said to have failed. */
const failed =
  (test: (peer: Peer, args: readonly string[], context: CaptionContext) => boolean) =>
  ([stores, ...args]: readonly string[], c: CaptionContext): boolean =>
    c.has(
      ({ event, after }) =>
        event.context.failedElection &&
        parseStores(stores).every((store) => c.peer(store, after)?.role === Role.CANDIDATE && test(c.peer(store, after)!, args, c)),
    );
const tally = failed(
  (peer, [got, needed], c) => received(peer, c).length === count(got) && quorum(voters(peer.region).length) === count(needed),
);
/** A term also counts as leaderless if its leader has crashed before anybody heard from it. */
function leaderless([term]: readonly string[], c: CaptionContext): boolean {
  const leads = (peer: Peer | undefined): boolean => peer?.role === Role.LEADER && peer.term === Number(term);
  if (!c.has(({ is }) => leads(is), Infinity)) return true;
  const wasHeard = c.has(({ is }) => is?.term === Number(term) && is.leader > 0 && !leads(is), Infinity);
  return !wasHeard && c.has(({ event, was }) => event.kind === "storeCrashed" && leads(was), Infinity);
}

const electionForms = [
  each(
    "{stores} time[s|] out, and first ask[s|] whether [it|they] could win an election.",
    "roleChanged",
    all(timedOut, ({ is }) => is.role === Role.PRE_CANDIDATE),
  ),
  each("{stores} ask[s|] whether [it|they] could win an election.", "roleChanged", ({ is }) => is.role === Role.PRE_CANDIDATE),
  each("{stores} ask[s|] for votes in term {n}.", "roleChanged", stands),
  each(
    "{stores} ask[s|] for votes in term {n}, too late: a majority has already voted for {store} in that term.",
    "roleChanged",
    all(stands, ({ is, after }, [, winner]) =>
      hasQuorum(
        majorities(
          is.region,
          listPeers(after, is.regionId).flatMap((p) => (p.term === is.term && p.vote === id(winner) ? p.storeId : [])),
        ),
      ),
    ),
  ),
  each(
    "A majority would vote for {stores}, so [it starts|they start] term {n} and ask[s|] for real votes.",
    "roleChanged",
    all(stands, ({ was }) => was.role === Role.PRE_CANDIDATE),
  ),
  each(
    "{store}'s election timer runs out, so it starts term {n}, votes for itself and asks the others.",
    "roleChanged",
    all(stands, timedOut),
  ),
  each(
    "Election timers are random, and {store}'s runs out first: it starts term {n}, votes for itself and asks the others.",
    "roleChanged",
    all(stands, timedOut),
  ),
  each("The election timers of {stores} run out together, so they each ask for votes in term {n}.", "roleChanged", all(stands, timedOut)),
  ballotForms("{stores} [has a newer log|have newer logs] than {store}, and refuse[s|].", false, isCandidateBehind),
  ballotForms("{stores} repl[ies|y] that [it|they] would vote for {store}.", true, ({ isPreVote }) => isPreVote),
  ballotForms(
    "{stores} refuse[s|] {store}: [it has|they have] already voted in term {n}.",
    false,
    (ballot, [term]) => ballot.term === Number(term) && hasVotedForOther(ballot),
  ),
  each(
    "{stores} refuse[s|] to vote for {store}.",
    "messageSent",
    ({ event: { message: m } }, [candidate]) => m?.reject && m.to === id(candidate) && voteResponses.includes(m.type),
  ),
  each(
    "{stores} ignore[s|] {store}: [it has|they have] recently heard from a leader.",
    "messageDelivered",
    ({ event, was }, [candidate], c) => {
      const isAsked = event.message?.type === MessageType.PRE_VOTE && event.message.from === id(candidate);
      const ballots = c.truth.facts.ballotsOf(event.storeId, c.regionId);
      return isAsked && was.leader > 0 && !ballots.some((ballot) => ballot.step === event.step && ballot.candidate === id(candidate));
    },
  ),
  each(
    "{stores} hear[s|] that {store} leads term {n}, and follow[s|] it.",
    "roleChanged",
    ({ is }, [leader, term]) => is.leader === id(leader) && is.term === Number(term),
  ),
  each(
    "{stores} hear[s|] from {store} first, and vote[s|] for it.",
    "roleChanged",
    all(answers(true, isFirstVote), ({ is, was }) => was.term < is.term),
  ),
  each(
    "{stores} vote[s|] for {store}, whose last entry (term {n}) is newer than [its own|theirs].",
    "roleChanged",
    answers(true, ({ candidateLog, voterLog }, [term]) => candidateLog.term === Number(term) && voterLog.term < Number(term)),
  ),
  each(
    "{stores} vote[s|] for {store}: [it has|they have] not voted in term {n} yet, and {store}'s log is not behind.",
    "roleChanged",
    answers(true, (ballot, [term]) => ballot.term === Number(term) && isFirstVote(ballot) && !isCandidateBehind(ballot)),
  ),
  each(
    "{stores} vote[s|] for {store} in term {n}.",
    "roleChanged",
    answers(true, (ballot, [term]) => ballot.term === Number(term)),
  ),
  each(
    "{stores} vote[s|] a second time in term {n}, for {store}: the changed rule has made [it|them] forget [its first vote|their first votes].",
    "roleChanged",
    (happening, [term, candidate], c) => answers(true, hasVotedForOther)(happening, [candidate], c) && happening.is.term === Number(term),
  ),
  each("{stores} vote[s|] for {store}, whose log is behind.", "roleChanged", answers(true, isCandidateBehind)),
  forms("Only the changed rule allows that.", (_, c) => c.truth.hasChangedRule),
  forms("{store}'s log is not behind, but the changed rule makes {stores} refuse.", ([candidate, stores], c) => {
    const refuses = (ballot: Ballot): boolean => !isCandidateBehind(ballot) && !hasVotedForOther(ballot);
    return parseStores(stores).every((store) => hasBallot(store, id(candidate), false, refuses, c));
  }),
  each("{store} now leads term {n}.", "roleChanged", leads),
  each(
    "{store} has received {…} of {…} votes, a majority, so it leads term {n}.",
    "roleChanged",
    all(
      leads,
      ({ is }, [got, total], c) =>
        received(is, c).length >= count(got) && voters(is.region).length === count(total) && 2 * count(got) > count(total),
    ),
  ),
  each(
    "{store} has a majority of both the old and the new voters, so it leads term {n}.",
    "roleChanged",
    all(leads, ({ is }) => isJoint(is.region)),
  ),
  forms("{stores} [has|have] not heard of it, and still [leads an older term|lead older terms].", ([stores], c) =>
    parseStores(stores).every((store) => c.peer(store)?.role === Role.LEADER),
  ),
  each(
    "{store} hears of term {n}, which is higher than its own, so it steps down.",
    "roleChanged",
    all(stepsDown, ({ is, was }, [term]) => is.term === Number(term) && was.term < is.term),
  ),
  each(
    "{store} has not heard from a majority for too long, so it steps down.",
    "roleChanged",
    all(stepsDown, timedOut, ({ before }) => before.config?.raft?.checkQuorum),
  ),
  each(
    "{store} hears that it could not win, so it starts no election.",
    "roleChanged",
    ({ is, was }) => was.role === Role.PRE_CANDIDATE && is.role === Role.FOLLOWER,
  ),
  each("{store} steps down.", "roleChanged", stepsDown),
  forms("{store} has {…} vote[|s], and needs {…}.", tally),
  forms("{stores} have {…} vote[|s] each, and need {…}.", tally),
  forms(
    "{stores} [has|each have] too few votes.",
    failed(({ region, votes }) => !hasQuorum(majorities(region, votes))),
  ),
  forms("[Nobody leads term {n}|No candidate is left in term {n}, and nobody leads it].", leaderless),
];

/** A test of a leader that has just committed an entry, and of the stores that have the entry on disk. */
type CommitTest = (leader: Peer, disks: readonly number[]) => boolean;

const isOnMajority: CommitTest = ({ region }, disks) => hasQuorum(majorities(region, disks));
const isOnAll: CommitTest = ({ region }, disks) => votersAll(region).every((voter) => disks.includes(voter));

/** store: "" if the sentence does not name the leader. */
const commits = (entry: string, store: string, c: CaptionContext, test: CommitTest = () => true): boolean =>
  c.has(
    ({ event, is, after }) =>
      event.kind === "committed" &&
      (store === "" || event.storeId === id(store)) &&
      is?.role === Role.LEADER &&
      is.commit === parseInt(entry) &&
      hasNamed(is, entry, c) &&
      c.isNamedCommitted() &&
      test(is, c.disks(is.commit, c.named.term, after)),
    Infinity,
  );
/** The voters are those that any store counts. */
const isOn = ([disks, total]: readonly string[], c: CaptionContext): boolean =>
  listPeers(c.end, c.regionId).some(
    ({ region }) =>
      voters(region).length === count(total) &&
      c.disks(c.named.index, c.named.term).filter((store) => voters(region).includes(store)).length === count(disks),
  );
const ended = (c: CaptionContext, test: (sentence: string) => boolean): boolean =>
  c.has(({ event }) => event.kind === "operationEnded" && event.group === "client" && test(eventSentence(event)));
const hasEntryOf = ({ entries }: Peer, term: number): boolean => entries.some((entry) => entry.term === term);
const copiesNeeded = (total: string, c: CaptionContext): number => (needsAll(c) ? count(total) : quorum(count(total)));
const uncut = (text: string): string => text.replace(/…$/, "");
const isAnswer = ([command, answer]: readonly string[], c: CaptionContext): boolean =>
  ended(c, (said) => said.includes(uncut(command)) && said.includes(uncut(answer.slice(0, -1))));
const isOpenAt = ({ anyStore, response, toStore, request }: Operation, store: string, command: string): boolean =>
  anyStore && !response && toStore === id(store) && formatRequest(request).startsWith(uncut(command));
const hasBeenAt = (operation: Operation, store: string, c: CaptionContext): boolean =>
  c.has(({ before }) => before.operations.some((o) => o.id === operation.id && o.toStore === id(store)), Infinity);

const replicationForms = [
  each(
    "{store} begins its term with an empty entry.",
    "writeStarted",
    ({ is, was }) => is.role === Role.LEADER && !hasEntryOf(was, is.term) && hasEntryOf(is, is.term),
  ),
  each(
    "{store} leads, so it adds entr[y|ies] {…} to its log.",
    "writeStarted",
    ({ is, was }, [name]) => is.role === Role.LEADER && was.lastIndex < parseInt(name) && is.lastIndex >= parseInt(name),
  ),
  each(
    "{stores} cop[ies|y] entry {…} from the leader.",
    "synced",
    ({ is }, [name], c) => hasNamed(is, name, c) && is.syncedIndex >= parseInt(name),
  ),
  forms(
    "It is on {…} of {…} disks, and needs {…}.",
    (args, c) => isOn(args, c) && count(args[2]) === copiesNeeded(args[1], c) && count(args[0]) < count(args[2]),
  ),
  forms(
    "It is on {…} of {…} disks, but from an older term, so that does not commit it.",
    (args, c) => !c.truth.follows(Bug.COMMIT_OLDER_TERMS) && isOn(args, c) && c.named.term < c.peer(c.named.storeId)!.term,
  ),
  forms(
    "It is on {…} of {…} disks, and the leader waits to hear so.",
    (args, c) =>
      isOn(args, c) &&
      count(args[0]) >= copiesNeeded(args[1], c) &&
      listPeers(c.end, c.regionId).some((p) => p.role === Role.LEADER && p.commit < c.named.index),
  ),
  each(
    "{stores} lose[s|] entry {…}: where logs differ, the leader's wins.",
    "writeStarted",
    ({ is, was }, [name], c) => hasNamed(was, name, c) && findEntry(is, c.named.index)?.term !== c.named.term,
    Infinity,
  ),
  each(
    "{stores} differ[s|] from the leader at entry {n}, and replace[s|] [its log|their logs] from there.",
    "writeStarted",
    ({ is, was }, [index]) => findEntry(was, Number(index)) && findEntry(is, Number(index))?.term !== findEntry(was, Number(index))!.term,
    Infinity,
  ),
  each("{stores} cop[ies|y] what [it lacks|they lack] from the leader.", "synced", ({ is, was }) => is.syncedIndex > was.syncedIndex),
  forms("The empty entry {n}, from term {n}, comes with it.", ([index, term], c) => {
    const entry = findEntry(c.peer(c.named.storeId), Number(index));
    return entry?.type === EntryType.EMPTY && entry.term === Number(term) && entry.index > c.named.index;
  }),
  each(
    "{stores} also hear[s|] that the entries up to {n} are committed, and appl[ies|y] them.",
    "applied",
    ({ is }, [index]) => is.applied === Number(index) && is.commit >= is.applied,
    Infinity,
  ),
  forms("The same command was sent again, and the leader has it as entry {n}.", ([index], c) =>
    c.has(({ event, is, was }) => {
      const lost = event.kind === "writeStarted" && event.storeId === c.named.storeId && findEntry(was, c.named.index);
      return lost && lost.term === c.named.term && findEntry(is, Number(index))?.description === lost.description;
    }, Infinity),
  ),
  forms("The client has no result from {store}, so it sends “{…}” again, to {store}.", ([tried, command, store], c) =>
    c.has(({ after }) => after.operations.some((o) => isOpenAt(o, store, command) && hasBeenAt(o, tried, c))),
  ),
  forms("The key is now in region {n}, so the client sends “{…}” again, to {store}.", ([region, command, store], c) =>
    c.has(({ after }) => after.operations.some((o) => isOpenAt(o, store, command) && o.request.header?.regionId === BigInt(region))),
  ),
  forms("It was committed, so this must never happen.", (_, c) => c.isNamedCommitted()),
  forms("The lost entry was never committed.", (_, c) => !c.isNamedCommitted()),
  each(
    "{stores} hear[s|] from the leader that entry {…} is committed, and appl[ies|y] it.",
    "applied",
    ({ is }, [name], c) => hasNamed(is, name, c) && is.applied >= parseInt(name),
  ),
  forms("{store} commits entry {named}.", ([store, entry], c) => commits(entry, store, c)),
  forms("{store} commits entry {named}, which is from an older term.", ([store, entry], c) =>
    commits(entry, store, c, (leader) => c.named.term < leader.term),
  ),
  forms("{store} commits entry {named}, which no majority has on disk.", ([store, entry], c) =>
    commits(entry, store, c, (leader, disks) => !isOnMajority(leader, disks)),
  ),
  forms(
    "The changed rule needs every voter, and they all have entry {named} now.",
    ([entry], c) => commits(entry, "", c, isOnAll) && needsAll(c),
  ),
  forms("It is on {…} of {…} disks, a majority, but the changed rule needs all.", (args, c) => {
    const [disks, total] = args.map(count);
    return isOn(args, c) && needsAll(c) && disks >= quorum(total) && disks < total;
  }),
  forms(
    "A majority has entry {…}, which is from {store}'s own term.",
    ([entry, store], c) =>
      commits(entry, store, c, isOnMajority) &&
      !needsAll(c) &&
      c.has(({ is }) => is?.storeId === id(store) && is.role === Role.LEADER && is.term === c.named.term, Infinity),
  ),
  forms("So {store} commits it[|, and all entries before it].", ([store], c) => c.peer(store)!.commit >= c.named.index),
  each(
    "{stores} drop[s|] the entries up to {n}, and keep[s|] only their result.",
    "logCompacted",
    ({ is }, [index]) => is.firstIndex === Number(index) + 1,
  ),
  forms("{store} cannot catch up from {store}'s log, so {store} sends it a snapshot.", ([to, from], c) =>
    c.has(({ after }) => after.stores.some((s) => s.snapshots.some((sent) => sent.from === id(from) && sent.to === id(to)))),
  ),
  each(
    "{store} takes the snapshot, and now has the result of all entries up to {n}.",
    "snapshotRestored",
    ({ is }, [index]) => is.applied === Number(index),
  ),
  forms("The client sends “{…}”, and waits for an answer.", ([command], c) =>
    c.has(({ event }) => event.kind === "operationStarted" && eventSentence(event).includes(uncut(command))),
  ),
  forms("The client gives up on “{…}”: it never got an answer.", ([command], c) =>
    ended(c, (said) => said.includes(uncut(command)) && said.includes("no response")),
  ),
  forms("“{…}” ends with: {…}", isAnswer),
  forms(
    "{store} answers “{…}”: {…}",
    ([store, ...args], c) => isAnswer(args, c) && c.has(({ event }) => event.kind === "operationEnded" && event.storeId === id(store)),
  ),
  forms("That is stale: {…} was already confirmed.", ([value], c) =>
    c.end.operations.some(
      (o) =>
        o.response &&
        !o.response.header?.error &&
        o.request.requests.some(({ request: r }) => r.case === "put" && formatBytes(r.value.value, 32) === value),
    ),
  ),
];

const isCut = ({ end }: CaptionContext, a: number, b: number): boolean =>
  linkState(end.config, a, b).cut && linkState(end.config, b, a).cut;

const faultForms = [
  each("{stores} crash[es|].", "storeCrashed"),
  each("The leader {store} crashes.", "storeCrashed", ({ was }) => was.role === Role.LEADER),
  each(
    "{store} crashes before its disk has synced entry {n}, so it loses that entry.",
    "storeCrashed",
    ({ is, was }, [index]) => findEntry(was, Number(index)) && !findEntry(is, Number(index)),
  ),
  each("{stores} restart[s|] with what [its disk has|their disks have] kept.", "storeStarted"),
  forms("The network is repaired.", (_, c) =>
    c.has(({ event, after }) => event.kind === "settingsChanged" && !after.config!.links.some((link) => link.cut || link.clogged)),
  ),
  forms("The network splits: {stores} can no longer reach {stores}.", ([few, many], c) =>
    parseStores(few).every((a) => parseStores(many).every((b) => isCut(c, a, b))),
  ),
  forms("A guarantee of Raft is broken: {…}.", ([check], c) => c.end.violations.some((violation) => violation.check === check)),
];

export const captionForms = [electionForms, replicationForms, replyForms, lossForms, faultForms].flat(2);

export function compareVotes(page: Cluster, truth: Truth, note: Note): void {
  const running = truth.now.stores.flatMap((store) => (store.up ? store.peers : []));
  for (const actual of truth.now.stores.flatMap((store) => store.peers)) {
    const { storeId, regionId, term, vote } = actual;
    const shown = shownVote(page, findPeerOn(page, storeId, regionId));
    const what = (): string => `S${storeId} shows a vote for ${shown} in region ${regionId}, and has voted for ${vote}`;
    if (shown > 0) note("a vote that is shown was given", shown === vote && running.includes(actual), what);
    const isCounted = running.some((p) => p.regionId === regionId && p.term === term && p.role === Role.CANDIDATE && p.storeId === vote);
    if (isCounted && running.includes(actual) && actual.role === Role.FOLLOWER)
      note("a vote for a candidate is shown", shown === vote, what);
  }
}

/** Compares the elections that are said to have failed with how they have gone on. from: the first event that was not checked before. */
export function compareElections(log: readonly Logged[], from: number, note: Note): void {
  for (const [at, { event }] of log.entries()) {
    const { body } = event.event;
    if (event.seq < from || body.case !== "roleChanged" || body.value.role !== Role.LEADER) continue;
    const term = Number(body.value.term);
    const said = log
      .slice(0, at)
      .findLastIndex(({ event: { context } }) =>
        context.failedElection?.candidates.some((p) => p.regionId === event.regionId && p.term === term && p.storeId === event.storeId),
      );
    const wasHelped = log.slice(said + 1, at).some(({ event }) => event.group === "faults" || event.group === "regions");
    note(
      "a candidate that was said to have failed does not win by itself",
      said < 0 || wasHelped,
      () => `event ${event.seq}, after ${log[said].event.seq}`,
    );
  }
}
