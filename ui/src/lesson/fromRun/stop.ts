/** A place in a run at which a script has to stop. */

export interface Stop {
  /** The last event before it, and the simulated time. */
  readonly seq: number;
  readonly micros: number;
  /** Conditions that may first be true there, the best first. */
  readonly conditions: readonly string[];
  /**
   * The first event that is as good as seq, because a command shows the rest of its step anyway.
   * Greater than seq if time has passed since the last event.
   */
  readonly seqMin: number;
  /** A time in this range is as good. Without it, only an event is. */
  readonly times?: { readonly min: number; readonly max: number };
}
