/** States of a cluster along a sequence of events. Only some are kept; the others are computed from the one before. */
import { applyEvent } from "../../model/state/reducer/clusterReducer";
import type { Cluster } from "../../model/state/state";
import type { Event } from "../../pb/sessionpb/v1/event_pb";

/** The distance between saved states, and so the maximum number of events to apply again after a seek. */
const distanceMin = 500;
/** With more states, the distance doubles. */
const statesMax = 600;

export class SavedStates {
  #states: Cluster[];
  #distance: number;

  /** first: the state before all events. */
  constructor(first: Cluster, distance = distanceMin) {
    this.#states = [first];
    this.#distance = distance;
  }

  /** Saves a state, unless there is one shortly before or after it. */
  add(state: Cluster): void {
    const at = this.#states.findLastIndex((s) => s.seq <= state.seq);
    const next = this.#states[at + 1];
    if (state.seq - this.#states[at].seq < this.#distance || (next && next.seq - state.seq < this.#distance / 2)) return;
    this.#states.splice(at + 1, 0, state);
    if (this.#states.length <= statesMax) return;
    this.#distance *= 2;
    this.#states = this.#states.filter((_, i) => i % 2 === 0);
  }

  /** The state just after an event. */
  at(seq: number, eventsBetween: (after: number, through: number) => readonly Event[]): Cluster {
    let state = this.#states.findLast((s) => s.seq <= seq)!;
    for (let through = state.seq; through < seq; ) {
      through = Math.min(seq, through + this.#distance);
      state = eventsBetween(state.seq, through).reduce(applyEvent, state);
      if (through < seq) this.add(state);
    }
    return state;
  }

  /** The states up to an event, for a branch that begins there. */
  upTo(seq: number): SavedStates {
    const shared = new SavedStates(this.#states[0], this.#distance);
    shared.#states = this.#states.filter((s, i) => i === 0 || s.seq <= seq);
    return shared;
  }

  /** Drops the states before an event, whose own state is given. */
  startAt(first: Cluster): void {
    this.#states = [first, ...this.#states.filter((s) => s.seq > first.seq)];
  }
}
