import { create } from "@bufbuild/protobuf";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { click, elect, find, playOn, settle, tab, textOf, until, usePage } from "../../../../tools/testing/page";
import { until as waitFor } from "../../../../tools/testing/processWorker";
import { Bug } from "../../../pb/sessionpb/v1/fault_pb";
import { RunSchema } from "../../../pb/sessionpb/v1/run_pb";
import { contributions } from "../../session/contributions.svelte";
import { onScreen } from "../../session/onScreen.svelte";
import { playback } from "../../session/playback";
import { runs } from "../../session/runs";
import { stepping } from "../../session/stepping.svelte";

usePage();

beforeEach(() => {
  let state = 1;
  vi.spyOn(Math, "random").mockImplementation(() => (state = (state * 48_271) % 2_147_483_647) / 2_147_483_647);
});
afterEach(() => void vi.mocked(Math.random).mockRestore());

const toggle = async (): Promise<void> => {
  await tab("Faults");
  await click(find("switch", "Random faults"));
};
const counts = (): number[] =>
  /(\d+) faults?, (\d+) confirmed writes?, (\d+) violations?/
    .exec(textOf(find("tabpanel")))!
    .slice(1)
    .map(Number);

/** Here, time passes in leaps, between which the switch can act. */
async function pass(leaps: number): Promise<void> {
  for (let leap = 0; leap < leaps; leap++) await until("2 s pass");
}

test("stores crash and return and the network splits and heals, as ordinary actions that are counted", async () => {
  await toggle();
  await pass(40);
  const { actions } = (await runs.exportRun())!;
  const kinds = new Set(actions.map(({ action }) => action.case));
  expect([...kinds].sort()).toEqual(["crashStore", "partition", "propose", "restartStore", "setLinks"]);
  const [faults, writes, violations] = counts();
  expect(Math.min(faults, writes)).toBeGreaterThan(5);
  expect(violations).toBe(0);

  // In the past, the same actions come again, and no others.
  await playback.seek(Math.round(onScreen.seq / 2));
  await settle();
  expect(counts()[0]).toBeLessThan(faults);
  await pass(5);
  expect(onScreen.branches).toHaveLength(1);

  await playback.newest();
  await toggle();
  await pass(5);
  expect(onScreen.status?.actions).toBe(actions.length);
  expect(contributions.activity.pauseConditions?.list).toEqual([]);
});

test("the run pauses at a violation", async () => {
  await runs.open(create(RunSchema, { config: { ...onScreen.hello!.configDefault!, bugs: [Bug.NO_FSYNC] } }));
  await toggle();
  await playOn();
  expect(onScreen.checkResults.violations[0].timeMicros).toBe(onScreen.nowMicros);
  expect(counts()[2]).toBeGreaterThan(0);
});

test("the switch goes off when another run begins", async () => {
  await toggle();
  await pass(5);
  await runs.restartRun();
  await pass(5);
  expect(onScreen.status?.actions).toBe(0);
  expect(contributions.activity.pauseConditions?.list).toEqual([]);
});

test("Step brings the next action when nothing else would happen", async () => {
  await elect();
  await toggle();
  playback.pause();
  await settle();
  const before = onScreen.status!.actions;
  while (onScreen.status!.actions === before) {
    await click("Step");
    await waitFor(() => !stepping.isMoving);
    await settle();
  }
  expect(stepping.standstill).toBe("");
});
