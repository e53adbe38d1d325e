/**
 * Everything the page knows of a session: the cluster now, the event log and the branches. Each frame leads to the next
 * state.
 */
import type { Branch, Frame, Hello, Status } from "../../pb/sessionpb/v1/session_pb";
import { applyEvent, clusterFromKeyframe } from "../state/reducer/clusterReducer";
import { noCluster, type Cluster } from "../state/state";
import { truncateEventLog, extendEventLog, firstSeq, lastSeq, startEventLog, type EventLog } from "./eventLog";
import { withPathSegments } from "./messageFlights";
import { updateCheckResults, noCheckResults, type CheckResults } from "./violations";

export interface SessionState {
  readonly hello: Hello | null;
  readonly cluster: Cluster;
  readonly eventLog: EventLog;
  readonly checkResults: CheckResults;
  readonly status: Status | null;
  readonly branches: readonly Branch[];
  /** The highest step seen on this branch; the session is in the past while its step is lower. */
  readonly headSteps: number;
  /** The number of the run, from 0. Results about one run do not apply to another. */
  readonly runs: number;
}

export const noSessionState: SessionState = {
  hello: null,
  cluster: noCluster,
  eventLog: startEventLog(noCluster),
  checkResults: noCheckResults,
  status: null,
  branches: [],
  headSteps: 0,
  runs: 0,
};

/**
 * The session's state after a frame. resetRequested: if a run begins in this frame, it replaces everything known before.
 * state: the cluster's state before the frame's events, in place of a keyframe.
 */
export function applyFrame(previous: SessionState, frame: Frame, resetRequested: boolean, state?: Cluster): SessionState {
  const reset = resetRequested && (state !== undefined || frame.keyframe !== undefined || frame.events[0]?.seq === 1n);
  const branches = frame.branchList?.branches ?? previous.branches;
  const status = frame.status ?? previous.status;
  let { cluster, eventLog } = previous;
  if (reset) {
    cluster = noCluster;
    eventLog = startEventLog(noCluster);
  }
  const before = previous.status?.branchId ?? 0;
  const now = status?.branchId ?? 0;
  // The branch ends earlier than before if its future was discarded.
  const headSeq = Number(frame.status?.headSeq ?? 0n);
  const endSeq = headSeq > 0 && headSeq < lastSeq(eventLog) ? headSeq : Infinity;
  // Events up to here also belong to the current branch.
  const sharedSeq = reset ? Infinity : before === now ? endSeq : lastSharedSeq(branches, before, now);
  const at = state ?? (frame.keyframe ? clusterFromKeyframe(frame.keyframe) : null);
  if (at) {
    eventLog = continueEventLog(eventLog, at, sharedSeq);
    cluster = withPathSegments(at, eventLog.flights);
    if (eventLog.end === at) eventLog = { ...eventLog, end: cluster };
  } else if (sharedSeq !== Infinity) {
    eventLog = truncateEventLog(eventLog, cluster);
  }
  if (frame.events.length > 0) {
    const inStep = cluster.seq === lastSeq(eventLog);
    eventLog = extendEventLog(eventLog, frame.events);
    if (inStep) {
      cluster = eventLog.end;
    } else {
      for (const event of frame.events) cluster = applyEvent(cluster, event);
      if (cluster.seq === lastSeq(eventLog)) cluster = eventLog.end;
    }
  }
  const checkResults = updateCheckResults(reset ? noCheckResults : previous.checkResults, frame, sharedSeq);
  const steps = Number(status?.steps ?? 0n);
  const headSteps = sharedSeq === Infinity && !reset ? Math.max(previous.headSteps, steps) : steps;
  return { hello: frame.hello ?? previous.hello, cluster, eventLog, checkResults, status, branches, headSteps, runs: previous.runs + (reset ? 1 : 0) };
}

/** Keeps the event log if it reaches the keyframe, and starts a new one otherwise. */
function continueEventLog(eventLog: EventLog, at: Cluster, sharedSeq: number): EventLog {
  const reaches = at.seq >= firstSeq(eventLog) - 1 && at.seq <= lastSeq(eventLog) && lastSeq(eventLog) > 0;
  if (!reaches || at.seq > sharedSeq) return startEventLog(at, at.seq <= Math.min(lastSeq(eventLog), sharedSeq) ? eventLog : undefined);
  return sharedSeq === Infinity ? eventLog : truncateEventLog(eventLog, at);
}

/** The last event that two branches share. */
export function lastSharedSeq(branches: readonly Branch[], a: number, b: number): number {
  const ofA = ancestry(branches, a);
  for (const [id, seq] of ancestry(branches, b)) if (ofA.has(id)) return Math.min(seq, ofA.get(id)!);
  return 0;
}

/** The branches that a descends from, each with the last event that a shares with it. */
function ancestry(branches: readonly Branch[], a: number): Map<number, number> {
  const shared = new Map<number, number>();
  let seq = Infinity;
  for (let branch = branches.find((x) => x.id === a); branch; branch = branches.find((x) => x.id === branch!.parentId)) {
    if (shared.has(branch.id)) break;
    shared.set(branch.id, seq);
    seq = Math.min(seq, Number(branch.forkSeq));
  }
  return shared;
}
