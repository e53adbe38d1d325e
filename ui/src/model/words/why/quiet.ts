/** Why nothing happened for a while. */
import { t } from "../../../i18n";
import { storeName } from "../describe";
import { isInteresting } from "../../eventLog/interestingEvents";
import type { LoggedEvent } from "../../eventLog/loggedEvent";
import { findLeader } from "../../state/regions";
import type { Explanation } from "./answer";
import { explainNoLeader } from "./elections";
import { explainWaiting, operationEvent } from "./operations";
import { bodyOf, type Past } from "./past";

const quietMicrosMin = 1_000_000;

/** The last event of the region that changed something, if nothing did between it and an event for more than a second. */
export function quietSince(past: Past, event: LoggedEvent, regionId: number): LoggedEvent | undefined {
  if (!changes(event, regionId)) return undefined;
  const before = past.findLast(event.seq, (e) => changes(e, regionId));
  return before && event.timeMicros - before.timeMicros >= quietMicrosMin ? before : undefined;
}

function changes(event: LoggedEvent, regionId: number): boolean {
  if (event.regionId !== regionId && event.regionId !== 0) return false;
  return event.kind === "committed" || event.kind.startsWith("operation") || isInteresting(event.event);
}

/** Adds what kept a region from doing anything between two events. */
export function explainQuiet(x: Explanation, since: LoggedEvent, event: LoggedEvent): void {
  const { past, regionId } = x;
  const { seq } = event;
  const state = past.stateBefore(seq);
  const leader = findLeader(state, regionId);
  const waiting = state.operations.find((o) => !o.response && Number(o.request.header?.regionId) === regionId);
  if (!leader) {
    if (bodyOf(event, "roleChanged")) x.because(event);
    explainNoLeader(x, seq);
  } else if (waiting) {
    explainWaiting(x, seq, waiting, operationEvent(past, "operationStarted", waiting.id));
  } else {
    const idle = past.findFirst(since.seq, (e) => e.storeId === leader.storeId, seq);
    if (idle) x.add(idle, t("{leader} leads term {term}, and no client sends a command.", { leader: storeName(leader.storeId), term: leader.term }));
  }
  x.add(event);
  x.add(since);
}
