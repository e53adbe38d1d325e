/** The overview of a whole run as a list of things to draw: a pure function of its summary, a region and a width. */
import { t, tn } from "../../../../i18n";
import { storeName } from "../../../../model/words/describe";
import { joinFacts } from "../../../../model/words/format";
import type { LoggedEvent } from "../../../../model/eventLog/eventLog";
import type { RunSummary } from "../../../../model/eventLog/runSummary";
import { operationOutcome } from "../../../../model/state/operationOutcome";
import { Role } from "../../../../pb/sessionpb/v1/event_pb";
import { timeToX, type ChartFrame, type TimeWindow } from "../chart/timeAxis";
import { isBadEvent } from "../messages/eventMarks";

export interface Leadership {
  readonly storeId: number;
  readonly term: number;
  readonly fromMicros: number;
  readonly toMicros: number;
}

/** What happened in one slot. */
interface OverviewSlot {
  readonly faults: readonly LoggedEvent[];
  readonly violations: readonly LoggedEvent[];
  /** Requests by the time of their start. */
  readonly requests: number;
  readonly failed: number;
}

export interface OverviewScene {
  readonly window: TimeWindow;
  /** The time of the last event in the scene. A run that plays may already be further. */
  readonly endMicros: number;
  /** In ascending order of terms. Two stores can lead at once if one of them does not know of the newer term. */
  readonly leaderships: readonly Leadership[];
  /** By their position in units of slotPixels. */
  readonly slots: ReadonlyMap<number, OverviewSlot>;
  readonly requestsMax: number;
}

export const slotPixels = 3;

/** The times that the overview shows: the whole run, and some room, so that it does not shrink all the time. */
export function overviewWindow(fromMicros: number, toMicros: number): TimeWindow {
  const length = Math.max(1_000_000, toMicros - fromMicros);
  const power = 10 ** Math.floor(Math.log10(length));
  const factor = [1, 1.5, 2, 3, 4, 5, 6, 8, 10].find((f) => f * power >= length)!;
  return { fromMicros, toMicros: fromMicros + factor * power };
}

/** isSample: the run has only some of the requests, so they are not counted. */
export function buildOverview(run: RunSummary, regionId: number, frame: ChartFrame, isSample = false): OverviewScene {
  const window = overviewWindow(run.startMicros, run.endMicros);
  const slots = new Map<number, { faults: LoggedEvent[]; violations: LoggedEvent[]; requests: number; failed: number }>();
  const slotAt = (micros: number) => {
    const at = Math.floor(timeToX(frame, window, micros) / slotPixels);
    let slot = slots.get(at);
    if (!slot) slots.set(at, (slot = { faults: [], violations: [], requests: 0, failed: 0 }));
    return slot;
  };
  for (const event of run.marks) {
    if (event.kind === "violation") slotAt(event.timeMicros).violations.push(event);
    else if (isBadEvent(event)) slotAt(event.timeMicros).faults.push(event);
  }
  for (const { operation } of isSample ? [] : run.operations) {
    const slot = slotAt(Math.max(operation.startedMicros, run.startMicros));
    const outcome = operationOutcome(operation);
    slot.requests++;
    if (outcome === "refused" || outcome === "unknown") slot.failed++;
  }
  return {
    window,
    endMicros: run.endMicros,
    leaderships: findLeaderships(run, regionId),
    slots,
    requestsMax: Math.max(1, ...[...slots.values()].map((s) => s.requests)),
  };
}

function findLeaderships(run: RunSummary, regionId: number): readonly Leadership[] {
  const found: Leadership[] = [];
  for (const spans of run.roleSpans.values()) {
    for (const { storeId, term, role, up, fromMicros, toMicros, regionId: region } of spans) {
      if (region !== regionId || role !== Role.LEADER || !up) continue;
      const last = found.at(-1);
      // For example, a leader that was paused.
      const isSame = last?.storeId === storeId && last.term === term && last.toMicros === fromMicros;
      if (isSame) found.pop();
      found.push({ storeId, term, fromMicros: isSame ? last.fromMicros : fromMicros, toMicros: toMicros ?? run.endMicros });
    }
  }
  return found.sort((a, b) => a.term - b.term);
}

/** Who leads at a time: the store with the newest term. */
export function leaderAt({ leaderships }: OverviewScene, micros: number): Leadership | undefined {
  return leaderships.findLast((l) => l.fromMicros <= micros && micros < l.toMicros);
}

/** Says who leads at a time. Returns null from the end of the scene on, where all leaderships are cut off. */
export function describeLeaderAt(scene: OverviewScene, micros: number, isSimulated: boolean): string | null {
  if (micros >= scene.endMicros) return null;
  const leader = leaderAt(scene, micros);
  if (leader) return t("{store} leads term {term}", { store: storeName(leader.storeId), term: leader.term });
  // Only a simulation reports every role. A live cluster leaves out regions, and logs may lack a member.
  return isSimulated ? t("No leader") : t("No leader is known");
}

/** Describes the run for screen readers. */
export function describeOverview(scene: OverviewScene, isSample = false): string {
  const slots = [...scene.slots.values()];
  const sum = (count: (slot: OverviewSlot) => number) => slots.reduce((total, slot) => total + count(slot), 0);
  // A live cluster has a leader when the page begins to watch it.
  const changes = scene.leaderships.filter((l) => l.fromMicros > scene.window.fromMicros).length;
  const counts = joinFacts([
    tn(changes, "{count} change of leader", "{count} changes of leader"),
    tn(sum((s) => s.faults.length), "{count} fault", "{count} faults"),
    !isSample && tn(sum((s) => s.requests), "{count} request", "{count} requests"),
    !isSample && tn(sum((s) => s.failed), "{count} failed", "{count} failed"),
    tn(sum((s) => s.violations.length), "{count} violation", "{count} violations"),
  ]);
  return t("The run has {counts}.", { counts });
}
