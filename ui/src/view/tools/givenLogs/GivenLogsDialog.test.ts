import { create } from "@bufbuild/protobuf";
import { beforeEach, expect, test } from "vitest";
import {
  alert,
  click,
  closeDialog,
  fill,
  find,
  findAll,
  leaders,
  select,
  send,
  settle,
  stores,
  textOf,
  until,
  usePage,
} from "../../../../tools/testing/page";
import { figures } from "../../../model/givenLogs/figures";
import { paperOptions } from "../../../model/state/paperSettings";
import { GivenLogSchema, RunSchema } from "../../../pb/sessionpb/v1/run_pb";
import { onScreen } from "../../session/onScreen.svelte";
import { runs } from "../../session/runs";

usePage();

const field = () => find("textbox", /^Type or paste/) as HTMLTextAreaElement;
const dialog = () => find("dialog", "Enter logs");
const answers = () => textOf(find("region", "Answers"));
const button = (name: string | RegExp) => find("button", name, dialog()) as HTMLButtonElement;
const rows = () => [...(find("table", "Given logs") as HTMLTableElement).rows].slice(1).map((row) => textOf(row).replace(/[ +]/g, ""));

beforeEach(async () => {
  await click("New run");
  await click(find("button", "Enter logs", find("dialog", "New run")));
  const hides = find("checkbox", /^Hide the answers/) as HTMLInputElement;
  if (hides.checked) await click(hides);
});

test("conditions and the core's sentences have the names on the stage", async () => {
  await fill(field(), "x: 1\ny: 1\nz: 1");
  await click(button(/^Play/));
  await send("timeout y");
  await until("y leads");
  expect(textOf()).toContain("paused: y leads");
  await send("restart z");
  expect(alert()).toMatch(/^z is /);
});

test("Figure 7 gets its answers, and real stores repair it after the chosen one has timed out", async () => {
  await fill(field(), figures["7"]);
  expect(answers()).toContain("a, c and d");
  expect(answers()).toContain("d refuses: its log ends in a later term, 7 against 6.");
  button("Entry 9 of a, term 6, safe");
  button("Entry 12 of d, term 7, open");
  button("Entry 4 of f, term 2, doomed");

  await select("Times out first", "a");
  await click(button("Start paused"));
  expect(stores()[0]).toMatch(/^top, down/);
  await until("all logs are equal");
  expect(leaders()).toEqual(["a"]);
  await send("crash z");
  expect(alert()).toContain("the stores are top, a, b, c, d, e, f");
  await send("crash d");
  expect(stores()[4]).toMatch(/^d, down/);

  await click("New run");
  await click(find("button", "Edit these logs", find("dialog", "New run")));
  expect(field().value).toContain("top (down): 1 1 1 4 4 5 5 6 6 6\na: 1 1 1 4 4 5 5 6 6 8\n");
});

test("the table steps through the history, and through both futures of an open entry", async () => {
  await click(button("Figure 8 (c)"));
  await click(button(/^Step through a history/));
  expect(rows()).toEqual(["S1leader1", "S2votes1", "S3votes1", "S41", "S51"]);
  await click(button("Stop"));

  await click(button("Show me entry 2 of term 2"));
  await click(button("Next"));
  expect(rows()[4]).toBe("S51245");
  await click(button("Next"));
  await click(button("Next"));
  expect(rows()[0]).toBe("S1135");
  expect(textOf(dialog())).toContain("no later leader can have entry 2 of term 2");
  await click(button("Done"));
  expect(rows()[0]).toBe("S1124");
});

test("impossible logs are explained with their cells, and are not started", async () => {
  await fill(field(), "1 1 3 2 2");
  expect(answers()).toContain("No. Entry 4 of S1 has term 2");
  expect(findAll("button", /marked$/).map(textOf)).toEqual(["3", "2"]);
  expect(button("Play").disabled).toBe(true);
});

test("a line that cannot be read is named, and the text is kept", async () => {
  await fill(field(), "S1: 1\nS2: 1 x");
  expect(alert()).toContain('Line 2: "x" is not a term');
  expect(button("Play").disabled).toBe(true);
  await closeDialog("Enter logs");
  await click("New run");
  await click(find("button", "Enter logs", find("dialog", "New run")));
  expect(field().value).toBe("S1: 1\nS2: 1 x");
});

test("the answers begin with what was read, and use the question's indexes", async () => {
  await fill(field(), "   10 11\nS1-S2 (slow): 3:x=5 4:y=1\nS3 (failed): 3:x=5");
  expect(answers()).toMatch(/^There are 3 servers, so a majority is 2\. S3 is down\. No leader is known\. The logs begin at index 10\./);
  expect(answers()).toContain('Ignored: "(slow)".');
  expect(answers()).toContain("Entry 10 of term 3, entry 11 of term 4.");
  expect(textOf(button("Entry 11 of S2, term 4, y=1, safe"))).toBe("4 y=1");
  await click(button("Add an entry to S3"));
  expect(field().value).toBe('first index: 10\nS1: 3:"x=5" 4:"y=1"\nS2: 3:"x=5" 4:"y=1"\nS3 (down): 3:"x=5" 4:"y=1"');
});

