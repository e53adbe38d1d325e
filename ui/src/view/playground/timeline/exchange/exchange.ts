/**
 * The messages of one election or one command, picked from all that the stores have sent meanwhile. Heartbeats and the entries of other
 * clients are left out, and a response is only taken if its request is.
 */
import { fromBinary } from "@bufbuild/protobuf";
import { onlyReads } from "../../../../model/state/commandRouting";
import { isHeartbeat } from "../../../../model/state/messageFate";
import { formatRequest } from "../../../../model/state/requests";
import { isVoteRequest, requestTypes } from "../../../../model/words/describe";
import { unseenEnd } from "../../../../model/eventLog/loggedEvent";
import { messageFromProto } from "../../../../model/state/reducer/fromProto";
import { markReversal } from "../../../../model/state/reversal";
import type { LostMessage, Message, Operation } from "../../../../model/state/state";
import { requestId, requestIdOf } from "../../../../model/words/why/causes";
import { RaftCommandRequestSchema, type RaftCommandResponse } from "../../../../pb/raftcmdpb/v1/raftcmdpb_pb";
import { EntryType, LossReason, Role, type Event, type LogEntry } from "../../../../pb/sessionpb/v1/event_pb";
import { MessageType } from "../../../../pb/sessionpb/v1/fault_pb";
import type { KnownEvents } from "../../../../source/source";
import { findElection, isElectionRequest, type Command, type Election, type Subject } from "./subject";

export type RunEvents = Pick<KnownEvents, "summary" | "startSeq" | "eventsBetween">;

/** The client's lane, among those of the stores. */
export const clientId = 0;

export interface Arrow {
  readonly from: number;
  readonly to: number;
  readonly content:
    | { readonly kind: "message"; readonly message: Message; readonly isAboutCommit: boolean }
    | { readonly kind: "request"; readonly operation: Operation }
    | { readonly kind: "response"; readonly operation: Operation; readonly response: RaftCommandResponse };
  readonly sentSeq: number;
  readonly sentMicros: number;
  /** open: it is in flight, or nobody has reported what became of it. replaced: by its reversal. */
  end: "open" | "arrived" | "lost" | "replaced";
  /** 0 while it is open. */
  endSeq: number;
}

/** What the messages have achieved. number: the term that the store leads, or the entry that it commits. */
export interface Milestone {
  readonly kind: "leads" | "commits";
  readonly storeId: number;
  readonly number: number;
  readonly seq: number;
  readonly micros: number;
}

export interface Exchange {
  readonly subject: Subject;
  readonly regionId: number;
  readonly beganMicros: number;
  /** In the order in which they were sent. */
  readonly arrows: readonly Arrow[];
  readonly milestones: readonly Milestone[];
  /** Real stores have left out events, so arrows may be missing. */
  readonly hasGaps: boolean;
  /** It went on for longer than the diagram can show. */
  readonly isCutOff: boolean;
}

/** Reading them takes some ten milliseconds. */
const eventsMax = 20_000;
/** Enough for an election among nine stores with several candidates. */
const arrowsMax = 150;

/** Keeps the events of one subject, so that each is decoded only once while the run goes on. */
export class ExchangeReader {
  readonly #events: Event[] = [];
  #readSeq: number;
  #exchange: Exchange | null = null;

  constructor(readonly subject: Subject) {
    this.#readSeq = subject.firstSeq - 1;
  }

