/** Where a find belongs among the branches of a run. */
import { create } from "@bufbuild/protobuf";
import type { Find } from "../../pb/findpb/v1/find_pb";
import type { Run } from "../../pb/sessionpb/v1/run_pb";
import { BranchSchema, type Branch } from "../../pb/sessionpb/v1/session_pb";
import { continues } from "../simulation/branchLists";

/** The run of a find at the instant at which its search began. The actions that were found are still to come. */
export function runAtStart({ run, startSteps, startMicros, commands }: Find): Run {
  return { ...run!, steps: startSteps, nowMicros: startMicros, actionsDone: run!.actions.length - commands.length };
}

/** Reports whether a branch is the same as a run up to that run's position. */
export function passesThrough({ run: whole }: Branch, run: Run): boolean {
  const done = run.actions.slice(0, run.actionsDone);
  if (!whole || !continues(whole, { ...run, actions: done })) return false;
  const next = whole.actions.at(done.length);
  return !next || (next.atMicros >= run.nowMicros && (next.byTime || next.afterStep >= run.steps));
}

/** A new branch for a find, which leaves the first of the candidates that passes through its start; undefined if none does. */
export function newBranchFor(find: Find, candidates: readonly Branch[], id: number): Branch | undefined {
  const start = runAtStart(find);
  const parent = candidates.find((branch) => branch.headSeq >= find.startSeq && passesThrough(branch, start));
  if (!parent) return undefined;
  return create(BranchSchema, {
    id,
    parentId: parent.id,
    forkSeq: find.startSeq,
    forkMicros: find.startMicros,
    headSeq: find.startSeq,
    actions: start.actions.length,
    run: start,
  });
}
