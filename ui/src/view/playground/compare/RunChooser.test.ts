/** Controls reach the run that the user has chosen under Try both. */
import { beforeEach, expect, test, vi } from "vitest";
import {
  ask,
  choose,
  click,
  closeDialog,
  elect,
  fill,
  find,
  findAll,
  goBack,
  select,
  send,
  settle,
  tab,
  textOf,
  until,
  usePage,
} from "../../../../tools/testing/page";
import { until as waitFor } from "../../../../tools/testing/processWorker";
import { crashStore } from "../../../model/actions/builders";
import type { Cluster } from "../../../model/state/state";
import { Bug } from "../../../pb/sessionpb/v1/fault_pb";
import { editedBytesMax } from "../keys/typedBytes";
import { changeRule } from "../rules/changeRules";
import { commands } from "../../session/commands";
import { dialogs } from "../../session/dialogs.svelte";
import { extensions } from "../../session/extensions";
import { onScreen } from "../../session/onScreen.svelte";
import { runs } from "../../session/runs";
import { sharedSelection } from "../../session/sharedSelection.svelte";
import { choose as chooseItem } from "../../session/shell/controls.svelte";
import { comparison } from "./comparison.svelte";
import { openComparison } from "./openComparison";

usePage();

const goTo = (label: string): Promise<void> => select("Commands go to", label);

/** A fact about this run, and about the other one. */
function inEach<Fact>(read: (cluster: Cluster) => Fact): Fact[] {
  return [onScreen.cluster, comparison.state.cluster].map(read);
}

/** The page repeats the branches first, and ends on the one in which S4 has crashed. */
async function openOtherRun(): Promise<void> {
  await click("Your runs");
  await waitFor(() => findAll("list", "Your runs").length > 0);
  await click(findAll("button", /The other run/)[0]);
  await waitFor(() => onScreen.cluster.stores[3]?.up === false);
  await settle();
}

beforeEach(async () => {
  await elect();
  await ask("put city Kyoto");
  await openComparison();
  await comparison.tryBoth();
  await settle();
  await goTo("To the other run");
});

async function finishCommands(): Promise<void> {
  await goTo("To both runs");
  await until("0.3 s pass");
  await goTo("To the other run");
}

test("Keys lists the other run's keys, and deletes there", async () => {
  await send("put city Oslo");
  await finishCommands();
  dialogs.keyTable = true;
  await settle();
  expect(textOf(find("dialog", "Keys"))).toContain("Oslo");
  await click(find("button", /^Delete/, find("dialog", "Keys")));
  await closeDialog("Keys");
  await finishCommands();
  expect(inEach(({ stores }) => stores[0].peers[0].keys.length)).toEqual([1, 0]);
});

test.each([
  ["To the other run", [false, true]],
  ["To this run", [true, false]],
  ["To both runs", [true, true]],
])("a rule change goes %s, and each run keeps its actions", async (label, changed) => {
  await send("crash S5");
  await goTo(label);
  const { choice } = comparison;
  await send("change rule commit-needs-all");
  await vi.waitFor(() => {
    expect(inEach(({ config }) => config?.bugs.includes(Bug.COMMIT_NEEDS_ALL))).toEqual(changed);
    expect(inEach(({ stores }) => stores[4].up)).toEqual([true, false]);
  }, 60_000);
  expect(comparison.choice).toBe(choice);
});

test("the list of stores offers what is possible in the other run", async () => {
  await send("crash S5");
  await choose("S5", /^Restart(?! with an empty)/);
  expect(inEach(({ stores }) => stores[4].up)).toEqual([true, true]);
});

test("a setting for both runs leaves their other settings apart", async () => {
  await send("loss 1%");
  await send("clients bank 1");
  await goTo("To both runs");
  await send("latency 30ms");
  await send("clients sets 1");
  expect(inEach(({ config }) => config!.network!.latencyMicros)).toEqual([30_000n, 30_000n]);
  expect(inEach(({ config }) => config!.network!.lossPpm)).toEqual([0, 10_000]);
  expect(inEach(({ config }) => config!.workloads.length)).toEqual([1, 2]);
});

test("buttons for both runs leave their other settings apart", async () => {
  for (const line of ["latency 50ms", "clients bank 1", "clog S1 > S2"]) await send(line);
  await goTo("To both runs");
  await send("loss 1%");
  await tab("Faults");
  await click(/^Repair: 1/);
  expect(inEach(({ config }) => config!.network!.lossPpm)).toEqual([0, 0]);
  expect(inEach(({ config }) => config!.network!.latencyMicros)).toEqual([20_000n, 50_000n]);

  await tab("Clients");
  await click("Add a client to sets");
  expect(inEach(({ config }) => config!.workloads.length)).toEqual([1, 2]);

  sharedSelection.select({ kind: "link", a: 1, b: 2 });
  await settle();
  await tab("Details");
  await click("Cut both ways");
  expect(inEach(({ config }) => config!.links.some(({ cut }) => cut))).toEqual([true, true]);
  expect(inEach(({ config }) => config!.links.some((link) => link.clogged))).toEqual([false, true]);
});

