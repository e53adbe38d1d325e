import { readdirSync, readFileSync } from "node:fs";
import { clone } from "@bufbuild/protobuf";
import { beforeAll, expect, test, vi } from "vitest";
import { WasmCluster } from "../../../tools/lessons/wasmCluster";
import { RunSchema } from "../../pb/sessionpb/v1/run_pb";
import { StepUnit } from "../../pb/sessionpb/v1/session_pb";
import { stepsThatLeadTo, type Attempt } from "../attempt";
import { packText } from "../lessonLink";
import { LessonPlayer } from "../lessonPlayer";
import type { LessonCluster } from "../lessonRuns";
import { latestRevision } from "../../model/runs/revision";
import { parseLesson } from "../parseLesson";
import { parseScriptLine } from "../script";
import { decodeSolution, encodeSolution } from "./solutionLink";
import { judgeHandIn } from "./judgeHandIn";
import { taskFingerprint } from "./taskFingerprint";

let cluster: WasmCluster;
beforeAll(async () => {
  cluster = await WasmCluster.start(new URL("../../../build/", import.meta.url));
});

const block = (lines: string, info = ""): string => `\`\`\`${info}\n${lines}\n\`\`\`\n`;
const lessonWith = (task: string, scene = "seed 68\nuntil S1 leads"): string =>
  `# Title\n\nPromise.\n\n${block(scene, "scene")}\nFirst.\n\n${block("0.5 s")}\n---\n\nYour turn.\n\n${block(task)}`;

async function begin(source: string, step: number): Promise<LessonPlayer> {
  const player = new LessonPlayer(parseLesson(source), cluster, () => {}, { instantly: true });
  cluster.onWatchMet = (met) => player.watchMet(met);
  await player.start(step);
  return player;
}

async function exportAttempt(player: LessonPlayer): Promise<Attempt> {
  const reply = await cluster.send({ case: "exportRun", value: {} });
  if (reply?.result.case !== "run") throw new Error("no run");
  return { run: reply.result.value, start: player.taskStart! };
}

async function attemptWith(lines: string, source: string, step = 1): Promise<Attempt> {
  const player = await begin(source, step);
  await player.attempt(lines.split("\n").map((text) => parseScriptLine({ line: 1, text })));
  return exportAttempt(player);
}

/** Through a link, as a teacher gets it. */
async function judge(source: string, attempt: Attempt, step = 1) {
  const handIn = await decodeSolution(await encodeSolution({ source, lesson: parseLesson(source), step, attempt }));
  const judgement = await judgeHandIn(handIn, cluster);
  const fingerprint = taskFingerprint(handIn.lesson, step, latestRevision(cluster.state.hello));
  return { ...judgement, flaw: judgement.flaw?.() ?? "", fingerprint };
}

const twoLeaders = "check two stores lead";
const printed: unknown = expect.stringMatching(/^partition S1/);
const solution = "partition S1\nuntil two stores lead";

test("a solution is judged as one, with its commands and their times", async () => {
  const source = lessonWith(twoLeaders);
  const attempt = await attemptWith(`get city\n0.1 s\n${solution}`, source);
  const start = Number(attempt.start.nowMicros);
  expect(await judge(source, attempt)).toMatchObject({
    flaw: "",
    hasOwnStart: false,
    commands: [
      { text: "get city", micros: start, isBeforeTask: false },
      { text: printed, micros: start + 100_000, isBeforeTask: false },
    ],
  });
});

/** As another revision would have saved it: with other steps, and with other numbers for its messages. */
function ofOtherRevision({ run, start }: Attempt, keepsMessages: boolean): Attempt {
  const stored = clone(RunSchema, run);
  stored.config!.revision--;
  for (const saved of stored.actions) {
    saved.afterStep += 7n;
    if (!keepsMessages) saved.message = undefined;
    else if (saved.action.case === "dropMessage") saved.action.value.messageId += 1_000n;
  }
  return { run: { ...stored, steps: run.steps + 7n }, start: { ...start, steps: start.steps + 7n } };
}

