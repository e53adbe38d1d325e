/** The core names an instant by its step, because it does not count the events of the steps that it skips. */
import type { Event } from "../../pb/sessionpb/v1/event_pb";
import type { Inside, InsideItem } from "../../pb/insidepb/v1/insidepb_pb";
import { firstIndexWhere } from "../collections/binarySearch";

export interface StepPosition {
  readonly step: number;
  /** How many events of that step have happened, other than violations. */
  readonly events: number;
}

export interface PastEvents {
  /** The event before the first one. */
  readonly startSeq: number;
  eventsBetween(after: number, through: number): readonly Event[];
}

const eventsAtOnce = 64;

/** The position just after an event; null if the beginning of its step is not known. */
export function positionOf(past: PastEvents, seq: number): StepPosition | null {
  const step = seq > past.startSeq ? past.eventsBetween(seq - 1, seq)[0]?.step : undefined;
  if (step === undefined) return null;
  let events = 0;
  for (let through = seq; through > past.startSeq; through -= eventsAtOnce) {
    const some = past.eventsBetween(Math.max(past.startSeq, through - eventsAtOnce), through);
    events += some.filter((e) => e.step === step && e.body.case !== "violation").length;
    if (some[0].step !== step) return { step: Number(step), events };
  }
  return past.startSeq === 0 ? { step: Number(step), events } : null;
}

export function itemsAt(insides: readonly Inside[], { step, events }: StepPosition): readonly InsideItem[] {
  const later = firstIndexWhere(insides, (i) => Number(i.step) > step || (Number(i.step) === step && i.events > events));
  return insides[later - 1]?.items ?? [];
}
