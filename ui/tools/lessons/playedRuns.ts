/** What tests compare of a run and of the lesson that was made from it. */
import { LessonPlayer } from "../../src/lesson/lessonPlayer";
import { parseLesson } from "../../src/lesson/parseLesson";
import { Role, type Event } from "../../src/pb/sessionpb/v1/event_pb";
import type { Run } from "../../src/pb/sessionpb/v1/run_pb";
import type { WasmCluster } from "./wasmCluster";

export interface Outcome {
  readonly leaders: readonly string[];
  readonly logs: readonly unknown[];
  /** All of them, and not only those that the page remembers. */
  readonly answers: readonly unknown[];
}

export async function exportRun(core: WasmCluster): Promise<Run> {
  const reply = await core.send({ case: "exportRun", value: {} });
  if (reply?.result.case !== "run") throw new Error("The run was not exported.");
  return reply.result.value;
}

export async function outcomeOfRun(run: Run, core: WasmCluster): Promise<Outcome> {
  const events: Event[] = [];
  core.onEvents = (more) => events.push(...more);
  await core.send({ case: "reset", value: { run, restorePosition: true } });
  core.onEvents = () => {};
  const peers = core.state.cluster.stores.flatMap(({ peers }) => peers);
  return {
    leaders: peers.filter(({ role }) => role === Role.LEADER).map((p) => `S${p.storeId}, region ${p.regionId}, term ${p.term}`),
    logs: peers.map(({ storeId, regionId, entries, commit, keys }) => ({ storeId, regionId, entries, commit, keys })),
    answers: events.flatMap(({ body }) => (body.case === "operationEnded" ? body.value : [])),
  };
}

/** Plays a lesson to its end, and returns the run that this makes. */
export async function runOfLesson(text: string, core: WasmCluster): Promise<Run> {
  const lesson = parseLesson(text);
  const player = new LessonPlayer(lesson, core, () => {}, { instantly: true });
  core.onWatchMet = (met) => player.watchMet(met);
  await player.start(lesson.steps.length - 1);
  player.stop();
  return exportRun(core);
}

/** Adds a task to the end of a lesson. */
export function withTask(text: string, condition: string, solution: readonly string[]): string {
  return [text, "---", "", "Your turn.", "", "```", `check ${condition}`, "```", "", "```solution", ...solution, "```", ""].join("\n");
}
