/** The history of a live cluster, as the journals of its stores tell it. Its times are microseconds since 1970. */
import type { Entry, Leadership, Past, Sentence } from "../../pb/journalpb/v1/past_pb";
import { fromCoreWithNames } from "../words/describe/names";
import { formatMoment, joinSentences, withFullStop } from "../words/format";

export interface KnownHistory {
  /** Oldest first. */
  readonly entries: readonly Entry[];
  /** What limits it, such as a journal that is missing. */
  readonly notes: readonly Sentence[];
  /** Those of the region that is shown, oldest first. */
  readonly leaderships: readonly Leadership[];
}

/** Returns the history after a frame, which has only the entries that have changed. */
export function applyHistory(known: KnownHistory | null, received: Past): KnownHistory {
  const byId = new Map([...(known?.entries ?? []), ...received.entries].map((entry) => [entry.id, entry]));
  const entries = received.entryIds.flatMap((id) => byId.get(id) ?? []);
  return { entries, notes: received.notes, leaderships: received.leaderships };
}

const timeInText = /\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ/;

/** Returns sentences in the user's language and time of day. A time has its date unless it is on the day of sameDayMicros. */
export function wordSentences(sentences: readonly Sentence[], sameDayMicros: number): string {
  const word = ({ text, timeMicros }: Sentence): string => {
    const named = fromCoreWithNames(text);
    return withFullStop(timeMicros === 0n ? named : named.replace(timeInText, formatMoment(Number(timeMicros), sameDayMicros)));
  };
  return joinSentences(sentences.map(word));
}

/** Returns the entries whose sentences have a text, as the user reads them. Case does not matter. */
export function searchEntries(entries: readonly Entry[], text: string): Entry[] {
  const wanted = text.toLowerCase();
  return entries.filter(({ sentences, timeMicros }) => wordSentences(sentences, Number(timeMicros)).toLowerCase().includes(wanted));
}

/** The entry that explains a store's state at a time: the fault that it has, or else the election of its region's leader. */
export function findExplainingEntry(
  { entries, leaderships }: KnownHistory,
  storeId: number,
  isUp: boolean,
  micros: number,
): Entry | undefined {
  if (!isUp) return entries.findLast((entry) => entry.timeMicros <= micros && entry.storeIds.includes(BigInt(storeId)));
  const election = leaderships.findLast(({ timeMicros }) => timeMicros <= micros)?.replay;
  const entry = entries.find(({ id }) => id === election?.entryId);
  return entry && { ...entry, replay: election };
}