test("a dialog acts in the run from whose stage it was opened", async () => {
  await goTo("To this run");
  const opensDialog = { kind: "electionTimeout", storeId: 2 } as const;
  chooseItem({ name: "", detail: "", refusal: "", action: null, opensDialog }, "other");
  await settle();
  const field = find("textbox", "Timeout in ticks") as HTMLInputElement;
  await fill(field, "77");
  field.form!.requestSubmit();
  await vi.waitFor(() => expect(inEach(({ stores }) => stores[1].peers[0].timer.timeoutTicks === 77)).toEqual([false, true]), 60_000);
});

test("a run with other rules can be opened after the comparison has ended", async () => {
  await comparison.withSettings((config) => config.bugs.push(Bug.COMMIT_NEEDS_ALL));
  await settle();
  await goTo("To the other run");
  await send("crash S4");
  await click("End the comparison");
  await openOtherRun();
  expect(onScreen.config?.bugs).toEqual([Bug.COMMIT_NEEDS_ALL]);
  expect(onScreen.cluster.stores[3].up).toBe(false);
});

test("Partition… cuts both runs", async () => {
  await goTo("To both runs");
  await click("Partition…");
  const side = find("checkbox", /S5/) as HTMLInputElement;
  await click(side);
  side.form!.requestSubmit();
  await settle();
  expect(inEach(({ config }) => config!.links.some(({ cut }) => cut))).toEqual([true, true]);
});

test("Keys deletes different values in both runs, and Undo gives each its own back", async () => {
  const values = () => inEach(({ stores }) => stores[0].peers[0].keys.map(({ value }) => value));
  await send("put city Oslo");
  await goTo("To both runs");
  await until("0.3 s pass");
  dialogs.keyTable = true;
  await settle();
  await click(find("button", /^Delete/, find("dialog", "Keys")));
  await until("0.3 s pass");
  expect(values()).toEqual([[], []]);
  await click(find("button", /^Undo/, find("dialog", "Keys")));
  await until("0.3 s pass");
  expect(values()).toEqual([["Kyoto"], ["Oslo"]]);
});

test("Keys says that a deletion has failed in the other run", async () => {
  await send("put city Oslo");
  await goTo("To both runs");
  dialogs.keyTable = true;
  await settle();
  await click(find("button", /^Delete/, find("dialog", "Keys")));
  await until("0.3 s pass");
  expect(textOf(find("dialog", "Keys"))).toMatch(/Deleted city\. In the other run: .*Oslo/);
});

test("Keys leaves a value of the other run that is too large to restore", async () => {
  await send(`put city ${"x".repeat(editedBytesMax + 1)}`);
  await goTo("To both runs");
  await until("0.3 s pass");
  dialogs.keyTable = true;
  await settle();
  await click(find("button", /^Delete/, find("dialog", "Keys")));
  await until("0.3 s pass");
  expect(inEach(({ stores }) => stores[0].peers[0].keys.length)).toEqual([0, 1]);
  expect(textOf(find("dialog", "Keys"))).toContain("Deleted city. In the other run:");
});

test("Keys says that the other run has refused to delete another large value", async () => {
  await send(`put city ${"x".repeat(editedBytesMax + 1)}`);
  await goTo("To this run");
  await send(`put city ${"y".repeat(editedBytesMax + 1)}`);
  await goTo("To both runs");
  await until("0.3 s pass");
  dialogs.keyTable = true;
  await settle();
  await click(find("button", /^Delete/, find("dialog", "Keys")));
  await click("Delete permanently");
  expect(textOf(find("dialog", "Keys"))).toContain("The other run has refused it.");
});

test("a region that only the other run has is not said to be shown", async () => {
  await send("split m");
  await goTo("To both runs");
  await until("1 s pass");
  await goTo("To the other run");
  await send("put z 1");
  expect(inEach(({ stores }) => stores[0].peers.length)).toEqual([1, 2]);
  expect(textOf()).not.toContain("Now showing region");
});

test("each run starts its own load again", async () => {
  await send("clients bank 1");
  await goTo("To both runs");
  await send("clients sets 1");
  await click("Stop load");
  await click("Start load");
  expect(inEach(({ config }) => config!.workloads.length)).toEqual([1, 2]);
});

