/** A fact is one thing that an audience should be told. Facts of one phase that happen close together are a moment; see moments.ts. */
import { listStores } from "../describe/names";
import type { LoggedEvent } from "../../eventLog/eventLog";
import type { Cluster, Entry } from "../../state/state";

export type Phase =
  | "fault"
  | "pre-vote"
  | "campaign"
  | "vote"
  | "step down"
  | "outcome"
  | "request"
  | "refusal"
  | "copy"
  | "confirm"
  | "commit"
  | "answer"
  | "learn"
  | "snapshot"
  | "balance"
  | "loop";

export interface Fact {
  readonly phase: Phase;
  /** Facts with the same topic share one sentence, which names all their stores. */
  readonly topic: string;
  /** The store that the sentence names, if that is not the store of the event. */
  readonly storeId?: number;
  /** The entry that it is about. */
  readonly entry?: Entry;
  /** The entry is highlighted only in the logs of the stores that the sentence names. */
  readonly highlightsOnlyNamed?: boolean;
  /** It is told first, although its effects were reported before it. */
  readonly isCause?: boolean;
  /** It is left out if its moment has anything else to say. */
  readonly isMinor?: boolean;
  /** A remark at the end of the caption. It is not about the run, so a lesson that is made from the run leaves it out. */
  readonly note?: () => string;
  /** end: the cluster at the end of the moment. */
  say(who: Subject, end: Cluster): string;
}

/** The stores that a sentence is about. */
export interface Subject {
  readonly count: number;
  readonly stores: string;
}

export function subjectOf(storeIds: Iterable<number>): Subject {
  const ids = [...storeIds].sort((a, b) => a - b);
  return { count: ids.length, stores: listStores(ids) };
}

/** An event with the states around it, as seen from one region. */
export interface Change {
  readonly event: LoggedEvent;
  readonly before: Cluster;
  readonly after: Cluster;
  readonly regionId: number;
}

/** Is called for each event in turn, and may remember earlier ones. */
export type FactFinder = (change: Change) => Fact | undefined;