test("a solution of another revision is judged on today's store, with its commands at their times", async () => {
  const source = lessonWith(twoLeaders, "seed 68\nuntil S1 leads\nput a 1");
  const attempt = await attemptWith(`get city\n0.1 s\n${solution}`, source);
  const today = await judge(source, attempt);
  const migrated = await judge(source, ofOtherRevision(attempt, true));
  expect(migrated).toMatchObject({ flaw: "", hasOwnStart: false, commands: today.commands, fingerprint: today.fingerprint });
  expect(migrated.migrated?.migration.actions).toEqual([]);
  expect((await judge(source.replace(twoLeaders, `${twoLeaders}\nwithout partition`), ofOtherRevision(attempt, true))).flaw).toContain(
    "without",
  );
});

test("in a solution of another revision, a command finds its message, or says which one has its number now", async () => {
  const source = lessonWith("check S2 is down");
  await attemptWith("put a 1\n2 ms", source);
  const { id } = cluster.state.cluster.messages.at(-1)!;
  const attempt = await attemptWith(`put a 1\n2 ms\ndrop ${id}\ncrash S2`, source);
  const found = await judge(source, ofOtherRevision(attempt, true));
  expect(found.commands.map(({ text }) => text)).toEqual(["put a 1", `drop ${id}`, "crash S2"]);
  expect(found.migrated?.migration.actions).toEqual([]);
  const { migrated } = await judge(source, ofOtherRevision(attempt, false));
  expect(migrated?.migration.actions).toMatchObject([{ failure: "", action: { message: attempt.run.actions.at(-2)!.message } }]);
});

test.each(["drop 9999", "crash S9"])("if the lesson's `%s` fails today, its later commands do not count as the student's", async (line) => {
  const sourceWith = (command: string): string => lessonWith("check S5 is down", `seed 68\n2 s\n${command}\nput city Kyoto\n${command}`);
  const attempt = await attemptWith("crash S5", sourceWith("get city"));
  const judged = await judge(sourceWith(line), ofOtherRevision(attempt, true));
  expect(judged).toMatchObject({ flaw: "", hasOwnStart: false, commands: [{ text: "crash S5" }] });
  expect(judged.migrated?.mistakes).toMatchObject([{ line: 8 }, { line: 10 }]);
});

test.each([
  ["crash S9", "crash S9"],
  ["get city\nput a 1", "drop 9999\nput a 1"],
  ["drop 9999\nput a 1", "get city\nput a 1"],
  ["get city\nput a 1\nput a 1", "drop 9999\nput a 1\nput a 1"],
  ["crash S2", "crash S3"],
])("a command of an earlier task stays the student's if the lesson had %j, and has %j today", async (before, today) => {
  const second = `\n---\n\nAgain.\n\n${block("check S4 is down and S5 is down")}`;
  const sourceWith = (lines: string): string => lessonWith("check S4 is down", `seed 68\n2 s\n${lines}`) + second;
  const player = await begin(sourceWith(before), 1);
  await player.attempt(["crash S4", "until S4 is down"].map((text) => parseScriptLine({ line: 1, text })));
  await player.next();
  await player.attempt([parseScriptLine({ line: 1, text: "crash S5" })]);
  const judged = await judge(sourceWith(today), ofOtherRevision(await exportAttempt(player), true), 2);
  expect(judged.flaw).toBe("");
  expect(judged.commands.map(({ text }) => text)).toEqual(["crash S4", "crash S5"]);
});

test.each([
  ["crash S2\nput a 1", "crash S3\nput a 1", "put b 2\ncrash S3\ncrash S4", ["put b 2", "crash S4"]],
  ["drop 9999\nput a 1", "get city\nput a 1", "crash S4\nget b", ["crash S4", "get b"]],
])("if the lesson had %j, and has %j today, the student's %j is not searched for it", async (before, today, commands, kept) => {
  const sourceWith = (lines: string): string =>
    `${lessonWith("check S4 is down", `seed 68\n2 s\n${lines}`)}\n---\n\nAgain.\n\n${block("check S4 is down and S5 is down")}`;
  const player = await begin(sourceWith(before), 1);
  await player.attempt(commands.split("\n").map((text) => parseScriptLine({ line: 1, text })));
  await player.next();
  await player.attempt([parseScriptLine({ line: 1, text: "crash S5" })]);
  const judged = await judge(sourceWith(today), ofOtherRevision(await exportAttempt(player), true), 2);
  expect(judged.flaw).toBe("");
  expect(judged.commands.map(({ text }) => text)).toEqual([...kept, "crash S5"]);
});

