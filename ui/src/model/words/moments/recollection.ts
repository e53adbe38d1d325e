/** What the finders of facts remember of earlier events, mostly to tell news from repetition. */
import { Role } from "../../../pb/sessionpb/v1/event_pb";
import { MessageType } from "../../../pb/sessionpb/v1/fault_pb";
import type { LoggedEvent } from "../../eventLog/eventLog";
import { handlerOf, mayHaveUnseenEntries, touchesLog } from "../../eventLog/unseenEntries";
import { findPeerOn } from "../../state/regions";
import type { Cluster, LogPosition, Message, Peer } from "../../state/state";
import type { Change } from "./fact";

/** A cluster is busy if other clients have begun more commands than this within this time. */
const calmOperationsMax = 2;
const busyMicros = 2_000_000;
/** A pre-candidate asks again after each election timeout, which is longer than this. */
const firstRoundMicros = 100_000;

export class Recollection {
  readonly #everyEntry: boolean;
  // These are by store.
  readonly #lastTouches = new Map<number, LoggedEvent>();
  readonly #preCandidateSinceMicros = new Map<number, number>();
  readonly #firstAdded = new Map<number, LogPosition>();
  /** By fate, type and link. */
  readonly #lastTold = new Map<string, LogPosition>();

  constructor(everyEntry: boolean) {
    this.#everyEntry = everyEntry;
  }

  /** Must be called with each event, before the finders. */
  note({ event, before, after, regionId }: Change): void {
    const was = findPeerOn(before, handlerOf(event), regionId);
    if (!was) return;
    const { storeId, term, lastIndex } = was;
    if (touchesLog(event, was, before.config)) this.#lastTouches.set(storeId, event);
    if (event.kind !== "roleChanged" && event.kind !== "writeStarted") return;
    const is = findPeerOn(after, storeId, regionId);
    if (is?.role === Role.PRE_CANDIDATE && was.role !== is.role) this.#preCandidateSinceMicros.set(storeId, event.timeMicros);
    const hasAdded = is?.role === Role.LEADER && is.lastIndex > lastIndex;
    if (hasAdded && this.#firstAdded.get(storeId)?.term !== term) this.#firstAdded.set(storeId, { term, index: lastIndex + 1 });
  }

  /** Events that were not read may have touched any log. */
  noteSkip(): void {
    this.#lastTouches.clear();
  }

  hasUnseenEntries(cluster: Cluster, peer: Peer, nowMicros: number): boolean {
    return mayHaveUnseenEntries(cluster, peer, this.#lastTouches.get(peer.storeId), nowMicros);
  }

  /** While other clients keep writing, single entries are no news. */
  isBusy({ config, operations, timeMicros }: Cluster): boolean {
    if (this.#everyEntry) return false;
    if (config?.workloads.length) return true;
    const recent = operations.filter((o) => o.workloadClient > 0 && timeMicros - o.startedMicros < busyMicros);
    return recent.length > calmOperationsMax;
  }

  /** Reports whether a (pre-)candidate still waits for the reply to a request, and is not only asking again. */
  isAwaited({ type, from, regionId, term, sentMicros }: Message, cluster: Cluster): boolean {
    const sender = findPeerOn(cluster, from, regionId);
    if (type === MessageType.VOTE) return sender?.role === Role.CANDIDATE && sender.term === term;
    const sinceMicros = this.#preCandidateSinceMicros.get(from) ?? -Infinity;
    return sender?.role === Role.PRE_CANDIDATE && sentMicros - sinceMicros < firstRoundMicros;
  }

  /** Reports whether a leader has added an entry since reading began. It may have sent an older one many times. */
  isNewEntry({ storeId, term }: Peer, index: number): boolean {
    const first = this.#firstAdded.get(storeId);
    return first?.term === term && index >= first.index;
  }

  /** Reports whether the last such message on this link was about the same entry, and remembers this one. */
  repeats(fate: "refused" | "lost", { type, from, to, term }: Message, index: number): boolean {
    const key = `${fate} ${type} ${from} ${to}`;
    const last = this.#lastTold.get(key);
    this.#lastTold.set(key, { term, index });
    return last?.term === term && last.index === index;
  }
}