  /** Returns null if the page no longer has the first events. */
  read(run: RunEvents): Exchange | null {
    const { subject } = this;
    const limit = subject.firstSeq + eventsMax;
    const through = Math.min(run.summary.lastSeq, limit);
    if (through <= this.#readSeq || this.#readSeq < run.startSeq) return this.#exchange;
    const added = run.eventsBetween(this.#readSeq, through).filter(canMatter);
    this.#readSeq = through;
    for (const event of added) this.#events.push(event);
    if (this.#events.length === 0) return null;
    const picker = subject.kind === "election" ? new ElectionPicker(subject, run) : new CommandPicker(subject, this.#events);
    for (const event of this.#events) picker.read(event);
    const { regionId, arrows, milestones, hasGaps, isFull, isPending } = picker;
    const beganMicros = Number(this.#events[0].timeMicros);
    const isCutOff = isFull || (through === limit && isPending);
    this.#exchange = { subject, regionId, beganMicros, arrows, milestones, hasGaps, isCutOff };
    return this.#exchange;
  }
}

const unimportantKinds: ReadonlySet<Event["body"]["case"]> = new Set(["ticked", "written", "synced", "applied", "progressChanged"]);

function canMatter({ body }: Event): boolean {
  if (body.case !== "messageSent") return !unimportantKinds.has(body.case);
  const { message } = body.value;
  return message !== undefined && (!isHeartbeat(message.type) || message.readContext);
}

const linkOf = ({ from, to }: Pick<Message, "from" | "to">, type: MessageType): string => `${from} ${to} ${type}`;

/** Follows the messages that a subclass picks, and the responses to them. */
abstract class Picker {
  readonly arrows: Arrow[] = [];
  readonly milestones: Milestone[] = [];
  isFull = false;
  #hadGap = false;
  readonly #open = new Map<number, Arrow>();
  /** The requests that have arrived and have no response yet, by linkOf. */
  readonly #unanswered = new Map<string, Message>();
  readonly #usedLinks = new Set<string>();
  #lastLost?: LostMessage;

  constructor(public regionId: number) {}

  /** More of it is expected. */
  get isPending(): boolean {
    return this.#open.size > 0;
  }

  /** Events were left out, and something is missing that may have been among them. */
  get hasGaps(): boolean {
    return this.#hadGap && this.#isIncomplete;
  }

  get #isIncomplete(): boolean {
    return this.isPending || this.#unanswered.size > 0;
  }

  /** Reports whether a message that is no response belongs to the exchange. */
  protected abstract picks(message: Message, seq: number): boolean;

  /** Reports whether an append matters for its commit index, and not for its entries. */
  protected isAboutCommit(append: Message): boolean {
    return append.entryTerms.length === 0;
  }

  protected awaitsResponseTo(request: Message): boolean {
    return Object.values(requestTypes).includes(request.type);
  }

  read(event: Event): void {
    const { body } = event;
    if (body.case === "messageSent") {
      this.#send(markReversal(messageFromProto(body.value.message!), Number(event.seq), this.#lastLost), event);
    } else if (body.case === "messageDelivered" && event.description !== unseenEnd) {
      this.#end(Number(body.value.id), "arrived", event);
    } else if (body.case === "messageLost" && body.value.reason !== LossReason.UNCONFIRMED) {
      this.#end(Number(body.value.id), "lost", event);
    } else if (body.case === "storeStateReported" && body.value.eventsLeftOut > 0n) {
      this.#hadGap ||= this.#isIncomplete;
    }
  }

  /** Reports whether no message of this type was asked about on this link before. */
  protected isFirstOnLink(message: Message): boolean {
    const link = linkOf(message, message.type);
    const isFirst = !this.#usedLinks.has(link);
    this.#usedLinks.add(link);
    return isFirst;
  }

  protected addArrow(from: number, to: number, content: Arrow["content"], event: Event): Arrow {
    const arrow: Arrow = { from, to, content, sentSeq: Number(event.seq), sentMicros: Number(event.timeMicros), end: "open", endSeq: 0 };
    this.arrows.push(arrow);
    return arrow;
  }

  protected addMilestone(kind: Milestone["kind"], number: number, { storeId, seq, timeMicros }: Event): void {
    this.milestones.push({ kind, number, storeId: Number(storeId), seq: Number(seq), micros: Number(timeMicros) });
  }

  #send(message: Message, event: Event): void {
    if (message.regionId !== this.regionId) return;
    const requestType = requestTypes[message.type];
    const belongs = requestType === undefined ? this.picks(message, Number(event.seq)) : this.#takeRequest(message, requestType);
    const original = message.reversalOf && this.#findArrow(message.reversalOf);
    if (original) original.end = "replaced";
    else if (!belongs) return;
    this.isFull = this.arrows.length >= arrowsMax;
    if (this.isFull) return;
    const content = { kind: "message", message, isAboutCommit: this.isAboutCommit(message) } as const;
    this.#open.set(message.id, this.addArrow(message.from, message.to, content, event));
  }

  #findArrow(messageId: number): Arrow | undefined {
    return this.arrows.findLast(({ content }) => content.kind === "message" && content.message.id === messageId);
  }

  /** Reports whether a response answers a picked request, which then no longer waits. */
  #takeRequest(response: Message, requestType: MessageType): boolean {
    const link = linkOf({ from: response.to, to: response.from }, requestType);
    const request = this.#unanswered.get(link);
    if (!request) return false;
    const acceptsEntries = response.type === MessageType.APPEND_RESPONSE && !response.reject && response.index > 0;
    const answersEarlierAppend = acceptsEntries && response.index < request.index + request.entryTerms.length;
    // A store ignores some requests, and its response to the next attempt must not be taken for theirs.
    const answersLaterAttempt = isElectionRequest(requestType) && !response.reject && response.term !== request.term;
    return !answersEarlierAppend && !answersLaterAttempt && this.#unanswered.delete(link);
  }

  /** The sender has repeated a request, and the response would be to the repetition. */
  protected forgetRequest(repetition: Message): void {
    this.#unanswered.delete(linkOf(repetition, repetition.type));
  }

  #end(id: number, end: Arrow["end"], { seq, timeMicros, body }: Event): void {
    const arrow = this.#open.get(id);
    if (arrow?.content.kind !== "message") return;
    this.#open.delete(id);
    arrow.end = end;
    arrow.endSeq = Number(seq);
    const { message } = arrow.content;
    if (body.case === "messageLost") {
      const { reason, detail } = body.value;
      this.#lastLost = { message, reason, detail, seq: Number(seq), timeMicros: Number(timeMicros) };
    }
    if (end === "arrived" && this.awaitsResponseTo(message)) this.#unanswered.set(linkOf(message, message.type), message);
  }
}

/** The requests for pre-votes and votes, and the first appends, by which the winner makes itself known. */
class ElectionPicker extends Picker {
  #isOver = false;