test("a command of an earlier task outlasts a step of words and the script after it", async () => {
  const source = `${lessonWith("check S4 is down")}\n---\n\nWords.\n\n---\n\nAgain.\n\n${block("1 s\ncheck S4 is down and S5 is down")}`;
  const player = await begin(source, 1);
  await player.attempt([parseScriptLine({ line: 1, text: "crash S4" })]);
  while (!player.atEnd) await player.next();
  await player.attempt([parseScriptLine({ line: 1, text: "crash S5" })]);
  const judged = await judge(source, ofOtherRevision(await exportAttempt(player), true), 3);
  expect(judged).toMatchObject({ flaw: "", commands: [{ text: "crash S4" }, { text: "crash S5" }] });
});

test.each(["scene", "script"])("after an earlier task, a failed command of the task's own %s is not the student's", async (part) => {
  const blocksWith = (line: string): string =>
    part === "scene" ? `${block(`seed 68\n2 s\n${line}`, "scene")}\n${block("check S5 is down")}` : block(`${line}\ncheck S5 is down`);
  const sourceWith = (line: string): string => `${lessonWith("check S4 is down")}\n---\n\nAgain.\n\n${blocksWith(line)}`;
  const attempt = await attemptWith("crash S5", sourceWith("get city"), 2);
  const judged = await judge(sourceWith("drop 9999"), ofOtherRevision(attempt, true), 2);
  expect(judged).toMatchObject({ flaw: "", hasOwnStart: false, commands: [{ text: "crash S5" }] });
});

test("in a solution of another revision, a command follows that of a repeated scene in the same instant", async () => {
  const task = `Your turn.\n\n${block("same as step 2 from step 1", "scene")}\n${block("check S4 is down and S5 is down")}`;
  const source = `# Title\n\nPromise.\n\n${block("seed 68\n2 s", "scene")}\nFirst.\n\n---\n\nSecond.\n\n${block("1 s\ncrash S4\n1 s")}\n---\n\n${task}`;
  const attempt = await attemptWith("1 s\ncrash S5", source, 2);
  attempt.run.config!.revision--;
  expect(await judge(source, attempt, 2)).toMatchObject({ flaw: "", commands: [{ text: "crash S5" }] });
});

test("in a solution of another revision, a command between two steps of an instant stays there", async () => {
  const source = lessonWith("check S5 is down", "seed 68\njitter 0 ms\nuntil S1 leads");
  const player = await begin(source, 1);
  await cluster.send({ case: "step", value: { unit: StepUnit.MESSAGE } });
  const { messages } = cluster.state.cluster;
  const { id } = messages.find(({ dueMicros }) => dueMicros === Number(cluster.state.status!.nowMicros))!;
  for (const action of [`drop ${id}`, "crash S5"].flatMap((text) => player.parse(text).actions)) {
    await cluster.send({ case: "act", value: { action } });
  }
  const attempt = await exportAttempt(player);
  attempt.run.config!.revision--;
  const judged = await judge(source, attempt);
  expect(judged.migrated?.migration.actions).toEqual([]);
  expect(judged.commands.map(({ text }) => text)).toEqual([`drop ${id}`, "crash S5"]);
});

test("a stored solution continues its lesson although its actions have only the numbers of their messages", async () => {
  const source = lessonWith("check S2 is down", "seed 68\nuntil a store asks for votes\n1 ms\ndrop 2");
  const attempt = await attemptWith("crash S2", source);
  expect(attempt.run.actions[0].message).toBeDefined();
  attempt.run.actions[0].message = undefined;
  expect(await judge(source, attempt)).toMatchObject({ flaw: "", hasOwnStart: false, commands: [{ text: "crash S2" }] });
});

