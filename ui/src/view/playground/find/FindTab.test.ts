/** From a question to the end of its find, with the real search. */
import { afterEach, expect, test } from "vitest";
import {
  alert,
  click,
  elect,
  fill,
  find,
  findAll,
  goBack,
  items,
  leaders,
  playOn,
  send,
  settle,
  textOf,
  until,
  usePage,
} from "../../../../tools/testing/page";
import { searchLimit } from "../../../../tools/testing/processSearch";
import { until as waitFor } from "../../../../tools/testing/processWorker";
import { questions } from "../../../model/find/questions";
import { bugGroups, isExamChange } from "../../../model/words/describe/plantedBugs";
import { Bug } from "../../../pb/sessionpb/v1/fault_pb";
import { openComparison } from "../compare/openComparison";
import { randomFaults } from "../cluster/randomFaults.svelte";
import { contributions } from "../../session/contributions.svelte";
import { dialogs } from "../../session/dialogs.svelte";
import { notices } from "../../session/notices.svelte";
import { onScreen } from "../../session/onScreen.svelte";
import { playback } from "../../session/playback";
import { stepping } from "../../session/stepping.svelte";
import { finder } from "./finder.svelte";

usePage();
afterEach(() => void (searchLimit.millisMax = Infinity));

const caption = (): string => textOf(find("group", "What is happening"));
const commands = (): string[] => items("Commands of the find");

async function shown(): Promise<void> {
  await waitFor(() => finder.isShown || finder.state.kind === "failed");
  await settle();
}

/** Presses Step up to the end of the find, and returns what it has said. */
async function stepThrough(): Promise<string[]> {
  const goal = contributions.of("goal")!;
  const told: string[] = [];
  while (onScreen.seq < goal.seq) {
    const before = onScreen.seq;
    await click("Step");
    await waitFor(() => onScreen.seq > before && !stepping.isMoving);
    await settle();
    told.push(caption());
  }
  expect([onScreen.seq, onScreen.nowMicros]).toEqual([goal.seq, goal.micros]);
  return told;
}

test("a find is a new branch from the instant on the stage, and Step tells it to its end", async () => {
  await elect();
  await send("crash S5");
  await until("1 s pass");
  const { seq, nowMicros } = onScreen;
  await until("1 s pass");
  await send("crash S4");
  await playback.seekInstant(seq, nowMicros);
  await send("find two stores lead");
  await shown();
  expect([onScreen.seq, onScreen.nowMicros, onScreen.status?.branchId]).toEqual([seq, nowMicros, 2]);
  expect(onScreen.branches[0].run?.actions).toHaveLength(2);
  expect(commands().at(-1)).toMatch(/true: two stores lead$/);
  expect((await stepThrough()).at(-1)).toMatch(/Now this is true: two stores lead\.$/);
  expect(leaders()).toHaveLength(2);

  await playback.switchBranch(1);
  await settle();
  await click("Show it");
  await shown();
  expect([onScreen.seq, onScreen.branches.length]).toEqual([seq, 2]);
  playback.play();
  await settle();
  await playOn();
  expect(caption()).toMatch(/Now this is true/);
});

test("Step and Play wait for a condition that time alone makes true", async () => {
  await elect();
  await send("find S2 is down for 1234 ms");
  await shown();
  expect((await stepThrough()).at(-1)).toMatch(/Now this is true: S2 is down for 1234 ms\.$/);
});

test("a condition that cannot be read is refused where it was typed, and one that is true says so", async () => {
  await send("find three stores leed");
  expect(alert()).toContain('Did you mean "three stores lead"?');
  expect(findAll("tab", "Find")).toEqual([]);
  await click("Can this happen?");
  const field = find("textbox", /^Search from/) as HTMLInputElement;
  await fill(field, "S2 is u");
  await click(/^up/);
  expect(field.value).toBe("S2 is up ");
  await click("Find");
  await shown();
  expect(textOf(find("tabpanel"))).toContain("It is true already.");
  expect(onScreen.branches).toHaveLength(1);
});

test.each(["Can two leaders exist at the same time?", "a committed write is lost"])(
  "%s is not turned into another question",
  async (typed) => {
    await click("Can this happen?");
    const field = find("textbox", /^Search from/) as HTMLInputElement;
    await fill(field, typed);
    await click("Find");
    await click("Find");
    expect(alert()).toBe(`There is no condition "${typed.replace("?", "")}".`);
    expect(field.value).toBe(typed);
    expect(finder.asked).toBeNull();
  },
);

test("each listed question can be typed", async () => {
  searchLimit.millisMax = 0;
  for (const [at, question] of questions.entries()) {
    await click("Can this happen?");
    const { text } = question.title;
    await fill(find("textbox", /^Search from/), at % 2 === 0 ? text : text.toLowerCase().replace("?", ""));
    await click("Find");
    expect(finder.asked?.question).toBe(question);
    finder.close();
  }
});

