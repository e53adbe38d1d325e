/** What `make lessons` cannot know about the lecture and its homework. */
import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { studentVersion } from "../../src/lesson/homework/studentVersion";
import { isForTeachers } from "../../src/lesson/lesson";
import { parseLesson } from "../../src/lesson/parseLesson";
import { readLesson } from "./lessonFiles";
import { SlowReader } from "./slowReader";
import { WasmCluster } from "./wasmCluster";

const folder = "public/lessons/en/";
const linkedSteps = (text: string): number[] => [...text.matchAll(/\(lecture\.md#(\d+)\)/g)].map(([, step]) => Number(step));

test("the agenda leads to each part, and the links for a short class skip the parts that are marked", async () => {
  const { steps } = await readLesson(`${folder}lecture.md`);
  const parts = steps.flatMap(({ notes }, at) => {
    const [, minute, skip] = /^Minute (\d+)\.( Skip)?/.exec(notes.find(isForTeachers)?.text ?? "") ?? [];
    return minute ? { step: at + 1, minute: Number(minute), skip, leadsTo: linkedSteps(notes[0].text) } : [];
  });
  expect(linkedSteps(steps[0].text)).toEqual(parts.slice(1).map(({ step }) => step));
  let minutesSkipped = 0;
  for (const [at, { step, minute, skip, leadsTo }] of parts.entries()) {
    expect(steps.slice(step - 1).find(({ isSlide }) => !isSlide)?.scene, `the cluster after step ${step}`).not.toBeNull();
    if (skip) minutesSkipped += parts[at + 1].minute - minute;
    if (skip && !parts[at - 1].skip) expect(leadsTo).toEqual([parts.slice(at).find((part) => !part.skip)!.step]);
  }
  expect(80 - minutesSkipped).toBe(45);
  const [english, chinese] = [folder, "locales/zh-CN/lessons/"].map((each) => linkedSteps(readFileSync(`${each}lecture.md`, "utf8")));
  expect(chinese).toEqual(english);
});

test.each([
  [1, ["partition S1", "wait", "partition S1 | S3 | S2 S4 S5"]],
  [2, ["crash S3"]],
  [2, ["crash S4"]],
  [2, ["crash S5"]],
  [3, ["restart S2", "timeout S2"]],
  [3, ["restart S5", "restart S2", "timeout S2"]],
])("a student solves task %d of the homework with %j and wait", async (number, commands) => {
  const homework = parseLesson(studentVersion(readFileSync(`${folder}lecture-homework.md`, "utf8")).text);
  const reader = new SlowReader(homework, await WasmCluster.start(new URL("../../build/", import.meta.url)));
  await reader.player.start(homework.steps.flatMap(({ task }, at) => (task ? at : []))[number - 1]);
  await reader.give(...commands);
  await reader.waitUntil(() => reader.player.solved);
  expect(reader.player.solved).toBe(true);
});
