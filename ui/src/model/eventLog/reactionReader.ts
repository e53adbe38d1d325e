/**
 * Reads the events of a region in their order, and gives each effect to the input that has caused it. That need not be the store's latest
 * input: while its disk is busy, it takes further messages.
 */
import { LossReason, Role, SnapshotStage } from "../../pb/sessionpb/v1/event_pb";
import { MessageType } from "../../pb/sessionpb/v1/fault_pb";
import { decideAppend, isFromLeader, lastIndexOf } from "../decisions/append";
import { countConfirmations, decideConfirmation } from "../decisions/confirmations";
import { answers } from "../decisions/replies";
import { isRoutine } from "../decisions/routine";
import { decideVote } from "../decisions/vote";
import { onlyReads } from "../state/commandRouting";
import { findEntry, findPeerOn } from "../state/regions";
import { isSendersOwn } from "../state/reversal";
import type { Cluster, Message, Peer } from "../state/state";
import { isSimulated, turnMicrosMax, unseenEnd, type LoggedEvent } from "./loggedEvent";
import { canAddEntry, canChangeRole, findEffect, roleEffects, voteEffect, type Effect, type Reaction, type Refusal } from "./reaction";
import { handlerOf, mayHaveUnseenEntries, touchesLog } from "./unseenEntries";

/** What is known of a store since it has started, or since some of its events were left out. */
class StoreMemory {
  readonly reactions: Reaction[] = [];
  /** The requests that it has yet to answer, each with the refusal that the rules demand. */
  readonly unanswered: { readonly reaction: Reaction; readonly request: Message; readonly refusal?: Refusal }[] = [];
  readonly newMatches = new Map<number, number>();
  lastTouch?: LoggedEvent;
}

/** An event with the states around it. */
interface Change {
  readonly event: LoggedEvent;
  readonly before: Cluster;
  readonly after: Cluster;
  readonly storeId: number;
  readonly memory: StoreMemory;
}

interface PeerChange extends Change {
  readonly was: Peer;
  readonly is: Peer;
}

export class ReactionReader {
  /** In the order of their latest effects. A reaction to a routine message is only here if it has changed something. */
  readonly notable: Reaction[] = [];
  notableMicros = 0;
  /** The latest routine message, if it is newer than all of those. */
  routine?: Reaction;
  /** By the id of the response. */
  readonly requests = new Map<number, Message>();
  readonly refusals = new Map<number, Refusal>();
  readonly memories = new Map<number, StoreMemory>();
  readonly #regionId: number;

  constructor(regionId: number) {
    this.#regionId = regionId;
  }

  read(event: LoggedEvent, before: Cluster, after: Cluster): void {
    const regionId = this.#regionId;
    const storeId = handlerOf(event);
    const memory = this.memories.get(storeId) ?? new StoreMemory();
    this.memories.set(storeId, memory);
    const change = { event, before, after, storeId, memory };
    const eventRegionId = event.regionId || Number(event.context.operation?.request.header?.regionId ?? 0);
    if (eventRegionId > 0 && eventRegionId !== regionId) return;
    this.#readInput(change);
    this.#readFault(change);
    const was = findPeerOn(before, storeId, regionId);
    const is = findPeerOn(after, storeId, regionId);
    if (!was || !is) return;
    this.#readEffect({ ...change, was, is });
    if (touchesLog(event, was, before.config)) memory.lastTouch = event;
  }

