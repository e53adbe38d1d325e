/** A run of another revision as it was, for the version that can still play it exactly. That opens one branch at a time. */
import type { Run } from "../../pb/sessionpb/v1/run_pb";
import { branchesOf, type WholeRun } from "../simulation/wholeRun";
import { withNote } from "./runNote";

/** The run of each branch, beginning with the open one. Its note is the branch's name. */
export function runsOfBranches(whole: WholeRun): Run[] {
  const { list, labels } = branchesOf(whole);
  const named = (each: Run, id: number): Run => withNote(each, labels.get(id)?.name ?? "");
  const others = list.branches.filter(({ id }) => id !== list.branchId);
  return [named(whole.run, list.branchId), ...others.map((branch) => named(atLastAction(branch.run!), branch.id))];
}

/** The run of a branch has no position of its own. */
function atLastAction(run: Run): Run {
  const last = run.actions.at(-1);
  const byTime = last?.byTime ?? false;
  return { ...run, actionsDone: run.actions.length, steps: last?.afterStep ?? 0n, nowMicros: last?.atMicros ?? 0n, byTime };
}
