/** What a message says and what becomes of it (messageDetail and messageStatus in model/describe/messages.ts). */
import { findEntry, findPeerOn } from "../../src/model/state/regions";
import type { Message } from "../../src/model/state/state";
import { HoldReason, SnapshotSignal } from "../../src/pb/sessionpb/v1/event_pb";
import { MessageType } from "../../src/pb/sessionpb/v1/fault_pb";
import { firstWrong, sameDelay, wrong, type Form } from "./forms";
import type { Truth } from "./situation";

export interface MessageContext {
  readonly truth: Truth;
  /** The message as the simulated network has it. */
  readonly message: Message;
}

const equal = (shown: string | number, actual: string | number, what: string) => wrong(String(shown) === String(actual), `${what} is ${actual}`);

function isAppend(m: Message, first: string, last: string, terms: readonly string[]): string | null {
  return firstWrong(equal(first, m.index + 1, "the first entry"), equal(last, m.index + m.entryTerms.length, "the last entry"), equal([...new Set(m.entryTerms)].join(), terms.join(), "the term"));
}

/** The sender's disk has kept what it has acknowledged, unless it has lost it or replaced it since. */
function keepsEntries({ truth, message: m }: MessageContext, index: string): string | null {
  const disk = findPeerOn(truth.durable, m.from, m.regionId);
  const isOld = !disk || truth.isUnsafe || disk.term > m.term || disk.uninitialized;
  return firstWrong(equal(index, m.index, "the index"), wrong(isOld || disk.lastIndex >= m.index, `S${m.from}'s disk has entries up to ${disk?.lastIndex}`));
}

function rejects({ truth, message: m }: MessageContext, index: string, hint: string): string | null {
  const sender = truth.peer(m.from, m.regionId);
  const receiver = truth.peer(m.to, m.regionId);
  const current = sender && receiver && sender.term === m.term && receiver.term === m.term && sender.uninitialized === false;
  // Entries after the hint differ, unless the receiver has sent them since. They may be of earlier terms, but a leader's log also
  // has entries of its own term, and then the sender's log ends with one, too.
  const next = findEntry(receiver, m.rejectHint + 1);
  const isSentSince = findEntry(sender, sender?.lastIndex ?? 0)?.term === m.term;
  const matches = current && next && next.index <= m.index && m.index <= sender.lastIndex && findEntry(sender, next.index)?.term === next.term && sender.commit < next.index;
  return firstWrong(equal(index, m.index, "the index"), equal(hint, m.rejectHint, "the hint"), wrong(!matches || isSentSince, `entry ${next?.index} matches`));
}

const term = (shown: string, { message }: MessageContext) => equal(shown, message.term, "the term");

const isType = (...types: MessageType[]) => (_: readonly string[], { message }: MessageContext) => wrong(types.includes(message.type), "it has another type");

