/** The latest round of a store's loop according to its events: what woke it, and what it has done since. */
import { LossReason, type Event } from "../../pb/sessionpb/v1/event_pb";
import type { EventKind } from "../eventLog/loggedEvent";
import type { Cluster, Store } from "../state/state";
import { isInput, type Loop } from "./loop";
import type { PastEvents } from "./position";

export interface Round {
  /** The store's recent events since it started, oldest first, and those of the round. */
  readonly recent: readonly Event[];
  readonly events: readonly Event[];
  /** Nothing has happened elsewhere since. */
  readonly isCurrent: boolean;
}

/** Why the core's answer is missing. unavailable: the source is no simulation. foreign: its stores are another program's. */
export type Missing = "asking" | "failed" | "unavailable" | "foreign";

export interface InsideInstant {
  readonly cluster: Cluster;
  readonly store: Store;
  /** The region that the page shows. */
  readonly regionId: number;
  readonly round: Round;
  readonly loop: Loop;
  /** null: the loop is complete. */
  readonly missing: Missing | null;
}

const lookBackEvents = 500;

const work: ReadonlySet<EventKind | undefined> = new Set<EventKind>([
  "roleChanged",
  "committed",
  "peerCreated",
  "peerDestroyed",
  "messageSent",
  "writeStarted",
  "written",
  "synced",
  "applied",
  "snapshotRestored",
  "operationEnded",
]);
const endsProcess: ReadonlySet<EventKind | undefined> = new Set<EventKind>(["storeCrashed", "storeStopped", "storeStarted"]);

/** hasSteps: the events are from a simulation, in which each step handles one thing. */
export function latestRound(past: PastEvents, seq: number, storeId: number, hasSteps: boolean): Round {
  const id = BigInt(storeId);
  const all = past.eventsBetween(Math.max(past.startSeq, seq - lookBackEvents), seq);
  const own = all.filter((e, at) => e.storeId === id && isWork(e) && !replacesDrop(e, all[at - 1]));
  const lastEnd = own.findLastIndex((e) => endsProcess.has(e.body.case));
  const recent = own.slice(Math.max(0, lastEnd));
  const begins = (e: Event, at: number): boolean =>
    isInput(e) || e.body.case === "written" || e.body.case === "synced" || (hasSteps && e.step !== recent[at - 1]?.step);
  const events = recent.slice(Math.max(0, recent.findLastIndex(begins)));
  return { recent, events, isCurrent: hasSteps ? all.at(-1)?.step === own.at(-1)?.step : all.at(-1) === own.at(-1) };
}

function isWork(event: Event): boolean {
  const { body } = event;
  // The client gives up, or the network copies a message.
  if (body.case === "operationEnded" && body.value.response?.header?.error?.reason.case === "timeout") return false;
  if (body.case === "messageSent" && body.value.message?.copyOf) return false;
  return isInput(event) || work.has(body.case) || endsProcess.has(body.case);
}

/** What is sent in the step of the user's drop, such as a reversed vote, is the user's: no store has had a turn since. */
function replacesDrop(event: Event, previous: Event | undefined): boolean {
  const followsDrop = previous?.body.case === "messageLost" && previous.body.value.reason === LossReason.USER;
  return followsDrop && event.body.case === "messageSent" && event.step === previous.step;
}
