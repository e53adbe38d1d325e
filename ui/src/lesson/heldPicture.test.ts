import { beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { Pace } from "../pb/sessionpb/v1/session_pb";
import { Simulation } from "../source/simulation/simulation";
import { StateViewer } from "../source/stateViewer";
import { imitateBrowser, until } from "../../tools/testing/processWorker";
import { LessonPlayer } from "./lessonPlayer";
import type { LessonCluster } from "./lessonRuns";
import { parseLesson } from "./parseLesson";

vi.mock("../source/simulation/loadWasm", async () => ({ loadWasm: (await import("../../tools/testing/processWorker")).compileWasm }));

const block = (kind: string, ...lines: string[]): string => ["```" + kind, ...lines, "```"].join("\n");
const steps = [
  `${block("scene", "seed 1", "stores 3", "5 s", "crash S1", "2 s", "restart S1", "1 s")}\n\nThe scene has ended at 8 s.`,
  `Two more seconds are skipped.\n\n${block("", "skip 1 s", "crash S2", "skip 1 s")}`,
  `One is skipped, and one is shown.\n\n${block("", "skip 1 s", "1 s")}`,
  `Two are shown.\n\n${block("", "1 s", "restart S2", "1 s")}`,
];
const lesson = parseLesson(`# Title\n\nSummary.\n\n${steps.join("\n\n---\n\n")}`);

beforeAll(() => imitateBrowser());

/** seconds: the times of the run that the page has shown, in order. */
async function open(): Promise<{ player: LessonPlayer; cluster: LessonCluster; viewer: StateViewer; seconds: () => number[] }> {
  const viewer = new StateViewer();
  const simulation = new Simulation(viewer);
  const cluster: LessonCluster = {
    get state() {
      return viewer.state;
    },
    send: (command) => simulation.send(command),
    play: () => simulation.send({ case: "play", value: { pace: Pace.INSTANT } }),
    holdPicture: (isHeld) => viewer.holdPicture(isHeld),
  };
  const player = new LessonPlayer(lesson, cluster, () => {});
  const shown = new Set<number>();
  viewer.changed = ({ frame }) => {
    const { cluster, status } = viewer.shown;
    if (cluster.stores.length > 0) shown.add(Number(status!.nowMicros) / 1e6);
    for (const met of frame?.watchesMet ?? []) player.watchMet(met);
  };
  simulation.start();
  onTestFinished(() => simulation.stop());
  await until(() => viewer.state.hello);
  return { player, cluster, viewer, seconds: () => [...shown] };
}

test("of a scene, and of what a step skips, only the end is shown", async () => {
  const { player, seconds } = await open();
  await player.start();
  expect(seconds()).toEqual([8]);
  await player.next();
  expect(seconds()).toEqual([8, 10]);
  expect(player.mistakes).toEqual([]);
});

test("a lesson that opens at a later step shows nothing before that step begins to play", async () => {
  const { player, seconds } = await open();
  await player.start(2);
  expect([seconds().at(0), seconds().at(-1)]).toEqual([11, 12]);
});

test("a reader who skips ahead sees only the end of the step", async () => {
  const { player, seconds } = await open();
  await player.start(2);
  await Promise.all([player.next(), player.next()]);
  expect(seconds().filter((second) => second > 12)).toEqual([14]);
});

test("a reader who skips ahead while the step waits for the cluster sees only its end", async () => {
  const { player, cluster, seconds } = await open();
  await player.start(2);
  // The run stands still, as if it played very slowly.
  const play = vi.spyOn(cluster, "play").mockResolvedValue(null);
  const step = player.next();
  await until(() => play.mock.calls.length > 0);
  await Promise.all([step, player.next()]);
  expect(seconds().filter((second) => second > 12)).toEqual([14]);
});

test("a reader who goes back while time is skipped sees the cluster again", async () => {
  const { player, viewer } = await open();
  await player.start();
  void player.next();
  await until(() => viewer.shown !== viewer.state);
  await player.back();
  expect(viewer.shown).toBe(viewer.state);
});
