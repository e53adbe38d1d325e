/** Opens the file of a run, wherever it was chosen or dropped. */
import { FileProblem } from "../../source/files/packedFile";
import { parseRun } from "../../source/runs/runFile";
import { runText, type SavedFile } from "../../source/files/savedFile";
import { session } from "../session/session.svelte";
import { sourceSwitcher } from "./sourceSwitcher.svelte";

/** Returns a sentence if the file is no run; the page then stays as it is. */
export async function openRun(name: string, { kind, problem, content }: SavedFile): Promise<string> {
  if (kind === "backup") return `${name} is a backup of a cluster's keys, which “raftplay ctl import” reads.`;
  if (problem) return `${name} ${problem}.`;
  let run;
  try {
    run = parseRun(runText(content));
    if (!run.config) throw new Error("it has no configuration");
  } catch (error) {
    if (error instanceof FileProblem) return `${name} ${error.message}.`;
    return `${name} is not an exported run (${(error instanceof Error ? error.message : String(error)).slice(0, 200)}).`;
  }
  await sourceSwitcher.switchTo("simulation");
  await session.loaded();
  await session.reset(run, { restorePosition: true, keepPrevious: true });
  return "";
}
