/** Where a state's events come from, which decides what follows from the absence of one. */
import type { Config } from "../../pb/sessionpb/v1/run_pb";
import type { Cluster } from "./state";

/** Reports whether events before this state were left out, so that its stores may be of different moments. */
export const hasGaps = ({ gapMicros }: Cluster): boolean => gapMicros !== undefined;

/** Only a simulation has a seed, and it reports every event. A seed of 0 looks like none. */
export const hasSeed = (config: Config | null): boolean => Boolean(config?.seed);