  constructor(
    private readonly election: Election,
    private readonly run: RunEvents,
  ) {
    super(election.regionId);
  }

  override read(event: Event): void {
    super.read(event);
    const { body } = event;
    if (body.case !== "roleChanged" || Number(body.value.regionId) !== this.regionId) return;
    const { role, roleBefore, term } = body.value;
    const hasWon = role === Role.LEADER && roleBefore !== Role.LEADER;
    if (hasWon && this.#hasAskedForVotes(Number(event.storeId), Number(term))) this.addMilestone("leads", Number(term), event);
  }

  protected picks(message: Message, seq: number): boolean {
    if (isElectionRequest(message.type)) {
      const { firstSeq, latestSeq } = this.election;
      this.#isOver ||= seq > latestSeq && findElection(this.run.summary.messages, this.regionId, seq)?.firstSeq !== firstSeq;
      if (this.#isOver) this.forgetRequest(message);
      return !this.#isOver;
    }
    const isFromWinner = this.milestones.some(({ storeId, number }) => storeId === message.from && number === message.term);
    return isFromWinner && message.type === MessageType.APPEND && this.isFirstOnLink(message);
  }

  protected override awaitsResponseTo(request: Message): boolean {
    return isVoteRequest(request);
  }

  #hasAskedForVotes(storeId: number, term: number): boolean {
    return this.arrows.some(
      ({ from, content }) =>
        from === storeId && content.kind === "message" && content.message.type === MessageType.VOTE && content.message.term === term,
    );
  }
}

/** The command and its response, the appends with its entry or the round that confirms a read, and the news of the commit. */
class CommandPicker extends Picker {
  readonly #operation: Operation;
  /** The entry is written after its first appends are sent, so it is looked up in advance. */
  readonly #entry: { readonly index: number; readonly term: number } | null;
  /** The store that has the command, and its term if that has changed since the command began. */
  #storeId = 0;
  #term = 0;
  #hasEnded = false;

  constructor({ operation }: Command, events: readonly Event[]) {
    super(Number(operation.request.header?.regionId ?? 0n));
    this.#operation = operation;
    this.#entry = findEntry(operation, events);
  }

  override get isPending(): boolean {
    return !this.#hasEnded || super.isPending;
  }

