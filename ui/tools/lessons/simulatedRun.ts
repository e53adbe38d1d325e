/** Runs of the real core for tests, written as the scripts of lessons. */
import { LessonPlayer } from "../../src/lesson/lessonPlayer";
import { parseLesson } from "../../src/lesson/parseLesson";
import type { SessionState } from "../../src/model/eventLog/sessionState";
import { WasmCluster } from "./wasmCluster";

let core: Promise<WasmCluster> | undefined;

/** Plays a lesson up to the end of a step, which counts from 0. */
export async function playLesson(text: string, step: number): Promise<SessionState> {
  core ??= WasmCluster.start(new URL("../../build/", import.meta.url));
  const cluster = await core;
  const player = new LessonPlayer(parseLesson(text), cluster, () => {}, { instantly: true });
  cluster.onWatchMet = (met) => player.watchMet(met);
  await player.start(step);
  if (player.mistake) throw new Error(player.mistake.sentence);
  return cluster.state;
}

/** Each line is a setting, a command or a wait. */
export function simulate(...lines: string[]): Promise<SessionState> {
  return simulateSeed(68, ...lines);
}

export function simulateSeed(seed: number, ...lines: string[]): Promise<SessionState> {
  return playLesson(["# A run", "", "For a test.", "", "```scene", `seed ${seed}`, ...lines, "```", "", "It has ended."].join("\n"), 0);
}