test("what Raft rules out names its property, and happens with a changed rule", async () => {
  await elect();
  await send("crash S2");
  searchLimit.millisMax = 0;
  await click("Can this happen?");
  await click("Can one term have two leaders?");
  await waitFor(() => finder.state.kind === "none");
  await settle();
  expect(textOf(find("tabpanel"))).toMatch(/Nothing was found in \d+ runs?\. That does not prove.*Election safety/);
  expect(onScreen.status?.actions).toBe(1);

  searchLimit.millisMax = Infinity;
  await click(/^Search with a changed rule/);
  await shown();
  expect(onScreen.config?.bugs).toEqual([Bug.APPEND_CLEARS_THE_VOTE]);
  await click(findAll("button", /true: two stores lead in the same term/)[0]);
  expect(leaders()).toHaveLength(2);
  await goBack();
  await waitFor(() => onScreen.config?.bugs.length === 0);
  expect(onScreen.status?.actions).toBe(1);
});

test("a user who has acted during the search keeps the stage", async () => {
  await elect();
  let release = (): void => {};
  searchLimit.begins = new Promise((resolve) => (release = resolve));
  await send("find S3 is down");
  await send("crash S2");
  release();
  await waitFor(() => finder.state.kind === "found");
  await settle();
  expect(onScreen.branches).toHaveLength(1);
  await click(findAll("button", "Show it")[0]);
  await shown();
  expect(onScreen.branches).toHaveLength(2);
});

test("the user's run is the newest of their runs after any finds that were only clicked", async () => {
  await elect();
  await send("crash S2");
  await click("Can this happen?");
  await click("Can a term end without a leader?");
  await shown();
  while (onScreen.branches.length === 1) {
    await click("Find another");
    await shown();
  }
  for (const bug of [Bug.NO_FSYNC, Bug.FORGET_VOTE]) {
    finder.showWhatBreaks(bug);
    await waitFor(() => onScreen.config?.bugs[0] === bug);
    await shown();
  }
  await click("Your runs");
  await waitFor(() => findAll("list", "Your runs").length > 0);
  await click(findAll("button", undefined, find("list", "Your runs"))[0]);
  await waitFor(() => onScreen.config?.bugs.length === 0);
  expect(onScreen.status?.actions).toBe(1);
  expect(onScreen.cluster.stores[1].up).toBe(false);
});

test("a notice does not ask to follow a find that is closed", async () => {
  await elect();
  finder.showWhatBreaks(Bug.NO_FSYNC);
  await shown();
  await waitFor(() => notices.current?.sentence.includes("Press Step to follow it."));
  await click("Close the search");
  expect(notices.current?.sentence).toBe("You have opened a find as a new run.");
});

test("after a rule change, the search goes on in the new run", async () => {
  searchLimit.millisMax = 0;
  await send("find a check fails");
  await waitFor(() => finder.state.kind === "none");
  searchLimit.millisMax = Infinity;
  await send("change rule raise-match-index");
  await waitFor(() => onScreen.config?.bugs.length === 1);
  await settle();
  expect(textOf(find("tabpanel"))).toContain("This search began in an earlier run");
  await click("Search in this run");
  await shown();
  expect(onScreen.config?.bugs).toEqual([Bug.RAISE_MATCH_INDEX]);
});

test("random faults wait until a find has reached its end", async () => {
  await elect();
  await send("find S2 is down for 10 s");
  await shown();
  const { actions } = onScreen.status!;
  await randomFaults.start();
  for (let leap = 0; leap < 4; leap++) await until("2 s pass");
  expect(onScreen.status?.actions).toBe(actions);
});

test("a comparison must end before a search", async () => {
  await elect();
  const comparison = await openComparison();
  await comparison!.tryBoth();
  await settle();
  await send("find S2 leads");
  expect(alert()).toContain("End the comparison first");
});

test("each planted bug has a run that ends at its violation or its wrong answer", async () => {
  await click("New run");
  await click(findAll("button", "Show what breaks")[0]);
  await shown();
  expect(dialogs.run).toBe(false);
  const planted = bugGroups.flatMap(({ bugs }) => bugs).filter((bug) => !isExamChange(bug));
  expect(planted).toHaveLength(27);
  for (const bug of planted) {
    finder.showWhatBreaks(bug);
    await waitFor(() => onScreen.config?.bugs[0] === bug);
    await shown();
    await click(findAll("button", /a violation of|a wrong answer/, find("tabpanel"))[0]);
    const isViolated = onScreen.checkResults.violations.some(({ seq }) => seq === onScreen.seq);
    expect(isViolated || /That answer is wrong/.test(caption()), Bug[bug]).toBe(true);
  }
}, 120_000);