export const contentForms: readonly Form<MessageContext>[] = [
  { form: "no entries, commit {n}", check: ([commit], { message: m }) => firstWrong(equal(m.entryTerms.length, 0, "the count"), equal(commit, m.commit, "commit")) },
  { form: "entry {n} of term {n}, commit {n}", check: ([index, of, commit], { message: m }) => firstWrong(isAppend(m, index, index, [of]), equal(commit, m.commit, "commit")) },
  { form: "entries {n} to {n} of term {n}, commit {n}", check: ([first, last, of, commit], { message: m }) => firstWrong(isAppend(m, first, last, [of]), equal(commit, m.commit, "commit")) },
  {
    form: "entries {n} to {n} of terms {…}, commit {n}",
    check: ([first, last, of, commit], { message: m }) => firstWrong(isAppend(m, first, last, of.split(/, | and /)), equal(commit, m.commit, "commit")),
  },
  { form: "holds entries up to {n}", check: ([index], c) => keepsEntries(c, index) },
  { form: "already in term {n}", check: ([of], c) => firstWrong(term(of, c), wrong(c.truth.isUnsafe || !((c.truth.peer(c.message.from, c.message.regionId)?.term ?? Infinity) < c.message.term), "it is not")) },
  { form: "rejected: entry {n} is missing or different; the log can match up to entry {n}", check: ([index, hint], c) => rejects(c, index, hint) },
  {
    form: "for term {n}; the candidate's log ends at entry {n} of term {n}",
    check: ([of, index, logTerm], c) => firstWrong(term(of, c), equal(index, c.message.index, "the last index"), equal(logTerm, c.message.logTerm, "the last term")),
  },
  ...["granted", "refused"].flatMap((verb): Form<MessageContext>[] => [
    { form: `vote ${verb} in term {n}`, check: ([of], c) => firstWrong(term(of, c), wrong(c.message.reject === (verb === "refused"), "it is not"), isType(MessageType.VOTE_RESPONSE)([], c)) },
    {
      form: `pre-vote ${verb} ${verb === "granted" ? "for" : "in"} term {n}`,
      check: ([of], c) => firstWrong(term(of, c), wrong(c.message.reject === (verb === "refused"), "it is not"), isType(MessageType.PRE_VOTE_RESPONSE)([], c)),
    },
  ]),
  { form: "the state at entry {n}, chunk {n}: {…} of {…}", check: ([index, chunk], { message: m }) => firstWrong(equal(index, m.snapshotIndex, "the index"), equal(chunk, m.chunk, "the chunk"), wrong(!m.lastChunk, "it is the last"), wrong(!m.snapshotSignal, "it is no chunk")) },
  { form: "the state at entry {n}, chunk {n}, the last: {…} of {…}", check: ([index, chunk], { message: m }) => firstWrong(equal(index, m.snapshotIndex, "the index"), equal(chunk, m.chunk, "the chunk"), wrong(m.lastChunk, "it is not the last")) },
  {
    form: "asks whether everything up to chunk {n} has arrived",
    check: ([chunk], { message: m }) => firstWrong(equal(chunk, m.chunk - 1, "the chunk"), wrong(m.snapshotSignal === SnapshotSignal.PROBE, "it is no probe")),
  },
  { form: "asks whether it may begin", check: (_, { message: m }) => wrong(m.snapshotSignal === SnapshotSignal.PROBE && m.chunk === 1, "it does not") },
  {
    form: "lacks chunk {n}, and requests it again",
    check: ([chunk], { message: m }) => firstWrong(equal(chunk, m.chunk, "the chunk"), wrong(m.snapshotSignal === SnapshotSignal.GAP, "it reports no gap")),
  },
  { form: "is busy, and asks the sender to wait", check: (_, { message: m }) => wrong(m.snapshotSignal === SnapshotSignal.BUSY, "it is not") },
  { form: "refuses the snapshot", check: (_, { message: m }) => wrong(m.reject, "it does not") },
  { form: "received all of it", check: (_, { message: m }) => wrong(m.lastChunk, "it has not") },
  { form: "received all of it, or requests it from the start", check: isType(MessageType.SNAPSHOT_ACK) },
  { form: "requests chunk {n}", check: ([chunk], { message: m }) => equal(chunk, m.chunk, "the chunk") },
  { form: "region {n} no longer has this member", check: isType(MessageType.PEER_GONE) },
  { form: "the sender knows that entry {n} is committed", check: isType(MessageType.PEER_REMOVED) },
  { form: "asks whether it is still a member of region {n}", check: isType(MessageType.CHECK_PEER) },
  { form: "region {n} is idle, so its timers can stop", check: isType(MessageType.HIBERNATE) },
  { form: "replaces the heartbeats of all hibernating regions", check: isType(MessageType.STORE_HEARTBEAT) },
  { form: "asks the receiver to start an election now, term {n}", check: ([of], c) => term(of, c) },
  { form: "term {n}, commit {n}", check: ([of, commit], c) => firstWrong(term(of, c), equal(commit, c.message.commit, "commit"), wrong(!c.message.readContext, "it is about a read")) },
  { form: "term {n}, commit {n}, confirms a read", check: ([of, commit], c) => firstWrong(term(of, c), equal(commit, c.message.commit, "commit"), wrong(c.message.readContext, "it is about no read")) },
  { form: "term {n}", check: ([of], c) => firstWrong(term(of, c), wrong(!c.message.readContext, "it is about a read")) },
  { form: "term {n}, confirms a read", check: ([of], c) => firstWrong(term(of, c), wrong(c.message.readContext, "it is about no read")) },
];