  #readInput(change: Change): void {
    const { event, before, after } = change;
    const { kind, message } = event;
    if (kind === "ticked" || kind === "timedOut") begin(change, "timer");
    // The peer of a split campaigns at once, so a tick just before is not the cause.
    if (kind === "peerCreated" && !current(change).message) begin(change, "unknown");
    if (event.context.operation && kind !== "operationEnded") {
      const reaction = begin(change, "command");
      if (event.group === "client" && change.storeId > 0) this.#add(change, reaction);
    }
    if (kind !== "messageDelivered" && kind !== "messageLost") return;
    const lost = kind === "messageLost" ? after.lost.at(-1) : undefined;
    // A real store knows at once that it has no connection, which would hide why it has tried to send.
    if (lost?.reason === LossReason.UNSENT && !isSimulated(event, before.config)) return;
    const isEndKnown = event.event.description !== unseenEnd && lost?.reason !== LossReason.UNCONFIRMED;
    if (!message || !isEndKnown) return void begin(change, "unknown");
    const reaction: Reaction = { storeId: message.to, input: "message", message, lost, before, beganMicros: event.timeMicros, effects: [] };
    if (!lost) change.memory.reactions.push(reaction);
    // A store's own heartbeat says nothing about the region.
    if (message.regionId === 0) return;
    if (isRoutine(before, message)) this.routine = reaction;
    else this.#add(change, reaction);
  }

  #readFault(change: Change): void {
    const { event, before, after, storeId } = change;
    const report = (...effects: Effect[]): void => this.#add(change, begin(change, "unknown"), ...effects);
    switch (event.kind) {
      case "storeCrashed":
      case "storeStarted":
        this.memories.delete(storeId);
        return report({ kind: event.kind === "storeCrashed" ? "crashes" : "starts" });
      case "storeStopped":
      case "storeStateReported":
      case "peerDestroyed":
        // Whatever came before may no longer be true of this store.
        this.memories.delete(storeId);
        return report();
      case "storePaused":
        return report({ kind: "pauses" });
      case "storeResumed":
        return report({ kind: "resumes" });
      case "settingsChanged": {
        const were = cutLinks(before);
        const are = cutLinks(after);
        if (are.some((link) => !were.includes(link))) report({ kind: "links cut" });
        else if (are.length < were.length) report({ kind: "links repaired" });
        else report();
      }
    }
  }

  #readEffect(change: PeerChange): void {
    const { event, memory, was, is } = change;
    const { body } = event.event;
    switch (body.case) {
      case "messageDelivered":
        return this.#readDelivery(change, current(change));
      case "messageSent":
        return this.#readSent(change, event.message!);
      case "roleChanged": {
        memory.newMatches.clear();
        const reaction = current(change, (of) => canChangeRole(of, was, is));
        const effects = roleEffects(was, is, reaction);
        return effects.length > 0 ? this.#add(change, reaction, ...effects) : undefined;
      }
      case "progressChanged":
        return memory.newMatches.clear();
      case "writeStarted": {
        const first = body.value.peers.find(({ regionId }) => Number(regionId) === is.regionId)?.entries.at(0);
        return first && this.#readWrite(change, Number(first.index));
      }
      case "synced":
        return this.#readSync(change);
      case "committed":
        if (is.commit <= was.commit) return;
        return this.#add(change, causeOfCommit(change), { kind: "commits", first: was.commit + 1, last: is.commit });
      case "applied": {
        const reaction = causeWhere(change, (of) => covers(findEffect(of, "commits"), is.applied));
        const first = findEffect(reaction, "applies")?.first ?? is.applied;
        return this.#add(change, reaction, { kind: "applies", first, last: is.applied });
      }
      case "snapshotRestored": {
        const reaction = causeWhere(change, ({ message }) => message?.type === MessageType.SNAPSHOT && message.lastChunk);
        return this.#add(change, reaction, { kind: "restores", index: is.applied });
      }
      case "snapshotProgress":
        return body.value.stage === SnapshotStage.STARTED ? this.#add(change, current(change), { kind: "sends snapshot" }) : undefined;
      case "logCompacted":
        return this.#continue(change, { kind: "compacts", index: is.firstIndex - 1 });
      case "regionChanged":
        return is.region.confVer > was.region.confVer ? this.#continue(change, { kind: "changes members" }) : undefined;
      case "operationEnded": {
        const header = body.value.response?.header;
        // An error may be the client's own, such as a timeout.
        if (event.group !== "client" || !header || header.error) return;
        // The answer to a write waits until what the store has applied is written.
        const { id, request } = event.context.operation!;
        const applying = memory.reactions.findLast((of) => covers(findEffect(of, "applies"), Number(header.index)));
        // A read or a transfer has no entry, and names that of an earlier command.
        const isOwnEntry = applying?.before.operations.some((operation) => operation.id === id) && !onlyReads(request);
        if (applying && isOwnEntry) this.#add(change, applying, { kind: "answers" });
        else this.#continue(change, { kind: "answers" });
      }
    }
  }

  #readDelivery(change: PeerChange, reaction: Reaction): void {
    const { event, before, memory, was, is } = change;
    const { message, effects } = reaction;
    // Journals and the logs of other programs give only a part of a store's state, which is not enough to know what it decides.
    const isSeenWhole = was.firstIndex > 0 || was.uninitialized;
    if (!message || !isSeenWhole) return;
    const { type } = message;
    if (type === MessageType.VOTE_RESPONSE || type === MessageType.PRE_VOTE_RESPONSE) {
      const effect = voteEffect(message, was, is);
      if (effect) effects.push(effect);
    } else if (type === MessageType.APPEND_RESPONSE) {
      if (!message.reject && message.index > 0) effects.push(hear(change, message));
    } else if (type === MessageType.HEARTBEAT_RESPONSE) {
      if (was.role === Role.LEADER && was.term === message.term) effects.push({ kind: "is followed" });
    } else if (type === MessageType.VOTE || type === MessageType.PRE_VOTE || isFromLeader(message)) {
      const hasUnseenEntries = mayHaveUnseenEntries(before, was, memory.lastTouch, event.timeMicros);
      const { answer, reason } = isFromLeader(message)
        ? decideAppend(message, was, before.config, hasUnseenEntries)
        : decideVote(message, was, before.config, { hasUnseenEntries, mayBeTransfer: true });
      const refusal = reason && { request: message, reason };
      // No event shows that a request is ignored, and only a simulation's settings and timers are known exactly.
      if (answer !== "ignored") memory.unanswered.push({ reaction, request: message, refusal: answer === "refused" ? refusal : undefined });
      else if (refusal && isSimulated(event, before.config)) effects.push({ kind: "ignores", refusal });
      if (isFromLeader(message) && was.role === Role.FOLLOWER && was.term === message.term) effects.push({ kind: "resets timer" });
    }
  }

  #readSent(change: PeerChange, sent: Message): void {
    // A reversal ends the step before it: the store's own answer no longer counts, and nothing is lost.
    if (sent.reversalOf) this.#add(change, begin(change, "unknown"));
    if (!isSendersOwn(sent)) return;
    const { unanswered } = change.memory;
    const at = unanswered.findIndex(({ request }) => answers(sent, request));
    if (at < 0) return this.#readInitiative(change, sent);
    const [{ reaction, request, refusal }] = unanswered.splice(at, 1);
    this.requests.set(sent.id, request);
    if (refusal && (sent.reject || sent.term > request.term)) {
      this.refusals.set(sent.id, refusal);
      this.#add(change, reaction, { kind: "refuses", refusal });
    } else if (sent.type === MessageType.PRE_VOTE_RESPONSE && !sent.reject) {
      this.#add(change, reaction, { kind: "would vote" });
    } else if (sent.readContext) {
      this.#add(change, reaction, { kind: "confirms read" });
    } else if (sent.type === MessageType.VOTE_RESPONSE) {
      this.#add(change, reaction);
    }
  }

  /** A message that answers none. */
  #readInitiative(change: PeerChange, sent: Message): void {
    // A candidate's requests have waited for its disk.
    const standing =
      sent.type === MessageType.VOTE && change.memory.reactions.findLast((of) => findEffect(of, "stands")?.term === sent.term);
    if (standing) return this.#add(change, standing);
    const reaction = current(change);
    const { message, input, effects } = reaction;
    // A pre-candidate that times out again keeps its role and its term.
    if (sent.type === MessageType.PRE_VOTE && input === "timer" && effects.length === 0) {
      this.#add(change, reaction, { kind: "times out" }, { kind: "asks" });
    }
    const wasRefused = message?.type === MessageType.APPEND_RESPONSE && message.reject && message.from === sent.to;
    if (wasRefused && sent.type === MessageType.APPEND && sent.index < message.index && effects.length === 0) {
      this.#add(change, reaction, { kind: "goes back", index: sent.index + 1 });
    }
  }

  #readWrite(change: PeerChange, first: number): void {
    const { was, is } = change;
    const last = is.lastIndex;
    const brought = ({ message }: Reaction): boolean =>
      message?.type === MessageType.APPEND && message.term === is.term && message.index < first && lastIndexOf(message) === last;
    const reaction = is.role === Role.LEADER ? current(change, canAddEntry) : causeWhere(change, brought);
    const dropped = was.entries.find(({ index, term }) => index >= first && findEntry(is, index)?.term !== term);
    if (dropped) this.#add(change, reaction, { kind: "drops", first: dropped.index, last: was.lastIndex });
    this.#add(change, reaction, { kind: "writes", first, last });
  }

  #readSync(change: PeerChange): void {
    const { memory, was, is } = change;
    if (is.syncedIndex <= was.syncedIndex) return;
    const reaction = memory.reactions.findLast((of) => findEffect(of, "writes")?.last === is.syncedIndex);
    if (reaction) this.#add(change, reaction, { ...findEffect(reaction, "writes")!, kind: "stores" });
  }

  /** Adds what follows from the effect just before, such as the answer to an applied command. */
  #continue(change: Change, effect: Effect): void {
    const latest = this.notable.findLast(({ storeId, lost }) => storeId === change.storeId && !lost);
    const isAtOnce = latest === this.notable.at(-1) && change.event.timeMicros - this.notableMicros <= turnMicrosMax;
    this.#add(change, latest && isAtOnce ? latest : begin(change, "unknown"), effect);
  }

  #add({ event }: Change, reaction: Reaction, ...effects: Effect[]): void {
    reaction.effects.push(...effects);
    const at = this.notable.lastIndexOf(reaction);
    if (at >= 0) this.notable.splice(at, 1);
    this.notable.push(reaction);
    this.notableMicros = event.timeMicros;
    this.routine = undefined;
  }
}

