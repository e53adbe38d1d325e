/** How a run is stored: a small value with its position and what a list shows, and a body that changes only with its content. */
import { fromBinary } from "@bufbuild/protobuf";
import type { Action } from "../../pb/sessionpb/v1/run_pb";
import { BranchListSchema } from "../../pb/sessionpb/v1/session_pb";
import { actionBytes, encodeBranchList, sharedActions } from "../simulation/branchLists";
import type { BranchLabel } from "../simulation/knownRun";
import { alikeActions, branchesOf, runsOf, shownRunsOf, type Branches, type WholeRun } from "../simulation/wholeRun";

export type StoreLook = "leader" | "up" | "down";

/** Runs that are made from a run take this over. */
export interface About {
  /** The user's own; "" if they have given it none. */
  readonly name: string;
  /** Where it comes from, such as a scene's title; "" for a new run. */
  readonly origin: string;
  /** A class must not see it before its teacher says so. */
  readonly isFromFile: boolean;
  /** How many of the first branch's actions are not the user's, because the run has come with them. */
  readonly givenActions: number;
}

/** The second run of a comparison. */
export interface OtherRun {
  readonly whole: WholeRun;
  /** Both runs have the same past. */
  readonly isFork: boolean;
  /** The branch of the first run as which it is kept. */
  readonly keptId?: number;
}

/** As numbers, which hold those of any run exactly. */
interface Position {
  readonly steps: number;
  readonly nowMicros: number;
  readonly actionsDone: number;
  readonly byTime: boolean;
  readonly seq: number;
  readonly playing: boolean;
  readonly branchId: number;
  /** The last event of each branch. */
  readonly headSeqs: readonly number[];
}

/** The user's actions, for a title. */
export interface ActionSummary {
  /** Each is a sessionpb.v1.Action. */
  readonly firstActions: readonly Uint8Array[];
  readonly actions: number;
}

export interface RunValue extends About, ActionSummary {
  readonly seed: string;
  readonly branches: number;
  readonly stores: readonly StoreLook[];
  readonly position: Position;
  readonly otherPosition?: Position;
  /** The name of its EventCache. */
  readonly cache: string;
}

interface EncodedBranches {
  /** A sessionpb.v1.BranchList. */
  readonly list: Uint8Array;
  readonly labels: readonly [number, BranchLabel][];
}

export interface RunBody extends EncodedBranches {
  readonly other?: EncodedBranches & Omit<OtherRun, "whole">;
}

const firstActionsMax = 4;
const titleActionBytesMax = 200;

/** Branch by branch, each with the actions that it does not share with its parent, and then those that only the other run has. */
export function summarizeActions(whole: WholeRun, other: WholeRun | undefined, givenActions: number): ActionSummary {
  const { list, labels } = branchesOf(whole);
  const own = list.branches.flatMap(({ id, parentId, run }): Action[] => {
    const parent = list.branches[parentId - 1]?.run;
    return labels.get(id)?.deleted ? [] : run!.actions.slice(parent ? sharedActions(run!.actions, parent.actions) : givenActions);
  });
  const others = other ? shownRunsOf(other) : [];
  const onlyThere = others.flatMap((run, at) => run.actions.slice(alikeActions(run, [...runsOf(whole), ...others.slice(0, at)])));
  const all = own.concat(onlyThere);
  const first = all.slice(0, firstActionsMax).map(actionBytes);
  return { firstActions: first.filter(({ length }) => length <= titleActionBytesMax), actions: all.length };
}

export function positionOf(whole: WholeRun): Position {
  const { steps, nowMicros, actionsDone, byTime } = whole.run;
  const { branchId, branches } = branchesOf(whole).list;
  const headSeqs = branches.map(({ headSeq }) => Number(headSeq));
  const [seq, playing] = [Number(whole.seq), whole.playing];
  return { steps: Number(steps), nowMicros: Number(nowMicros), actionsDone, byTime, seq, playing, branchId, headSeqs };
}

export function encode(whole: WholeRun): EncodedBranches {
  const { list, labels } = branchesOf(whole);
  const branches = list.branches.map((branch) => ({ ...branch, headSeq: 0n }));
  return { list: encodeBranchList({ ...list, branches, branchId: 0, watches: [] }), labels: [...labels] };
}

/** What comes from a file may be anything. */
export const textOf = (value: unknown): string => (typeof value === "string" ? value : "");

/** Throws if it is damaged. */
export function decode(encoded: EncodedBranches, position: Position): WholeRun {
  const { steps, nowMicros, actionsDone, byTime, seq, playing, branchId, headSeqs } = position;
  const list = { ...fromBinary(BranchListSchema, encoded.list), branchId };
  for (const [at, branch] of list.branches.entries()) branch.headSeq = BigInt(headSeqs[at]);
  const run = { ...list.branches[branchId - 1].run!, steps: BigInt(steps), nowMicros: BigInt(nowMicros), actionsDone, byTime };
  if (list.branches.some((branch) => !branch.run?.config)) throw new Error("a branch has no settings");
  const checked = (label: BranchLabel): BranchLabel => (typeof label?.name === "string" ? label : { deleted: label?.deleted });
  const branches: Branches = { list, labels: new Map(encoded.labels.map(([id, label]) => [id, checked(label)])) };
  // The core takes no list without events, which is that of a run that has never been open.
  return { run, seq: BigInt(seq), playing, branches: headSeqs[0] > 0 ? branches : undefined };
}
