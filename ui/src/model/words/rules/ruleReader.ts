/**
 * Reads events in their order, and finds the rules that the stores of a region follow. Where the events do not tell, it marks nothing:
 * for programs of which only messages are seen, for states that are assumed, and for causes that were left out.
 */
import { t } from "../../../i18n";
import { Role, type Event } from "../../../pb/sessionpb/v1/event_pb";
import { Bug, MessageType } from "../../../pb/sessionpb/v1/fault_pb";
import { handlerOf, mayHaveUnseenEntries, touchesLog } from "../../eventLog/unseenEntries";
import { onlyReads } from "../../state/commandRouting";
import { listStores, sentenceFromCore, storeName } from "../describe/names";
import { eventContext, LoggedEvent, turnMicrosMax, type EventKind } from "../../eventLog/loggedEvent";
import type { Events } from "../moments/moments";
import { applyEvent } from "../../state/reducer/clusterReducer";
import { findPeerOn } from "../../state/regions";
import { isSendersOwn } from "../../state/reversal";
import type { Cluster, Message, Peer } from "../../state/state";
import { markIgnoredRequest, markRoleChange, markVoteMessage } from "./electionRules";
import { findRule } from "./figure2";
import { markAppendReply, markApplied, markFollowerCommit, markFollowerWrite, markSynced, rememberWrite } from "./followerRules";
import {
  markAnswer,
  markAppendReplyArrival,
  markCorruption,
  markLeaderCommit,
  markLeaderMessage,
  markLeaderWrite,
  markProgress,
} from "./leaderRules";
import { PeerMemory, type Mark, type Step } from "./mark";
import type { RuleId } from "../../decisions/ruleId";

/** A rule that was followed, in words. */
export interface Application {
  readonly rule: RuleId;
  /** The first and the last event that show it. */
  readonly firstSeq: number;
  readonly seq: number;
  readonly sentence: string;
  readonly isBroken: boolean;
}

/** Reading begins this many events early, because a reply is explained by its request. */
const leadEvents = 600;
/** A store that has so many requests unanswered has ignored some. */
const requestsMax = 64;

/** These follow from a decision, and say less than it does. */
const routineRules: ReadonlySet<RuleId> = new Set<RuleId>([
  "respond",
  "persist",
  "apply",
  "send",
  "heartbeat",
  "append",
  "higher-term",
  "timeout",
]);

/** The rules that one store has followed at one instant. */
export class Turn {
  readonly storeId: number;
  readonly timeMicros: number;
  readonly #marks = new Map<string, { mark: Mark; firstSeq: number; seq: number; others: Set<number> }>();

  constructor(storeId: number, timeMicros: number) {
    this.storeId = storeId;
    this.timeMicros = timeMicros;
  }

  add(mark: Mark, seq: number): void {
    const key = `${mark.rule} ${mark.topic ?? ""} ${mark.isBroken ?? false}`;
    const { firstSeq = seq, others = new Set<number>() } = this.#marks.get(key) ?? {};
    if (mark.other) others.add(mark.other);
    this.#marks.set(key, { mark, firstSeq, seq, others });
  }

  /** The one that says most comes first. */
  get applications(): Application[] {
    const rank = ({ rule, isBroken }: Application): number => (isBroken ? 0 : routineRules.has(rule) ? 2 : 1);
    return [...this.#marks.values()]
      .map(({ mark, firstSeq, seq, others }): Application => ({
        rule: mark.rule,
        firstSeq,
        seq,
        isBroken: mark.isBroken ?? false,
        get sentence() {
          return mark.say(listStores([...others].sort((a, b) => a - b)));
        },
      }))
      .sort((a, b) => rank(a) - rank(b));
  }
}

export interface RuleViewpoint {
  readonly regionId: number;
  readonly isSimulated: boolean;
}

/** After these, nothing that is remembered of a store holds any more. */
const newBeginnings: ReadonlySet<EventKind> = new Set<EventKind>([
  "storeCrashed",
  "storeStopped",
  "storeStarted",
  "storeStateReported",
  "peerCreated",
  "peerDestroyed",
]);

export class RuleReader {
  /** Oldest first. The last one may still grow. */
  turns: Turn[] = [];
  cluster: Cluster;
  readonly #viewpoint: RuleViewpoint;
  readonly #memories = new Map<number, PeerMemory>();
  /** The turn that the next mark of its store joins. */
  #open: Turn | null = null;
  /** The latest delivery of a message to a store that had no peer. */
  #peerlessDelivery: LoggedEvent | null = null;

