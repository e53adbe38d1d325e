/**
 * Messages counted by sender, time slot and colour. The diagram shows these counts when there are too many messages to draw them one by
 * one, so that none is left out.
 */
import { t, tn } from "../../../../i18n";
import { firstIndexWhere } from "../../../../model/collections/binarySearch";
import { storeName } from "../../../../model/words/describe";
import { formatDuration, joinClauses, joinFacts } from "../../../../model/words/format";
import type { RunSummary, SentMessages } from "../../../../model/eventLog/runSummary";
import { messageShape, type MessageColour } from "../../../pictures/stage/messages/messageShape";
import { firstSlot, type Slots } from "../chart/timeAxis";

export const messageColours: readonly MessageColour[] = ["heartbeat", "other", "append", "response", "vote", "snapshot"];

/** The messages that a store sent in one slot. */
export interface DensitySlot {
  readonly storeId: number;
  readonly fromMicros: number;
  readonly toMicros: number;
  /** In the order of messageColours, lost ones included. */
  readonly counts: readonly number[];
  readonly total: number;
  readonly lost: number;
}

export interface MessageDensity {
  /** For each lane, by slot. A slot without messages is missing. */
  readonly lanes: readonly (readonly (DensitySlot | undefined)[])[];
  /** The highest number of messages in one slot. */
  readonly totalMax: number;
}

const colourIndexes: number[] = [];

function colourIndex(type: number): number {
  return (colourIndexes[type] ??= messageColours.indexOf(messageShape(type).colour));
}

let last: { readonly messages: SentMessages; readonly key: string; readonly density: MessageDensity } | null = null;

/** Counts the messages of a region in the given slots. The last result is kept, because the playhead may move while the window does not. */
export function countMessages({ messages, lastSeq }: RunSummary, regionId: number, storeIds: readonly number[], slots: Slots): MessageDensity {
  const key = [lastSeq, regionId, slots.micros, slots.fromMicros, slots.count, ...storeIds].join(" ");
  if (last?.messages !== messages || last.key !== key) last = { messages, key, density: count(messages, regionId, storeIds, slots) };
  return last.density;
}

function count(messages: SentMessages, regionId: number, storeIds: readonly number[], slots: Slots): MessageDensity {
  const first = firstIndexWhere(messages.sentMicros, (t) => t >= slots.fromMicros);
  const end = firstIndexWhere(messages.sentMicros, (t) => t >= slots.fromMicros + slots.count * slots.micros);
  const width = messageColours.length + 1;
  const laneOf = new Map(storeIds.map((id, lane) => [id, lane]));
  const counts = new Uint32Array(storeIds.length * slots.count * width);
  const { sentMicros, from, type, lost, regionId: regions } = messages;
  const start = firstSlot(slots);
  for (let i = first; i < end; i++) {
    if (regions[i] !== regionId && regions[i] !== 0) continue;
    const lane = laneOf.get(from[i]);
    const slot = Math.floor(sentMicros[i] / slots.micros) - start;
    if (lane === undefined) continue;
    const at = (lane * slots.count + slot) * width;
    counts[at + colourIndex(type[i])]++;
    if (lost[i]) counts[at + width - 1]++;
  }
  let totalMax = 0;
  const lanes = storeIds.map((storeId, lane) =>
    Array.from({ length: slots.count }, (_, slot): DensitySlot | undefined => {
      const at = (lane * slots.count + slot) * width;
      const own = counts.subarray(at, at + width - 1);
      let total = 0;
      for (const count of own) total += count;
      if (total === 0) return undefined;
      totalMax = Math.max(totalMax, total);
      const fromMicros = (start + slot) * slots.micros;
      return { storeId, fromMicros, toMicros: fromMicros + slots.micros, counts: [...own], total, lost: counts[at + width - 1] };
    }),
  );
  return { lanes, totalMax };
}

const countByColour: Readonly<Record<MessageColour, (count: number) => string>> = {
  heartbeat: (count) => tn(count, "{count} heartbeat", "{count} heartbeats"),
  other: (count) => tn(count, "{count} other message", "{count} other messages"),
  append: (count) => tn(count, "{count} append", "{count} appends"),
  response: (count) => tn(count, "{count} append response", "{count} append responses"),
  vote: (count) => tn(count, "{count} election message", "{count} election messages"),
  snapshot: (count) => tn(count, "{count} snapshot message", "{count} snapshot messages"),
};

/** "S2 sends 1,204 messages in 500 ms", and of which types they are. */
export function describeSlot({ storeId, fromMicros, toMicros, counts, total, lost }: DensitySlot): { title: string; detail: string } {
  const title = tn(total, "{store} sends {count} message in {duration}", "{store} sends {count} messages in {duration}", { store: storeName(storeId), duration: formatDuration(toMicros - fromMicros) });
  const types = joinFacts(counts.map((count, i) => count > 0 && countByColour[messageColours[i]](count)));
  return { title, detail: joinClauses([types, lost > 0 ? tn(lost, "{count} lost", "{count} lost") : t("none lost")]) };
}
