import { beforeAll, expect, test } from "vitest";
import { parseLesson } from "../../src/lesson/parseLesson";
import { ruleWarnings, taskRefusal } from "../../src/lesson/taskRules";
import { commandActions } from "../../src/model/command/commandActions";
import { parseCommand } from "../../src/model/command/parseCommand";
import { TypedRun } from "./typedRun";

let run: TypedRun;
beforeAll(async () => {
  run = await TypedRun.start();
  await run.elect();
  for (const line of ["cut S1 S2", "loss 1%", "lose vote"]) await run.type(line);
});

function lessonWith(rule: string, scene = "seed 68") {
  const blocks = `~~~scene\n${scene}\n~~~\n~~~\ncheck S1 is down\n${rule}\n~~~`;
  return parseLesson(`# Title\n\nPromise.\n\nText\n${blocks}`);
}

test.each([
  ["without ring", ["partition S1", "bridge S3"], ["ring"]],
  ["only ring", ["ring"], ["partition S1", "bridge S3"]],
  ["without partition", ["cut S1 S3"], ["partition S1", "ring", "bridge S3"]],
  ["only partition", ["partition S1", "ring"], ["cut S1 S3"]],
  ["without cut", ["repair", "clog S1 S2", "loss 5% S1 S2"], ["cut S1 S2 S3"]],
  ["only cut", ["cut S1 S3", "cut S1 S2"], ["repair", "clog S1 S2"]],
  ["without mend", ["cut S1 S3"], ["repair"]],
  ["only add", ["add S6", "add learner S6"], ["remove S2", "demote S2", "change add S6 remove S2"]],
  ["only change", ["change add S6 remove S2", "leave"], ["transfer S2"]],
  ["only replace", ["replace S2 --with S6"], ["remove S2"]],
  ["only latency", ["latency 1ms", "latency 9ms 2ms S1 S2"], ["loss 5%", "tail 1% 2s"]],
  ["without lose", ["hold append", "filters off"], ["lose append", "lose vote"]],
  ["only put", ["put a 1; put b 2"], ["put a 1; delete b"]],
  ["without --stale, --keep", ['get "--stale"', "crash S1"], ["get a --stale", "crash S1 --keep some"]],
  ["without --force, --wiped", ["remove S2"], ["remove S2 --force", "restart S1 --wiped"]],
])("a task with %s allows %j and refuses %j", (rule, allowed, refused) => {
  const { rules } = lessonWith(rule).steps[0].task!;
  const isAllowed = (line: string): boolean => {
    const actions = commandActions(parseCommand(line, run.limits), run.cluster, 1);
    expect(actions, line).not.toEqual([]);
    return taskRefusal(rules, actions, 0, run.limits) === "";
  };
  expect([...allowed, ...refused].filter(isAllowed)).toEqual(allowed);
});

test.each([
  ["at most 2 commands", ""],
  ["at most 1 command", "This takes 2 steps, and each counts as a command. You have only 1 left."],
  ["only add store", "This task allows only add store."],
])("a task with %s judges all actions of a command at once", (rule, refusal) => {
  const { rules } = lessonWith(rule).steps[0].task!;
  const actions = commandActions(parseCommand("add S6", run.limits), run.cluster, 1);
  expect(taskRefusal(rules, actions, 0, run.limits)).toBe(refusal);
});

test("an unknown word in a rule gets a warning with its line, and is no mistake", () => {
  const rules = "without crsh, --stale, mend\nonly wait, add store, crash S1";
  const lesson = lessonWith(rules, "same as step 1 without clok");
  expect(lesson.mistakes).toEqual([]);
  expect(ruleWarnings(lesson)).toEqual([
    { line: 7, sentence: expect.stringContaining("“clok”") },
    { line: 11, sentence: expect.stringContaining("“crsh”") },
    { line: 12, sentence: expect.stringContaining("“crash s1”") },
  ]);
});

test.each([
  ["cut", "cut S1 S2\nrepair\ncrash S1\nput clog 1", ["cut", "repair"]],
  ["add", "#1 change add S6 remove S2", ["add", "remove"]],
])("only %s still allows a solution that earlier versions accepted", (only, solution, allowed) => {
  const lesson = lessonWith(`only ${only}\n~~~\n~~~solution\n${solution}`);
  expect(lesson.steps[0].task!.rules.only).toEqual(allowed);
});
