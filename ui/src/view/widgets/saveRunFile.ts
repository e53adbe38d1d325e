import { toJson } from "@bufbuild/protobuf";
import { inJson } from "../../i18n";
import { RunSchema, type Run } from "../../pb/sessionpb/v1/run_pb";
import { runsOfBranches } from "../../source/runs/originalRuns";
import type { WholeRun } from "../../source/simulation/wholeRun";
import { noteOf } from "../../source/runs/runNote";
import { download } from "./download";

/** note: what its sender says about the run. */
export function saveRunFile(run: Run, note = "", suffix = ""): void {
  const text = JSON.stringify({ ...(toJson(RunSchema, run) as object), note: note || undefined }, null, 2);
  download(inJson(text), "application/json", `raftplay-run-${run.config?.seed ?? 0n}${suffix}.json`);
}

/** Chromium drops the downloads of a page after the tenth in a second. */
const betweenFilesMillis = 200;

/** Saves a run as it was before its migration, each branch in a file of its own. */
export function saveOriginalFiles(whole: WholeRun): void {
  for (const [at, run] of runsOfBranches(whole).entries())
    setTimeout(() => saveRunFile(run, noteOf(run), `-original-${at + 1}`), at * betweenFilesMillis);
}
