/** A run with all its branches and its position, but without events. The core can compute those from it. */
import { create, equals } from "@bufbuild/protobuf";
import { ActionSchema, type Action, type Run } from "../../pb/sessionpb/v1/run_pb";
import { BranchListSchema, type BranchList } from "../../pb/sessionpb/v1/session_pb";
import type { RunPosition } from "../source";
import type { BranchLabel } from "./knownRun";

export interface Branches {
  /** It says which branch is the current one. */
  readonly list: BranchList;
  readonly labels: ReadonlyMap<number, BranchLabel>;
}

export interface WholeRun extends RunPosition {
  /** Absent for a run that comes without any, such as that of a link. */
  readonly branches?: Branches;
}

export const noPosition = { steps: 0n, nowMicros: 0n, actionsDone: 0, byTime: false } as const;

/** The branches of a run. One that has none gets a list of one, which has no events yet. */
export function branchesOf({ run, branches }: WholeRun): Branches {
  const only = { id: 1, actions: run.actions.length, run: { ...run, ...noPosition } };
  return branches ?? { list: create(BranchListSchema, { branchId: 1, branches: [only] }), labels: new Map() };
}

export const runsOf = (whole: WholeRun): Run[] => branchesOf(whole).list.branches.map(({ run }) => run!);

/** Under other settings, the same action comes after other steps. */
const isAlike = (a: Action, b: Action | undefined): boolean =>
  b !== undefined && (a === b || equals(ActionSchema, { ...a, afterStep: b.afterStep, byTime: b.byTime, message: b.message }, b));

/** How many actions at the start of a run some other one has too, whatever their settings. */
export function alikeActions({ actions }: Run, others: readonly Run[]): number {
  const firstOwn = others.map((other) => actions.findIndex((action, at) => !isAlike(action, other.actions[at])));
  return firstOwn.includes(-1) ? actions.length : Math.max(0, ...firstOwn);
}

/** Those of the branches that the user has not deleted. */
export function shownRunsOf(whole: WholeRun): Run[] {
  const { list, labels } = branchesOf(whole);
  return list.branches.flatMap(({ id, run }) => (labels.get(id)?.deleted ? [] : run!));
}

/** Reports whether each branch of a run begins some branch of another one. For the current branch, a deleted one does not count. */
export function hasActionsOf(whole: WholeRun, part: WholeRun): boolean {
  const isIn = (run: Run, others: readonly Run[]): boolean => alikeActions(run, others) === run.actions.length;
  return isIn(part.run, shownRunsOf(whole)) && runsOf(part).every((run) => isIn(run, runsOf(whole)));
}