test("a store's menu leaves the clocks of both runs apart", async () => {
  await choose("S5", /^Clock/, /^Run at 2/);
  await goTo("To both runs");
  await choose("S5", /^Clock/, /^Tick late/);
  expect(inEach(({ stores }) => stores[4].clock.tickJitterMicros)).toEqual([50_000, 50_000]);
  expect(inEach(({ stores }) => stores[4].clock.ratePpm === 2_000_000)).toEqual([false, true]);
  await choose("S5", /^Clock/, /^Run at 2/);
  expect(textOf()).toContain("Nothing was done in the other run. It already does.");
});

test("a command adds a store only to the run that lacks it", async () => {
  await click("Add store");
  await goTo("To both runs");
  await send("add S6");
  expect(inEach(({ stores }) => stores.length)).toEqual([6, 6]);
});

test("nothing of a command is done if only one of its actions is allowed", async () => {
  await goTo("To both runs");
  const remove = extensions.use({
    admit: (actions) => (actions.length === 1 ? null : () => "Not now."),
  });
  await send("add S6");
  remove();
  expect(textOf()).toContain("Not now.");
  expect(inEach(({ stores }) => stores.length)).toEqual([5, 5]);
});

test("an action on the other stage has an outcome, whichever run is chosen", async () => {
  chooseItem({ name: "", detail: "", refusal: "", action: crashStore(5) }, "other");
  await settle();
  expect(textOf(find("region", "Client"))).toContain("In the other run: S5 crashes");
  await goTo("To this run");
  expect(textOf(find("region", "Client"))).toContain("In the other run: S5 crashes");
});

test("a rule change in the other run is confirmed", async () => {
  await changeRule(Bug.COMMIT_NEEDS_ALL, true);
  await settle();
  expect(textOf()).toContain("In the other run: The run was repeated");
});

test("the other run stays with this one when the user opens another run, or visits another place", async () => {
  await send("crash S4");
  await goTo("To this run");
  await changeRule(Bug.COMMIT_NEEDS_ALL, true);
  await settle();
  const expectBoth = async () => {
    await waitFor(() => comparison.state.cluster.stores[3]?.up === false);
    expect(inEach(({ config }) => config?.bugs)).toEqual([[Bug.COMMIT_NEEDS_ALL], []]);
  };
  await click("New run");
  await click("Start paused");
  expect(comparison.open).toBe(false);
  await goBack();
  await expectBoth();
  await click("Learn");
  await click("Playground");
  await expectBoth();
});

test("a client is added to those that each run has", async () => {
  await send("clients sets 3");
  await goTo("To both runs");
  await tab("Clients");
  await click("Add a client to sets");
  expect(inEach(({ config }) => config!.workloads[0].clients)).toEqual([1, 4]);
});

test("a link's dialog keeps the settings of each run that it has no field for", async () => {
  await send("tail 10% 1s");
  await goTo("To both runs");
  dialogs.link = { from: 1, to: 2 };
  await settle();
  (find("textbox", "Jitter") as HTMLInputElement).form!.requestSubmit();
  await settle();
  expect(inEach(({ config }) => config!.links[0].network!.slowPpm)).toEqual([0, 100_000]);
});

test("a balance leaves out a store only in the run whose plan does", async () => {
  await goTo("To this run");
  await send("balance without S5 voters 3 dry run");
  await goTo("To both runs");
  await tab("Regions");
  await click(/^Balance/);
  expect(inEach(({ balance }) => balance?.request?.withoutStoreIds)).toEqual([[5n], []]);
});

test("an action for both runs waits until they have been repeated", async () => {
  await goTo("To both runs");
  const repeating = comparison.repeatWith(
    () => {},
    () => runs.restartRun(),
  );
  await Promise.all([repeating, commands.act(crashStore(3))]);
  await settle();
  expect(inEach(({ stores }) => stores[2].up)).toEqual([false, false]);
});

test("the other run is not offered while it is still compared", async () => {
  await changeRule(Bug.COMMIT_NEEDS_ALL, true);
  await settle();
  await goTo("To this run");
  await changeRule(Bug.COMMIT_OLDER_TERMS, true);
  await settle();
  expect(inEach(({ config }) => config?.bugs)).toEqual([[Bug.COMMIT_OLDER_TERMS], [Bug.COMMIT_NEEDS_ALL]]);
});

test.each(["paused", "playing"])("Back finds an action that only the other run had, while %s", async (state) => {
  if (state === "playing") await click("Play");
  await send("crash S4");
  await click("New run");
  await click("Start paused");
  await send("put a 1");
  await goBack();
  await waitFor(() => comparison.state.cluster.stores[3]?.up === false);
  expect(onScreen.cluster.stores[3].up).toBe(true);
});