  /** Finds the turns from the event `seq` on, and possibly some earlier ones. */
  constructor(events: Events, seq: number, viewpoint: RuleViewpoint) {
    this.cluster = events.clusterAt(Math.max(events.startSeq, seq - leadEvents));
    this.#viewpoint = viewpoint;
  }

  readThrough(events: Events, seq: number): this {
    // A live cluster's oldest events are dropped.
    if (this.cluster.seq < events.startSeq) {
      this.cluster = events.clusterAt(events.startSeq);
      this.#memories.clear();
    }
    for (const event of events.eventsBetween(this.cluster.seq, Math.min(seq, events.lastSeq))) this.#read(event);
    return this;
  }

  /** Forgets all but the latest turn of each store, and returns these. */
  keepLatestTurns(): Turn[] {
    const latest = new Map(this.turns.map((turn) => [turn.storeId, turn]));
    this.turns = this.turns.filter((turn) => latest.get(turn.storeId) === turn);
    return [...this.turns];
  }

  /** The end of the first turn that uses a rule after an event, once it is over. storeId 0: by any store. isEnd: no further events will come. */
  findAfter(seq: number, rule: RuleId, storeId: number, isEnd: boolean): { readonly seq: number } | undefined {
    for (const turn of this.turns) {
      if (storeId > 0 && turn.storeId !== storeId) continue;
      const { applications } = turn;
      const isFound = applications.some((application) => application.rule === rule && application.firstSeq > seq);
      const mayGrow = turn === this.#open && this.cluster.timeMicros === turn.timeMicros && !isEnd;
      if (isFound) return mayGrow ? undefined : { seq: Math.max(...applications.map((application) => application.seq)) };
    }
    return undefined;
  }

  #read(next: Event): void {
    const before = this.cluster;
    const cluster = (this.cluster = applyEvent(before, next));
    if (next.description || cluster.stores[0]?.inferred) return;
    const event = new LoggedEvent(next, eventContext(before, next, cluster));
    const { regionId } = this.#viewpoint;
    if (next.body.case === "violation") return this.#noteViolation(event, next.body.value);
    const storeId = handlerOf(event);
    if (newBeginnings.has(event.kind) && [0, regionId].includes(event.regionId)) this.#memories.delete(storeId);
    const [was, is] = [before, cluster].map((state) => findPeerOn(state, storeId, regionId));
    if (was && is) return this.#markEvent(event, was, is);
    if (event.regionId !== regionId) return;
    if (event.kind === "messageDelivered") this.#peerlessDelivery = event;
    // A message can create its receiver, which then handles it.
    const delivery = this.#peerlessDelivery;
    if (is?.uninitialized && delivery?.storeId === storeId && delivery.step === event.step) this.#markEvent(delivery, is, is);
  }

  #markEvent(event: LoggedEvent, was: Peer, is: Peer): void {
    const { cluster } = this;
    const { regionId, isSimulated } = this.#viewpoint;
    const { storeId } = is;
    const memory = this.#memoryOf(storeId);
    this.#noteInput(event, memory);
    const has = (bug: Bug): boolean => cluster.config?.bugs.includes(bug) ?? false;
    const step: Step = { event, was, is, cluster, memory, isSimulated, has, memoryOf: (id) => this.#memoryOf(id) };
    const marks = [0, regionId].includes(event.regionId) ? findMarks(step) : [];
    for (const mark of marks) this.#add(mark, storeId, event);
    if (touchesLog(event, was, cluster.config)) memory.lastTouch = event;
  }

