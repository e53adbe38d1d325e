/** The latest round of a store's loop according to its events: what woke it, and which parts have worked since. */
import type { Event } from "../../pb/sessionpb/v1/event_pb";
import type { EventKind } from "../history/historyEvent";
import { isInput } from "./loop";
import type { PartName } from "./parts";
import type { PastEvents } from "./position";

export interface Round {
  /** The store's recent events since it started, oldest first, and those of the round. */
  readonly recent: readonly Event[];
  readonly events: readonly Event[];
  readonly parts: ReadonlySet<PartName>;
}

const lookBackEvents = 500;

const partsOfKinds: Partial<Record<EventKind, readonly PartName[]>> = {
  roleChanged: ["peers"],
  committed: ["peers"],
  peerCreated: ["peers"],
  peerDestroyed: ["peers"],
  messageSent: ["ready", "network"],
  writeStarted: ["ready", "disk"],
  written: ["disk"],
  synced: ["disk"],
  applied: ["ready", "apply"],
  snapshotRestored: ["ready", "apply"],
  operationEnded: ["callbacks"],
  storeCrashed: ["inputs"],
  storeStopped: ["inputs"],
  storeStarted: [],
};
const endsProcess: ReadonlySet<EventKind | undefined> = new Set<EventKind>(["storeCrashed", "storeStopped", "storeStarted"]);

/** hasSteps: the events are from a simulation, in which each step handles one thing. */
export function latestRound(past: PastEvents, seq: number, storeId: number, hasSteps: boolean): Round {
  const id = BigInt(storeId);
  const own = past
    .eventsBetween(Math.max(past.startSeq, seq - lookBackEvents), seq)
    .filter((e) => e.storeId === id && partsOf(e) !== undefined);
  const lastEnd = own.findLastIndex((e) => endsProcess.has(e.body.case));
  const recent = own.slice(Math.max(0, lastEnd));
  const begins = (e: Event, at: number): boolean =>
    isInput(e) || e.body.case === "written" || e.body.case === "synced" || (hasSteps && e.step !== recent[at - 1]?.step);
  const events = recent.slice(Math.max(0, recent.findLastIndex(begins)));
  return { recent, events, parts: new Set(events.flatMap((e) => partsOf(e)!)) };
}

/** undefined: the event is not the store's work. */
function partsOf(event: Event): readonly PartName[] | undefined {
  const { body } = event;
  if (isInput(event)) return ["inputs", "peers"];
  // The client gives up, or the network copies a message.
  if (body.case === "operationEnded" && body.value.response?.header?.error?.reason.case === "timeout") return undefined;
  if (body.case === "messageSent" && body.value.message?.copyOf) return undefined;
  return body.case && partsOfKinds[body.case];
}
