import { fireEvent } from "@testing-library/dom";
import { expect, onTestFinished, test, vi } from "vitest";
import { click, elect, find, items, send, settle, textOf, until, usePage } from "../../../../tools/testing/page";
import { ProcessWorker } from "../../../../tools/testing/processWorker";
import { eventAt } from "../../../model/eventLog/eventLog";

usePage();

const { comparison } = await import("../../playground/compare/comparison.svelte");
const { announcer } = await import("../announcer.svelte");
const { onScreen } = await import("../onScreen.svelte");
const { preferences } = await import("../preferences.svelte");
const { sharedSelection } = await import("../sharedSelection.svelte");
const { stepping } = await import("../stepping.svelte");

const sentence = (): string => textOf(find("group", "What is happening"));

async function settleUntil(holds: () => boolean): Promise<void> {
  do await settle();
  while (!holds());
}

/** Presses the keys without waiting between them. */
async function press(...keys: string[]): Promise<string> {
  for (const key of keys) fireEvent.keyDown(document.body, { key });
  await settleUntil(() => stepping.presses.length === 0 && !stepping.isMoving);
  return sentence();
}

test("Step goes through a put, the list and screen readers get its sentences, and Back returns", async () => {
  await elect();
  await send("put city Lima");
  const said = [sentence()];
  for (const words of ["copy entry 2 (Lima)", "needs one more confirmation", "commits it", "answers", "apply it"]) {
    said.push(await press("s"));
    expect(sentence()).toContain(words);
    expect(items("Events")[0]).toContain(sentence());
  }
  await settleUntil(() => announcer.text === sentence());
  const { seq } = onScreen;
  expect(await press("PageDown")).toContain("Nothing changes in the next 30 seconds");
  expect(onScreen.seq).toBe(seq);
  for (const earlier of said.slice(0, -1).reverse()) expect(await press("b")).toBe(earlier);
});

/** What the stage and the log table show of the peers. */
const shownState = (): string =>
  JSON.stringify(
    onScreen.cluster.stores.map(({ peers }) =>
      peers.map((p) => [
        p.role,
        p.term,
        p.vote,
        p.lastIndex,
        p.commit,
        p.applied,
        p.keys.map((k) => k.value),
        p.progress.map((of) => of.match),
      ]),
    ),
  );

test.each([
  ["an old leader returns", ["put city Oslo", "crash S1", "restart S1"]],
  ["a follower returns", ["crash S2", "put city Oslo", "restart S2"]],
  ["a partition heals", ["partition S1 S2", "heal"]],
  ["a store is added", ["put city Oslo", "add store", "add S6"]],
  ["a load has stopped", ["clients registers 4", "clients off"]],
])("Step says that nothing changes only if nothing does: %s", async (_, lines) => {
  await elect();
  for (const line of lines) {
    await send(line);
    while (!/Nothing changes|Only the load/.test(await press("s")));
  }
  const state = shownState();
  await until("30 s pass");
  expect(shownState()).toBe(state);
});

test("inside a store, Next event and Previous event go from one of its own events to the next", async () => {
  await elect();
  sharedSelection.opened = 1;
  await send("split m");
  const seqs: number[] = [];
  while (onScreen.regions.length < 2) {
    seqs.push(onScreen.seq);
    await click("Next event");
    expect(eventAt(onScreen.eventLog, onScreen.seq)?.storeId).toBe(1);
  }
  expect(seqs.length).toBeLessThan(30);
  await click("Previous event");
  expect(onScreen.seq).toBe(seqs.at(-1));
});

test("quick presses all count", async () => {
  expect(await press(..."sssss")).toContain("so it leads term 1");
  expect(await press(..."bbsbb")).toContain("reply that they would vote for S1");
});

test("an action after a step starts neither a branch nor a worker, and the next step knows of it", async () => {
  await press(..."sssssss");
  const { started } = ProcessWorker;
  await send("put a 1");
  expect(await press("s")).toContain("copy entry 2 (a=1)");
  await send("crash S1");
  expect(await press("s")).toMatch(/times? out/);
  expect(onScreen.branches).toHaveLength(1);
  await press("b");
  await send("timeout S5");
  expect(await press("s")).toMatch(/ignore S5/);
  expect(ProcessWorker.started).toBe(started);
});

test.each(["Pause", "Tick", "First event", "Add store", "Reset"])("%s cancels a step", async (button) => {
  await press("s");
  // No time passes in these tests, so the step stays on its way.
  preferences.reducedMotion = false;
  // The imitated document takes a cancelled animation for an error.
  const cancelAnimation = vi.spyOn(Animation.prototype, "cancel").mockImplementation(() => {});
  onTestFinished(() => cancelAnimation.mockRestore());
  await click("Step");
  await settleUntil(() => onScreen.playing);
  await click(button);
  expect(stepping.isMoving).toBe(false);
  expect(onScreen.playing).toBe(false);
});

test("single events are told above the stage, and stay out of what matters", async () => {
  await elect();
  const listed = items("Events");
  const said: string[] = [];
  for (let i = 0; i < 12; i++) {
    await click("Next event");
    said.push(sentence());
  }
  expect(said.join()).toContain("heartbeat");
  expect(items("Events")).toEqual(listed);
  await click("Previous event");
  expect(sentence()).toBe(said.at(-2));
});

test("under load, each Step passes a short stretch, and still stops at an election", async () => {
  await elect();
  await send("clients registers 4");
  expect(await press("s")).toContain("Only the load has gone on.");
  const { seq } = onScreen;
  await press("s");
  expect(onScreen.seq).toBeGreaterThan(seq);
  await send("crash S1");
  expect(await press("s")).toMatch(/times? out/);
});

test("two compared runs step together, and their difference stays above the stages", async () => {
  await click("Branches");
  await click("Try both");
  await settleUntil(() => sentence().includes("Both runs are the same"));
  expect(await press(..."sssss")).toContain("Both runs are the same");
  expect(textOf(find("main", "Stage"))).toContain("so it leads term 1");
  await settleUntil(() => comparison.nowMicros === onScreen.nowMicros);
});

test("a waiting command's hint is the only one in its row", async () => {
  await elect();
  await send("put city Lima");
  await press("s");
  expect(textOf()).toContain("Play until it is answered");
  expect(textOf()).not.toContain("Click a message");
});

test("a search that has been cancelled does not ask its searcher again, whose component may be gone", async () => {
  await elect();
  const { LookAhead } = await import("./lookAhead");
  const [lookAhead, search] = [new LookAhead(), new AbortController()];
  const asked: boolean[] = [];
  const searcher = {
    // It has read everything, so the search goes on to wait for the copy of the run.
    cluster: { ...onScreen.cluster, seq: Infinity },
    readThrough: () => searcher,
    settledAfter() {
      asked.push(search.signal.aborted);
      queueMicrotask(() => (search.abort(), lookAhead.stop()));
      return undefined;
    },
  };
  expect(await lookAhead.find(onScreen.seq, () => searcher, search.signal, Infinity)).toBeNull();
  expect(asked).toEqual([false]);
});