  #memoryOf(storeId: number): PeerMemory {
    let memory = this.#memories.get(storeId);
    if (!memory) {
      memory = new PeerMemory();
      this.#memories.set(storeId, memory);
    }
    return memory;
  }

  #noteInput(event: LoggedEvent, memory: PeerMemory): void {
    const { kind, timeMicros, message, regionId } = event;
    const isInput = kind === "ticked" || kind === "timedOut" || kind === "messageDelivered";
    if (isInput) {
      const isKnown = (message !== null || kind !== "messageDelivered") && [0, this.#viewpoint.regionId].includes(regionId);
      memory.input = isKnown ? event : undefined;
      this.#open = null;
    } else if (kind === "written" || kind === "synced" || timeMicros - (memory.input?.timeMicros ?? 0) > turnMicrosMax) {
      memory.input = undefined;
    }
  }

  #add(mark: Mark, storeId: number, { seq, timeMicros }: LoggedEvent): void {
    if (this.#open?.storeId !== storeId || timeMicros - this.#open.timeMicros > turnMicrosMax) {
      this.#open = new Turn(storeId, timeMicros);
      this.turns.push(this.#open);
    }
    this.#open.add(mark, seq);
  }

  /** A lost property joins the turn that has revealed it. */
  #noteViolation(event: LoggedEvent, { check, message }: { check: string; message: string }): void {
    const rule = findRule(check);
    if (rule?.group.kind !== "property" || event.regionId !== this.#viewpoint.regionId) return;
    const storeId = this.#open?.timeMicros === event.timeMicros ? this.#open.storeId : 0;
    this.#add({ rule: rule.id, isBroken: true, say: () => sentenceFromCore(message) }, storeId, event);
  }
}

function findMarks(step: Step): Mark[] {
  const { event, is, memory } = step;
  const { body } = event.event;
  const leads = is.role === Role.LEADER;
  switch (body.case) {
    case "messageDelivered":
      return event.message ? markArrival(step, event.message) : [];
    case "messageSent":
      return event.message && isSendersOwn(event.message) ? markSending(step, event.message) : [];
    case "roleChanged":
      memory.newMatches.clear();
      return markRoleChange(step, body.value);
    case "writeStarted": {
      const part = body.value.peers.find(({ regionId }) => Number(regionId) === is.regionId);
      if (!part) return [];
      rememberWrite(step, body.value, part);
      if (part.entries.length === 0) return [];
      if (leads) return markLeaderWrite(step, part);
      // A deposed leader may still have its own entries to write.
      return memory.requests.some(({ message }) => message.entryTerms.length > 0) ? markFollowerWrite(step, part) : [];
    }
    case "synced":
      return markSynced(step, body.value.writeId);
    case "committed":
      return leads ? markLeaderCommit(step) : markFollowerCommit(step);
    case "applied":
      return markApplied(step, body.value);
    case "progressChanged":
      return markProgress(step);
    case "progressCorrupted":
      return markCorruption(step, body.value);
    case "operationStarted":
    case "operationSent":
    case "operationEnded":
      return markOperation(step);
    default:
      return [];
  }
}

function markOperation(step: Step): Mark[] {
  const { event, cluster } = step;
  const operation = cluster.operations.findLast(({ id }) => id === event.context.operation?.id);
  if (!operation || onlyReads(operation.request) || operation.request.status || operation.request.admin) return [];
  return operation.response ? markAnswer(step, operation) : [];
}

function markArrival(step: Step, message: Message): Mark[] {
  const { was, memory, cluster } = step;
  if (message.type === MessageType.APPEND_RESPONSE) return markAppendReplyArrival(step, message);
  const ignored = markIgnoredRequest(step, message);
  if (ignored.length > 0 || (message.type !== MessageType.APPEND && message.type !== MessageType.VOTE)) return ignored;
  const isLogSettled = was.firstIndex > 0 && !mayHaveUnseenEntries(cluster, was, memory.lastTouch, step.event.timeMicros);
  memory.requests = [...memory.requests.slice(1 - requestsMax), { message, receiver: was, isLogSettled }];
  return [];
}

function markSending(step: Step, message: Message): Mark[] {
  switch (message.type) {
    case MessageType.APPEND:
    case MessageType.HEARTBEAT:
      // The logs of an etcd cluster do not show what an append has.
      return step.is.firstIndex > 0 ? markLeaderMessage(message) : [];
    case MessageType.APPEND_RESPONSE:
      return markAppendReply(step, message);
    case MessageType.HEARTBEAT_RESPONSE:
      return [{ rule: "respond", topic: "heartbeat", say: () => t("Replies to {leader}’s heartbeat.", { leader: storeName(message.to) }) }];
    default:
      return markVoteMessage(step, message);
  }
}
