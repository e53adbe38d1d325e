/** A mark says that a store has followed a rule, and with which values. It rests on what the store was seen to do, not on a prediction. */
import type { Bug } from "../../../pb/sessionpb/v1/fault_pb";
import type { LoggedEvent } from "../../eventLog/loggedEvent";
import type { Cluster, Message, Peer } from "../../state/state";
import type { RuleId } from "../../decisions/ruleId";

export interface Mark {
  readonly rule: RuleId;
  /** others: the stores that it is about, as a list in words. */
  readonly say: (others: string) => string;
  /** The store that it is about. Marks of one step with the same rule and topic become one, about all their stores. */
  readonly other?: number;
  readonly topic?: string;
  /** With the rule intact, the store would have done something else. Of a property: it is lost. */
  readonly isBroken?: boolean;
}

/** A request that a store has received, with the store as it was then. */
export interface Request {
  readonly message: Message;
  readonly receiver: Peer;
  /** The receiver had no entries besides those that are shown. */
  readonly isLogSettled: boolean;
  /** Its entries have been seen in the receiver's log. */
  isWritten?: boolean;
}

/** What is remembered of a peer from one event to the next. */
export class PeerMemory {
  /** What it is handling: a message, a tick or a timeout. Unset if that is not known. */
  input?: LoggedEvent;
  /** The requests that it has yet to answer, oldest first. */
  requests: Request[] = [];
  /** The latest event that touches its log. */
  lastTouch?: LoggedEvent;
  /** As a leader: the match indexes that it has learned since its progress was last shown, by store. */
  readonly newMatches = new Map<number, number>();
  /** What its write in progress makes durable. */
  saving?: { readonly writeId: bigint; readonly term: number; readonly vote: number; readonly lastIndex: number };
  /** For each term whose campaign was seen to begin: whether that was a transfer of the leadership. A request does not show it. */
  readonly transferTerms = new Map<number, boolean>();
}

/** An event with the peer that it is about. */
export interface Step {
  readonly event: LoggedEvent;
  readonly was: Peer;
  readonly is: Peer;
  readonly cluster: Cluster;
  readonly memory: PeerMemory;
  /** The run's settings and timers are exact, so it is also known what a store does without any event. */
  readonly isSimulated: boolean;
  readonly has: (bug: Bug) => boolean;
  readonly memoryOf: (storeId: number) => PeerMemory;
}