test.each([
  ["same as step 2", ""],
  ["same as step 2 from step 1", ""],
  ["same as step 2 from step 1", "0.7 s"],
])("after `%s` and `%s`, time that passes while the other run loads does not move the task's start", async (scene, script) => {
  const steps = `${block("0.5 s\ncrash S2\n0.5 s")}\n---\n\nYour turn.\n\n${block(scene, "scene")}\n${block(`${script}\ncheck S2 is down and S3 is down`)}`;
  const source = `# Title\n\nPromise.\n\n${block("seed 68\nuntil S1 leads", "scene")}\nFirst.\n\n---\n\nSecond.\n\n${steps}`;
  const impatient: LessonCluster = {
    get state() {
      return cluster.state;
    },
    send: (command) => cluster.send(command),
    play: () => cluster.play(),
    compare: () => cluster.send({ case: "step", value: { unit: StepUnit.TIME, nowMicros: cluster.state.status!.nowMicros + 600_000n } }),
  };
  const player = new LessonPlayer(parseLesson(source), impatient, () => {}, { instantly: true });
  cluster.onWatchMet = (met) => player.watchMet(met);
  await player.start(2);
  // The second attempt needs the scene's crash of S2, too.
  for (let attempts = 0; attempts < 2; attempts++) {
    await player.attempt(["0.6 s", "crash S3", "until S3 is down"].map((text) => parseScriptLine({ line: 1, text })));
    expect(player.solved).toBe(true);
  }
  expect(await judge(source, await exportAttempt(player), 2)).toMatchObject({ flaw: "", hasOwnStart: false });
});

test.each([
  ["ends too early", "partition S1\n0.1 s", "", "does not become true"],
  ["uses a forbidden command", solution, "without partition", "without partition"],
  ["uses a command that is not listed", solution, "only crash", "allows only crash"],
  ["has too many commands", `get city\n${solution}`, "at most 1 command", "only one command"],
  ["is lost before it succeeds", solution, "lost when S1 steps down or 0.2 s pass: Too slow.", "is lost. Too slow."],
])("an attempt that %s is no solution", async (_, lines, rule, flaw) => {
  const attempt = await attemptWith(lines, lessonWith(twoLeaders));
  expect((await judge(lessonWith(`${twoLeaders}\n${rule}`), attempt)).flaw).toContain(flaw);
});

test("an attempt cannot wait for longer than the page would after the last command", async () => {
  const check = "check S2 is down for 70 s";
  const attempt = await attemptWith("crash S2\n71 s", lessonWith(check));
  expect((await judge(lessonWith(check), attempt)).flaw).toBe("");
  expect((await judge(lessonWith(`${check}\nat most 1 command`), attempt)).flaw).toContain("waits longer");
});

test.each([
  ["another seed", "seed 69\nuntil a store leads"],
  ["a changed rule", "seed 68\nchange rule Ignore logs in votes\nuntil S1 leads"],
  ["a command before the lesson's own time has passed", "seed 68\nclock S5 2x\nuntil a store leads"],
])("a run with %s is not accepted for the lesson", async (_, scene) => {
  const attempt = await attemptWith("crash S2", lessonWith("check S2 is down", scene));
  expect(await judge(lessonWith("check S2 is down"), attempt)).toMatchObject({
    flaw: expect.stringContaining("does not continue") as string,
    endSeq: 0,
  });
});

test("commands that claim to have come before the task are judged by its rules, or by those of the tasks that lead to it", async () => {
  const { run } = await attemptWith(solution, lessonWith(twoLeaders));
  const start = { steps: run.actions[0].afterStep, nowMicros: run.actions[0].atMicros, actionsDone: 1 };
  const judged = await judge(lessonWith(`${twoLeaders}\nwithout partition`), { run, start });
  expect(judged).toMatchObject({ flaw: "This task has to be solved without partition.", hasOwnStart: false });
  const after = (rule: string) =>
    `${lessonWith(`check S2 is down\n${rule}`)}\n---\n\nAgain.\n\n${block(`${twoLeaders}\nwithout partition`)}`;
  expect(await judge(after("only partition"), { run, start }, 2)).toMatchObject({
    flaw: "",
    hasOwnStart: true,
    commands: [{ isBeforeTask: true }],
  });
  expect((await judge(after("only crash"), { run, start }, 2)).flaw).toContain("rules of the earlier tasks");
});

