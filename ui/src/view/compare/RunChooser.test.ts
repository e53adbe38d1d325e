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
  select,
  send,
  settle,
  textOf,
  until,
  usePage,
} from "../../../tools/testing/page";
import type { Cluster } from "../../model/state/state";
import { Bug } from "../../pb/sessionpb/v1/fault_pb";
import { dialogs } from "../session/dialogs.svelte";
import { onScreen } from "../session/onScreen.svelte";
import { sharedSelection } from "../session/sharedSelection.svelte";
import { choose as chooseItem } from "../shell/controls.svelte";
import { comparison } from "./comparison.svelte";
import { openComparison } from "./openComparison";

usePage();

const goTo = (label: string): Promise<void> => select("Commands go to", label);

/** A fact about this run, and about the other one. */
function inEach<Fact>(read: (cluster: Cluster) => Fact): Fact[] {
  return [onScreen.cluster, comparison.state.cluster].map(read);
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
  await click(/^Repair: 1/);
  expect(inEach(({ config }) => config!.network!.lossPpm)).toEqual([0, 0]);
  expect(inEach(({ config }) => config!.network!.latencyMicros)).toEqual([20_000n, 50_000n]);

  if (findAll("group", "Workload clients").length === 0) await click("Workloads");
  await click("Add a client to sets");
  expect(inEach(({ config }) => config!.workloads.length)).toEqual([1, 2]);

  sharedSelection.select({ kind: "link", a: 1, b: 2 });
  await settle();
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
  await click("Open the other run");
  expect(onScreen.config?.bugs).toEqual([Bug.COMMIT_NEEDS_ALL]);
  expect(onScreen.cluster.stores[3].up).toBe(false);
});
