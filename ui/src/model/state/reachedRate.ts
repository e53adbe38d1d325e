/** How many commands of workload clients succeed in a second. */
import type { Traffic } from "./metricsPoints";
import type { Operation } from "./state";

const windowMicros = 2_000_000;
/** A rate needs this much time, or this many commands. */
const spanMicrosMin = 200_000;
const succeededMin = 50;

/** By the stores' counters, which include other clients. */
export function countedRate({ answeredPerSecond, failedPerSecond }: Traffic): number {
  return answeredPerSecond - (failedPerSecond ?? 0);
}

/** By the newest operations of a simulation, in the order of their starts; null until there are enough. */
export function observedRate(operations: readonly Operation[], nowMicros: number): number | null {
  const ofClients = operations.filter((o) => o.workloadClient > 0);
  if (ofClients.length === 0) return null;
  // Older operations may have been forgotten.
  const fromMicros = Math.max(nowMicros - windowMicros, ofClients[0].startedMicros);
  const spanMicros = nowMicros - fromMicros;
  const succeeded = ofClients.filter((o) => o.response && !o.response.header?.error && o.endedMicros > fromMicros).length;
  const isEnough = spanMicros >= spanMicrosMin || succeeded >= succeededMin;
  return isEnough ? Math.round((succeeded * 1e6) / spanMicros) : null;
}
