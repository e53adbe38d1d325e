import { beforeAll, beforeEach, describe, expect, test } from "vitest";
import { create } from "@bufbuild/protobuf";
import { checkLesson } from "../../src/lesson/checkLesson";
import { lessonFromRun, type WrittenLesson } from "../../src/lesson/fromRun/lessonFromRun";
import { escapeParagraph } from "../../src/lesson/fromRun/plainMarkdown";
import { solutionFromRun } from "../../src/lesson/fromRun/solutionFromRun";
import { parseLesson } from "../../src/lesson/parseLesson";
import { parseBlocks } from "../../src/lesson/richText";
import * as build from "../../src/model/actions/builders";
import { withClients, workloadKinds } from "../../src/model/actions/workloadSettings";
import { paperOptions } from "../../src/model/state/paperSettings";
import { Bug, LinkSchema } from "../../src/pb/sessionpb/v1/fault_pb";
import { GivenLogSchema, type Action, type Config, type Run } from "../../src/pb/sessionpb/v1/run_pb";
import { Pace } from "../../src/pb/sessionpb/v1/session_pb";
import { Dice } from "../testing/dice";
import { TypedRun } from "../testing/typedRun";
import { repeatedRun } from "../../src/model/runs/repeatedRun";
import { exportRun, outcomeOfRun, runOfLesson, withTask } from "./playedRuns";

const timeout = 60_000;

let signal: AbortSignal;
beforeEach((context) => {
  signal = context.signal;
});

let typed: TypedRun;
beforeAll(async () => {
  typed = await TypedRun.start();
});

/** A typed command, an "until", an action of a dialog, or a number of seconds. */
type Move = string | Action | number;

async function act(...moves: readonly Move[]): Promise<Run> {
  const { core } = typed;
  for (const move of moves) {
    if (typeof move === "number") {
      await typed.pass(Math.round(move * 1e6));
    } else if (typeof move !== "string") {
      expect((await core.send({ case: "act", value: { action: move } }))?.failure).toBe("");
    } else if (move.startsWith("until ")) {
      const watch = { id: 1, condition: move.slice("until ".length), pause: true };
      await core.send({ case: "setWatches", value: { watches: [watch] } });
      await core.send({ case: "play", value: { pace: Pace.INSTANT } });
    } else {
      await typed.type(move);
    }
  }
  return exportRun(core);
}

async function begin(change: (config: Config) => void = () => {}): Promise<void> {
  await typed.reset((config) => {
    config.seed = 68n;
    change(config);
  });
}

function giveLogs(config: Config, logs: Readonly<Record<string, number[]>>): void {
  config.givenLogs = Object.entries(logs).map(([name, terms]) => {
    return create(GivenLogSchema, { name: /^S\d$/.test(name) ? "" : name, terms });
  });
  config.stores = config.givenLogs.length;
}

async function write(run: Run): Promise<WrittenLesson> {
  const written = await lessonFromRun(run, typed.core, signal);
  expect(await checkLesson(parseLesson(written.text), typed.core, signal)).toEqual([]);
  return written;
}

/** Returns the text of a lesson that has all of the run. */
async function writeWhole(run: Run): Promise<string> {
  const { core } = typed;
  const { text, leftOut } = await write(run);
  expect(leftOut).toEqual([]);
  const played = await outcomeOfRun(await runOfLesson(text, core), core);
  expect(played).toEqual(await outcomeOfRun(run, core));
  return text;
}

const example = (name: string): string => `testdata/fromRun/${name}.md`;

