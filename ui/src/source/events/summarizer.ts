/** Keeps the summary of a run complete. Most events come from what the page shows anyway; others are read a few at a time. */
import { extendHistory, lastSeq, startHistory, type History } from "../../model/eventLog/eventLog";
import type { RunSummary } from "../../model/eventLog/runSummary";
import type { KnownEvents } from "../source";

/** How many events are read in one task, which takes a few milliseconds. */
const taskEvents = 200;
const reportMillis = 200;

export class Summarizer {
  readonly #onProgress: () => void;
  #events: KnownEvents | null = null;
  #summary: RunSummary | null = null;
  #history: History | null = null;
  #scheduled: ReturnType<typeof setTimeout> | 0 = 0;
  #reportedMillis = 0;

  /** onProgress: called after events were read that the page does not show. */
  constructor(onProgress: () => void) {
    this.#onProgress = onProgress;
  }

  /** shown: the events around the instant that the page shows. isGrowing: it will soon have the next events, too. */
  update(events: KnownEvents, shown: History, isGrowing: boolean): void {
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
      const continues = this.#history && this.#summary === summary && lastSeq(this.#history) === summary.lastSeq;
      const before = continues ? this.#history! : startHistory(events.clusterAt(summary.lastSeq));
      this.#history = extendHistory(before, events.eventsBetween(summary.lastSeq, summary.lastSeq + taskEvents), taskEvents);
      this.#summary = summary;
      summary.extend(this.#history);
      events.save(this.#history.end);
      this.#scheduled = setTimeout(this.#read);
    } else {
      this.#history = this.#summary = null;
    }
    const now = performance.now();
    if (this.#history && now - this.#reportedMillis < reportMillis) return;
    this.#reportedMillis = now;
    this.#onProgress();
  };
}