type Fate = "messageDelivered" | "messageLost" | "messageHeld";

/** What really becomes of the message first, and when. */
function fate({ truth, message: m }: MessageContext): { kind: Fate; micros: number } | undefined {
  for (const { body, timeMicros } of truth.future) {
    if ((body.case === "messageDelivered" || body.case === "messageLost" || body.case === "messageHeld") && Number(body.value.id) === m.id) return { kind: body.case, micros: Number(timeMicros) };
  }
  return undefined;
}

/** The receiver stops by itself before the message arrives: nobody could know. */
function stopsMeanwhile({ truth, message: m }: MessageContext): boolean {
  return truth.store(m.to).up && truth.stopsSoon(m.to);
}

/** A message that is not due before the end of the simulated future may still be in flight then. */
function becomes(c: MessageContext, kind: Fate): string | null {
  const actual = fate(c);
  if (!actual && c.message.dueMicros >= c.truth.later.timeMicros) return null;
  if (kind === "messageHeld" && c.message.holdReason !== HoldReason.UNSPECIFIED) return wrong(!actual, `it is not held any longer: ${actual?.kind}`);
  return wrong(actual?.kind === kind || (stopsMeanwhile(c) && actual?.kind === "messageLost"), `what happens is ${actual?.kind ?? "nothing"}`);
}

function arrives(c: MessageContext, time: string): string | null {
  const actual = fate(c);
  if (!actual && c.truth.isTooLate(time)) return null;
  // A store may refuse a message that has arrived.
  if (actual?.kind === "messageHeld" || !actual) return `what happens is ${actual?.kind ?? "nothing"}`;
  const refused = c.truth.future.some((e) => e.body.case === "messageLost" && Number(e.body.value.id) === c.message.id && e.body.value.detail !== "");
  return firstWrong(wrong(actual.kind === "messageDelivered" || refused || stopsMeanwhile(c), "it is lost"), sameDelay(time, actual.micros, c.truth.now.timeMicros, "it arrives"));
}

export const fateForms: readonly Form<MessageContext>[] = [
  { form: "arrives in {time}", check: ([time], c) => arrives(c, time) },
  { form: "arrives in {time}, delayed", check: ([time], c) => arrives(c, time) },
  { form: "will be lost on the way", check: (_, c) => becomes(c, "messageLost") },
  {
    form: "will be lost: the link is cut",
    check: (_, c) => firstWrong(becomes(c, "messageLost"), wrong(c.truth.now.config!.links.some((l) => l.cut && Number(l.fromStore) === c.message.from && Number(l.toStore) === c.message.to), "it is not cut")),
  },
  { form: "will be lost: {store} is down", check: ([store], c) => firstWrong(becomes(c, "messageLost"), wrong(!c.truth.store(Number(store.slice(1))).up, "it is up")) },
  { form: "held manually", check: (_, c) => becomes(c, "messageHeld") },
  { form: "held by a filter", check: (_, c) => becomes(c, "messageHeld") },
  ...["waits", "will wait"].flatMap((verb): Form<MessageContext>[] => [
    { form: `${verb}: the link is clogged`, check: (_, c) => becomes(c, "messageHeld") },
    { form: `${verb}: {store} is paused`, check: ([store], c) => firstWrong(becomes(c, "messageHeld"), wrong(c.truth.store(Number(store.slice(1))).paused, "it is not")) },
  ]),
];
