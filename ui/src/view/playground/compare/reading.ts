import { matters } from "../../../model/eventLog/eventFilter";
import { eventContext, LoggedEvent, type EventContext } from "../../../model/eventLog/loggedEvent";
import { applyEvent } from "../../../model/state/reducer/clusterReducer";
import type { BranchEvents } from "../../../source/events/branchEvents";

/** Looks for the events of a log that matter to a reader. */
export class Reading {
  readonly #log: BranchEvents;
  #seq: number;
  #next: LoggedEvent | undefined;

  constructor(log: BranchEvents, after: number) {
    this.#log = log;
    this.#seq = after;
  }

  /** The next event that matters, among this many. */
  next(eventsMax = Infinity): LoggedEvent | undefined {
    for (let left = eventsMax; !this.#next && left > 0 && this.#seq < this.#log.lastSeq; left--) {
      const [event] = this.#log.eventsBetween(this.#seq, this.#seq + 1);
      // Its context takes longer to find.
      const rough = new LoggedEvent(event, noContext);
      // That a run has a changed rule or a planted bug is its setting, and nothing that its stores do.
      const isSetting = rough.kind === "assumptionViolated" && rough.step === 0 && rough.timeMicros === 0;
      if ((matters(rough) && !isSetting) || rough.group === "client" || rough.group === "workloads") {
        const before = this.#log.clusterAt(this.#seq);
        const full = new LoggedEvent(event, eventContext(before, event, applyEvent(before, event)));
        if (matters(full)) this.#next = full;
      }
      this.#seq++;
    }
    return this.#next;
  }

  skip(): void {
    this.#next = undefined;
  }
}

const noContext: EventContext = { message: null, store: null, operation: null, entry: null, peerStores: new Map(), config: null, storeIds: [] };
