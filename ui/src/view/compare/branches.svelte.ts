/** The branches of the run as the user knows them: with names, and without deleted ones. */
import type { Run } from "../../pb/sessionpb/v1/run_pb";
import type { Branch } from "../../pb/sessionpb/v1/session_pb";
import type { BranchLabel, KnownRun } from "../../source/simulation/knownRun";
import { session } from "../session/session.svelte";
import { Reading } from "./reading";

const searchedEvents = 1000;

export interface ListedBranch {
  readonly id: number;
  readonly name: string;
  /** How many branches it descends from. */
  readonly depth: number;
  readonly forkMicros: number;
  readonly isCurrent: boolean;
}

/** In the order of a tree: each branch is followed by those that began in it. */
export function listBranches(): readonly ListedBranch[] {
  const run = session.simulation?.known?.run;
  const current = session.status?.branchId ?? 0;
  const listed: ListedBranch[] = [];
  const add = (parentId: number, depth: number) => {
    for (const branch of session.branches.filter((b) => b.parentId === parentId && b.id !== parentId)) {
      const { id, forkMicros } = branch;
      const label = run?.labels.get(id);
      const isShown = id === current || !label?.deleted;
      if (isShown) listed.push({ id, name: label?.name || defaultName(run, branch), depth, forkMicros: Number(forkMicros), isCurrent: id === current });
      add(id, depth + (isShown ? 1 : 0));
    }
  };
  add(0, 0);
  return listed;
}

/** The list is made anew for every frame, so a name is only searched again if there are other events to search. */
const defaultNames = new WeakMap<Run, { readonly searched: string; readonly name: string }>();

/** The first event that matters and is not in the branch that it began in, without details: "S1 crashes; 1 unsynced batch is lost". */
function defaultName(run: KnownRun | undefined, branch: Branch): string {
  const [id, forkSeq] = [branch.id, Number(branch.forkSeq)];
  if (forkSeq === 0) return "The first run";
  const log = run?.branch(id)?.log;
  const searched = `${id} ${forkSeq} ${Math.min(log?.lastSeq ?? 0, forkSeq + searchedEvents)}`;
  const known = defaultNames.get(branch.run!);
  if (known?.searched === searched) return known.name;
  const event = log?.has(forkSeq) ? new Reading(log, forkSeq).next(searchedEvents) : null;
  const name = event ? event.description.split(/[;:,]/)[0] : `Branch ${id}`;
  defaultNames.set(branch.run!, { searched, name });
  return name;
}

export function setLabel(id: number, label: BranchLabel): void {
  const run = session.simulation?.known?.run;
  if (!run) return;
  run.labels = new Map(run.labels).set(id, { ...run.labels.get(id), ...label });
  // What depends on the labels is shown anew.
  session.branches = [...session.branches];
}
