/** The events of a busy cluster that playback must not leave waiting behind thousands of others. */
import type { Event, StoreState } from "../../pb/sessionpb/v1/event_pb";

export interface Highlight {
  readonly seq: number;
  readonly micros: number;
}

/** A command that was typed on a page. endSeq is Infinity until it has a response. */
export interface TypedCommand extends Highlight {
  readonly id: bigint;
  endSeq: number;
}

export class Highlights {
  /** Those that have not been shown, oldest first. A change is one of a role or a term, or a store that goes or comes. */
  changes: readonly Highlight[] = [];
  commands: readonly TypedCommand[] = [];
  /** The role and term of each peer, and whether each store is up. */
  readonly #known = new Map<string, string>();

  /** Takes the states with which the events begin. */
  begin(stores: readonly StoreState[]): void {
    for (const store of stores) this.#noteStore(store);
  }

  /** Takes the next events. */
  add(events: readonly Event[]): void {
    for (const event of events) {
      const { body } = event;
      const highlight = (): Highlight => ({ seq: Number(event.seq), micros: Number(event.timeMicros) });
      if (this.#isChange(event)) this.changes = [...this.changes, highlight()];
      if (body.case === "operationStarted" && body.value.operation?.workloadClient === 0) {
        this.commands = [...this.commands, { ...highlight(), id: body.value.operation.id, endSeq: Infinity }];
      } else if (body.case === "operationEnded") {
        const command = this.commands.find(({ id }) => id === body.value.id);
        if (command) command.endSeq = Number(event.seq);
      }
    }
  }

  /** Forgets what has been shown, and the commands that began before a time. */
  forget(shownSeq: number, commandMicrosMin: number): void {
    if (this.changes.length > 0) this.changes = this.changes.filter(({ seq }) => seq > shownSeq);
    if (this.commands.length > 0)
      this.commands = this.commands.filter(({ endSeq, micros }) => endSeq > shownSeq && micros >= commandMicrosMin);
  }

  #isChange({ body, storeId }: Event): boolean {
    if (body.case === "roleChanged") return this.#note(`${storeId} ${body.value.regionId}`, `${body.value.role} ${body.value.term}`);
    return body.case === "storeStateReported" && body.value.store !== undefined && this.#noteStore(body.value.store);
  }

  #noteStore({ id, up, peers }: StoreState): boolean {
    const changed = peers.filter(({ region, role, term }) => this.#note(`${id} ${region?.id}`, `${role} ${term}`));
    return this.#note(`${id}`, `${up}`) || changed.length > 0;
  }

  /** Reports whether a fact is new. */
  #note(subject: string, fact: string): boolean {
    const isNew = this.#known.get(subject) !== fact;
    this.#known.set(subject, fact);
    return isNew;
  }
}
