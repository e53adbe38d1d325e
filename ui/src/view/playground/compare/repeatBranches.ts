/** Carries the branches of the run over to its repetition under other rules or settings. */
import type { UnseenCluster } from "../../../lesson/checkLesson";
import { withUnseenSimulation } from "../../../lesson/unseenSimulation";
import { repeatedRun } from "../../../model/runs/repeatedRun";
import type { Config, Run } from "../../../pb/sessionpb/v1/run_pb";
import type { Branch } from "../../../pb/sessionpb/v1/session_pb";
import type { Branches } from "../../../source/simulation/wholeRun";
import { onScreen } from "../../session/onScreen.svelte";
import { runs } from "../../session/runs";
import { listBranches } from "./branches.svelte";

interface Repetition {
  readonly run: Run;
  /** Undefined if the run has none, and null if they could not be repeated. */
  readonly branches: Branches | null | undefined;
}

/** The run on the screen and its branches, with other settings. Resolves with undefined if the user has left that run meanwhile. */
export async function repeatWithBranches(change: (config: Config) => void): Promise<Repetition | undefined> {
  const { runNumber, signal } = onScreen;
  const run = await runs.exportRun();
  if (!run?.config || signal.aborted) return undefined;
  const outline = (): string => [onScreen.status?.branchId, onScreen.status?.actions].join();
  const before = outline();
  const branches = await repeatBranches(change).catch(() => null);
  if (signal.aborted || runNumber !== onScreen.runNumber) return undefined;
  // The user has acted meanwhile, which must not be lost.
  if (outline() !== before) return repeatWithBranches(change);
  return { run: repeatedRun(run, change), branches };
}

/**
 * Each branch keeps its actions, and the times at which it begins and ends. Other rules give other
 * events, so a second simulation finds out which events are at those times. Rejects if that fails.
 */
async function repeatBranches(change: (config: Config) => void): Promise<Branches | undefined> {
  const kept = runs.simulation?.wholeRun?.branches;
  if (!kept || kept.list.branches.length === 1) return undefined;
  // A default name comes from a branch's events, which the page gets only when the user goes there.
  const labels = new Map(kept.labels);
  for (const { id, name, depth } of listBranches()) {
    if (depth > 0) labels.set(id, { ...labels.get(id), name });
  }
  const branches: Branch[] = [];
  await withUnseenSimulation(async (core) => {
    for (const branch of kept.list.branches) {
      const run = repeatedRun(branch.run!, change);
      // Just before the fork, the two branches are certain to be the same.
      const forkSeq = branch.parentId > 0 ? await seqAt(core, run, branch.forkMicros - 1n) : 0n;
      // A fork can be later than the last event, and the branch must reach it.
      const forks = kept.list.branches.filter((b) => b === branch || b.parentId === branch.id);
      const times = [await endOf(core, branch, kept), ...forks.map(({ forkMicros }) => forkMicros)];
      const headSeq = await seqAt(core, run, BigInt(Math.max(...times.map(Number))));
      branches.push({ ...branch, run, forkSeq, headSeq });
    }
  }, onScreen.signal);
  return { list: { ...kept.list, branches }, labels };
}

/** The time of a branch's last event. */
async function endOf(core: UnseenCluster, { id, run, headSeq }: Branch, kept: Branches): Promise<bigint> {
  const log = runs.simulation?.known?.run.branch(id)?.log;
  if (log?.has(Number(headSeq))) return BigInt(log.clusterAt(Number(headSeq)).timeMicros);
  await core.send({ case: "reset", value: { run, branches: { ...kept.list, branchId: id } } });
  await core.send({ case: "seek", value: { seq: headSeq } });
  return core.state.status!.nowMicros;
}

/** The last event that has happened at a time. */
async function seqAt(core: UnseenCluster, run: Run, nowMicros: bigint): Promise<bigint> {
  const actionsDone = run.actions.filter(({ atMicros }) => atMicros <= nowMicros).length;
  const restorePosition = nowMicros >= 0n;
  const positioned = restorePosition ? { ...run, nowMicros, actionsDone } : run;
  const reply = await core.send({ case: "reset", value: { run: positioned, restorePosition } });
  if (!reply || reply.failure) throw new Error(reply?.failure);
  return core.state.status!.seq;
}
