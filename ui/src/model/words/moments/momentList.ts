/** The list of what matters: the moments of a region, and among them the events that matter and that no caption tells. */
import { countFilteredEvents, filterEventsBefore, matchesFilter, matters, type EventFilter } from "../../eventLog/eventFilter";
import { eventAt, firstSeq, lastSeq, type EventLog, type LoggedEvent } from "../../eventLog/eventLog";
import { eventsOfEventLog, momentMicrosMax, MomentReader, type Moment } from "./moments";

export interface ListRow {
  /** What a click selects. */
  readonly event: LoggedEvent;
  readonly moment?: Moment;
}

/** Reads each event once, however often it is asked, and in whichever direction the user moves. */
export class MomentList {
  #read: { reader: MomentReader; regionId: number; firstSeq: number; last: LoggedEvent | undefined } | undefined;

  /** The moments up to an event, oldest first. */
  through(eventLog: EventLog, regionId: number, seq: number): Moment[] {
    const first = firstSeq(eventLog);
    const reader = this.#continuedReader(eventLog, regionId) ?? new MomentReader(eventsOfEventLog(eventLog), 0, { regionId, opened: 0 });
    const { moments } = reader.skimThrough(eventLog, Math.min(seq, lastSeq(eventLog)));
    this.#read = { reader, regionId, firstSeq: first, last: eventAt(eventLog, reader.seq) };
    while (moments.length > 0 && moments[0].firstSeq < first) moments.shift();
    const begun = moments.filter((moment) => moment.firstSeq <= seq);
    // The reader goes on adding to its last moment, which a view would not notice.
    return begun.map((moment, at) => (at === begun.length - 1 ? moment.copyThrough(seq) : moment));
  }

  #continuedReader(eventLog: EventLog, regionId: number): MomentReader | undefined {
    const read = this.#read;
    if (!read?.last || read.regionId !== regionId || firstSeq(eventLog) < read.firstSeq) return undefined;
    return eventAt(eventLog, read.last.seq) === read.last ? read.reader : undefined;
  }
}

/** The rows up to an event. Without moments, they are the events that match the filter. */
export class ListRows {
  readonly #eventLog: EventLog;
  readonly #filter: EventFilter;
  readonly #seq: number;
  readonly #addedRows: ListRow[] = [];
  /** The events that would have a row if no caption told them. */
  readonly #told = new Set<LoggedEvent>();

  /** pinned: an event that gets a row even if it does not matter. */
  constructor(eventLog: EventLog, filter: EventFilter, seq: number, moments: readonly Moment[], pinned?: LoggedEvent) {
    this.#eventLog = eventLog;
    this.#filter = filter;
    this.#seq = seq;
    for (const moment of moments) {
      // A caption names only the broken guarantee, and the event says how it was broken.
      const events = moment.events.filter(({ kind }) => kind !== "violation");
      const listed = events.filter((event) => matchesFilter(event, filter));
      // A live cluster's history tells its elections and outages, which other clients' entries would bury.
      const isLeftToHistory = filter.hasHistory && listed.length === 0 && !isDuringCommand(moment);
      if (events.length === 0 || isLeftToHistory) continue;
      for (const event of listed) this.#told.add(event);
      this.#addedRows.push({ event: events.find(matters) ?? events[0], moment });
    }
    if (!pinned || this.#addedRows.some(({ event }) => event === pinned)) return;
    if (matchesFilter(pinned, filter)) this.#told.delete(pinned);
    else this.#addedRows.push({ event: pinned });
  }

  get total(): number {
    return countFilteredEvents(this.#eventLog, this.#filter, this.#seq) - this.#told.size + this.#addedRows.length;
  }

  /** Newest first, and none before seqMin. */
  newest(max: number, seqMin = 0): ListRow[] {
    const events = filterEventsBefore(this.#eventLog, this.#filter, this.#seq, max + this.#told.size, seqMin);
    const eventRows = events.filter((event) => !this.#told.has(event)).map((event) => ({ event }));
    const addedRows = this.#addedRows.slice(-max).filter(({ event }) => event.seq >= seqMin);
    return [...eventRows, ...addedRows].sort((a, b) => b.event.seq - a.event.seq).slice(0, max);
  }
}

/** Reports whether the user's latest command is waiting, or has just been answered. */
function isDuringCommand({ end }: Moment): boolean {
  const command = end.operations.findLast(({ workloadClient }) => workloadClient === 0);
  return command !== undefined && (!command.response || end.timeMicros - command.endedMicros <= momentMicrosMax);
}
