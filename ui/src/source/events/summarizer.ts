/** Keeps the summary of a run complete. Most events come from what the page shows anyway; others are read a few at a time. */
import { extendEventLog, lastSeq, startEventLog, type EventLog } from "../../model/eventLog/eventLog";
import type { RunSummary } from "../../model/eventLog/runSummary";
import type { KnownEvents } from "../source";

/** How many events are read in one task, which takes a few milliseconds. */
const taskEvents = 200;
const reportMillis = 200;

export class Summarizer {
  readonly #onProgress: () => void;
  #events: KnownEvents | null = null;
  #summary: RunSummary | null = null;
  #eventLog: EventLog | null = null;
  #scheduled: ReturnType<typeof setTimeout> | 0 = 0;
  #reportedMillis = 0;

  /** onProgress: called after events were read that the page does not show. */
  constructor(onProgress: () => void) {
    this.#onProgress = onProgress;
  }

  /** shown: the events around the instant that the page shows. isGrowing: it will soon have the next events, too. */
  update(events: KnownEvents, shown: EventLog, isGrowing: boolean): void {
    const { summary, lastSeq: last } = events;
    const follows = lastSeq(shown) <= last && summary.extend(shown);
    if (summary.lastSeq >= last || (follows && isGrowing)) return;
    this.#events = events;
    this.#scheduled ||= setTimeout(this.#read);
  }

  stop(): void {
    clearTimeout(this.#scheduled);
  }

  #read = (): void => {
    this.#scheduled = 0;
    const events = this.#events!;
    const { summary } = events;
    if (summary.lastSeq < events.lastSeq) {
      const continues = this.#eventLog && this.#summary === summary && lastSeq(this.#eventLog) === summary.lastSeq;
      const before = continues ? this.#eventLog! : startEventLog(events.clusterAt(summary.lastSeq));
      this.#eventLog = extendEventLog(before, events.eventsBetween(summary.lastSeq, summary.lastSeq + taskEvents), taskEvents);
      this.#summary = summary;
      summary.extend(this.#eventLog);
      events.save(this.#eventLog.end);
      this.#scheduled = setTimeout(this.#read);
    } else {
      this.#eventLog = this.#summary = null;
    }
    const now = performance.now();
    if (this.#eventLog && now - this.#reportedMillis < reportMillis) return;
    this.#reportedMillis = now;
    this.#onProgress();
  };
}
