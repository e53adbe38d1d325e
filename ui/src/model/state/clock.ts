/** A store's own clock compared to true time. */
import type { ClockSet, StoreState } from "../../pb/sessionpb/v1/event_pb";
import type { Clock, StoreClock as PbStoreClock } from "../../pb/sessionpb/v1/fault_pb";
import type { StoreClock } from "./state";

const trueRate = 1_000_000;

export function localMicros(clock: StoreClock, nowMicros: number): number {
  return clock.localMicros + Math.round(((nowMicros - clock.atMicros) * clock.ratePpm) / trueRate);
}

/** How far the clock is ahead of true time; negative if it is behind. */
export function skewMicros(clock: StoreClock, nowMicros: number): number {
  return localMicros(clock, nowMicros) - nowMicros;
}

export function runsOnTrueTime(clock: StoreClock): boolean {
  return clock.ratePpm === trueRate && clock.tickJitterMicros === 0;
}

/** "2×", "0.5×". */
export function formatClockRate(ratePpm: number): string {
  return `${Number((ratePpm / trueRate).toFixed(3))}×`;
}

export const trueTime: StoreClock = { ratePpm: 1_000_000, tickJitterMicros: 0, atMicros: 0, localMicros: 0 };

/** A store's clock from a keyframe: the time from the store's state, the rate from the configuration. */
export function clockFromProto(s: StoreState, clocks: readonly PbStoreClock[], timeMicros: number): StoreClock {
  // Sources that do not know about clocks send 0.
  return storeClock(clocks.find((c) => c.storeId === s.id)?.clock, timeMicros, Number(s.localMicros) || timeMicros);
}

/** A store's clock after it was set. */
export function clockAfterSet(set: ClockSet, timeMicros: number): StoreClock {
  return storeClock(set.clock, timeMicros, Number(set.localMicros));
}

function storeClock(clock: Clock | undefined, atMicros: number, localMicros: number): StoreClock {
  // 0 also means true time.
  return { ratePpm: clock?.ratePpm || trueRate, tickJitterMicros: Number(clock?.tickJitterMicros ?? 0n), atMicros, localMicros };
}