describe("a lesson", { timeout }, () => {
  test("tells a crash, an election and a put, after a scene with the first election", async () => {
    await begin();
    const run = await act(2.5, "crash S1", "until another store leads", 0.5, "put city Kyoto", 1);
    await expect(await writeWhole(run)).toMatchFileSnapshot(example("crash"));
  });

  test("of four actions at arbitrary instants has a step for each, and round times", async () => {
    await begin();
    const commands = ["put city Oslo", "crash S1", "put city Rome", "restart S1"];
    const text = await writeWhole(await act(2.337897, ...commands.flatMap((command) => [command, 4.815211])));
    const { steps } = parseLesson(text);
    expect(steps.slice(1).map(({ script }) => script[0].text)).toEqual(commands);
    expect(text).not.toMatch(/\.\d\d+ s$|\.\d+ ms$/m);
  });

  test("keeps a wait as exact as its outcome needs", async () => {
    await begin();
    await act(2.5, "put city Oslo");
    const sentMicros = typed.cluster.timeMicros;
    await act("until S1 sends S2 an append", "until entry 2 is on S2's disk");
    const syncedSeconds = (typed.cluster.timeMicros - sentMicros) / 1e6;
    for (const seconds of [syncedSeconds - 0.000001, syncedSeconds + 0.000001]) {
      await begin();
      await writeWhole(await act(2.5, "put city Oslo", seconds, "crash S1", "crash S2", 0.001));
    }
  });

  test("tells the first election of a run without actions", async () => {
    await begin((config) => (config.stores = 3));
    await expect(await writeWhole(await act(3))).toMatchFileSnapshot(example("no-actions"));
  });

  test("has given logs, a changed rule and a dropped message", async () => {
    await begin((config) => {
      Object.assign(config.raft!, paperOptions);
      config.bugs = [Bug.IGNORE_LOGS_IN_VOTES];
      giveLogs(config, { S1: [1, 1, 2], S2: [1, 1], S3: [1] });
    });
    await act("timeout S3", "until S3 sends S1 a vote request");
    const run = await act(`drop ${typed.cluster.messages.at(-1)!.id}`, 0.4);
    await expect(await writeWhole(run)).toMatchFileSnapshot(example("given-logs"));
  });

  test("of a run that has not begun has only its scene", async () => {
    await begin();
    expect(parseLesson(await writeWhole(await act())).steps).toHaveLength(1);
  });

  test("begins a step with each command, also if they are given together", async () => {
    await begin();
    const { steps } = parseLesson(await writeWhole(await act(2.5, "crash S2", "crash S3")));
    expect(steps.slice(1).map(({ text, script }) => [text, ...script.map(({ text }) => text)])).toEqual([
      ["S2 crashes.", "crash S2"],
      ["S3 crashes.", "crash S3"],
    ]);
  });

  test("gives faults of the configuration as commands in its scene", async () => {
    await begin((config) => {
      giveLogs(config, { a: [1], b: [1], c: [] });
      config.network!.lossPpm = 100_000;
      const network = { ...config.network!, latencyMicros: 90_000n };
      config.links = [create(LinkSchema, { fromStore: 1n, toStore: 2n, network })];
    });
    const text = await writeWhole(await act(3, "latency 50ms", 1));
    const { steps } = parseLesson(text);
    expect(steps[0].scene!.script.map(({ text }) => text)).toEqual(["loss 10%", "latency 90ms S1 > S2"]);
    expect(steps.at(-1)!.script[0].text).toBe("latency 50ms");
  });

  test("writes the repair of a slow and full disk, whether it was typed or chosen", async () => {
    await begin();
    const faults = ["disk S2 slow", "disk S2 full"];
    await writeWhole(await act(2.5, ...faults, "disk S2 ok", ...faults, build.failDisk(2, 0), "put a 1", 1));
  });

  test("writes the end of one of a link's two faults as several commands", async () => {
    await begin();
    const unclog = build.setLinks([{ fromStore: 1n, toStore: 2n, cut: true }]);
    const text = await writeWhole(await act(2.5, "clog S1 > S2", 0.3, "cut S1 > S2", unclog, "put a 1", 1));
    expect(text.match(/^(clog|cut|repair)/gm)).toEqual(["clog", "cut", "repair", "cut"]);
  });

  test("plays actions that have only a time, as in a run that is repeated under other rules", async () => {
    await begin();
    const run = await act(2.5, "crash S1", "until a store asks for votes", "put a 1", 3);
    await typed.core.send({ case: "reset", value: { run: repeatedRun(run, () => {}), restorePosition: true } });
    const repeated = await exportRun(typed.core);
    expect(repeated.actions.map(({ byTime }) => byTime)).toEqual([true, true]);
    expect((await write(repeated)).leftOut).toEqual([]);
  });

  test("keeps values that look like Markdown, in its commands and its texts", async () => {
    await begin();
    const values = ["'<!-- a'", "'b -->'", "$'x\\n---\\n# y'", "```", "'**a:** [x](y)'"];
    const text = await writeWhole(await act(2.5, ...values.flatMap((value) => [`put k ${value}`, 0.2])));
    const shown = parseLesson(text).steps.flatMap(({ text }) => parseBlocks(text));
    for (const value of ["<!-- a", "b -->", "```", "**a:** [x](y)"]) {
      expect(shown).toContainEqual({ tag: "p", attributes: {}, children: [expect.stringContaining(value)] });
    }
  });

  test("skips a long time in which nothing happens", async () => {
    await begin((config) => (config.stores = 3));
    expect(await writeWhole(await act(2.5, "crash S2", 40, "restart S2"))).toContain("crash S2\nskip 39 s\n1 s\n");
  });

  test("allows for a condition that takes more than 30 s", async () => {
    await begin((config) => (config.raft!.electionTicksMin = 400));
    expect(await writeWhole(await act("until a store leads", 1, "put a 1"))).toMatch(/\nuntil S\d leads within \d+ s\n/);
  });

  test("is not written after the signal", async () => {
    await begin();
    const run = await act(2.5, "crash S1", 3);
    const controller = new AbortController();
    typed.core.onEvents = () => controller.abort(new Error("closed"));
    await expect(lessonFromRun(run, typed.core, controller.signal)).rejects.toThrow("closed");
    typed.core.onEvents = () => {};
  });
});

