/** Finds the buffered event at which a step ends. */
import type { Event } from "../../pb/sessionpb/v1/event_pb";
import { StepUnit, type Step } from "../../pb/sessionpb/v1/session_pb";
import type { EventBuffer } from "./eventBuffer";
import { isInteresting } from "../../model/eventLog/interestingEvents";

/** The last event of a step that begins after an event; 0 if the buffer does not have it yet. */
export function findStepEnd(buffer: EventBuffer, after: number, step: Step): number {
  if (step.unit === StepUnit.TICK_ALL) return findTickOfAll(buffer, after);
  // Responses to workload clients are not interesting; see interesting.go.
  const ofWorkloads = new Set(buffer.clusterAt(after).operations.flatMap((o) => (o.workloadClient > 0 ? [o.id] : [])));
  for (let seq = after + 1; seq <= buffer.lastSeq; seq++) {
    const event = buffer.eventAt(seq)!;
    const { body } = event;
    if (body.case === "operationStarted" && body.value.operation?.workloadClient) ofWorkloads.add(Number(body.value.operation.id));
    const skipped = step.unit === StepUnit.INTERESTING && body.case === "operationEnded" && ofWorkloads.has(Number(body.value.id));
    if (!skipped && endsStep(event, step)) return seq;
  }
  return 0;
}

/** The ticks of a store may be left out, or the store may stop. So the step also ends just before another one ticks for the second time. */
function findTickOfAll(buffer: EventBuffer, after: number): number {
  const running = buffer.clusterAt(after).stores.filter((store) => store.up && !store.paused);
  const ticked = new Set<number>();
  for (let seq = after + 1; seq <= buffer.lastSeq; seq++) {
    const { body, storeId } = buffer.eventAt(seq)!;
    if (body.case !== "ticked") continue;
    if (ticked.has(Number(storeId))) return seq - 1;
    ticked.add(Number(storeId));
    if (running.every(({ id }) => ticked.has(id))) return seq;
  }
  return 0;
}

function endsStep(event: Event, { unit, storeId }: Step): boolean {
  const kind = event.body.case;
  switch (unit) {
    case StepUnit.TICK:
      return kind === "ticked" && (!storeId || event.storeId === storeId);
    case StepUnit.MESSAGE:
      return kind === "messageDelivered" || kind === "messageLost";
    case StepUnit.INTERESTING:
      return isInteresting(event);
    case StepUnit.EVENT_EXCEPT_TICK:
      return kind !== "ticked";
    default:
      return true;
  }
}
