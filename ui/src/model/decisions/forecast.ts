/** What holds for all future leaders, as Predict in core/givenlogs computes it. */

/** The terms of its entries, from index 1. */
export type Log = readonly number[];

export interface Voter {
  readonly log: Log;
  /** Logs of which it may still receive any prefix. */
  readonly incoming: readonly Log[];
}

interface Forecast {
  /** What every future leader has. */
  readonly safe: Log;
  /** No future leader has an entry that none of these has. */
  readonly leaders: readonly Log[];
}

export type Predict = (voters: readonly Voter[], quorum: number) => Forecast;