test("an ambiguous text gets no answer until a click has chosen its reading", async () => {
  await fill(field(), "S1: 234 <- slow\nS2: 25\nS3: 25");
  expect(alert()).toContain("234 may be one term or several");
  expect(answers()).not.toContain("Can this arise?");
  expect(button("Play").disabled).toBe(true);
  await click(button(/^234 are the terms of 3 entries/));
  expect(field().value).toBe("S1: 2 3 4\nS2: 2 5\nS3: 2 5\n// slow");
  expect(answers()).toMatch(/Ignored: .*slow.*Can this arise\?/);
});

test("logs that need a larger cluster say so first, and a click asks about it", async () => {
  await fill(field(), "S1: 1 2 2\nS2: 1 3 3");
  expect(answers()).toContain("Can this arise? Not with 2 servers, but with 3");
  await click(button("Ask about 3 servers"));
  expect(answers()).toContain("The log of S3 is unknown. None is down. No leader is known. Can this arise? Yes.");
});

test("a run starts with the leader, the terms and the first index, and says what differs", async () => {
  await fill(field(), "first index: 10\nS1 (leader, term 8): 3:x=5\nS2: 3:x=5\nS3 (term 50): -");
  expect(textOf(dialog())).toContain("S1 also has an empty entry 11 of term 8");
  await click(button("Start paused"));
  expect(leaders()).toEqual(["S1"]);
  expect(stores()[2]).toContain("term 50");
  await click("New run");
  await click(find("button", "Edit these logs", find("dialog", "New run")));
  expect(field().value).toBe('first index: 10\nS1 (leader, term 8): 3:"x=5" 8\nS2 (term 8): 3:"x=5"\nS3 (term 50): -');
});

test("the item in the menu keeps the seed and the rules of the run on the stage", async () => {
  await closeDialog("Enter logs");
  const { configDefault } = onScreen.hello!;
  await runs.open(create(RunSchema, { config: { ...configDefault!, seed: 7n, raft: { ...configDefault!.raft!, ...paperOptions } } }));
  await settle();
  await click("Enter logs");
  await fill(field(), "1\n1 1\n1 1");
  await click(button("Start paused"));
  expect(onScreen.config).toMatchObject({ seed: 7n, stores: 3, raft: paperOptions, givenLogs: [{ terms: [1] }, {}, {}] });
});

test("a run with logs that cannot arise says so, until another run begins", async () => {
  const start = async (terms: number[]) => {
    const givenLogs = terms.map((term) => create(GivenLogSchema, { terms: [term] }));
    const run = create(RunSchema, { config: { ...onScreen.hello!.configDefault!, stores: 3, givenLogs } });
    await runs.open(run);
    await runs.checkGivenLogs(run);
    await settle();
  };
  await closeDialog("Enter logs");
  await start([1, 2, 3]);
  expect(alert()).toContain("This run starts with logs that cannot arise in Raft. Nobody can have won term 3.");
  await start([1, 2, 2]);
  expect(textOf()).not.toContain("cannot arise");
});

test("clicks change the logs and their text, and names stay text", async () => {
  await fill(field(), "<b>x</b>: 1");
  await click(button("Add a server"));
  await click(button("Add an entry to S2"));
  await click(button("Add an entry to S2"));
  await click(button("Higher term"));
  await click(button("<b>x</b>"));
  await click(find("checkbox", "Is down"));
  expect(field().value).toBe("<b>x</b> (down): 1\nS2: 1 2");
  expect(answers()).toContain("<b>x</b> is down.");

  await click(button("Figure 6"));
  await click(button("Undo"));
  expect(field().value).toBe("<b>x</b> (down): 1\nS2: 1 2");
});

test("answers wait for a guess, which is then judged", async () => {
  await click(button("An exercise"));
  const exercise = field().value;
  await click(button("Another one"));
  expect(field().value).not.toBe(exercise);

  await click(button("Figure 8 (e)"));
  expect(findAll("button", /safe$|open$|doomed$/)).toEqual([]);
  await click(find("radio", "Yes"));
  await click(find("checkbox", "S5"));
  await click(button("Check my guess"));
  expect(answers()).toMatch(/Your guess was right\..*Your guess was wrong: you said S5\..*S1, S2 and S3/);
});

test("in a run with a changed rule, the answers say which rules they assume", async () => {
  await fill(field(), figures["7"]);
  expect(answers()).not.toContain("assume");
  await closeDialog("Enter logs");
  await send("change rule ignore-logs-in-votes");
  await click("New run");
  await click(find("button", "Enter logs", find("dialog", "New run")));
  expect(answers()).toContain("Changed rule: Ignore logs in votes. These answers assume the paper’s rules");
});

test("a leader without a term is the latest one, and a click makes it an old one", async () => {
  await fill(field(), "Leader: 1 1\na: 1 2\nb (term 0): -\nc: 1\nd: 1");
  expect(answers()).toContain("Leader is taken to be the latest leader, in term 3");
  await click(button("Ask about the old leader of term 1"));
  expect(field().value).toBe("Leader (leader, term 1): 1 1\na: 1 2\nb (term 0): -\nc: 1\nd: 1");
  expect(answers()).toContain("Leader still leads term 1, although a later one has begun.");
  expect(rows().slice(0, 3)).toEqual(["Leaderterm111", "a12", "bterm0"]);
});