function begin({ storeId, before, event, memory }: Change, input: Reaction["input"]): Reaction {
  const reaction = { storeId, input, before, beganMicros: event.timeMicros, effects: [] };
  memory.reactions.push(reaction);
  return reaction;
}

/**
 * The reaction to the input that the store is handling. In a simulation, that takes no time. A real store handles several inputs in a
 * turn, and its journal or log has only some of them, so there it is the latest one that canCause the change.
 */
function current(change: Change, canCause: (reaction: Reaction) => boolean = () => true): Reaction {
  const { event, before, memory } = change;
  const isExact = isSimulated(event, before.config);
  const latest = isExact ? memory.reactions.at(-1) : memory.reactions.findLast(canCause);
  const takesMicros = isExact ? 0 : turnMicrosMax;
  return latest && event.timeMicros - latest.beganMicros <= takesMicros ? latest : begin(change, "unknown");
}

function causeWhere(change: Change, isCause: (reaction: Reaction) => boolean): Reaction {
  return change.memory.reactions.findLast(isCause) ?? begin(change, "unknown");
}

function causeOfCommit(change: PeerChange): Reaction {
  const { role, commit, term } = change.is;
  return causeWhere(change, (reaction) => {
    const { message } = reaction;
    if (message?.term !== term) return false;
    if (role !== Role.LEADER) return isFromLeader(message) && message.commit >= commit;
    const heard = findEffect(reaction, "hears");
    return heard !== undefined && heard.isEnough && heard.index >= commit && !findEffect(reaction, "commits");
  });
}

function hear({ before, memory: { newMatches }, was }: PeerChange, response: Message): Effect {
  const bugs = before.config?.bugs ?? [];
  const { from, index } = response;
  const use = decideConfirmation(response, was, bugs, newMatches);
  if (use !== "ignored" && use !== "known") newMatches.set(from, index);
  const next = use === "counts" ? was.entries.find((entry) => entry.index > was.commit && entry.term === was.term) : undefined;
  return { kind: "hears", use, index, isEnough: next !== undefined && countConfirmations(was, next, bugs, newMatches).isEnough };
}

const covers = (range: { first: number; last: number } | undefined, index: number): boolean =>
  range !== undefined && range.first <= index && index <= range.last;

const cutLinks = ({ config }: Cluster): string[] =>
  config?.links.flatMap((link) => (link.cut ? `${link.fromStore} ${link.toStore}` : [])) ?? [];