describe("what a lesson cannot have is named", { timeout }, () => {
  test("an action without a command, and the texts follow the lesson", async () => {
    await begin();
    // With these disks, no vote is synced before the run ends.
    const slowDisks = build.setDisk({ writeMicros: 1000n, fsyncMicros: 1_000_000n });
    const run = await act(2.5, "crash S1", 0.1, slowDisks, 2);
    const { text, leftOut } = await write(run);
    expect(leftOut).toEqual([
      "No command can do what was done at 2.6 s: a new speed for all disks.",
      "At the end of the lesson, the leaders and the logs differ from those of your run. Its texts say what happens in the lesson.",
    ]);
    expect(text).toContain("S3 has received three of five votes");
  });

  test("settings without a line, and a seed that is too large", async () => {
    await begin((config) => {
      config.seed = 2n ** 60n;
      config.raft!.logEntriesMax = 20;
    });
    expect((await write(await act(0.1))).leftOut).toEqual([
      `A lesson cannot have “seed ${2n ** 60n}”, so it uses the default.`,
      "A lesson cannot set when logs are compacted, so it uses the default.",
    ]);
  });

  test("several workloads that start together", async () => {
    const [first, second] = workloadKinds;
    await begin((config) => (config.workloads = [...withClients(withClients([], first, 1), second, 1)]));
    expect((await write(await act(3))).leftOut[0]).toMatch(/^The workloads start one by one/);
  });

  test("actions that lie ahead, and one that the cluster refuses", async () => {
    await begin();
    const now = await act(2.5, "crash S2");
    const later = await act(1, "crash S3");
    const [crash, ahead] = later.actions;
    const { leftOut } = await write({ ...now, actions: [crash, crash, ahead], actionsDone: 2 });
    expect(leftOut).toEqual([
      "1 action comes after the moment on the stage, and is left out.",
      "The cluster refuses “crash S2” at 2.5 s, so it is left out.",
    ]);
  });
});

describe("a solution", { timeout }, () => {
  async function solve(condition: string, ...moves: readonly Move[]): Promise<readonly string[]> {
    await begin();
    const start = await act(2.5, "put city Kyoto", 0.5);
    const end = await act(...moves);
    const { text } = await lessonFromRun(start, typed.core, signal);
    const { lines, leftOut } = await solutionFromRun(start, end, condition, typed.core, signal);
    expect(leftOut).toEqual([]);
    const lesson = parseLesson(withTask(text, condition, lines));
    expect(await checkLesson(lesson, typed.core, signal)).toEqual([]);
    return lines;
  }

  test("that takes no time is its commands", async () => {
    expect(await solve("two stores are down", "crash S2", "crash S3")).toEqual(["crash S2", "crash S3"]);
  });

  test("that takes time ends with the task's condition", async () => {
    const lines = await solve("another store leads", "crash S1", 3);
    expect(lines).toEqual(["crash S1", "until another store leads"]);
  });

  test("waits between its commands, and at last for what is left of the condition", async () => {
    const moves = ["partition S1", "until two stores lead", "@S3 put a 1", 1];
    expect(await solve("a link is cut then two stores lead and a put succeeds", ...moves)).toEqual([
      "partition S1 | S2 S3 S4 S5",
      "until S3 leads",
      "@S3 put a 1",
      "until a link is cut then two stores lead and a put succeeds",
    ]);
  });

  test("ends with a time if the condition counts from before its last command", async () => {
    const lines = await solve("two puts succeed", "put a 1", "until a put succeeds", "put b 2", 1);
    expect(lines).toEqual(["put a 1", "until the client is answered", "put b 2", "0.1 s"]);
  });

  test("says so if the attempt does not solve the task", async () => {
    await begin();
    const [start, end] = [await act(2.5), await act("crash S2", 1)];
    const { leftOut } = await solutionFromRun(start, end, "no store leads", typed.core, signal);
    expect(leftOut).toEqual(["These commands do not make the task's condition true."]);
  });
});

test("any text is shown as it is, in one paragraph", () => {
  const parts = "a 1 . ) # > - + * _ ` ~ [ ] ( x] ! < <!-- --> & amp; \\ : // www. b.org @ http | = ** --- 京".split(" ");
  const dice = new Dice(1);
  for (let round = 0; round < 3000; round++) {
    const words = Array.from({ length: 1 + dice.below(6) }, () => dice.pick(parts) + dice.pick(["", "", " "]));
    const text = words.join("").trim();
    const { steps, mistakes } = parseLesson(`# T\n\nP.\n\n\`\`\`scene\n\`\`\`\n\n${escapeParagraph(text)}\n\n---\n\nEnd -->`);
    const paragraph = { tag: "p", attributes: {}, children: [text] };
    expect([mistakes, steps.length, steps[0].notes, parseBlocks(steps[0].text)], text).toEqual([[], 2, [], [paragraph]]);
  }
});
