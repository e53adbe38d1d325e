/**
 * A migrated run takes the place of the stored one. The original is kept here, with one run for each of its branches, so that the user can
 * save it at any time. The version that made it can still play it exactly.
 */
import { fromBinary, toBinary } from "@bufbuild/protobuf";
import { RunSchema, type Run } from "../../pb/sessionpb/v1/run_pb";
import type { BranchList } from "../../pb/sessionpb/v1/session_pb";
import { base64url, fromBase64url } from "../runs/shareLink";
import { sharedStorage } from "../storage";

const key = "raftplay.originalRuns";

const encodedRuns = (): string[] => sharedStorage.get(key).split(" ").filter(Boolean);

/** Returns the runs of all branches, beginning with the open one. */
export function keepOriginal(run: Run, list?: BranchList): Run[] {
  const others = list?.branches.filter(({ id }) => id !== list.branchId).map((branch) => atLastAction(branch.run!)) ?? [];
  const runs = [run, ...others];
  const encoded = new Set([...encodedRuns(), ...runs.map((each) => base64url(toBinary(RunSchema, each)))]);
  sharedStorage.set(key, [...encoded].join(" "));
  return runs;
}

/** The run of a branch has no position of its own. */
function atLastAction(run: Run): Run {
  const last = run.actions.at(-1);
  const byTime = last?.byTime ?? false;
  return { ...run, actionsDone: run.actions.length, steps: last?.afterStep ?? 0n, nowMicros: last?.atMicros ?? 0n, byTime };
}

/** Returns all that were ever kept in this browser. */
export function originalRuns(): Run[] {
  return encodedRuns().flatMap((text) => {
    try {
      return fromBinary(RunSchema, fromBase64url(text));
    } catch {
      return []; // The storage may hold anything.
    }
  });
}
