/** The branches after a rule change, and after a reload for which the browser has stored no events. */
import { create } from "@bufbuild/protobuf";
import { expect, test, vi } from "vitest";
import {
  click,
  find,
  findAll,
  goBack,
  seenDuring,
  select,
  send,
  settle,
  stores,
  textOf,
  until,
  usePage,
} from "../../../../tools/testing/page";
import { until as waitFor } from "../../../../tools/testing/processWorker";
import { crashStore } from "../../../model/actions/builders";
import { Bug } from "../../../pb/sessionpb/v1/fault_pb";
import { RunSchema } from "../../../pb/sessionpb/v1/run_pb";
import { StateViewer } from "../../../source/stateViewer";
import { changeRule } from "../rules/changeRules";
import { commands } from "../../session/commands";
import { notices } from "../../session/notices.svelte";
import { onScreen } from "../../session/onScreen.svelte";
import { playback } from "../../session/playback";
import { runs } from "../../session/runs";
import { comparison } from "./comparison.svelte";
import { keepAsBranch } from "./keepAsBranch";

usePage();

/** The number on the button; 0 if it has none. */
const counted = (): number => Number(textOf(find("button", "Branches")));
const listed = (): string[] => findAll("listitem", undefined, find("dialog", "Branches")).map(textOf);

async function branchAtStart(command: string): Promise<void> {
  await until("0.1 s pass");
  await click("First event");
  await send(command);
}

/** Repeats the run as the playground does after such a reload. */
async function reload(): Promise<void> {
  const simulation = runs.simulation!;
  const atExit = simulation.wholeRun!;
  await runs.replaceRun(atExit.run, true, false, atExit.branches!.list);
  await simulation.completeRestore(atExit, undefined);
  await settle();
}

test("an action in the past says that the old future is kept, and its branch has the command's name", async () => {
  await until("a store leads");
  await send("crash S4");
  expect(notices.all).toEqual([]);
  const { seq } = onScreen;
  await click("Previous event");
  await send("put city Oslo");
  expect(notices.current?.sentence).toContain("The old future is kept.");
  await click("Go back to it");
  expect([onScreen.status?.branchId, onScreen.seq]).toEqual([1, seq]);
  await click("Branches");
  expect(listed()[1]).toMatch(/^put city Oslo/);
});

test("a deleted branch is neither counted nor listed, not even while the run is repeated", async () => {
  await branchAtStart("crash S4");
  await branchAtStart("crash S5");
  await until("a store leads");
  await click("Branches");
  await click(/^Delete.*S4 crashes/);
  const before = listed();
  expect([counted(), before.length]).toEqual([2, 2]);
  const seen = await seenDuring(reload, () => `${counted()} counted, ${listed().length} listed`);
  expect(seen).toEqual(["0 counted, 0 listed", "2 counted, 2 listed"]);
  expect(listed()).toEqual(before);
});

test.each([
  ["Try both adds a branch for new actions", "S5", 3],
  ["Try both adds no branch for actions that one already has", "S4", 2],
])("%s", async (_, store, branches) => {
  await branchAtStart("crash S4");
  await playback.switchBranch(1);
  await reload();
  await click("First event");
  await click("Branches");
  await click("Try both");
  await select("Commands go to", "To the other run");
  await send(`crash ${store}`);
  await click("Continue with this one");
  expect(stores().filter((text) => text.includes(", down"))).toEqual([expect.stringContaining(store)]);
  expect(counted()).toBe(branches);
});

test("a seek to a time after the last event that the page has stops at that event", async () => {
  await branchAtStart("crash S4");
  await until("0.1 s pass");
  const { seq } = onScreen;
  await until("a store leads");
  const electedMicros = onScreen.nowMicros;
  await playback.seek(seq);
  await reload();
  const { lastSeq, endMicros } = onScreen.knownEvents!.summary;
  expect(lastSeq).toBeLessThan(onScreen.headSeq);
  await click("First event");
  playback.seekTime(electedMicros);
  await settle();
  expect([onScreen.seq, onScreen.nowMicros]).toEqual([lastSeq, endMicros]);
});

