import { afterAll, beforeAll, beforeEach, expect, test } from "vitest";
import { checkLesson } from "../../src/lesson/checkLesson";
import { lessonFromRun } from "../../src/lesson/fromRun/lessonFromRun";
import { stepsMax } from "../../src/lesson/fromRun/outline";
import { solutionFromRun } from "../../src/lesson/fromRun/solutionFromRun";
import { commandsMax } from "../../src/lesson/fromRun/transcript";
import type { ScriptLine } from "../../src/lesson/lesson";
import { parseLesson } from "../../src/lesson/parseLesson";
import { parseBlocks } from "../../src/lesson/richText";
import type { Run } from "../../src/pb/sessionpb/v1/run_pb";
import { Dice } from "../testing/dice";
import { TypedRun } from "../testing/typedRun";
import { exportRun, outcomeOfRun, runOfLesson, withTask } from "./playedRuns";
import { RandomTeacher } from "./randomTeacher";

const firstSeed = Number(process.env.SEED ?? 1);
const seeds = Array.from({ length: Number(process.env.RUNS ?? 6) }, (_, at) => firstSeed + at);
const replay = (seed: number): string => `Replay: SEED=${seed} RUNS=1 npm --prefix ui test -- randomLessons\n`;
const timeout = 600_000;

let signal: AbortSignal;
beforeEach((context) => {
  signal = context.signal;
});

let typed: TypedRun;
beforeAll(async () => {
  typed = await TypedRun.start();
});

const waits = { conditions: 0, "round times": 0, "exact times": 0, "event numbers": 0 };
afterAll(() => {
  if (process.env.RUNS) console.log(waits);
});

function countWait(line: ScriptLine): void {
  if (line.kind === "wait") waits[line.micros % 1000 === 0 ? "round times" : "exact times"]++;
  if (line.kind === "until") waits[line.condition.startsWith("event ") ? "event numbers" : "conditions"]++;
}

/** These two are only in menus. */
const hasCommands = ({ actions }: Run): boolean =>
  actions.every(({ action }) => action.case !== "reverseVote" && action.case !== "corruptDisk");

/** Neighbouring seeds would give the same first numbers. */
const diceFor = (seed: number): Dice => new Dice(1 + ((seed * 1_664_525 + 1_013_904_223) % 2_147_483_646));

test.each(seeds)("random run %i becomes a lesson that passes the check and ends the same", { timeout }, async (seed) => {
  const { core } = typed;
  const dice = diceFor(seed);
  const teacher = new RandomTeacher(typed, dice);
  await teacher.begin();
  await teacher.play(dice.below(12));
  const run = await exportRun(core);

  const { text, leftOut } = await lessonFromRun(run, core, signal);
  const about = `${text}\n${replay(seed)}`;
  const lesson = parseLesson(text);
  expect(await checkLesson(lesson, core, signal), about).toEqual([]);
  const played = await outcomeOfRun(await runOfLesson(text, core), core);
  const wanted = await outcomeOfRun(run, core);
  if (hasCommands(run)) {
    expect(leftOut, about).toEqual([]);
    expect(played, about).toEqual(wanted);
  } else {
    expect(leftOut[0], about).toMatch(/^No command can do/);
    expect(leftOut.join(" ").includes("the leaders"), about).toBe(String(played.leaders) !== String(wanted.leaders));
  }

  expect(lesson.revision?.value, about).toBe(run.config!.revision);
  expect(lesson.steps.length, about).toBeLessThanOrEqual(stepsMax);
  for (const step of lesson.steps) {
    const onlyText = [{ tag: "p", attributes: {}, children: [expect.any(String)] }];
    expect([parseBlocks(step.text), step.notes, step.question], about).toEqual([onlyText, [], null]);
    [...(step.scene?.script ?? []), ...step.script].forEach(countWait);
  }
});

test("a run with very many commands becomes a lesson of limited length", { timeout }, async () => {
  const { core } = typed;
  await typed.elect((config) => (config.stores = 1));
  for (let count = 0; count <= commandsMax; count++) {
    await typed.type(`put k ${count}`);
    await typed.pass(10_000);
  }
  const { text, leftOut } = await lessonFromRun(await exportRun(core), core, signal);
  const lesson = parseLesson(text);
  expect(lesson.steps).toHaveLength(stepsMax);
  expect(text.match(/^(put|timeout) /gm)).toHaveLength(commandsMax);
  expect(leftOut[0]).toBe("The lesson ends at 2.3 s, after 200 actions.");
  expect(await checkLesson(lesson, core, signal)).toEqual([]);
});

const goals = ["a store has crashed", "a command succeeds", "a message is lost", "a leader has been elected then a command succeeds"];

test.each(seeds)("random attempt %i becomes a solution if it solves its task", { timeout }, async (seed) => {
  const { core } = typed;
  const dice = diceFor(seed);
  const teacher = new RandomTeacher(typed, dice);
  await teacher.begin();
  await teacher.play(dice.below(3));
  const { text } = await lessonFromRun(await exportRun(core), core, signal);
  const start = await runOfLesson(text, core);
  const afterSeq = core.state.status!.seq;
  await teacher.play(1 + dice.below(5));
  const end = await exportRun(core);

  const met: string[] = [];
  core.onWatchMet = ({ id }) => met.push(goals[id - 1]);
  await core.send({ case: "setWatches", value: { watches: goals.map((condition, at) => ({ id: at + 1, condition, afterSeq })) } });
  const condition = met.at(-1);
  if (!condition || !hasCommands(end)) return;

  const { lines, leftOut } = await solutionFromRun(start, end, condition, core, signal);
  const whole = withTask(text, condition, lines);
  const mistakes = await checkLesson(parseLesson(whole), core, signal);
  // That is a mistake of the random task, not of its solution.
  const ofSolution = mistakes.filter(({ sentence }) => !sentence.includes("by doing nothing"));
  expect([...leftOut, ...ofSolution], `${whole}\n${replay(seed)}`).toEqual([]);
});
