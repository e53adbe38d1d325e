/**
 * Which events can have caused another. The simulation knows: each of its steps handles one input of a store, with everything that
 * follows from it immediately. Steps are connected by messages and by writes.
 */
import type { EventKind, LoggedEvent } from "../../src/model/eventLog/loggedEvent";
import { bodyOf } from "../../src/model/words/why/past";
import type { Moment } from "./whyClaims";

/** Whether an event matters by a rule, not by what it has set in motion: a fault prevents something, and an error has its own reason. */
export function isReason(event: LoggedEvent): boolean {
  const response = bodyOf(event, "operationEnded")?.response;
  return reasons.has(event.kind) || response?.header?.error !== undefined || response?.compareFailed !== undefined;
}

/** Whether an event starts the operation that another one sends again or ends. */
export function begins(event: LoggedEvent, end: LoggedEvent): boolean {
  return event.kind === "operationStarted" && ["operationSent", "operationEnded"].includes(end.kind) && event.context.operation?.id === end.context.operation?.id;
}

const reasons: ReadonlySet<EventKind> = new Set<EventKind>(["settingsChanged", "faultScheduled", "storeCrashed", "storeStopped", "storePaused", "transferStarted", "messageLost", "messageHeld"]);

export class Causality {
  /** By the id of a message or a write: the step in which it began. */
  readonly #sent = new Map<number, number>();
  readonly #written = new Map<bigint, number>();
  /** The steps that may have led to a step directly. */
  readonly #before = new Map<number, Set<number>>();
  /** By store, region, index and term: the step in which a store began to write an entry. It may send the entry much later. */
  readonly #entries = new Map<string, number>();
  /** By store: its steps since its disk became busy. What they led to may wait for the disk. */
  readonly #waiting = new Map<number, number[]>();

  /** By store: its steps while it was paused. It receives commands when it is resumed. */
  readonly #paused = new Map<number, number[]>();

  add({ event, before: state }: Moment): void {
    const { step, storeId, messageId } = event;
    const before = this.#before.get(step) ?? new Set<number>();
    this.#before.set(step, before);
    const started = bodyOf(event, "writeStarted")?.writeId;
    const finished = (bodyOf(event, "written") ?? bodyOf(event, "synced"))?.writeId;
    const { from, regionId, index, entryTerms } = event.message ?? { from: 0, regionId: 0, index: 0, entryTerms: [] };
    if (event.kind === "messageSent") {
      this.#sent.set(messageId, step);
      entryTerms.forEach((term, at) => before.add(this.#entries.get([from, regionId, index + 1 + at, term].join()) ?? step));
    }
    for (const part of bodyOf(event, "writeStarted")?.peers ?? []) {
      for (const entry of part.entries) this.#entries.set([storeId, part.regionId, entry.index, entry.term].join(), step);
    }
    if (event.kind === "messageDelivered" || event.kind === "messageLost") before.add(this.#sent.get(messageId) ?? step);
    if (started) this.#written.set(started, step);
    if (finished) {
      before.add(this.#written.get(finished) ?? step);
      for (const earlier of this.#waiting.get(storeId) ?? []) before.add(earlier);
    }
    if (state.stores.find((s) => s.id === storeId)?.paused) this.#paused.set(storeId, [...(this.#paused.get(storeId) ?? []), step]);
    else for (const earlier of this.#paused.get(storeId) ?? []) before.add(earlier);
    // Its disk may have been busy from the beginning.
    if (started || !this.#waiting.has(storeId)) this.#waiting.set(storeId, []);
    this.#waiting.get(storeId)!.push(step);
  }

  /** Whether one step can have led to another. */
  leads(from: number, to: number): boolean {
    const seen = new Set([to]);
    for (const step of seen) {
      if (step === from) return true;
      for (const earlier of this.#before.get(step) ?? []) if (earlier >= from) seen.add(earlier);
    }
    return false;
  }
}
