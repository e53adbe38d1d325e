/**
 * A migrated run takes the place of the stored one. The original is kept here, with one run for each of its branches, so that the user can
 * save it at any time. The version that made it can still play it exactly.
 */
import { fromBinary, toBinary } from "@bufbuild/protobuf";
import { createStore, get, update } from "idb-keyval";
import { RunSchema, type Run } from "../../pb/sessionpb/v1/run_pb";
import { withNote } from "../runs/runNote";
import { base64url, fromBase64url } from "../runs/shareLink";
import type { BranchesAtExit } from "./savedRun";

const store = createStore("raftplay originals", "runs");

/** The run of each branch, beginning with the open one. Its note is the branch's name. */
export function runsOfBranches(run: Run, branches?: BranchesAtExit): Run[] {
  if (!branches) return [run];
  const { list, labels } = branches;
  const named = (each: Run, id: number): Run => withNote(each, labels.get(id)?.name ?? "");
  const others = list.branches.filter(({ id }) => id !== list.branchId);
  return [named(run, list.branchId), ...others.map((branch) => named(atLastAction(branch.run!), branch.id))];
}

/** The run of a branch has no position of its own. */
function atLastAction(run: Run): Run {
  const last = run.actions.at(-1);
  const byTime = last?.byTime ?? false;
  return { ...run, actionsDone: run.actions.length, steps: last?.afterStep ?? 0n, nowMicros: last?.atMicros ?? 0n, byTime };
}

/** Reports whether the browser has stored them. */
export async function keepOriginals(runs: readonly Run[]): Promise<boolean> {
  const encoded = runs.map((run) => base64url(toBinary(RunSchema, run)));
  try {
    await update<string[]>("runs", (kept = []) => [...new Set([...kept, ...encoded])], store);
    return true;
  } catch {
    return false; // The storage is forbidden or full.
  }
}

/** All that were ever kept in this browser. */
export async function originalRuns(): Promise<Run[]> {
  try {
    return (await get<string[]>("runs", store))?.map((text) => fromBinary(RunSchema, fromBase64url(text))) ?? [];
  } catch {
    return []; // The storage is forbidden or damaged.
  }
}
