/** In a find, Step also stops at the commands that no moment tells, and at the instant that was searched for. */
import type { Cluster } from "../../../model/state/state";
import type { MomentReader } from "../../../model/words/moments/moments";
import type { KnownEvents } from "../../../source/source";
import type { Goal } from "../activity";
import type { Searcher } from "./lookAhead";

export class GoalReader implements Searcher {
  readonly #moments: MomentReader;
  readonly #goal: Goal;

  constructor(moments: MomentReader, goal: Goal) {
    this.#moments = moments;
    this.#goal = goal;
  }

  get cluster(): Cluster {
    return this.#moments.cluster;
  }

  get lastChangeSeq(): number {
    return this.#moments.lastChangeSeq;
  }

  readThrough(events: KnownEvents, seq: number): this {
    this.#moments.readThrough(events, seq);
    return this;
  }

  settledAfter(seq: number, isEnd: boolean): { readonly seq: number } | undefined {
    const goal = this.#goal;
    const hasReadGoal = this.cluster.seq >= goal.seq;
    if (seq >= goal.seq) return this.#moments.settledAfter(seq, isEnd);
    const next = this.#moments.moments.find((moment) => moment.seq > seq);
    const stop = goal.stops.find((command) => command.seq > seq && command.seq <= this.cluster.seq);
    if (stop && (!next || stop.seq < next.firstSeq)) return stop;
    const moment = this.#moments.settledAfter(seq, isEnd || hasReadGoal);
    if (moment && moment.seq < goal.seq) return moment;
    return hasReadGoal ? goal : undefined;
  }
}