test("branches stay when a rule is changed, changed back, and the run is restored", async () => {
  await branchAtStart("crash S4");
  await until("a store leads");
  const endMicros = onScreen.nowMicros;
  await playback.switchBranch(1);
  await until("a store leads");
  const { seq } = onScreen;
  await until("0.1 s pass");
  await playback.seek(seq);
  await send("crash S5");
  await click("Branches");
  const before = listed();
  expect(before).toHaveLength(3);

  async function expectBranches(bugs: readonly Bug[]): Promise<void> {
    await settle();
    expect(listed()).toEqual(before);
    const down = (): number[] => onScreen.cluster.stores.flatMap(({ id, up }) => (up ? [] : id));
    await playback.switchBranch(2);
    expect([down(), onScreen.nowMicros, onScreen.config!.bugs]).toEqual([[4], endMicros, bugs]);
    await playback.switchBranch(3);
    expect(down()).toEqual([5]);
  }
  await changeRule(Bug.COMMIT_NEEDS_ALL, true);
  await changeRule(Bug.COMMIT_NEEDS_ALL, false);
  await expectBranches([]);
  await goBack();
  await click("Branches");
  await expectBranches([Bug.COMMIT_NEEDS_ALL]);
});

test("after a double click on a rule change, the run without it can be restored", async () => {
  await branchAtStart("crash S4");
  const answers = await Promise.all([1, 2].map(() => changeRule(Bug.COMMIT_NEEDS_ALL, true)));
  expect(answers).toEqual(["", "Nothing has changed: it was already so."]);
  await settle();
  await goBack();
  expect([onScreen.config!.bugs, counted()]).toEqual([[], 2]);
});

test("after a rule change in both runs, the other run is still kept as a branch", async () => {
  await until("a store leads");
  await click("Branches");
  await click("Try both");
  await changeRule(Bug.COMMIT_NEEDS_ALL, true);
  await settle();
  await select("Commands go to", "To the other run");
  await send("crash S5");
  await click("End the comparison");
  expect(counted()).toBe(2);
  await playback.switchBranch(2);
  await until("0.1 s pass");
  expect(onScreen.cluster.stores[4].up).toBe(false);
});

const storesDown = (): number[] => onScreen.cluster.stores.flatMap(({ id, up }) => (up ? [] : id));

/** S4 is down in a branch, and S5 too in another run with a changed rule. */
async function compareBranchWithChangedRule(): Promise<void> {
  await branchAtStart("crash S4");
  await until("a store leads");
  await click("Branches");
  await click("Try both");
  await select("Commands go to", "To the other run");
  await changeRule(Bug.COMMIT_NEEDS_ALL, true);
  await send("crash S5");
}

test("the other run, with its changed rule, opens beside this one, and Back returns to both", async () => {
  await compareBranchWithChangedRule();
  const { nowMicros } = onScreen;
  await click("Continue with this one");
  await waitFor(() => storesDown().length === 2);
  expect([storesDown(), onScreen.nowMicros, onScreen.config!.bugs]).toEqual([[4, 5], nowMicros, [Bug.COMMIT_NEEDS_ALL]]);
  await goBack();
  await waitFor(() => comparison.state.cluster.stores[4]?.up === false);
  expect([counted(), storesDown(), onScreen.config!.bugs]).toEqual([2, [4], []]);
});

test("when a comparison ends, an other run with actions of its own becomes one of the user's runs", async () => {
  await compareBranchWithChangedRule();
  await click("End the comparison");
  await click("Your runs");
  await waitFor(() => findAll("list", "Your runs").length > 0);
  await click(/^crash S4, crash S5.*The other run/);
  await waitFor(() => storesDown().length === 2);
  expect(onScreen.config!.bugs).toEqual([Bug.COMMIT_NEEDS_ALL]);
});

test("an action that is made while the other run is being opened is carried out there", async () => {
  await compareBranchWithChangedRule();
  const { open } = runs;
  let acting: Promise<unknown> | undefined;
  const opening = vi.spyOn(runs, "open").mockImplementationOnce((...args) => {
    queueMicrotask(() => (acting = commands.act(crashStore(1))));
    return open.apply(runs, args);
  });
  await comparison.continueWithOther();
  opening.mockRestore();
  await acting;
  await settle();
  expect(storesDown()).toEqual([1, 4, 5]);
});

test("the other run does not become a branch of a run that begins while it is being kept", async () => {
  await until("a store leads");
  const main = runs.simulation!;
  const other = (await main.fork(new StateViewer()))!;
  await other.send({ case: "act", value: { action: crashStore(4) } });
  const [branchId] = await Promise.all([keepAsBranch(main, other, 0), runs.open(create(RunSchema, { config: onScreen.config! }))]);
  other.stop();
  await settle();
  expect([branchId, counted()]).toEqual([0, 0]);
});