test.each([
  [[""], true],
  [["", ""], true],
  [["", "1 s"], true],
  [["1 s"], false],
  [["back to step 2"], false],
  [["", "back to step 2"], false],
  [["", "back to step 3"], true],
  [["", "back to step 1", ""], false],
  [["", "back to step 1", "back to step 3"], true],
])("after a task and steps with the lines %j, the judge knows whether a reader's commands stay", async (scripts, stays) => {
  const later = scripts.map((lines, at) => `\n---\n\nWords.\n\n${block(at === scripts.length - 1 ? `${lines}\n${twoLeaders}` : lines)}`);
  const player = await begin(lessonWith("check S2 is down") + later.join(""), 1);
  const [action] = player.parse("crash S2").actions;
  await player.act(action, () => cluster.send({ case: "act", value: { action } }));
  while (!player.atEnd) await player.next();
  expect(player.taskStart!.actionsDone > 0).toBe(stays);
  expect(stepsThatLeadTo(player.lesson, player.stepIndex).length > 0).toBe(stays);
});

test("a step that a later one has gone back behind is shown as it was", async () => {
  const steps = ["crash S2\n1 s", "back to step 1\ncrash S3\n2 s", "back to step 2"].map((lines) => `\n---\n\nWords.\n\n${block(lines)}`);
  const player = await begin(lessonWith("").split("---")[0] + steps.join(""), 2);
  const crashed = async (): Promise<unknown> => {
    const reply = await cluster.send({ case: "exportRun", value: {} });
    const { actions, actionsDone } = reply!.result.value as Attempt["run"];
    return actions.slice(0, actionsDone).map(({ action }) => action.value);
  };
  expect(await crashed()).toMatchObject([{ storeId: 3n }]);
  await player.back();
  expect(await crashed()).toMatchObject([{ storeId: 2n }]);
  await player.goTo(3);
  expect(await crashed()).toMatchObject([{ storeId: 2n }]);
  await player.back();
  expect(await crashed()).toMatchObject([{ storeId: 3n }]);
  expect(player.mistakes).toEqual([]);
});

test.each([0, 1])("a task does not begin with what the reader has tried before it, with %i steps of words in between", async (count) => {
  const source = lessonWith("check S2 is down").replace("Your turn.", `${"Words.\n\n---\n\n".repeat(count)}Your turn.`);
  const player = await begin(source, 0);
  const [action] = player.parse("crash S2").actions;
  await cluster.send({ case: "act", value: { action } });
  while (!player.atEnd) await player.next();
  expect([player.stepIndex, player.solved]).toEqual([1 + count, false]);
});

test("a reader who has gone back to before the task cannot act there", async () => {
  const player = await begin(lessonWith("check S2 is down"), 1);
  const { actions } = player.parse("crash S2");
  expect(player.admit(...actions)).toBeNull();
  await cluster.send({ case: "seek", value: { seq: 5n } });
  expect(player.admit(...actions)?.()).toContain("before the task began");
});

test("while an earlier attempt comes back, a command is refused on the way to the task, and counted at it", async () => {
  const source = lessonWith("check S2 and S3 are down\nat most 2 commands");
  const earlier = await attemptWith("crash S2", source);
  const player = new LessonPlayer(parseLesson(source), cluster, () => {});
  const crash = (store: string) => {
    const [action] = player.parse(`crash ${store}`).actions;
    return { action, act: () => player.act(action, () => cluster.send({ case: "act", value: { action } })) };
  };
  const [s3, s4] = [crash("S3"), crash("S4")];
  const acted = new Promise((resolve) => (player.earlierAttempt = async () => (resolve(Promise.all([s3.act(), s4.act()])), earlier)));
  cluster.onWatchMet = (met) => player.watchMet(met);
  void player.start(1);
  expect(player.admit(s3.action)?.()).toContain("on its way to this step");
  await acted;
  expect(player).toMatchObject({ solved: true, actions: 2, actionsToSolve: 2 });
});