  override read(event: Event): void {
    super.read(event);
    const { body } = event;
    const operation = this.#operation;
    const isOwn = (id: bigint | undefined): boolean => Number(id) === operation.id;
    if (body.case === "operationStarted" && isOwn(body.value.operation?.id)) {
      this.#sendTo(Number(body.value.operation!.toStore), event);
    } else if (body.case === "operationSent" && isOwn(body.value.id)) {
      this.regionId = Number(body.value.regionId) || this.regionId;
      this.#sendTo(Number(body.value.toStore), event);
    } else if (body.case === "operationEnded" && isOwn(body.value.id)) {
      this.#hasEnded = true;
      const { response } = body.value;
      if (response && this.#storeId > 0) this.#addClientArrow(this.#storeId, clientId, { kind: "response", operation, response }, event);
    } else if (body.case === "roleChanged" && this.#isAtStore(event, body.value.regionId)) {
      this.#term = Number(body.value.term);
    } else if (body.case === "committed" && this.#isAtStore(event, body.value.regionId)) {
      this.#noteCommit(Number(body.value.index), event);
    }
  }

  #isAtStore({ storeId }: Event, regionId: bigint): boolean {
    return Number(storeId) === this.#storeId && Number(regionId) === this.regionId;
  }

  #noteCommit(index: number, event: Event): void {
    const entry = this.#entry;
    if (!entry || this.#hasEnded || this.milestones.length > 0) return;
    // In a later term, another leader may have replaced the entry.
    if (index >= entry.index && this.#term <= entry.term) this.addMilestone("commits", entry.index, event);
  }

  protected picks(message: Message): boolean {
    const { type, readContext } = message;
    if (this.#entry) return type === MessageType.APPEND && this.#picksAppend(message);
    if (this.#hasEnded || !onlyReads(this.#operation.request)) return false;
    const confirmsRead = type === MessageType.HEARTBEAT && readContext && message.from === this.#storeId;
    return confirmsRead && this.isFirstOnLink(message);
  }

  protected override awaitsResponseTo(request: Message): boolean {
    return request.type === MessageType.APPEND ? this.#carriesEntry(request) : super.awaitsResponseTo(request);
  }

  protected override isAboutCommit(append: Message): boolean {
    return !this.#carriesEntry(append);
  }

  #picksAppend(append: Message): boolean {
    if (this.#carriesEntry(append)) return !this.#hasEnded;
    const [commit] = this.milestones;
    const tellsOfCommit = commit?.storeId === append.from && append.term === this.#entry?.term && append.commit >= commit.number;
    // A store that lacks the entry gets it only later, with others.
    return tellsOfCommit && append.index >= commit.number && this.isFirstOnLink(append);
  }

  #carriesEntry({ index, entryTerms }: Message): boolean {
    return this.#entry !== null && entryTerms[this.#entry.index - index - 1] === this.#entry.term;
  }

  #sendTo(storeId: number, event: Event): void {
    this.#storeId = storeId;
    if (storeId > 0) this.#addClientArrow(clientId, storeId, { kind: "request", operation: this.#operation }, event);
  }

  /** The way between client and store is no part of the events, so it takes no time. */
  #addClientArrow(from: number, to: number, content: Arrow["content"], event: Event): void {
    const arrow = this.addArrow(from, to, content, event);
    arrow.end = "arrived";
    arrow.endSeq = arrow.sentSeq;
  }
}

/** The entry that a store has made of a command, if any has so far. */
function findEntry(operation: Operation, events: readonly Event[]): { index: number; term: number } | null {
  for (const { body } of events) {
    if (body.case === "operationEnded" && Number(body.value.id) === operation.id) break;
    if (body.case !== "writeStarted") continue;
    const entry = body.value.peers.flatMap(({ entries }) => entries).find((each) => isEntryOf(operation, each));
    if (entry) return { index: Number(entry.index), term: Number(entry.term) };
  }
  return null;
}

function isEntryOf(operation: Operation, entry: LogEntry): boolean {
  const { request } = operation;
  if (entry.type !== EntryType.COMMAND && entry.type !== EntryType.CONF_CHANGE) return false;
  // Events omit a long command.
  if (entry.command.length === 0) return entry.type === EntryType.COMMAND && !onlyReads(operation.request);
  try {
    if (requestIdOf(operation) !== "") return requestId(entry) === requestIdOf(operation);
    const logged = fromBinary(RaftCommandRequestSchema, entry.command);
    return request.admin ? logged.admin?.request.case === request.admin.request.case : formatRequest(logged) === formatRequest(request);
  } catch {
    // It is not a command of raftplay's.
    return false;
  }
}
