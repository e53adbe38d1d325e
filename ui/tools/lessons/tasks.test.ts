import { readdirSync, readFileSync } from "node:fs";
import { beforeAll, describe, expect, test } from "vitest";
import { helpFor, offeredCommands } from "../../src/lesson/offeredCommands";
import { parseLesson } from "../../src/lesson/parseLesson";
import { commandManual } from "../../src/model/command/help";
import { Role } from "../../src/pb/sessionpb/v1/event_pb";
import { SlowReader } from "./slowReader";
import { WasmCluster } from "./wasmCluster";

let core: WasmCluster;
beforeAll(async () => {
  core = await WasmCluster.start(new URL("../../build/", import.meta.url));
});

const folder = new URL("../../public/lessons/en/", import.meta.url);
/** Students do the homework without buttons, and without hints that name commands. lecture.test.ts has its tasks. */
const files = readdirSync(folder).filter((file) => file.endsWith(".md") && file !== "lecture-homework.md");
const tasks = files.flatMap((file) => {
  const lesson = parseLesson(readFileSync(new URL(file, folder), "utf8"));
  return lesson.steps.flatMap(({ task }, at) => (task ? { file, lesson, task, at } : []));
});
const manual = commandManual(() => true).groups.flatMap((group) => group.commands);
const repetitions: Record<string, number> = { twice: 2, "three times": 3, "six times": 6 };
const now = (): bigint => core.state.status!.nowMicros;

/** The term that a store leads; 0: none. */
function termLedBy(storeId: number): number {
  const [peer] = core.state.cluster.stores[storeId - 1].peers;
  return peer.role === Role.LEADER ? peer.term : 0;
}

describe.each(tasks)("the task of $file", ({ lesson, task, at }) => {
  const offered = offeredCommands(task);

  test("tells a slow reader why a wrong attempt fails, and is then solved by the buttons that its last hint names", async () => {
    const reader = new SlowReader(lesson, core);
    const { player } = reader;
    await player.start(at);
    const isTold = (): boolean => player.taskAttempt!.failure >= 0 || player.taskAttempt!.isSpent;
    for (const { kind, text } of task.wrong[0]) if (!isTold()) await reader.give(kind === "command" ? text : "wait");
    await reader.waitUntil(isTold);
    expect([isTold(), player.solved]).toEqual([true, false]);
    await player.returnToLesson();
    const hint = task.hints.at(-1) ?? `\`${task.solution[0].text}\``;
    for (const [, times, command, store] of hint.matchAll(/(twice|\w+ times)? ?`(.*?)`(?: until S(\d) is elected)?/g)) {
      expect([...offered, "wait"]).toContain(command);
      const term = store ? termLedBy(Number(store)) : 0;
      if (store) await reader.waitUntil(() => termLedBy(Number(store)) > term);
      else await reader.give(...Array<string>(repetitions[times] ?? 1).fill(command));
      expect(task.failures[player.taskAttempt!.failure]?.reason, `after ${command}`).toBeUndefined();
    }
    expect(player.solved).toBe(true);
  });

  test("offers more commands than it needs, and explains each", () => {
    expect(offered.filter((command) => !task.solution.some(({ text }) => text === command))).not.toEqual([]);
    expect(offered.filter((command) => helpFor(command, manual).length === 0)).toEqual([]);
  });
});

async function begin(lines: string, solution: string): Promise<SlowReader> {
  const blocks = ["scene\nseed 68\nuntil S1 leads\n0.5 s", `\n${lines}`, `solution\n${solution}`];
  const reader = new SlowReader(parseLesson(`# Title\n\nPromise.\n\nText\n${blocks.map((block) => `~~~${block}\n~~~\n`).join("")}`), core);
  await reader.player.start();
  return reader;
}

describe("a task with only a check and a solution", () => {
  const check = "check the client gives up and b = 2 or the client gives up and a = 1";
  const solution = "@S1 put a 1\nuntil entry 2 is on three disks\ncrash S1\n6 s";

  test("stops time in the few milliseconds in which the solution acts, also after other commands than the solution's", async () => {
    const reader = await begin(check, solution);
    await reader.give("wait", "@S1 put b 2", "crash S1");
    await reader.waitUntil(() => reader.player.solved);
    expect(reader.player.solved).toBe(true);
  });

  test("lets no time pass between commands, and says why a wait has ended", async () => {
    const reader = await begin(check, solution);
    const began = now();
    await reader.give("crash S1", "crash S2");
    expect(now()).toBe(began);
    await reader.give("wait");
    expect(reader.player.taskAttempt!.stop).toBe("elected");
    await reader.give("wait");
    expect([reader.player.taskAttempt!.stop, reader.player.taskAttempt!.isLost]).toEqual(["waited", false]);
  });

  test("lets time pass while one request waits and a later one has its answer", async () => {
    const reader = await begin(check, solution);
    await reader.give("partition S1", "@S1 put a 1", "@S2 put a 1", "wait");
    expect(reader.player.taskAttempt!.stop).toBe("elected");
  });

  test("offers other commands that its rules allow, in alphabetical order", async () => {
    const { player } = await begin(`${check}\nwithout heal`, solution);
    expect(offeredCommands(player.step.task!)).toEqual(["crash S1", "get city", "@S1 put a 1", "put city Lima"]);
  });

  test("does not count a refused command, and is not lost while its last command can still work", async () => {
    const reader = await begin("check S2 is down for 20 s\nat most 1 command", "crash S2 --keep some\n21 s");
    await expect(reader.give("restart S2")).rejects.toThrow();
    await reader.give("crash S2");
    expect(reader.player.solved).toBe(true);
  });
});

test("an attempt goes on after a miss, and ends when it is lost", async () => {
  const reader = await begin("check S2 is down\nmissed when S3 is down: Not S3.\nlost when S4 is down: Not S4.", "crash S2");
  const { player } = reader;
  const outcome = (): unknown[] => [player.taskAttempt!.failure, player.taskAttempt!.isLost, player.solved];
  await reader.give("crash S3");
  expect(outcome()).toEqual([0, false, false]);
  await reader.give("restart S3");
  expect(outcome()).toEqual([-1, false, false]);
  await reader.give("crash S4");
  expect(outcome()).toEqual([1, true, false]);
  await player.returnToLesson();
  await reader.give("crash S3", "crash S2");
  expect(outcome()).toEqual([-1, false, true]);
});