test("a simulation that loses a command gives no verdict, and does not spoil the next one", async () => {
  const source = lessonWith("check S2 is down", "seed 68\nuntil S1 leads\nput a 1");
  const handIn = { lesson: parseLesson(source), step: 1, attempt: await attemptWith("crash S2", source) };
  const send = vi.spyOn(cluster, "send");
  send.mockImplementation((command) =>
    command.case === "act" ? Promise.resolve(null) : WasmCluster.prototype.send.call(cluster, command),
  );
  await expect(judgeHandIn(handIn, cluster)).rejects.toThrow("not running");
  send.mockRestore();
  expect((await judgeHandIn(handIn, cluster)).flaw).toBeNull();
});

test("a resumed attempt has its commands counted, and can still be solved or started again", async () => {
  const source = lessonWith("check S2 and S3 are down\nat most 2 commands");
  const attempt = await attemptWith("crash S2\n0.2 s", source);
  const player = new LessonPlayer(parseLesson(source), cluster, () => {});
  player.earlierAttempt = () => Promise.resolve(attempt);
  cluster.onWatchMet = (met) => player.watchMet(met);
  await player.start(1);
  expect(player).toMatchObject({ actions: 1, solved: false, isShown: false });
  const [action] = player.parse("crash S3").actions;
  await player.act(action, () => cluster.send({ case: "act", value: { action } }));
  expect(player).toMatchObject({ actions: 2, solved: true });
  await player.act(action, () => cluster.send({ case: "act", value: { action: player.parse("crash S4").actions[0] } }));
  expect(player).toMatchObject({ actions: 3, actionsToSolve: 2 });
  await player.returnToLesson();
  expect(cluster.state.cluster.stores.every(({ up }) => up)).toBe(true);
});

test("the fingerprint changes with all that decides a task, and with no wording", () => {
  const source = lessonWith(twoLeaders);
  const of = (text: string, revision = 2): string => taskFingerprint(parseLesson(text), 1, revision);
  expect(of(source)).toMatch(/^\w{4}-\w{4}-\w{4}$/);
  const reworded = `${source.replace("Your turn.", "Try it.\n\n> A hint").replace("Title", "Other")}\n---\n\nMore.`;
  expect(of(reworded.replaceAll("\n", "\r\n"))).toBe(of(source));
  const withStep = source.replace("First.", "Before.\n\n---\n\nFirst.");
  expect(taskFingerprint(parseLesson(withStep), 2, 2)).toBe(of(source));
  const changed = [
    ...["without crash", "only crash", "at most 2 commands", "lost when S2 is down: No."].map((rule) =>
      lessonWith(`${twoLeaders}\n${rule}`),
    ),
    lessonWith("check a store leads"),
    source.replace("seed 68", "seed 69"),
    source.replace("0.5 s", "0.6 s"),
    source.replace("until S1 leads", "until S2 leads"),
  ];
  expect(new Set([of(source), of(source, 1), ...changed.map((text) => of(text))]).size).toBe(changed.length + 2);
});

test.each(["null", "[]", "{", '{"lesson":"# T","step":0,"run":"","start":""}'])("a link with %s is damaged", async (json) => {
  await expect(decodeSolution(`#solution=${await packText(json)}`)).rejects.toThrow("cut off or damaged");
});

const folder = "public/lessons/en";
const tasks = readdirSync(folder).flatMap((name) => {
  const source = readFileSync(`${folder}/${name}`, "utf8");
  return parseLesson(source).steps.flatMap(({ task }, step) => (task ? { name, source, step } : []));
});

test.each(tasks)("the solution of step $step of $name can be handed in", async ({ source, step }) => {
  const player = await begin(source, step);
  await player.showSolution();
  const attempt = await exportAttempt(player);
  const fingerprint = taskFingerprint(player.lesson, step, attempt.run.config!.revision);
  const { actions } = player;
  const judged = await judge(source, attempt, step);
  expect(judged).toMatchObject({ flaw: "", hasOwnStart: false, fingerprint });
  expect(judged.commands).toHaveLength(actions);
});
