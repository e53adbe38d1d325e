/**
 * The events in the charts' window. The page has those around the shown instant; others are loaded once the window no longer moves, so that
 * single messages can be pointed at and clicked anywhere in the run.
 */
import { untrack } from "svelte";
import { extendEventLog, loggedEventsMax, lastSeq, startEventLog, type EventLog } from "../../../../model/eventLog/eventLog";
import type { RunSummary } from "../../../../model/eventLog/runSummary";
import type { KnownEvents } from "../../../../source/source";
import type { TimeWindow } from "./timeAxis";

const restMillis = 150;
/** How many events are added in one task, which takes a few milliseconds. */
const taskEvents = 200;

export class WindowEvents {
  #loaded = $state.raw<{ readonly eventLog: EventLog; readonly summary: RunSummary } | null>(null);

  /** The event log of a window; null if it is not known yet. near: the events around the shown instant. */
  find(near: EventLog, summary: RunSummary, window: TimeWindow): EventLog | null {
    if (covers(near, summary, window)) return near;
    const loaded = this.#loaded;
    return loaded?.summary === summary && covers(loaded.eventLog, summary, window) ? loaded.eventLog : null;
  }

  /** An effect that loads the events of a window. */
  load(events: KnownEvents, { fromMicros, toMicros }: TimeWindow): () => void {
    const { summary } = events;
    const margin = (toMicros - fromMicros) / 2;
    let timer = setTimeout(() => {
      const after = events.seqAt(fromMicros - margin) || summary.startSeq;
      // The next event shows that there are no others in the window.
      const through = Math.min(events.lastSeq, events.seqAt(toMicros + margin) + 1);
      if (through - after > loggedEventsMax) return;
      const extend = (eventLog: EventLog) => {
        if (lastSeq(eventLog) < through) {
          const next = extendEventLog(eventLog, events.eventsBetween(lastSeq(eventLog), Math.min(through, lastSeq(eventLog) + taskEvents)));
          timer = setTimeout(() => extend(next));
        } else {
          untrack(() => (this.#loaded = { eventLog, summary }));
        }
      };
      extend(startEventLog(events.clusterAt(after)));
    }, restMillis);
    return () => clearTimeout(timer);
  }
}

function covers({ states: [start], end }: EventLog, summary: RunSummary, { fromMicros, toMicros }: TimeWindow): boolean {
  const hasStart = start.seq <= summary.startSeq || start.timeMicros <= fromMicros;
  return hasStart && end.timeMicros >= Math.min(toMicros, summary.endMicros);
}
